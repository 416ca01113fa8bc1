//! A slow, obvious version of the safety oracles.
//!
//! Each property is written down as the Raft paper states it: over whole logs and the whole past, in plain
//! collections. The oracles and this module share only the records, and the rule that nothing below the floor
//! is checked. So a mistake goes unnoticed only if it is made twice. The cost is quadratic or worse, so
//! only tests use it.

mod log;
mod membership;
mod past;
mod world;

use log::{Entry, Log};
use past::Past;
use seaworthy_record::record::{Effect, Hash64, MessageFacts, Note, Record, Reply, Role, SnapshotFacts};
use seaworthy_record::violation::Property;
use sim_core::{ProcessId, Stamp};
use world::{Node, World};

/// Returns the number of the record that first violates `property`.
///
/// Properties that are not safety properties ([`Property::Convergence`], [`Property::Expectation`]) are never
/// violated here. Neither is [`Property::Linearizability`], which is about whole histories: the tests of
/// `linear` have its slow version.
pub(super) fn first_breach(property: Property, history: &[(Stamp, Record)], nodes: u16) -> Option<u64> {
    let mut world = World::new(nodes);
    let mut past = Past::default();
    for (stamp, record) in history {
        let after = world.after(record);
        past.keep_disk(&after, record);
        let transition = Transition { before: &world, after: &after, past: &past, record };
        if transition.breaks(property) {
            return Some(stamp.number);
        }

        if property == Property::LogMatching {
            past.keep_log(&after, record);
        }
        past.keep_removal(&world, &after, record);
        past.keep_read(&after, record);
        past.keep_record(&after, record);
        world = after;
    }
    None
}

/// One record, with the cluster before and after it, and the past.
struct Transition<'a> {
    before: &'a World,
    after: &'a World,
    past: &'a Past,
    record: &'a Record,
}

