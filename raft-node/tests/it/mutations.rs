//! Injected bugs have their documented effect.

use crate::chaos::{Chaos, DEFAULT_FAULTS, mixed_chaos};
use crate::host::{Host, accepted, accepted_in, append, events, request_vote, sends, vote};
use raft_node::{
    Change, ChangeRequest, Input, LogIndex, Message, Mutation, NO_ROUND, NodeId, Options, Output, ReadId,
    ReadMode, Term,
};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Returns default options with the bug and without it.
fn with_and_without(mutation: Mutation) -> [Options; 2] {
    [Some(mutation), None].map(|mutation| Options { mutation, ..Options::default() })
}

#[test]
fn vote_not_persisted_forgets_the_vote_and_keeps_the_term_over_a_restart() {
    let [first, second] = with_and_without(Mutation::VoteNotPersisted).map(|options| {
        let mut host = Host::with(0, 3, 1, None, &[], options);
        let out = host.receive(1, request_vote(2, 0, 0));
        assert_eq!(sends(&out), ["1: RequestVoteResponse t2 granted"]);
        assert_eq!(sends(&host.receive(2, request_vote(2, 0, 0))), ["2: RequestVoteResponse t2 refused"]);
        host.restart();
        assert_eq!(host.term(), 2);
        sends(&host.receive(2, request_vote(2, 0, 0)))
    });
    assert_eq!(first, ["2: RequestVoteResponse t2 granted"]);
    assert_eq!(second, ["2: RequestVoteResponse t2 refused"]);
}

#[test]
fn vote_not_persisted_does_not_affect_the_vote_for_itself() {
    for options in with_and_without(Mutation::VoteNotPersisted) {
        let mut host = Host::with(0, 3, 1, None, &[], options);
        host.run(Input::Campaign);
        host.restart();
        assert_eq!(host.term(), 2);
        assert_eq!(host.vote(), Some(0));
    }
}

#[test]
fn term_not_persisted_on_step_down_restarts_in_the_earlier_term() {
    let terms = with_and_without(Mutation::TermNotPersistedOnStepDown).map(|options| {
        let mut host = Host::with(0, 3, 1, None, &[], options);
        let out = host.receive(1, append(5, 0, 0, &[], 0));
        assert_eq!(sends(&out), ["1: AppendEntriesResponse t5 match 0"]);
        host.restart();
        host.term()
    });
    assert_eq!(terms, [1, 5]);
}

#[test]
fn up_to_date_by_index_only_votes_for_a_longer_log_of_an_earlier_term() {
    let answers = with_and_without(Mutation::UpToDateByIndexOnly).map(|options| {
        let mut host = Host::with(0, 3, 3, None, &[1, 3], options);
        (sends(&host.receive(1, request_vote(4, 3, 1))), sends(&host.receive(2, request_vote(5, 1, 4))))
    });
    let lines = |first: &str, second: &str| {
        (
            vec![format!("1: RequestVoteResponse t4 {first}")],
            vec![format!("2: RequestVoteResponse t5 {second}")],
        )
    };
    assert_eq!(answers, [lines("granted", "refused"), lines("refused", "granted")]);
}

#[test]
fn stale_term_votes_counted_wins_with_a_vote_of_an_earlier_term() {
    let letters = with_and_without(Mutation::StaleTermVotesCounted).map(|options| {
        let mut host = Host::with(0, 3, 1, None, &[], options);
        host.run(Input::Campaign);
        host.run(Input::Campaign);
        host.receive(1, vote(2, true));
        host.letter()
    });
    assert_eq!(letters, ['L', 'C']);
}

#[test]
fn duplicate_votes_counted_wins_with_a_duplicated_vote() {
    let letters = with_and_without(Mutation::DuplicateVotesCounted).map(|options| {
        let mut host = Host::with(0, 5, 1, None, &[], options);
        host.run(Input::Campaign);
        host.receive(1, vote(2, true));
        host.receive(1, vote(2, true));
        host.letter()
    });
    assert_eq!(letters, ['L', 'C']);
}

#[test]
fn prior_term_commit_by_counting_commits_an_entry_of_an_earlier_term() {
    let commits = with_and_without(Mutation::PriorTermCommitByCounting).map(|options| {
        let mut host = Host::leader_with(3, 4, &[1, 2], options);
        host.receive(1, accepted(4, 2));
        host.commit()
    });
    assert_eq!(commits, [2, 0]);
}

#[test]
fn truncate_on_any_append_removes_entries_that_a_late_message_lacks() {
    let logs = with_and_without(Mutation::TruncateOnAnyAppend).map(|options| {
        let mut host = Host::with(0, 3, 1, None, &[1, 1, 1], options);
        host.receive(1, append(1, 3, 1, &[], 3));
        let out = host.receive(1, append(1, 0, 0, &[1], 1));
        assert_eq!(host.disk.log, host.view().log);
        (host.log().len(), events(&out))
    });
    assert_eq!(logs[0], (1, vec!["truncate 1".to_owned(), "append 1 +1".to_owned()]));
    assert_eq!(logs[1], (3, vec![]));
}

