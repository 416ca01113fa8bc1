//! Each rule has stores that keep it, and stores that break it.

use super::*;
use crate::facts::{Leadership, Vote};

/// Reads `21` as the entry of term 2 at index 1.
fn id(digits: u64) -> LogId {
    LogId { index: digits % 10, leadership: Leadership { term: digits / 10, leader: None } }
}

fn appending(ids: &[u64]) -> Step {
    Step::Appending(ids.iter().map(|it| (id(*it), Sample::of(it))).collect())
}

fn flushed(ids: &[u64]) -> Step {
    Step::Flushed(ids.iter().copied().map(id).collect())
}

fn after(steps: impl IntoIterator<Item = Step>) -> Contract {
    let mut contract = Contract::default();
    steps.into_iter().for_each(|step| contract.take(step));
    contract
}

/// Returns a contract whose log had three flushed entries before these steps.
fn after_three(steps: impl IntoIterator<Item = Step>) -> Contract {
    after([appending(&[10, 11, 12]), flushed(&[10, 11, 12])].into_iter().chain(steps))
}

fn log(purged: Option<u64>, ids: &[u64]) -> StoredLog {
    let entry = |it: &u64| Entry { id: id(*it), sample: Sample::of(it), configuration: None };
    let last = ids.last().copied().or(purged).map(id);
    StoredLog { vote: None, purged: purged.map(id), last, entries: ids.iter().map(entry).collect() }
}

fn broken(result: Result<(), Breach>) -> Option<&'static str> {
    result.err().map(|breach| breach.rule)
}

#[test]
fn a_vote_that_was_begun_may_replace_the_saved_one() {
    let voting = |term: u64| Step::Voting(Sample::of(&term));
    let contract = after([voting(1), Step::Voted, voting(2), Step::Voted, voting(3)]);
    let check = |term: Option<u64>| {
        let leadership = id(0).leadership;
        let vote =
            |term| Vote { sample: Sample::of(&term), leadership, candidate: None, is_committed: false };
        broken(contract.check_log(&StoredLog { vote: term.map(vote), ..StoredLog::default() }))
    };
    assert_eq!([Some(2), Some(3)].map(check), [None; 2]);
    assert_eq!([None, Some(1), Some(4)].map(check), [Some(VOTE); 3]);
}

#[test]
fn a_removal_keeps_the_entry_next_to_it() {
    let check = |step, removal, ids: &[u64]| {
        broken(after_three([step]).check_removal(removal, &log(None, ids).entries))
    };
    let truncation = |ids| check(Step::Truncating(2), Removal::Truncation, ids);
    assert_eq!([&[11][..], &[], &[21]].map(truncation), [None, Some(KEEPS_EARLIER), Some(KEEPS_EARLIER)]);
    let purge = |ids| check(Step::Purging(id(10)), Removal::Purge, ids);
    assert_eq!([&[11][..], &[]].map(purge), [None, Some(KEEPS_LATER)]);

    assert_eq!(after_three([Step::Purging(id(10)), Step::Truncating(1)]).next_to(Removal::Truncation), None);
    assert_eq!(after_three([Step::Purging(id(15))]).next_to(Removal::Purge), None);
}

#[test]
fn only_entries_that_were_not_flushed_may_be_lost() {
    let contract = after_three([appending(&[13, 14])]);
    let check = |ids: &[u64]| broken(contract.check_log(&log(None, ids)));
    assert_eq!(check(&[10, 11, 12]), None);
    assert_eq!(check(&[10, 11, 12, 13]), None);
    assert_eq!(check(&[10, 11]), Some(FLUSHED));
    assert_eq!(check(&[10, 11, 12, 14]), Some(NO_HOLE));
    assert_eq!(check(&[10, 11, 12, 23]), Some(UNCHANGED));
}

#[test]
fn a_vote_flushes_the_entries_that_this_process_has_appended_and_kept() {
    let lacking_13 = |steps: Vec<Step>| broken(after_three(steps).check_log(&log(None, &[10, 11, 12])));
    let reopened = Step::Reopened { purged: None, entries: [10, 11, 12].map(id).into() };
    assert_eq!(lacking_13(vec![appending(&[13]), Step::FlushedByVote]), Some(BEFORE_VOTE));
    assert_eq!(lacking_13(vec![appending(&[13]), Step::Voted]), None);
    assert_eq!(lacking_13(vec![Step::FlushedByVote, appending(&[13])]), None);
    assert_eq!(lacking_13(vec![appending(&[13]), Step::Truncating(3), Step::FlushedByVote]), None);
    assert_eq!(lacking_13(vec![appending(&[13]), Step::FlushedByVote, Step::Truncating(3)]), None);
    assert_eq!(lacking_13(vec![appending(&[13]), reopened, Step::FlushedByVote]), None);
}

#[test]
fn an_entry_must_keep_its_contents() {
    let mut found = log(None, &[10, 11, 12]);
    found.entries[1].sample = Sample::of(&"other");
    assert_eq!(broken(after_three([]).check_log(&found)), Some(UNCHANGED));
}

