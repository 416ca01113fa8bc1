//! What a node can do.

mod actions;

pub(crate) use actions::Converting;
pub use actions::{Action, Actions};

#[cfg(doc)]
use crate::{Convention, Event, Start};
use crate::{
    Entry, LocalTime, LogIndex, NodeId, Payload, PersistId, ReadId, Refusal, Report, Snapshot, Term,
    TimeoutRange, Timer, Write,
};
use std::sync::Arc;

/// The server around a node. `M` is the type of the node's messages.
///
/// Calls take effect in their order. One that cannot be carried out, such as a write that leaves a gap in the
/// log, counts as a panic of the node, with a message that says what is wrong.
///
/// [`Host::accept`], [`Host::refuse`] and [`Host::forward`] answer the event that is being handled. A node
/// that cannot answer at once declares [`Convention::LateAnswers`].
pub trait Host<M> {
    /// Returns what the node's clock shows, in nanoseconds. It stands still during an event. Faults make it
    /// drift, and jump in both directions.
    fn now(&self) -> LocalTime;

    /// Sends a message to another node now.
    fn send(&mut self, to: NodeId, message: M);

    /// Begins an atomic write. Returns the id that [`Event::Durable`] will report: 1 for the first write
    /// since the start, then 2, and so on. A crash may lose any write that is not durable yet, together with
    /// all later ones.
    ///
    /// A snapshot has a file of its own: a crash may keep it, with the term and vote, and lose the rest of
    /// the same write.
    fn persist(&mut self, write: &Write) -> PersistId;

    /// Does the same as [`Host::persist`], for a node that lends its log: the base, and the entries after it.
    /// A host that rewrites the log file then needs no copy of its own.
    fn persist_from(&mut self, write: &Write, log: ((LogIndex, Term), &[Entry])) -> PersistId {
        let _ = log;
        self.persist(write)
    }

    /// Adds bytes to the next write, for durable state that [`Write`] has no field for, such as a commit
    /// index. They replace earlier ones, and come back in [`Start::metadata`].
    fn set_metadata(&mut self, bytes: &[u8]);

    /// Adds the node's own fields of an entry, such as an id, to the next write, which must hold that entry.
    /// They last as long as the entry, and come back in [`Start::entry_fields`]. Keep them short: every write
    /// stores those of the whole log.
    fn set_entry_fields(&mut self, index: LogIndex, bytes: &[u8]) {
        let _ = index;
        let _ = bytes;
    }

    /// Starts a timer with a delay that the host draws from the range. Replaces a running timer.
    ///
    /// Scenarios and the shrinker hold and fire [`Timer::Election`] and [`Timer::Heartbeat`]. Use
    /// [`Timer::Batch`] for any other deadline.
    fn set_timer(&mut self, timer: Timer, range: TimeoutRange);

    /// Starts a timer again with the delay that was last drawn for it.
    fn rearm_timer(&mut self, timer: Timer);

    /// Stops a timer.
    fn cancel_timer(&mut self, timer: Timer);

    /// Starts [`Timer::Batch`] without a record that it is set or fires. For the layer that hides wake-ups.
    fn set_wake_up(&mut self, delay_ns: u64) {
        self.set_timer(Timer::Batch, TimeoutRange { min_ns: delay_ns, max_ns: delay_ns });
    }

    /// Records that this timer has fired.
    fn record_wake_up(&mut self) {}

    /// Leaves the current wake-up out of the events of the run.
    fn discount_wake_up(&mut self) {}

    /// Hands a committed entry to the state machine. Call it for every entry, also empty ones and
    /// configurations, in order. After a start or an [install](Host::install), begin with the entry after the
    /// snapshot.
    fn apply(&mut self, index: LogIndex, entry: &Entry);

    /// Replaces the state machine by a snapshot from the leader. Then [persist](Host::persist) the snapshot.
    fn install(&mut self, snapshot: &Arc<Snapshot>);

    /// Asks the state machine for a snapshot now, for example for a member that joined after the latest one.
    /// [`Event::SnapshotTaken`] follows, unless nothing was applied since the latest snapshot.
    fn request_snapshot(&mut self);

    /// Answers the current proposal or change: it is in the leader's log at this index. Views show the index;
    /// no check uses it.
    fn accept(&mut self, index: LogIndex, term: Term);

    /// Answers the current request: it has no effect, now or later.
    fn refuse(&mut self, reason: Refusal);

    /// Refuses a proposal that an earlier event brought ([`Convention::LateAnswers`]).
    fn refuse_proposal(&mut self, command: &Payload, reason: Refusal) {
        let _ = command;
        let _ = reason;
    }

    /// Answers the current proposal: the node sent it on to the leader.
    fn forward(&mut self, to: NodeId);

    /// Takes the number of the scenario's request that the current event brings. From then on only
    /// [`Host::reply_to_step`] tells the scenario its answer. For the layer that adapts conventions.
    fn take_request(&mut self) -> Option<u64> {
        None
    }

    /// Tells the scenario which action answers a request, or that the node has handled it without one.
    fn reply_to_step(&mut self, _request: u64, _answer: Option<&Action<M>>) {}

    /// Tells the scenario that an answer fits both this request and another one.
    fn mark_step_ambiguous(&mut self, _request: u64) {}

    /// Serves a read as soon as the state machine has applied everything up to `index`.
    fn serve_read(&mut self, id: ReadId, index: LogIndex);

    /// Refuses a read.
    fn refuse_read(&mut self, id: ReadId);

    /// Reports a change of the node's state in memory. Repeating a term, vote, role, commit index or
    /// configuration is harmless.
    ///
    /// A node must report each [role](Report::Role). The host infers the rest:
    ///
    /// | state | inferred from | report it yourself if |
    /// |---|---|---|
    /// | term and vote | [`Write::hard`] | the node acts on them before it persists them |
    /// | log | [`Write::log`], until the node reports a change of it | the node commits entries before it persists them |
    /// | commit index | [`Host::apply`], until the node reports one | the node commits entries before it applies them |
    /// | configuration | the latest one in the log, until the node reports one | the node may use another one |
    /// | snapshot, compaction | [`Write::snapshot`], [`Write::compact`] | never |
    ///
    /// A node with [`ConfigurationOnApply`](crate::Difference::ConfigurationOnApply) must report its
    /// configurations and commits: only it knows which configuration they were made under.
    fn report(&mut self, report: &Report);
}
