//! **Read safety**: a read that bypasses the log sees everything that was committed when it was requested.
//!
//! The index from which a node serves a read is at least the length of the committed log when the read
//! reached that node.
//!
//! Source: thesis §6.4 (ReadIndex, leases); etcd issue 741 (stale reads), etcd-io/raft "ReadOnlySafe". This
//! check finds stale reads without a write or a second read, which linearizability needs. Raft does guarantee
//! the property: a leader that confirms its leadership after the request has committed everything that
//! earlier leaders committed, and a lease guarantees that there is no other leader.
//!
//! Not asserted: that the node has applied that index already, only that it will not serve the read from
//! less. Nor that a read is ever served. Local reads may be stale. Clocks that drift beyond the bound of a
//! lease are outside the model: disable this property for them.
//!
//! Cost: 16 bytes for each of the last 1,024 pending reads of a node.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, ReadKind, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};
use std::collections::VecDeque;

/// The oracle for [`Property::ReadSafety`].
#[derive(Clone, Debug, Hash)]
pub struct ReadSafety {
    /// By node: the pending reads, and the length of the committed log when each was requested.
    asked: Vec<VecDeque<(u64, u64)>>,
}

impl ReadSafety {
    const READS_MAX: usize = 1_024;

    pub(super) fn new(nodes: u16) -> Self {
        Self { asked: vec![VecDeque::new(); usize::from(nodes)] }
    }

    /// Removes a read. Returns the length of the committed log when it was requested.
    fn take(&mut self, process: ProcessId, read: u64) -> Option<u64> {
        let asked = self.asked.get_mut(process.index())?;
        let index = asked.iter().position(|(name, _)| *name == read)?;
        asked.remove(index).map(|(_, due)| due)
    }

    #[cfg(test)]
    pub(super) fn size(&self) -> usize {
        self.asked.iter().map(VecDeque::len).sum()
    }
}

impl Oracle for ReadSafety {
    const PROPERTY: Property = Property::ReadSafety;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted, RecordKind::Booted]);
    const MOMENTS: &[Moment] = &[Moment::Read, Moment::Booted];
    const RUNS_LAST: bool = true;

    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        match record {
            Record::Booted { process, .. } => {
                // Reads do not survive a restart.
                if let Some(asked) = self.asked.get_mut(process.index()) {
                    asked.clear();
                }
            }

            Record::Noted { process, note: Note::ReadAsked { read, kind } } => {
                self.take(*process, *read);
                if *kind != ReadKind::Local
                    && let Some(asked) = self.asked.get_mut(process.index())
                {
                    if asked.len() == Self::READS_MAX {
                        asked.pop_front();
                    }
                    asked.push_back((*read, seen.committed_log().last_index()));
                }
            }
            Record::Noted { process, note: Note::ReadReady { read, index } } => {
                let Some(due) = self.take(*process, *read) else { return };
                violations.count_check(Self::PROPERTY);
                if *index < due {
                    violations.add(Self::PROPERTY, stamp, *process, || Facts::StaleRead {
                        read: *read,
                        index: *index,
                        committed: due,
                    });
                }
            }
            Record::Noted { process, note: Note::ReadRefused { read } } => {
                self.take(*process, *read);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ReadSafety as Oracle;
    use crate::oracles::testing::{Run, run};
    use seaworthy_record::record::{Note, ReadKind};
    use seaworthy_record::violation::Property::ReadSafety;

    /// 0 has committed the first of two entries.
    fn one_committed() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
        run.commit(0, 1).holds()
    }

    fn asks(run: Run, node: u16, read: u64) -> Run {
        run.note(node, Note::ReadAsked { read, kind: ReadKind::ReadIndex })
    }

    fn serves(run: Run, node: u16, read: u64, index: u64) -> Run {
        run.note(node, Note::ReadReady { read, index })
    }

    #[test]
    fn a_read_may_miss_entries_committed_after_its_request() {
        let run = asks(one_committed(), 0, 7).commit(0, 2);
        serves(serves(asks(run, 0, 8), 0, 7, 1), 0, 8, 2).holds();
    }

    #[test]
    fn a_read_without_entries_committed_before_its_request_is_a_violation() {
        // 1 answers like a deposed leader.
        let violation = serves(asks(one_committed(), 1, 7), 1, 7, 0).breaks_only(ReadSafety);
        assert_eq!(
            violation.what,
            "node 1 served a read at index 0, but index 1 was committed before the read began"
        );
    }

    #[test]
    fn names_of_reads_are_valid_for_one_node_until_it_restarts() {
        let run = asks(one_committed(), 1, 7).restart(1);
        serves(serves(run, 1, 7, 0), 2, 7, 0).holds();
    }

    #[test]
    fn a_refused_read_is_over() {
        let run = asks(one_committed(), 1, 7).note(1, Note::ReadRefused { read: 7 });
        serves(run, 1, 7, 0).holds();
    }

    #[test]
    fn pending_reads_are_independent() {
        let run = asks(asks(asks(one_committed(), 1, 7), 1, 8), 1, 9);
        let run = serves(run, 1, 8, 1).holds();
        serves(serves(run.clone(), 1, 7, 1), 1, 9, 0).breaks_only(ReadSafety);
        serves(run, 1, 7, 0).breaks_only(ReadSafety);
    }

    #[test]
    fn the_last_reads_are_remembered() {
        let count = Oracle::READS_MAX as u64;
        let run = (1..=count + 1).fold(one_committed(), |run, read| asks(run, 1, read));
        let stale = |read| serves(run.clone(), 1, read, 0).judge().violations().len();
        assert_eq!([1, 2, count + 1].map(stale), [0, 1, 1]);
    }
}