#[test]
fn a_truncation_may_be_undone_until_a_later_entry_is_flushed() {
    let mut contract = after_three([Step::Truncating(1), appending(&[21])]);
    for ids in [&[10, 11, 12][..], &[10, 11], &[10], &[10, 21]] {
        assert_eq!(broken(contract.check_log(&log(None, ids))), None, "{ids:?}");
    }
    assert_eq!(broken(contract.check_log(&log(None, &[10, 21, 12]))), Some(TRUNCATED));

    contract.take(flushed(&[21]));
    assert_eq!(broken(contract.check_log(&log(None, &[10, 11, 12]))), Some(FLUSHED));
}

#[test]
fn a_flush_that_arrives_after_a_truncation_promises_nothing() {
    let contract = after_three([appending(&[13]), Step::Truncating(3), flushed(&[13])]);
    assert_eq!(broken(contract.check_log(&log(None, &[10, 11, 12]))), None);
}

#[test]
fn a_purge_may_be_undone_but_not_in_part() {
    let contract = after_three([Step::Purging(id(11))]);
    let check = |purged, ids: &[u64]| broken(contract.check_log(&log(purged, ids)));
    assert_eq!(check(None, &[10, 11, 12]), None);
    assert_eq!(check(Some(10), &[11, 12]), None);
    assert_eq!(check(Some(11), &[12]), None);
    assert_eq!(check(None, &[12]), Some(PURGED));
    assert_eq!(check(Some(11), &[]), Some(FLUSHED));
}

#[test]
fn the_last_log_id_is_the_purge_point_of_an_empty_log() {
    let contract = after_three([Step::Purging(id(25))]);
    assert_eq!(broken(contract.check_log(&log(Some(25), &[]))), None);
    for last in [None, Some(id(12))] {
        assert_eq!(broken(contract.check_log(&StoredLog { last, ..log(Some(25), &[]) })), Some(LAST));
    }
}

#[test]
fn an_entry_follows_the_log_that_the_last_start_has_found() {
    let reopened = Step::Reopened { purged: None, entries: [10, 11, 12].map(id).into() };
    let contract = after_three([Step::Truncating(1), appending(&[21]), reopened, appending(&[33])]);
    assert_eq!(broken(contract.check_log(&log(None, &[10, 11, 12, 33]))), None);
}

#[test]
fn a_new_disk_has_promised_nothing() {
    assert_eq!(broken(after_three([Step::Emptied]).check_log(&log(None, &[]))), None);
}

#[test]
fn a_state_machine_may_fall_back_to_its_latest_snapshot() {
    let contract = after([Step::Installed(id(15), String::new()), Step::Built(id(13), String::new())]);
    let check = |last: Option<u64>| broken(contract.check_recovery(last.map(id), &log(None, &[])));
    assert_eq!([Some(15), Some(16)].map(check), [None; 2]);
    assert_eq!([None, Some(14)].map(check), [Some(INSTALLED); 2]);
    assert_eq!(
        broken(after([Step::Built(id(13), String::new())]).check_recovery(None, &log(None, &[]))),
        Some(BUILT)
    );
}

#[test]
fn a_position_has_an_applied_entry_and_its_membership_or_a_later_one() {
    let members = |index| Configuration { index, voters: vec![0], outgoing: vec![], learners: vec![] };
    let contract = after([Step::Applying([10, 11, 12].map(id).into(), vec![members(0), members(2)])]);
    let check = |last, index: Option<u64>| {
        let position = Position { last: Some(id(last)), configuration: index.map(members) };
        contract.check_position(&position, APPLIED_STATE).is_ok()
    };
    assert!(check(11, Some(0)) && check(11, Some(2)) && check(12, Some(2)));
    assert!(!check(12, Some(0)) && !check(11, None) && !check(11, Some(1)) && !check(13, Some(2)));
}

#[test]
fn removed_entries_must_not_come_back_behind_the_state_machine() {
    let check = |last| broken(Contract::default().check_recovery(Some(id(27)), &log(None, &[last])));
    assert_eq!([16, 27, 39].map(check), [None; 3]);
    assert_eq!([17, 19].map(check), [Some(OVERTAKEN); 2]);
}

#[test]
fn corrections_show_what_a_crash_has_undone() {
    let contract = after_three([Step::Truncating(2), appending(&[22, 23])]);
    let corrected = |ids: &[u64]| {
        let found = log(None, ids);
        Vec::from_iter(contract.corrections(&found.entries, found.last).into_iter().map(|(id, _)| id))
    };
    assert_eq!(corrected(&[10, 11, 22, 23]), []);
    assert_eq!(corrected(&[10, 11, 22]), [id(22)]);
    assert_eq!(corrected(&[10, 11, 12]), [id(12)]);
}

#[test]
fn a_store_may_purge_what_its_state_machine_has() {
    let contract = after_three([Step::Applying(vec![id(25)], Vec::new())]);
    let check = |purged, applied| broken(contract.check_recovery(Some(id(applied)), &log(Some(purged), &[])));
    assert_eq!([check(11, 11), check(12, 25), check(25, 25)], [None; 3]);
    assert_eq!([check(12, 11), check(24, 25)], [Some(PURGE_POINT); 2]);

    assert_eq!(broken(contract.check_log(&log(Some(25), &[]))), None);
    assert_eq!(contract.replacement(Some(id(25)), &log(Some(25), &[])), Some(id(25)));
    assert_eq!(contract.replacement(Some(id(25)), &log(None, &[10, 11, 12])), Some(id(25)));
    assert_eq!(contract.replacement(Some(id(12)), &log(Some(12), &[])), None);
}
