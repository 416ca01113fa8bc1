//! The state of a simulation without its processes: time, event queue, network, disks, timers and digest.

mod process;
mod sockets;
pub(super) mod storage;
pub(super) mod timers;
mod transmit;

pub use process::{Effects, Label, Process};

use crate::bits::multiply_high;
use crate::chance::Chance;
use crate::clock::Clocks;
use crate::disk::Disk;
use crate::disk::tree::Tree;
use crate::network::Network;
use crate::queue::Queue;
use crate::record::{Capture, MarkKind};
use crate::record::{encode_message_record, encode_noted, encode_sent};
use crate::run_state::RunState;
use crate::simulation::Settings;
use crate::simulation::world::timers::Timer;
use crate::stats::Stats;
use crate::{
    Checkpoint, Checkpoints, Digest, DiskError, Encode, Interest, MessageId, Observer, ProcessId, Record,
    RecordKind, Stamp, VirtualTime, WriteId,
};
use sockets::Tcp;

/// The observer of processes of type `P`. It is a trait object so that the simulator is compiled only once.
pub(crate) type DynObserver<'a, P> = &'a mut dyn Observer<<P as Process>::Facts, <P as Process>::Note>;

/// The two highest bits of a queue key's event say what the other bits are an index into.
pub(crate) const SLAB: u32 = 0;
pub(crate) const TIMER: u32 = 1 << 30;
pub(crate) const WRITE: u32 = 2 << 30;
pub(crate) const TAG: u32 = 3 << 30;

pub(crate) const MOUNTED: &str = "the process has mounted its tree";

/// The largest backlog of a paused process. Further messages are dropped, as if a socket buffer were full.
pub(crate) const BACKLOG_MAX: usize = 65_536;

/// An entry of the slab, which stores events until they are due or released.
#[derive(Clone, Debug)]
pub(crate) enum Scheduled<P: Process> {
    /// A free entry.
    Vacant,
    /// Removed, but its key is still in the queue.
    Cancelled,
    Message {
        id: MessageId,
        message: P::Message,
        stage: Stage,
        /// The number of records when it was put on its link. The oldest message has the lowest.
        since: u64,
        condition: Condition,
    },
    /// The result of a sync, if the process is paused or the disk delays notifications.
    Synced {
        process: ProcessId,
        life: u32,
        write: WriteId,
        outcome: Result<(), DiskError>,
    },
    Request {
        process: ProcessId,
        number: u64,
        request: P::Request,
    },
    /// A deadline of a machine's sockets, or their events that wait for a paused process.
    Sockets {
        process: ProcessId,
    },
}

/// What has been decided about a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    /// Nothing yet: it may still be lost, duplicated or corrupted.
    Undecided,
    /// It will arrive intact.
    Intact,
    /// It will arrive corrupted.
    Corrupt,
}

/// Where a pending message is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    InFlight,
    Held,
    /// At its receiver, which is paused.
    Waiting,
}

#[derive(Clone, Debug)]
pub(crate) struct Status {
    pub(crate) up: bool,
    pub(crate) paused: bool,
    pub(crate) life: u32,
    /// What waits while the process is paused, oldest first, as the events of queue keys.
    pub(crate) backlog: Vec<u32>,
}

/// Why a process stopped in the middle of a handler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Halt {
    /// The storage operation at which it crashed, if it was at a crash point.
    pub(crate) operation: Option<u64>,
    /// Whether the crash interrupts that operation.
    pub(crate) is_torn: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct World<P: Process> {
    pub(crate) count: u16,
    pub(crate) now: VirtualTime,
    pub(crate) queue: Queue,
    pub(crate) slab: Vec<Scheduled<P>>,
    free: Vec<u32>,
    pub(crate) chance: Chance,
    pub(crate) network: Network,
    pub(crate) tcp: Tcp<P::Message>,
    pub(crate) disks: Vec<Disk>,
    pub(crate) clocks: Clocks,
    pub(crate) timers: Vec<Timer>,
    pub(crate) status: Vec<Status>,
    /// The process whose code is running. It is responsible for a panic.
    pub(crate) acting: Option<ProcessId>,
    /// Set if that process has stopped but its handler is still running.
    pub(crate) halted: Option<Halt>,
    /// Whether the machine of the acting process outlasts its stop or its panic.
    pub(crate) keeps_machine: bool,
    pub(crate) interest: Interest,
    pub(crate) stats: Stats,
    pub(crate) records: u64,
    pub(crate) digest: Digest,
    pub(crate) checkpoints: Checkpoints,
    pub(crate) digest_on: bool,
    /// The number of scheduled requests.
    pub(crate) requests: u32,
    /// The number that the next request gets, scheduled or not.
    pub(crate) next_request: u64,
    /// The request that the acting process handles, until it takes the number.
    pub(crate) current_request: Option<u64>,
    pub(crate) run_state: RunState,
}

