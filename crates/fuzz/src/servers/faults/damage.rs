//! Damages the files of a minority, and then lets a damaged node lead.
//!
//! `cluster/damage.rs` of `seaworthy-server` says when that waives nothing, and these runs keep to it.
//! Without the damage, which `within_model` removes, they restart a node and make it lead.

use super::{Fault, end_of_partition, group};
use crate::servers::Drawing;
use crate::servers::steps::partition_into;
use crate::shares::{Percent, weighted};
use seaworthy_scenario::{
    File, FilePlace, LieAboutFsync, LoseFile, MisdirectWrite, Nodes, Rot, Step, Target,
};
use sim_core::Span;
use sim_core::order::sort_by_key;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Damage {
    FlippedBits,
    LostFile,
    WipedDisk,
    MisdirectedWrite,
    LostSyncs,
}

impl Damage {
    /// Flipped bits and lost files weigh most. Their effect depends on the place that they hit, so they need
    /// more tries than a wipe does.
    const WEIGHTS: [(Self, u32); 5] = [
        (Self::FlippedBits, 3),
        (Self::LostFile, 4),
        (Self::WipedDisk, 1),
        (Self::MisdirectedWrite, 1),
        (Self::LostSyncs, 1),
    ];
}

impl Drawing<'_> {
    /// Stops nodes, damages their files and starts them again. Returns when the cluster is whole again.
    pub(super) fn damage(&mut self, at: Span) -> Span {
        if self.damaged.is_empty() {
            // The first node may create a new cluster if it finds no files.
            self.damaged = self.shuffled_voters();
            self.damaged.retain(|node| *node != 0);
            let minority = self.damaged.len() / 2;
            self.damaged.truncate(if self.stream.one_in(3) { minority } else { 1 });
        }

        let nodes = group(&self.damaged);
        let stop = at.plus(self.share_of_timeout(Percent(50)..=Percent(150)));
        self.damage_files(at, stop, &nodes);

        let back = stop.plus(self.share_of_timeout(Percent(5)..=Percent(50)));
        self.timeline.at(back, Step::Restart(Nodes { nodes }));
        let settled = back.plus(self.share_of_timeout(Percent(0)..=Percent(100)));
        self.force_to_lead(settled, self.damaged[0]).plus(self.of_timeout(Percent(100)))
    }

    /// Forces two quorums that share this node, so that it has to lead the second. Returns the end.
    fn force_to_lead(&mut self, at: Span, node: u16) -> Span {
        let first = self.quorum_with(node, &[node]);
        let second = self.quorum_with(node, &first);

        let at = self.force_quorum(at, &first);
        let end = self.force_quorum(at, &second);
        self.timeline.at(end, end_of_partition());
        end
    }

    /// Draws a smallest quorum with this node, and with as few other nodes of `old` as possible.
    fn quorum_with(&mut self, node: u16, old: &[u16]) -> Vec<u16> {
        let mut nodes = self.shuffled_voters();
        sort_by_key(&mut nodes, |other| (*other != node, old.contains(other)));
        nodes.truncate(nodes.len() / 2 + 1);
        nodes
    }

    /// Separates a quorum from the rest. Returns a time by which it has usually elected a leader and served.
    fn force_quorum(&mut self, at: Span, quorum: &[u16]) -> Span {
        let nodes = self.victims.with_other_roles(group(quorum));
        self.timeline.at(at, partition_into(vec![nodes.clone(), Target::all_but(nodes)]));

        // A short one ends while the damaged node is still catching up.
        let election = self.scenario.raft.election_timeout.1;
        let least = if self.stream.one_in(4) { Span::ZERO } else { election };
        at.plus(least).plus(self.share_of_timeout(Percent(30)..=Percent(200)))
    }

    /// Stops nodes at `stop`, with damage from that moment or from `at` on.
    fn damage_files(&mut self, at: Span, stop: Span, nodes: &Target) {
        let damage = weighted(&mut self.stream, Damage::WEIGHTS);
        let loses_power = damage == Damage::LostSyncs || self.stream.coin();
        let kind = if loses_power { Fault::PowerLoss } else { Fault::Kill };
        self.timeline.at(stop, kind.step(nodes.clone()));

        let nodes = nodes.clone();
        let file = File::Log;
        match damage {
            Damage::FlippedBits => {
                let rot = Rot { nodes, file, at: FilePlace::Random, bits: 1 };
                for _ in 0..*self.stream.pick(&[1, 4, 12]) {
                    self.timeline.at(stop, Step::Rot(rot.clone()));
                }
            }
            Damage::LostFile => self.timeline.at(stop, Step::LoseFile(LoseFile { nodes, file })),
            Damage::WipedDisk => self.timeline.at(stop, Step::Wipe(Nodes { nodes })),
            Damage::MisdirectedWrite => {
                self.timeline
                    .at(at, Step::MisdirectWrite(MisdirectWrite { nodes, file, at: FilePlace::Random }));
            }
            Damage::LostSyncs => {
                for (at, on) in [(at, true), (stop, false)] {
                    self.timeline.at(at, Step::LieAboutFsync(LieAboutFsync { nodes: nodes.clone(), on }));
                }
            }
        }
    }
}
