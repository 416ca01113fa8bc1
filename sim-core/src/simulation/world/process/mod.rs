//! The interface between a protocol and the simulator.

mod effects;

pub use effects::Effects;

use crate::tcp::{Event, Header, SocketId};
use crate::{DiskError, DiskView, Encode, ProcessId, TimerId, WriteId};
use core::fmt::Debug;

/// What the simulator needs to know about a message: its kind, phase and size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Label {
    /// The kind of message, an index into [`Process::KINDS`].
    pub kind: u8,
    /// The phase of the protocol that the message belongs to, such as a term, view, round or transaction; 0
    /// if there are none. Messages are numbered within their epoch, so a change in one epoch does not affect
    /// the latency or loss of messages in another.
    ///
    /// Numbering is exact while at most 1,024 epochs are in use on a link. With more, the lowest restarts
    /// at 0.
    pub epoch: u64,
    /// The size on the wire in bytes, for [`Stats::traffic`](crate::Stats::traffic).
    pub bytes: u32,
}

/// A process of a protocol: a state machine that reacts to events and acts only through [`Effects`].
///
/// It must be deterministic: no system clock, no randomness and no input besides its arguments. It must also
/// be plain data, so that a clone has its own copy of the whole state.
///
/// The simulator catches a panic in these functions, records it and treats it as a crash of the process.
pub trait Process: Clone + Debug + Sized {
    /// The configuration, which [`Self::boot`] receives at every start.
    type Config: Clone + Debug;
    /// A message between processes.
    type Message: Clone + Debug;
    /// What observers and the digest see of a message. It can be the message itself.
    type Facts: Clone + Debug + Encode;
    /// What a process reports about itself to observers ([`Effects::note`]).
    type Note: Clone + Debug + Encode;
    /// A request from outside the protocol ([`Simulation::request`](crate::Simulation::request)).
    type Request: Clone + Debug;

    /// The names of the timers. A [`TimerId`] is an index into them.
    const TIMERS: &'static [&'static str] = &[];
    /// The names of the files on disk. A [`FileId`](crate::FileId) is an index into them.
    const FILES: &'static [&'static str] = &[];
    /// The names of the kinds of message. [`Label::kind`] is an index into them.
    const KINDS: &'static [&'static str];

    /// Returns the kind, epoch and size of a message.
    fn label(message: &Self::Message) -> Label;

    /// Returns what observers and the digest see of a message.
    fn facts(message: &Self::Message) -> Self::Facts;

    /// Returns the position of a message on its link, for a transport that never reorders or duplicates. The
    /// link drops a message unless its position is above all that it has delivered. The default is 0: the
    /// message has no position.
    #[inline(always)]
    fn position(message: &Self::Message) -> u64 {
        let _ = message;
        0
    }

    /// Returns whether a message carries data, unlike a heartbeat of the same kind. A
    /// [pin](crate::MessagePin) can be limited to such messages. By default, all do.
    fn carries_data(message: &Self::Message) -> bool {
        let _ = message;
        true
    }

    /// Returns the message that stands for a segment of [TCP](crate::tcp) on its link and in records. It need
    /// not hold the bytes. `tag` is that of [`Effects::write`].
    ///
    /// # Panics
    ///
    /// By default. A process with sockets implements this, [`Self::is_segment`] and [`Self::on_socket`].
    fn segment(header: Header, tag: Option<&Self::Message>) -> Self::Message {
        let _ = header;
        let _ = tag;
        panic!("a process with sockets must implement `Process::segment`")
    }

    /// Returns whether [`Self::segment`] has made a message. [`Self::on_message`] never gets such a one.
    #[inline(always)]
    fn is_segment(message: &Self::Message) -> bool {
        let _ = message;
        false
    }

    /// Starts the process from the files on its disk. `life` counts its starts, from 1.
    fn boot(
        id: ProcessId,
        life: u32,
        config: &Self::Config,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, Self>,
    ) -> Self;

    /// Handles a message.
    fn on_message(&mut self, from: ProcessId, message: Self::Message, fx: &mut Effects<'_, Self>);

    /// Handles an event of a socket. By default, nothing happens.
    fn on_socket(&mut self, socket: SocketId, event: Event<Self::Message>, fx: &mut Effects<'_, Self>) {
        let _ = socket;
        let _ = event;
        let _ = fx;
    }

    /// Handles a timer that fired. It is no longer set. By default, nothing happens.
    fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, Self>) {
        let _ = timer;
        let _ = fx;
    }

    /// Handles the completion of a sync: all changes made before [`Effects::sync`] are durable. By default,
    /// nothing happens.
    ///
    /// Syncs complete in the order in which they were issued. They are also reported in that order, unless
    /// the disk's [notice](crate::DiskQuality::notice) varies.
    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        let _ = write;
        let _ = fx;
    }

    /// Handles a failed sync. By default, the process stops, because a later sync may succeed without making
    /// the data of the failed one durable ([`Unsynced`](crate::Unsynced)).
    fn on_write_failed(&mut self, write: WriteId, error: DiskError, fx: &mut Effects<'_, Self>) {
        let _ = write;
        let _ = error;
        fx.stop();
    }

    /// Handles a request from outside the protocol. By default, nothing happens.
    fn on_request(&mut self, request: Self::Request, fx: &mut Effects<'_, Self>) {
        let _ = request;
        let _ = fx;
    }
}
