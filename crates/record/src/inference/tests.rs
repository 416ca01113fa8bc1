//! Each rule with evidence that it applies to, and with evidence that it just does not apply to.

use super::Inferred::{Append, Commit, Compact, Term, Truncate, Vote};
use super::{Evidence, Inferred, Known, LogSource, Rules};
use sim_core::ProcessId;

const A: ProcessId = ProcessId(0);
const B: ProcessId = ProcessId(1);
const ALL: Rules =
    Rules { terms: true, own_votes: true, log: LogSource::Store, commits: true, snapshots: true };
const KNOWN: Known = Known { term: 2, vote: Some(B), base: 2, last_index: 6, commit: 4, snapshot: None };

fn infer(rules: Rules, known: Known, evidence: Evidence) -> Vec<Inferred> {
    rules.infer(known, evidence).collect()
}

#[test]
fn nothing_is_inferred_that_the_source_reports_itself() {
    for evidence in [
        Evidence::Term(3),
        Evidence::Candidate { node: A, term: 3 },
        Evidence::Stored { from: 5, count: 3 },
        Evidence::Applied { index: 7, batch_end: 7 },
    ] {
        assert_ne!(infer(ALL, KNOWN, evidence), [], "{evidence:?}");
        assert_eq!(infer(Rules::default(), KNOWN, evidence), [], "{evidence:?}");
    }
}

#[test]
fn only_a_higher_term_or_another_vote_is_new() {
    assert_eq!(infer(ALL, KNOWN, Evidence::Term(3)), [Term(3)]);
    assert_eq!(infer(ALL, KNOWN, Evidence::Term(2)), []);
    let holds = |term, vote| infer(ALL, KNOWN, Evidence::HardState { term, vote });
    assert_eq!(holds(3, Some(B)), [Term(3), Vote { term: 3, candidate: B }]);
    assert_eq!(holds(2, Some(A)), [Vote { term: 2, candidate: A }], "the oracles must see a second vote");
    assert_eq!([holds(2, Some(B)), holds(2, None), holds(1, Some(A))], [[], [], []]);
}

#[test]
fn a_lost_term_and_a_late_vote_are_reported() {
    assert_eq!(infer(ALL, KNOWN, Evidence::CurrentTerm(1)), [Term(1)]);
    assert_eq!(infer(ALL, KNOWN, Evidence::CurrentTerm(2)), []);

    let voted = |term, candidate| infer(ALL, KNOWN, Evidence::Voted { term, candidate });
    assert_eq!(voted(1, B), [Vote { term: 1, candidate: B }]);
    assert_eq!(voted(2, A), [Vote { term: 2, candidate: A }]);
    assert_eq!(voted(2, B), []);
}

#[test]
fn a_candidate_votes_for_itself_unless_it_has_voted() {
    let campaigns = |known, term| infer(ALL, known, Evidence::Candidate { node: A, term });
    assert_eq!(campaigns(KNOWN, 3), [Vote { term: 3, candidate: A }]);
    assert_eq!(campaigns(Known { vote: None, ..KNOWN }, 2), [Vote { term: 2, candidate: A }]);
    assert_eq!(campaigns(KNOWN, 2), []);
}

#[test]
fn stored_entries_replace_the_end_of_the_log() {
    let stores = |from, count| infer(ALL, KNOWN, Evidence::Stored { from, count });
    assert_eq!(stores(7, 1), [Append { from: 7 }]);
    assert_eq!(stores(6, 1), [Truncate { from: 6 }, Append { from: 6 }]);
    assert_eq!(stores(6, 0), [Truncate { from: 6 }]);
    assert_eq!(stores(7, 0), []);
}

#[test]
fn an_applied_entry_is_in_the_log_and_committed_with_its_batch() {
    let rules = Rules { log: LogSource::Applied, ..ALL };
    let applies = |index, batch_end| infer(rules, KNOWN, Evidence::Applied { index, batch_end });
    assert_eq!(applies(4, 6), []);
    assert_eq!(applies(5, 6), [Commit { index: 6 }]);
    assert_eq!(applies(7, 7), [Append { from: 7 }, Commit { index: 7 }]);
}

#[test]
fn deleting_the_whole_log_is_a_compaction_only_below_a_snapshot() {
    let deletes = |rules, known, from, to| infer(rules, known, Evidence::Deleted { from, to });
    assert_eq!(deletes(ALL, KNOWN, 3, 5), [Compact { base: 5 }]);
    assert_eq!(deletes(ALL, KNOWN, 3, 6), [Truncate { from: 3 }]);
    assert_eq!(deletes(ALL, Known { snapshot: Some(6), ..KNOWN }, 3, 6), [Compact { base: 6 }]);
    let committed = Known { commit: 6, ..KNOWN };
    assert_eq!(deletes(ALL, committed, 3, 6), [Compact { base: 6 }]);
    assert_eq!(deletes(ALL, committed, 4, 6), [Truncate { from: 4 }]);
    assert_eq!(deletes(Rules::default(), committed, 3, 6), [Truncate { from: 3 }]);
}
