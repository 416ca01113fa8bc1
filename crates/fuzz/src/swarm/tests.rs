//! Tests that drawn scenarios are valid, cover everything, and pass on a correct node.

use super::*;
use crate::{LIMITS, Tally, run_seed, step_of};
use seaworthy_runner::Run;
use seaworthy_runner::build::disks::{crash_mode, quality};
use seaworthy_scenario::{
    ClockOptions, DiskOptions, LinkRule, NetworkOptions, RaftOptions, Step, StorageOptions, Target,
};
use serde::Serialize;
use sim_core::{Fault, ProcessId};
use std::collections::BTreeSet;

/// The scenarios on which coverage is measured.
fn four_hundred() -> impl Iterator<Item = Scenario> {
    (0..400).map(|index| draw(run_seed(1, index), None))
}

fn each_step(steps: &[Step], see: &mut impl FnMut(&Step)) {
    for step in steps {
        see(step);
        for block in step.blocks() {
            each_step(block, see);
        }
    }
}

/// Verbs that are never drawn, and why.
const NOT_DRAWN: [(&str, &[&str]); 11] = [
    ("adds something to a crash only for a program with files or sockets", &["kill", "kill_at"]),
    (
        "needs a whole program",
        &["stall", "stall_randomly", "release_threads", "administer", "await_service", "reset_connections"],
    ),
    ("belongs to the strategy `reactive`", &["provoke", "hold_pending"]),
    (
        "belongs to the strategy `operations`",
        &[
            "restart_with",
            "hand_over",
            "replace",
            "force_new_cluster",
            "redirect",
            "fail_read",
            "lose_file",
            "backup",
            "restore",
        ],
    ),
    (
        "checks or waits for something, which may not happen",
        &["until", "try_until", "assert", "always", "await_clients"],
    ),
    ("only names or describes something", &["pick", "mark", "note"]),
    ("only selects other steps, or ends the run", &["repeat", "choose", "stop"]),
    (
        "fails if there is nothing to do",
        &["deliver_one", "complete_write", "complete_apply", "send_snapshot"],
    ),
    ("is what workload clients do", &["call"]),
    ("combines others", &["reboot", "elect"]),
    ("removes all randomness", &["hold_timers", "release_timers"]),
];

#[test]
fn every_verb_is_drawn_except_those_that_make_no_sense() {
    let mut drawn = BTreeSet::new();
    for scenario in four_hundred() {
        each_step(&scenario.steps, &mut |step| {
            drawn.insert(step.verb());
        });
    }
    let left_out: BTreeSet<&str> = NOT_DRAWN.into_iter().flat_map(|(_, verbs)| verbs).copied().collect();
    let wanted: BTreeSet<&str> = Step::verbs().filter(|verb| !left_out.contains(verb)).collect();
    assert_eq!(drawn, wanted);
}

/// Returns the fields that differ from their defaults in any of the values, and all fields.
fn varied<T: Serialize>(drawn: &[T], usual: &T) -> (BTreeSet<String>, BTreeSet<String>) {
    let schema = include_str!("../../../../scenarios/scenario.schema.json");
    let schema: serde_json::Value = serde_json::from_str(schema).expect("the schema is JSON");
    let (_, name) = std::any::type_name::<T>().rsplit_once("::").expect("the type is in a module");
    let fields = schema["$defs"][name]["properties"].as_object().expect(name).keys().cloned();
    let value = |one: &T| serde_json::to_value(one).expect("options can be written");
    let usual = value(usual);
    let drawn: Vec<_> = drawn.iter().map(value).collect();
    // A preset only stands for other options, and a journal only rules out crashes that are drawn without it.
    let fields: BTreeSet<String> = fields.filter(|field| field != "preset" && field != "journal").collect();
    let differs = |field: &&String| drawn.iter().any(|one| one[*field] != usual[*field]);
    (fields.iter().filter(differs).cloned().collect(), fields.clone())
}

#[test]
fn every_option_is_drawn() {
    // Only `sizes` draws bandwidths.
    let scenarios: Vec<Scenario> =
        four_hundred().chain((0..100).map(|seed| crate::sizes::draw(seed, None))).collect();
    let each = || scenarios.iter();
    let own = |scenario: &Scenario, node| match scenario.node_options.get(&seaworthy_scenario::NodeKey(node))
    {
        Some(change) => scenario.raft.with(change),
        None => scenario.raft.clone(),
    };

    let raft: Vec<RaftOptions> =
        each().flat_map(|one| (0..one.nodes).map(move |node| own(one, node))).collect();
    let network: Vec<NetworkOptions> = each().map(|one| one.network.clone()).collect();
    let links: Vec<LinkRule> = network.iter().flat_map(|network| network.links.clone()).collect();
    let storage: Vec<StorageOptions> = each().map(|one| one.storage.clone()).collect();
    let disks: Vec<DiskOptions> =
        storage.iter().flat_map(|storage| storage.nodes.values().copied()).collect();
    let clocks: Vec<ClockOptions> = each().flat_map(|one| one.clocks.values().copied()).collect();

    let any_link = LinkRule::new(Target::All, Target::All);
    for (drawn, there) in [
        varied(&raft, &RaftOptions::default()),
        varied(&network, &NetworkOptions::default()),
        varied(&links, &any_link),
        varied(&storage, &StorageOptions::default()),
        varied(&disks, &DiskOptions::default()),
        varied(&clocks, &ClockOptions::default()),
    ] {
        assert_eq!(drawn, there);
    }
}

