//! The commands for capsules: `fuzz`, `replay`, `shrink`, `explain` and `regress`.

use crate::support::{program, text};
#[cfg(feature = "mutations")]
use seaworthy_failure::capsule::Capsule;
#[cfg(feature = "mutations")]
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Output;
#[cfg(feature = "mutations")]
use test_host::assert_omits;

fn seaworthy(arguments: &[&str]) -> Output {
    program().args(arguments).output().expect("the program starts")
}

/// Returns the path of a directory for one test, which does not exist yet.
fn new_directory(name: &str) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("capsules").join(name);
    let _ = std::fs::remove_dir_all(&directory);
    directory
}

fn as_text(path: &Path) -> &str {
    path.to_str().expect("paths of tests are UTF-8")
}

/// Runs the program, which must exit with `code` and print `expected`. Returns standard output.
#[track_caller]
fn expect(arguments: &[&str], code: i32, expected: &str) -> String {
    let output = seaworthy(arguments);
    let out = text(&output.stdout);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {out}{error}");
    assert!(
        out.contains(expected) || error.contains(expected),
        "{arguments:?}: {expected:?} is not in {out}{error}"
    );
    out
}

/// Runs a campaign that writes one capsule. Returns its path and the output.
#[cfg(feature = "mutations")]
fn find_capsule(name: &str, bug: &str, more: &[&str]) -> (PathBuf, String) {
    capsule_of(name, &[&["--seed", "7", "--runs", "2000", "--mutation", bug], more].concat())
}

/// Does the same with the run of a saved scenario.
#[cfg(feature = "mutations")]
fn saved_capsule(name: &str, bug: &str) -> (PathBuf, String) {
    let (path, scenario) = crate::support::saved_draw(bug);
    capsule_of(name, &[as_text(&path), "--seeds", &format!("{}..{}", scenario.seed.0, scenario.seed.0 + 1)])
}

