//! **Monotonic durable term**: the term on a node's disk never decreases, and the vote in a term never
//! changes.
//!
//! Source: Raft Figure 2, "persistent state"; CCF's TLA+ `MonoTermInv`.
//!
//! Not asserted: anything about terms and votes in memory. A crash may take a term that was not durable yet.
//!
//! A recovery is checked like a write, because it may find pending writes.
//!
//! Cost: one comparison per durable write.

use super::durable_vote::may_move;
use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::MonotonicDurableTerm`].
#[derive(Clone, Debug, Hash)]
pub struct MonotonicDurableTerm {
    /// By node: the previous durable term and vote.
    before: Vec<(u64, Option<ProcessId>)>,
}

impl MonotonicDurableTerm {
    pub(super) fn new(nodes: u16) -> Self {
        Self { before: vec![(0, None); usize::from(nodes)] }
    }

    /// Forgets what was on a disk that has lost data.
    pub(super) fn forget(&mut self, process: ProcessId) {
        self.before[process.index()] = (0, None);
    }
}

impl Oracle for MonotonicDurableTerm {
    const PROPERTY: Property = Property::MonotonicDurableTerm;
    const INTEREST: Interest = Interest::of(&[RecordKind::WriteDurable, RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::AfterWrite, Moment::AfterRecovery];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let (Record::WriteDurable { process, .. }
        | Record::Noted { process, note: Note::Recovered { .. } | Note::Program(_) }) = record
        else {
            return;
        };
        let Some(durable) = seen.cluster().node(*process).map(|node| &node.durable) else { return };

        let now = (durable.term, durable.vote);
        let before = core::mem::replace(&mut self.before[process.index()], now);
        violations.count_check(Self::PROPERTY);
        if now == before {
            return;
        }

        if now.0 < before.0 {
            violations.add(Self::PROPERTY, stamp, *process, || Facts::DurableTermDecreased {
                before: before.0,
                after: now.0,
            });
        } else if now.0 == before.0
            && let Some(vote) = before.1
        {
            let (term, after) = now;
            // The log of every candidate of the term is older than one with an entry of that term.
            let is_harmless = may_move(*process, term, vote, after, seen.cluster())
                || (after.is_none() && durable.log.last_term() == term);
            let facts = Facts::DurableVoteChanged { term, before: vote, after };
            violations.add_case(stamp, *process, facts, is_harmless);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run};
    use seaworthy_record::violation::Property::MonotonicDurableTerm;
    use sim_core::ProcessId;

    /// The disk of 1 holds term 2 and a vote for 0.
    fn voted() -> Run {
        run(3).boot_all().votes(1, 2, 0).holds()
    }

    fn write(run: Run, term: u64, vote: Option<u16>) -> Run {
        run.persist(1, Some((term, vote.map(ProcessId))), None).durable(1)
    }

    #[test]
    fn a_term_that_was_not_durable_may_be_forgotten() {
        let run = run(3).boot_all().term(1, 5).persist_hard(1).restart(1).votes(1, 2, 0);
        run.holds();
    }

    #[test]
    fn writing_the_same_state_or_a_higher_term_without_a_vote_is_allowed() {
        write(write(voted(), 2, Some(0)), 3, None).keeps(MonotonicDurableTerm);
        write(write(run(3).boot_all(), 2, None), 2, Some(0)).keeps(MonotonicDurableTerm);
    }

    #[test]
    fn a_lower_durable_term_is_a_violation() {
        let violation = write(voted(), 1, None).breaks_only(MonotonicDurableTerm);
        assert_eq!(violation.what, "the disk of node 1 went back from term 2 to term 1");
    }

    #[test]
    fn a_changed_or_removed_durable_vote_is_a_violation() {
        let violation = write(voted(), 2, Some(2)).breaks_only(MonotonicDurableTerm);
        assert_eq!(
            violation.what,
            "the disk of node 1 went from a vote for node 0 to a vote for node 2 in term 2"
        );
        let violation = write(voted(), 2, None).breaks_only(MonotonicDurableTerm);
        assert_eq!(violation.what, "the disk of node 1 went from a vote for node 0 to no vote in term 2");
    }

    #[test]
    fn losing_a_pending_write_is_allowed() {
        voted().persist(1, Some((1, None)), None).crash(1).keeps(MonotonicDurableTerm);
    }

    #[test]
    fn recovering_a_lower_term_is_a_violation() {
        let run = voted().persist(1, Some((1, None)), None).crash(1);
        run.clone().boot_keeping(1, 0).keeps(MonotonicDurableTerm);
        let violation = run.boot_keeping(1, 1).breaks(MonotonicDurableTerm);
        assert_eq!(violation.what, "the disk of node 1 went back from term 2 to term 1");
    }
}
