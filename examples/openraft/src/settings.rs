//! The settings of a node, what it declares, and openraft's configuration for it.

use crate::choices::{self, chosen};
use openraft::{Config, SnapshotPolicy, StepDownPolicy};
use seaworthy::node::{Convention, Declaration, Difference, Feature, Start};

/// The version that `Cargo.toml` pins.
const VERSION: &str = "0.10.0-alpha.37";

pub(crate) const NANOS_PER_MILLI: u64 = 1_000_000;

/// The drills that openraft passes with every value of the settings.
const DRILLS: &[&str] = &["requests", "rejoin", "idle", "transfer", "remove_leader"];

/// What the name of a node decides.
#[derive(Clone, Copy)]
pub(crate) struct Settings {
    /// Whether `enable_tick` is always on.
    pub(crate) ticks: bool,
    /// Whether `enable_leader_restore` is always on.
    pub(crate) restores_leader: bool,
    /// Whether the adapter avoids the findings.
    pub(crate) is_guarded: bool,
}

pub(crate) fn declaration(name: &str) -> Declaration {
    choices::declare(Declaration::new(name, VERSION))
        .with_conventions([Convention::LateAnswers])
        .with_drills(DRILLS.iter().copied())
        .with_features([
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::Transfer,
            Feature::Reads,
            Feature::FollowerReads,
            Feature::LeaseReads,
            Feature::ConfigurationChanges,
            Feature::JointConsensus,
            Feature::ExplicitJoint,
            Feature::Learners,
            Feature::LeadAfterRemoval,
            Feature::Snapshots,
            Feature::Refill,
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
pub(crate) fn config(settings: Settings, start: &Start) -> Config {
    let options = &start.options;
    let is_on = |name: &str| start.settings[name] == "on";
    let millis = |nanos: u64| nanos.div_ceil(NANOS_PER_MILLI);
    let election_timeout_min = millis(options.election_timeout_ns.0).max(2);
    let election_timeout_max = millis(options.election_timeout_ns.1).max(election_timeout_min + 1);

    let heartbeat_interval = millis(options.heartbeat_ns).min(election_timeout_min - 1);
    let short = heartbeat_interval.min(election_timeout_min.saturating_sub(2 * heartbeat_interval) / 2);

    let config = Config {
        heartbeat_interval,
        heartbeat_min_interval: Some(chosen(start, "heartbeat_min_interval", &[0, short])),
        election_timeout_min,
        election_timeout_max,
        enable_tick: settings.ticks || is_on("enable_tick"),
        enable_leader_restore: Some(settings.restores_leader || is_on("enable_leader_restore")),
        enable_pre_vote: Some(options.pre_vote),
        // A pause must outlast the lease and the timeout of a follower, whose own may be longer.
        quorum_loss_probe_interval: options
            .check_quorum
            .then_some(2 * (election_timeout_max + election_timeout_min)),
        removed_leader_step_down: if options.step_down_on_removal {
            StepDownPolicy::After(chosen(start, "removed_leader_step_down", &[0, election_timeout_min / 4]))
        } else {
            StepDownPolicy::Never
        },
        max_payload_entries: options.entries_per_append_max.into(),
        max_in_snapshot_log_to_keep: options.snapshot_keep,
        ..tuning(start)
    };
    config.validate().expect("the options are rounded to what openraft accepts")
}

/// Returns the fields that depend on no option of the scenario.
fn tuning(start: &Start) -> Config {
    let is_on = |name: &str| Some(start.settings[name] == "on");
    let optional = |name: &str| start.settings[name].parse().ok();
    let number = |name: &str| optional(name).expect("the values are numbers");
    let usual = Config::default();
    let backoffs = [&usual.backoff, "1ms 2ms 3ms ...50ms", "2ms 4ms 8ms ...100ms", &usual.backoff];

    Config {
        install_snapshot_timeout: number("install_snapshot_timeout"),
        replication_lag_threshold: number("replication_lag_threshold"),
        purge_batch_size: number("purge_batch_size"),
        api_batch_capacity: number("api_batch_capacity"),
        api_batch_linger_ms: number("api_batch_linger_ms"),
        max_append_entries: optional("max_append_entries"),
        api_channel_size: optional("api_channel_size"),
        state_machine_channel_size: optional("state_machine_channel_size"),
        broadcast_submitted_on_append: is_on("broadcast_submitted_on_append"),
        reset_backoff_on_transfer_leader: is_on("reset_backoff_on_transfer_leader"),
        allow_log_reversion: is_on("allow_log_reversion"),
        snapshot_policy: optional("snapshot_policy")
            .map_or(SnapshotPolicy::Never, SnapshotPolicy::LogsSinceLast),
        backoff: chosen(start, "backoff", &backoffs).into(),
        ..usual
    }
}
