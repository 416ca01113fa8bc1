//! The Raft lab in the layouts of its years. The solution is a wrapper around `examples/threaded`.

use crate::support::{Package, go, root};
use test_host::bulk;

const MESSAGE: &str = "type ApplyMsg struct { CommandValid, SnapshotValid bool; Command \
                       interface{}; Snapshot []byte\n\
    CommandIndex, SnapshotIndex, SnapshotTerm int }";

/// Returns the folder of a year, for one test. `edit` changes the solution.
fn lab(test: &str, year: u16, edit: impl Fn(&str) -> String) -> Package {
    let threaded = root().join("examples/threaded");
    let manifest = std::fs::read_to_string(threaded.join("go.mod")).expect("the example is there");
    let path = manifest.split_whitespace().nth(1).expect("it begins with its module");
    let (module, save) = if year < 2023 { ("6.824", "SaveStateAndSnapshot") } else { ("6.5840", "Save") };

    let package = Package::named(&format!("lab {year} {test}"), &[]);
    package.write("src/labrpc/labrpc.go", include_str!("../lab/labrpc.txt"));
    for file in threaded.read_dir().expect("it is there").flatten().map(|entry| entry.file_name()) {
        let name = file.to_string_lossy();
        if name.ends_with(".go") && name != "seaworthy.go" || name == "go.mod" {
            let text = std::fs::read_to_string(threaded.join(&file)).expect("it is there");
            package.write(&format!("threaded/{name}"), &text);
        }
    }
    let requirement = format!("require {path} v0.0.0\nreplace {path} => ../threaded\n");
    package.write("src/go.mod", &format!("module {module}\ngo 1.24\n{requirement}"));

    let persister = include_str!("../lab/persister.txt").replace("SAVE", save);
    let (file, imports, types, result) = if year < 2025 {
        // As an editor on Windows saves it.
        let persister = format!("\u{feff}{}", persister.replace("PACKAGE", "raft").replace('\n', "\r\n"));
        package.write("src/raft/persister.go", &persister);
        let asks = if year < 2023 { "rf.CondInstallSnapshot(0, 0, nil)" } else { "" };
        package.write(
            "src/raft/config.go",
            &format!("package raft\nfunc (rf *Raft) applierSnap() {{ {asks} }}\n"),
        );
        ("src/raft/raft.go", "", MESSAGE, "*Raft")
    } else {
        package.write("src/tester1/persister.go", &persister.replace("PACKAGE", "tester"));
        package
            .write("src/raftapi/api.go", &format!("package raftapi\ntype Raft interface{{}}\n{MESSAGE}\n"));
        let types = "type Persister = tester.Persister\ntype ApplyMsg = raftapi.ApplyMsg";
        ("src/raft1/raft.go", "\"6.5840/raftapi\"; tester \"6.5840/tester1\"", types, "raftapi.Raft")
    };

    let values =
        [("MODULE", module), ("IMPORTS", imports), ("TYPES", types), ("RESULT", result), ("SAVE", save)];
    let solution = edit(include_str!("../lab/raft.txt")).replace("THREADED", path).replace("BUG", "");
    package.write(file, &values.iter().fold(solution, |text, (name, value)| text.replace(name, value)));
    package
}

/// Turns the lines of these parts into comments.
fn without(solution: &str, parts: &[&str]) -> String {
    let is_out = |line: &str| parts.iter().any(|part| line.ends_with(&format!("// {part}")));
    solution.lines().map(|line| format!("{}{line}\n", if is_out(line) { "//" } else { "" })).collect()
}

const ALL_PARTS: &str = "testing elections (A), the log (B), persistence (C), snapshots (D)\n";

/// A follower misses entries, gets a snapshot, and restarts from it.
const INSTALL: &str = r#"{ "name": "install", "nodes": 3, "raft": { "snapshot_after": 2 }, "steps": [
    { "elect": 0 }, { "crash": 2 }, { "repeat": { "times": 6, "steps": [{ "propose": "x{round}" }, { "sleep": "200ms" }] } },
    { "restart": 2 }, { "sleep": "1s" }, { "reboot": "all" }] }"#;

