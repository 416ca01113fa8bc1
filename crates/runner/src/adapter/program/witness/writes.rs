//! What the writes and the status of a node show.

use super::Hearing;
use crate::adapter::program::frames::{Status, Stored};
use seaworthy_checker::record::{Hash64, Note, Role};

impl Hearing<'_> {
    /// The write with this number is durable. One that was reported before a crash is ignored.
    pub(in crate::adapter::program) fn has_written(&mut self, number: u64, meanings: &[Stored]) {
        if number <= self.other().written || !self.shows.stores {
            return;
        }
        self.other().written = number;
        for meaning in meanings {
            match *meaning {
                Stored::Term(term) if term != self.node().term => self.note(Note::Term { term }),
                Stored::Term(_) => {}
                Stored::Vote { term, candidate } => {
                    self.votes(term, candidate);
                    if candidate == self.id && term == self.node().term && self.node().role != Role::Leader {
                        self.note(Note::Role { role: Role::Candidate, term });
                    } else if candidate != self.id && self.node().role == Role::Candidate {
                        // It may have asked for votes, and failed to write its own.
                        self.set_role(Role::Follower);
                    }
                }
                Stored::Entry { index, term, command, ref members } => {
                    self.put(index, term, command);
                    if let Some(members) = members {
                        self.all.configurations.insert((index, term), members.clone());
                    }
                    self.follow_configuration();
                }
                Stored::Removed { first, last } => self.has_removed(first, last),
                // A snapshot from the leader counts once the state machine has it.
                Stored::Snapshot { index } if index <= self.node().applied => self.took_snapshot(index),
                Stored::Snapshot { .. } => {}
            }
        }
    }

    fn has_removed(&mut self, first: u64, last: u64) {
        let covered = self.covered();
        let base = self.node().log.base();
        let end = self.node().log.last_index();
        if last >= end && first.max(covered + 1) <= end {
            self.note(Note::Truncate { from: first.max(covered + 1) });
            self.follow_configuration();
        }
        if first <= base + 1 && last.min(covered) > base {
            self.note(Note::Compacted { base: last.min(covered) });
        }
    }

    /// The status of the node has changed. `state` is the hash of its state machine.
    pub(in crate::adapter::program) fn has_status(&mut self, status: Status, state: Hash64) {
        self.uses_term(status.term);
        // A leader that steps down may write its new term before it changes its role.
        let won = &mut self.other().won;
        *won = won.or(Some(status.term)).filter(|_| status.leads);
        let status =
            Status { leads: status.leads && (*won == Some(status.term) || self.shows.stores), ..status };
        self.other().campaigns = status.campaigns;
        // A leader that has just stepped down has committed before.
        let is_stepping_down = self.node().role == Role::Leader && !status.leads;
        if status.leads {
            self.leads(status.term, true);
        }
        // Calls show a log too late to say which entries a commit index means.
        if self.shows.stores {
            self.commit(status.commit.min(self.node().log.last_index()));
            self.apply_empty_entries(self.node().commit, state);
        }
        if is_stepping_down || !(status.leads || status.campaigns) {
            self.set_role(Role::Follower);
        }
    }
}
