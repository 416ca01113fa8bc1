//! Tests of what the search draws for a whole program.

use crate::{Strategy, draw_for};
use seaworthy_node::{Declaration, Feature, Program, Setting, TimeoutRange};
use seaworthy_scenario::{End, Keep, Scenario, Step};
use sim_core::Span;
use std::collections::BTreeSet;

fn declaration(timing: Option<(u64, TimeoutRange)>, features: &[Feature]) -> Declaration {
    let mut program = Program::default();
    program.settings = vec![Setting { name: "mode".into(), values: vec!["a".into(), "b".into()] }];
    program.timing = timing;
    Declaration::new("some", "1").with_features(features.iter().copied()).with_program(program)
}

#[test]
#[ignore = "slow"]
fn scenarios_for_a_program_are_valid_and_reproducible_and_vary_its_settings() {
    let node = declaration(None, Feature::ALL);
    let mut stalling = 0;
    let mut set = 0;
    for seed in 0..200 {
        let scenario = draw_for(Strategy::Portfolio, seed, &node);
        assert_eq!(scenario, draw_for(Strategy::Portfolio, seed, &node));
        let read = Scenario::parse("drawn.json", &scenario.to_json());
        assert_eq!(read.unwrap_or_else(|error| panic!("{seed}: {}", error.render(false, 100))), scenario);
        stalling += u32::from(matches!(scenario.steps[0], Step::StallRandomly(_)));
        set += scenario.program.settings.len();
    }
    assert!((120..180).contains(&stalling) && (70..130).contains(&set), "{stalling} and {set} of 200");
}

#[test]
#[ignore = "slow"]
fn a_program_gets_the_faults_that_it_has_to_survive() {
    let steps = [
        "propose",
        "crash",
        "crash_at",
        "kill",
        "kill_at",
        "pause",
        "campaign",
        "cut",
        "fail_write",
        "isolate",
    ];
    let drawn = |declare: fn(&mut Program)| {
        let mut program = Program::default();
        declare(&mut program);
        let node = Declaration::new("some", "1").with_program(program);
        let text = |seed| {
            let mut scenario = draw_for(Strategy::Portfolio, seed, &node);
            // This option has the name of a step.
            scenario.storage.crash = Keep::Lose;
            scenario.storage.nodes.clear();
            scenario.to_json().replace("\"crash\": \"lose\"", "")
        };
        let all: String = (0..100).map(text).collect();
        let texts = steps.map(|step| (step, format!("\"{step}\":"))).into_iter();
        let texts = texts.chain([("torn", "\"torn\": true".into()), ("clients", "\"workload\"".into())]);
        texts.filter(|(_, text)| all.contains(text)).map(|(step, _)| step).collect::<Vec<_>>().join(" ")
    };

    assert_eq!(drawn(|_| ()), "propose crash crash_at pause campaign cut fail_write isolate torn clients");
    assert_eq!(
        drawn(|it| it.has_files = true),
        "propose crash crash_at kill kill_at pause campaign cut fail_write isolate torn clients"
    );
    assert_eq!(drawn(|it| it.has_course_faults = true), "propose crash crash_at isolate clients");
    assert_eq!(
        drawn(|it| {
            it.has_course_faults = true;
            it.lacks_persistence = true;
        }),
        "propose isolate clients"
    );
    assert_eq!(
        drawn(|it| {
            it.lacks_commands = true;
            it.lacks_persistence = true;
        }),
        "pause campaign cut isolate torn"
    );
}

#[test]
fn the_length_of_a_run_follows_the_timing_of_the_program() {
    let node = declaration(
        Some((1_000_000_000, TimeoutRange { min_ns: 5_000_000_000, max_ns: 9_000_000_000 })),
        &[],
    );
    for seed in 0..20 {
        let scenario = draw_for(Strategy::Dense, seed, &node);
        let sleeps = scenario.steps.iter().filter_map(|step| match step {
            Step::Sleep(seaworthy_scenario::Sleep::For(span)) => Some(*span),
            _ => None,
        });
        assert!(sleeps.fold(Span::ZERO, Span::plus) >= Span::from_secs(50));
    }
}

#[test]
#[ignore = "slow"]
fn a_program_gets_every_strategy_that_suits_it() {
    let drawn = |node: Declaration| {
        let strategy = |seed| Strategy::of_scenario(&draw_for(Strategy::Portfolio, seed, &node));
        let all: BTreeSet<Strategy> = (0..600).filter_map(strategy).collect();
        all.into_iter().map(Strategy::name).collect::<Vec<_>>().join(" ")
    };
    let mut lab = Program::default();
    lab.has_course_faults = true;

    let usual = "swarm priority race aimed splice";
    assert_eq!(
        drawn(declaration(None, Feature::ALL)),
        format!("{usual} reactive sizes operations crashes dense backlog")
    );
    assert_eq!(drawn(declaration(None, &[])), format!("{usual} reactive crashes dense backlog"));
    assert_eq!(drawn(Declaration::new("lab", "1").with_program(lab)), format!("{usual} dense backlog"));
}

#[test]
fn only_the_operations_and_drills_that_a_program_declares_are_drawn() {
    let mut program = Program::default();
    program.operations = vec!["compact".into()];
    program.drills = vec!["rejoin".into()];
    let node = Declaration::new("some", "1").with_program(program);

    let mut drawn = BTreeSet::new();
    for scenario in (0..200).map(|seed| draw_for(Strategy::Portfolio, seed, &node)) {
        assert_eq!(scenario.check(), Ok(()));
        drawn.extend(scenario.steps.iter().filter_map(|step| match step {
            Step::Administer(administer) => Some(administer.operation.to_string()),
            _ => None,
        }));
        if let End::Live(live) = &scenario.end {
            drawn.extend(live.drills.iter().map(ToString::to_string));
        }
    }
    assert_eq!(Vec::from_iter(drawn), ["compact", "rejoin"]);
}

#[test]
#[ignore = "slow"]
fn some_calm_runs_of_a_program_end_with_repeated_transfers() {
    let drawn = |strategy, node: &Declaration| {
        let ends_so = |scenario: &Scenario| match scenario.steps.last() {
            Some(Step::If(last)) => {
                let steps = Scenario { steps: last.then.clone(), ..Scenario::new("last", 5) }.to_json();
                steps.matches("\"transfer\":").count() >= 2 && steps.matches("\"isolate\":").count() == 2
            }
            _ => false,
        };
        (0..400).map(|seed| draw_for(strategy, seed, node)).filter(ends_so).collect::<Vec<_>>()
    };
    let program = declaration(None, Feature::ALL);
    let other = Declaration::new("some", "1").with_features(Feature::ALL.iter().copied());

    let calm = drawn(Strategy::Crashes, &program);
    assert!((45..90).contains(&calm.len()), "{} of 400", calm.len());
    assert!(drawn(Strategy::Swarm, &program).is_empty() && drawn(Strategy::Crashes, &other).is_empty());
    for scenario in calm {
        assert!(scenario.program.call_timeout > Some(scenario.raft.election_timeout.0.times(7)));
        assert!(!scenario.steps.iter().any(|step| matches!(step, Step::StallRandomly(_))));
    }
}

#[test]
fn a_node_that_is_no_program_keeps_the_scenario_of_its_strategy() {
    let node = Declaration::new("some", "1");
    for seed in 0..20 {
        let mut drawn = crate::draw_by(Strategy::Dense, seed);
        seaworthy_runner::adapt(&mut drawn, &node);
        assert_eq!(draw_for(Strategy::Dense, seed, &node), drawn);
    }
}