#[cfg(feature = "mutations")]
fn capsule_of(name: &str, campaign: &[&str]) -> (PathBuf, String) {
    let directory = new_directory(name);
    let arguments = [&["fuzz", "--capsules", as_text(&directory)], campaign].concat();
    let out = expect(&arguments, 1, "capsule");
    let files: Vec<PathBuf> = std::fs::read_dir(&directory)
        .expect("the directory exists")
        .map(|entry| entry.expect("it can be read").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "json"))
        .collect();
    assert_eq!(files.len(), 1, "{files:?}");
    (files[0].clone(), out)
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn capsules_of_a_campaign_can_be_replayed_explained_and_shrunk() {
    let (path, out) = saved_capsule("whole", "truncate_on_any_append");
    assert!(out.contains(&format!("capsule: {}", as_text(&path))), "{out}");
    assert!(out.contains("minimal reproduction: "), "{out}");

    let capsule = as_text(&path);
    expect(&["replay", capsule], 1, "reproduced: the digest is the same as in the capsule");
    expect(&["replay", capsule, "--approximate"], 1, "still fails in the same way, by nearest match");
    let explained = expect(&["explain", capsule], 0, "Violation at ");
    for part in [
        "   1. ",
        "Broken rule of no_truncation_below_commit: A node never removes",
        "receives a heartbeat (term 1) from",
        "\nnext: ",
    ] {
        assert!(explained.contains(part), "{part} is not in {explained}");
    }

    // If the seed no longer gives the same run, only the minimal reproduction is explained.
    let mut other: Value =
        serde_json::from_str(&std::fs::read_to_string(&path).expect("the file exists")).expect("JSON");
    other["seed"] = "0x1".into();
    other["scenario"]["steps"] = serde_json::json!([]);
    let changed = path.parent().expect("the file has a parent").with_file_name("whole_other.json");
    std::fs::write(&changed, other.to_string()).expect("the directory is writable");
    expect(&["explain", as_text(&changed)], 0, "The minimal reproduction");

    let before = std::fs::read_to_string(&path).expect("the file exists");
    let saved = path.with_file_name("minimal.json");
    expect(&["shrink", capsule, "--output", as_text(&saved)], 0, ", shrunk from ");
    assert_eq!(
        std::fs::read_to_string(&path).expect("the file exists"),
        before,
        "a shrunk capsule does not change"
    );
    expect(&["run", as_text(&saved)], 1, "FAIL no_truncation_below_commit  in shrunk_no_truncation_below");
    assert_eq!(
        std::fs::read_to_string(&saved).expect("the file exists"),
        expect(&["shrink", capsule], 0, "shrunk in "),
        "the saved text is the printed one"
    );
    std::fs::remove_file(&saved).expect("the file exists");

    let suite = as_text(path.parent().expect("the file has a parent"));
    // Whether the search finds a client-visible impact depends on the run.
    let _ = std::fs::remove_dir_all(path.with_file_name("harm"));
    expect(&["regress", suite], 0, "1 capsule passed");
    let document: Value =
        serde_json::from_str(&expect(&["regress", suite, "--format", "json"], 0, "reproduced"))
            .expect("JSON");
    assert_eq!(document["failed"], 0);
    assert_eq!(document["capsules"][0]["as_it_should"], true);
    assert_eq!(document["capsules"][0]["capsule"]["story"]["one_minimal"], true);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn regress_reports_fixed_changed_and_invalid_capsules() {
    let (path, _) = find_capsule("suite", "vote_not_persisted", &["--no-shrink"]);
    let suite = path.parent().expect("the file has a parent");
    let whole = std::fs::read_to_string(&path).expect("the file exists");
    assert!(Capsule::parse(&whole).expect("it is valid").reproduction.is_none(), "--no-shrink was given");
    let mut capsule: Value = serde_json::from_str(&whole).expect("JSON");
    let write = |name: &str, capsule: &Value| {
        std::fs::write(suite.join(name), capsule.to_string()).expect("the directory is writable");
    };

    // As if it were a real bug, which this build has fixed.
    capsule["scenario"].as_object_mut().expect("an object").remove("mutation");
    write("fixed.json", &capsule);
    expect(&["regress", as_text(suite)], 0, "2 capsules passed");
    expect(&["replay", as_text(&suite.join("fixed.json"))], 5, "not reproduced");
    capsule["sim_version"] = 1.into();
    write("fixed.json", &capsule);
    expect(&["regress", as_text(suite)], 0, "fixed.json  not found in 1000 nearby runs\n");
    expect(&["replay", as_text(&suite.join("fixed.json"))], 0, "PASS not found in 1000 nearby runs");

    // An injected bug that is no longer reproduced.
    capsule = serde_json::from_str(&whole).expect("JSON");
    capsule["digest"] = Value::from(whole.split("\"digest\": \"").nth(1).expect("a digest")[..1].repeat(16));
    write("other.json", &capsule);
    expect(&["replay", as_text(&suite.join("other.json"))], 5, "not reproduced");
    expect(&["regress", as_text(suite)], 5, "1 of 3 capsules failed");

    write("nonsense.json", &Value::from("x"));
    let out = expect(&["regress", as_text(suite)], 3, "2 of 4 capsules failed\n  1 could not be read or run");
    assert_eq!(out.matches("FAIL ").count(), 2, "{out}");
    assert!(out.contains("invalid capsule"), "{out}");
}

/// The regression tests in `tests/capsules`.
#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn committed_capsules_still_fail_also_as_capsules_of_another_version() {
    use seaworthy_failure::capsule::{Answer, Capsule};
    let suite = crate::support::root().join("tests/capsules");
    expect(&["regress", "tests/capsules"], 0, " capsules passed");
    let mut paths: Vec<PathBuf> = std::fs::read_dir(suite)
        .expect("it is in the repository")
        .map(|entry| entry.expect("it can be read").path())
        .collect();
    paths.sort();
    assert!(paths.len() >= 14);
    for path in paths {
        let text = std::fs::read_to_string(&path).expect("it can be read");
        let mut capsule = Capsule::parse(&text).expect("it is a capsule");
        assert_eq!(Capsule::parse(&capsule.to_json()).as_ref(), Ok(&capsule), "{}", path.display());
        capsule.sim_version = 1;
        let replayed = capsule.replay().expect("the build has the bug");
        assert_eq!(replayed.answer, Answer::StillFails, "{}", path.display());
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn failures_are_printed_if_no_capsule_is_written() {
    let directory = new_directory("none");
    let fuzz = ["fuzz", "--seed", "7", "--runs", "99", "--mutation", "vote_not_persisted"];
    let with = |more: &[&'static str]| fuzz.iter().chain(more).copied().collect::<Vec<_>>();
    let out = expect(&with(&["--no-capsule"]), 1, "durable_vote");
    assert_omits(&out, &["capsule"]);
    assert!(!directory.exists());
    expect(&with(&["--no-capsule", "--capsules", "x"]), 2, "cannot be used with");
    // A directory takes the place of the capsule.
    let (path, _) = find_capsule("taken", "vote_not_persisted", &["--no-shrink"]);
    std::fs::remove_file(&path).and_then(|()| std::fs::create_dir(&path)).expect("the file can be replaced");
    let directory = path.parent().expect("the file has a parent");
    let arguments = [&fuzz[..], &["--capsules", as_text(directory)]].concat();
    let out = expect(&arguments, 3, as_text(&path));
    assert!(out.contains("durable_vote"), "the violation is printed: {out}");
    assert!(out.contains("\"name\": \"shrunk_durable_vote\""), "the minimal reproduction is printed: {out}");
    let out = seaworthy(&[&arguments[..], &["--format", "json"]].concat());
    assert_eq!(out.status.code(), Some(3));
    let document: Value = serde_json::from_slice(&out.stdout).expect("JSON");
    let capsule = &document["runs"][0]["capsule"];
    assert_eq!(capsule["file"], Value::Null);
    assert_eq!(
        capsule["story"]["scenario"]["name"], "shrunk_durable_vote",
        "the minimal reproduction is in the document: {capsule}"
    );
    let json = expect(&with(&["--no-capsule", "--format", "json"]), 1, "durable_vote");
    let document: Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(document["runs"][0]["capsule"], Value::Null);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn failing_scenarios_can_be_shrunk() {
    let example = "scenarios/mutations/prior_term_commit_by_counting.json";
    let out = expect(&["shrink", example], 0, "commit_legality");
    assert!(out.contains("\"expect\": { \"violation\": \"commit_legality\" }"), "{out}");
    assert_eq!(out, expect(&["shrink", example], 0, ", shrunk from a run of "), "shrinking is deterministic");
}

#[test]
#[ignore = "slow"]
fn invalid_arguments_of_capsule_commands_are_explained() {
    let scenario = "scenarios/leader_disconnect_reconnect_5.json";
    expect(&["shrink", scenario, "--seed", "3"], 5, "no violation with seed 0x3");
    expect(&["shrink", "no_such.json"], 3, "no_such.json: No such file");
    expect(&["replay", "./no_such.json"], 3, "no_such.json: No such file");
    expect(&["replay", scenario], 3, "this is a scenario, expected a capsule");
    expect(&["explain", scenario], 3, "nothing to explain");
    expect(&["regress", scenario], 3, "this is a scenario");
    expect(&["replay", "./Cargo.toml"], 3, "invalid capsule: ");
    expect(&["replay", "nonsense"], 2, "no capsule has this name");
    expect(&["replay", "5", "--approximate"], 2, "--approximate needs a capsule");
    expect(&["replay", "./x.json", "--digest", "0000000000000000"], 2, "need a seed: a capsule has its own");
    expect(&["regress", "crates/view"], 4, "no capsules in crates/view (*.json");
    expect(&["regress"], 2, "required");
    if cfg!(target_os = "linux") {
        expect(&["shrink", "/dev/zero"], 3, "/dev/zero");
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn inconsistent_capsules_are_refused_and_stay_unchanged() {
    let (path, _) = find_capsule("inconsistent", "vote_not_persisted", &["--no-shrink"]);
    let whole = std::fs::read_to_string(&path).expect("the file exists");
    let inconsistent = path.with_file_name("inconsistent.json");
    let write = |text: String| std::fs::write(&inconsistent, text).expect("the directory is writable");
    write(whole.replacen("\"signature\": \"", "\"signature\": \"not ", 1));
    expect(&["replay", as_text(&inconsistent)], 3, "its `signature` is not that of its `violation`");
    // Another bug violates another property.
    let other =
        whole.replace("\"mutation\": \"vote_not_persisted\"", "\"mutation\": \"candidacy_not_persisted\"");
    assert_ne!(other, whole);
    write(other.clone());
    expect(&["shrink", as_text(&inconsistent)], 5, "could not shrink");
    assert_eq!(std::fs::read_to_string(&inconsistent).expect("the file exists"), other);
    let mut limited: Value = serde_json::from_str(&whole).expect("JSON");
    limited["events_max"] = 1.into();
    write(limited.to_string());
    expect(&["replay", as_text(&inconsistent), "--approximate"], 5, "can no longer be repeated");
}

#[cfg(feature = "mutations")]
#[test]
fn capsules_with_the_wrong_property_are_not_reproduced() {
    let (path, _) = find_capsule("edited", "vote_not_persisted", &["--no-shrink"]);
    let whole = std::fs::read_to_string(&path).expect("the file exists");
    let mut capsule: Value = serde_json::from_str(&whole).expect("JSON");
    capsule["violation"]["property"] = "no_panic".into();
    std::fs::write(&path, capsule.to_string()).expect("the file can be written");
    expect(&["replay", as_text(&path)], 3, "has the rule vote_not_durable, which is no rule of no_panic");
    capsule["violation"]["facts"] =
        serde_json::json!({ "rule": "panicked", "message": "oh", "location": "here" });
    capsule["signature"] = "no_panic: panicked: oh (here)".into();
    std::fs::write(&path, capsule.to_string()).expect("the file can be written");
    expect(&["replay", as_text(&path)], 5, "violates something other than the capsule says");
    expect(&["regress", as_text(&path)], 5, "1 of 1 capsule failed");
    expect(&["explain", as_text(&path)], 5, "violates something other than the capsule says");
}

/// Fields that only describe the run are compared with it too.
#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn capsules_with_edited_fields_are_not_reproduced() {
    type Edit = (&'static str, fn(&mut Value));
    let (path, _) = find_capsule("touched", "vote_not_persisted", &["--no-harm"]);
    let whole = std::fs::read_to_string(&path).expect("the file exists");

    let edits: [Edit; 5] = [
        ("violation", |capsule| capsule["violation"]["record"] = 7.into()),
        ("size", |capsule| capsule["size"]["deliveries"] = 7.into()),
        ("schedule", |capsule| drop(capsule["schedule"].as_array_mut().expect("a list").pop())),
        ("story.violation", |capsule| capsule["story"]["violation"]["record"] = 7.into()),
        ("story.size", |capsule| capsule["story"]["size"]["externals"] = 77.into()),
    ];
    for (field, edit) in edits {
        let mut capsule: Value = serde_json::from_str(&whole).expect("JSON");
        edit(&mut capsule);
        std::fs::write(&path, capsule.to_string()).expect("the file can be written");
        expect(&["replay", as_text(&path)], 5, &format!("`{field}` in the capsule does not match it"));
        expect(&["regress", as_text(&path)], 5, "1 of 1 capsule failed");
        let explained =
            expect(&["explain", as_text(&path)], 5, &format!("`{field}` in the capsule does not match it"));
        assert_eq!(explained, "");
        // `shrink` replaces a wrong minimal reproduction.
        let is_of_run = !field.contains('.');
        if is_of_run {
            expect(&["shrink", as_text(&path)], 5, &format!("`{field}` in the capsule does not match it"));
        }
    }

    let unknown_fields: [Edit; 2] = [
        ("violation", |capsule| capsule["violation"]["strange"] = 7.into()),
        ("story.violation", |capsule| capsule["story"]["violation"]["strange"] = 7.into()),
    ];
    for (field, edit) in unknown_fields {
        let mut capsule: Value = serde_json::from_str(&whole).expect("JSON");
        edit(&mut capsule);
        std::fs::write(&path, capsule.to_string()).expect("the file can be written");
        expect(&["replay", as_text(&path)], 3, &format!("invalid capsule: {field}: unknown field `strange`"));
    }

    // Some editors write a byte order mark.
    std::fs::write(&path, format!("\u{feff}{whole}")).expect("the file can be written");
    expect(&["replay", as_text(&path)], 1, "reproduced");
    expect(&["run", as_text(&path)], 1, "FAIL durable_vote");
    expect(&["validate", as_text(&path)], 3, "this is a capsule");
    expect(&["replay", as_text(&path), "--strategy", "swarm"], 2, "--strategy");

    let existing = path.with_extension("json.tmp");
    std::fs::write(&path, &whole).expect("the file can be written");
    std::fs::write(&existing, "another file").expect("the file can be written");
    expect(&["shrink", as_text(&path), "--no-harm"], 0, ", shrunk from a run of ");
    assert_eq!(std::fs::read_to_string(&existing).expect("the file exists"), "another file");
    let files = std::fs::read_dir(path.parent().expect("the file has a parent")).expect("it can be read");
    assert_eq!(files.count(), 3, "no temporary file is left");
}

/// Opening a pipe would wait for a writer.
#[cfg(unix)]
#[test]
fn pipes_in_a_directory_are_ignored() {
    let directory = new_directory("pipe");
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    let pipe = directory.join("pipe.json");
    let made = std::process::Command::new("mkfifo").arg(&pipe).status().expect("mkfifo starts");
    assert!(made.success());
    expect(&["regress", as_text(&directory)], 4, "no capsules in");
    expect(&["validate", as_text(&directory)], 4, "no scenario files in");
    std::os::unix::fs::symlink("no_such.json", directory.join("link.json")).expect("links can be created");
    expect(&["validate", as_text(&directory)], 3, "link.json: No such file");
}

#[cfg(all(feature = "mutations", unix))]
#[test]
#[ignore = "slow"]
fn reproductions_that_cannot_be_saved_are_printed() {
    let (path, _) = find_capsule("unsaved", "vote_not_persisted", &["--no-shrink"]);
    let whole = std::fs::read_to_string(&path).expect("the file exists");
    expect(&["shrink", as_text(&path), "--output", as_text(&path)], 2, "--output must not name an input");
    assert_eq!(std::fs::read_to_string(&path).expect("the file exists"), whole, "the capsule is unchanged");

    if cfg!(target_os = "linux") {
        let printed = expect(&["shrink", as_text(&path), "--output", "/dev/full"], 3, "No space left");
        assert!(printed.contains("\"name\": \"shrunk_durable_vote\""), "not printed: {printed}");
    } else {
        expect(&["shrink", as_text(&path)], 0, ", shrunk from a run of ");
    }
    let kept = std::fs::read_to_string(&path).expect("the file exists");
    assert!(kept.contains("\"story\""), "the capsule has it too");

    // A name of the maximum length: the temporary file next to it needs a shorter one.
    let long = path.with_file_name(format!("{}.json", "a".repeat(250)));
    std::fs::write(&long, &whole).expect("the file can be written");
    expect(&["shrink", as_text(&long)], 0, ", shrunk from a run of ");
    assert_eq!(std::fs::read_to_string(&long).expect("the file exists"), kept);

    let stuck = path.with_file_name("stuck.json");
    std::fs::write(&stuck, &whole).expect("the file can be written");
    let mut permissions = std::fs::metadata(&stuck).expect("the file exists").permissions();
    permissions.set_readonly(true);
    std::fs::set_permissions(&stuck, permissions).expect("the test owns the file");
    let printed = expect(&["shrink", as_text(&stuck)], 3, "stuck.json: the file is read-only");
    assert!(printed.contains("\"name\": \"shrunk_durable_vote\""), "not printed: {printed}");
    assert_eq!(std::fs::read_to_string(&stuck).expect("the file exists"), whole);

    // The temporary files of a hundred interrupted writes.
    let crowded = path.with_file_name("crowded.json");
    std::fs::write(&crowded, &whole).expect("the file can be written");
    for number in 0..=100 {
        let end = if number == 0 { ".tmp".to_string() } else { format!(".{number}.tmp") };
        std::fs::write(path.with_file_name(format!("crowded.json{end}")), "")
            .expect("the file can be written");
    }
    let printed = expect(&["shrink", as_text(&crowded)], 3, "crowded.json.100.tmp: File exists");
    assert!(printed.contains("\"name\": \"shrunk_durable_vote\""), "not printed: {printed}");

    // The relative path to the schema would be wrong in another directory.
    let example = "scenarios/mutations/vote_not_persisted.json";
    assert!(
        std::fs::read_to_string(crate::support::root().join(example))
            .expect("the file exists")
            .contains("$schema")
    );
    let printed = expect(&["shrink", example], 0, "shrunk_durable_vote");
    assert!(!printed.contains("$schema"), "{printed}");
}

#[cfg(all(feature = "mutations", unix))]
#[test]
#[ignore = "slow"]
fn saved_files_follow_links_and_keep_their_permissions() {
    use std::os::unix::fs::PermissionsExt;
    let directory = new_directory("links");
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    let target = directory.join("target.json");
    let link = directory.join("link.json");
    std::fs::write(&target, "old").expect("the file can be written");
    std::fs::set_permissions(&target, std::fs::Permissions::from_mode(0o600))
        .expect("the test owns the file");
    std::os::unix::fs::symlink("target.json", &link).expect("links can be created");
    let example = "scenarios/mutations/vote_not_persisted.json";
    expect(&["shrink", example, "--output", as_text(&link)], 0, "minimal reproduction written to");
    assert!(std::fs::symlink_metadata(&link).expect("the file exists").is_symlink());
    assert!(std::fs::read_to_string(&target).expect("the file exists").contains("shrunk_durable_vote"));
    assert_eq!(std::fs::metadata(&target).expect("the file exists").permissions().mode() & 0o777, 0o600);
    let device = directory.join("device");
    std::os::unix::fs::symlink("/dev/null", &device).expect("links can be created");
    expect(&["shrink", example, "--output", as_text(&device)], 0, "minimal reproduction written to");
    assert!(
        !std::fs::metadata("/dev/null").expect("the file exists").is_file(),
        "the device is not replaced"
    );
}

#[cfg(all(feature = "mutations", unix))]
#[test]
#[ignore = "slow"]
fn reproductions_of_capsules_from_a_pipe_are_printed() {
    let (path, _) = find_capsule("piped", "vote_not_persisted", &["--no-shrink"]);
    let whole = std::fs::read_to_string(&path).expect("the file exists");
    let output = crate::support::run_on_pipe("shrink", &path.with_file_name("pipe"), whole.clone());
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("\"name\": \"shrunk_durable_vote\""), "{}", text(&output.stdout));
    assert_eq!(std::fs::read_to_string(&path).expect("the file exists"), whole);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn explanations_begin_with_the_initial_disks() {
    let (path, _) = saved_capsule("disks", "pre_vote_not_refused");
    let printed = expect(&["explain", as_text(&path)], 0, "Violation at ");
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let first: Vec<String> =
        printed.lines().skip(2).take_while(|line| !line.contains("end: heal")).map(words).collect();
    let expected = [
        "1. 0.000ms node 0 starts in term 1 with a log up to index 1.",
        "2. 0.000ms node 1 starts in term 3.",
    ];
    assert_eq!(first, expected);
}

/// The point of no return needs a thousand branches of the run.
#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn explain_says_why_it_has_no_point_of_no_return() {
    let (path, _) = find_capsule("when", "vote_not_persisted", &["--no-shrink"]);
    expect(&["explain", as_text(&path), "-v"], 0, "searching for the point of no return");
    let mut capsule: Value =
        serde_json::from_str(&std::fs::read_to_string(&path).expect("the file exists")).expect("JSON");
    capsule["digest"] = "0123456789abcdef".into();
    std::fs::write(&path, capsule.to_string()).expect("the file can be written");
    expect(&["shrink", as_text(&path)], 0, "this is not the recorded run");
    let directory = path.parent().expect("the file has a parent");
    let scenario = directory.join("long.json");
    let text = r#"{ "name": "long", "nodes": 3, "steps": [{ "sleep": "200s" }, { "assert": "no_leader" }] }"#;
    std::fs::write(&scenario, text).expect("the file can be written");
    let long = directory.join("long");
    let out = expect(
        &["fuzz", as_text(&scenario), "--seeds", "0..1", "--no-shrink", "--capsules", as_text(&long)],
        1,
        "expectation",
    );
    let capsule = out.lines().find_map(|line| line.strip_prefix("capsule: ")).expect("there is one");
    expect(&["explain", capsule, "-v"], 0, "the run is too long to search");
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn capsules_with_deeply_nested_steps_can_be_read() {
    let directory = new_directory("deep");
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    let file = directory.join("deep.json");

    let mut step = r#"{ "tick": { "nodes": 0, "timer": "election" } }"#.to_string();
    for _ in 0..20 {
        step = format!(r#"{{ "repeat": {{ "times": 1, "steps": [{step}] }} }}"#);
    }
    let text = format!(
        r#"{{ "name": "deep", "nodes": 3, "mutation": "vote_not_persisted", "steps": [{step}, {{ "sleep": "1s" }}] }}"#
    );
    std::fs::write(&file, text).expect("the file can be written");

    let capsules = directory.join("found");
    expect(
        &[
            "fuzz",
            as_text(&file),
            "--runs",
            "3",
            "--seed",
            "1",
            "--no-harm",
            "--capsules",
            as_text(&capsules),
        ],
        1,
        "capsule: ",
    );
    expect(&["regress", as_text(&capsules)], 0, "1 capsule passed");
}
