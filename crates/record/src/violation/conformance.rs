//! The words for the rules of [`Property::Conformance`](super::Property::Conformance).
//!
//! Each sentence says what the node had received, and then what it did.

use super::{Facts, LogEnd, RuleId, duration, node_list};

/// Makes a pattern for each of these rules. `$fields` is `{ .. }` for their facts, or nothing for their ids.
macro_rules! any_conformance_rule {
    ($($fields:tt)?) => {
        TermIgnored $($fields)? | VoteForOlderLog $($fields)? | VoteWithheld $($fields)?
        | ClaimedOtherLog $($fields)? | LeadsWithoutGrants $($fields)? | VictoryIgnored $($fields)?
        | CandidateStays $($fields)? | EarlyElection $($fields)? | OldTermDelaysElection $($fields)?
        | LeaderUnanswered $($fields)? | MatchingEntriesRefused $($fields)? | CommitNotFollowed $($fields)?
        | SnapshotIgnored $($fields)? | HeartbeatsMissing $($fields)? | WrongPreviousTerm $($fields)?
        | CommitWithoutResponses $($fields)? | CommitWithheld $($fields)?
        | ElectionWithoutPreVotes $($fields)? | TermFromPreVote $($fields)? | LeaderAbandoned $($fields)?
        | NeedlessStepDown $($fields)? | TransferToLaggingNode $($fields)? | ReadWithoutRound $($fields)?
    };
}
pub(super) use any_conformance_rule;

impl RuleId {
    /// Returns whether the rule names a wrong step of a node, and not its harm.
    #[must_use]
    pub const fn is_about_step(self) -> bool {
        use RuleId::*;
        matches!(
            self,
            any_conformance_rule!()
                | LeadsWithoutQuorum
                | VoterNeverCampaigns
                | TooMuchUncommitted
                | TooMuchInFlight
        )
    }
}

/// Returns what the node did, and what the rule demands.
#[rustfmt::skip]
pub(super) fn wording(rule: RuleId) -> (&'static str, &'static str) {
    use RuleId::*;
    match rule {
        TermIgnored => ("ignored a higher term",
            "A node that receives a higher term takes it, and becomes a follower (Raft §5.1)."),
        VoteForOlderLog => ("voted for a candidate with an older log",
            "A node votes only for a log that is at least as up to date as its own (Raft §5.4.1)."),
        VoteWithheld => ("withheld its vote without a reason",
            "A voter without a leader votes for the first candidate of a term whose log is up to date \
             (Raft §5.2)."),
        ClaimedOtherLog => ("asked for votes with another log than its own",
            "A request for a vote names the index and the term of the candidate's last entry (Raft §5.4.1)."),
        LeadsWithoutGrants => ("became leader before it had received enough votes",
            "A candidate becomes leader only when it has received the votes of a quorum (Raft §5.2)."),
        VictoryIgnored => ("did not become leader after it had won",
            "A candidate that receives the votes of a quorum becomes leader (Raft §5.2)."),
        CandidateStays => ("stayed a candidate although its term has a leader",
            "A candidate that receives a request from the leader of its term becomes a follower \
             (Raft §5.2)."),
        EarlyElection => ("started an election before its timeout",
            "A follower restarts its election timer at each request of its leader, and when it grants a vote \
             (Raft §5.2)."),
        OldTermDelaysElection => ("let a deposed leader delay its election",
            "Only the leader of the current term, or a granted vote, restarts the election timer \
             (Raft §5.2)."),

        LeaderUnanswered => ("did not answer a leader",
            "A node answers entries, and answers a stale leader with its higher term (Raft §5.1, \
             thesis §9.6)."),
        MatchingEntriesRefused => ("kept refusing entries that match its log",
            "A follower refuses entries only for an older term or a log that does not match (Raft §5.3)."),
        CommitNotFollowed => ("did not follow the commit index of its leader",
            "A follower commits the entries that it shares with its leader, up to the leader's commit index \
             (Raft §5.3)."),
        SnapshotIgnored => ("did not install the snapshot of its leader",
            "A follower replaces its log by a snapshot that reaches further (Raft §7)."),
        HeartbeatsMissing => ("sent no heartbeats to a member",
            "A leader keeps sending heartbeats to every member, also to learners (Raft §5.2, §6)."),
        WrongPreviousTerm => ("sent entries with a wrong previous term",
            "AppendEntries names the term of the leader's entry before the new ones (Raft §5.3)."),
        CommitWithoutResponses => ("committed an entry before a quorum had acknowledged it",
            "A leader commits an entry only when a quorum of voters has acknowledged it (Raft §5.3)."),
        CommitWithheld => ("did not commit an entry that a quorum has acknowledged",
            "A leader commits an entry of its term once a quorum of voters stores it (Raft §5.3)."),

        ElectionWithoutPreVotes => ("started an election without enough pre-votes",
            "With PreVote, a node raises its term only after a quorum has granted its pre-vote \
             (thesis §9.6)."),
        TermFromPreVote => ("took its term from a pre-vote",
            "A pre-vote only asks about a term, and changes none (thesis §9.6)."),
        LeaderAbandoned => ("voted just after a message of its leader",
            "With CheckQuorum, a follower grants no vote within the shortest election timeout after a \
             message of its leader (thesis §4.2.3)."),
        NeedlessStepDown => ("stepped down without a reason",
            "Without CheckQuorum, a leader leads until it learns of a higher term (Raft §5.1)."),
        TransferToLaggingNode => ("handed over to a node that lacks entries",
            "A leader brings the log of its successor up to date before it sends TimeoutNow (thesis §3.10)."),
        ReadWithoutRound => ("served a read that no quorum had confirmed",
            "Without a lease, a read waits until a quorum has answered the leader again (thesis §6.4)."),
        _ => unreachable!("`headline.rs` words the other rules"),
    }
}

