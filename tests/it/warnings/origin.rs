//! The origin of a scenario decides what a report leaves out, and its name does not.

use crate::support::{directory_with, printed, root, scenario};
use seaworthy::Run;
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::report;
use seaworthy_fuzz::{Strategy, draw_by};
use seaworthy_runner::Limits;
use seaworthy_scenario::{Origin, Scenario};

const IDLE: &str = "`restart` had no effect";

#[test]
#[ignore = "slow"]
fn a_written_scenario_with_the_name_of_a_drawn_or_shrunk_one_is_like_any_other() {
    for name in ["fuzz_race", "fuzz_portfolio", "shrunk_durability", "shrunk_expectation"] {
        let file = |last_step| {
            let steps = format!(
                r#""network": {{ "reorder_by": "5ms" }}, "steps": [{{ "restart": 0 }}, {last_step}]"#
            );
            Scenario { name: name.into(), ..scenario(&steps) }.to_text()
        };
        let files =
            [("a.json", file(r#"{ "sleep": "1ms" }"#)), ("b.json", file(r#"{ "assert": "single_leader" }"#))];
        let directory =
            directory_with("warnings/names", &files.each_ref().map(|(name, text)| (*name, &**text)));

        let report = printed(&directory, "run a.json --seeds 0..2", 1);
        assert!(report.starts_with(&format!("FAIL {name} on builtin")), "{report}");
        assert!(report.contains(IDLE) && report.contains("`network.reorder_by` has no effect"), "{report}");

        printed(&directory, "fuzz b.json --runs 1 --no-shrink --capsules found", 1);
        let capsule =
            std::fs::read_dir(directory.join("found")).unwrap().map(|entry| entry.unwrap().file_name());
        let capsule =
            capsule.map(|name| name.into_string().unwrap()).find(|name| name.ends_with(".json")).unwrap();
        for command in ["run b.json".to_string(), format!("replay found/{capsule}")] {
            let failure = printed(&directory, &command, 1);
            assert!(failure.contains(&format!("FAIL expectation  in {name}  seed")), "{failure}");
            assert!(failure.contains(IDLE), "{failure}");
        }
    }
}

#[test]
fn a_drawn_scenario_keeps_its_origin_under_another_name_and_loses_it_in_a_file() {
    let drawn = Scenario { name: "mine".into(), ..draw_by(Strategy::Race, 1) };
    assert_eq!(Strategy::of_scenario(&drawn), Some(Strategy::Race));
    let outcome = Run::new(&drawn).run().unwrap();
    assert!(report::text(&drawn, &outcome, "").starts_with("PASS a random scenario"));

    let read = Scenario::parse("drawn.json", &draw_by(Strategy::Race, 1).to_json()).unwrap();
    assert_eq!(*read.origin, Origin::Written);
    assert_eq!(Run::new(&read).run().unwrap().digest, outcome.digest);
}

#[test]
fn a_capsule_keeps_the_origins_of_its_scenarios() {
    let mut failing = scenario(r#""steps": [{ "assert": "single_leader" }]"#);
    failing.origin = Strategy::Dense.origin().into();
    let outcome = Run::new(&failing).run().unwrap();
    let capsule = Capsule::with_reproduction(&failing, &outcome, Limits::default()).unwrap().unwrap();

    for capsule in [Capsule::parse(&capsule.to_json()).unwrap(), capsule] {
        assert_eq!(Strategy::of_scenario(&capsule.scenario), Some(Strategy::Dense));
        assert_eq!(*capsule.reproduction.unwrap().scenario.origin, Origin::Shrunk);
    }
}

#[test]
fn an_old_capsule_has_the_origin_in_the_name_of_its_scenario() {
    let text =
        std::fs::read_to_string(root().join("tests/promises/stored/capsules/durable_vote_v7.json")).unwrap();
    let origin = |name| Capsule::parse(&text.replace("fuzz_aimed", name)).unwrap().scenario.origin.0;

    assert_eq!(origin("fuzz_aimed"), Strategy::Aimed.origin());
    assert_eq!(origin("shrunk_durable_vote"), Origin::Shrunk);
    assert_eq!(origin("fuzz_of_mine"), Origin::Written);
    assert_eq!(*Capsule::parse(&text).unwrap().reproduction.unwrap().scenario.origin, Origin::Shrunk);
}

#[test]
fn an_old_capsule_of_an_idle_step_still_fails_under_the_name_of_a_drawn_scenario() {
    let idle = scenario(r#""steps": [{ "restart": 0 }]"#);
    let failing = Scenario { name: "fuzz_race".into(), check_steps: true, ..idle };
    let outcome = Run::new(&failing).run().unwrap();
    let mut old = Capsule::of(&failing, &outcome, Limits::default()).unwrap().unwrap();
    old.origin = None;

    let read = Capsule::parse(&old.to_json()).unwrap();
    assert_eq!(read.replay_approximately().unwrap().answer, Answer::StillFails);
}
