//! The JUnit reports of `run`, `fuzz`, `merge` and `regress`.

use crate::support::{program, text};
use seaworthy_record::violation::Property;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Creates a directory with small scenarios.
fn directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("junit").join(name);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(directory.join("empty")).expect("a directory can be made");
    for (name, fields) in [
        ("calm", r#""steps": [{ "sleep": "1s" }]"#),
        ("wiped", r#""steps": [{ "sleep": "1s" }, { "crash": 0 }, { "wipe": 0 }]"#),
        (
            "flaky",
            r#""steps": [{ "until": { "that": "single_leader", "within": "200ms" } }], "end": { "stop": "short" }"#,
        ),
        ("found", r#""steps": [{ "assert": "single_leader" }], "expect": { "violation": "expectation" }"#),
        ("missed", r#""expect": { "violation": "election_safety" }"#),
    ] {
        let scenario = format!(r#"{{ "name": "{name}", "nodes": 3, {fields} }}"#);
        fs::write(directory.join(format!("{name}.json")), scenario).expect("it can be written");
    }
    directory
}

/// Runs a command that must end with `code`, and returns its report.
#[track_caller]
fn report(directory: &Path, command: &str, code: i32) -> String {
    let output =
        program().current_dir(directory).args(command.split(' ')).args(["--junit", "report.xml"]).output();
    let output = output.expect("the program starts");
    assert_eq!(output.status.code(), Some(code), "{command}: {}", text(&output.stderr));
    fs::read_to_string(directory.join("report.xml")).expect("it was written")
}

fn attribute<'a>(element: &'a str, name: &str) -> &'a str {
    let (_, rest) =
        element.split_once(&format!(" {name}=\"")).unwrap_or_else(|| panic!("no {name}: {element}"));
    rest.split('"').next().expect("it has a value")
}

/// Returns the XML of each test by `CLASS.NAME`, without the package.
fn tests(report: &str) -> BTreeMap<String, &str> {
    let class = |test| attribute(test, "classname").rsplit('.').next().expect("it has a part");
    report
        .split("<testcase")
        .skip(1)
        .map(|test| (format!("{}.{}", class(test), attribute(test, "name")), test))
        .collect()
}

fn status(report: &str, name: &str) -> &'static str {
    let test = tests(report)[name];
    ["failure", "error", "skipped"]
        .into_iter()
        .find(|tag| test.contains(&format!("<{tag}")))
        .unwrap_or("passed")
}

#[test]
#[ignore = "slow"]
fn a_property_passes_only_if_it_was_checked_and_not_waived() {
    let directory = directory("statuses");

    for command in ["run X.json", "run X.json --seeds 0..2", "fuzz X.json --runs 2 --seed 1 --no-capsule"] {
        for (name, code, expected) in [
            (
                "calm",
                0,
                "election_safety=passed convergence=passed no_panic=passed read_safety=skipped \
                 expectation=skipped",
            ),
            ("wiped", 0, "election_safety=skipped convergence=skipped no_panic=passed"),
            ("found", 0, "expectation=passed convergence=skipped"),
            ("missed", 1, "election_safety=failure expectation=skipped"),
        ] {
            let report = report(&directory, &command.replace('X', name), code);
            assert_eq!(tests(&report).len(), Property::ALL.len() + 1);
            assert_eq!(status(&report, "command.finished"), "passed");
            for (property, expected) in expected.split(' ').filter_map(|pair| pair.split_once('=')) {
                assert_eq!(
                    status(&report, &format!("{name}.{property}")),
                    expected,
                    "{command}: {name}.{property}"
                );
            }
            let cause =
                if command.starts_with("run") { "the disk of node 0 was wiped" } else { "a wiped disk" };
            assert_eq!(report.contains(&format!("waived: {cause}")), name == "wiped");
        }
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_red_night_has_the_names_of_a_green_one_and_the_violation_in_message_and_body() {
    let directory = directory("nights");
    let green = report(&directory, "fuzz --runs 3 --seed 1", 0);
    let red = report(&directory, "fuzz --runs 600 --seed 9 --mutation commit_not_capped --no-shrink", 1);
    assert!(tests(&green).keys().eq(tests(&red).keys()));
    let test = tests(&red)["portfolio.commit_legality"];
    let message = attribute(test, "message");
    assert!(message.starts_with("Node ") && test.contains(&format!(">{message}\n")), "{test}");
    assert!(
        ["\nrule: A ", "\nreplay: ", "\ncapsule: .seaworthy"].iter().all(|line| test.contains(line)),
        "{test}"
    );
    assert!(report(&directory, "regress .seaworthy", 0).contains(r#"tests="2" failures="0" errors="0""#));
}

#[test]
fn a_report_has_only_attributes_that_the_schema_of_jenkins_allows() {
    let report = report(&directory("schema"), "run calm.json", 0);
    for (element, allowed) in [
        ("<testsuites ", "name time tests failures errors"),
        ("<testsuite ", "name time tests failures errors skipped file"),
        ("<testcase ", "name time classname"),
    ] {
        let (_, rest) = report.split_once(element).expect("the report has this element");
        let attributes = rest.split('>').next().expect("the tag ends");
        for (name, _) in attributes.split(' ').filter_map(|attribute| attribute.split_once('=')) {
            assert!(allowed.split(' ').any(|known| known == name), "{element}{attributes}");
        }
    }
    assert_eq!(attribute(&report, "file"), "calm.json");
}

#[test]
#[ignore = "slow"]
fn the_error_of_a_node_that_cannot_start_leaves_out_its_command() {
    let directory = directory("tokens");
    fs::write(directory.join("mine.toml"), "[node.mine]\ncommand = 'TOKEN=hush'").expect("it can be written");
    for command in ["run calm.json", "fuzz"] {
        for node in ["--node-command TOKEN=hush", "--project mine.toml"] {
            let report = report(&directory, &format!("{command} {node}"), 3);
            assert_eq!(status(&report, "command.finished"), "error");
            assert_eq!(report.matches("hush").count(), 0, "{report}");
        }
    }
}

#[test]
fn scenarios_with_one_name_get_two_classes_and_the_times_add_up() {
    let report = report(&directory("twice"), "run calm.json calm.json", 0);
    assert_eq!(tests(&report).len(), 2 * Property::ALL.len() + 1);
    let millis = |element| attribute(element, "time").replace('.', "").parse::<u64>().expect("a number");
    assert!(millis(&report) > 0);
    assert_eq!(tests(&report).into_values().map(millis).sum::<u64>(), millis(&report));
}

#[test]
#[ignore = "slow"]
fn resumed_and_merged_campaigns_have_the_same_report() {
    let directory = directory("same");
    let fuzz = |more: &str| {
        report(&directory, &format!("fuzz flaky.json --seed 1 --max-fail 999 --no-capsule {more}"), 1)
    };
    let whole = fuzz("--runs 300");
    for shard in 0..2 {
        fuzz(&format!("--runs 300 --shard-count 2 --shard-index {shard} --results {shard}"));
    }
    assert_eq!(report(&directory, "merge 1 0 --scenario flaky.json --no-capsule", 1), whole);
    assert_eq!(fuzz("--runs 300 --results 0"), whole);
    assert_eq!(fuzz("--runs 300 --results 0"), whole, "with nothing left to run");
}

#[test]
fn regress_reports_an_open_bug_as_a_failure_and_an_invalid_capsule_as_an_error() {
    let directory = directory("regress");
    report(&directory, "fuzz flaky.json --runs 50 --seed 1 --no-shrink --capsules kept", 1);
    fs::write(directory.join("kept/broken.json"), "{").expect("it can be written");
    let report = report(&directory, "regress kept", 1);
    assert_eq!(status(&report, "broken.capsule"), "error");
    for part in
        [r#"name="expectation" classname="seaworthy.regress.expectation-"#, "<failure", "\ncapsule: kept"]
    {
        assert!(report.contains(part), "{part}: {report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_command_replaces_a_green_report() {
    let directory = directory("refused");
    for (command, code, why) in [
        ("run absent.json", 3, "absent.json"),
        ("run calm.json --html absent/run.html", 3, "could not begin"),
        ("run calm.json --seeds 0..2 --view full", 2, "--view needs"),
        ("fuzz --shard-index 2 --shard-count 2", 2, "--shard-index 2"),
        ("run calm.json --sedes 0..2", 2, "--sedes"),
        ("merge absent", 3, "absent"),
        ("regress empty", 4, "no capsules"),
    ] {
        report(&directory, "run calm.json", 0);
        let report = report(&directory, command, code);
        assert_eq!((tests(&report).len(), status(&report, "command.finished")), (1, "error"), "{command}");
        assert!(report.contains(why), "{report}");
    }
}

#[test]
fn a_report_never_replaces_an_input() {
    let directory = directory("input");
    fs::write(directory.join("report.xml"), "input").expect("it can be written");
    for command in [
        "run --sedes",
        "run report.xml",
        "regress report.xml",
        "merge report.xml",
        "fuzz --results report.xml",
    ] {
        assert_eq!(report(&directory, command, 2), "input");
    }
}
