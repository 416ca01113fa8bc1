//! Words the cause of a violation, for the rules whose facts show one.

use super::{Facts, Quorum, SecondLeader};
use sim_core::ProcessId;

impl Facts {
    /// Returns the cause, if it is known.
    pub(super) fn cause(&self) -> Option<String> {
        match self {
            Self::TwoLeaders { term, why: Some(why), .. } => Some(match why {
                SecondLeader::VotedTwice { voter, candidates: [first, second], restarted } => {
                    let when = if *restarted { " after a restart" } else { "" };
                    format!(
                        "node {voter} voted twice in term {term}: for node {first}, then for node \
                         {second}{when}"
                    )
                }
                SecondLeader::TooFewVotes(leaders) => {
                    let had = |(leader, votes): &(ProcessId, Quorum)| {
                        format!("in term {term}, node {leader} had {}", votes.as_votes())
                    };
                    leaders.iter().map(had).collect::<Vec<_>>().join("; ")
                }
            }),
            Self::NotLinearizable { applied, .. } | Self::Undecided { applied, .. } => {
                applied.as_ref().map(|why| format!("in the order of the log, {why}"))
            }
            _ => None,
        }
    }
}
