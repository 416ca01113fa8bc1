//! The entries that calls have carried, and the logs that follow from them.
//!
//! An index and a term name one entry, and with it the whole log before it. So entries can be learned in any
//! order. For example, a follower accepts entry 5 of term 2. Its log then also has entries 1 to 4 of that
//! leader, whichever calls have carried them.

use super::{NodeInference, ObservedCall, TERMS_MAX};
use seaworthy_record::record::{Hash64, MessageFacts};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The index and the term of an entry.
pub(super) type Position = (u64, u64);

/// The most entries with which a log may begin before any election.
const FIRST_ENTRIES_MAX: u64 = 4_096;

#[derive(Clone, Copy, Debug)]
struct Entry {
    command: Hash64,
    previous_term: u64,
}

/// All entries that were sent.
#[derive(Clone, Debug, Default)]
pub(super) struct SentEntries {
    all: BTreeMap<Position, Entry>,
    /// The last entry that any follower has accepted from the leader of each term.
    accepted: BTreeMap<u64, Position>,
    /// Whether any of them has a text, and whether any has a command.
    has_text: bool,
    has_commands: bool,
    /// The lowest term in which a node has asked for votes or has led.
    first_election: Option<u64>,
    /// The entries with which logs began, in groups: the last index of each, and the term of that entry.
    first_entries: BTreeMap<u64, u64>,
}

impl SentEntries {
    /// Returns whether the node may encode its commands, so that all entries seem empty.
    pub(super) const fn are_opaque(&self) -> bool {
        self.has_text && !self.has_commands
    }

    /// Adds the entries of a call, which follow the entry of `previous_term` at `index`.
    pub(super) fn add(&mut self, index: u64, mut previous_term: u64, call: &ObservedCall) {
        self.has_text |= call.has_text;
        for (index, &(term, command)) in (index + 1..).zip(&call.entries) {
            self.all.entry((index, term)).or_insert(Entry { command, previous_term });
            self.has_commands |= command != Hash64::NOOP;
            previous_term = term;
        }
    }

    pub(super) fn note_election(&mut self, term: u64) {
        self.first_election = Some(self.first_election.map_or(term, |first| first.min(term)));
    }

    /// A log has the entry of `term` at `last`. If that is older than every election, the log began with it
    /// and with those before it. They have no command, and no call need ever carry them. Their terms are
    /// unknown, so they count as entries of its term.
    pub(super) fn add_first_entries(&mut self, last: u64, term: u64) {
        let is_before_elections = self.first_election.is_some_and(|first| term < first);
        let (known, known_term) =
            self.first_entries.last_key_value().map_or((0, 0), |(index, term)| (*index, *term));
        if !is_before_elections
            || term < known_term
            || !(known + 1..=FIRST_ENTRIES_MAX).contains(&last)
            || self.all.range((known + 1, 0)..(last + 1, 0)).next().is_some()
        {
            return;
        }

        self.first_entries.insert(last, term);
        for index in known + 1..=last {
            let previous_term = if index == known + 1 { known_term } else { term };
            self.all.insert((index, term), Entry { command: Hash64::NOOP, previous_term });
        }
    }

    /// Returns the term that an entry has in the records.
    pub(super) fn recorded_term(&self, index: u64, term: u64) -> u64 {
        if index == 0 {
            return term;
        }
        let group = self.first_entries.range(index..).next();
        group.map_or(term, |(_, assumed)| term.max(*assumed))
    }

