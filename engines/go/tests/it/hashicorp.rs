//! hashicorp/raft 1.7.3: its findings, our fixes for them, and a state machine of the user.

use crate::schedule::MISSED_STALL;
use crate::support::{CommandOutput, Package, go, program, root};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use test_host::{bulk, skips_until_night};

const EXAMPLE: &str = "examples/hashicorp";

const ENDED: &str = "the program ended";
const RUNS_ON: &str = "it runs on";
const REAL: &str = "it runs on the real NetworkTransport, raft-boltdb/v2, LogCache and FileSnapshotStore";

const MIXED: &str = "random runs have stand-ins, or one in 8 the real NetworkTransport";

/// Each finding, and what `explain` must say about it.
const FINDINGS: [(&str, &str); 22] = [
    ("heartbeat_makes_second_leader", "stalled for 600 ms before `Info` at raft.go:469"),
    ("heartbeat_lowers_term", "wrote an older term"),
    ("transfer_never_ends", "raft.go:1002"),
    ("snapshot_over_conflict", "over a conflicting log"),
    ("commit_beyond_message", "replication.go:218"),
    ("snapshot_loop_after_compaction", "50 times in a row"),
    ("old_snapshot_installed", "log not found (raft.go:1329)"),
    ("removed_leader_never_campaigns", "no node acts as the leader"),
    ("sole_voter_ignores_term", "no leader stays"),
    ("pipeline_deadlock", "net_transport.go:885"),
    ("compacted_entries_refused", "failed to get log entry"),
    ("received_snapshot_deleted", "failed to open snapshot"),
    ("new_voter_refused", "since node is not in configuration"),
    ("candidate_remembers_leader", "node 1 refuses node 2 its pre-vote"),
    ("unstored_configuration_used", "gets a disk error"),
    ("failed_write_comes_back", "after one of term 3"),
    ("half_written_vote", "without the entry"),
    ("non_voter_confirms_stale_read", "stale"),
    ("old_reply_confirms_read", "stale"),
    ("future_outlives_shutdown", "still has a goroutine in (*deferError).Error"),
    ("failed_write_after_truncation", "failed to get log entry"),
    ("late_snapshot_empties_log", "(*Raft).removeOldLogs"),
];

/// The signatures of the issues 695, 696 and 697.
const REPORTED: [&str; 3] = ["two_leaders", "no_progress accept", "no_progress discard"];

/// Returns a module with the requirements of the example.
fn module(more: &str, files: &[(&str, &str)]) -> Package {
    let read = |name: &str| fs::read_to_string(root().join(EXAMPLE).join(name)).expect("the example has it");
    let package = Package::new(files);
    package.write("go.mod", &(read("go.mod") + more));
    for name in ["go.sum", "doc.go"] {
        package.write(name, &read(name));
    }
    package
}

/// Returns a scenario of the example without its demand for a violation.
fn without_expectation(name: &str) -> String {
    let text = fs::read_to_string(root().join(format!("{EXAMPLE}/findings/{name}.json"))).expect("it exists");
    text.split_inclusive('\n').filter(|line| !line.starts_with("  \"expect\"")).collect()
}

#[test]
fn each_finding_fails_and_is_explained() {
    let files = fs::read_dir(root().join(EXAMPLE).join("findings")).unwrap().count();
    assert_eq!(files, FINDINGS.len());
    go(EXAMPLE, "run findings").ends(0, &["22 scenarios passed"]);
    go(EXAMPLE, "run findings/pipeline_deadlock.json").ends(0, &[REAL]);

    // Each explanation costs a start and several runs.
    let count = if skips_until_night("the explanations of the later findings") { 3 } else { FINDINGS.len() };
    for (name, text) in &FINDINGS[..count] {
        go(EXAMPLE, &format!("explain findings/{name}.json --quick --width 300")).ends(0, &[text]);
    }
}

