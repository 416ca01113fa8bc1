//! The views of many real runs: the overview fits its screen, and all views use one vocabulary and the user's
//! keys.

use crate::support::{can_run, example_scenarios, program, scenario, text};
use seaworthy_debug::{Debugger, Renderer, Reply};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Record;
use seaworthy_record::text::width;
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::Scenario;
use seaworthy_view::{About, Detail, Heading, Records, TableOptions, record_to_mark};
use sim_core::Stamp;
use std::collections::BTreeMap;
use std::path::Path;
use test_host::bulk;

/// A run and its records.
struct Played {
    scenario: Scenario,
    outcome: Outcome,
    lines: Vec<(Stamp, Record)>,
}

impl Played {
    fn of(scenario: Scenario, seed: u64, limits: Limits) -> Self {
        let mut lines = Vec::new();
        let outcome = Run::new(&scenario).seed(seed).limits(limits).observer(&mut lines).run();
        Self { outcome: outcome.expect("this build has the bug"), scenario, lines }
    }

    fn records(&self) -> Records<'_> {
        Records::whole(self.scenario.nodes, &self.lines)
    }

    fn options(&self, width: usize, detail: Detail) -> TableOptions {
        let violation = self.outcome.violation().map(record_to_mark);
        TableOptions { width, color: false, ascii: false, detail, window: None, violation }
    }

    fn table(&self, width: usize, detail: Detail) -> String {
        let [name, verdict, seed, digest] = <[String; 4]>::default();
        let heading = Heading { name, verdict, failed: false, seed, digest, ended: self.outcome.at };
        self.records().table(&heading, &self.options(width, detail))
    }
}

/// Plays every `step`-th example scenario, and some drawn ones.
fn runs(step: usize, drawn: u64) -> impl Iterator<Item = Played> {
    let examples =
        example_scenarios().into_iter().map(|(_, scenario)| scenario).filter(can_run).step_by(step);
    let examples = examples.map(|scenario| {
        let seed = scenario.seed.0;
        let limits = Limits::of(&scenario);
        Played::of(scenario, seed, limits)
    });
    examples
        .chain((0..drawn).map(|index| run_seed(41, index)).map(|seed| Played::of(draw(seed), seed, LIMITS)))
}

#[test]
#[ignore = "slow"]
fn the_overview_of_any_run_fits_its_lines_and_columns_and_marks_the_violation() {
    let mut cut = 0;
    let mut marked = 0;
    for run in runs(1, bulk(30, 2_000)) {
        for (columns, lines_max) in [(40, 20), (80, 36), (120, 44)] {
            let drawn = run.records().overview(&run.options(columns, Detail::Folded), lines_max);
            let name = &run.scenario.name;
            assert!((1..=lines_max).contains(&drawn.lines().count()), "{name}:\n{drawn}");
            assert!(drawn.lines().all(|line| width(line) <= columns), "{name}:\n{drawn}");
            assert_eq!(
                drawn.matches(">>> ").count(),
                run.outcome.violations.len().min(1),
                "{name}:\n{drawn}"
            );
            assert!(drawn.matches("left out: ").count() <= 1, "{name}:\n{drawn}");
            cut += drawn.matches("left out: ").count();
            marked += drawn.matches(">>> ").count();
        }
    }
    assert!(cut > 100 && (marked > 100 || !cfg!(feature = "mutations")), "{cut} are cut, {marked} marked");
}

/// Returns the first notation in a line that a reader would need a legend for.
fn notation(line: &str) -> Option<String> {
    // Quoted texts are the user's own.
    let line = line.split('"').step_by(2).collect::<Vec<_>>().join("_");
    let phrases =
        ["by order", "life ", "seaworthy probe", "seaworthy drill", "t=", ":{", "k100000", "+0 ppm"];
    let is_banned = |word: &&str| {
        if !word.bytes().any(|byte| matches!(byte, b'0'..=b'9' | b'+')) {
            return false;
        }

        let shape: String = word.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
        let is_number = |text: &str| !text.is_empty() && text.chars().all(|c| c == '0');
        let is_time = shape.starts_with("0") && shape.contains('.') && shape.ends_with('s');
        ["0/0", "0→0", "0>0", "0,0", "0#0", "#0"].iter().any(|part| shape.contains(part))
            || shape.strip_prefix('t').is_some_and(is_number)
            || shape.strip_prefix('+').is_some_and(|rest| is_number(rest) || rest.ends_with("ms"))
                && !line.contains("ppm")
            || is_time && !shape.ends_with(".000ms")
    };
    let words: Vec<&str> =
        line.split([' ', '(', ')', ';', ':', '│', '<']).map(|word| word.trim_end_matches(',')).collect();
    // A number follows its noun or precedes its unit.
    let is_bare = |pair: &&[&str]| {
        let before =
            ["→", "←", "for", "commits", "appends", "applies", "accepts", "isolate", "crash", "restart"];
        before.contains(&pair[0]) && pair[1].parse::<u64>().is_ok()
    };
    let bare = words.windows(2).find(is_bare).map(|pair| pair.join(" "));
    let phrase = phrases.into_iter().find(|phrase| line.contains(phrase));
    phrase.or_else(|| words.iter().copied().find(is_banned)).map(ToString::to_string).or(bare)
}

