//! Begins a chain with two elections for the same term, which only the votes of the pivots keep apart.
//!
//! A voter that forgets its vote does harm only if it also lacks the first entry of the winner. Otherwise it
//! refuses the rival for its shorter log. So the pivots crash while that entry is on a slow link.

use super::{Chain, LEADER, STRANDING};
use crate::servers::faults::end_of_partition;
use crate::servers::steps::{name, partition_into, try_leader};
use crate::shares::Percent;
use seaworthy_scenario::{LinkRule, Nodes, Step, Target};
use sim_core::Latency;

/// The latency from the first candidate to the pivots. It is long enough for the client to see the winner
/// before its entry arrives, and short enough for a new connection and a vote within one election.
const SLOW: Percent = Percent(25);

impl Chain<'_, '_> {
    /// Lets two quorums elect a leader, one after the other and from the same state. Each leader gets writes.
    pub(super) fn elect_rivals(&mut self) {
        let voters = self.drawing.shuffled_voters();
        let side = (voters.len() - 1) / 2;
        let [first, second, pivots] = [&voters[..side], &voters[side..2 * side], &voters[2 * side..]]
            .map(|nodes| Target::nodes(nodes.to_vec()));

        // All voters get the first write of the chain.
        self.wait(Percent(50));
        self.steps.push(self.habits.crash.step(Target::nodes(voters)));

        let usual = self.drawing.scenario.network.latency;
        let slow = self.drawing.of_timeout(SLOW);
        self.set_latency(&first, &pivots, Latency::Uniform(slow, slow));
        self.elect(&first, &pivots);
        self.steps.push(partition_into(vec![self.drawing.victims.with_other_roles(first.clone())]));
        self.steps.push(self.habits.crash.step(pivots.clone()));
        self.write_to_winner();
        self.set_latency(&first, &pivots, usual);

        self.elect(&second, &pivots);
        self.write_to_winner();
        self.steps.push(end_of_partition());
        self.wait(Percent(100));
    }

    /// Starts the candidates, and the pivots so much later that a candidate's timeout ends first.
    fn elect(&mut self, candidates: &Target, pivots: &Target) {
        let quorum = Target::List(vec![candidates.clone(), pivots.clone()]);
        self.steps.push(partition_into(vec![self.drawing.victims.with_other_roles(quorum)]));
        self.steps.push(Step::Restart(Nodes { nodes: candidates.clone() }));
        self.wait(Percent(100));
        self.steps.push(Step::Restart(Nodes { nodes: pivots.clone() }));

        // Without a leader, the chain goes on with any candidate.
        self.pick(LEADER, 1, candidates.clone());
        let within = self.drawing.scenario.raft.election_timeout.1;
        self.steps.push(try_leader(candidates.clone(), Some(name(LEADER)), within));
    }

    /// Makes two writes, because the first may only find that the crash has closed the client's connection.
    fn write_to_winner(&mut self) {
        for _ in 0..2 {
            self.put(self.leader(), 0, Percent(STRANDING.0 / 2));
        }
    }

    fn set_latency(&mut self, from: &Target, to: &Target, latency: Latency) {
        let rule = LinkRule { latency: Some(latency), ..LinkRule::new(from.clone(), to.clone()) };
        self.steps.push(Step::SetLink(rule));
    }
}
