//! Seaworthy's command line with TiKV's `raft` crate in every node.

mod context;
mod convert;
mod messages;
mod node;
mod store;
mod timers;

use node::{RaftRs, Settings};
use seaworthy::node::{Declaration, Difference, Feature, Implementation};

fn implementation(name: &str, settings: Settings) -> Implementation {
    let declaration = Declaration::new(name, "0.7.0")
        .with_features([
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::Priority,
            Feature::Transfer,
            Feature::ReportUnreachable,
            Feature::ForwardProposals,
            Feature::Reads,
            Feature::FollowerReads,
            Feature::LeaseReads,
            Feature::ConfigurationChanges,
            Feature::JointConsensus,
            Feature::ExplicitJoint,
            Feature::Learners,
            Feature::Snapshots,
            Feature::BytesPerAppend,
            Feature::InFlightMessages,
            Feature::UncommittedBytes,
            Feature::SetTerm,
        ])
        .with_differences([
            Difference::ConfigurationOnApply,
            Difference::AlwaysNoop,
            Difference::LateSends,
            Difference::PanicsAfterDataLoss,
        ]);
    Implementation::new::<RaftRs>(declaration, settings)
}

fn main() -> std::process::ExitCode {
    seaworthy::main([
        implementation("raft-rs", Settings { is_guarded: true }),
        implementation("raft-rs-unguarded", Settings { is_guarded: false }),
    ])
}
