//! Tests of the dense scenarios.

use crate::{Strategy, draw_for};
use seaworthy_node::{Declaration, Feature, Program, Setting, TimeoutRange};
use seaworthy_scenario::{Scenario, Step};
use sim_core::Span;

fn declaration(timing: Option<(u64, TimeoutRange)>, features: &[Feature]) -> Declaration {
    let mut program = Program::default();
    program.settings = vec![Setting { name: "mode".into(), values: vec!["a".into(), "b".into()] }];
    program.timing = timing;
    Declaration::new("some", "1").with_features(features.iter().copied()).with_program(program)
}

#[test]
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
    assert!((120..180).contains(&stalling) && (50..110).contains(&set), "{stalling} and {set} of 200");
}

#[test]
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
        let all: String = (0..100).map(|seed| draw_for(Strategy::Portfolio, seed, &node).to_json()).collect();
        // The options of the storage have a field `crash` too.
        let all = all.replace("\"crash\": \"lose\"", "").replace("\"crash\": \"prefix\"", "");
        let texts = steps.map(|step| (step, format!("\"{step}\":"))).into_iter();
        let texts = texts.chain([("torn", "\"torn\": true".into()), ("clients", "\"workload\"".into())]);
        texts.filter(|(_, text)| all.contains(text)).map(|(step, _)| step).collect::<Vec<_>>().join(" ")
    };

    assert_eq!(drawn(|_| ()), "propose crash crash_at pause campaign cut isolate clients");
    assert_eq!(
        drawn(|it| it.has_files = true),
        "propose crash crash_at kill kill_at pause campaign cut fail_write isolate torn clients"
    );
    assert_eq!(drawn(|it| it.has_course_faults = true), "propose crash crash_at isolate clients");
    assert_eq!(
        drawn(|it| (it.has_course_faults, it.lacks_persistence) = (true, true)),
        "propose isolate clients"
    );
    assert_eq!(
        drawn(|it| (it.lacks_commands, it.lacks_persistence) = (true, true)),
        "pause campaign cut isolate"
    );
}

#[test]
fn the_length_of_a_run_follows_the_timing_of_the_program() {
    let node = declaration(
        Some((1_000_000_000, TimeoutRange { min_ns: 5_000_000_000, max_ns: 9_000_000_000 })),
        &[],
    );
    for seed in 0..20 {
        let scenario = draw_for(Strategy::Portfolio, seed, &node);
        let sleeps = scenario.steps.iter().filter_map(|step| match step {
            Step::Sleep(seaworthy_scenario::Sleep::For(span)) => Some(*span),
            _ => None,
        });
        assert!(sleeps.fold(Span::ZERO, Span::plus) >= Span::from_secs(50));
    }
}

#[test]
fn a_node_that_is_only_costly_gets_these_scenarios_without_stalls_or_calls() {
    let node = Declaration::new("some", "1").with_abilities(|it| it.is_costly = true);
    for seed in 0..20 {
        let mut dense = super::draw(seed, None, &node);
        assert!(!dense.steps.iter().any(|step| matches!(step, Step::StallRandomly(_))));
        assert_eq!(dense.program.call_timeout, None);

        seaworthy_runner::adapt(&mut dense, &node);
        assert_eq!(draw_for(Strategy::Portfolio, seed, &node), dense);
    }
}

#[test]
fn a_request_is_repeated_once_it_has_timed_out() {
    let node = declaration(None, &[Feature::Transfer]);
    let has_retries = |seed: &u64| {
        let scenario = super::draw(*seed, None, &node);
        let mut now = 0;
        let mut transfers = Vec::new();
        for step in &scenario.steps {
            match step {
                Step::Sleep(seaworthy_scenario::Sleep::For(span)) => now += span.nanos(),
                Step::If(it) if matches!(it.then[0], Step::Transfer(_)) => transfers.push((now, step)),
                _ => {}
            }
        }

        let timeout = scenario.raft.election_timeout.0.nanos();
        let is_retry = |pair: &[(u64, &Step)]| {
            pair[0].1 == pair[1].1 && (timeout..=timeout * 3 / 2).contains(&(pair[1].0 - pair[0].0))
        };
        transfers.windows(3).any(|three| three.windows(2).all(is_retry))
    };
    assert!((0..200).filter(has_retries).count() >= 20);
}