impl Transition<'_> {
    fn breaks(&self, property: Property) -> bool {
        if property == Property::NoPanic {
            return matches!(self.record, Record::Panicked { .. });
        }
        let Some(process) = self.record.process() else { return false };
        let Some(before) = self.before.nodes.get(&process) else {
            return false;
        };
        let Some(after) = self.after.nodes.get(&process) else {
            return false;
        };

        let lacks = |index| !self.after.agrees(&after.log, index);
        let has_dropped = self.past.removed.get(&process).is_some_and(|(first, last)| {
            lacks(*first) || (after.log.base.0 < *first && (*first..=*last).any(lacks))
        });
        match self.record {
            Record::Noted { note, .. } => self.note_breaks(property, process, before, after, note),
            Record::Sent { facts, .. } => match property {
                Property::MessageSanity => self.is_bad_message(process, before, facts),
                Property::Durability => has_dropped,
                Property::DurableVote => vote_of(self.record)
                    .is_some_and(|(voter, term, candidate)| self.is_bad_grant(after, voter, term, candidate)),
                _ => false,
            },
            Record::WriteDurable { .. } => match property {
                Property::MonotonicDurableTerm => has_lost_term_or_vote(before, after),
                Property::StateOrder => has_compacted_too_much(after),
                Property::Durability => {
                    after.disk.log.lacks_end_of(&before.disk.log)
                        && (has_dropped || self.has_lost_committed_entries())
                }
                _ => false,
            },
            Record::Crashed { .. } => property == Property::Durability && self.has_lost_committed_entries(),
            _ => false,
        }
    }

    /// Returns whether a quorum has voted for a node in this term, counting votes that were found on disks.
    fn is_elected(&self, leader: ProcessId, node: &Node, term: u64) -> bool {
        let voted = |voter: ProcessId| {
            self.past.notes().any(|(process, note)| {
                let vote = match note {
                    Note::Vote { term, candidate } => Some((*term, *candidate)),
                    Note::Recovered { term, vote, .. } => vote.map(|candidate| (*term, candidate)),
                    _ => None,
                };
                process == voter && vote == Some((term, leader))
            })
        };
        self.before.members(node).is_quorum(voted)
    }

    fn note_breaks(
        &self,
        property: Property,
        process: ProcessId,
        before: &Node,
        after: &Node,
        note: &Note,
    ) -> bool {
        let removed = match *note {
            Note::Append { index: first, .. } | Note::Truncate { from: first } => {
                first.max(1)..before.log.length() + 1
            }
            _ => 0..0,
        };
        match (property, note) {
            (Property::ElectionSafety, Note::Role { role: Role::Leader, term }) => {
                self.past.was_led(*term, |leader| leader != process)
                    || !self.is_elected(process, before, *term)
            }
            (Property::DurableVote, Note::Vote { term, candidate }) => {
                self.is_bad_decision(process, after.life, *term, *candidate)
            }
            (Property::LeaderAppendOnly, Note::Installed(_)) => before.leads() && before.log.length() > 0,
            (Property::LeaderAppendOnly, _) => before.leads() && !removed.is_empty(),
            (Property::NoTruncationBelowCommit, Note::Installed(facts)) => facts.index < before.commit,
            (Property::NoTruncationBelowCommit, _) => removed.into_iter().any(|index| index <= before.commit),
            (Property::LogMatching, Note::Append { index, term, .. }) => {
                self.is_bad_append(before, after, *index, *term)
            }
            (Property::LogMatching, Note::Recovered { last_index, .. }) => {
                self.conflicts(&places_found(&after.log, *last_index))
            }
            (Property::LogMatching, Note::Installed(facts)) => {
                self.conflicts(&[(facts.index, facts.term, facts.log)])
            }
            (Property::LeaderCompleteness, Note::Role { role: Role::Leader, term }) => {
                self.is_incomplete(before, *term)
            }
            (Property::StateMachineSafety, Note::Apply { index, term, command, state, .. }) => {
                self.is_bad_apply(before, *index, (*term, *command), *state)
            }
            (Property::CommitLegality, Note::Commit { index }) => {
                *index > before.commit && self.is_bad_commit(before, *index)
            }
            (Property::CommitMonotonic, Note::Commit { index }) => *index < before.commit,
            (Property::MonotonicDurableTerm, Note::Recovered { .. }) => has_lost_term_or_vote(before, after),
            (Property::ConfigSafety, _) => membership::is_broken(self.before, before, note),
            (Property::CandidateIsVoter, Note::Role { role: Role::Candidate | Role::Leader, .. }) => {
                membership::knows_it_has_no_vote(self.before, before, process)
            }
            (Property::SnapshotConsistency, Note::Snapshot(facts) | Note::Installed(facts)) => {
                self.is_inconsistent(facts)
            }
            (
                Property::StateOrder,
                Note::Snapshot(_) | Note::Installed(_) | Note::Compacted { .. } | Note::Recovered { .. },
            ) => {
                let compacts_too_much = matches!(note, Note::Compacted { base } if *base > after.log.base.0);
                compacts_too_much || !is_in_order(after) || has_compacted_too_much(after)
            }
            (Property::ExactlyOnce, Note::Apply { index, command, effect, .. }) => {
                self.is_bad_effect(*index, *command, *effect)
            }
            (Property::ReadSafety, Note::ReadReady { read, index }) => {
                self.past.reads.iter().any(|(p, name, due)| (*p, *name) == (process, *read) && index < due)
            }
            (Property::Durability, Note::Recovered { .. }) => {
                !after.found_its_disk || self.has_lost_committed_entries()
            }
            (Property::Durability, Note::StorageCorrupt { .. }) => true,
            _ => false,
        }
    }

    /// Returns whether the committed log is missing on the disks of a quorum of the configuration that it was
    /// committed under.
    fn has_lost_committed_entries(&self) -> bool {
        let end = self.after.committed.length();
        end > 0
            && !self
                .after
                .is_quorum(&self.after.committed_under, |node| self.after.agrees(&node.disk.log, end))
    }

    fn is_inconsistent(&self, facts: &SnapshotFacts) -> bool {
        let world = self.before;
        let index = facts.index;
        // If nodes reached different states, which is another violation, the first one counts.
        let first = self.past.notes().find_map(|(_, note)| match note {
            Note::Apply { index: i, state, .. } if *i == index => Some(*state),
            _ => None,
        });
        index > world.committed.length()
            || world.members_at(index).is_some_and(|members| members != facts.members)
            || world.change_at(index).zip(facts.joint_entry).is_some_and(|(committed, own)| committed != own)
            || index >= world.floor
                && (world.committed.term_at(index) != Some(facts.term)
                    || world.committed.hash_at(index) != Some(facts.log)
                    || first.is_some_and(|first| first != facts.state))
    }

    fn is_bad_effect(&self, index: u64, command: Hash64, effect: Effect) -> bool {
        match self.past.effects.get(&index) {
            _ if index < self.before.floor => false,
            Some((_, first)) => *first != effect,
            None => {
                effect == Effect::Done && self.past.effects.values().any(|done| *done == (command, effect))
            }
        }
    }

    fn is_incomplete(&self, leader: &Node, term: u64) -> bool {
        let earlier = self.before.committed_in.iter().rposition(|committed_in| *committed_in < term);
        let due = earlier.map_or(0, |position| position as u64 + 1);
        due >= self.before.floor && !self.before.agrees(&leader.log, due)
    }

    fn is_bad_apply(&self, node: &Node, index: u64, entry: Entry, state: Hash64) -> bool {
        let world = self.before;
        let is_other_state = |note: &Note| match note {
            Note::Apply { index: i, state: s, .. } => *i == index && *s != state,
            _ => false,
        };
        if index != node.applied + 1 || index > node.commit {
            return true;
        }
        let is_other_entry = world.committed.entry_at(index).is_some_and(|committed| committed != entry);
        index > world.floor && is_other_entry
            || index >= world.floor && self.past.notes().any(|(_, note)| is_other_state(note))
    }

    fn is_bad_grant(&self, node: &Node, voter: ProcessId, term: u64, candidate: ProcessId) -> bool {
        let was_durable = node.disk.term >= term && self.past.durable_vote(voter, term) == Some(candidate);
        self.past.voted_for_another(voter, term, candidate) || !was_durable
    }

    fn is_bad_decision(&self, voter: ProcessId, life: u32, term: u64, candidate: ProcessId) -> bool {
        self.past.voted_for_another(voter, term, candidate)
            || self.past.durable_vote(voter, term).is_some_and(|vote| vote != candidate)
            || self
                .past
                .decisions
                .iter()
                .any(|(v, l, t, c)| (*v, *l, *t) == (voter, life, term) && *c != candidate)
    }

    fn is_bad_append(&self, before: &Node, after: &Node, index: u64, term: u64) -> bool {
        if index == 0 || index > before.log.length() + 1 {
            return true;
        }
        // Appending below the end of a snapshot appends nothing.
        if after.log.length() != index {
            return true;
        }
        let Some(below) = after.log.term_at(index - 1) else { return true };

        let is_new =
            index > self.before.floor && !self.past.places.iter().any(|(i, t, _)| (*i, *t) == (index, term));
        term < below
            || term > after.term
            || (is_new && after.leader_of != Some(term) && self.past.was_led(term, |_| true))
            || self.conflicts(&after.log.places())
    }

    /// Returns whether any log ever had an entry with the same index and term, but another log up to it.
    fn conflicts(&self, places: &[(u64, u64, Hash64)]) -> bool {
        let compared = places.iter().filter(|(index, ..)| *index > self.before.floor);
        compared.into_iter().any(|(index, term, hash)| {
            self.past.places.iter().any(|(i, t, h)| (i, t) == (index, term) && h != hash)
        })
    }

    fn is_bad_message(&self, process: ProcessId, node: &Node, facts: &MessageFacts) -> bool {
        let leads = |term: u64| node.leads() && node.term == term;
        let term = facts.term();
        let is_new_term = term > node.disk.term;

        match *facts {
            MessageFacts::RequestVote { last_index, .. } => {
                let here = (process, node.life, term);
                let candidacy = self.past.candidacies.iter().rfind(|(p, life, t, _)| (*p, *life, *t) == here);
                is_new_term
                    || last_index > candidacy.map_or_else(|| node.log.length(), |(.., length)| *length)
            }
            MessageFacts::AppendEntries { commit: index, .. }
            | MessageFacts::InstallSnapshot { index, .. } => {
                is_new_term || !leads(term) || index > node.commit
            }
            MessageFacts::ReadIndexResponse { index: Some(index), .. } => {
                is_new_term || self.past.last_led_term(process) != Some(term) || index > node.commit
            }
            MessageFacts::TimeoutNow { .. } => is_new_term || !leads(term),
            MessageFacts::AppendEntriesAccepted { match_index: index, .. }
            | MessageFacts::InstallSnapshotResponse { installed: true, index, .. } => {
                is_new_term || index > node.disk.log.length()
            }
            MessageFacts::RequestVoteResponse { .. }
            | MessageFacts::AppendEntriesRefused { .. }
            | MessageFacts::InstallSnapshotResponse { installed: false, .. } => is_new_term,
            MessageFacts::ClientReply { reply: Reply::Done(index), .. } => index > node.applied,
            MessageFacts::PreVote { .. }
            | MessageFacts::PreVoteResponse { .. }
            | MessageFacts::ReadIndex { .. }
            | MessageFacts::ReadIndexResponse { index: None, .. }
            | MessageFacts::Forward { .. }
            | MessageFacts::Other { .. }
            | MessageFacts::Tcp(_)
            | MessageFacts::ClientRequest { .. }
            | MessageFacts::ClientReply { .. } => false,
        }
    }

    fn is_bad_commit(&self, node: &Node, index: u64) -> bool {
        let world = self.before;
        let log = &node.log;
        let done = world.committed.length();
        if index > log.length() || !world.agrees(log, index.min(done)) {
            return true;
        }
        let Some(term) = log.term_at(index) else { return false };
        if node.leads() && term != node.term {
            return true;
        }
        let holds = |other: &Node| other.disk.log.hash_at(index) == log.hash_at(index);
        index > done && (!node.leads() || !world.is_quorum(&world.members(node), holds))
    }
}