#[test]
fn the_scan_knows_the_notations() {
    for line in [
        "RequestVote t2",
        "last 0/0",
        "AppendEntries +1",
        "+1.000ms",
        "at 0.341s",
        "cut 0→1",
        "votes for 2",
        "is #12ab",
    ] {
        assert!(notation(line).is_some(), "{line}");
    }
    assert_eq!(notation(r#"571.368ms node 0 → node 1: heartbeat (term 2), "t1""#), None);
}

#[test]
#[ignore = "slow"]
fn no_view_needs_a_legend_for_its_words() {
    let mut found = BTreeMap::new();
    for mut run in runs(bulk(3, 1), bulk(10, 300)) {
        // The rest of a long run says nothing new.
        run.lines.truncate(1_500);
        let own: Vec<String> = run.scenario.captions();
        let records = run.records();
        let views = [
            records.overview(&run.options(400, Detail::Folded), 1_000),
            run.table(1_500, Detail::Folded).replace("  ", ""),
            run.table(1_500, Detail::Full).replace("  ", ""),
            records.timeline(None, 200, false),
            records.summary(),
        ];
        // Captions, pins and the texts of violations and waivers are not the words of views.
        let is_quoted = |line: &&str| {
            own.iter().any(|caption| line.contains(caption.split("{round}").next().unwrap_or_default()))
                || ["pin {", ">>> ", "outside the fault model", "waived"]
                    .iter()
                    .any(|start| line.contains(start))
        };
        for line in views.iter().flat_map(|view| view.lines()).filter(|line| !is_quoted(line)) {
            found.extend(notation(line).map(|word| (word, format!("{}: {line}", run.scenario.name))));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn the_latency_of_a_slow_disk_is_told_in_words() {
    for (latency, words) in [
        (r#"{ "constant": "5ms" }"#, "5ms"),
        (r#"{ "uniform": ["0ms", "6ms"] }"#, "0ms to 6ms"),
        (r#"{ "heavy_tail": { "min": "1ms", "typical": "2ms", "max": "1s" } }"#, "1ms to 1s, typically 2ms"),
        (
            r#"{ "bimodal": { "fast": ["1ms", "2ms"], "slow": ["1s", "2s"], "slow_share": "5%" } }"#,
            "1ms to 2ms, or in 5% of cases 1s to 2s",
        ),
    ] {
        let steps = format!(r#""steps": [{{ "slow_disk": {{ "nodes": 0, "write": {latency} }} }}]"#);
        let table = Played::of(scenario(&steps), 1, Limits::default()).table(200, Detail::Folded);
        assert!(table.contains(&format!(": a write takes {words}")), "{table}");
    }
}

#[test]
fn a_table_is_not_longer_at_120_columns_than_at_80() {
    for nodes in 1..=7 {
        let steps = r#""steps": [{ "until": { "that": "single_leader" } }, { "propose": "x" }, { "crash": "leader" }]"#;
        let run = Played::of(scenario(&format!(r#""nodes": {nodes}, {steps}"#)), 1, Limits::default());
        for detail in [Detail::Folded, Detail::Full] {
            let [narrow, wide] = [80, 120].map(|columns| run.table(columns, detail).lines().count());
            assert!(wide <= narrow, "{nodes} nodes: {wide} lines at 120 columns, {narrow} at 80");
        }
    }
}

/// The last step fails, because the old leader needs time to catch up.
const TOO_EARLY: &str = r#""steps": [LED, { "isolate": "l" },
    { "call": { "op": { "put": { "key": "colour", "value": "blü" } } } }, { "call": { "op": { "get": "colour" } } },
    { "reconnect": "l" }, { "assert": "logs_equal" }]"#;

#[test]
fn a_failed_assertion_is_marked_on_its_own_row() {
    let run = Played::of(scenario(TOO_EARLY), 1, Limits::default());
    let overview = run.records().overview(&run.options(200, Detail::Folded), 40);
    for drawn in [run.table(200, Detail::Folded), overview] {
        let marked: Vec<&str> = drawn.lines().filter(|line| line.contains(">>> ")).collect();
        assert!(matches!(marked[..], [row] if row.contains("are equal; instead, the log ends")), "{drawn}");
        assert_eq!(drawn.matches("reconnect").count(), 1, "{drawn}");
    }
    let about = About { violations: run.outcome.violations.clone(), ..About::default() };
    let picture = run.records().svg(&about);
    let (_, after) = picture.split_once("reconnect node").expect("the step is drawn");
    assert!(after.split_once("✗").is_some_and(|(between, _)| between.contains("the logs of")), "{picture}");
}

#[test]
#[ignore = "slow"]
fn every_view_of_a_trace_shows_the_keys_of_the_user() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("own_keys");
    std::fs::create_dir_all(&directory).unwrap();
    let file = directory.join("keys.json");
    let trace = directory.join("keys.ndjson");
    std::fs::write(&file, scenario(TOO_EARLY).to_text()).unwrap();

    let ran = program().arg("run").arg(&file).arg("--trace").arg(&trace).output().unwrap();
    let mut views =
        vec![text(&ran.stdout), text(&program().arg("explain").arg(&file).output().unwrap().stdout)];
    for options in [
        "--view table",
        "--view full",
        "--format timeline",
        "--format svg",
        "--format html",
        "--format mermaid",
    ] {
        let shown = program().arg("show").arg(&trace).args(options.split(' ')).output().unwrap();
        views.push(text(&shown.stdout));
    }

    let renderer = Renderer { width: 200, color: false, ascii: false };
    let mut debugger = Debugger::new(scenario(TOO_EARLY), 1, Limits::default(), renderer).unwrap();
    debugger.execute("continue");
    for command in ["log 0", "log 1", "log 2"] {
        let Reply::Told(log) = debugger.execute(command) else { panic!("{command} fails") };
        views.extend(log.contains("session").then_some(log));
    }

    assert!(views.len() >= 10, "two nodes have the entries");
    for view in views {
        assert!(
            view.contains("colour") && !view.contains("k1000000") && !view.contains("put 1000000"),
            "{view}"
        );
    }
}

#[cfg(feature = "mutations")]
#[test]
fn a_history_that_is_not_linearizable_names_its_key_and_blames_no_event() {
    let stale = r#""mutation": "read_before_applied", "raft": { "noop_on_election": true }, "steps": [LED,
        { "call": { "op": { "put": { "key": "door", "value": "open" } } } }, { "sleep": "100ms" }, { "hold_applies": "f" },
        { "call": { "op": { "put": { "key": "door", "value": "shut" } } } },
        { "call": { "op": { "get": "door" }, "kind": "follower", "to": "f" } }]"#;
    let run = Played::of(scenario(stale), 1, Limits::default());
    let violation = run.outcome.violation().unwrap();
    assert_eq!(violation.property.name(), "linearizability");
    assert!(violation.details().contains("\"door\""), "{}", violation.details());
    let drawn = run.records().overview(&run.options(120, Detail::Folded), 40);
    assert!(drawn.contains("passed: ") && drawn.contains(">>> the check of the whole run"), "{drawn}");
    assert!(drawn.contains(r#"get "door" from a follower reads "open""#), "{drawn}");
}

#[test]
fn the_table_shows_a_snapshot_that_its_receiver_does_not_need() {
    let steps = r#""nodes": 2, "raft": { "noop_on_election": true }, "end": { "stop": "enough" }, "steps": [
        { "elect": 0 }, { "until": { "synced": "all" } }, { "snapshot": 0 }, { "sleep": "10ms" },
        { "send_snapshot": 1 }, { "sleep": "20ms" }]"#;
    let scenario = Scenario::parse("s.json", &format!(r#"{{ "name": "s", {steps} }}"#)).unwrap();
    let table = Played::of(scenario, 0, LIMITS).table(200, Detail::Folded);

    for event in [
        "← node 0: InstallSnapshot",
        "→ node 0: acknowledges the snapshot",
        "← node 1: acknowledges the snapshot",
    ] {
        assert!(table.contains(event), "{event}\n{table}");
    }
}
