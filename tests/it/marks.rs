//! Views and verdicts depend on the kind of a mark or a death, never on its text.

use crate::support::{assert_current, can_run, directory_with, example_scenarios, printed, root, scenario};
use seaworthy::{Limits, Run};
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_scenario::Expect;
use seaworthy_view::{About, Detail, ExplainOptions, Heading, Records, TableOptions, record_to_mark};
use serde_json::json;
use sim_core::record::MarkKind;
use sim_core::trace::{Header, Trace};
use sim_core::{Observer, Stamp, VirtualTime};
use std::collections::BTreeSet;
use test_host::bulk;

/// Notes that start like the captions of steps.
const NOTES: [&str; 3] = ["end: warm-up", "deliver the old vote", "live: x"];

/// Returns the fields of a scenario that starts with a note.
fn steps_after(note: &str) -> String {
    format!(r#""steps": [{{ "note": "{note}" }}, {{ "elect": 0 }}, {{ "crash": 0 }}, {{ "sleep": "1s" }}]"#)
}

#[test]
#[ignore = "slow"]
fn a_note_is_shown_like_any_other_whatever_it_says() {
    let views = |note: &str| {
        let file = scenario(&steps_after(note)).to_json();
        let directory = directory_with("marks_notes", &[("run.json", &file)]);
        let commands = ["run run.json --trace t.ndjson", "show t.ndjson", "show t.ndjson --view table"];
        commands.map(|command| printed(&directory, command, 0))
    };

    for note in NOTES {
        let harmless = "q".repeat(note.len());
        for (view, expected) in views(note).into_iter().zip(views(&harmless)) {
            assert!(view.contains(note) && view.contains("term 1") && view.contains("crash"), "{view}");
            assert_eq!(view, expected.replace(&harmless, note));
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_command_is_shown_as_written_whatever_it_says() {
    for command in ["seaworthy probe mine", "seaworthy drill 1", "open session", "s1#2 close session"] {
        let file = scenario(&format!(r#""steps": [{{ "elect": 0 }}, {{ "propose": "{command}" }}]"#));
        let directory = directory_with("marks_commands", &[("run.json", &file.to_json())]);
        printed(&directory, "run run.json --trace t.ndjson", 0);

        let table = printed(&directory, "show t.ndjson --view full --width 400", 0);
        assert!(table.contains(&format!("gets a proposal: \"{command}\"")), "{table}");
        assert!(table.contains("gets a proposal: test command"), "{table}");
    }
}

#[test]
fn observers_find_a_note_in_a_marked_record() {
    let mut records = Vec::new();
    Run::new(&scenario(&steps_after(NOTES[0]))).observer(&mut records).run().unwrap();

    let note = Record::Marked { text: NOTES[0].to_string() };
    assert!(records.iter().any(|(_, record)| *record == note));
}

#[test]
fn the_marks_of_an_event_file_are_notes() {
    let events =
        std::fs::read_to_string(root().join("tests/promises/stored/events/imported.ndjson")).unwrap();
    let mut events = events.replace(r#""tells":["#, r#""tells":["mark","#);
    let last: serde_json::Value = serde_json::from_str(events.lines().last().unwrap()).unwrap();
    for note in NOTES {
        let mark = json!({ "at": last["at"], "event": "mark", "text": note });
        events += &format!("{mark}\n");
    }

    let directory = directory_with("marks_events", &[("events.ndjson", &events)]);
    printed(&directory, "check-events events.ndjson --trace t.ndjson", 0);
    let view = printed(&directory, "show t.ndjson", 0);
    assert!(NOTES.iter().all(|note| view.contains(note)), "{view}");
}

/// The run of an example scenario.
#[derive(Clone)]
struct Example {
    nodes: u16,
    records: Vec<(Stamp, Record)>,
    about: About,
}

/// Runs one of every `stride` example scenarios, and all in which a node dies.
fn examples(stride: usize) -> impl Iterator<Item = Example> {
    let scenarios = example_scenarios().into_iter().map(|(_, scenario)| scenario).filter(can_run);
    let chosen = scenarios.enumerate().filter(move |(index, scenario)| {
        index.is_multiple_of(stride) || scenario.expect == Expect::Violation(Property::NoPanic)
    });

    chosen.map(|(_, scenario)| {
        let mut records = Vec::new();
        let run = Run::new(&scenario).limits(Limits { events_max: 1_500 });
        let outcome = run.observer(&mut records).run().expect("this build can run it");
        let about = seaworthy_failure::report::about(&scenario, &outcome, String::new(), None);
        Example { nodes: scenario.nodes, records, about }
    })
}

/// Replaces every letter by "x". The length stays, because it decides where lines wrap and how many fit.
fn masked(text: &str) -> String {
    text.replace(|c: char| c.is_ascii_alphabetic(), "x")
}

impl Example {
    /// Returns the run with other captions and panic texts, and the violations that it then has.
    fn reworded(&self, reword: fn(&str) -> String) -> Self {
        let mut copy = self.clone();
        let mut judge = Judge::new(self.nodes);
        for (stamp, record) in &mut copy.records {
            match record {
                Record::Captioned { text, .. } => *text = reword(text),
                Record::Panicked { report, .. } => report.message = reword(&report.message),
                _ => {}
            }
            judge.observe(*stamp, record);
        }

        copy.about.violations = judge.verdict();
        copy
    }

    fn run(&self) -> Records<'_> {
        Records::whole(self.nodes, &self.records)
    }

    fn options(&self, width: usize) -> TableOptions {
        let violation = self.about.violations.first().map(record_to_mark);
        TableOptions { width, color: false, ascii: true, detail: Detail::Folded, window: None, violation }
    }

    fn table(&self) -> String {
        let heading = Heading {
            name: String::new(),
            verdict: String::new(),
            failed: false,
            seed: String::new(),
            digest: String::new(),
            ended: VirtualTime::ZERO,
        };
        self.run().table(&heading, &self.options(120))
    }

    /// Returns the time of each row of the overview, or nothing if it is that of the row before.
    fn overview_times(&self) -> String {
        let overview = self.run().overview(&self.options(100_000), 50);
        parts(&overview, |row| row.trim_start().split(|c: char| !c.is_ascii_digit() && c != '.').next())
    }

    /// Returns the time, kind and process of each record of the HTML report, and where its chapters begin.
    fn page_rows(&self) -> String {
        let mut page = Vec::new();
        self.run().page(&self.about, &mut page).expect("a vector takes any text");
        let page = String::from_utf8_lossy(&page);

        let (_, rest) = page.split_once(r#"id="run">"#).expect("the page has data");
        let (data, _) = rest.split_once("</script>").expect("the data ends");
        let data: serde_json::Value = serde_json::from_str(data).expect("the data is JSON");

        let without_texts = |name: &str, width: usize| -> Vec<_> {
            let rows = data[name].as_array().expect("it is a list").chunks(width);
            rows.map(|row| &row[..width - 1]).collect()
        };
        json!([without_texts("records", 4), without_texts("captions", 2), data["check"]]).to_string()
    }

    /// Returns what identifies the rows of each view, however long their texts are.
    fn rows(&self) -> [(&'static str, String); 7] {
        let run = self.run();
        let verbose = ExplainOptions { is_verbose: true, ..ExplainOptions::default() };
        let events = run.explanation(self.about.violations.first(), verbose).events;

        // A diagram of the whole run can reach Mermaid's limit of size, where shorter texts make room.
        let starts = (1..=self.records.len() as u64).step_by(300);
        let mermaid: String = starts.map(|start| run.mermaid(Some(&(start..=start + 299)), None)).collect();

        [
            ("overview", self.overview_times()),
            ("table", parts(&self.table(), first_cell)),
            ("explanation", parts(&events, |line| line.split_whitespace().next())),
            ("mermaid", parts(&mermaid, |line| line.split(':').next())),
            ("svg", parts(&run.svg(&self.about), time_label)),
            ("shiviz", parts(&run.shiviz(None), |line| line.split(' ').next())),
            ("page", self.page_rows()),
        ]
    }

    /// Returns whole views, masked. The overview shortens some captions, so only its times count.
    fn masked_views(&self) -> [(&'static str, String); 7] {
        let run = self.run();
        let views = [
            ("overview", self.overview_times()),
            ("table", self.table()),
            ("narrative", run.narrative(self.about.violations.first())),
            ("mermaid", run.mermaid(None, None)),
            ("svg", run.svg(&self.about)),
            ("logs", run.logs(&self.about)),
            ("chrome", run.chrome(None)),
        ];
        views.map(|(name, view)| (name, masked(&view)))
    }
}

/// Returns a part of each line that has one.
fn parts(view: &str, part: fn(&str) -> Option<&str>) -> String {
    view.lines().filter_map(part).collect::<Vec<_>>().join("\n")
}

/// Returns the number and time of a table's row, if the line begins one.
fn first_cell(line: &str) -> Option<&str> {
    line.split(['|', '+']).nth(1).filter(|cell| !cell.trim().is_empty())
}

/// Returns the time that a line of an SVG picture writes next to a row.
fn time_label(line: &str) -> Option<&str> {
    let (_, text) = line.strip_prefix(r#"<text class="soft" x="8""#)?.split_once('>')?;
    text.strip_suffix("ms</text>").filter(|time| !time.contains(' '))
}

/// Fails unless a view has the same rows after its texts have become shorter.
fn assert_keeps_rows(name: &str, before: &(&str, String), after: &(&str, String)) {
    let (view, rows) = before;
    let may_be_full = *view == "explanation" && rows.lines().count() > 1_000;
    if !may_be_full {
        return assert_eq!(before, after, "{name}");
    }

    // An explanation has a limit of lines, so shorter texts make room for more events.
    let kept: BTreeSet<&str> = after.1.lines().collect();
    let mut events = rows.lines().filter(|row| row.ends_with('.'));
    assert_eq!(events.find(|event| !kept.contains(event)), None, "{name}");
}

#[test]
#[ignore = "slow"]
fn with_x_for_every_caption_and_panic_text_views_keep_their_rows_and_runs_their_verdicts() {
    let verdict = |example: &Example| -> Vec<_> {
        let facts = |it: &Violation| (it.property, it.rule_id(), it.record, it.node, it.death_kind());
        example.about.violations.iter().map(facts).collect()
    };

    let mut has_death = false;
    for example in examples(bulk(12, 1)) {
        let name = &example.about.name;
        let reworded = example.reworded(|_| "x".to_string());
        has_death |= example.about.violations.iter().any(|it| it.death_kind().is_some());

        assert_eq!(verdict(&example), verdict(&reworded), "{name}");
        for (before, after) in example.rows().into_iter().zip(reworded.rows()) {
            assert_keeps_rows(name, &before, &after);
        }
    }
    assert!(has_death || !cfg!(feature = "mutations"), "no example has a panic text");
}

#[test]
#[ignore = "slow"]
fn with_x_for_every_letter_of_those_texts_views_keep_their_layout() {
    let mut changed = BTreeSet::new();
    for example in examples(bulk(5, 1)) {
        let views = example.masked_views().into_iter().zip(example.reworded(masked).masked_views());
        let different = views.filter(|(before, after)| before != after);
        changed.extend(different.map(|((view, _), _)| (example.about.name.clone(), view)));
    }
    assert_eq!(changed, BTreeSet::new());
}

/// The expected views come from a program whose marks had no kinds.
#[test]
fn old_traces_keep_their_views() {
    let mut views = String::new();
    for trace in ["waived_v14.ndjson", "backup_v19.ndjson"] {
        for view in ["auto", "table"] {
            views += &printed(root(), &format!("show tests/promises/stored/traces/{trace} --view {view}"), 0);
        }
    }
    assert_current("tests/it/views/old_traces.txt", &views);
}

#[test]
fn a_program_that_parses_an_old_trace_gets_the_view_that_show_prints() {
    let path = "tests/promises/stored/traces/waived_v14.ndjson";
    let text = std::fs::read_to_string(root().join(path)).unwrap();
    let trace = Trace::<MessageFacts, Note>::parse(&text).unwrap();
    assert!(trace.lines.iter().any(|(_, record)| record.mark_kind() == Some(MarkKind::Waiver)));

    let view = seaworthy_view::mermaid(trace.header.processes, &trace.lines, None, None);
    assert_eq!(view, printed(root(), &format!("show {path} --format mermaid"), 0));
}

#[test]
fn an_old_mark_gets_no_kind_if_it_is_a_note_or_if_no_scenario_made_it() {
    let kind = |about: serde_json::Value| {
        let header = Header { schema_version: 2, ..Header::of::<AnyProcess>(3, about) };
        let mark = r#"{"n":1,"t":0,"record":{"marked":{"text":"end: round 2"}}}"#;
        let text = format!("{}\n{mark}\n", json!(header));
        Trace::<MessageFacts, Note>::parse(&text).unwrap().lines[0].1.mark_kind()
    };
    let repeat = json!({ "repeat": { "times": 2, "steps": [{ "note": "end: round {round}" }] } });

    assert_eq!(kind(json!({ "scenario": { "steps": [] } })), Some(MarkKind::Liveness));
    assert_eq!(kind(json!({ "scenario": { "steps": [repeat] } })), Some(MarkKind::Note));
    assert_eq!(kind(json!({})), Some(MarkKind::Note));
}
