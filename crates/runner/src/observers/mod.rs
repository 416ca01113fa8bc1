//! The observers of a run: the checks, the records that steps need later, the statistics and the caller's
//! observer.
//!
//! They only read records. They must not know the driver, or change the run.

pub(crate) mod caller;
pub(crate) mod idle;
pub(crate) mod replies;
pub(crate) mod requests;
pub(crate) mod stats;

use crate::adapter::AnyProcess;
use caller::DynObserver;
use idle::IdleTracker;
use requests::RequestTracker;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::record::Capture;
use sim_core::{Interest, Observer, ProcessId, Reply, Simulation, Stamp};
use stats::StatsCollector;

/// A simulated cluster with everything that observes it.
pub type Cluster<'w> = Simulation<AnyProcess, Observers<'w>>;

/// Returns every node of the cluster in order, without the clients.
pub fn all_nodes(sim: &Cluster<'_>) -> impl Iterator<Item = ProcessId> + Clone + use<> {
    let count = sim.observer().judge.cluster().nodes.len();
    ProcessId::all(u16::try_from(count).expect("a scenario has at most 255 nodes"))
}

/// Returns what the records say about a node.
pub fn state_of<'a>(sim: &'a Cluster<'_>, node: ProcessId) -> &'a NodeState {
    &sim.observer().judge.cluster().nodes[node.index()]
}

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

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        self.caller.capture(stamp, capture);
    }
}
