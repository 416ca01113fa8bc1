//! Random scenarios with faults outside the fault model, on the correct node.

use crate::support::serious_warnings;
use proptest::prelude::*;
use seaworthy::{Outcome, Run, Scenario, Verdict};
use seaworthy_campaign::parallel::{Flow, in_order};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_outcome::{RunWarningKind, WarningSum};
use seaworthy_record::record::{Directive, Hash64, MessageFacts, Note, Record};
use seaworthy_record::violation::{RuleId, Violation};
use seaworthy_scenario::{CrashAt, KillAt, Nodes, Seed, Step, Target};
use sim_core::{Interest, Observer, RandomStream, RecordKind, Stamp};
use std::collections::BTreeMap;
use test_host::bulk;

/// Faults of node `N`; `M` is another node. At each semicolon, the steps of the scenario go on.
const FAULTS: [&str; 8] = [
    r#"{ "tick": { "nodes": M, "timer": "election" } }; { "isolate": M }; { "sleep": "1s" },
       { "change": { "to": "all", "changes": "-N" } };
       { "crash": N }, { "wipe": N }, { "restart": N }, "heal", { "cut": { "from": "all but [M, N]", "to": [M, N] } }"#,
    r#"{ "crash": N }; { "crash": N }, { "wipe": N }; { "restart": N }"#,
    r#"{ "lie_about_fsync": N }; { "reboot": N }"#,
    r#"{ "lie_about_fsync": N }; { "crash": N }; { "lie_about_fsync": { "nodes": N, "on": false } }, { "restart": N }"#,
    r#"{ "misdirect_write": { "nodes": N, "file": "log", "at": 1000000 } },
       { "misdirect_write": { "nodes": N, "file": "tail", "at": 1000000 } }; { "reboot": N }"#,
    r#"{ "set_clock": { "nodes": N, "drift": "-30%" } }, { "isolate": N }; { "reboot": N }"#,
    r#"{ "crash": N }; { "change": { "to": "all", "changes": "-N" } }; { "crash": N }, { "wipe": N }, { "restart": N };
       { "change": { "to": "all", "changes": "learner +N" } }; { "change": { "to": "all", "changes": "+N" } }"#,
    r#"{ "crash": N }, { "wipe": N }; { "change": { "to": "all", "changes": "-N" } };
       { "change": { "to": "all", "changes": "+N" } }; { "restart": N }"#,
];