#[test]
fn commit_not_capped_commits_entries_beyond_the_message() {
    let commits = with_and_without(Mutation::CommitNotCapped).map(|options| {
        let mut host = Host::with(0, 3, 2, None, &[1, 1, 1], options);
        host.receive(1, append(3, 1, 1, &[], 2));
        host.receive(1, append(3, 5, 3, &[], 9));
        host.commit()
    });
    assert_eq!(commits, [3, 1]);
}

/// Returns a leader of three in term 2 that has committed its first entry, after one of term 1.
fn settled(options: Options) -> Host {
    let mut host = Host::leader_with(3, 2, &[1], options);
    host.propose("x=1");
    host.receive(1, accepted(2, 2));
    assert_eq!(host.commit(), 2);
    host
}

fn is_served(host: &mut Host, mode: ReadMode) -> bool {
    let out = host.run(Input::Read { id: ReadId(1), mode });
    out.iter().any(|output| matches!(output, Output::ReadReady { .. }))
}

#[test]
fn read_not_confirmed_serves_an_unconfirmed_read() {
    let served = with_and_without(Mutation::ReadNotConfirmed).map(|options| {
        let mut host = settled(options);
        is_served(&mut host, ReadMode::Index)
    });
    assert_eq!(served, [true, false]);
}

#[test]
fn read_before_own_commit_serves_a_read_before_the_first_commit() {
    let served = with_and_without(Mutation::ReadBeforeOwnCommit).map(|options| {
        // A single voter confirms itself.
        let mut host = Host::leader_with(1, 2, &[1], options);
        events(&host.run(Input::Read { id: ReadId(1), mode: ReadMode::Index })).pop().unwrap()
    });
    assert_eq!(served, ["read 1 at 0", "read 1 at 2"]);
}

/// Does the same with a lease. Follower 1 supports it `after_ms` milliseconds after the request.
fn leased(options: Options, after_ms: u64) -> Host {
    let options = Options { check_quorum: true, lease_reads: true, ..options };
    let mut host = Host::with(0, 3, 1, None, &[1], options);
    host.wait(1000);
    host.run(Input::Campaign);
    host.receive(1, vote(2, true));
    host.propose("x=1");
    host.receive(1, accepted(2, 2));
    assert_eq!(host.letter(), 'L');
    assert_eq!(host.commit(), 2);
    host.heartbeat();
    host.wait(after_ms);
    for round in 1..9 {
        host.receive(1, accepted_in(round, 2, 2, true));
    }
    host
}

/// Returns whether reads are served from a lease, at once and `later_ms` later. The lease was supported
/// `granted_after_ms` after the request.
fn served_by_lease(options: Options, granted_after_ms: u64, later_ms: u64) -> (bool, bool) {
    let mut host = leased(options, granted_after_ms);
    let early = is_served(&mut host, ReadMode::Lease);
    host.wait(later_ms);
    (early, is_served(&mut host, ReadMode::Lease))
}

#[test]
fn lease_never_ends_serves_a_read_long_after_the_last_response() {
    let served =
        with_and_without(Mutation::LeaseNeverEnds).map(|options| served_by_lease(options, 0, 60_000));
    assert_eq!(served, [(true, true), (true, false)]);
}

#[test]
fn lease_from_answer_serves_a_read_after_the_voters_may_vote_again() {
    let served =
        with_and_without(Mutation::LeaseFromAnswer).map(|options| served_by_lease(options, 100, 100));
    assert_eq!(served, [(true, true), (true, false)]);
}

#[test]
fn lease_outlives_transfer_serves_a_read_after_a_timeout_now() {
    let served = with_and_without(Mutation::LeaseOutlivesTransfer).map(|options| {
        let mut host = leased(options, 0);
        let out = host.run(Input::Transfer { to: NodeId(1) });
        assert!(sends(&out).contains(&"1: TimeoutNow t2".to_owned()));
        is_served(&mut host, ReadMode::Lease)
    });
    assert_eq!(served, [true, false]);
}

#[test]
fn lease_not_held_up_votes_although_the_leader_is_alive() {
    let answers = with_and_without(Mutation::LeaseNotHeldUp).map(|options| {
        let options = Options { check_quorum: true, lease_reads: true, ..options };
        let mut host = Host::with(0, 3, 1, None, &[1], options);
        host.receive(1, append(1, 1, 1, &[], 1));
        sends(&host.receive(2, request_vote(2, 1, 1)))
    });
    assert_eq!(answers, [vec!["2: RequestVoteResponse t2 granted".to_owned()], vec![]]);
}