impl<P: Process> World<P> {
    pub(crate) fn new(settings: &Settings, seed: u64, count: u16, interest: Interest) -> Self {
        let processes = usize::from(count);
        let status = Status { up: false, paused: false, life: 0, backlog: Vec::new() };
        Self {
            count,
            now: VirtualTime::ZERO,
            queue: Queue::default(),
            slab: Vec::with_capacity(32),
            free: Vec::with_capacity(32),
            chance: Chance::new(seed),
            network: Network::new(count, settings.bystanders, P::KINDS.len(), settings.link),
            tcp: Tcp::new(),
            disks: (0..count).map(|_| Disk::new(P::FILES.len(), settings.disk, settings.crash)).collect(),
            clocks: Clocks::default(),
            timers: (0..processes * P::TIMERS.len()).map(|_| Timer::default()).collect(),
            status: vec![status; processes],
            acting: None,
            halted: None,
            keeps_machine: false,
            interest,
            stats: Stats::new(count, P::KINDS.len()),
            records: 0,
            digest: Digest::new(),
            checkpoints: Checkpoints::default(),
            digest_on: true,
            requests: 0,
            next_request: 0,
            current_request: None,
            run_state: RunState::default(),
        }
    }

    /// Hashes a record into the digest and passes it to the observer.
    #[inline(always)]
    pub(crate) fn emit(&mut self, observer: DynObserver<'_, P>, record: Record<P::Facts, P::Note>) {
        let stamp = self.begin_record();
        if self.digest_on {
            record.encode(&mut self.digest);
            self.add_checkpoint(stamp);
        }
        self.notify(observer, stamp, record.owns_nothing(), record);
    }

    /// Emits a mark whose kind and text are not hashed.
    pub(crate) fn emit_caption(
        &mut self,
        observer: DynObserver<'_, P>,
        kind: MarkKind,
        text: &dyn core::fmt::Display,
    ) {
        let stamp = self.begin_record();
        if self.digest_on {
            Record::<P::Facts, P::Note>::Marked { text: String::new() }.encode(&mut self.digest);
            self.add_checkpoint(stamp);
        }

        if self.interest.has(RecordKind::Marked) {
            let text = text.to_string();
            let record = match kind {
                MarkKind::Note => Record::Marked { text },
                kind => Record::Captioned { kind, text },
            };
            self.notify(observer, stamp, false, record);
        }
    }

    /// Emits the record of a note. The note is hashed before it becomes part of the record, because here the
    /// compiler still knows its variant.
    #[inline(always)]
    pub(crate) fn emit_noted(&mut self, observer: DynObserver<'_, P>, process: ProcessId, note: P::Note) {
        let owns_nothing = note.owns_nothing();
        let stamp = self.begin_record();
        if self.digest_on {
            encode_noted(process, &note, &mut self.digest);
            self.add_checkpoint(stamp);
        }
        self.notify(observer, stamp, owns_nothing, Record::Noted { process, note });
    }

    /// Emits the record of a message that is sent. Its contents are hashed early for the same reason.
    #[inline(always)]
    pub(crate) fn emit_sent(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        facts: P::Facts,
        bytes: u32,
    ) {
        let owns_nothing = facts.owns_nothing();
        let stamp = self.begin_record();
        if self.digest_on {
            encode_sent(&id, &facts, bytes, &mut self.digest);
            self.add_checkpoint(stamp);
        }
        self.notify(observer, stamp, owns_nothing, Record::Sent { id, facts, bytes });
    }

    /// Passes a record to the observer if it is interested.
    #[inline(always)]
    fn notify(
        &mut self,
        observer: DynObserver<'_, P>,
        stamp: Stamp,
        owns_nothing: bool,
        record: Record<P::Facts, P::Note>,
    ) {
        if self.interest.has(record.kind()) {
            // While the observer runs, a panic is not the process's.
            let acting = self.acting.take();
            observer.observe(stamp, &record);
            self.acting = acting;
        }
        if owns_nothing {
            // The compiler no longer knows the variant of the record, so dropping it would need a jump table.
            core::mem::forget(record);
        }
    }

