//! Crashes during the work that follows another fault: a start, catching up, and an election.
//!
//! That work has few file operations, so a crash at a random time seldom falls between them. These sequences
//! cause the work, and count the operations from there.

use super::network::end_of_partition;
use super::{Fault, group};
use crate::servers::Drawing;
use crate::servers::steps::{partition_into, with_peers};
use crate::shares::Percent;
use seaworthy_scenario::{Isolate, Nodes, Step, Target};
use sim_core::{InFlight, Span};

/// The most crashes in one recovery. Each one is another chance to hit a narrow window, but costs a restart.
const CRASHES_MAX: u64 = 4;

/// Bounds for the file operations before a crash. A log needs three for a commit, and a B-tree a dozen.
const OF_RECOVERY: [u64; 3] = [8, 24, 64];

/// The same for an election, which writes less. With higher bounds, the crash would often come too late.
const OF_ELECTION: [u64; 2] = [6, 18];

impl Drawing<'_> {
    /// Lets a node fall behind, and crashes it a few times while it starts and catches up. Returns the end.
    pub(super) fn interrupt_recovery(&mut self, at: Span) -> Span {
        let node = self.any_node();
        let nodes = Nodes { nodes: node.clone() };
        let kind = *self.stream.pick(&[Fault::Kill, Fault::PowerLoss]);

        let has_peers = self.scenario.nodes > 1;
        let away = if has_peers { Percent(100)..=Percent(400) } else { Percent(5)..=Percent(20) };
        let back = self.end_of(at, away);
        if has_peers && self.stream.coin() {
            self.cut(at, back, with_peers(node.clone()));
        } else {
            self.timeline.at(at, kind.step(node.clone()));
        }

        let mut end = back;
        for _ in 0..self.stream.between(1, CRASHES_MAX) {
            self.arm_crash(end, kind, node.clone(), &OF_RECOVERY);
            self.timeline.at(end, Step::Restart(nodes.clone()));
            end = end.plus(self.share_of_timeout(Percent(50)..=Percent(200)));
        }
        self.timeline.at(end, Step::Disarm(nodes.clone()));
        self.timeline.at(end, Step::Restart(nodes));

        // Stop the clients: more writes could trigger a snapshot that hides the damage.
        if has_peers && !self.stream.one_in(3) {
            self.lull(back, end.plus(self.of_timeout(Percent(100))));
        }
        end
    }

    /// Isolates the leader, and crashes voters during the election that follows. They then form a quorum with
    /// the old leader, and must reject its term. Returns the end.
    ///
    /// The voters are drawn by number. If the leader is among them, it only stays in a minority.
    pub(super) fn interrupt_election(&mut self, at: Span) -> Span {
        let old = if self.knows_leader() { Target::Leader } else { self.any_voter() };
        self.add(at, &old, Step::Isolate(Isolate { nodes: old.clone(), in_flight: InFlight::Drop }));

        let mut voters = self.shuffled_voters();
        voters.truncate(voters.len() / 2);
        // By then, they have stored the last entries of the old leader.
        let quiet = at.plus(self.of_timeout(Percent(30)));
        for voter in &voters {
            self.arm_crash(quiet, Fault::PowerLoss, Target::node(*voter), &OF_ELECTION);
        }

        let election = self.scenario.raft.election_timeout.1;
        let back = at.plus(election).plus(self.share_of_timeout(Percent(20)..=Percent(300)));
        let voters = group(&voters);
        let side = self.victims.with_other_roles(Target::List(vec![Target::Isolated, voters.clone()]));
        self.timeline.at(back, partition_into(vec![side]));
        self.timeline.at(back, Step::Reconnect(Nodes { nodes: Target::Isolated }));
        self.timeline.at(back, Step::Disarm(Nodes { nodes: voters.clone() }));
        self.timeline.at(back, Step::Restart(Nodes { nodes: voters }));

        let end = back.plus(self.share_of_timeout(Percent(100)..=Percent(800)));
        self.timeline.at(end, end_of_partition());
        end
    }
}