#[test]
fn every_kind_of_core_is_drawn() {
    let mut drawn = BTreeSet::new();
    for scenario in four_hundred() {
        match scenario.end {
            End::Live(Live { core: Core::All, .. }) => drawn.insert("all".to_string()),
            End::Live(Live { core: Core::Quorum(quorum), .. }) => {
                drawn.insert(format!("{:?}", quorum.connectivity))
            }
            End::Stop(_) => drawn.insert("stop".to_string()),
        };
    }
    let wanted = ["Bridge", "Chain", "Full", "OneWayExtras", "Ring", "all"];
    assert_eq!(drawn.iter().map(String::as_str).collect::<Vec<_>>(), wanted);
}

#[test]
#[ignore = "slow"]
fn slow_disks_return_to_the_settings_of_the_scenario() {
    let mut slowed = 0;
    let mut changed = 0;
    let mut as_others = 0;

    // Few scenarios have both a disk with its own settings and a change of its crash mode.
    for scenario in (0..2_000).map(|index| draw(run_seed(1, index), None)) {
        for node in 0..scenario.nodes {
            let own = scenario.storage.of(node);
            let process = ProcessId(node);
            let usual = step_of(&Fault::SetDisk { process, quality: Box::new(quality(&own)) });
            let keeps = step_of(&Fault::SetCrashMode { process, mode: crash_mode(&own) });
            let of = |verb| scenario.steps.iter().filter(move |step| step.verb() == verb);
            let is_of = |step: &&Step| match step {
                Step::SlowDisk(slow) => slow.nodes == Target::node(node),
                Step::SetCrashMode(set) => set.nodes == Target::node(node),
                _ => false,
            };

            // Two faults of a kind never overlap: every second one restores the settings.
            let slow: Vec<&Step> = of("slow_disk").filter(is_of).collect();
            for pair in slow.chunks(2) {
                assert_ne!(Some(pair[0]), usual.as_ref(), "nothing becomes slower");
                assert!(pair.len() < 2 || Some(pair[1]) == usual.as_ref(), "{:?} is not {usual:?}", pair[1]);
            }

            let modes: Vec<&Step> = of("set_crash_mode").filter(is_of).collect();
            let others = scenario.storage.of(u16::MAX);
            let others = step_of(&Fault::SetCrashMode { process, mode: crash_mode(&others) });
            let is_as_others = |step: &&&Step| Some(**step) == others.as_ref() && others != keeps;
            as_others += modes.iter().step_by(2).filter(is_as_others).count();
            for pair in modes.chunks(2).filter(|pair| pair.len() == 2) {
                assert_eq!(Some(pair[1]), keeps.as_ref());
            }
            slowed += slow.len();
            changed += modes.len();
        }
    }

    assert!(slowed > 50 && changed > 50, "{slowed} {changed}");
    assert!(as_others > 0, "one that differs may be made to keep what the others do");
}

#[test]
fn a_seed_draws_one_scenario() {
    for index in 0..200 {
        let seed = run_seed(7, index);
        assert_eq!(draw(seed, None), draw(seed, None));
        assert_ne!(draw(seed, None).steps, draw(seed + 1, None).steps);
    }
}

#[test]
#[ignore = "slow"]
fn a_drawn_scenario_can_be_saved_and_read() {
    for index in 0..400 {
        let scenario = draw(run_seed(1, index), None);
        let text = serde_json::to_string_pretty(&scenario).unwrap();
        let read = Scenario::parse("drawn.json", &text)
            .unwrap_or_else(|error| panic!("{}\n{text}", error.render(false, 100)));
        assert_eq!(read, scenario);
    }
}

#[test]
#[ignore = "slow"]
fn a_drawn_run_can_be_repeated() {
    for index in 0..100 {
        let seed = run_seed(2, index);
        let one = Run::new(&draw(seed, None)).seed(seed).limits(LIMITS).run().unwrap();
        assert_eq!(Run::new(&draw(seed, None)).seed(seed).limits(LIMITS).run().unwrap(), one);
    }
}

#[test]
#[ignore = "slow"]
fn everything_happens_in_enough_runs() {
    let mut tally = Tally::default();
    for index in 0..600 {
        let seed = run_seed(3, index);
        tally.add(&Run::new(&draw(seed, None)).seed(seed).limits(LIMITS).run().unwrap(), true);
    }
    let text = tally.text();
    // Some scenarios end before a commit is possible.
    assert!(tally.committed * 20 >= tally.runs * 17, "{text}");
    assert!(tally.elected_again * 2 >= tally.runs, "{text}");
    assert!(tally.used_clients * 3 >= tally.runs, "{text}");
    for rare in
        [tally.installed_snapshot, tally.changed_members, tally.lost_unsynced, tally.crashed_at_operation]
    {
        assert!(rare * 50 >= tally.runs, "{text}");
    }
    // One of three disks may be corrupted, and after a configuration change that can be one of two.
    let excused = tally.warnings.runs(seaworthy_outcome::RunWarningKind::LivenessSkipped);
    assert!(excused * 100 <= tally.runs, "{text}");
    let unseen: Vec<&String> =
        tally.disk_faults.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name).collect();
    assert!(unseen.is_empty(), "{unseen:?} never happened");
    let never: Vec<&String> =
        tally.judged.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name).collect();
    assert!(never.is_empty(), "{never:?} was never checked");
}