    /// Returns a call whose first entries have their recorded terms, so that they conflict with no log.
    pub(super) fn with_recorded_terms<'a>(&self, call: &'a ObservedCall) -> Cow<'a, ObservedCall> {
        let MessageFacts::AppendEntries { prev_index, .. } = call.facts else { return Cow::Borrowed(call) };
        if self.first_entries.last_key_value().is_none_or(|(last, _)| *last <= prev_index) {
            return Cow::Borrowed(call);
        }

        let mut call = call.clone();
        if let MessageFacts::AppendEntries { prev_term, .. } = &mut call.facts {
            *prev_term = self.recorded_term(prev_index, *prev_term);
        }
        for (index, (term, _)) in (prev_index + 1..).zip(&mut call.entries) {
            *term = self.recorded_term(index, *term);
        }
        Cow::Owned(call)
    }

    /// Notes that a follower has accepted the entries up to `last` from the leader of `leader_term`.
    pub(super) fn accept(&mut self, leader_term: u64, last: Position) {
        self.accepted.entry(leader_term).and_modify(|known| *known = last.max(*known)).or_insert(last);
        if self.accepted.len() > TERMS_MAX {
            self.accepted.pop_first();
        }
    }

    /// Forgets the entries up to `index`.
    pub(super) fn forget(&mut self, index: u64) {
        self.all = self.all.split_off(&(index + 1, 0));
    }

    pub(super) fn has_any_at(&self, index: u64) -> bool {
        self.all.range((index, 0)..=(index, u64::MAX)).next().is_some()
    }

    /// Returns the term of the entry that a node means when it applies a command at an index. The same
    /// command can be there in several terms: the committed one is in the log of the newest leader.
    pub(super) fn term_of(&self, index: u64, command: Hash64) -> Option<u64> {
        let there = self.all.range((index, 0)..=(index, u64::MAX));
        let fitting = there.filter(|(_, entry)| entry.command == command || self.are_opaque());
        let terms: Vec<u64> = fitting.map(|((_, term), _)| *term).collect();
        let in_log = |&(last, term): &Position| {
            let mut later = (index + 1..=last).rev();
            let term = later.try_fold(term, |term, index| Some(self.all.get(&(index, term))?.previous_term));
            term.filter(|term| index <= last && terms.contains(term))
        };

        match terms[..] {
            [] => None,
            [only] => Some(only),
            [.., last] => self.accepted.values().rev().find_map(in_log).or(Some(last)),
        }
    }
}

impl NodeInference<'_> {
    /// Returns whether calls are the only source of entries.
    pub(super) const fn reads_entries(&self) -> bool {
        self.shows.entries && !self.shows.stores
    }

    /// Returns whether logs follow the calls. Otherwise they have only what was applied, or stored.
    pub(super) const fn follows_calls(&self) -> bool {
        self.reads_entries() && !self.all.sent.are_opaque()
    }

    /// The log has the entry at `position`. Returns false, and changes nothing, if the entries up to it are
    /// not all known.
    pub(super) fn adopt_entry(&mut self, position: Position) -> bool {
        assert!(!self.shows.stores, "a log that writes show is never guessed");

        let (mut index, mut term) = position;
        let mut missing = Vec::new();
        while index > 0 && self.node().log.term_at(index) != Some(term) {
            if index <= self.node().log.base() {
                return false;
            }
            if self.all.committed.term_at(index) == Some(term) && self.adopt_committed(index) {
                break;
            }
            let Some(entry) = self.all.sent.all.get(&(index, term)) else { return false };
            missing.push((index, term, entry.command));
            index -= 1;
            term = entry.previous_term;
        }

        for (index, term, command) in missing.into_iter().rev() {
            self.put(index, term, command);
        }
        assert!(position.0 <= self.node().log.last_index(), "the missing entries leave no gap");
        true
    }

    /// The log has these entries after the one at `before`. Returns false if the entries up to that one are
    /// not all known.
    pub(super) fn adopt_entries(&mut self, before: Position, entries: &[(u64, Hash64)]) -> bool {
        let base = self.node().log.base();
        let all = (before.0 + 1..).zip(entries);
        let at_base = all.clone().find(|(index, _)| *index == base).map(|(index, (term, _))| (index, *term));
        let is_known = self.adopt_entry(at_base.unwrap_or(before));
        if is_known {
            for (index, (term, command)) in all {
                self.put(index, *term, *command);
            }
        }
        is_known
    }

    /// The log has the sent entry of `term` at `index`, whose command is the one that the node applies.
    pub(super) fn adopt_applied_entry(&mut self, index: u64, term: u64, command: Hash64) {
        let sent = self.all.sent.all.get(&(index, term)).expect("the position is that of a sent entry");
        if self.adopt_entry((index - 1, sent.previous_term)) {
            self.put(index, term, command);
        }
    }

    /// Removes the entries after `index`. Returns false, and changes nothing, if one of them is committed or
    /// compacted.
    pub(super) fn end_log_at(&mut self, index: u64) -> bool {
        assert!(self.reads_entries(), "only calls with entries show where a log ends");
        let node = self.node();
        let is_possible = index >= node.commit.max(node.log.base());
        if is_possible {
            self.truncate(index + 1);
        }
        is_possible
    }
}
