//! The reference for config safety.

use super::world::{Node, World};
use seaworthy_record::record::{Members, Note, Role};

pub(super) fn is_broken(world: &World, node: &Node, note: &Note) -> bool {
    match note {
        Note::Members { index, members } => is_bad_report(world, node, *index, members),
        Note::Role { role: Role::Candidate | Role::Leader, .. } => uses_other_members(world, node),
        Note::Commit { .. } => node.leads() && uses_other_members(world, node),
        _ => false,
    }
}

/// Returns the last configuration in the node's log, or the one below the log.
fn expected_members(world: &World, node: &Node) -> Option<(u64, Members)> {
    let covered = node.snapshot_members.as_ref().map_or(0, |(index, _)| *index);
    let in_log = world
        .configurations
        .iter()
        .filter(|(index, hash, _)| *index > covered && node.log.hash_at(*index) == Some(*hash));
    let last = in_log.max_by_key(|(index, ..)| *index).map(|(index, _, members)| (*index, members.clone()));
    let start = node.snapshot_members.as_ref().map(|(_, members)| members).or(node.initial.as_ref());
    last.or_else(|| start.map(|members| (0, members.clone())))
}

fn uses_other_members(world: &World, node: &Node) -> bool {
    if !node.has_reported {
        return false;
    }
    node.reported.as_ref().is_some_and(|(_, reported)| {
        expected_members(world, node).is_some_and(|(_, expected)| expected != *reported)
    })
}

fn is_bad_report(world: &World, node: &Node, index: u64, members: &Members) -> bool {
    if index > node.log.length() {
        return true;
    }
    let covered = node.snapshot_members.as_ref().map_or(0, |(index, _)| *index);
    let here = if index > covered { node.log.hash_at(index) } else { None };
    let is_new = here.is_some_and(|hash| world.configuration(index, hash).is_none());
    let Some((last, before)) = expected_members(world, node) else { return false };
    if is_new && index > last {
        let is_proposer = node.leads() && node.log.term_at(index) == Some(node.term);
        let leaves_joint = !before.outgoing.is_empty() && members.outgoing.is_empty();
        let is_allowed = last <= node.commit
            && (leaves_joint || node.log.term_at(node.commit) == Some(node.term))
            && may_follow(&before, members);
        return is_proposer && !is_allowed;
    }
    before != *members || last > index.max(covered)
}

/// Returns whether one configuration may follow another, by the rules of the thesis: one voter at a time, or
/// through a joint configuration.
fn may_follow(before: &Members, after: &Members) -> bool {
    if after.voters.is_empty() {
        return false;
    }
    match (before.outgoing.is_empty(), after.outgoing.is_empty()) {
        (true, true) => {
            let mut both: Vec<_> = before.voters.iter().chain(&after.voters).collect();
            both.sort_unstable();
            both.chunk_by(|a, b| a == b).filter(|run| run.len() == 1).count() <= 1
        }
        (true, false) => before.voters == after.outgoing,
        (false, true) => before.voters == after.voters,
        (false, false) => false,
    }
}

pub(super) fn knows_it_has_no_vote(world: &World, node: &Node, process: sim_core::ProcessId) -> bool {
    let votes =
        |members: &Members| members.voters.iter().chain(&members.outgoing).any(|voter| *voter == process);
    let is_committed = node.reported.as_ref().is_none_or(|(index, _)| *index <= node.commit);
    let mut later = world
        .configurations
        .iter()
        .filter(|(index, hash, _)| *index > node.commit && node.log.hash_at(*index) == Some(*hash));
    let had_none = world.agrees(&node.log, node.commit)
        && world.members_at(node.commit).is_some_and(|members| !votes(&members));
    !votes(&world.members(node)) && (is_committed || (had_none && !later.any(|(.., members)| votes(members))))
}
