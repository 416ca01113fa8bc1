//! Draws whole scenarios and their parts for property tests.

use crate::fuzz::{Strategy as Drawing, Timeline, draw_by, step_of};
use crate::kv::{Mix, ReadMix, Workload};
use crate::scenario::{CountOf, If, Predicate, Propose, RaftOptions, Scenario, Seed, Step, Target};
use crate::strategy::{Disturbance, HORIZON, fault_plan, seeds};
use crate::testing::case::TestCase;
use proptest::collection::vec;
use proptest::prelude::*;
use sim_core::{Digest, Span};

/// A command, its time and its receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// When it is proposed.
    pub at: Span,
    /// The receiving node. `None` means the leader at that time, if there is one.
    pub to: Option<u16>,
    /// The command.
    pub command: String,
}

/// Draws up to eight proposals within `horizon`, most of them to the leader.
/// The commands are `c1`, `c2`, … and differ.
pub fn proposals(nodes: u16, horizon: Span) -> impl Strategy<Value = Vec<Proposal>> {
    proposals_of(Just(String::new()), nodes, horizon).prop_map(|drawn| {
        let numbered = (1..).zip(drawn);
        numbered.map(|(number, drawn)| Proposal { command: format!("c{number}"), ..drawn }).collect()
    })
}

/// Draws up to eight proposals with your own commands. A command may have at most 1,000 bytes.
pub fn proposals_of(
    commands: impl Strategy<Value = String>,
    nodes: u16,
    horizon: Span,
) -> impl Strategy<Value = Vec<Proposal>> {
    proposals_up_to(8, commands, nodes, horizon)
}

fn proposals_up_to(
    count: usize,
    commands: impl Strategy<Value = String>,
    nodes: u16,
    horizon: Span,
) -> impl Strategy<Value = Vec<Proposal>> {
    let one = (0..=horizon.nanos() / 1_000_000, prop::option::weighted(0.25, 0..nodes), commands);
    vec(one.prop_map(|(at, to, command)| Proposal { at: Span::from_millis(at), to, command }), 0..=count)
}

/// Draws one to four clients with up to twelve operations each on up to three keys.
/// All reads are linearizable.
pub fn workload() -> impl Strategy<Value = Workload> {
    let mix = (0u32..5, 1u32..5, 0u32..5, 0u32..5, 0u32..2);
    let reads = (1u32..4, 0u32..3, 0u32..2, 0u32..2);
    let think = (0u64..40, 0u64..160);
    (1u16..=4, 1u32..=12, 1u32..=3, mix, reads, think, 40u64..300, 0u64..2_000).prop_map(
        |(clients, operations, keys, mix, reads, (least, more), timeout, retry_time)| Workload {
            clients,
            operations,
            keys,
            mix: Mix { get: mix.0, put: mix.1, cas: mix.2, append: mix.3, delete: mix.4, put_empty: 0 },
            reads: ReadMix { log: reads.0, read_index: reads.1, lease: reads.2, follower: reads.3, local: 0 },
            think: (Span::from_millis(least), Span::from_millis(least + more)),
            timeout: Span::from_millis(timeout),
            give_up: Span::from_millis(timeout + retry_time),
            ..Workload::default()
        },
    )
}

/// Draws Raft options. Switches the extensions of the basic algorithm on or off: PreVote, CheckQuorum, lease
/// reads, no-op entries after elections, forwarded proposals and snapshots.
pub fn raft_options() -> impl Strategy<Value = RaftOptions> {
    let switches = (any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>());
    let snapshots = (prop::option::of(2u64..12), 0u64..3);
    (switches, snapshots).prop_map(
        |((noop_on_election, pre_vote, check_quorum, leases, forward_proposals), (after, keep))| {
            RaftOptions {
                noop_on_election,
                pre_vote,
                check_quorum,
                lease_reads: check_quorum && leases,
                forward_proposals,
                snapshot_after: after,
                snapshot_keep: keep,
                ..RaftOptions::default()
            }
        },
    )
}

/// Returns a scenario with these disturbances and proposals, which ends with a liveness check. Its seed is a
/// digest of them, so that each case has other timeouts and latencies.
#[must_use]
pub fn scenario_of(
    nodes: u16,
    disturbances: &[Disturbance],
    proposals: &[Proposal],
    horizon: Span,
) -> Scenario {
    let mut timeline = Timeline::default();
    for disturbance in disturbances {
        if let Some(step) = step_of(&disturbance.fault) {
            timeline.at(disturbance.at, step);
        }
        if let Some(step) = disturbance.undo.as_ref().and_then(step_of) {
            timeline.at(disturbance.at.plus(disturbance.lasting), step);
        }
    }
    for Proposal { at, to, command } in proposals {
        let to = to.map_or(Target::Leader, Target::node);
        let leads = CountOf { of: Target::Leader, at_least: Some(1), at_most: None, equals: None };
        let then = vec![Step::Propose(Propose { to, ..Propose::to_leader(command.as_str()) })];
        timeline.at(*at, Step::If(If { that: Predicate::Count(leads), then, otherwise: Vec::new() }));
    }
    let mut scenario = Scenario::new("property", nodes);
    scenario.steps = timeline.steps(horizon);

    let mut digest = Digest::new();
    digest.text(&serde_json::to_string(&scenario.steps).expect("steps are JSON"));
    scenario.seeded(Seed(digest.value()))
}

/// Draws whole scenarios for `check`, with their seeds: three to five nodes with random options, two seconds
/// of disturbances and proposals, perhaps clients, and a liveness check. proptest does not shrink them,
/// because `check` does.
pub fn scenario() -> impl Strategy<Value = Scenario> {
    whole(|nodes| proposals(nodes, HORIZON)).prop_map(abbreviated).no_shrink()
}

fn abbreviated(mut scenario: Scenario) -> Scenario {
    TestCase { abbreviates_scenario: true, ..TestCase::default() }.attach_to(&mut scenario);
    scenario
}

/// Draws the same with up to 100 commands of yours, for tests of properties that the simulator does not know.
/// proptest removes disturbances, proposals and clients as long as your test fails.
pub fn shrinking_scenario(
    commands: impl Strategy<Value = String> + Clone,
) -> impl Strategy<Value = Scenario> {
    let scenarios = whole(move |nodes| proposals_up_to(100, commands.clone(), nodes, HORIZON));
    (seeds(), scenarios).prop_map(|(seed, mut scenario)| {
        TestCase { drawn_from: Some(seed), ..TestCase::default() }.attach_to(&mut scenario);
        scenario
    })
}

fn whole<P: Strategy<Value = Vec<Proposal>>>(
    proposals: impl Fn(u16) -> P,
) -> impl Strategy<Value = Scenario> {
    (3u16..=5).prop_flat_map(move |nodes| {
        let events = (fault_plan(nodes, HORIZON), proposals(nodes));
        let cluster = (raft_options(), prop::option::of(workload()), any::<u64>().no_shrink());
        (events, cluster).prop_map(move |((faults, proposals), (raft, workload, seed))| {
            let mut scenario = scenario_of(nodes, &faults, &proposals, HORIZON).seeded(Seed(seed));
            scenario.raft = raft;
            scenario.workload = workload;
            scenario
        })
    })
}

/// Draws the scenarios of `seaworthy fuzz`, from the portfolio or from one strategy: all faults and options,
/// with 1 to 7 nodes. proptest does not shrink them, because `check` does.
pub fn drawn(by: Drawing) -> impl Strategy<Value = Scenario> {
    any::<u64>().no_shrink().prop_map(move |seed| abbreviated(draw_by(by, seed).seeded(Seed(seed))))
}
