//! The observers of a run: the checks, the records that steps need later, the statistics and the caller's
//! observer.

use crate::adapter::AnyProcess;
use crate::{DynObserver, IdleTracker, RequestTracker, StatsCollector};
use seaworthy_checker::oracles::Judge;
use seaworthy_checker::record::{MessageFacts, Note, Record};
use sim_core::{Interest, Observer, Reply, Simulation, Stamp};

/// A simulated cluster with everything that observes it.
pub type Cluster<'w> = Simulation<AnyProcess, Observers<'w>>;

/// The observers of a run. Each is shown only the kinds of records that it asks for.
#[derive(Clone)]
pub struct Observers<'w> {
    /// Checks safety.
    pub judge: Judge,
    /// Tracks proposals, reads and client calls, for the steps.
    pub requests: RequestTracker,
    /// Counts what happens.
    pub stats: StatsCollector,
    /// Tracks which steps have done nothing.
    pub idle: IdleTracker,
    /// The caller's observer.
    pub caller: DynObserver<'w>,
}

impl Observer<MessageFacts, Note> for Observers<'_> {
    #[inline]
    fn interest(&self) -> Interest {
        let own = self.judge.interest().union(self.requests.interest()).union(self.stats.interest());
        own.union(self.idle.interest()).union(self.caller.interest())
    }

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let kind = record.kind();
        if self.judge.interest().has(kind) {
            self.judge.observe(stamp, record);
        }
        if self.requests.interest().has(kind) {
            self.requests.observe(stamp, record);
        }
        if self.stats.interest().has(kind) {
            self.stats.observe(stamp, record);
        }
        if let Record::Noted { process, note } = record {
            self.stats.situations.observe(self.judge.cluster(), *process, note);
        }
        self.idle.observe(stamp, record);
        if self.caller.interest().has(kind) {
            self.caller.observe(stamp, record);
        }
    }

    fn observe_reply(&mut self, request: u64, reply: Reply<'_, Note>) {
        self.requests.replies.observe(request, reply);
        self.idle.observe_reply(request, reply);
    }
}