    /// Passes a capture to an observer that wants captures.
    #[cold]
    pub(crate) fn capture(&mut self, observer: DynObserver<'_, P>, capture: Capture<'_>) {
        // While the observer runs, a panic is not the process's.
        let acting = self.acting.take();
        observer.capture(self.next_stamp(), capture);
        self.acting = acting;
    }

    /// Shows the observer the files of a process that goes down, if it wants captures.
    pub(crate) fn capture_files<'a>(
        &'a self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        moment: fn(ProcessId, &'a Tree) -> Capture<'a>,
    ) {
        if self.interest.has_captures()
            && let Some(tree) = &self.disks[process.index()].tree
        {
            observer.capture(self.next_stamp(), moment(process, tree));
        }
    }

    const fn next_stamp(&self) -> Stamp {
        Stamp { number: self.records + 1, at: self.now }
    }

    /// Starts a new record. If the digest is on, the caller must then hash the record and call
    /// [`Self::add_checkpoint`].
    #[inline(always)]
    fn begin_record(&mut self) -> Stamp {
        self.records += 1;
        let stamp = Stamp { number: self.records, at: self.now };
        if self.digest_on {
            self.digest.before_pair(0, stamp.at.nanos());
        }
        stamp
    }

    /// Adds a checkpoint if one is due after this record.
    #[inline(always)]
    fn add_checkpoint(&mut self, stamp: Stamp) {
        if self.checkpoints.due(stamp.number) {
            let value = self.digest.value();
            self.checkpoints.keep(Checkpoint { records: stamp.number, at: stamp.at, value });
        }
    }

    /// Records a delivery. The contents were hashed when the message was sent, so they are computed again
    /// only if the observer wants them.
    #[inline]
    pub(crate) fn emit_delivered(
        &mut self,
        observer: DynObserver<'_, P>,
        id: MessageId,
        message: &P::Message,
    ) {
        if self.interest.has(RecordKind::Delivered) {
            self.emit(observer, Record::Delivered { id, facts: P::facts(message) });
        } else {
            let stamp = self.begin_record();
            if self.digest_on {
                encode_message_record(RecordKind::Delivered, &id, &mut self.digest);
                self.add_checkpoint(stamp);
            }
        }
    }

    #[inline]
    pub(crate) fn store(&mut self, pending: Scheduled<P>) -> u32 {
        let slot = self.allocate();
        self.slab[slot as usize] = pending;
        slot
    }

    /// Returns a free slot in the slab, which the caller must fill.
    #[inline(always)]
    pub(crate) fn allocate(&mut self) -> u32 {
        self.free.pop().unwrap_or_else(|| {
            let slot = u32::try_from(self.slab.len()).ok().filter(|slot| slot & TAG == 0);
            self.slab.push(Scheduled::Vacant);
            slot.expect("fewer than 2^30 events are pending")
        })
    }

    #[inline]
    pub(crate) fn take(&mut self, slot: u32) -> Scheduled<P> {
        self.free.push(slot);
        core::mem::replace(&mut self.slab[slot as usize], Scheduled::Vacant)
    }

    /// Removes a message from the slab.
    #[inline]
    pub(crate) fn take_message(&mut self, slot: u32) -> (MessageId, P::Message, Condition) {
        let Scheduled::Message { id, message, condition, .. } = self.take(slot) else {
            unreachable!("the entry is not a message")
        };
        (id, message, condition)
    }

    /// Adds an event to the backlog of a paused process.
    pub(crate) fn push_backlog(&mut self, process: ProcessId, what: u32) {
        self.status[process.index()].backlog.push(what);
    }

    /// Returns whether the backlog of a paused process has room for another message.
    #[inline]
    pub(crate) fn has_backlog_room(&self, process: ProcessId) -> bool {
        self.status[process.index()].backlog.len() < BACKLOG_MAX
    }

    /// Returns a random number below `bound` for a process.
    pub(crate) fn draw(&self, process: ProcessId, purpose: u32, which: u64, bound: u64) -> u64 {
        multiply_high(self.chance.process(process, purpose, which), bound)
    }
}
