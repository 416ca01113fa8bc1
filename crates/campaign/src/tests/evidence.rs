//! Tests of the evidence that is collected from a failed run.

use super::engine::Fake;
use super::{RESTART, run, scenario};
use crate::failed_run;
use crate::results::EvidenceKind::{self, After, AfterAnywhere, ChangedSetting, Step};
use crate::results::FailedRun;
use seaworthy_failure::recordings::Recordings;
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;

fn described(scenario: &Scenario, has_bug: bool) -> FailedRun {
    failed_run(0, scenario, Limits::of(scenario), &run(scenario, 5), has_bug, &Recordings::default())
        .expect("the run repeats")
}

fn names(run: &FailedRun, kind: EvidenceKind) -> Vec<&str> {
    run.evidence.get(&kind).into_iter().flatten().map(|(name, _)| name.as_str()).collect()
}

/// Returns a scenario in which node 1 gives its vote before that is durable, after these steps.
fn early_vote(steps: &str) -> Scenario {
    let text = format!(
        r#"{{ "name": "early_vote", "nodes": 3, "mutation": "vote_not_persisted", "steps": [{steps}
            {{ "pause": 2 }}, {{ "campaign": 0 }}, {{ "sleep": "30ms" }}, {{ "crash": 0 }}] }}"#
    );
    Scenario::parse("early_vote.json", &text).expect("the scenario is valid")
}

#[test]
fn evidence_has_the_steps_before_the_violation_and_tells_its_node_from_the_others() {
    let run = described(&early_vote(r#"{ "reboot": 1 }, { "sleep": "20ms" },"#), false);
    assert_eq!(names(&run, After), ["restart"]);
    assert!(run.evidence[&After]["restart"] > run.evidence[&AfterAnywhere]["pause"]);
    assert!(names(&run, Step).contains(&"campaign") && !names(&run, Step).contains(&"crash"));
}

#[test]
fn an_option_is_mixed_only_if_some_nodes_have_it_and_others_do_not() {
    let mut scenario = early_vote(r#"{ "restart_with": { "nodes": 2, "raft": { "check_quorum": true } } },"#);
    scenario.raft.pre_vote = false;
    for (check_quorum, expected) in
        [(false, &["check_quorum", "mixed_check_quorum"][..]), (true, &["check_quorum"])]
    {
        scenario.raft.check_quorum = check_quorum;
        assert_eq!(names(&described(&scenario, false), EvidenceKind::Option), expected);
    }
}

#[test]
fn a_failure_needs_no_evidence_if_its_injected_bug_causes_it() {
    let injected = described(&early_vote(""), true);
    assert!(!injected.fails_without_bug && injected.evidence.is_empty());

    Fake::register("own-bug").switches().forgets = true;
    let own = described(&scenario("own-bug", RESTART), true);
    assert!(own.fails_without_bug && !own.evidence.is_empty());
}

#[test]
fn evidence_has_the_value_of_each_setting_and_marks_all_but_the_default() {
    Fake::register("settings").switches().forgets = true;
    for (chosen, option, changed) in [(None, "sync=on", &[][..]), (Some("off"), "sync=off", &["sync=off"])] {
        let mut scenario = scenario("settings", RESTART);
        scenario.program.settings.extend(chosen.map(|value| ("sync".into(), value.into())));
        let run = described(&scenario, false);
        assert!(names(&run, EvidenceKind::Option).contains(&option), "{run:?}");
        assert_eq!(names(&run, ChangedSetting), changed);
    }
}