/// Returns what to compare with other logs when a node found a log up to `last`.
fn places_found(log: &Log, last: u64) -> Vec<(u64, u64, Hash64)> {
    let mut places = log.places();
    if last == log.base.0 && last > 0 {
        places.push(log.base);
    }
    places
}

fn has_lost_term_or_vote(before: &Node, after: &Node) -> bool {
    let old = &before.disk;
    let new = &after.disk;
    new.term < old.term || (new.term == old.term && old.vote.is_some() && new.vote != old.vote)
}

fn is_in_order(node: &Node) -> bool {
    let covered = node.snapshot.as_ref().map_or(0, |(facts, _)| facts.index);
    [node.log.base.0, covered, node.applied, node.commit, node.log.length()].is_sorted()
}

fn has_compacted_too_much(node: &Node) -> bool {
    node.disk.log.base.0 > node.disk.snapshot.as_ref().map_or(0, |facts| facts.index)
}

/// Returns the vote that a message sends: voter, term, candidate.
fn vote_of(record: &Record) -> Option<(ProcessId, u64, ProcessId)> {
    match record {
        Record::Sent { id, facts: MessageFacts::RequestVoteResponse { term, granted: true }, .. } => {
            Some((id.from, *term, id.to))
        }
        Record::Sent { id, facts: MessageFacts::RequestVote { term, .. }, .. } => {
            Some((id.from, *term, id.from))
        }
        _ => None,
    }
}
