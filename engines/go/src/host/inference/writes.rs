//! What the writes and the status of a node show.
//!
//! If a node says what its writes mean, they alone decide its term and its log, and a write counts once it is
//! durable. Its status shows its role. The commit index in a status counts only for such a node, because
//! calls show a log too late to say which entries that index means.

use super::{NodeInference, ObservedWrite, Status, remember};
use seaworthy_record::inference::Evidence;
use seaworthy_record::record::{Hash64, Note, Role};

impl NodeInference<'_> {
    /// The write with this number is durable. One that was reported before a crash is ignored.
    pub(crate) fn wrote(&mut self, number: u64, meanings: &[ObservedWrite]) {
        if number <= self.history().written || !self.shows.stores {
            return;
        }
        self.history().written = number;
        self.stored(meanings);
    }

    /// A write with these meanings is durable.
    pub(crate) fn stored(&mut self, meanings: &[ObservedWrite]) {
        if !self.shows.stores {
            return;
        }

        for meaning in meanings {
            match *meaning {
                ObservedWrite::Term(term) => {
                    self.infer(Evidence::CurrentTerm(term));
                }
                ObservedWrite::Vote { term, candidate } => {
                    self.votes(term, candidate);
                    if candidate == self.id && term == self.node().term && self.node().role != Role::Leader {
                        self.note(Note::Role { role: Role::Candidate, term });
                    } else if candidate != self.id && self.node().role == Role::Candidate {
                        // It may have asked for votes, and failed to write its own.
                        self.set_role(Role::Follower);
                    }
                }
                ObservedWrite::Entry { index, term, command, ref members } => {
                    self.put(index, term, command);
                    if let Some(members) = members {
                        self.all.configurations.insert((index, term), members.clone());
                        if self.history().led.contains(&term) {
                            self.settles_change();
                        }
                    }
                    self.follow_configuration();
                }
                ObservedWrite::Removed { first, last } => self.removed(first, last),
                // A snapshot from the leader counts once the state machine has it.
                ObservedWrite::Snapshot { index } if index <= self.node().applied => {
                    self.took_snapshot(index)
                }
                ObservedWrite::Snapshot { index } => remember(&mut self.history().received, index),
            }
        }
    }

    /// Splits a deleted range at the snapshot: it truncates the log above, and compacts it below.
    fn removed(&mut self, first: u64, last: u64) {
        let covered = self.covered();
        let base = self.node().log.base();
        let end = self.node().log.last_index();

        if last >= end {
            let was_truncated = self.truncate(first.max(covered + 1));
            if was_truncated {
                self.follow_configuration();
            }
        }
        if first <= base + 1 && last.min(covered) > base {
            self.infer(Evidence::Deleted { from: first, to: last.min(covered) });
        }
    }

    /// The status of the node has changed. `state` is the hash of its state machine.
    pub(crate) fn reports_status(&mut self, status: Status, state: Hash64) {
        self.uses_term(status.term);
        // A leader that steps down may write its new term before it changes its role.
        let won = &mut self.history().won;
        *won = if status.leads { won.or(Some(status.term)) } else { None };
        let has_won_term = *won == Some(status.term);
        let leads = status.leads && (has_won_term || self.shows.stores);
        self.history().campaigns = status.campaigns;

        // A leader that has just stepped down made its last commit as the leader, so its role changes last.
        let is_stepping_down = self.node().role == Role::Leader && !leads;
        if leads {
            self.leads(status.term, true);
        }

        if self.shows.stores {
            self.commit(status.commit.min(self.node().log.last_index()));
            self.apply_empty_entries(self.node().commit, state);
        }

        if is_stepping_down || !(leads || status.campaigns) {
            self.set_role(Role::Follower);
        }
    }
}
