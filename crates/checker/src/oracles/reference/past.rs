//! What the slow oracles remember of earlier records.

use super::world::World;
use super::{places_found, vote_of};
use seaworthy_record::record::{Effect, Hash64, Note, ReadKind, Record, Role};
use sim_core::ProcessId;
use std::collections::BTreeMap;

/// Everything before the current record.
#[derive(Default)]
pub(super) struct Past {
    pub(super) records: Vec<Record>,
    /// The decisions for a candidate: voter, start of the voter, term, candidate.
    pub(super) decisions: Vec<(ProcessId, u32, u64, ProcessId)>,
    /// The length of a log when its node became a candidate: node, start of the node, term, length.
    pub(super) candidacies: Vec<(ProcessId, u32, u64, u64)>,
    /// The contents of a disk after each write, including the current record: node, term, vote.
    pub(super) disks: Vec<(ProcessId, u64, Option<ProcessId>)>,
    /// Every entry of every log that was ever in a node's memory: index, term, and the hash up to there.
    pub(super) places: Vec<(u64, u64, Hash64)>,
    /// By index: the command that was applied there first, and its effect.
    pub(super) effects: BTreeMap<u64, (Hash64, Effect)>,
    /// The pending reads: node, name, and the length of the committed log when the read was requested.
    pub(super) reads: Vec<(ProcessId, u64, u64)>,
    /// The first and the last committed entry that a restarted node has removed since it last acted.
    pub(super) removed: BTreeMap<ProcessId, (u64, u64)>,
}

impl Past {
    pub(super) fn keep_disk(&mut self, after: &World, record: &Record) {
        let (Record::WriteDurable { process, .. } | Record::Noted { process, note: Note::Recovered { .. } }) =
            record
        else {
            return;
        };
        if let Some(node) = after.nodes.get(process) {
            self.disks.push((*process, node.disk.term, node.disk.vote));
        }
    }

    pub(super) fn keep_log(&mut self, after: &World, record: &Record) {
        let Record::Noted { process, note } = record else { return };
        let Some(node) = after.nodes.get(process) else { return };
        match note {
            Note::Append { .. } => self.places.extend(node.log.places()),
            Note::Recovered { last_index, .. } => self.places.extend(places_found(&node.log, *last_index)),
            Note::Installed(facts) => self.places.push((facts.index, facts.term, facts.log)),
            _ => {}
        }
    }

    pub(super) fn keep_removal(&mut self, before: &World, after: &World, record: &Record) {
        let Some((process, node)) = record.process().and_then(|process| before.nodes.get_key_value(&process))
        else {
            return;
        };

        match record {
            Record::Noted { note: Note::Truncate { from } | Note::Append { index: from, .. }, .. } => {
                for index in (*from).max(1)..=node.log.length() {
                    let is_settled =
                        (1..).zip(&before.committed_in).any(|(at, term)| at == index && *term <= node.term);
                    if node.life <= 1
                        || index <= node.commit
                        || !is_settled
                        || !before.agrees(&node.log, index)
                    {
                        break;
                    }
                    let (first, last) = self.removed.entry(*process).or_insert((index, index));
                    *first = index.min(*first);
                    *last = index.max(*last);
                }
            }
            Record::WriteDurable { .. } if !after.nodes[process].disk.log.lacks_end_of(&node.disk.log) => {}
            Record::WriteDurable { .. }
            | Record::Sent { .. }
            | Record::Crashed { .. }
            | Record::Noted { note: Note::Recovered { .. }, .. } => {
                self.removed.remove(process);
            }
            _ => {}
        }
    }

    pub(super) fn keep_read(&mut self, after: &World, record: &Record) {
        match record {
            Record::Booted { process, .. } => self.reads.retain(|(asker, ..)| asker != process),
            Record::Noted { process, note } => {
                if let Note::ReadAsked { read, .. }
                | Note::ReadReady { read, .. }
                | Note::ReadRefused { read } = note
                {
                    self.reads.retain(|(asker, name, _)| (asker, name) != (process, read));
                }
                if let Note::ReadAsked { read, kind } = note
                    && *kind != ReadKind::Local
                {
                    self.reads.push((*process, *read, after.committed.length()));
                }
            }
            _ => {}
        }
    }

    pub(super) fn keep_record(&mut self, after: &World, record: &Record) {
        if let Record::Noted { process, note: Note::Vote { term, candidate } } = record {
            let life = after.nodes.get(process).map_or(0, |node| node.life);
            self.decisions.push((*process, life, *term, *candidate));
        }
        if let Record::Noted { process, note: Note::Role { role: Role::Candidate, term } } = record
            && let Some(node) = after.nodes.get(process)
        {
            self.candidacies.push((*process, node.life, *term, node.log.length()));
        }
        if let Record::Noted { note: Note::Apply { index, command, effect, .. }, .. } = record
            && *index >= after.floor
        {
            self.effects.entry(*index).or_insert((*command, *effect));
        }
        self.records.push(record.clone());
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = (ProcessId, &Note)> {
        self.records.iter().filter_map(|record| match record {
            Record::Noted { process, note } => Some((*process, note)),
            _ => None,
        })
    }

    pub(super) fn was_led(&self, term: u64, by: impl Fn(ProcessId) -> bool) -> bool {
        self.notes().any(|(process, note)| *note == Note::Role { role: Role::Leader, term } && by(process))
    }

    /// Returns the term that a node led last since it started.
    pub(super) fn last_led_term(&self, leader: ProcessId) -> Option<u64> {
        let own = self.records.iter().rev().filter(|record| record.process() == Some(leader));
        own.take_while(|record| !matches!(record, Record::Booted { .. })).find_map(|record| match record {
            Record::Noted { note: Note::Role { role: Role::Leader, term }, .. } => Some(*term),
            _ => None,
        })
    }

    pub(super) fn voted_for_another(&self, voter: ProcessId, term: u64, candidate: ProcessId) -> bool {
        self.records.iter().filter_map(vote_of).any(|(v, t, c)| (v, t) == (voter, term) && c != candidate)
    }

    /// Returns the last vote on the voter's disk while the disk's term was `term`.
    pub(super) fn durable_vote(&self, voter: ProcessId, term: u64) -> Option<ProcessId> {
        self.disks.iter().rfind(|(v, t, _)| (*v, *t) == (voter, term)).and_then(|(_, _, vote)| *vote)
    }
}
