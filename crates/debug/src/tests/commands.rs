//! Tests of the debugger through its commands.

use super::*;

/// Returns everything that the debugger can show.
fn inspect(debugger: &mut Debugger) -> Vec<String> {
    let inspect =
        ["where", "node 0", "disk 1", "log 2 99", "link 0 1", "timers", "queue 999", "why", "records"];
    inspect.iter().chain(&["list", "table", "state"]).map(|look| reply_to(debugger, look)).collect()
}

#[test]
fn stepping_back_restores_everything_that_was_shown() {
    let mut debugger = session(NESTED);
    for (from, count) in [(1, 1), (40, 7), (90, 300), (400, 33)] {
        reply_to(&mut debugger, "goto start");
        reply_to(&mut debugger, &format!("step {from}"));
        let here = inspect(&mut debugger);
        reply_to(&mut debugger, &format!("step {count}"));
        let there = inspect(&mut debugger);
        assert_ne!(here, there);
        reply_to(&mut debugger, &format!("back {count}"));
        assert_eq!(inspect(&mut debugger), here);
        reply_to(&mut debugger, &format!("step {count}"));
        assert_eq!(inspect(&mut debugger), there);
        // A session that goes there directly shows the same.
        let mut other = session(NESTED);
        reply_to(&mut other, &format!("step {}", from + count));
        assert_eq!(inspect(&mut other), there);
    }
}

#[test]
fn equal_commands_give_equal_answers_and_moves_can_be_undone() {
    let script = [
        "step",
        "step 5",
        "next 1",
        "next role",
        "why",
        "prev cause",
        "queue",
        "queue 100",
        "timers",
        "node 0",
        "disk 1",
        "log 0",
        "link 0 1",
        "break 0 commit 2",
        "continue",
        "lose",
        "runs",
        "diff",
        "list",
        "records",
        "table",
        "switch 0",
        "crash 2",
        "goto end",
        "prev role",
        "reverse",
        "back 3",
        "state",
        "breaks",
        "help",
    ];

    let mut one = session(NESTED);
    let mut other = session(NESTED);
    for line in script {
        let reply = one.execute(line);
        assert_eq!(reply, other.execute(line), "{line}");
        assert!(matches!(reply, Reply::Told(_)), "{line}: {reply:?}");
    }

    reply_to(&mut one, "goto 60");
    let here = reply_to(&mut one, "where");
    for (there, back) in [("step", "back"), ("step 7", "back 7"), ("back 3", "step 3")] {
        assert_ne!(reply_to(&mut one, there), here);
        assert_eq!(reply_to(&mut one, back), here);
    }

    // A search leaves the event at which it begins, also if that matches.
    for search in ["next role", "prev role"] {
        let first = reply_to(&mut one, search);
        assert_ne!(reply_to(&mut one, search), first, "{search}");
    }
}