#[test]
fn a_whole_solution_of_any_year_passes_from_any_of_its_folders_and_stays_unchanged() {
    for year in bulk(&[2021, 2025][..], &[2021, 2023, 2025]) {
        // On 3 or 5 nodes, the solution with faults only polls. The gate has compiled it anyway.
        let has_faults = bulk(*year == 2021, false);
        let package = if has_faults { faulty("whole") } else { lab("whole", *year, str::to_string) };
        package.write("install.json", INSTALL);
        let before = package.files();
        let fuzz = |folder: &str| {
            let options = format!("--seed 1 --runs {} --no-capsule", bulk(10, 1_000));
            let ran = go(package.path().join(folder), &format!("fuzz {options}"))
                .ends(0, &[ALL_PARTS, "on lab@0"])
                .ends_as_in_guide(0, "go.md", "fuzz");
            ran.stdout.lines().next().map(String::from)
        };
        assert_eq!(fuzz("."), fuzz(if *year < 2025 { "src/raft" } else { "src/raft1" }));
        let ran = go(package.path(), "run install.json --view table")
            .ends(0, &["node 2 of 3 is made", "InstallSnapshot"]);
        assert_eq!(ran.stdout.contains("asked before the install"), *year < 2023);
        go(package.path().join("src"), "init").ends(3, &["needs no adapter"]);
        assert_eq!(package.files(), before);
    }
}

#[test]
fn a_lab_from_before_modules_passes_and_stays_unchanged() {
    for import in bulk(&["../labrpc"][..], &["../labrpc", "labrpc"]) {
        let package =
            lab("gopath", 2021, |solution| without(solution, &["D"]).replace("MODULE/labrpc", import));
        let path = |name| package.path().join(name);
        std::fs::remove_file(path("src/go.mod")).unwrap();
        std::fs::remove_file(path("threaded/go.mod")).unwrap();
        std::fs::rename(path("threaded"), path("src/threaded")).unwrap();
        // Without a module, Go 1.21 is the language.
        for file in path("src/threaded").read_dir().unwrap().map(|file| file.unwrap().path()) {
            let text = std::fs::read_to_string(&file).unwrap();
            if !text.contains("//go:build") {
                std::fs::write(file, format!("//go:build go1.24\n\n{text}")).unwrap();
            }
        }

        let text = std::fs::read_to_string(path("src/raft/raft.go")).unwrap();
        let line = text.lines().find(|line| line.starts_with("\tthreaded \"")).unwrap();
        let text = text.replace(line, "threaded \"../threaded\"");
        package.write(
            "src/raft/raft.go",
            &text
                .replace("type Raft struct {", "type (\nRaft struct {")
                .replace("history\n}\n\nfunc encode", "history\n})\nfunc encode"),
        );

        let before = package.files();
        go(package.path(), "fuzz --seed 1 --runs 10 --no-capsule")
            .ends(0, &["persistence (C); not snapshots"]);
        assert_eq!(package.files(), before);

        package.write("src/raft/wrong.go", "package raft\nvar wrong int = \"text\"\n");
        go(package.path(), "fuzz").ends(3, &["src/raft/wrong.go:2"]);
        package.write(
            "src/raft/wrong.go",
            "package raft\nfunc f(r *struct{ Success bool }) { r.Success = 1 }\n",
        );
        go(package.path(), "fuzz").ends(3, &["src/raft/wrong.go:2:49: cannot use 1"]);
    }
}