#[test]
fn read_joins_old_round_is_confirmed_by_a_response_to_an_earlier_message() {
    let served = with_and_without(Mutation::ReadJoinsOldRound).map(|options| {
        let mut host = settled(options);
        let out = host.heartbeat();
        let round = out.iter().find_map(|output| match output {
            Output::Send { message: Message::AppendEntries { round, .. }, .. } => Some(*round),
            _ => None,
        });
        assert!(!is_served(&mut host, ReadMode::Index));
        let out = host.receive(1, accepted_in(round.expect("a heartbeat has a round"), 2, 2, true));
        out.iter().any(|output| matches!(output, Output::ReadReady { .. }))
    });
    assert_eq!(served, [true, false]);
}

#[test]
fn earlier_round_answered_returns_the_round_of_an_earlier_term() {
    let rounds = with_and_without(Mutation::EarlierRoundAnswered).map(|options| {
        let mut host = Host::with(0, 3, 5, None, &[1], options);
        let out = host.receive(1, append(4, 1, 1, &[], 0));
        out.iter().find_map(|output| match output {
            Output::Send { message: Message::AppendEntriesResponse { term: Term(5), round, .. }, .. } => {
                Some(*round)
            }
            _ => None,
        })
    });
    assert_eq!(rounds, [Some(1), Some(NO_ROUND)]);
}

#[test]
fn pre_vote_not_refused_does_not_answer_a_candidate_that_lags_behind() {
    let answers = with_and_without(Mutation::PreVoteNotRefused).map(|options| {
        let mut host = Host::with(0, 3, 3, None, &[1], Options { pre_vote: true, ..options });
        let last_log_index = LogIndex(1);
        let last_log_term = Term(1);
        let asked = Message::PreVote { term: Term(2), last_log_index, last_log_term, priority: 0 };
        sends(&host.receive(1, asked))
    });
    assert_eq!(answers, [vec![], vec!["1: PreVoteResponse t3 refused".to_owned()]]);
}

#[test]
fn changes_overlap_accepts_a_second_change_at_once() {
    let taken = with_and_without(Mutation::ChangesOverlap).map(|options| {
        let mut host = settled(options);
        [Change::Remove(NodeId(2)), Change::AddLearner(NodeId(5))].map(|change| {
            let out = host.run(Input::Change(ChangeRequest::auto(&[change])));
            out.iter().any(|output| matches!(output, Output::Accepted { .. }))
        })
    });
    assert_eq!(taken, [[true, true], [true, false]]);
}

#[test]
fn change_before_own_commit_accepts_a_change_at_once() {
    let taken = with_and_without(Mutation::ChangeBeforeOwnCommit).map(|options| {
        let mut host = Host::leader_with(3, 2, &[1], options);
        let out = host.run(Input::Change(ChangeRequest::auto(&[Change::Remove(NodeId(2))])));
        out.iter().any(|output| matches!(output, Output::Accepted { .. }))
    });
    assert_eq!(taken, [true, false]);
}

#[test]
fn snapshot_of_latest_members_has_an_uncommitted_configuration() {
    let members = with_and_without(Mutation::SnapshotOfLatestMembers).map(|options| {
        let mut host = settled(options);
        host.run(Input::Change(ChangeRequest::auto(&[Change::Remove(NodeId(2))])));
        host.run(Input::Snapshot { index: LogIndex(2), data: [7].into() });
        host.disk.snapshot.as_ref().map(|snapshot| snapshot.membership.voters().len())
    });
    assert_eq!(members, [Some(2), Some(3)]);
}

#[test]
fn compacted_beyond_snapshot_drops_entries_that_the_snapshot_lacks() {
    let bases = with_and_without(Mutation::CompactedBeyondSnapshot).map(|options| {
        let mut host = Host::with(0, 3, 1, None, &[], options);
        host.receive(1, append(1, 0, 0, &[1, 1, 1, 1, 1], 5));
        host.run(Input::Snapshot { index: LogIndex(3), data: [7].into() });
        host.view().base.0.0
    });
    assert_eq!(bases, [5, 3]);
}

#[test]
fn learner_campaigns_starts_an_election_without_a_vote() {
    let letters = with_and_without(Mutation::LearnerCampaigns).map(|options| {
        let mut host = Host::with(3, 3, 1, None, &[], options);
        host.run(Input::Campaign);
        host.letter()
    });
    assert_eq!(letters, ['P', 'F']);
}