#[test]
fn an_invalid_command_gives_a_short_error_and_changes_nothing() {
    let mut debugger = session(r#"{ "name": "small", "nodes": 2, "steps": [{ "sleep": "500ms" }] }"#);
    let here = reply_to(&mut debugger, "where");
    let long = "x".repeat(100_000);
    let lines = [
        "stpe",
        "step 0",
        "step -1",
        "step 99999999999999999999999",
        "goto",
        "goto nowhere",
        "goto 99999999999",
        "goto 1.5",
        "node",
        "node 2",
        "node 65536",
        "log x",
        "link 0",
        "link 0 0",
        "link 0 1 2",
        "break {",
        "break {\"role\": {}}",
        "break 9 leader",
        "break unknown leader",
        "break 0 commit x",
        "delete 1",
        "switch 1",
        "lose 0",
        "lose 1",
        "delay",
        "delay 5",
        "delay 5 soon",
        "do",
        "do do do",
        "do {\"crash\": 7}",
        "do {\"until\": \"single_leader\"}",
        "crash",
        "crash 9",
        "propose",
        "save",
        "diff",
        "\u{1b}[2J",
        "\0",
        "\u{202e}evil",
        long.as_str(),
        "{}",
        "queue 0",
        "list zero",
        "next 7",
        "next cause",
    ];

    for line in lines {
        let Reply::Refused(why) = debugger.execute(line) else { panic!("{line:?} is done") };
        let is_harmless = why.chars().all(|c| !c.is_control() && c != '\u{202e}');
        assert!(!why.is_empty() && why.len() < 1_000 && is_harmless, "{line:?}: {why:?}");
    }

    assert_eq!(reply_to(&mut debugger, "where"), here);
    assert_eq!(debugger.execute(" quit "), Reply::Quit);
}

/// Records that a step writes before time passes do not belong to the next event.
#[test]
fn all_records_of_an_event_have_the_same_time() {
    let called = r#"{ "name": "called", "nodes": 3, "steps": [
        { "always": { "that": { "up": 3 }, "during": "400ms" } }, { "transfer": { "from": "leader", "to": 1 } },
        { "call": { "op": { "put": { "key": "k", "value": "v" } } } }, { "hold": "all" },
        { "sleep": "1s" }, { "release": "all" }] }"#;
    for recording in drawn().chain([nested(), recording(Scenario::parse("called", called).unwrap(), 1)]) {
        for event in 0..recording.last() {
            let happened =
                recording.records(event).iter().filter(|(_, record)| !crate::recording::is_order(record));
            let times: Vec<_> = happened.map(|(stamp, _)| stamp.at).collect();
            assert!(
                times.iter().all(|at| *at == times[0]),
                "event {event} of {}: {times:?}",
                recording.scenario.name
            );
        }
    }
}

#[test]
fn an_impossible_change_adds_no_run_and_old_violations_remain() {
    let text = r#"{ "name": "refused", "nodes": 3, "steps": [{ "until": { "that": "single_leader" } }, { "sleep": "1s" },
        { "propose": { "to": "leader", "command": "x", "expect": "refused" } }] }"#;
    let mut debugger = session(text);
    reply_to(&mut debugger, "next role");
    let Reply::Refused(why) = debugger.execute("wipe 0") else { panic!("0 is up") };
    assert!(why.contains("is up") && !why.contains("steps["), "{why}");
    assert_eq!(reply_to(&mut debugger, "runs").lines().count(), 2);
    let answer = reply_to(&mut debugger, "heal");
    assert_eq!(answer.matches("expectation violated").count(), 2, "{answer}");

    let failed = reply_to(&mut debugger, "next violation");
    assert!(failed.contains("steps["), "only a failed step has a position: {failed}");
}

/// The step that releases a message is not its cause.
#[test]
fn the_cause_of_a_delivery_by_a_step_is_its_sending() {
    let text = r#"{ "name": "by_hand", "nodes": 2, "end": { "stop": "nothing else is asked" }, "steps": [
        { "hold": "all" }, { "hold_timers": "all" }, { "campaign": 1 }, { "sleep": "9ms" },
        { "deliver_one": { "from": 1, "kind": "RequestVote", "to": 0 } }, { "sleep": "9ms" },
        { "deliver_one": { "from": 0, "kind": "RequestVoteResponse", "to": 1 } }] }"#;
    let recording = recording(Scenario::parse("by_hand", text).unwrap(), 1);
    let chain: Vec<usize> =
        core::iter::successors(Some(recording.last()), |event| recording.cause(*event)).collect();
    // The response, the write that it waited for, the request, its write, and the start of the election.
    assert_eq!(chain.len(), 5, "{chain:?}");
}

#[test]
fn help_fits_one_screen_and_names_every_command() {
    let help = crate::help::HELP;
    assert!(help.lines().count() <= 24 && help.lines().all(|line| line.chars().count() <= 80));
    for command in crate::COMMANDS.iter().filter(|command| **command != "exit") {
        assert!(help.contains(command), "{command}");
    }
}

#[test]
fn output_fits_80_columns_and_can_be_ascii_only() {
    let scenario = Scenario::parse("nested", NESTED).unwrap();
    let renderer = Renderer { width: 80, color: false, ascii: true };
    let mut debugger = Debugger::new(scenario, 3, Limits::default(), renderer).unwrap();
    for _ in 0..200 {
        let text =
            ["step", "why", "list 9", "nodes"].map(|command| reply_to(&mut debugger, command)).concat();
        assert!(text.is_ascii() && text.lines().all(|line| line.len() <= 80), "{text}");
    }
}