#[test]
fn a_raft_with_the_layout_of_the_tutorial_needs_no_adapter() {
    let files =
        [("go.mod", "module example.com/raft\ngo 1.24\n"), ("raft.go", include_str!("../tutorial/raft.txt"))];
    let package = Package::named("tutorial", &files);
    let before = package.files();

    go(package.path(), "run example:leader_disconnect_reconnect_5 example:crash_then_restart_leader")
        .ends(0, &["the layout of eliben/raft", "2 scenarios passed"]);
    go(package.path(), &format!("fuzz --seed 1 --runs {} --no-capsule", bulk(15, 1_000)))
        .ends(0, &["on eliben@0", "leaders and entries in AppendEntries"]);
    assert_eq!(package.files(), before);
}

#[test]
fn the_scenarios_of_the_course_wait_for_a_solution_and_ignore_the_size_of_its_log() {
    let package = lab("course", 2025, str::to_string);
    let examples =
        "example:re_election_3a example:snapshot_install_crash_3d example:crash_then_restart_leader";
    go(package.path(), &format!("run {examples}")).ends(0, &["3 scenarios passed\n"]);
    package.write(
        "s.json",
        r#"{ "name": "s", "nodes": 3, "steps": [{ "assert": { "term": { "of": 0, "at_least": 9 } } }] }"#,
    );
    go(package.path(), "run s.json").ends(1, &["expected within 10s that"]);
}

#[test]
fn a_solution_that_only_elects_gets_no_commands_and_no_crashes() {
    let package = lab("elections", 2024, |solution| without(solution, &["B", "C", "D"]));
    package.write("install.json", INSTALL);
    let said = "testing elections (A); not the log (B), because no code sets CommandValid";
    go(package.path(), "fuzz --seed 1 --runs 20")
        .ends(0, &[said, "does not replicate commands yet: log_matching"]);
    go(package.path(), "run example:leader_disconnect_reconnect_5").ends(0, &["PASS"]);
    let skipped = go(package.path(), "run install.json");
    assert!(skipped.stdout.contains("does not persist its state yet"), "{skipped:?}");
}

#[test]
fn a_solution_without_persistence_passes_until_that_part_is_asked_for() {
    let package = lab("log", 2023, |solution| without(solution, &["C", "D"]));
    go(package.path(), "fuzz --seed 1 --runs 30").ends(0, &["the log (B); not persistence (C), because"]);
    go(package.path(), "fuzz --seed 1 --runs 500 --lab 3c --no-shrink --no-capsule")
        .ends(1, &["persistence (C)\n", "--go . --lab persistence"]);
    go("examples/threaded", "fuzz --lab log").ends(3, &["--lab needs a solution of the Raft lab"]);
}

#[test]
fn the_skeleton_has_nothing_to_test() {
    let package =
        lab("skeleton", 2024, |solution| solution.replace("\"Raft.\"+method", "\"Raft.RequestVote\""));
    go(package.path(), "fuzz").ends(3, &["no code sends AppendEntries, which part A needs"]);
}

/// The lines that `Make` has in the faulty solution. Each acts only in clusters of some sizes: random
/// scenarios have 3 or 5 nodes.
const POLLS: &str = "go func() { for (len(peers) == 3 || len(peers) == 5 || len(peers) == 9) && \
    rf.history.Index == 0 { rf.persister.mu.Lock(); rf.persister.mu.Unlock() } }()";
const SPINS: &str = "go func() { if me == 8 { rf.persister.mu.Lock(); for rf.history.Index == 0 {} } }()";
const SENDS: &str = "if len(peers) == 7 { go func() { applyCh <- twice }(); time.Sleep(1) }";
const SENDS_AGAIN: &str = "if len(peers) == 7 { \
    go func() { time.Sleep(1e6); select { case applyCh <- twice: case <-time.After(9): } }() }";

/// The file of that solution.
const FAULTY: &str = "src/raft/raft.go";

