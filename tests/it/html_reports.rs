//! HTML reports, and the other views of traces, as files. `tests/browser` opens the reports in a browser.

#[cfg(feature = "mutations")]
use crate::support::assert_current;
use crate::support::{not_found, program, text};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Output;

const SCENARIO: &str = "scenarios/leader_disconnect_reconnect_5.json";

fn seaworthy(arguments: &[&str]) -> Output {
    program().args(arguments).output().expect("the program starts")
}

/// Creates an empty directory.
fn empty_directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("pages").join(name);
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    directory
}

fn as_text(path: &Path) -> &str {
    path.to_str().expect("the path is UTF-8")
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).expect("the file exists")
}

/// Returns the data that the script of a report reads.
fn data(page: &str) -> Value {
    let (_, rest) = page.split_once(r#"id="run">"#).expect("the report has data");
    serde_json::from_str(rest.split_once("</script>").expect("the data ends").0).expect("it is JSON")
}

#[test]
fn reports_are_reproducible_and_can_be_made_from_a_trace() {
    let directory = empty_directory("same");
    let [trace, page, again] = ["t.ndjson", "one.html", "two.html"].map(|name| directory.join(name));
    let run = |page: &Path| {
        let output = seaworthy(&["run", SCENARIO, "--trace", as_text(&trace), "--html", as_text(page)]);
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        (output.stdout, read(page))
    };
    let (printed, first) = run(&page);
    assert_eq!(printed, seaworthy(&["run", SCENARIO]).stdout, "--html does not change the output");
    assert_eq!(run(&again), (printed, first.clone()));
    let shown = seaworthy(&["show", as_text(&trace), "--format", "html"]);
    assert_eq!((shown.status.code(), text(&shown.stdout)), (Some(0), first.clone()));
    let whole = data(&first);
    assert_eq!(whole["records"].as_array().map(Vec::len), Some(4 * (read(&trace).lines().count() - 2)));
    assert_eq!((&whole["nodes"], &whole["window"]), (&Value::from(5), &Value::Null));
    let window = seaworthy(&["show", as_text(&trace), "--format", "html", "--from", "5", "--to", "7"]);
    let opened = data(&text(&window.stdout));
    assert_eq!(opened["window"], serde_json::json!([5, 7]), "it opens at these records");
    assert_eq!(opened["records"], whole["records"], "it has all records");
    let replayed = directory.join("replayed.html");
    let output =
        seaworthy(&["replay", "0x0", "--scenario", SCENARIO, "--html", as_text(&replayed), "--quiet"]);
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(data(&read(&replayed))["messages"], whole["messages"]);
}

#[test]
#[ignore = "slow"]
fn short_failing_runs_have_the_likelihood_of_their_own_seed_also_in_traces() {
    let directory = empty_directory("likelihood");
    let [file, trace, page] = ["s.json", "t.ndjson", "r.html"].map(|name| directory.join(name));
    let curve = |sleep: &str, seed: &str| -> Vec<(u64, u32, u32)> {
        let steps = serde_json::json!([{ "sleep": sleep }, { "assert": "no_leader" }]);
        let scenario = serde_json::json!({ "name": "early", "nodes": 3, "steps": steps });
        std::fs::write(&file, scenario.to_string()).expect("the file can be written");
        for (option, path) in [("--trace", &trace), ("--html", &page)] {
            let output = seaworthy(&["run", as_text(&file), "--seed", seed, option, as_text(path)]);
            assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
        }
        assert_eq!(text(&seaworthy(&["show", as_text(&trace), "--format", "html"]).stdout), read(&page));
        serde_json::from_value(data(&read(&page))["likelihood"].take()).expect("a list of moments")
    };
    let first = curve("210ms", "0");
    assert!(first.is_sorted_by(|one, next| one.0 < next.0), "{first:?}");
    assert!(matches!(first[..], [(0, 1..24, 24), .., (_, failed, of)] if failed == of), "{first:?}");
    assert_ne!(curve("210ms", "1"), first);
    assert_eq!(curve("60s", "0"), [], "a long run is not measured");
}

#[test]
fn the_state_can_be_shown_after_any_record() {
    let trace = empty_directory("state").join("t.ndjson");
    assert_eq!(seaworthy(&["run", SCENARIO, "--trace", as_text(&trace)]).status.code(), Some(0));
    let state = |more: &[&str]| -> Value {
        let mut arguments = vec!["show", as_text(&trace), "--format", "state"];
        arguments.extend(more);
        let output = seaworthy(&arguments);
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        serde_json::from_slice(&output.stdout).expect("one JSON document")
    };
    let end = state(&[]);
    let leaders = |state: &Value| {
        let nodes = state["nodes"].as_array().expect("a list");
        nodes.iter().filter(|node| node["role"] == "leader").count()
    };
    assert_eq!(leaders(&end), 1);
    let first = state(&["--to", "1"]);
    assert_eq!((leaders(&first), first["record"].as_u64()), (0, Some(1)));
}

#[test]
fn reports_that_cannot_be_written_are_refused() {
    let directory = empty_directory("refused");
    let several = seaworthy(&["run", SCENARIO, "scenarios/figure_8.json", "--html", "x.html"]);
    assert_eq!(several.status.code(), Some(2));
    assert!(text(&several.stderr).contains("--html need a single scenario"), "{}", text(&several.stderr));
    let nowhere = directory.join("no").join("such.html");
    let output = seaworthy(&["run", SCENARIO, "--html", as_text(&nowhere)]);
    assert_eq!(output.status.code(), Some(3));
    assert!(output.stdout.is_empty(), "the path is checked before the run");
    assert!(text(&output.stderr).contains("such.html: "), "{}", text(&output.stderr));
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn the_replay_of_a_capsule_writes_a_report() {
    let page = empty_directory("replayed").join("capsule.html");
    let capsule = "tests/capsules/commit_legality-7361a9772ec721a2.json";
    let output = seaworthy(&["replay", capsule, "--html", as_text(&page)]);
    assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
    assert!(std::fs::read_to_string(page).unwrap().contains("commit_legality"));
}

#[test]
#[ignore = "slow"]
fn views_of_a_trace_are_deterministic() {
    let trace = empty_directory("views").join("t.ndjson");
    let run = ["run", "scenarios/mit/kv_persist_4a.json", "--trace", as_text(&trace), "--view", "none"];
    assert_eq!(seaworthy(&run).status.code(), Some(0));
    let shown = |format: &str| {
        let show = ["show", as_text(&trace), "--format", format, "--width", "100"];
        let output = seaworthy(&show);
        assert_eq!(output.status.code(), Some(0), "{format}: {}", text(&output.stderr));
        assert_eq!(seaworthy(&show).stdout, output.stdout, "{format}");
        text(&output.stdout)
    };
    let timeline = shown("timeline");
    assert!(timeline.contains(" calls, ") && timeline.contains('●'), "{timeline}");
    assert!(timeline.lines().all(|line| line.chars().count() <= 100), "{timeline}");
    assert!(shown("svg").contains("earlier events are left out"));
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn capsules_have_a_report_with_the_point_of_no_return() {
    let directory = empty_directory("capsule");
    let bug = "prior_term_commit_by_counting";
    let fuzz = ["fuzz", "--seed", "7", "--mutation", bug, "--capsules", as_text(&directory)];
    let output = seaworthy(&fuzz);
    assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));

    let out = text(&output.stdout);
    let named = |label: &str| -> PathBuf {
        out.lines().find_map(|line| line.strip_prefix(label)).map(PathBuf::from).expect("the file is named")
    };
    let capsule = named("capsule: ");
    let page = named("HTML report: ");
    assert_eq!(page, capsule.with_extension("html"));

    let first = read(&page);
    let data = data(&first);
    assert_eq!(data["violations"][0]["property"], "commit_legality");
    let record = data["inevitable"][0].as_u64();
    let words = data["inevitable"][1].as_str();
    let words = words.expect("there is a point of no return");
    assert!(words.starts_with("Point of no return (at "), "{words}");
    assert!(words.contains("from here on 100 of 100 branches fail; just before it, "), "{words}");
    assert!(record < data["violations"][0]["record"].as_u64() && record > Some(0));
    assert!(
        data["replay"]
            .as_str()
            .is_some_and(|line| line.contains("replay") && line.contains(as_text(&capsule)))
    );
    let curve = data["likelihood"].as_array().expect("a list");
    assert!(curve.contains(&serde_json::json!([record, 100, 100])), "{curve:?}");

    // `shrink` writes the same report.
    std::fs::remove_file(&page).expect("the file exists");
    assert_eq!(seaworthy(&["shrink", as_text(&capsule)]).status.code(), Some(0));
    assert_eq!(read(&page), first);

    // Other files are not overwritten, and `regress` ignores HTML files.
    std::fs::write(&page, "my own notes").expect("the file can be written");
    let output = seaworthy(&["shrink", as_text(&capsule)]);
    assert_eq!(output.status.code(), Some(3));
    assert!(text(&output.stderr).contains("not a report of seaworthy"), "{}", text(&output.stderr));
    assert_eq!(read(&page), "my own notes");
    let judged = seaworthy(&["regress", as_text(&directory)]);
    assert_eq!(judged.status.code(), Some(0), "{}{}", text(&judged.stdout), text(&judged.stderr));
}

#[test]
#[ignore = "slow"]
fn diff_finds_the_first_difference_between_two_traces() {
    let directory = empty_directory("diff");
    let trace = |name: &str, seed: &str| {
        let path = directory.join(name);
        let run = seaworthy(&["run", SCENARIO, "--seed", seed, "--trace", as_text(&path), "--view", "none"]);
        assert_eq!(run.status.code(), Some(0));
        path
    };
    let [one, again, other] =
        [("a.ndjson", "1"), ("b.ndjson", "1"), ("c.ndjson", "2")].map(|(name, seed)| trace(name, seed));
    let same = seaworthy(&["diff", as_text(&one), as_text(&again)]);
    assert_eq!(same.status.code(), Some(0));
    assert!(text(&same.stdout).starts_with("Every record is the same: "), "{}", text(&same.stdout));
    let page = directory.join("d.html");
    let diff = ["diff", as_text(&one), as_text(&other), "--records", "20", "--html", as_text(&page)];
    let differing = seaworthy(&diff);
    assert_eq!(differing.status.code(), Some(1));
    let printed = text(&differing.stdout);
    assert!(printed.starts_with("They diverge at record "), "{printed}");
    assert!(printed.contains("seed: 0x1 | 0x2") && printed.contains("more records follow"), "{printed}");
    let written = read(&page);
    assert!(written.contains("<h1>Where two runs part</h1>") && !written.contains("<script"));
    assert_eq!(text(&seaworthy(&diff).stdout), printed, "the output is deterministic");
    assert_eq!(read(&page), written);
    let nowhere = seaworthy(&["diff", as_text(&one), "nowhere.ndjson"]);
    assert_eq!(nowhere.status.code(), Some(3));
    assert!(text(&nowhere.stderr).contains(&not_found("nowhere.ndjson")), "{}", text(&nowhere.stderr));
}

/// The page about the debugger uses the shrunk example scenario for this bug. To regenerate it:
/// SEAWORTHY_BLESS=1.
#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn the_minimal_reproduction_of_figure_8_is_current() {
    let example = "scenarios/mutations/prior_term_commit_by_counting.json";
    let shrunk = seaworthy(&["shrink", example]);
    assert_eq!(shrunk.status.code(), Some(0));
    assert_current("docs/figure_8_story.json", &text(&shrunk.stdout));
    let trace = empty_directory("picture").join("t.ndjson");
    let run = ["run", "docs/figure_8_story.json", "--trace", as_text(&trace), "--view", "none"];
    assert_eq!(seaworthy(&run).status.code(), Some(0));
    let drawn = text(&seaworthy(&["show", as_text(&trace), "--format", "svg"]).stdout);
    assert!(drawn.contains("Point of no return") && drawn.contains("an older term"), "{drawn}");
}
