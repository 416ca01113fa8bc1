//! Sums up what the caller of a recorder has seen, to compare a replay with it.

use seaworthy_runner::internals::{Executor, all_nodes, hash_of, state_of};
use sim_core::Digest;

/// A digest of the state of the cluster after each step.
///
/// The digest of the run would not do, because it includes the start of every client. The hashes of logs
/// would not do either: a client that has given up a call opens its next session with a nonce that depends on
/// the number of clients.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Past(u64);

impl Past {
    /// Adds the current state.
    pub(super) fn extend(&mut self, executor: &Executor<'_>) {
        let sim = &executor.driver.sim;
        let stats = sim.stats();
        let last_call = serde_json::to_string(&executor.last_call).expect("a result can be written as JSON");

        let mut digest = Digest::new();
        digest.pair(self.0, hash_of(&last_call));
        digest.pair(sim.now().nanos(), stats.events);
        digest.pair(stats.delivered, stats.dropped);
        digest.word(stats.writes);

        for node in all_nodes(sim) {
            let state = state_of(sim, node);
            digest.pair(state.up.into(), state.paused.into());
            digest.pair(state.role as u64, state.term);
            digest.word(state.vote.map_or(u64::MAX, |candidate| candidate.0.into()));
            digest.pair(state.log.base(), state.members_index);
            digest.pair(state.log.last_index(), state.log.last_term());
            digest.pair(state.commit, state.applied);
            digest.word(state.state.0);
        }

        self.0 = digest.value();
    }
}
