//! Finds the predicates that have their result by accident.
//!
//! A predicate is *vacuous* if what it is about is missing: a node, a command, a call. It is *ambiguous* if
//! its words have a second meaning that gives the other result. A part counts only if the result of the whole
//! rests on it: `any` with one sound part that holds is sound.

use crate::driver::predicates::{Evaluator, Unmet};
use crate::kind::running;
use crate::observers::all_nodes;
use seaworthy_outcome::IdleReason;
use seaworthy_scenario::{
    Among, Amount, Committed, Count, Entries, InConfig, Index, IndexIs, LastEntry, MembersAre, Of, Predicate,
    SingleLeader, Target, TermIs, ValueIs, VoteIs,
};
use sim_core::{ProcessId, Span};

/// Returns why a predicate without parts has this result only by accident, if it does.
type Examine = fn(&Evaluator<'_>, &Predicate, bool) -> Option<IdleReason>;

/// The reasons why a predicate may have held by accident, over all the moments at which it held.
#[derive(Default)]
pub(crate) struct Accidents {
    /// The first ambiguity. One moment is enough for it to count.
    ambiguity: Option<IdleReason>,
    /// The first reason why it was vacuous. It counts only if no moment was sound.
    vacuity: Option<IdleReason>,
    was_sound: bool,
}

impl Accidents {
    /// Adds a moment at which the predicate holds.
    pub(crate) fn observe(&mut self, cluster: &Evaluator<'_>, predicate: &Predicate) {
        if !cluster.sim.observer().idle.is_on() || self.ambiguity.is_some() {
            return;
        }

        self.ambiguity = ambiguity(cluster, predicate, true);
        if !self.was_sound {
            let either: Examine = |cluster, part, holds| {
                vacuity(cluster, part, holds).or_else(|| other_meaning(cluster, part, holds))
            };
            match find_accident(cluster, predicate, true, either) {
                Some(reason) => self.vacuity = self.vacuity.take().or(Some(reason)),
                None => self.was_sound = true,
            }
        }
    }

    /// Returns why the step has not checked what it says.
    pub(crate) fn reason(self) -> Option<IdleReason> {
        if self.was_sound { self.ambiguity } else { self.ambiguity.or(self.vacuity) }
    }
}

/// Returns the second meaning on which this result of a predicate depends.
pub(crate) fn ambiguity(cluster: &Evaluator<'_>, predicate: &Predicate, holds: bool) -> Option<IdleReason> {
    find_accident(cluster, predicate, holds, other_meaning)
}

/// Looks for an accident in the parts that decide this result of a predicate.
fn find_accident(
    cluster: &Evaluator<'_>,
    predicate: &Predicate,
    holds: bool,
    examine: Examine,
) -> Option<IdleReason> {
    let of_part = |part| find_accident(cluster, part, holds, examine);
    match (predicate, holds) {
        (Predicate::Not(inner), _) => find_accident(cluster, inner, !holds, examine),
        (Predicate::BuiltinOnly(own), _) if cluster.is_builtin() => of_part(&own.that),
        (Predicate::BuiltinOnly(_), _) => None,
        (Predicate::All(parts), true) | (Predicate::Any(parts), false) => parts.iter().find_map(of_part),

        (Predicate::All(parts) | Predicate::Any(parts), _) => {
            // A recorded test has such a pair for a branch that must never run.
            if parts.iter().any(|part| matches!(part, Predicate::Not(inner) if parts.contains(inner))) {
                return None;
            }
            let deciding = parts.iter().filter(|part| cluster.truth(part) == Ok(holds));
            let reasons: Option<Vec<IdleReason>> = deciding.map(of_part).collect();
            reasons?.into_iter().next()
        }
        _ => examine(cluster, predicate, holds),
    }
}

fn other_meaning(cluster: &Evaluator<'_>, predicate: &Predicate, holds: bool) -> Option<IdleReason> {
    let (command, among, on) = match predicate {
        Predicate::SingleLeader(asked) if holds => {
            return higher_term(cluster, predicate, asked.among.as_ref());
        }
        Predicate::LeaderIs(_) if holds => return higher_term(cluster, predicate, None),
        Predicate::Synced(asked) if holds => return unapplied(cluster, asked.among.as_ref()),
        Predicate::Committed(asked) => (&asked.command, &asked.among, asked.on),
        Predicate::NotCommitted(asked) => (&asked.command, &asked.among, Some(Count::exactly(0))),
        _ => return None,
    };

    let hash = cluster.hash(command);
    let earlier = cluster.sim.observer().idle.proposals.earlier(hash)?;
    let nodes = cluster.among_all(among.as_ref()).ok()?;
    let has_latest = |node: &&ProcessId| {
        cluster.applied(**node, hash).is_some_and(|index| !earlier.include(&cluster.node(**node).log, index))
    };

    let bounds = on.unwrap_or_else(|| Count::exactly(nodes.len() as u64));
    let holds_for_latest = bounds.holds(nodes.iter().filter(has_latest).count() as u64);
    (holds_for_latest != holds).then(|| IdleReason::EarlierProposal(command.clone()))
}

/// Finds one of the nodes to check whose term is above that of the leader which a predicate has found.
fn higher_term(cluster: &Evaluator<'_>, predicate: &Predicate, among: Option<&Target>) -> Option<IdleReason> {
    let leader = cluster.explain(predicate).ok()??;
    let term = cluster.node(leader).term;
    let node = cluster.among(among).ok()?.into_iter().find(|node| cluster.node(*node).term > term)?;
    Some(IdleReason::HigherTerm { leader, node })
}

/// Finds one of the nodes to check whose state machine is behind its commit index.
fn unapplied(cluster: &Evaluator<'_>, among: Option<&Target>) -> Option<IdleReason> {
    let is_behind = |node: &ProcessId| running(cluster.sim, *node).is_some_and(|it| it.unapplied() > 0);
    cluster.among(among).ok()?.into_iter().find(is_behind).map(IdleReason::Unapplied)
}

fn vacuity(cluster: &Evaluator<'_>, predicate: &Predicate, holds: bool) -> Option<IdleReason> {
    if let Some(target) = missing_target(cluster, predicate) {
        return Some(IdleReason::NoNode(target.to_string()));
    }
    if let Some(node) = deciding_crash(cluster, predicate, holds) {
        return Some(IdleReason::NodeDown(node));
    }

    match (predicate, holds) {
        (Predicate::NotCommitted(asked), true) => denial(cluster, &asked.command, asked.among.as_ref()),
        (Predicate::Committed(Committed { command, among, on: Some(on) }), true) if on.holds(0) => {
            denial(cluster, command, among.as_ref())
        }
        (Predicate::Committed(asked), false) => denial(cluster, &asked.command, asked.among.as_ref()),
        (Predicate::CommittedAt(asked), false) => {
            let down = all_nodes(cluster.sim).find(|node| !cluster.sim.is_up(*node))?;
            let was_applied = cluster.sim.observer().requests.command_at(asked.index).is_some();
            let is_forgotten = all_nodes(cluster.sim).all(|node| cluster.node(node).applied < asked.index);
            (was_applied && is_forgotten).then_some(IdleReason::NodeDown(down))
        }

        (Predicate::NoLeader(Among { among: None }), true) => {
            let is_overlooked = cluster.connected().is_empty() && cluster.leader().is_some();
            is_overlooked.then(|| IdleReason::NoNode(Target::Connected.to_string()))
        }
        (Predicate::SingleLeader(SingleLeader { term_above: Some(name), .. }), true) => {
            let is_zero = cluster.memory.names.get(name).is_some_and(|bound| bound.term == 0);
            let why =
                || format!("`term_above`, because `{name}` remembers term 0: bind it to a running node");
            is_zero.then(|| IdleReason::Constant(why()))
        }
        (
            Predicate::TermsAgree(asked) | Predicate::LogsEqual(asked) | Predicate::MachineEqual(asked),
            true,
        ) => match cluster.among(asked.among.as_ref()).ok()?[..] {
            [node] if all_nodes(cluster.sim).count() > 1 => Some(IdleReason::OneNode(node)),
            _ => None,
        },
        (Predicate::Members(MembersAre { of, at: Some(index), absent, .. }), _) if *absent == holds => {
            let mut nodes = cluster.nodes_of(of).ok()?.into_iter();
            nodes.find(|node| cluster.node(*node).log.base() >= *index).map(IdleReason::Compacted)
        }
        (Predicate::Vote(VoteIs { is: Some(target), .. }), false) => {
            let are_several = cluster.nodes_of(target).ok()?.len() > 1;
            let why = || format!("a `vote` for `{target}`, which are several nodes: name one");
            are_several.then(|| IdleReason::Constant(why()))
        }

        (Predicate::ClientsDone(_), true) => {
            let calls = cluster.sim.observer().requests.calls(|_| true);
            (calls == 0).then_some(IdleReason::NoCall)
        }
        (Predicate::WithoutService(asked), _) => {
            let calls = &cluster.sim.observer().stats.calls;
            let gap = calls.longest_gap(asked.since.as_ref(), cluster.sim.now());
            (gap == Span::ZERO).then_some(IdleReason::NoCall)
        }
        _ => None,
    }
}

/// Returns a target, written or implied, that matches no node although the predicate needs one.
fn missing_target<'p>(cluster: &Evaluator<'_>, predicate: &'p Predicate) -> Option<&'p Target> {
    let implied = match predicate {
        // A count of no nodes is an answer.
        Predicate::Count(asked) if !matches!(asked.of, Target::List(_) | Target::AllBut(_)) => return None,
        Predicate::Term(TermIs { of: None, .. })
        | Predicate::InConfig(InConfig { of: None, .. })
        | Predicate::NotInConfig(InConfig { of: None, .. }) => Some(&Target::Leader),
        Predicate::TermsAgree(Among { among: None })
        | Predicate::LogsEqual(Among { among: None })
        | Predicate::Synced(Among { among: None })
        | Predicate::MachineEqual(Among { among: None }) => Some(&Target::Connected),
        _ => None,
    };

    let may_be_empty = |target: &Target| match predicate {
        Predicate::Count(_) => true,
        Predicate::Members(asked) => !core::ptr::eq(target, &asked.of),
        _ => false,
    };
    predicate.targets().chain(implied).find(|target| match cluster.nodes_of(target) {
        Ok(nodes) => nodes.is_empty() && !may_be_empty(target),
        Err(unmet) => matches!(unmet, Unmet::False(_)),
    })
}

/// Returns a node that is down, if the predicate reads its memory and has its result for that reason.
fn deciding_crash(cluster: &Evaluator<'_>, predicate: &Predicate, holds: bool) -> Option<ProcessId> {
    if all_nodes(cluster.sim).all(|node| cluster.sim.is_up(node)) {
        return None;
    }

    let mut on_running = predicate.clone();
    let target = match &mut on_running {
        Predicate::Committed(Committed { among, on: None, .. }) => among.get_or_insert(Target::All),
        Predicate::NotCommitted(asked) => asked.among.get_or_insert(Target::All),
        Predicate::Term(TermIs { of: Some(of), .. })
        | Predicate::TermsAgree(Among { among: Some(of) })
        | Predicate::LogsEqual(Among { among: Some(of) })
        | Predicate::Synced(Among { among: Some(of) })
        | Predicate::MachineEqual(Among { among: Some(of) })
        | Predicate::Vote(VoteIs { of, .. })
        | Predicate::Entries(Entries { of, .. })
        | Predicate::CommitIndex(IndexIs { of, .. })
        | Predicate::LastIndex(IndexIs { of, .. })
        | Predicate::Index(Index { of, .. })
        | Predicate::LastEntry(LastEntry { of, .. })
        | Predicate::LogLength(Amount { of, .. })
        | Predicate::Durable(Of { of })
        | Predicate::Members(MembersAre { of, at: Some(_), .. })
        | Predicate::Value(ValueIs { of, .. }) => of,
        _ => return None,
    };

    let nodes = cluster.nodes_of(target).ok()?;
    let (up, crashed): (Vec<ProcessId>, Vec<_>) = nodes.iter().partition(|node| cluster.sim.is_up(**node));
    let down = *crashed.first()?;
    *target = Target::nodes(up.iter().map(|node| node.0));
    (up.is_empty() || cluster.truth(&on_running) != Ok(holds)).then_some(down)
}

/// Returns why it shows nothing that nodes have not applied a command.
fn denial(cluster: &Evaluator<'_>, command: &str, among: Option<&Target>) -> Option<IdleReason> {
    let hash = cluster.hash(command);
    let requests = &cluster.sim.observer().requests;
    if !requests.is_watched(hash) {
        return Some(IdleReason::NotProposed(command.to_string()));
    }

    // A lost disk or a restore can undo a commit, so the entry must still be on the disk.
    let index = requests.watched_indexes(hash)?.last;
    let is_hidden_by = |node| {
        let state = cluster.node(node);
        !state.up && state.durable.log.get(index).is_some_and(|it| it.command == hash)
    };
    let is_about_all = among.is_none_or(|target| *target == Target::All);
    let is_forgotten = all_nodes(cluster.sim).all(|node| cluster.node(node).applied < index);
    let is_hidden = is_about_all && is_forgotten && all_nodes(cluster.sim).any(is_hidden_by);
    is_hidden.then(|| IdleReason::AppliedBeforeCrash(command.to_string()))
}
