//! Forces one quorum after another, where each shares only one node with the one before.
//!
//! That node, the *pivot*, is all that carries the writes and votes of one quorum to the next. With five
//! nodes, first only 0, 1 and 2 can talk, and then only 2, 3 and 4: whatever node 2 forgets is lost.

use super::network::end_of_partition;
use super::{Fault, group};
use crate::servers::Drawing;
use crate::servers::steps::partition_into;
use crate::shares::Percent;
use seaworthy_scenario::{Nodes, Step, Target};
use sim_core::Span;
use sim_core::order::sort_by_key;

impl Drawing<'_> {
    /// Forces two to four quorums. A pivot may be slow, or restart between its two. Returns the end.
    pub(super) fn force_quorums(&mut self, mut at: Span) -> Span {
        let mut quorum = self.shuffled_voters();
        quorum.truncate(quorum.len() / 2 + 1);

        for _ in 0..self.stream.between(1, 3) {
            let pivot = *self.stream.pick(&quorum);
            let nodes = Target::node(pivot);
            let end = self.force_quorum(at, &quorum);
            if self.stream.one_in(4) {
                self.slow_disk(at, end, &nodes);
            }
            at = end;

            if self.stream.coin() {
                let kind = *self.stream.pick(&[Fault::Kill, Fault::PowerLoss]);
                self.timeline.at(at, kind.step(nodes.clone()));
                let back = at.plus(self.share_of_timeout(Percent(1)..=Percent(20)));
                self.timeline.at(back, Step::Restart(Nodes { nodes }));
            }
            quorum = self.next_quorum(&quorum, pivot);
            if at > self.horizon {
                break;
            }
        }

        let end = self.force_quorum(at, &quorum);
        self.timeline.at(end, end_of_partition());
        end
    }

    /// Forces two quorums that share this node, so that it has to lead the second. Returns the end.
    pub(super) fn force_to_lead(&mut self, at: Span, pivot: u16) -> Span {
        let first = self.next_quorum(&[pivot], pivot);
        let second = self.next_quorum(&first, pivot);

        let at = self.force_quorum(at, &first);
        let end = self.force_quorum(at, &second);
        self.timeline.at(end, end_of_partition());
        end
    }

    /// Draws a smallest quorum with the pivot, and with as few other nodes of `old` as possible.
    fn next_quorum(&mut self, old: &[u16], pivot: u16) -> Vec<u16> {
        let mut nodes = self.shuffled_voters();
        sort_by_key(&mut nodes, |node| (*node != pivot, old.contains(node)));
        nodes.truncate(nodes.len() / 2 + 1);
        nodes
    }

    /// Separates a quorum from the rest. Returns a time by which it has usually elected a leader and served.
    fn force_quorum(&mut self, at: Span, quorum: &[u16]) -> Span {
        let nodes = self.victims.with_other_roles(group(quorum));
        self.timeline.at(at, partition_into(vec![nodes.clone(), Target::all_but(nodes)]));

        // A short one ends while its pivot is still catching up.
        let election = self.scenario.raft.election_timeout.1;
        let least = if self.stream.one_in(4) { Span::ZERO } else { election };
        at.plus(least).plus(self.share_of_timeout(Percent(30)..=Percent(200)))
    }
}