#[test]
fn each_finding_has_the_evidence_of_its_own_entry() {
    let package = Package::new(&[]);
    for (name, _) in FINDINGS {
        package.write(&format!("{name}.json"), &without_expectation(name));
    }

    let run = || CommandOutput::of(program(EXAMPLE, "run").arg(package.path())).ends(0, &[]).stdout;
    let output = run();
    for (name, _) in FINDINGS {
        assert!(output.contains(&format!("KNOWN {name} on hashicorp-raft@1.7.3  `{name}`")), "{output}");
    }
    if !skips_until_night("the findings run twice") {
        assert_eq!(output, run());
    }
}

#[test]
fn a_pipeline_blocks_after_a_refusal_but_not_after_a_loss() {
    go(EXAMPLE, "explain findings/pipeline_deadlock.json --quick --width 300")
        .ends(0, &["net_transport.go:885", "gets only heartbeats"]);

    let loss = r#"{ "name": "loss", "nodes": 3, "steps": [{ "elect": 0 }, { "sleep": "300ms" },
        { "cut": { "from": 0, "to": 1 } }, { "propose": "a" }, { "sleep": "20ms" }, { "propose": "b" },
        { "sleep": "20ms" }, { "propose": "c" }, { "reconnect": 1 }, { "sleep": "1s" }] }"#;
    let real = loss.replace(r#""loss","#, r#""real", "program": { "settings": { "parts": "real" } },"#);
    let package = Package::new(&[("loss.json", loss), ("real.json", &real)]);
    let mut run = program(EXAMPLE, &format!("run --seeds 0..{} --no-accept", bulk(2, 10)));
    let output = CommandOutput::of(run.arg(package.path())).ends(0, &["2 scenarios passed"]);
    assert!(!output.stdout.contains(RUNS_ON), "the two have different parts: {output:?}");
}

#[test]
fn entries_that_bolt_keeps_after_a_failed_write_are_no_gap() {
    let gap = r#"{ "name": "gap", "nodes": 3, "program": { "settings": { "parts": "real" } },
        "raft": { "entries_per_append": 1 }, "steps": [{ "sleep": "50ms" }, { "elect": 0 },
        { "sleep": "300ms" }, { "fail_write": { "nodes": 1, "what": "fsync", "after": 1 } },
        { "propose": { "command": "a", "count": 3 } }, { "sleep": "200ms" }], "end": { "stop": "done" } }"#;
    let package = Package::new(&[("gap.json", gap)]);
    CommandOutput::of(program(EXAMPLE, "run --seeds 0..3 --no-accept").arg(package.path()))
        .ends(0, &["PASS"]);
}

#[test]
fn a_member_moves_a_backup_is_restored_and_a_node_recovers() {
    let text = r#"{ "name": "PARTS", "nodes": 3, "program": { "settings": { "parts": "PARTS" } }, "steps": [
        { "sleep": "50ms" }, { "elect": 0 }, { "sleep": "300ms" },
        { "administer": { "operation": "recover", "node": 1 } },
        { "administer": { "operation": "move", "node": 0 } }, { "propose": "a" },
        { "until": { "that": { "committed": { "command": "a", "on": 3 } } } }, { "sleep": "100ms" },
        { "administer": { "operation": "restore", "node": 0 } }, { "reboot": 1 }, { "sleep": "300ms" },
        { "assert": { "role": { "of": 0, "is": "leader", "term": 2 } } }] }"#;
    for parts in ["real", "stand_ins"] {
        let package = Package::new(&[("s.json", &text.replace("PARTS", parts))]);
        let run = || {
            let mut run = program(EXAMPLE, "run --no-accept --view full --width 300");
            CommandOutput::of(run.arg(package.path().join("s.json"))).ends(
                0,
                &["updating peer", "initial configuration index=1 ", "compacts its log up to index 4"],
            )
        };
        assert_eq!(run().stdout, run().stdout);
    }
}

#[test]
fn a_scenario_without_the_setting_keeps_the_stand_ins() {
    let plain = r#"{ "name": "plain", "nodes": 3, "steps": [{ "elect": 0 }] }"#;
    let lying = r#"{ "name": "lying", "nodes": 3, "steps": [{ "lie_about_fsync": 0 }] }"#;
    let package = Package::new(&[("plain.json", plain), ("lying.json", lying)]);
    CommandOutput::of(program(EXAMPLE, "run").arg(package.path()))
        .ends(0, &[&format!("{RUNS_ON} stand-ins for NetworkTransport"), "1 skipped"]);
}

