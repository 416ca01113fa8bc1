//! The settings of a node, what it declares, and openraft's configuration for it.

use openraft::{Config, SnapshotPolicy, StepDownPolicy};
use seaworthy::node::{Declaration, Difference, Feature, Options};

/// The version that `Cargo.toml` pins.
const VERSION: &str = "0.10.0-alpha.37";

pub(crate) const NANOS_PER_MILLI: u64 = 1_000_000;

#[derive(Clone, Copy)]
pub(crate) struct Settings {
    /// Whether openraft's own ticks start elections and heartbeats, instead of the host's timers.
    pub(crate) ticks: bool,
    /// Whether a leader that restarts leads again without an election.
    pub(crate) restores_leader: bool,
}

pub(crate) fn declaration(name: &str) -> Declaration {
    Declaration::new(name, VERSION)
        .with_features([
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::Transfer,
            Feature::Reads,
            Feature::LeaseReads,
            Feature::ConfigurationChanges,
            Feature::JointConsensus,
            Feature::ExplicitJoint,
            Feature::Learners,
            Feature::LeadAfterRemoval,
            Feature::Snapshots,
            Feature::EntriesPerAppend,
        ])
        .with_differences([
            Difference::AlwaysNoop,
            Difference::LateSends,
            Difference::InheritedCommitIndex,
            Difference::SlowStart,
            Difference::StickyLeader,
            Difference::PausesWithoutQuorum,
        ])
}

/// Translates the options of a scenario. openraft needs heartbeat < shortest timeout < longest timeout, in
/// whole milliseconds.
pub(crate) fn config(settings: Settings, options: &Options) -> Config {
    let millis = |nanos: u64| nanos.div_ceil(NANOS_PER_MILLI);
    let election_timeout_min = millis(options.election_timeout_ns.0).max(2);
    let election_timeout_max = millis(options.election_timeout_ns.1).max(election_timeout_min + 1);

    let config = Config {
        heartbeat_interval: millis(options.heartbeat_ns).min(election_timeout_min - 1),
        election_timeout_min,
        election_timeout_max,
        enable_tick: settings.ticks,
        enable_leader_restore: Some(settings.restores_leader),
        enable_pre_vote: Some(options.pre_vote),
        quorum_loss_probe_interval: options.check_quorum.then_some(2 * election_timeout_max),
        removed_leader_step_down: if options.step_down_on_removal {
            StepDownPolicy::After(0)
        } else {
            StepDownPolicy::Never
        },
        max_payload_entries: options.entries_per_append_max.into(),
        // The host decides when to take a snapshot.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: options.snapshot_keep,
        // Scenarios wipe disks.
        allow_log_reversion: Some(true),
        ..Config::default()
    };
    config.validate().expect("the options are rounded to what openraft accepts")
}