/// The bugs that the chaos tests do not find, and why. "Rare" means that some thousand runs did not find it.
/// All but one have a direct test, and each has a scenario in the simulator that shows its effect.
const NOT_FOUND_BY_CHAOS: [(Mutation, &str); 22] = [
    (Mutation::StaleTermVotesCounted, "rare: one run in four thousand"),
    (Mutation::PreVoteNotRefused, "rare: one run in ten thousand does not converge"),
    (Mutation::ReadNotConfirmed, "rare: one run in fourteen hundred"),
    (Mutation::LeaseNotHeldUp, "rare: the leader must be deposed within its lease, and read"),
    (Mutation::LeaseNeverEnds, "rare: the leader must be deposed after its lease, and read"),
    (Mutation::LeaseFromAnswer, "rare: the leader must be deposed at the end of its lease, and read"),
    (Mutation::LeaseOutlivesTransfer, "rare: the leader must be deposed within its lease, and read"),
    (Mutation::ReadJoinsOldRound, "rare: the leader must be deposed while a round is answered, and read"),
    (
        Mutation::EarlierRoundAnswered,
        "rare: a leader must lead again while its old messages are late, be deposed, and read",
    ),
    (
        Mutation::ChangeBeforeOwnCommit,
        "rare: two leaders must change the configuration without hearing from each other",
    ),
    (Mutation::ChangesOverlap, "rare: the second change must survive where the first is lost"),
    (
        Mutation::TailSurvivesInstall,
        "rare, and without a direct test: a node that lagged behind must lead before its disk has caught up",
    ),
    (Mutation::SnapshotOfLatestMembers, "the chaos tests do not check the content of snapshots"),
    (Mutation::CompactedBeyondSnapshot, "the chaos tests take snapshots only at the last applied entry"),
    (Mutation::LearnerCampaigns, "the chaos tests do not check who may campaign"),
    (Mutation::ReadWaitsForWrite, ONLY_SLOWER),
    (Mutation::HeartbeatWaitsForDisk, ONLY_SLOWER),
    (Mutation::CompactsDuringSnapshot, ONLY_SLOWER),
    (Mutation::LeavesWithoutSuccessor, ONLY_SLOWER),
    (Mutation::NoBackPressure, ONLY_SLOWER),
    (Mutation::ProbeWithEveryHeartbeat, ONLY_SLOWER),
    (Mutation::InFlightNotCounted, ONLY_SLOWER),
];

const ONLY_SLOWER: &str = "the chaos tests do not measure delays, traffic or memory";

/// The property that the chaos tests report, where it differs from the one in the catalogue.
const FOUND_AS: [(Mutation, &str); 7] = [
    (Mutation::PrevTermNotCompared, "state_machine_safety"),
    (Mutation::ConflictKept, "state_machine_safety"),
    (Mutation::ReadBeforeOwnCommit, "linearizable"),
    (Mutation::FollowerReadsAlone, "linearizable"),
    (Mutation::OldSnapshotInstalled, "commit_monotonic"),
    (Mutation::PartsInAnyOrder, "state_machine_safety"),
    (Mutation::SnapshotNeverDone, "liveness"),
];

/// Returns what breaks in the two runs of a seed: one with five default nodes, and one with random faults and
/// options.
fn broken_by_chaos(seed: u64, mutation: Option<Mutation>) -> [Option<String>; 2] {
    let run = |kind: &dyn Fn() -> Option<String>| {
        // A panic counts as a failure, as in the simulator.
        catch_unwind(AssertUnwindSafe(kind)).unwrap_or_else(|_| Some("no_panic: ".to_owned()))
    };
    let plain = || {
        let options = Options { mutation, ..Options::default() };
        Chaos::new(seed, DEFAULT_FAULTS, &options).run(DEFAULT_FAULTS, 2000)
    };
    let mixed = || {
        let (mut chaos, broken) = mixed_chaos(seed, 1500, |options| Options { mutation, ..options });
        broken.or_else(|| chaos.check_convergence())
    };
    [run(&plain), run(&mixed)]
}

/// Some run finds each of these bugs, and the same run passes without the bug.
#[test]
#[ignore = "slow"]
fn injected_bugs_break_their_properties_under_chaos() {
    let is_found = |mutation: &Mutation| NOT_FOUND_BY_CHAOS.iter().all(|(other, _)| other != mutation);
    for mutation in Mutation::ALL.into_iter().filter(is_found) {
        let named = FOUND_AS.iter().find(|(other, _)| *other == mutation);
        let expected = format!("{}: ", named.map_or_else(|| mutation.breaks(), |(_, property)| *property));
        let found = |seed: &u64| {
            let broken = broken_by_chaos(*seed, Some(mutation));
            broken.into_iter().flatten().any(|broken| broken.starts_with(&expected))
        };
        let seed = (0..5_000).find(found);
        let seed = seed.unwrap_or_else(|| panic!("no run shows that {mutation} breaks {expected}"));
        assert_eq!(broken_by_chaos(seed, None), [None, None], "seed {seed} without {mutation}");
    }
}
