//! Tests of the name and the event limit of a trial, and of the runs near it.

use super::engine::Fake;
use super::{IDLE, RESTART, run, scenario};
use seaworthy_checker::oracles::Judge;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::report::verdict_lines;
use seaworthy_outcome::Verdict;
use seaworthy_record::record::{Directive, NodeRules, Recognition, Record};
use seaworthy_record::violation::{Facts, Hindrance, Property, Violation};
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::{Origin, Scenario};
use sim_core::{Observer as _, ProcessId, Stamp, VirtualTime};

fn as_trial(name: &str, scenario: &Scenario) -> Scenario {
    Scenario { origin: Origin::Trial(name.to_string()).into(), ..scenario.clone() }
}

#[test]
fn a_nearby_run_and_its_capsule_do_not_take_the_name_of_a_trial() {
    Fake::register("derived").switches().forgets = true;
    let trial = as_trial("restart+limit:200000", &scenario("derived", RESTART));
    let outcome = run(&trial, 1);
    assert!(verdict_lines(&trial, &outcome)[0].contains("seed 0x1 --trial restart+limit:200000 "));

    let capsule = Capsule::of(&trial, &outcome, Limits::default()).unwrap().unwrap();
    let search = capsule.search_nearby(1).unwrap();
    let found = search.found.unwrap();
    let nearby = Capsule::of(&search.scenario.unwrap(), &found, Limits::default()).unwrap().unwrap();
    let read = Capsule::parse(&nearby.to_json()).unwrap().scenario;

    assert_eq!(*read.origin, Origin::Derived { trial_limit: Some(200_000) });
    let headline = &verdict_lines(&read, &found)[0];
    assert!(headline.contains("in a nearby run") && !headline.contains("seed"), "{headline}");
}

#[test]
fn only_the_limit_in_the_name_of_a_trial_leaves_it_without_a_verdict() {
    Fake::register("limited");
    let mut scenario = scenario("limited", IDLE);
    // The limit must fall into the `sleep`. Each later wait ends with its first event, and so never fails.
    let events = run(&scenario, 1).stats.events / 4;
    scenario.events_max = Some(events);
    let name = format!("restart+limit:{events}");

    for (trial, verdict) in [
        (as_trial(&name, &scenario), Verdict::NoVerdict),
        (as_trial(&name, &scenario).derived(), Verdict::NoVerdict),
        (as_trial("restart", &scenario), Verdict::Failed),
        (as_trial("restart+limit:200000", &scenario), Verdict::Failed),
    ] {
        assert_eq!(Run::new(&trial).seed(1).run_for_report().unwrap().verdict, verdict, "{:?}", trial.origin);
    }

    let error = Run::new(&as_trial(&name, &scenario)).seed(1).run().unwrap_err();
    assert!(error.message.contains(&format!("in the trial {name} with seed 0x1")), "{error}");
}

#[test]
fn the_limit_of_a_trial_does_not_hide_a_crash_during_bootstrap() {
    let stamp = Stamp { number: 1, at: VirtualTime::ZERO };
    let rules = NodeRules { program: Some(Recognition::opaque(Vec::new())), ..NodeRules::default() };
    let crash = Violation::new(Property::NoPanic, stamp, Some(ProcessId(0)), "SIGSEGV".to_string());

    for (hindrance, expected) in [(Hindrance::TrialLimit, None), (Hindrance::Node, Some(Hindrance::Node))] {
        let limit = Violation::of(Facts::NoVerdict { hindrance, what: String::new() }, stamp, None);
        let mut judge = Judge::new(3);
        for directive in [
            Directive::Rules(vec![rules.clone(); 3]),
            Directive::Found(crash.clone()),
            Directive::end(Some(limit)),
        ] {
            judge.observe(stamp, &Record::Declared { note: directive.into() });
        }
        assert_eq!(judge.verdict()[0].hindrance(), expected);
    }
}
