//! The interface to a process that is a whole program, with its own threads, timers and storage.
//!
//! The runner cannot run a program. A crate above it implements [`ForeignConfig`] and [`ForeignProcess`] for
//! its engine, and the simulator passes on every event. Such a process is plain data like any other: its copy
//! continues exactly like the original. What must outlast its crashes, besides its disk, goes into the
//! [`Notebook`]. This module must not know an engine.

mod deaths;
mod floods;
mod kept;
mod notebook;
mod sites;

pub use super::client::{ClientStatus, KeyedDraws, call, scripted_call};
pub use super::notes::{answer, effect, process, read_kind};
pub use super::service::{Reader, answer_to};
pub use deaths::{
    beyond_limit, die, has_run_away, invalid, invalid_action, leave_without_verdict, panic_report,
};
pub(crate) use floods::{Allowance, Bucket, EventMeter, Flood, Progress};
pub use floods::{admit_event, count_call, count_own_message};
pub(crate) use kept::Kept;
pub use kept::{Footprint, KeptStarts};
pub(crate) use notebook::NoVerdictReason;
pub use notebook::{Installs, Notebook, Repeater, note_cut_log, page};
pub use sites::visit_site;
pub(crate) use sites::{SiteFault, SiteFaultKind, SiteFaults};

use super::{AnyProcess, Message, Request, RunningNode};
use core::any::Any;
use core::fmt::Debug;
use seaworthy_record::record::MessageFacts;
use sim_core::program::Thread;
use sim_core::program::tracing::Traceable;
use sim_core::tcp::{Event, Header, SocketId};
use sim_core::{DiskError, DiskView, Effects, Label, ProcessId, WriteId};
use std::sync::Arc;

/// The effects of a process in a run.
pub type Fx<'a, 'w> = &'a mut Effects<'w, AnyProcess>;

/// The configuration of a process that is a program, used at every start.
pub trait ForeignConfig: Debug + Send + Sync {
    /// Starts the process. `life` counts its starts from 1.
    fn boot(self: Arc<Self>, life: u32, disk: &DiskView<'_>, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess>;
}

/// A running program: a node, or a client of a server.
pub trait ForeignProcess: Debug + Send + Sync {
    /// Returns a process that continues exactly like this one.
    fn copy(&self) -> Box<dyn ForeignProcess>;

    /// Returns whether a [copy](Self::copy) can be made now.
    fn can_copy(&self) -> bool {
        true
    }

    /// Returns what it takes of the real machine, or `None` if it is a copy that this machine has refused.
    fn footprint(&self) -> Option<Footprint> {
        Some(Footprint::default())
    }

    /// Returns the node, if this is one.
    fn node(&self) -> Option<&dyn RunningNode> {
        None
    }

    /// Returns what it is doing, if this is a client.
    fn client_status(&self) -> Option<ClientStatus> {
        None
    }

    /// Returns what its threads do.
    fn threads(&self) -> Vec<Thread>;

    /// Returns what gdb can read of it, if it runs on the real processor.
    fn traceable(&self) -> Option<&dyn Traceable> {
        None
    }

    /// Handles a message that has not come over TCP.
    fn on_message(&mut self, _from: ProcessId, _: Message, _: Fx<'_, '_>) {}

    /// Handles an event of a socket.
    fn on_socket(&mut self, socket: SocketId, event: &Event<Message>, fx: Fx<'_, '_>);

    /// Handles its only timer, [`WAKE`](seaworthy_record::record::timers::WAKE).
    fn on_wake(&mut self, fx: Fx<'_, '_>);

    /// Handles the result of a sync. Returns false for a failure that the program cannot be told about, which
    /// then stops the process.
    fn on_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool;

    /// Handles a request of the scenario.
    fn on_request(&mut self, request: Request, fx: Fx<'_, '_>);
}

impl Clone for Box<dyn ForeignProcess> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

/// A message between programs, which only their engine can read.
pub trait ForeignMessage: Any + Debug + Send + Sync {
    /// Returns what the records show of it.
    fn facts(&self) -> MessageFacts;

    /// Returns its size in bytes.
    fn size(&self) -> u32;
}

/// What the records show of a segment of TCP.
#[derive(Debug)]
pub struct Segment {
    pub(super) facts: MessageFacts,
    pub(super) label: Label,
}

impl Segment {
    /// Describes a segment by the message that its sender has tagged it with, or else by its header.
    pub(super) fn new(header: Header, tag: Option<&Message>) -> Self {
        let (facts, epoch) = match tag {
            Some(Message::Program(packet)) => (packet.facts(), packet.facts().term()),
            _ => (MessageFacts::Tcp(header.kind), header.epoch),
        };
        Self { facts, label: Label { kind: facts.kind(), epoch, bytes: header.bytes } }
    }
}
