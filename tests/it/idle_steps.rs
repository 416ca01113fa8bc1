//! A step that does nothing gets a line in every report, and fails the run with `--check-steps`.
//! `always_idle.rs` has the steps that do nothing with any seed.

use crate::support::{directory_with, play, printed, scenario};
use seaworthy::Run;
use seaworthy_outcome::{RunWarningKind, WarningSum};

/// Returns the idle steps of a passing run, in which node 0 leads before these steps. Two runs must agree.
#[track_caller]
fn idle_with(fields: &str, steps: &str) -> Vec<String> {
    let scenario =
        scenario(&format!(r#"{fields} "steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }}, {steps}]"#));
    let outcome = play(&scenario);
    assert_eq!(outcome.violation(), None, "{steps}");
    assert_eq!(outcome.idle_steps(), play(&scenario).idle_steps());
    outcome.idle_steps().iter().map(ToString::to_string).collect()
}

#[track_caller]
fn idle(steps: &str) -> Vec<String> {
    idle_with("", steps)
}

const NONE: [&str; 0] = [];
const CHANGE_PENDING: &str = "`change` was refused by node 0: another change is in progress; to wait for it, \
                              write { \"sleep\": \"1s\" } before this step";
const BRIEF_PAUSES: &str = r#""may_do_nothing": ["pause"],"#;
const WRITE: &str = r#"{ "propose": "x" }, { "sleep": "100ms" }"#;

#[test]
fn a_fault_that_waits_for_an_operation_or_a_message_must_get_one() {
    let cases = [
        ("kill_at", r#"{ "node": 1, "operation": "next" }"#, WRITE),
        ("crash_at", r#"{ "node": 1, "operation": "next" }"#, WRITE),
        ("fail_write", r#"{ "nodes": 1, "what": "append" }"#, WRITE),
        ("fail_write", r#"{ "nodes": 1, "what": "fsync" }"#, WRITE),
        ("fail_read", "1", r#"{ "reboot": 1 }"#),
        ("fill_disk", "1", WRITE),
        ("misdirect_write", r#"{ "nodes": 1, "file": "log", "at": 0 }"#, WRITE),
        ("drop_after", r#"{ "from": 0, "count": 1 }"#, WRITE),
        ("redirect", r#"{ "from": 0, "to": 1, "reaches": 2 }"#, WRITE),
        ("pin", r#"{ "message": { "from": 0, "to": 1, "kind": "AppendEntries", "drop": true } }"#, WRITE),
        ("pin", r#"{ "election_timeout": { "node": 1, "delays": ["200ms"] } }"#, r#"{ "reboot": 1 }"#),
    ];

    for (verb, value, occasion) in cases {
        let step = format!(r#"{WRITE}, {{ "{verb}": {value} }}"#);
        // What the liveness check writes and sends comes too late.
        assert_eq!(idle(&step), [format!("`{verb}` never fired")], "{step}");
        assert_eq!(idle(&format!("{step}, {occasion}")), NONE, "{step}");
    }
}

#[test]
fn a_fault_that_is_replaced_does_not_fire_with_its_successor() {
    let steps = [
        r#"{ "crash_at": { "node": 1, "operation": "next" } }"#,
        r#"{ "fail_write": { "nodes": 1, "what": "fsync" } }"#,
    ];
    for step in steps {
        assert_eq!(idle(&format!("{step}, {step}, {WRITE}")).len(), 1, "{step}");
    }
}

#[test]
fn a_waiting_fault_fires_only_on_its_node_and_until_a_step_ends_it() {
    let crash_at = r#"{ "crash_at": { "node": 1, "operation": "next" } }"#;
    let drop_after = r#"{ "drop_after": { "from": 0, "count": 1 } }"#;
    let pin = r#"{ "pin": { "message": { "from": 0, "to": 1, "kind": "AppendEntries", "with_entries": true,
        "drop": true } } }"#;
    let timeout = r#"{ "pin": { "election_timeout": { "node": 1, "delays": ["200ms"] } } }"#;
    let misdirect = |file| format!(r#"{{ "misdirect_write": {{ "nodes": 1, "file": "{file}", "at": 0 }} }}"#);
    let write_after = |step: &str| format!("{step}, {WRITE}");
    let on_another_node = |step: &str| write_after(&step.replacen('1', "2", 1));

    for (step, then, count) in [
        (crash_at, r#"{ "crash": 1 }"#.to_string(), 1),
        (crash_at, on_another_node(crash_at), 0),
        (crash_at, format!(r#"{{ "isolate": 1 }}, {}"#, on_another_node(crash_at)), 1),
        (crash_at, write_after(r#"{ "fail_read": 1 }"#) + r#", { "restart": 1 }"#, 0),
        (&misdirect("log"), write_after(&misdirect("tail")), 0),
        (&misdirect("log"), write_after(&misdirect("log")), 1),
        (drop_after, write_after(drop_after), 1),
        (drop_after, write_after(r#"{ "drop_after": { "from": 1, "count": 0 } }"#), 0),
        (pin, r#"{ "sleep": "100ms" }"#.to_string(), 1),
        (pin, WRITE.to_string(), 0),
        (pin, write_after(r#""unpin""#), 1),
        (timeout, r#"{ "reboot": 2 }"#.to_string(), 1),
    ] {
        let lines = idle(&format!("{WRITE}, {step}, {then}"));
        assert_eq!(lines.len(), count, "{step}, {then}: {lines:?}");
    }
}

#[test]
fn a_request_that_its_node_ignores_has_no_effect() {
    let cases = [
        ("campaign", "0", "1"),
        ("forget_leader", "0", "1"),
        ("report_unreachable", r#"{ "at": 1, "of": 2 }"#, r#"{ "at": 0, "of": 2 }"#),
        ("snapshot", "1", "2"),
        ("compact", "2", "1"),
    ];

    for (verb, ignored, taken) in cases {
        let with = |value| {
            let steps = format!(r#"{WRITE}, {{ "snapshot": 1 }}, {{ "{verb}": {value} }}"#);
            idle_with(r#""raft": { "snapshot_keep": 10 },"#, &steps)
        };
        assert_eq!(with(ignored), [format!("`{verb}` had no effect")]);
        assert_eq!(with(taken), NONE, "{verb}");
    }
}

/// Lasting faults, each with a step that ends it.
const LASTING: [(&str, &str); 14] = [
    (r#"{ "isolate": "leader" }"#, r#""heal""#),
    (r#"{ "isolate": "follower 0" }"#, r#"{ "reconnect": "all" }"#),
    (r#"{ "cut": { "from": 0, "to": 1 } }"#, r#"{ "join": { "from": 0, "to": 1 } }"#),
    (r#"{ "partition": [[0], [1, 2]] }"#, r#"{ "partition": [[0, 1, 2]] }"#),
    (r#"{ "clog": { "from": 0, "to": 1, "for": "1s" } }"#, r#""heal""#),
    (r#"{ "pause": 1 }"#, r#"{ "resume": "all" }"#),
    (r#"{ "pause": 1 }"#, r#"{ "reboot": 1 }"#),
    (
        r#"{ "set_link": { "from": 0, "to": 1, "loss": "50%" } }"#,
        r#"{ "set_link": { "from": 0, "to": 1, "loss": "0%" } }"#,
    ),
    (
        r#"{ "slow_disk": { "nodes": 1, "write": { "constant": "50ms" } } }"#,
        r#"{ "slow_disk": { "nodes": 1, "write": { "constant": "1ms" } } }"#,
    ),
    (
        r#"{ "set_clock": { "nodes": 1, "drift": "1%" } }"#,
        r#"{ "set_clock": { "nodes": 1, "drift": "0%" } }"#,
    ),
    (r#"{ "hold": { "from": 0, "to": 1 } }"#, r#"{ "release": { "from": 0, "to": 1 } }"#),
    (r#"{ "hold_writes": 1 }"#, r#"{ "release_writes": 1 }"#),
    (r#"{ "hold_timers": 1 }"#, r#"{ "release_timers": 1 }"#),
    (r#"{ "hold_applies": 1 }"#, r#"{ "release_applies": 1 }"#),
];

#[test]
fn a_lasting_fault_needs_time() {
    let at_once = r#"{ "until": "single_leader" }"#;
    for (fault, end) in LASTING {
        let verb = fault.split('"').nth(1).unwrap();
        let expected = [format!("`{verb}` lasted no time: wait after it, for example with `sleep`")];
        assert_eq!(idle(&format!("{fault}, {end}, {WRITE}")), expected, "{fault}");
        assert_eq!(idle(fault), expected, "the liveness check heals {fault}");
        assert_eq!(idle(&format!(r#"{fault}, {{ "sleep": "1ms" }}, {end}"#)), NONE, "{fault}");
        assert_eq!(idle(&format!(r#"{fault}, {{ "sleep": "1ms" }}"#)), NONE, "{fault}");
    }
    assert_eq!(idle(&format!(r#"{{ "isolate": 1 }}, {at_once}, "heal""#)).len(), 1);
}

#[test]
fn a_restart_that_matches_no_node_offers_crashed_if_a_node_is_down() {
    assert_eq!(
        idle(r#"{ "crash": [1, 2] }, { "restart": "followers" }"#),
        [r#"`restart` is about `followers`, which matched no node: "crashed" names those that are down"#]
    );
    assert_eq!(idle(r#"{ "crash": [1, 2] }, { "restart": "crashed" }"#), NONE);
    assert_eq!(
        idle(r#"{ "restart": "crashed" }"#),
        ["`restart` had no effect: it starts only nodes that are down, unlike `reboot`"]
    );
}

#[test]
fn a_crash_and_a_hold_for_the_next_step_need_no_time() {
    for steps in [
        r#"{ "crash": 1 }, { "restart": 1 }"#,
        r#"{ "crash": 1 }"#,
        r#"{ "kill": 1 }"#,
        r#"{ "shutdown": 1 }"#,
        r#"{ "set_clock": { "nodes": 1, "step": "1ms" } }"#,
        r#"{ "hold_writes": 0 }, { "propose": "x" }, { "crash": 0 }"#,
        r#"{ "hold": 0 }, { "propose": "x" }, { "release": 0 }"#,
        // The second step keeps the loss.
        r#"{ "set_link": { "from": 0, "to": 1, "loss": "9%" } },
           { "set_link": { "from": 0, "to": 1, "duplicate": "9%" } }, { "sleep": "1ms" }"#,
    ] {
        assert_eq!(idle(steps), NONE, "{steps}");
    }
}

#[test]
fn a_setting_has_an_effect_only_the_first_time() {
    let steps = [
        r#"{ "set_link": { "from": 0, "to": 1, "loss": "1%" } }"#,
        r#"{ "slow_disk": { "nodes": 1, "write": { "constant": "7ms" } } }"#,
        r#"{ "set_crash_mode": { "nodes": 1, "keep": "any" } }"#,
        r#"{ "lie_about_fsync": 1 }"#,
        r#""stop_clients""#,
        r#""unpin""#,
    ];
    let fields = r#""workload": { "clients": 1 },
        "pins": [{ "message": { "from": 1, "to": 2, "kind": "RequestVote", "drop": true } }],"#;

    for step in steps {
        let step = format!(r#"{step}, {{ "sleep": "1ms" }}"#);
        assert_eq!(idle_with(fields, &step), NONE, "{step}");
        assert_eq!(idle_with(fields, &format!("{step}, {step}")).len(), 1, "{step}");
    }
}

#[test]
fn a_request_to_a_paused_node_counts_by_its_later_answer() {
    let then = |node: u16, verb: &str| {
        idle_with(
            BRIEF_PAUSES,
            &format!(
                r#"{{ "pause": {node} }}, {{ "propose": {{ "to": {node}, "command": "x" }} }}, {{ "{verb}": {node} }}"#
            ),
        )
    };

    assert_eq!(then(0, "resume"), NONE);
    assert_eq!(then(1, "resume"), ["`propose` was refused by node 1: it does not lead"]);
    assert_eq!(then(0, "crash"), ["`propose` got no answer from node 0"]);
}

#[test]
fn a_transfer_from_a_paused_node_counts_by_its_later_answer() {
    let from = |node: u16, rest: &str| {
        idle_with(
            BRIEF_PAUSES,
            &format!(r#"{{ "pause": {node} }}, {{ "transfer": {{ "from": {node}, "to": 2 }} }}, {rest}"#),
        )
    };

    assert_eq!(from(0, r#"{ "resume": 0 }"#), NONE);
    assert_eq!(from(1, r#"{ "resume": 1 }"#), ["`transfer` was refused by node 1: it does not lead"]);
    assert_eq!(from(0, r#"{ "crash": 0 }"#), ["`transfer` got no answer from node 0"]);

    let later = r#"{ "resume": 0 }, { "sleep": "100ms" }, { "propose": { "to": 0, "command": "x" } }"#;
    assert_eq!(from(0, later), ["`propose` was refused by node 0: it does not lead"]);
}

#[test]
fn a_late_refusal_counts_unless_another_node_takes_that_round() {
    let round = r#"{ "pause": 0 }, { "propose": { "to": 0, "command": "x" } }, { "resume": 0 }, { "sleep": "50ms" },
        { "elect": 1 }, { "sleep": "50ms" }"#;
    let twice = idle_with(BRIEF_PAUSES, &format!(r#"{{ "repeat": {{ "times": 2, "steps": [{round}] }} }}"#));
    assert_eq!(twice, ["`propose` was refused by node 0: it does not lead"]);

    let to = |node: u16| format!(r#"{{ "bind": {{ "name": "n", "to": {node} }} }}"#);
    let overlapping = format!(
        r#"{{ "pause": [0, 1] }}, {}, {{ "repeat": {{ "times": 2, "steps": [
        {{ "propose": {{ "to": "n", "command": "x" }} }}, {}] }} }}, {{ "resume": 1 }}, {{ "resume": 0 }}"#,
        to(1),
        to(0)
    );
    assert_eq!(idle_with(BRIEF_PAUSES, &overlapping), ["`propose` was refused by node 1: it does not lead"]);

    let to_all = r#"{ "propose": { "to": "all", "command": "x" } }"#;
    assert_eq!(idle_with(BRIEF_PAUSES, &format!(r#"{{ "pause": 1 }}, {to_all}, {{ "resume": 1 }}"#)), NONE);
    assert_eq!(
        idle_with(
            BRIEF_PAUSES,
            &format!(r#"{{ "pause": [0, 1] }}, {to_all}, {{ "resume": 1 }}, {{ "resume": 0 }}"#)
        ),
        NONE
    );
}

#[test]
#[ignore = "slow"]
fn each_request_to_a_paused_node_gets_its_own_answer() {
    let lines = |fields: &str, steps: &str| {
        let steps = format!(r#"[{{ "elect": 0 }}, {WRITE}, {steps}, {{ "sleep": "100ms" }}]"#);
        let idle = play(&scenario(&format!(r#"{BRIEF_PAUSES} {fields} "steps": {steps}"#))).idle_steps();
        Vec::from_iter(idle.iter().map(|it| format!("{} {it}", it.step)))
    };
    let requests = [
        r#"{ "change": { "to": 0, "changes": "-2" } }"#,
        r#"{ "change": { "to": 0, "changes": "+0" } }"#,
        r#"{ "propose": { "to": 0, "command": "y", "count": 3 } }"#,
        r#"{ "transfer": { "from": 0, "to": 1 } }"#,
        r#"{ "transfer": { "from": 0, "to": 2 } }"#,
    ];

    let mut refusals = 0;
    for order in 0..125 {
        let steps = [order / 25, order / 5 % 5, order % 5].map(|it| requests[it]).join(", ");
        let at_once = lines("", &format!(r#"{{ "sleep": "1ms" }}, {steps}"#));
        assert_eq!(
            lines("", &format!(r#"{{ "pause": 0 }}, {steps}, {{ "resume": 0 }}"#)),
            at_once,
            "{steps}"
        );
        refusals += at_once.len();
    }
    assert!(refusals > 50, "{refusals}");

    let [change, ..] = requests;
    let busy = format!(r#"{{ "pause": 0 }}, {{ "sleep": "40ms" }}, {change}, {change}, {{ "resume": 0 }}"#);
    assert_eq!(
        lines(r#""workload": { "clients": 4, "operations": 200 },"#, &busy),
        [format!("steps[6] {CHANGE_PENDING}")]
    );
}

#[test]
fn a_call_is_served_while_the_run_waits_for_another() {
    let first = r#"{ "call": { "op": { "get": "k" }, "wait": false } }"#;
    let second = r#"{ "call": { "op": { "get": "k" }, "wait": false, "expect": "not_found" } }"#;
    assert_eq!(idle(&format!("{first}, {second}")), NONE);
}

#[test]
fn one_refused_request_counts_but_one_round_without_effect_does_not() {
    let twice = |step| idle(&format!(r#"{WRITE}, {{ "repeat": {{ "times": 2, "steps": [{step}] }} }}"#));
    assert_eq!(twice(r#"{ "crash": 1 }"#), NONE);
    assert_eq!(twice(r#"{ "resume": 1 }"#), ["`resume` had no effect"]);
    assert_eq!(twice(r#"{ "change": "-2" }"#), [CHANGE_PENDING]);

    let many = r#"{ "propose": { "command": "x", "count": 9, "bytes": 50 } }"#;
    let found = idle_with(r#""raft": { "uncommitted_bytes": 100 },"#, many);
    assert_eq!(found, ["`propose` was refused by node 0: too much is uncommitted"]);
    assert_eq!(idle(r#"{ "propose": { "to": "all", "command": "x" } }"#), NONE);
}

#[test]
fn a_scenario_can_expect_a_refusal_or_allow_it() {
    let cases = [
        ("propose", r#""to": 1, "command": "x""#, "refused"),
        ("change", r#""to": 1, "changes": "-2""#, "not_leader"),
        ("transfer", r#""from": 1, "to": 2"#, "refused"),
        ("read", r#""at": 1, "kind": "read_index""#, "refused"),
        ("call", r#""op": { "get": "k" }, "within": "1us""#, "timeout"),
        ("call", r#""op": { "get": "k" }, "within": "1us", "wait": false"#, "timeout"),
        ("call", r#""op": { "get": "k" }, "kind": "local""#, "not_found"),
    ];

    for (verb, fields, answer) in cases {
        let step = format!(r#"{{ "{verb}": {{ {fields} }} }}"#);
        assert_eq!(idle(&step).len(), 1, "{step}");
        assert_eq!(idle_with(r#""may_do_nothing": ["heal"],"#, &step).len(), 1, "{step}");
        assert_eq!(idle_with(&format!(r#""may_do_nothing": ["{verb}"],"#), &step), NONE);
        assert_eq!(idle(&format!(r#"{{ "{verb}": {{ {fields}, "expect": "{answer}" }} }}"#)), NONE, "{step}");
    }
}

#[test]
fn a_predicate_about_nothing_is_named() {
    let proposals = r#"{ "propose": "lost" }, { "propose": { "command": "n", "count": 2 } },
        { "repeat": { "times": 2, "steps": [{ "propose": "r{round}" }] } }"#;
    let asserting = |that: &str| idle(&format!(r#"{proposals}, {{ "assert": {that} }}"#));

    for known in ["lost", "n2", "r2"] {
        assert_eq!(asserting(&format!(r#"{{ "not_committed": "{known}" }}"#)), NONE);
    }
    for unknown in ["lots", "n", "n3", "r", "r3"] {
        let expected = [format!("`assert` names {unknown:?}, which no step proposes")];
        assert_eq!(asserting(&format!(r#"{{ "not_committed": "{unknown}" }}"#)), expected);
        assert_eq!(
            asserting(&format!(r#"{{ "not": {{ "committed": {{ "command": "{unknown}" }} }} }}"#)),
            expected
        );
    }

    let no_node = asserting(r#"{ "committed": { "command": "lost", "among": "crashed" } }"#);
    assert_eq!(no_node, ["`assert` is about `crashed`, which matched no node"]);
    let early = idle(r#"{ "assert": { "not_committed": "x" } }, { "propose": "x" }"#);
    assert_eq!(early, [r#"`assert` names "x", which was not proposed before"#]);

    let fields = r#""workload": { "clients": 1 }, "may_do_nothing": ["assert"],"#;
    let key = idle_with(fields, r#"{ "assert": { "value": { "of": 0, "key": "k", "absent": true } } }"#);
    assert_eq!(key, [r#"`assert` names the key "k", which no call uses"#]);
}

#[test]
fn a_replacement_that_may_fail_says_what_it_has_not_done() {
    let by_voter = r#"{ "replace": { "node": 1, "with": 2, "may_fail": true } }"#;
    let expected = ["`replace` did not add node 2: it is a voter already", "`replace` had no effect"];
    assert_eq!(idle(&format!("{by_voter}, {by_voter}")), expected);

    let within =
        |span| idle(&format!(r#"{{ "replace": {{ "node": 1, "within": "{span}", "may_fail": true }} }}"#));
    assert_eq!(within("1ms"), ["`replace` gave up before its end"]);
    assert_eq!(within("5s"), NONE);
}

#[test]
fn stop_says_what_it_leaves_out() {
    for nodes in ["leader", "node 1", "all"] {
        let found = idle(&format!(r#"{{ "stop": "{nodes}" }}"#));
        assert_eq!(found, ["`stop` ends the run and stops no node: use `shutdown` or `crash`"]);
    }
    assert_eq!(idle(r#"{ "stop": "enough" }, { "crash": 1 }"#), ["`crash` never runs: it follows a `stop`"]);
    assert_eq!(idle(r#"{ "repeat": { "times": 2, "steps": ["stop"] } }, { "crash": 1 }"#).len(), 1);

    let scenario = scenario(r#""steps": [{ "stop": "enough" }]"#);
    let warning = "the `stop` at steps[0] ended the run: no later step or liveness check ran".to_string();
    assert!(play(&scenario).sentences(RunWarningKind::Stopped).contains(&warning));
}

#[test]
fn the_sums_of_runs_do_not_depend_on_their_order() {
    let scenario =
        scenario(r#""steps": [{ "elect": 0 }, { "propose": { "to": "random", "command": "x" } }]"#);
    let outcomes: Vec<_> = (0..12).map(|seed| Run::new(&scenario).seed(seed).run().unwrap()).collect();
    let mut forward = WarningSum::default();
    let mut backward = WarningSum::default();
    for (first, last) in outcomes.iter().zip(outcomes.iter().rev()) {
        forward.add(first);
        backward.add(last);
    }

    let refused = outcomes.iter().filter(|outcome| !outcome.idle_steps().is_empty()).count();
    assert!((2..12).contains(&refused));
    assert!(forward.lines(Some(&scenario), 12)[0].share.contains(&format!("({refused} of 12 runs")));
    assert_eq!(forward.kinds().next(), Some(RunWarningKind::IdleStep));
    assert_eq!(forward, backward);
}

const REFUSED: &str = r#"{ "name": "refused", "nodes": 4, "members": { "voters": [0, 1, 2] }, "steps": [
    { "elect": 0 },
    { "change": "+3" },
    { "sleep": "100ms" }] }"#;

#[test]
#[ignore = "slow"]
fn every_report_has_the_line_and_the_switch_fails_each_run() {
    const LINE: &str = "a.json:3: steps[1] `change` was refused by node 0";
    let directory = directory_with("idle_reports", &[("a.json", REFUSED), ("b.json", REFUSED)]);
    let commands = [
        "run a.json --html a.html --trace a.ndjson --junit a.xml",
        "run a.json --quiet",
        "run a.json --format json",
        "run a.json b.json",
        "run a.json --seeds 0..3",
        "run a.json --seeds 0..3 --format json",
        "replay 1 --scenario a.json",
    ];

    for command in commands {
        let failure = printed(&directory, &format!("{command} --check-steps"), 1);
        assert!(failure.contains("was refused by node 0") && failure.contains(" --check-steps"), "{failure}");
        let report = printed(&directory, command, (!command.starts_with("replay")).into());
        assert!(report.contains(LINE), "{command}: {report}");
    }
    for file in ["a.html", "a.xml"] {
        assert!(std::fs::read_to_string(directory.join(file)).unwrap().contains(LINE), "{file}");
    }

    assert!(printed(&directory, "explain a.json", 3).contains(LINE));
    assert!(printed(&directory, "show a.ndjson", 0).contains(LINE));
    assert!(printed(&directory, "run a.json", 1).contains("steps[1] is refused by node 0"));
}
