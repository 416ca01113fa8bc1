//! The rules of [`Property::Conformance`](super::Property::Conformance), as rows of the table in `facts.rs`.

/// Makes the table of rules from the given rows and those of this property.
macro_rules! rules_with_conformance {
    ($($others:tt)*) => { super::table::rules! { $($others)*
    Conformance {
        /// The node has got `count` messages with a higher `term` `within` this time, and keeps its `own`.
        TermIgnored "term_ignored" Liveness { from: ProcessId, term: u64, own: u64, count: u32, within: Span }
        /// The node granted a request whose log ends at `claimed`, before the end of its `own`.
        VoteForOlderLog "vote_for_older_log" Safety {
            to: ProcessId, term: u64, claimed: LogEnd, own: LogEnd, is_pre_vote: bool
        }
        /// The node has no leader, and has not granted `count` requests in a row that it owed.
        VoteWithheld "vote_withheld" Liveness { from: ProcessId, term: u64, count: u32, is_pre_vote: bool }
        /// The node asked for a vote with a log that ends at `claimed`, and not like its `own`.
        ClaimedOtherLog "claimed_other_log" Safety { to: ProcessId, claimed: LogEnd, own: LogEnd }
        /// The node leads `term`, but has received only the votes of the nodes in `granted`.
        LeadsWithoutGrants "leads_without_grants" Safety { term: u64, granted: Vec<ProcessId> }
        /// The node has received the votes of a quorum in `count` elections, and has led in none.
        VictoryIgnored "victory_ignored" Liveness { term: u64, granted: Vec<ProcessId>, count: u32 }
        /// The node has answered the `leader` of its `term`, and is still a candidate.
        CandidateStays "candidate_stays" Liveness { leader: ProcessId, term: u64 }
        /// The node campaigned this long `after` a request that it had granted or accepted.
        EarlyElection "early_election" Liveness {
            from: ProcessId, term: u64, after: Span, shortest: Span, has_voted: bool
        }
        /// `count` messages of a `term` below the node's `own` have delayed its election.
        OldTermDelaysElection "old_term_delays_election" Liveness {
            from: ProcessId, term: u64, own: u64, count: u32
        }
        /// The node has answered none of `count` requests of a `leader` `within` this time.
        LeaderUnanswered "leader_unanswered" Liveness {
            leader: ProcessId, term: u64, own: u64, count: u32, within: Span
        }
        /// The node has refused `count` requests in a row that continue its log at its `end`.
        MatchingEntriesRefused "matching_entries_refused" Liveness {
            leader: ProcessId, term: u64, end: LogEnd, count: u32
        }
        /// The node keeps its `commit` index, although `count` requests have `announced` a higher one.
        CommitNotFollowed "commit_not_followed" Liveness {
            leader: ProcessId, announced: u64, commit: u64, count: u32, within: Span
        }
        /// The log of the node still ends at `last`, after `count` snapshots that reach further.
        SnapshotIgnored "snapshot_ignored" Liveness {
            leader: ProcessId, index: u64, last: u64, count: u32, within: Span
        }
        /// The node leads `term`, and has sent nothing `to` a member `within` this time.
        HeartbeatsMissing "heartbeats_missing" Liveness { to: ProcessId, term: u64, within: Span }
        /// The node `claimed` another term for the entry at `index` than its `own` log has.
        WrongPreviousTerm "wrong_previous_term" Safety { to: ProcessId, index: u64, claimed: u64, own: u64 }
        /// The node committed `index`, which only these nodes have `acknowledged` to it.
        CommitWithoutResponses "commit_without_responses" Safety { index: u64, acknowledged: Vec<ProcessId> }
        /// The node has not committed `index`, which a quorum has `acknowledged` again and again.
        CommitWithheld "commit_withheld" Liveness { index: u64, acknowledged: Vec<ProcessId>, within: Span }
        /// The node campaigns in `term`, but has received only the pre-votes of the nodes in `granted`.
        ElectionWithoutPreVotes "election_without_pre_votes" Requested { term: u64, granted: Vec<ProcessId> }
        /// The node has taken a `term` that only a pre-vote has named.
        TermFromPreVote "term_from_pre_vote" Liveness { from: ProcessId, term: u64 }
        /// The node granted a request this long `after` a message of its `leader`.
        LeaderAbandoned "leader_abandoned" Requested {
            leader: ProcessId, to: ProcessId, after: Span, is_pre_vote: bool
        }
        /// The node gave up the leadership of `term` without a higher term, although CheckQuorum is off.
        NeedlessStepDown "needless_step_down" Requested { term: u64 }
        /// The node handed over `to` one that had `acknowledged` less than its `last` index, and lacked it.
        TransferToLaggingNode "transfer_to_lagging_node" Liveness {
            to: ProcessId, term: u64, acknowledged: u64, last: u64
        }
        /// The node served a `read`, but has `heard` from too few nodes since it arrived.
        ReadWithoutRound "read_without_round" Safety { read: u64, heard: Vec<ProcessId> }
    }
    }};
}
pub(super) use rules_with_conformance;
