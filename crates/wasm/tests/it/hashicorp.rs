//! hashicorp/raft 1.7.3: its findings, our fixes for them, and a state machine of the user.

use crate::support::{CommandOutput, Package, bulk, go, program, root, skips_until_night};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;

const EXAMPLE: &str = "examples/hashicorp";

/// Each finding, and what `explain` must say about it.
const FINDINGS: [(&str, &str); 9] = [
    ("heartbeat_makes_second_leader", "stalled for 300 ms before `Info` at raft.go:469"),
    ("heartbeat_lowers_term", "wrote an older term"),
    ("transfer_never_ends", "raft.go:1002"),
    ("snapshot_over_conflict", "over a conflicting log"),
    ("commit_beyond_message", "replication.go:218"),
    ("snapshot_loop_after_compaction", "50 times in a row"),
    ("old_snapshot_installed", "log not found (raft.go:1329)"),
    ("removed_leader_never_campaigns", "no node acts as the leader"),
    ("sole_voter_ignores_term", "no leader stays"),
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
fn without_expectation(directory: &str, name: &str) -> String {
    let text =
        fs::read_to_string(root().join(format!("{EXAMPLE}/{directory}/{name}.json"))).expect("it exists");
    text.split_inclusive('\n').filter(|line| !line.starts_with("  \"expect\"")).collect()
}

#[test]
fn each_finding_fails_and_is_explained() {
    let files = fs::read_dir(root().join(EXAMPLE).join("findings")).unwrap().count();
    assert_eq!(files, FINDINGS.len());
    go(EXAMPLE, "run findings").ends(0, &["9 scenarios passed"]);
    for (name, text) in FINDINGS {
        go(EXAMPLE, &format!("explain findings/{name}.json --quick --width 300")).ends(0, &[text]);
    }
}

#[test]
fn each_finding_has_the_evidence_of_its_own_entry() {
    let package = Package::new(&[]);
    for (name, _) in FINDINGS {
        package.write(&format!("{name}.json"), &without_expectation("findings", name));
    }

    let run = || CommandOutput::of(program(EXAMPLE, "run").arg(package.path())).ends(0, &[]).stdout;
    let output = run();
    for (name, _) in FINDINGS {
        assert!(output.contains(&format!("KNOWN {name} on hashicorp-raft@1.7.3  `{name}`")), "{output}");
    }
    assert_eq!(output, run());
}

#[test]
fn a_pipeline_blocks_after_a_refusal_but_not_after_a_loss() {
    go(EXAMPLE, "explain filestore/pipeline_deadlock.json --go filestore --quick --width 300")
        .ends(0, &["replication.go:520", "gets only heartbeats"]);

    let loss = r#"{ "name": "loss", "nodes": 3, "steps": [{ "elect": 0 }, { "sleep": "300ms" },
        { "cut": { "from": 0, "to": 1 } }, { "propose": "a" }, { "sleep": "20ms" }, { "propose": "b" },
        { "sleep": "20ms" }, { "propose": "c" }, { "reconnect": 1 }, { "sleep": "1s" }] }"#;
    let package = Package::new(&[("loss.json", loss)]);
    let mut run = program(EXAMPLE, "run --seeds 0..10 --no-accept");
    CommandOutput::of(run.arg(package.path().join("loss.json"))).ends(0, &["PASS"]);
}

#[test]
fn our_transport_behaves_like_the_real_one() {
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
    CommandOutput::of(&mut in_workspace("test -tags seaworthy ./go/hashicorp")).ends(0, &[]);
}

#[test]
fn the_guide_shows_real_lines() {
    let guide = fs::read_to_string(root().join("docs/hashicorp.md")).unwrap();
    let shown = guide.lines().filter(|line| line.contains("ms  node "));
    let shown: Vec<&str> = shown.map(|line| line.trim_end_matches('…').trim_end()).collect();
    assert_eq!(shown.len(), 5);
    go(EXAMPLE, "explain findings/heartbeat_makes_second_leader.json --width 300").ends(0, &shown);
}

