//! **Candidate is voter**: a node that knows it has no vote does not start an election.
//!
//! A node knows it if neither the configuration at its commit index nor a later one in its log lists it as a
//! voter. An elected learner may lack the log and the state that the voters hold, and the voters do not
//! expect it to lead.
//!
//! Source: thesis §4.2.1 and §4.2.2; etcd-io/raft `promotable`.
//!
//! Not asserted: that a candidate is a voter in its latest configuration. While the entry that removed its
//! vote is not committed, the others may need the node: its log may be the only one that can win.
//!
//! Cost: one comparison per role change, and a search in the configuration per election.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::CandidateIsVoter`].
#[derive(Clone, Debug, Hash)]
pub struct CandidateIsVoter;

impl CandidateIsVoter {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for CandidateIsVoter {
    const PROPERTY: Property = Property::CandidateIsVoter;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeRole];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Role { role: Role::Candidate | Role::Leader, term } } =
            record
        else {
            return;
        };
        let Some(node) = seen.cluster().node(*process) else { return };
        violations.count_check(Self::PROPERTY);

        let index = node.members_index;
        if node.members.is_voter(*process) {
            return;
        }

        let committed = seen.committed_log();
        if index <= node.commit {
            violations
                .add(Self::PROPERTY, stamp, *process, || Facts::CandidateNotVoter { term: *term, index });
        } else if committed.agrees(&node.log, node.commit)
            && committed.members_at(node.commit).is_some_and(|members| !members.is_voter(*process))
            && committed
                .configurations_in(&node.log, node.commit)
                .all(|(_, members)| !members.is_voter(*process))
        {
            violations.add(Self::PROPERTY, stamp, *process, || Facts::CandidateNotVoterSinceCommit {
                term: *term,
                commit: node.commit,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run, voters};
    use seaworthy_record::violation::Property::CandidateIsVoter;

    /// 0 leads the voters 0, 1 and 2 in term 1 and has committed an entry. 3 has no vote.
    fn ready() -> Run {
        let run = run(4).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        run.commit(0, 1).holds()
    }

    #[test]
    fn a_learner_that_campaigns_is_a_violation() {
        let violation = ready().candidacy(3, 2).breaks_only(CandidateIsVoter);
        assert_eq!(
            violation.what,
            "node 3 started an election in term 2, but is not a voter in its initial configuration, which it \
             knows to be committed"
        );
    }

    #[test]
    fn a_change_of_other_voters_does_not_let_a_learner_campaign() {
        ready().configure(0, voters(&[0, 1])).receive(0, 3, 2).candidacy(3, 2).breaks_only(CandidateIsVoter);
    }

    #[test]
    fn a_removed_voter_may_campaign_until_it_knows_that_its_removal_is_committed() {
        let removed = ready().configure(0, voters(&[0, 1])).replicate(0, 1, 2).receive(0, 2, 2);
        removed.clone().candidacy(2, 2).holds();
        removed.commit(0, 2).commit(2, 2).candidacy(2, 2).breaks_only(CandidateIsVoter);
    }

    #[test]
    fn a_new_voter_may_campaign_before_its_configuration_is_committed() {
        ready().configure(0, voters(&[0, 1, 2, 3])).receive(0, 3, 2).candidacy(3, 2).holds();
    }
}