#[test]
fn shrinking_keeps_the_real_parts_although_the_stand_ins_fail_too() {
    let real = without_expectation("heartbeat_makes_second_leader");
    let package = Package::new(&[("real.json", &real), ("other.json", &real.replace("real", "stand_ins"))]);
    let with = |arguments| CommandOutput::of(program(package.path(), arguments).arg(root().join(EXAMPLE)));

    with("run other.json --no-accept --go").ends(1, &["FAIL election_safety"]);
    if skips_until_night("shrinking on the real parts") {
        return;
    }
    with("shrink real.json --output small.json --go").ends(0, &[]);
    assert!(fs::read_to_string(package.path().join("small.json")).unwrap().contains(r#""parts": "real""#));
}

#[test]
fn random_runs_have_the_same_digests_with_any_number_of_threads() {
    let digest = |jobs: u64| {
        let arguments = format!("fuzz --seed 1 --runs {} --jobs {jobs} -v --no-capsule", bulk(8, 200));
        let output = go(EXAMPLE, &arguments).ends(0, &[MIXED]);
        assert!(!output.stdout.contains(RUNS_ON), "{output:?}");
        let mut lines = output.stdout.lines().chain(output.stderr.lines());
        lines.find(|line| line.contains("digest of all runs")).expect("it is verbose").to_string()
    };
    assert_eq!(digest(1), digest(2));
}

#[test]
fn each_failure_of_a_search_names_its_parts() {
    let real = without_expectation("heartbeat_makes_second_leader");
    let package = Package::new(&[("real.json", &real), ("other.json", &real.replace("real", "stand_ins"))]);
    let search = |file: &str, format: &str| {
        let arguments =
            format!("fuzz --seed 1 --runs 9 --no-accept --no-capsule --no-harm --format {format}");
        CommandOutput::of(program(EXAMPLE, &arguments).arg(package.path().join(file)))
    };

    search("real.json", "text").ends(1, &["\n  this run has the real NetworkTransport"]);
    search("other.json", "json").ends(1, &[r#""stand-ins for NetworkTransport"#]);
}

#[test]
fn the_first_version_of_the_bolt_store_runs_too() {
    if skips_until_night("hashicorp/raft runs on raft-boltdb v1") {
        return;
    }
    let package = module("", &[]);
    package.write("doc.go", "package hashicorp\n\nimport _ \"github.com/hashicorp/raft-boltdb\"\n");
    CommandOutput::of(Command::new("go").args(["mod", "tidy"]).current_dir(package.path())).ends(0, &[]);
    campaign(&package, 1, 30).ends(0, &["the real NetworkTransport, raft-boltdb, LogCache"]);
}

#[test]
fn each_stand_in_behaves_like_its_real_part() {
    if skips_until_night("the native tests of the stand-ins") {
        return;
    }

    // Only in a workspace does our module find hashicorp/raft.
    let workspace = Package::new(&[]);
    let in_workspace = |arguments: &str| {
        let mut command = Command::new("go");
        command.env("GOWORK", workspace.path().join("go.work")).env("CGO_ENABLED", "0");
        command.args(arguments.split(' ')).current_dir(root());
        command
    };

    let modules = ["go", EXAMPLE].map(|module| root().join(module));
    CommandOutput::of(in_workspace("work init").args(modules)).ends(0, &[]);
    CommandOutput::of(&mut in_workspace("test -tags seaworthy,seaworthy_bolt_v2 ./go/hashicorp"))
        .ends(0, &[]);
}

#[test]
fn the_guide_shows_real_lines() {
    let guide = fs::read_to_string(root().join("docs/go.md")).unwrap();
    let shown = guide.lines().filter(|line| line.contains("ms  node "));
    let shown: Vec<&str> = shown.map(|line| line.trim_end_matches('…').trim_end()).collect();
    assert_eq!(shown.len(), 4);
    go(EXAMPLE, "explain findings/heartbeat_makes_second_leader.json --width 300").ends(0, &shown);
}

#[test]
fn the_search_finds_the_reported_bugs_and_nothing_unknown() {
    // The campaigns take minutes, so a failure of the test shows all of them.
    let search = |seed: u64| {
        let options = "--max-fail 100 --no-capsule --no-harm --format json";
        let output = go(EXAMPLE, &format!("fuzz --seed {seed} --runs {} {options}", bulk(30, 3_000)));
        println!("{}", output.stdout);
        output
    };
    let outputs: Vec<CommandOutput> = bulk(1..2, 1..4).map(search).collect();

    for output in outputs {
        let report: Value = serde_json::from_str(&output.ends(0, &[]).stdout).unwrap();
        assert!(report["accepted_runs"].as_u64().unwrap() > 0);
        let accepted = report["accepted"].as_array().unwrap();
        let is_step = |one: &Value| one["signature"].as_str().unwrap().starts_with("conformance");
        assert!(
            accepted
                .iter()
                .all(|one| (one["has_evidence"] == true || is_step(one)) && !one["rate"].is_null())
        );
        // The configuration with which a cluster begins is no change.
        let tally = |name: &str| report["tally"][name].as_u64().unwrap();
        assert!((1..tally("runs")).contains(&tally("changed_members")), "{}", report["tally"]);

        if skips_until_night("the search finds the reported bugs of hashicorp/raft") {
            continue;
        }
        for signature in REPORTED {
            let is_it = |one: &&Value| one["signature"].as_str().unwrap().contains(signature);
            assert!(
                accepted.iter().filter(is_it).any(|one| one["count"].as_u64().unwrap() > 0),
                "{signature}"
            );
        }
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("the directory is new");
    for file in fs::read_dir(from).expect("the module is there").map(|file| file.expect("it is readable")) {
        if file.path().is_file() {
            fs::write(to.join(file.file_name()), fs::read(file.path()).expect("it is readable"))
                .expect("it is new");
        }
    }
}

/// Returns a module with its own copy of the library, in `raft/`.
fn module_with_library() -> Package {
    let package = module("replace github.com/hashicorp/raft => ./raft\n", &[]);
    let mut download = Command::new("go");
    download
        .args(["mod", "download", "-json", "github.com/hashicorp/raft"])
        .current_dir(root().join(EXAMPLE));
    let original: Value = serde_json::from_str(&CommandOutput::of(&mut download).stdout).expect("it is JSON");
    copy(Path::new(original["Dir"].as_str().expect("it is downloaded")), &package.path().join("raft"));
    package
}

#[test]
fn with_our_fixes_the_findings_and_the_search_pass() {
    let package = module_with_library();
    let library = package.path().join("raft");
    let mut apply = Command::new("git");
    apply.arg("apply").arg(root().join(EXAMPLE).join("fixes.patch")).current_dir(&library);
    assert!(apply.env("GIT_CEILING_DIRECTORIES", package.path()).status().unwrap().success());
    // Compiling a second copy of the library takes too long for the gate.
    if !skips_until_night("hashicorp/raft passes with our fixes") {
        for (name, _) in FINDINGS {
            package.write("fixed.json", &without_expectation(name));
            let ran = go(package.path(), "run fixed.json").ends(0, &["PASS"]);
            assert!(!ran.stdout.contains(MISSED_STALL), "{ran:?}");
        }
        go(package.path(), "fuzz --seed 1 --runs 10000").ends(0, &["10000 runs"]);
    }
}

/// Runs a campaign with the project file of the example.
fn campaign(package: &Package, seed: u64, runs: u64) -> CommandOutput {
    let mut fuzz =
        program(package.path(), &format!("fuzz --seed {seed} --runs {runs} --no-capsule --project"));
    CommandOutput::of(fuzz.arg(root().join(EXAMPLE).join("seaworthy.toml")))
}

#[test]
fn the_project_file_does_not_hide_a_library_that_commits_with_half_of_its_voters() {
    if skips_until_night("a hashicorp/raft that commits with half of its voters fails") {
        return;
    }
    let package = module_with_library();
    let source = fs::read_to_string(package.path().join("raft/commitment.go")).unwrap();
    package.write("raft/commitment.go", &source.replace("(len(matched)-1)/2", "len(matched)/2"));

    let signature = r#"signature = "leader_completeness: commit_without_voters""#;
    campaign(&package, 1, 3_000).ends(1, &["FAIL leader_completeness", "no quorum has stored", signature]);
    // The unchanged library passes these campaigns.
    for seed in 2..4 {
        campaign(&package, seed, 3_000).ends(1, &["FAIL "]);
    }
}

/// The variants of the state machine, as in `fsm/seaworthy.go`.
const VARIANTS: &str = "correct batches first_of_batch wrong_snapshot wrong_snapshot_of_batches \
    snapshot_error persist_error restore_error declines apply_hangs persist_hangs large own_file \
    own_file_hides_error";

/// Returns a module with a state machine of the user, and without raft-boltdb.
fn state_machine() -> Package {
    let files = [
        ("seaworthy.go", include_str!("../fsm/seaworthy.go")),
        ("counter.go", include_str!("../fsm/counter.go")),
    ];
    let package = module("", &files);
    let manifest = fs::read_to_string(package.path().join("go.mod")).expect("it was written");
    let lines = manifest.split_inclusive('\n').filter(|line| !line.contains("bolt"));
    package.write("go.mod", &lines.collect::<String>());
    package.write("doc.go", "package hashicorp\n");
    package
}

/// That module in a lasting directory, compiled once for all tests.
static STATE_MACHINE: LazyLock<PathBuf> = LazyLock::new(|| {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("state_machine");
    copy(state_machine().path(), &directory);
    go(&directory, "nodes").ends(0, &[]);
    directory
});

/// Runs a command on the state machine, with the project file of the example if it `accepts`.
fn on_state_machine(package: &Package, arguments: &str, accepts: bool) -> CommandOutput {
    let mut command = program(package.path(), arguments);
    if accepts {
        command.arg("--project").arg(root().join(EXAMPLE).join("seaworthy.toml"));
    }
    CommandOutput::of(command.arg("--go").arg(&*STATE_MACHINE))
}

/// Node 2 gets three commands and a configuration in one batch. Node 1 restores a snapshot after those.
const CATCH_UP: &str = r#"{ "sleep": "50ms" }, { "elect": 0 }, { "crash": 2 },
    { "repeat": { "times": 3, "steps": [{ "propose": "x{round}" }, { "sleep": "100ms" }] } },
    { "change": "learner +2" }, { "sleep": "100ms" }, { "restart": 2 }, { "sleep": "1s" },
    { "snapshot": 1 }, { "sleep": "100ms" }, { "reboot": 1 }, { "sleep": "1s" }"#;

/// Returns the steps with which node 1 takes a snapshot after a fault, and has 8 s for it.
fn snapshot_after(fault: &str) -> String {
    format!(
        r#"{{ "sleep": "50ms" }}, {{ "elect": 0 }}, {{ "crash": 2 }}, {{ "propose": "a" }}, {{ "sleep": "300ms" }},
            {{ "snapshot": [0, 1] }}, {{ "sleep": "1500us" }}, {{ {fault} }}, {{ "sleep": "8s" }}"#
    )
}

fn write_scenario(package: &Package, name: &str, variant: &str, parts: &str, steps: &str) {
    let number = 100 + VARIANTS.split(' ').position(|one| one == variant).expect("it exists");
    let text = format!(
        r#"{{ "name": "{name}", "nodes": 3, "raft": {{ "entries_per_append": {number} }},
            "storage": {{ "write": {{ "constant": "1ms" }} }},
            "program": {{ "settings": {{ "parts": "{parts}" }} }}, "steps": [{steps}] }}"#
    );
    package.write(&format!("scenarios/{name}.json"), &text);
}

#[test]
fn a_correct_state_machine_passes_also_if_a_fault_delays_it_or_fails_its_sink() {
    let package = Package::new(&[]);
    for parts in ["real", "stand_ins"] {
        for variant in ["correct", "batches", "declines"] {
            write_scenario(&package, &format!("{variant}_{parts}"), variant, parts, CATCH_UP);
        }
    }
    for (name, variant, fault) in [
        ("held", "correct", r#""hold_writes": 1"#),
        ("paused", "correct", r#""pause": 1"#),
        ("stalled", "correct", r#""stall": { "nodes": 1, "at": "writeMeta", "after": "Sync", "for": "7s" }"#),
        ("failed", "correct", r#""fail_write": { "nodes": 1, "what": "fsync" }"#),
        ("large", "large", r#""restart": 2"#),
    ] {
        write_scenario(&package, name, variant, "real", &snapshot_after(fault));
    }

    let run =
        || on_state_machine(&package, "run scenarios -v", false).ends(0, &["11 scenarios passed"]).stdout;
    let output = run();
    assert!(!output.contains(MISSED_STALL) && !output.contains(ENDED), "{output}");
    assert_eq!(output, run());
}

#[test]
fn a_state_machine_is_not_blamed_for_a_disk_error() {
    let package = Package::new(&[]);
    let steps = r#"{ "sleep": "50ms" }, { "elect": 0 }, { "propose": "a" }, { "sleep": "300ms" },
        { "fail_write": { "nodes": 1, "what": "fsync" } }, { "snapshot": 1 }, { "sleep": "100ms" }"#;
    for (variant, ends) in [("own_file", false), ("own_file_hides_error", true)] {
        write_scenario(&package, "s", variant, "real", steps);
        on_state_machine(&package, "run scenarios/s.json --trace trace.jsonl", false).ends(0, &["PASS"]);
        let trace = fs::read_to_string(package.path().join("trace.jsonl")).unwrap();
        assert!(trace.contains("no copy"), "{variant}");
        assert_eq!(trace.contains(ENDED), ends, "{variant}");
    }
}

#[test]
fn each_bug_of_a_state_machine_fails_with_its_cause() {
    let package = Package::new(&[]);
    let waiting = snapshot_after(r#""restart": 2"#);
    let bugs = [
        ("first_of_batch", CATCH_UP, "FAIL state_machine_safety"),
        ("wrong_snapshot", CATCH_UP, "FAIL snapshot_consistency"),
        ("wrong_snapshot_of_batches", CATCH_UP, "FAIL snapshot_consistency"),
        ("snapshot_error", CATCH_UP, "the FSM's Snapshot returned an error: no copy"),
        ("persist_error", CATCH_UP, "the FSM's Persist returned an error: no encoder"),
        ("restore_error", CATCH_UP, "the FSM's Restore returned an error: no decoder"),
        ("apply_hangs", &waiting, "the FSM's Apply has not returned after 5s (counter.go:"),
        ("persist_hangs", &waiting, "the FSM's Persist has not returned after 5s (counter.go:"),
    ];

    for (variant, steps, text) in bugs {
        for parts in ["real", "stand_ins"] {
            write_scenario(&package, parts, variant, parts, steps);
        }
        let output = on_state_machine(&package, "run scenarios --width 300", true).ends(1, &[]);
        assert_eq!(output.stdout.matches(text).count(), 2, "{variant}: {}", output.stdout);
    }
}

#[test]
fn the_project_file_does_not_hide_a_state_machine_that_never_unlocks() {
    for seed in bulk(1..2, 1..11) {
        let arguments = format!("fuzz --seed {seed} --runs 150 --no-capsule");
        // The limit for the call or a drill fails first. Both name the line.
        on_state_machine(&Package::new(&[]), &arguments, true)
            .ends(1, &["counter.go:", "has no raft-boltdb", "\n  this run has "]);
    }

    if !skips_until_night("the same state machine passes if it unlocks") {
        let package = state_machine();
        let source = include_str!("../fsm/seaworthy.go");
        package.write("seaworthy.go", &source.replace("keeps_lock", "batches"));
        campaign(&package, 1, 150).ends(0, &["PASS"]);
    }
}

#[test]
fn states_that_differ_are_shown_with_their_command() {
    let package = Package::new(&[]);
    write_scenario(&package, "s", "first_of_batch", "stand_ins", CATCH_UP);
    on_state_machine(&package, "explain scenarios/s.json --quick", false)
        .ends(0, &["The state of node 2: {", "} (after the command \"add\")"]);
}