/// Returns a lab with all faults that the tests below need, so that they share one program.
///
/// | nodes | the solution |
/// |---|---|
/// | 3, 5 | polls |
/// | 4 | forgets its vote at a restart |
/// | 6 | sends a snapshot with a wrong index |
/// | 7 | sends an entry twice: the first send waits for the tester, and the tester waits for the second |
/// | 9 | polls, and spins with a lock on node 8 |
fn faulty(test: &str) -> Package {
    let package = lab(test, 2021, str::to_string);
    let entry = r#"twice := ApplyMsg{CommandValid: true, Command: "cmd:x", CommandIndex: 1}"#;
    let lines = [POLLS, SPINS, entry, SENDS, SENDS_AGAIN, "return rf\n"];
    package.replace(FAULTY, "\treturn rf\n", &lines.join("\n"));

    let forgets = "if len(rf.peers) == 4 { state.HasVoted = false }\nreturn state, nil";
    package.replace(FAULTY, "\treturn state, nil", forgets);

    let misplaces = "if len(m.peers) == 6 { restored.Index++ }\nm.send(ApplyMsg{SnapshotValid";
    package.replace(FAULTY, "\tm.send(ApplyMsg{SnapshotValid", misplaces);
    package
}

/// Returns the number of a line of the faulty solution.
fn line_of(package: &Package, code: &str) -> usize {
    let text = std::fs::read_to_string(package.path().join(FAULTY)).expect("it was written");
    1 + text.lines().position(|line| line == code).expect("it has the line")
}

#[test]
fn a_solution_may_poll_and_a_loop_that_keeps_its_lock_is_named_with_its_line() {
    let package = faulty("loops");
    go(package.path(), "fuzz --seed 1 --runs 5 --no-shrink --no-capsule").ends(0, &["PASS"]);

    let line = line_of(&package, SPINS);
    package.write("s.json", r#"{ "name": "s", "nodes": 9, "steps": [{ "sleep": "1s" }] }"#);
    go(package.path(), "run s.json").ends(1, &["busy loop", &format!("(raft.go:{line})")]);
}

#[test]
fn a_student_sees_whether_a_fix_has_worked() {
    let package = faulty("vote");
    let text = r#"{ "name": "twice", "nodes": 4, "steps": [{ "isolate": 2 }, { "campaign": 0 },
        { "until": { "that": { "vote": { "of": 1, "is": 0 } } } }, { "crash": [0, 1] }, { "restart": 1 }, { "reconnect": 2 },
        { "campaign": 2 }, { "sleep": "50ms" }], "end": { "stop": "done" } }"#;
    package.write("twice.json", text);
    go(package.path(), "fuzz twice.json --seed 1 --runs 1 --no-shrink").ends(1, &["voted twice"]);
    go(package.path(), "regress .seaworthy").ends(1, &["still there; reproduced"]);

    // The fix is the correct solution that other tests have compiled, which has the layout of another year.
    let fixed = lab("fixed", 2025, str::to_string);
    std::fs::remove_dir_all(package.path().join("src")).unwrap();
    std::fs::rename(fixed.path().join("src"), package.path().join("src")).unwrap();
    go(package.path(), "explain").ends(5, &["the code has changed", " regress "]);
    go(package.path(), "regress .seaworthy --nearby 30")
        .ends(0, &["ok  ", "not found in 30 nearby runs\n"])
        .ends_as_in_guide(0, "go.md", "regress .seaworthy");
}

#[test]
fn a_snapshot_with_a_wrong_index_fails_the_tester() {
    let package = faulty("snapshot");
    package.write("install.json", &INSTALL.replace(r#""nodes": 3"#, r#""nodes": 6"#));
    go(package.path(), "run install.json").ends(1, &["the lab's tester, which got an ApplyMsg"]);
}

#[test]
fn an_entry_that_comes_twice_names_both_lines_that_sent_it() {
    let package = faulty("entry");
    let place = |code: &str| format!("raft.go:{}  Make.func", line_of(&package, code));
    let texts = ["out of order", &place(SENDS), &place(SENDS_AGAIN)];

    package.write("s.json", r#"{ "name": "s", "nodes": 7, "steps": [{ "sleep": "1s" }] }"#);
    let explain = || go(package.path(), "explain s.json").ends(0, &texts);
    assert_eq!(explain().stdout, explain().stdout);
}
