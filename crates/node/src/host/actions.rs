//! Calls of a host as data.

use crate::watchdog;
use crate::{
    Entry, Host, LocalTime, LogIndex, NodeId, Payload, PersistId, ReadId, Refusal, Report, Snapshot, Term,
    TimeoutRange, Timer, Write,
};
use std::sync::Arc;

/// One call of a [`Host`], with its arguments in the same order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action<M> {
    /// [`Host::send`].
    Send(NodeId, M),
    /// [`Host::persist`].
    Persist(Write),
    /// [`Host::set_metadata`].
    SetMetadata(Payload),
    /// [`Host::set_timer`].
    SetTimer(Timer, TimeoutRange),
    /// [`Host::rearm_timer`].
    RearmTimer(Timer),
    /// [`Host::cancel_timer`].
    CancelTimer(Timer),
    /// [`Host::apply`].
    Apply(LogIndex, Entry),
    /// [`Host::install`].
    Install(Arc<Snapshot>),
    /// [`Host::request_snapshot`].
    RequestSnapshot,
    /// [`Host::accept`].
    Accept(LogIndex, Term),
    /// [`Host::refuse`].
    Refuse(Refusal),
    /// [`Host::forward`].
    Forward(NodeId),
    /// [`Host::serve_read`].
    ServeRead(ReadId, LogIndex),
    /// [`Host::refuse_read`].
    RefuseRead(ReadId),
    /// [`Host::report`].
    Report(Report),
    /// [`Host::set_entry_fields`].
    SetEntryFields(LogIndex, Payload),
    /// [`Host::refuse_proposal`].
    RefuseProposal(Payload, Refusal),
}

impl<M> Action<M> {
    /// Makes the call.
    #[inline]
    pub fn perform(self, host: &mut impl Host<M>) {
        match self {
            Self::Send(to, message) => host.send(to, message),
            Self::Persist(write) => {
                host.persist(&write);
            }
            Self::SetMetadata(bytes) => host.set_metadata(bytes.as_slice()),
            Self::SetTimer(timer, range) => host.set_timer(timer, range),
            Self::RearmTimer(timer) => host.rearm_timer(timer),
            Self::CancelTimer(timer) => host.cancel_timer(timer),
            Self::Apply(index, entry) => host.apply(index, &entry),
            Self::Install(snapshot) => host.install(&snapshot),
            Self::RequestSnapshot => host.request_snapshot(),
            Self::Accept(index, term) => host.accept(index, term),
            Self::Refuse(reason) => host.refuse(reason),
            Self::Forward(to) => host.forward(to),
            Self::ServeRead(id, index) => host.serve_read(id, index),
            Self::RefuseRead(id) => host.refuse_read(id),
            Self::Report(report) => host.report(&report),
            Self::SetEntryFields(index, bytes) => host.set_entry_fields(index, bytes.as_slice()),
            Self::RefuseProposal(command, reason) => host.refuse_proposal(&command, reason),
        }
    }
}

/// A [`Host`] that only records its calls.
///
/// Use it to test a node alone, or in code that cannot borrow the real host, such as async tasks: keep one
/// from the start of the node, and [perform](Action::perform) its list after each event. Both hosts then give
/// writes the same ids.
#[derive(Clone, Debug)]
pub struct Actions<M> {
    /// The time that [`Host::now`] returns.
    pub now: LocalTime,
    /// The calls, oldest first.
    pub list: Vec<Action<M>>,
    last_write: PersistId,
}

impl<M> Default for Actions<M> {
    fn default() -> Self {
        Self { now: LocalTime(0), list: Vec::new(), last_write: PersistId(0) }
    }
}

impl<M> Actions<M> {
    /// Returns an empty list with the same clock and the same next write.
    pub(crate) const fn fork(&self) -> Self {
        Self { now: self.now, list: Vec::new(), last_write: self.last_write }
    }

    #[inline]
    fn record(&mut self, action: Action<M>) {
        watchdog::count_host_call();
        self.list.push(action);
    }
}

/// Implements all of [`Host`] except `send` by recording in the [`Actions`] that `$actions` names.
macro_rules! record_calls {
    ($this:ident => $actions:expr) => {
        fn now(&$this) -> LocalTime {
            watchdog::count_clock_reading();
            $actions.now
        }

        fn persist(&mut $this, write: &Write) -> PersistId {
            $actions.record(Action::Persist(write.clone()));
            $actions.last_write = $actions.last_write.next();
            $actions.last_write
        }

        fn set_metadata(&mut $this, bytes: &[u8]) {
            $actions.record(Action::SetMetadata(Payload::new(bytes)));
        }

        fn set_entry_fields(&mut $this, index: LogIndex, bytes: &[u8]) {
            $actions.record(Action::SetEntryFields(index, Payload::new(bytes)));
        }

        fn set_timer(&mut $this, timer: Timer, range: TimeoutRange) {
            $actions.record(Action::SetTimer(timer, range));
        }

        fn rearm_timer(&mut $this, timer: Timer) {
            $actions.record(Action::RearmTimer(timer));
        }

        fn cancel_timer(&mut $this, timer: Timer) {
            $actions.record(Action::CancelTimer(timer));
        }

        fn apply(&mut $this, index: LogIndex, entry: &Entry) {
            $actions.record(Action::Apply(index, entry.clone()));
        }

        fn install(&mut $this, snapshot: &Arc<Snapshot>) {
            $actions.record(Action::Install(Arc::clone(snapshot)));
        }

        fn request_snapshot(&mut $this) {
            $actions.record(Action::RequestSnapshot);
        }

        fn accept(&mut $this, index: LogIndex, term: Term) {
            $actions.record(Action::Accept(index, term));
        }

        fn refuse(&mut $this, reason: Refusal) {
            $actions.record(Action::Refuse(reason));
        }

        fn refuse_proposal(&mut $this, command: &Payload, reason: Refusal) {
            $actions.record(Action::RefuseProposal(command.clone(), reason));
        }

        fn forward(&mut $this, to: NodeId) {
            $actions.record(Action::Forward(to));
        }

        fn serve_read(&mut $this, id: ReadId, index: LogIndex) {
            $actions.record(Action::ServeRead(id, index));
        }

        fn refuse_read(&mut $this, id: ReadId) {
            $actions.record(Action::RefuseRead(id));
        }

        fn report(&mut $this, report: &Report) {
            $actions.record(Action::Report(report.clone()));
        }
    };
}

impl<M> Host<M> for Actions<M> {
    fn send(&mut self, to: NodeId, message: M) {
        self.record(Action::Send(to, message));
    }

    record_calls!(self => self);
}

/// A host that records its calls, with each message converted by the function.
pub(crate) struct Converting<'a, W, F>(pub(crate) &'a mut Actions<W>, pub(crate) F);

impl<M, W, F: Fn(M) -> W> Host<M> for Converting<'_, W, F> {
    fn send(&mut self, to: NodeId, message: M) {
        self.0.send(to, self.1(message));
    }

    record_calls!(self => self.0);
}