/// Draws a scenario as `fuzz` does, and adds up to three faults among its steps.
fn with_faults(seed: u64) -> Scenario {
    let mut scenario = draw(seed);
    let mut draws = RandomStream::new(seed, "waivers", 0);
    for _ in 0..draws.between(1, 3) {
        let node = draws.below(scenario.nodes.into());
        let count = u64::from(scenario.nodes);
        let fault = draws
            .pick(&FAULTS)
            .replace('N', &node.to_string())
            .replace('M', &((node + 1) % count).to_string());
        let mut at = draws.index(scenario.steps.len() + 1);
        for part in fault.split(';') {
            let pause = format!(r#"{{ "sleep": "{}ms" }}"#, draws.pick(&[1, 20, 400]));
            let steps: Vec<Step> =
                serde_json::from_str(&format!("[{pause}, {part}]")).expect("the steps are valid");
            // The steps between two pauses belong together.
            let count = steps.len();
            at += scenario.steps[at..].iter().take_while(|step| !matches!(step, Step::Sleep(_))).count();
            scenario.steps.splice(at..at, steps);
            at = (at + count + draws.index(3)).min(scenario.steps.len());
        }
    }
    scenario
}

/// Adds a backup of all nodes and a recovery to such a scenario.
fn with_recovery(seed: u64) -> Scenario {
    let mut scenario = with_faults(seed);
    let mut draws = RandomStream::new(seed, "recovery", 0);
    let recovery = draws.pick(&[
        r#"{ "crash": "all" }, { "restore": "all" }"#,
        r#"{ "crash": "all" }, { "wipe": "all" }, { "restore": "all" }"#,
        r#"{ "crash": 0 }, { "wipe": 0 }, { "restore": 0 }"#,
        r#"{ "force_new_cluster": 0 }"#,
    ]);

    let mut at = 0;
    for part in [r#"[{ "backup": "all" }]"#.to_string(), format!(r#"[{recovery}, {{ "restart": "all" }}]"#)] {
        at += draws.index(scenario.steps.len() + 1 - at);
        at += scenario.steps[at..].iter().take_while(|step| !matches!(step, Step::Sleep(_))).count();
        scenario.steps.splice(at..at, serde_json::from_str::<Vec<Step>>(&part).expect("the steps are valid"));
        at += 1;
    }
    scenario
}

/// Notices by itself, without the oracles, that two nodes have applied different entries at one index.
#[derive(Default)]
struct Applied {
    entries: BTreeMap<u64, (u64, Hash64)>,
    has_conflict: bool,
}

impl Observer<MessageFacts, Note> for Applied {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted])
    }

    fn observe(&mut self, _: Stamp, record: &Record) {
        if let Record::Noted { note: Note::Apply { index, term, command, .. }, .. } = record {
            self.has_conflict |=
                *self.entries.entry(*index).or_insert((*term, *command)) != (*term, *command);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_correct_node_is_never_accused_and_every_lost_entry_is_reported() {
    assert_fair(with_faults, bulk(1_000, 200_000), |outcome| outcome.verdict == Verdict::Passed);
}

#[test]
#[ignore = "slow"]
fn recoveries_among_faults_accuse_no_correct_node_and_hide_no_loss() {
    // The faults may leave no backup or no readable disk to recover from.
    let is_impossible = |found: &Violation| found.rule_id() == Some(RuleId::StepImpossible);
    assert_fair(with_recovery, bulk(1_000, 50_000), |outcome| outcome.violations.iter().all(is_impossible));
}

/// Turns most crashes of a scenario with faults into kills.
fn with_kills(seed: u64) -> Scenario {
    let stream = &mut RandomStream::new(seed, "kills", 0);
    let mut scenario = with_faults(seed);
    for step in &mut scenario.steps {
        if stream.one_in(4) {
            continue;
        }
        *step = match step.clone() {
            Step::Crash(crash) => Step::Kill(Nodes { nodes: crash.nodes }),
            Step::CrashAt(CrashAt { node, operation, when, site, .. }) => {
                Step::KillAt(KillAt { node, operation, when, site })
            }
            other => other,
        };
    }
    scenario
}

#[test]
#[ignore = "slow"]
fn kills_among_faults_accuse_no_correct_node_and_hide_no_loss() {
    assert_fair(with_kills, bulk(300, 50_000), |outcome| outcome.verdict == Verdict::Passed);
}

/// Asserts that every drawn run `is_right`, and has a warning if it has applied conflicting entries.
#[expect(clippy::print_stdout, reason = "`--nocapture` shows what the runs have covered")]
fn assert_fair(drawn: fn(u64) -> Scenario, runs: u64, is_right: impl Fn(&Outcome) -> bool) {
    let work = |index: u64| {
        let seed = run_seed(40, index);
        let mut applied = Applied::default();
        let outcome = Run::new(&drawn(seed)).seed(seed).limits(LIMITS).observer(&mut applied).run();
        Some((outcome.expect("no bug is named"), applied.has_conflict))
    };

    let mut warnings = WarningSum::default();
    let mut conflicts = 0;
    let mut wrong = Vec::new();
    in_order(runs, 2, work, |_, (outcome, has_conflict): (Outcome, bool)| {
        let says_so = serious_warnings(&outcome).first().is_some_and(|line| line.contains(" was lost, "));
        if !is_right(&outcome) || (has_conflict && !says_so) {
            let file = format!("{}/waivers-{:x}.json", env!("CARGO_TARGET_TMPDIR"), outcome.seed);
            std::fs::write(&file, drawn(outcome.seed).seeded(Seed(outcome.seed)).to_text())
                .expect("the directory exists");
            wrong.push(format!(
                "{file}: {:?}",
                outcome.violation().map(|found| (found.property, &found.what))
            ));
        }
        conflicts += u64::from(has_conflict);
        warnings.add(&outcome);
        Flow::Continue
    });

    println!("{conflicts} runs applied conflicting entries; {warnings:?}");
    assert!(wrong.is_empty(), "{} runs: {:#?}", wrong.len(), &wrong[..wrong.len().min(40)]);
    assert!(
        conflicts > 0 && warnings.runs(RunWarningKind::LostWrite) > 0 && warnings.causes().len() >= 4,
        "the faults are too mild"
    );
}

/// Returns what a user learns from a run.
fn result(scenario: &Scenario, seed: u64) -> impl PartialEq + core::fmt::Debug + use<> {
    let outcome = Run::new(scenario).seed(seed).limits(LIMITS).run().expect("this build has the bug");
    let broken: Vec<_> =
        outcome.violations.iter().chain(outcome.tolerated()).map(|found| found.signature()).collect();
    (outcome.verdict, broken, outcome.waived(), outcome.lost_entry(), outcome.refusals(), outcome.at)
}

/// Replaces each `reboot` by a `crash` and a `restart`.
fn spelled_out(steps: &[Step]) -> Vec<Step> {
    let spell = |step: &Step| match step {
        Step::Reboot(nodes) if matches!(nodes.nodes, Target::Node(_) | Target::List(_) | Target::All) => {
            vec![
                Step::Crash(seaworthy_scenario::Crash::of(nodes.nodes.clone())),
                Step::Restart(nodes.clone()),
            ]
        }
        step => vec![step.clone()],
    };
    steps.iter().flat_map(spell).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: bulk(150, 20_000),
        rng_seed: proptest::test_runner::RngSeed::Fixed(40),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn reboot_gives_the_same_result_as_crash_and_restart(seed: u64, all_at: Option<prop::sample::Index>) {
        let mut scenario = with_faults(seed);
        if let Some(at) = all_at {
            scenario.steps.insert(at.index(scenario.steps.len()), Step::from_json(r#"{ "reboot": "all" }"#).unwrap());
        }
        let long = Scenario { steps: spelled_out(&scenario.steps), ..scenario.clone() };
        prop_assert_eq!(result(&scenario, seed), result(&long, seed));
    }

    /// `provoke` draws both forms, and executes them without the checks that follow a step of the scenario.
    #[test]
    #[ignore = "slow"]
    fn crashes_through_provoke_accuse_no_node_whose_disk_lied(seed: u64) {
        let provoke = r#"{ "provoke": { "with": ["crash", "heal"], "length": 6 } }"#;
        let scenario = crate::support::scenario(&format!(
            r#""workload": {{ "clients": 1, "operations": 20 }}, "steps": [{{ "lie_about_fsync": "all" }}, LED, {provoke}]"#
        ));
        let mut records = Vec::new();
        let outcome = Run::new(&scenario).seed(seed).limits(LIMITS).observer(&mut records).run().unwrap();
        let has_lost =
            records.iter().any(|(_, record)| matches!(record, Record::Crashed { synced_lost: 1.., .. }));
        // The chain may have removed the node.
        let is_replaced = records
            .iter()
            .any(|(_, record)| matches!(Directive::of(record), Some(Directive::Replaced { .. })));
        let result = (outcome.verdict, is_replaced || !outcome.waived().is_empty());
        prop_assert_eq!(result, (Verdict::Passed, has_lost), "{:?}", outcome.violations);
    }
}
