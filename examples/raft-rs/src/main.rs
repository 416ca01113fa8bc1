//! Seaworthy's command line with TiKV's `raft` crate in every node.

mod choices;
mod context;
mod convert;
mod messages;
mod node;
mod store;
mod timers;

use node::{OPERATIONS, RaftRs, Settings};
use seaworthy::node::{Convention, Declaration, Difference, Feature, Implementation};

/// The drills that the crate passes with every value of the settings.
const DRILLS: [&str; 5] = ["requests", "rejoin", "catch_up", "transfer", "failed_transfer"];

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
        ])
        .with_conventions(settings.blocks.then_some(Convention::BlockingStorage))
        .with_operations(OPERATIONS)
        .with_drills(DRILLS);
    Implementation::new::<RaftRs>(choices::declare(declaration), settings)
}

fn main() -> std::process::ExitCode {
    seaworthy::main([
        implementation("raft-rs", Settings { is_guarded: true, blocks: false }),
        implementation("raft-rs-unguarded", Settings { is_guarded: false, blocks: false }),
        implementation("raft-rs-blocking", Settings { is_guarded: true, blocks: true }),
    ])
}
