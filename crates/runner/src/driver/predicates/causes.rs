//! Adds to a failure what the records do not show: what an entry holds, that a commit index was inferred, or
//! that a node is not a member.
//!
//! All of it is for people. It must enter no signature and no digest.

use super::Evaluator;
use crate::adapter::{EntryKind, command_hash, members};
use crate::kind::{RunningNode, running};
use crate::observers::all_nodes;
use seaworthy_kv::Command;
use seaworthy_record::record::Hash64;
use seaworthy_record::text::{literal, short};
use seaworthy_record::violation::{Remarks, configuration, node_list};
use seaworthy_scenario::{Index, IndexIs, Predicate, SingleLeader, Target, Which};
use sim_core::ProcessId;

impl Evaluator<'_> {
    /// Returns what the nodes show about the violations that have just ended the run.
    pub(crate) fn remarks(&self) -> Remarks {
        let text_of = |index, command| self.entry_text(index, command);
        let mut remarks = Remarks::default();
        for violation in self.sim.observer().judge.violations() {
            remarks.collect(violation, &text_of, &|node| self.is_commit_inferred(node));
        }
        remarks
    }

    /// Describes the entry with this index and this hash, if a running node has it.
    pub(super) fn entry_text(&self, index: u64, hash: Hash64) -> Option<String> {
        let mut entries = all_nodes(self.sim).filter_map(|node| running(self.sim, node)?.entry(index));
        Some(match &entries.find(|entry| command_hash(entry) == hash)?.kind {
            EntryKind::Noop => "an empty entry".to_string(),
            EntryKind::Change(changed) => format!("a configuration ({})", configuration(&members(changed))),
            EntryKind::Command(payload) => {
                let bytes = payload.as_slice();
                let of_client = Command::decode(bytes).map(|command| command.to_string());
                let text = of_client.unwrap_or_else(|| String::from_utf8_lossy(bytes).into_owned());
                format!("the command {}", literal(&short(&text)))
            }
        })
    }

    /// Returns whether the commit index of a node is inferred, and not reported.
    pub(crate) fn is_commit_inferred(&self, node: ProcessId) -> bool {
        running(self.sim, node).is_some_and(RunningNode::is_commit_inferred)
    }

    /// Says that a commit index which a predicate reads is inferred, if that is so.
    pub(super) fn cause_in_inference(&self, predicate: &Predicate) -> Option<String> {
        let (Predicate::CommitIndex(IndexIs { of, .. })
        | Predicate::Index(Index { of, which: Which::Commit, .. })) = predicate
        else {
            return None;
        };
        self.known_nodes(of)?
            .into_iter()
            .find(|node| self.is_commit_inferred(*node))
            .map(Remarks::inferred_commit)
    }

    /// Names the nodes that a predicate waits for although they are not members, if there are any.
    pub(super) fn cause_in_members(&self, predicate: &Predicate) -> Option<String> {
        let (target, is_group) = awaited(predicate)?;
        let in_force = self.in_force();
        // A target may name clients too.
        let named = self.known_nodes(target)?;
        let nodes = all_nodes(self.sim).filter(|node| named.contains(node));
        let (inside, outside): (Vec<ProcessId>, Vec<ProcessId>) =
            nodes.partition(|node| in_force.contains(*node));

        // These hold without the others, if enough members do their part.
        let needed = match predicate {
            Predicate::Committed(asked) => asked.on.map(|on| on.at_least.or(on.equals).unwrap_or(0)),
            Predicate::SingleLeader(_)
            | Predicate::LeaderIs(_)
            | Predicate::Messages(_)
            | Predicate::MessageBytes(_)
            | Predicate::Reads(_) => Some(1),
            _ => None,
        };
        let members_suffice = needed.is_some_and(|needed| inside.len() as u64 >= needed);
        if outside.is_empty() || in_force.voters.is_empty() || members_suffice {
            return None;
        }

        let are = if outside.len() == 1 { "is not a member" } else { "are not members" };
        let can_leave_out = is_group && needed.is_none() && !inside.is_empty();
        let advice = if can_leave_out { r#": to wait only for members, set "nodes": "members""# } else { "" };
        Some(format!("{} {are}{advice}", node_list(&outside)))
    }
}

/// Returns the nodes from which a predicate needs something that only members get, and whether it is usual to
/// ask that of a whole group.
fn awaited(predicate: &Predicate) -> Option<(&Target, bool)> {
    let written = predicate.targets().next();
    match predicate {
        Predicate::TermsAgree(_)
        | Predicate::LogsEqual(_)
        | Predicate::Synced(_)
        | Predicate::MachineEqual(_) => Some((written.unwrap_or(&Target::Connected), true)),
        Predicate::Committed(_) => Some((written.unwrap_or(&Target::All), true)),
        Predicate::Term(_)
        | Predicate::Entries(_)
        | Predicate::CommitIndex(_)
        | Predicate::LastIndex(_)
        | Predicate::Index(_)
        | Predicate::LastEntry(_)
        | Predicate::LogLength(_)
        | Predicate::DiskBytes(_)
        | Predicate::StorageOperations(_)
        | Predicate::Members(_)
        | Predicate::Joint(_)
        | Predicate::Value(_) => Some((written?, true)),
        Predicate::LeaderIs(_) | Predicate::Role(_) | Predicate::Vote(_) | Predicate::Reads(_) => {
            Some((written?, false))
        }
        Predicate::SingleLeader(SingleLeader { is, among, .. }) => {
            Some((is.as_ref().or(among.as_ref())?, false))
        }
        Predicate::Messages(asked) => Some((asked.to.as_ref().or(written)?, false)),
        Predicate::MessageBytes(asked) => Some((asked.to.as_ref().or(written)?, false)),
        Predicate::InConfig(asked) | Predicate::NotInConfig(asked) => Some((asked.of.as_ref()?, false)),

        Predicate::NoLeader(_)
        | Predicate::LeadersElected(_)
        | Predicate::NotCommitted(_)
        | Predicate::CommittedAt(_)
        | Predicate::Durable(_)
        | Predicate::Up(_)
        | Predicate::Count(_)
        | Predicate::Halted(_)
        | Predicate::Printed(_)
        | Predicate::Elapsed(_)
        | Predicate::WithoutService(_)
        | Predicate::ClientsDone(_)
        | Predicate::Calls(_)
        | Predicate::All(_)
        | Predicate::Any(_)
        | Predicate::Not(_)
        | Predicate::BuiltinOnly(_) => None,
    }
}
