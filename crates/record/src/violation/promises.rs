//! The sentences about what a whole program has declared, and does not do.

use super::phrases::configuration_at;
use super::{Facts, duration};

impl Facts {
    /// Returns what is wrong. `node` names the program.
    #[rustfmt::skip]
    pub(super) fn promise_sentence(&self, node: &str) -> String {
        match self {
            Self::NonVoterLeads { term, index } =>
                format!("{node} leads term {term}, but is not a voter in {}", configuration_at(*index)),
            Self::CommitWithoutVoters { index, disks } =>
                format!("{node} committed index {index}, which is durable {}", disks.as_disks()),
            Self::RequestNeverEnds { request, within } => format!(
                "`{request}` had not returned on {node} {} after the cluster had recovered",
                duration(*within)),
            Self::LeadsWithoutQuorum { term, within } => format!(
                "{node} still leads term {term}, but has heard from no quorum of voters for {}",
                duration(*within)),
            Self::TooManyElections { count, max } =>
                format!("the healed cluster elected a leader {count} times; {max} times are allowed"),
            Self::VoterNeverCampaigns { within } => format!(
                "{node} is a voter and has heard from no leader or candidate for {}, but starts no election",
                duration(*within)),
            Self::NeedlessHeartbeats { term, to, is_removed } => format!(
                "{node} keeps sending heartbeats of term {term} to node {to}, although it {}",
                if *is_removed { "has removed that node" } else { "no longer leads that term" }),
            Self::ThreadOutlivesStop { function, within } => format!(
                "{node} still has a goroutine in {function}, {} after it was told to stop",
                duration(*within)),
            _ => unreachable!("`sentence` words the other rules"),
        }
    }
}