#[test]
fn the_search_finds_the_reported_bugs_and_nothing_unknown() {
    for seed in bulk(1..2, 1..4) {
        let arguments = format!("fuzz --seed {seed} --runs {} --no-capsule --format json", bulk(60, 3_000));
        let report: Value = serde_json::from_str(&go(EXAMPLE, &arguments).ends(0, &[]).stdout).unwrap();
        assert!(report["accepted_runs"].as_u64().unwrap() > 0);
        let accepted = report["accepted"].as_array().unwrap();
        assert!(accepted.iter().all(|one| one["may_hide_others"] == false && !one["rate"].is_null()));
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
        copy(&root().join(EXAMPLE).join("filestore"), &package.path().join("filestore"));
        let findings = FINDINGS.map(|(name, _)| ("findings", name, "."));
        for (directory, name, node) in
            findings.into_iter().chain([("filestore", "pipeline_deadlock", "filestore")])
        {
            package.write("fixed.json", &without_expectation(directory, name));
            let ran = go(package.path(), &format!("run fixed.json --go {node}")).ends(0, &["PASS"]);
            assert!(!ran.stdout.contains("never reached"), "{ran:?}");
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

    campaign(&package, 1, 3_000).ends(1, &["FAIL leader_completeness", "not accepted: "]);
    // The unchanged library passes these campaigns.
    for seed in 2..4 {
        campaign(&package, seed, 3_000).ends(1, &["FAIL "]);
    }
}

#[test]
fn the_project_file_does_not_hide_a_state_machine_that_never_unlocks() {
    let source = include_str!("../locked/seaworthy.go");
    let package = module("", &[("seaworthy.go", source)]);
    for seed in bulk(1..2, 1..11) {
        campaign(&package, seed, 150).ends(1, &["FAIL convergence", "for a lock at seaworthy.go:"]);
    }

    if !skips_until_night("the same state machine passes if it unlocks") {
        package.write("seaworthy.go", &source.replace("// The bug: no Unlock.", "defer c.Unlock()"));
        campaign(&package, 1, 150).ends(0, &["PASS"]);
    }
}

/// Counts commands and configurations. Its snapshots are wrong after the second command.
const COUNTER: &str = r#"//go:build seaworthy

package hashicorp

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	sim "seaworthy/hashicorp"
)

type counter struct{ count, configurations int }

func (c *counter) Apply(entry *raft.Log) any {
	if string(entry.Data) != "add" || entry.Extensions != nil {
		panic("not our command")
	}
	c.count++
	return nil
}
func (c *counter) StoreConfiguration(uint64, raft.Configuration) { c.configurations++ }
func (c counter) Snapshot() (raft.FSMSnapshot, error)           { return c, nil }
func (c *counter) Restore(from io.ReadCloser) error {
	_, err := fmt.Fscan(from, &c.configurations, &c.count)
	return err
}
func (c counter) Persist(sink raft.SnapshotSink) error {
	fmt.Fprintln(sink, c.configurations, min(c.count, 1))
	return sink.Close()
}
func (counter) Release() {}

func init() {
	sim.Register(sim.Setup{
		NewFSM:  func() raft.FSM { return new(counter) },
		Command: func(uint64) []byte { return []byte("add") },
		State:   func(fsm raft.FSM) string { return fmt.Sprint(fsm) },
	})
}
"#;

#[test]
fn a_state_machine_of_the_user_gets_its_commands_and_is_compared_after_a_restore() {
    let scenario = |snapshot: &str| {
        format!(
            r#"{{ "name": "counter", "nodes": 3, "workload": {{ "clients": 2, "operations": 5 }}, "steps": [
                {{ "sleep": "2s" }}, {snapshot} {{ "sleep": "100ms" }}, {{ "reboot": 1 }}] }}"#
        )
    };
    let log = scenario("");
    let snapshot = scenario(r#"{ "snapshot": 1 },"#);
    let package = module("", &[("seaworthy.go", COUNTER), ("log.json", &log), ("snapshot.json", &snapshot)]);
    package.write(
        "change.json",
        r#"{ "name": "change", "nodes": 3, "steps": [{ "sleep": "1s" }, { "propose": "a" }, { "sleep": "200ms" },
            { "change": "-0" }, { "sleep": "300ms" }, { "snapshot": 1 }, { "sleep": "300ms" }, { "reboot": 1 },
            { "sleep": "100ms" }], "end": { "stop": "only the restore at a configuration counts" } }"#,
    );
    go(package.path(), "run change.json").ends(0, &["PASS"]);
    go(package.path(), "run log.json").ends(0, &["PASS"]);
    go(package.path(), "run snapshot.json").ends(1, &["FAIL snapshot_consistency"]);
}
