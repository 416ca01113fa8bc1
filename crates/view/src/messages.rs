//! Describes messages.

use crate::describe::Words;
use seaworthy_checker::record::{MessageFacts, Reply};
use std::fmt::Write as _;

impl Words {
    /// Describes a message.
    pub(super) fn facts(&self, facts: &MessageFacts) -> String {
        match *facts {
            MessageFacts::RequestVote { term, last_index, last_term, transfer } => {
                let suffix = if transfer { " by order" } else { "" };
                format!("RequestVote t{term} last {last_index}/{last_term}{suffix}")
            }
            MessageFacts::RequestVoteResponse { term, granted: true } => format!("grants vote t{term}"),
            MessageFacts::RequestVoteResponse { term, granted: false } => format!("refuses vote t{term}"),
            MessageFacts::AppendEntries { term, entries: 0, .. } if !self.full => {
                format!("heartbeat t{term}")
            }
            MessageFacts::AppendEntries { term, prev_index, prev_term, entries, commit } => {
                let mut text = format!("AppendEntries t{term} +{entries} after {prev_index}/{prev_term}");
                if self.full {
                    let _ = write!(text, " commit {commit}");
                }
                text
            }
            MessageFacts::AppendEntriesAccepted { term, match_index } => {
                format!("accepts {match_index} (t{term})")
            }
            MessageFacts::AppendEntriesRefused { term, prev_index, conflict_index, conflict_term } => {
                let mut text = format!("refuses {prev_index} (t{term})");
                if !self.full {
                    return text;
                }
                let _ = write!(text, ", conflict at {conflict_index}");
                if let Some(conflict) = conflict_term {
                    let _ = write!(text, "/{conflict}");
                }
                text
            }
            MessageFacts::PreVote { term, last_index, last_term } => {
                format!("PreVote t{term} last {last_index}/{last_term}")
            }
            MessageFacts::PreVoteResponse { term, granted: true } => format!("would vote t{term}"),
            MessageFacts::PreVoteResponse { term, granted: false } => format!("would not vote t{term}"),
            MessageFacts::InstallSnapshot { term, index, .. } if !self.full => {
                format!("InstallSnapshot {index} (t{term})")
            }
            MessageFacts::InstallSnapshot { term, index, offset, bytes, done } => {
                let last = if done { ", the last" } else { "" };
                format!("InstallSnapshot {index} (t{term}) bytes {offset} +{bytes}{last}")
            }
            MessageFacts::InstallSnapshotResponse { term, index, installed: true, .. } => {
                format!("has snapshot {index} (t{term})")
            }
            MessageFacts::InstallSnapshotResponse { term, index, received, installed: false } => {
                format!("has {received} bytes of snapshot {index} (t{term})")
            }
            MessageFacts::TimeoutNow { term } => format!("TimeoutNow t{term}"),
            MessageFacts::ReadIndex { term, read } => format!("ReadIndex for read {read} (t{term})"),
            MessageFacts::ReadIndexResponse { term, read, index: Some(index) } => {
                format!("read {read} must see {index} (t{term})")
            }
            MessageFacts::ReadIndexResponse { term, read, index: None } => {
                format!("refuses read {read} (t{term})")
            }
            MessageFacts::Forward { term, bytes } => format!("forwards {bytes} bytes (t{term})"),
            MessageFacts::ClientRequest { number, read } => {
                format!("{} {number}", if read { "read request" } else { "request" })
            }
            MessageFacts::ClientReply { number, reply } => format!("answers {number}: {}", replied(reply)),
        }
    }

    /// Describes a message as the object of "sends" or "receives".
    pub(super) fn object(&self, facts: &MessageFacts) -> String {
        match *facts {
            MessageFacts::RequestVoteResponse { term, granted: true } => format!("a vote (t{term})"),
            MessageFacts::RequestVoteResponse { term, granted: false } => {
                format!("a refusal to vote (t{term})")
            }
            MessageFacts::PreVoteResponse { term, granted: true } => format!("a pre-vote (t{term})"),
            MessageFacts::PreVoteResponse { term, granted: false } => {
                format!("a refusal to pre-vote (t{term})")
            }
            MessageFacts::AppendEntriesAccepted { term, match_index } => {
                format!("an acknowledgement up to {match_index} (t{term})")
            }
            MessageFacts::AppendEntriesRefused { term, prev_index, .. } => {
                format!("a rejection at {prev_index} (t{term})")
            }
            MessageFacts::InstallSnapshotResponse { term, index, received, installed } => {
                let part = if installed { String::new() } else { format!("{received} bytes of ") };
                format!("an acknowledgement of {part}snapshot {index} (t{term})")
            }
            MessageFacts::ReadIndexResponse { term, read, index: Some(index) } => {
                format!("index {index} for read {read} (t{term})")
            }
            MessageFacts::ReadIndexResponse { term, read, index: None } => {
                format!("a refusal of read {read} (t{term})")
            }
            MessageFacts::Forward { term, .. } => format!("a forwarded command (t{term})"),
            MessageFacts::ClientReply { number, reply } => format!("reply {number} ({})", replied(reply)),
            ref facts => self.facts(facts),
        }
    }

    /// Describes a message for its receiver. The folded form omits what the sender's entry says.
    pub(super) fn received(&self, facts: &MessageFacts) -> String {
        match *facts {
            MessageFacts::RequestVote { term, .. } if !self.full => format!("RequestVote t{term}"),
            MessageFacts::AppendEntries { term, entries, .. } if !self.full && entries > 0 => {
                format!("AppendEntries t{term} +{entries}")
            }
            ref facts => self.facts(facts),
        }
    }
}

fn replied(reply: Reply) -> String {
    match reply {
        Reply::Done(index) => format!("done at {index}"),
        Reply::NotLeader(Some(leader)) => format!("not the leader, maybe {leader}"),
        Reply::NotLeader(None) => "not the leader".to_string(),
        Reply::Unavailable => "unavailable".to_string(),
        Reply::SessionExpired => "session expired".to_string(),
    }
}
