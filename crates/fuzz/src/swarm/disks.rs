//! Disk faults: failed writes, full disks, corruption, lost syncs and wiped disks; also clean shutdowns.
//!
//! A failed write or a full disk stops the node, which restarts later. Corruption and misdirected writes
//! affect a minority of the disks, each at most once: the node repairs the data from a second copy, or stays
//! down. Lost syncs and wiped disks break Raft's fault model and waive some properties, so few runs have
//! them.

use super::MS;
use crate::random_node;
use crate::timeline::Timeline;
use seaworthy_record::record::Role;
use seaworthy_scenario::{
    Crash, DiskBytes, DiskOperation, FailWrite, File, FilePlace, FillDisk, If, IndexIs, LieAboutFsync,
    MisdirectWrite, Nodes, Of, Predicate, RoleIs, Rot, Step, Target,
};
use sim_core::{RandomStream, Span};

fn random_target(stream: &mut RandomStream, nodes: u16) -> Target {
    Target::node(random_node(stream, nodes))
}

const fn all_of(nodes: Target) -> Nodes {
    Nodes { nodes }
}

/// Makes writes and syncs fail, and disks full for a while.
pub(crate) fn failing(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 3) {
        let at = stream.span(MS(100), horizon);
        let back = at.plus(MS(stream.between(20, 500)));
        let node = random_target(stream, nodes);
        let after = stream.between(0, 6);
        let what = *stream.pick(&[DiskOperation::Append, DiskOperation::Fsync]);
        let free = stream.between(0, 600);
        if stream.one_in(3) {
            timeline.at(at, Step::FillDisk(FillDisk { nodes: node.clone(), free }));
            timeline.at(back, Step::FreeDisk(all_of(node.clone())));
        } else {
            timeline.at(at, Step::FailWrite(FailWrite { nodes: node.clone(), what, after, site: None }));
            timeline.at(back, Step::Disarm(all_of(node.clone())));
        }
        timeline.at(back, Step::Restart(all_of(node)));
    }
}

/// Corrupts a byte, or misdirects an append, on a minority of the disks. The node then restarts from that
/// disk, after a clean shutdown or a crash. After a crash, data that the node had not acknowledged may exist
/// in one copy only.
pub(crate) fn rotting(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for node in minority(stream, nodes) {
        let at = stream.span(MS(200), horizon);
        let down = at.plus(MS(stream.between(0, 400)));
        let back = down.plus(MS(stream.between(0, 300)));

        let file = *stream.pick(&[File::Log, File::Log, File::Tail, File::Snapshot]);
        let bits = u32::try_from(stream.between(1, 3)).unwrap_or(1);
        let rot = |file| Step::Rot(Rot { nodes: node.clone(), file, at: FilePlace::Random, bits });
        let of = || node.clone();

        let mut then = vec![Step::ReleaseWrites(all_of(of())), Step::Shutdown(all_of(of()))];
        if stream.coin() {
            then = vec![Step::Crash(Crash::of(of()))];
        }
        match stream.below(3) {
            // The node notices this only when it restarts. Its log must have a durable entry.
            0 => {
                let last = IndexIs { of: of(), at_least: Some(1), equals: None };
                let durable = vec![Predicate::Durable(Of { of: of() }), Predicate::LastIndex(last)];
                then.push(Step::Restart(all_of(of())));
                then.push(when(Predicate::All(durable), vec![rot(File::Log)]));
            }
            1 => {
                let bytes = DiskBytes { of: of(), file: Some(file), at_least: Some(1), at_most: None };
                then.push(when(Predicate::DiskBytes(bytes), vec![rot(file)]));
            }
            _ => {
                let misdirect = MisdirectWrite { nodes: of(), file, at: FilePlace::Random };
                then = vec![Step::MisdirectWrite(misdirect)];
            }
        }

        let follows = RoleIs { of: of(), is: Role::Follower, term: None };
        timeline.at(at, when(Predicate::Role(follows), then));
        timeline.at(down, Step::Crash(Crash::of(of())));
        timeline.at(back, Step::Restart(all_of(node)));
    }
}

/// Makes a disk ignore syncs until its node crashes, or wipes it after a crash.
pub(crate) fn data_loss(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for node in minority(stream, nodes) {
        let at = stream.span(MS(100), horizon);
        let down = at.plus(MS(stream.between(0, 400)));
        let back = down.plus(MS(stream.between(0, 300)));
        let lies = stream.coin();
        if lies {
            timeline.at(at, Step::LieAboutFsync(LieAboutFsync { nodes: node.clone(), on: true }));
        }
        timeline.at(down, Step::Crash(Crash::of(node.clone())));
        if lies {
            timeline.at(down, Step::LieAboutFsync(LieAboutFsync { nodes: node.clone(), on: false }));
        } else {
            timeline.at(down, Step::Wipe(all_of(node.clone())));
        }
        timeline.at(back, Step::Restart(all_of(node)));
    }
}

/// Shuts nodes down cleanly. Releases held writes first: the shutdown would never finish.
pub(crate) fn shutdowns(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 3) {
        let at = stream.span(MS(100), horizon);
        let node = random_target(stream, nodes);
        timeline.at(at, Step::ReleaseWrites(all_of(node.clone())));
        timeline.at(at, Step::Shutdown(all_of(node.clone())));
        timeline.at(at.plus(MS(stream.between(5, 500))), Step::Restart(all_of(node)));
    }
}

/// Draws at least one node, but fewer than half of them.
fn minority(stream: &mut RandomStream, nodes: u16) -> Vec<Target> {
    let most = u64::from((nodes - 1) / 2);
    let mut order: Vec<u16> = (0..nodes).collect();
    stream.shuffle(&mut order);
    let count = usize::try_from(stream.between(most.min(1), most)).unwrap_or(0);
    order.into_iter().take(count).map(Target::node).collect()
}

fn when(that: Predicate, then: Vec<Step>) -> Step {
    Step::If(If { that, then, otherwise: Vec::new() })
}