/// Returns "index 7 of term 2".
fn entry(LogEnd { term, index }: &LogEnd) -> String {
    format!("index {index} of term {term}")
}

const fn vote(is_pre_vote: bool) -> &'static str {
    if is_pre_vote { "pre-vote" } else { "vote" }
}

/// Returns "only nodes 0 and 2", or "no other node".
fn only(nodes: &[sim_core::ProcessId]) -> String {
    if nodes.is_empty() { "no other node".to_string() } else { format!("only {}", node_list(nodes)) }
}

impl Facts {
    /// Returns what is wrong. `node` names the node.
    #[rustfmt::skip]
    pub(super) fn conformance_sentence(&self, node: &str) -> String {
        match self {
            Self::TermIgnored { from, term, own, count, within } => format!(
                "{node} has received {count} messages with a higher term in {}, and now term {term} from \
                 node {from}, but is still in term {own}", duration(*within)),
            Self::VoteForOlderLog { to, term, claimed, own, is_pre_vote } => format!(
                "{node} received a request of node {to} for term {term} with a log up to {}, and granted \
                 its {}, although its own log reaches {}", entry(claimed), vote(*is_pre_vote), entry(own)),
            Self::VoteWithheld { from, term, count, is_pre_vote } => format!(
                "{node} has no leader, and has received {count} requests for new terms with logs that are up \
                 to date, but granted none; the last was for its {} in term {term}, from node {from}",
                vote(*is_pre_vote)),
            Self::ClaimedOtherLog { to, claimed, own } => format!(
                "{node} has a log up to {}, but told node {to} that it ends at {}",
                entry(own), entry(claimed)),
            Self::LeadsWithoutGrants { term, granted } => format!(
                "{node} had received a vote for term {term} from {}, and became leader", only(granted)),
            Self::VictoryIgnored { term, granted, count } => format!(
                "{node} has received the votes of a quorum in {count} elections, last from {} in term \
                 {term}, but campaigned again each time", node_list(granted)),
            Self::CandidateStays { leader, term } => format!(
                "{node} received a request from node {leader}, the leader of its term {term}, and answered \
                 it, but is still a candidate"),
            Self::EarlyElection { from, term, after, shortest, has_voted } => format!(
                "{node} {} node {from}, in term {term}, and started an election {} after that request had \
                 arrived; its shortest timeout is {}",
                if *has_voted { "voted for" } else { "accepted a request of its leader," },
                duration(*after), duration(*shortest)),
            Self::OldTermDelaysElection { from, term, own, count } => format!(
                "{node} is in term {own}, and has put off its election at {count} messages of older terms, \
                 last at one of term {term} from node {from}"),

            Self::LeaderUnanswered { leader, term, own, count, within } => format!(
                "{node} is in term {own}, and has received {count} requests from node {leader}, the leader \
                 of term {term}, in {}, but answered none", duration(*within)),
            Self::MatchingEntriesRefused { leader, term, end, count } => format!(
                "{node} received {count} requests from node {leader}, the leader of its term {term}, that \
                 continue its log, which ends at {}, and refused them all", entry(end)),
            Self::CommitNotFollowed { leader, announced, commit, count, within } => format!(
                "{node} has received {count} requests in {} that match its log and commit more of it, last \
                 from node {leader} up to index {announced}, but has committed only index {commit}",
                duration(*within)),
            Self::SnapshotIgnored { leader, index, last, count, within } => format!(
                "{node} has received {count} snapshots in {}, last from node {leader} up to index {index}, \
                 but its log still ends at index {last}", duration(*within)),
            Self::HeartbeatsMissing { to, term, within } => format!(
                "{node} leads term {term} and waits for no response from node {to}, but has sent that member \
                 nothing for {}", duration(*within)),
            Self::WrongPreviousTerm { to, index, claimed, own } => format!(
                "{node} has an entry of term {own} at index {index}, but told node {to} that it has term \
                 {claimed}"),
            Self::CommitWithoutResponses { index, acknowledged } => format!(
                "{node} had received an acknowledgement of index {index} from {}, and committed it",
                only(acknowledged)),
            Self::CommitWithheld { index, acknowledged, within } => format!(
                "{node} has received acknowledgements of its entry at index {index} from {} for {}, but has \
                 not committed it", node_list(acknowledged), duration(*within)),

            Self::ElectionWithoutPreVotes { term, granted } => format!(
                "{node} had received a pre-vote from {}, and started an election in term {term}",
                only(granted)),
            Self::TermFromPreVote { from, term } => format!(
                "{node} received term {term} only in a pre-vote message from node {from}, and took that \
                 term"),
            Self::LeaderAbandoned { leader, to, after, is_pre_vote } => format!(
                "{node} accepted a request of its leader, node {leader}, and granted its {} to node {to} \
                 only {} later", vote(*is_pre_vote), duration(*after)),
            Self::NeedlessStepDown { term } => format!(
                "{node} led term {term} and had received no higher term, but stepped down"),
            Self::TransferToLaggingNode { to, term, acknowledged, last } => format!(
                "{node} led term {term} with a log up to index {last}, and node {to} had acknowledged only \
                 index {acknowledged}; it sent TimeoutNow, and node {to} campaigned without those entries"),
            Self::ReadWithoutRound { read, heard } => format!(
                "{node} served read {read}, but had received messages from {} since the read arrived, and \
                 no quorum had confirmed the leader", only(heard)),
            _ => unreachable!("`sentence` words the other rules"),
        }
    }
}
