//! Predicates about logs: their entries, and which of them are committed, applied or durable.

use super::{Evaluation, Evaluator, Reason, Unmet, no};
use crate::observers::all_nodes;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::{Difference, Feature};
use seaworthy_record::record::Hash64;
use seaworthy_record::text::literal;
use seaworthy_record::violation::Mismatch;
use seaworthy_scenario::{
    Amount, Committed, CommittedAt, Count, Entries, Index, IndexIs, IndexRef, LastEntry, NotCommitted,
    Predicate, PredicateError, Target, Which,
};
use sim_core::ProcessId;

/// Returns an index of a node.
pub(crate) fn index_of(which: Which, node: &NodeState) -> u64 {
    match which {
        Which::Commit => node.commit,
        Which::Applied => node.applied,
        Which::Last => node.log.last_index(),
        Which::Base => node.log.base(),
        Which::Snapshot => node.snapshot.as_ref().map_or(0, |facts| facts.index),
    }
}

const fn index_name(which: Which) -> &'static str {
    match which {
        Which::Commit => "commit",
        Which::Applied => "applied",
        Which::Last => "last",
        Which::Base => "base",
        Which::Snapshot => "snapshot",
    }
}

impl Evaluator<'_> {
    pub(super) fn not_committed(&self, asked: &NotCommitted, explain: bool) -> Evaluation {
        let hash = self.hash(&asked.command);
        let nodes = self.among_all(asked.among.as_ref())?;
        match nodes.into_iter().find(|node| self.applied(*node, hash).is_some()) {
            Some(node) => no!(explain, "node {node} has applied {}", literal(&asked.command)),
            None => Ok(None),
        }
    }

    pub(super) fn logs_equal(&self, among: Option<&Target>, explain: bool) -> Evaluation {
        let nodes = self.nonempty(among.unwrap_or(&Target::Connected))?;
        let log = |node| self.node(node).log.last_prefix();
        self.all_equal(&nodes, explain, "log", log, |one, other| self.how_logs_differ(one, other))
    }

    /// Describes the first difference between the logs of two nodes.
    pub(crate) fn how_logs_differ(&self, one: ProcessId, other: ProcessId) -> String {
        let mut mismatch =
            Mismatch::of_logs(&self.node(one).log, &self.node(other).log).unwrap_or(Mismatch::Entries);
        mismatch.name_entries(&|index, command| self.entry_text(index, command));
        mismatch.describe(&format!("on node {one}"), &format!("on node {other}"))
    }

    /// Describes an entry that is not the expected one.
    fn other_entry(&self, index: u64, hash: Hash64) -> String {
        self.entry_text(index, hash).unwrap_or_else(|| format!("an entry with hash {hash}"))
    }

    pub(super) fn durable(&self, of: &Target, explain: bool) -> Evaluation {
        match self.nonempty(of)?.into_iter().find(|node| !self.is_durable(*node)) {
            Some(node) => no!(explain, "the state of node {node} in memory is not durable"),
            None => Ok(None),
        }
    }

    pub(super) fn log_length(&self, asked: &Amount, explain: bool) -> Evaluation {
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: asked.equals };
        for node in self.running(&asked.of, explain)? {
            let log = &self.node(node).log;
            let length = log.last_index() - log.base();
            if !bounds.holds(length) {
                no!(explain, "the log of node {node} holds {length} entries, expected {bounds}";
                    outside(&bounds, length));
            }
        }
        Ok(None)
    }

    pub(super) fn entries(&self, asked: &Entries, explain: bool) -> Evaluation {
        let commands = asked.are.as_ref().unwrap_or(&asked.end_with);
        let count = asked.are.as_ref().map(|all| all.len() as u64).or(asked.count);

        for node in self.running(&asked.of, explain)? {
            let state = self.node(node);
            let what = index_name(asked.which);
            let end = index_of(asked.which, state);
            // Steps that wait ask at every event, so most answers must not cost a pass over the log.
            let is_too_short = count.is_some_and(|count| end < count);
            if !explain && is_too_short {
                return Err(Unmet::False(Reason::default()));
            }

            let mut wanted = commands.iter().rev();
            let mut found = 0;
            let first = 1 + u64::from(self.kinds[node].declaration().differs(Difference::Bootstraps));
            for index in (first..=end).rev() {
                if count.map_or_else(|| wanted.len() == 0, |count| !explain && found > count) {
                    break;
                }
                let compacted = || self.sim.observer().requests.command_at(index);
                let Some(entry) = state.log.get(index).map(|cell| cell.command).or_else(compacted) else {
                    if is_too_short || count.is_some_and(|count| found > count) {
                        no!(explain,
                        "node {node} has compacted index {index}, and its entry is not known any more";
                        worded(format!(
                            "the number of entries up to the {what} index of node {node} is {}",
                            if is_too_short { format!("at most {end}") } else { format!("at least {found}") }
                        )));
                    }
                    return Err(PredicateError::ForgottenEntry { node: node.0, index }.into());
                };
                let committed = self.sim.observer().judge.committed_log();
                if entry == Hash64::NOOP || committed.repeats_configuration(&state.log, index, entry) {
                    continue;
                }

                found += 1;
                if let Some(command) = wanted.next().filter(|command| self.hash(command) != entry) {
                    no!(explain, "node {node} has another entry than {} at index {index}", literal(command);
                    worded(format!(
                        "node {node} has another entry than {} at index {index}: {}",
                        literal(command),
                        self.other_entry(index, entry)
                    )));
                }
            }

            let bounds = count.map_or_else(|| Count::at_least(commands.len() as u64), Count::exactly);
            if !bounds.holds(found) {
                no!(explain,
                    "the number of entries up to the {what} index of node {node} is {found}, \
                     expected {bounds}";
                    outside(&bounds, found));
            }
        }
        Ok(None)
    }

    pub(super) fn committed_at(&self, asked: &CommittedAt, explain: bool) -> Evaluation {
        let index = asked.index;
        let mut nodes = all_nodes(self.sim).filter(|node| self.node(*node).applied >= index);
        let Some(first) = nodes.clone().next() else { no!(explain, "no node has applied index {index}") };
        let Some(command) = &asked.command else { return Ok(None) };

        let in_log = nodes.find_map(|node| Some(self.node(node).log.get(index)?.command));
        let Some(found) = in_log.or_else(|| self.sim.observer().requests.command_at(index)) else {
            return Err(PredicateError::ForgottenEntry { node: first.0, index }.into());
        };
        if found != self.hash(command) {
            no!(explain, "another command is applied at index {index}";
                worded(format!("{} is applied at index {index}", self.other_entry(index, found))));
        }
        Ok(None)
    }

    pub(super) fn one_index(&self, asked: &Index, explain: bool) -> Evaluation {
        let bound = |reference: &Option<IndexRef>| match reference {
            None => Ok(None),
            Some(IndexRef::Number(number)) => Ok(Some(*number)),
            Some(IndexRef::Mark(name)) => {
                let mark = self.mark(Some(name))?;
                Ok::<_, PredicateError>(mark.map(|mark| mark.indexes[asked.which as usize]))
            }
        };

        let at_least = bound(&asked.at_least)?;
        let at_most = bound(&asked.at_most)?;
        let bounds = Count { at_least, at_most, equals: bound(&asked.equals)? };

        for node in self.running(&asked.of, explain)? {
            let index = index_of(asked.which, self.node(node));
            if !bounds.holds(index) {
                let which = index_name(asked.which);
                no!(explain, "the {which} index of node {node} is {index}, expected {bounds}";
                    outside(&bounds, index));
            }
        }
        Ok(None)
    }

    pub(super) fn last_entry(&self, asked: &LastEntry, explain: bool) -> Evaluation {
        for node in self.running(&asked.of, explain)? {
            let log = &self.node(node).log;
            let index = log.last_index();
            let term = log.last_term();
            if asked.index.is_some_and(|wanted| wanted != index)
                || asked.term.is_some_and(|wanted| wanted != term)
            {
                no!(explain, "the last entry of node {node} has index {index} and term {term}");
            }
        }
        Ok(None)
    }

    /// Returns the hash of a command. If the command was padded when it was proposed, that is the hash of the
    /// padded one.
    pub(crate) fn hash(&self, command: &str) -> Hash64 {
        self.memory.padded.get(command).copied().unwrap_or_else(|| Hash64::of_command(command.as_bytes()))
    }

    /// Returns the latest known index at which a node applied a command.
    pub(crate) fn applied(&self, node: ProcessId, command: Hash64) -> Option<u64> {
        let memo = &self.memory.memo;
        let mirror = self.node(node);
        memo.find(node, &mirror.log, mirror.applied, command).or_else(|| {
            // A snapshot covers it.
            let covered = mirror.log.base().min(mirror.applied);
            if covered == 0 {
                return None;
            }

            let requests = &self.sim.observer().requests;
            let watched = requests.watched_indexes(command).map(|indexes| [indexes.last, indexes.first]);
            let mut known =
                memo.find_recent(requests, command).into_iter().chain(watched.into_iter().flatten());
            known.find(|index| *index <= covered)
        })
    }

    pub(super) fn committed(&self, asked: &Committed, explain: bool) -> Evaluation {
        let hash = self.hash(&asked.command);
        let nodes = self.among_all(asked.among.as_ref())?;
        let bounds = asked.on.unwrap_or_else(|| Count::exactly(nodes.len() as u64));
        let count = nodes.iter().filter(|node| self.applied(**node, hash).is_some()).count();
        if bounds.holds(count as u64) {
            return Ok(None);
        }
        no!(explain, "{count} nodes have applied {}, expected {bounds}", literal(&asked.command);
            outside(&bounds, count as u64))
    }

    pub(super) fn index(
        &self,
        asked: &IndexIs,
        explain: bool,
        what: &str,
        of: impl Fn(&NodeState) -> u64,
    ) -> Evaluation {
        let bounds = Count { at_least: asked.at_least, at_most: None, equals: asked.equals };
        for node in self.nonempty(&asked.of)? {
            let index = of(self.node(node));
            if !bounds.holds(index) {
                no!(explain, "the {what} of node {node} is {index}, expected {bounds}";
                    outside(&bounds, index));
            }
        }
        Ok(None)
    }

    /// Returns the leader, if it cannot commit the entries in its log until it gets another command.
    #[must_use]
    pub fn leader_without_own_entry(&self) -> Option<ProcessId> {
        let leader = self.leader()?;
        let NodeState { log, term, commit, .. } = self.node(leader);
        (*commit < log.last_index() && log.last_term() < *term).then_some(leader)
    }

    /// Returns whether a node has the option `noop_on_election`.
    #[must_use]
    pub fn has_optional_noop(&self, node: ProcessId) -> bool {
        self.kinds[node].declaration().has(Feature::OptionalNoop)
    }

    /// Says that the leader cannot commit the entries that a predicate waits for, if that is so.
    pub(super) fn cause_in_leader(&self, predicate: &Predicate) -> Option<String> {
        let leader = self.leader_without_own_entry()?;
        let NodeState { log, term, commit, .. } = self.node(leader);

        let waits_for_commit = match predicate {
            Predicate::Committed(asked) => {
                let command = self.hash(&asked.command);
                (commit + 1..=log.last_index())
                    .any(|index| log.get(index).is_some_and(|it| it.command == command))
            }
            Predicate::CommittedAt(asked) => (commit + 1..=log.last_index()).contains(&asked.index),
            Predicate::Index(Index { which, .. }) | Predicate::Entries(Entries { which, .. }) => {
                matches!(which, Which::Commit | Which::Applied)
            }
            Predicate::Synced(_) | Predicate::CommitIndex(_) | Predicate::Value(_) => true,
            _ => false,
        };
        if !waits_for_commit {
            return None;
        }

        let has_option = self.has_optional_noop(leader);
        let option = if has_option { r#", or set "raft": { "noop_on_election": true }"# } else { "" };
        Some(format!(
            "node {leader} leads term {term}, and commits entries of earlier terms only with one of its own: \
             propose another command{option}"
        ))
    }

    fn is_durable(&self, node: ProcessId) -> bool {
        let node = self.node(node);
        let disk = &node.durable;
        let same_log = node.log.last_index() == disk.log.last_index()
            && node.log.last_prefix() == disk.log.last_prefix();
        node.up && node.term == disk.term && node.vote == disk.vote && same_log
    }

    pub(super) fn synced(&self, among: Option<&Target>, explain: bool) -> Evaluation {
        let nodes = self.running(among.unwrap_or(&Target::Connected), explain)?;
        let log = |node: ProcessId| (self.node(node).log.last_index(), self.node(node).log.last_prefix());
        self.all_equal(&nodes, explain, "logs", log, |one, other| self.how_logs_differ(one, other))?;

        let done = |node: ProcessId| (self.node(node).commit, self.node(node).applied);
        let how = |one, other| {
            let own = done(one);
            let others = done(other);
            let (verb, own, others) =
                if own.0 == others.0 { ("applied", own.1, others.1) } else { ("committed", own.0, others.0) };
            format!("node {one} has {verb} up to index {own} and node {other} up to index {others}")
        };
        self.all_equal(&nodes, explain, "commit or applied index", done, how)?;

        let first = self.node(nodes[0]);
        if first.commit < first.log.last_index() {
            no!(explain, "the entries after index {} are not committed", first.commit);
        }
        match nodes.into_iter().find(|node| !self.is_durable(*node)) {
            Some(node) => no!(explain, "node {node} has state in memory that is not durable"),
            None => Ok(None),
        }
    }
}
