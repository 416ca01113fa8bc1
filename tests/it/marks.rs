//! Views decide by the kind of a mark, never by its caption.

use crate::support::{
    assert_current, bulk, can_run, directory_with, example_scenarios, printed, root, scenario,
};
use seaworthy::record::Record;
use seaworthy::view::{About, Detail, Heading, Records, TableOptions};
use seaworthy::{Limits, Run};
use sim_core::VirtualTime;
use std::collections::BTreeSet;

/// Notes that start like the captions of steps.
const NOTES: [&str; 3] = ["end: warm-up", "deliver the old vote", "live: x"];

/// Returns the fields of a scenario that starts with a note.
fn steps_after(note: &str) -> String {
    format!(r#""steps": [{{ "note": "{note}" }}, {{ "elect": 0 }}, {{ "crash": 0 }}, {{ "sleep": "1s" }}]"#)
}

#[test]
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
            assert!(view.contains(note) && view.contains("crash"), "{view}");
            assert_eq!(view, expected.replace(&harmless, note));
        }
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
    let events = std::fs::read_to_string(root().join("tests/released/files/events.ndjson")).unwrap();
    let mut events = events.replace(r#""tells":["#, r#""tells":["mark","#);
    let last: serde_json::Value = serde_json::from_str(events.lines().last().unwrap()).unwrap();
    for note in NOTES {
        let mark = serde_json::json!({ "at": last["at"], "event": "mark", "text": note });
        events += &format!("{mark}\n");
    }

    let directory = directory_with("marks_events", &[("events.ndjson", &events)]);
    printed(&directory, "check-events events.ndjson --trace t.ndjson", 0);
    let view = printed(&directory, "show t.ndjson", 0);
    assert!(NOTES.iter().all(|note| view.contains(note)), "{view}");
}

/// Replaces every letter by "x". The length stays, because it decides where lines wrap and how many fit.
fn masked(text: &str) -> String {
    text.replace(|c: char| c.is_ascii_alphabetic(), "x")
}

/// Returns the masked views of a run, with their names.
fn masked_views(run: Records<'_>, about: &About) -> [(&'static str, String); 7] {
    let options = TableOptions {
        width: 2_000,
        color: false,
        ascii: true,
        detail: Detail::Folded,
        window: None,
        violation: None,
    };
    let heading = Heading {
        name: String::new(),
        verdict: String::new(),
        failed: false,
        seed: String::new(),
        digest: String::new(),
        ended: VirtualTime::ZERO,
    };

    // The overview shortens some captions, so only the time of each row counts.
    let overview = run.overview(&options, 50);
    let times: Vec<&str> = overview.lines().filter_map(|row| row.split_whitespace().next()).collect();

    let views = [
        ("overview", times.join("\n")),
        ("table", run.table(&heading, &TableOptions { width: 120, ..options })),
        ("narrative", run.narrative(about.violations.first())),
        ("mermaid", run.mermaid(None, None)),
        ("svg", run.svg(about)),
        ("logs", run.logs(about)),
        ("chrome", run.chrome(None)),
    ];
    views.map(|(name, view)| (name, masked(&view)))
}

#[test]
fn views_keep_their_rows_if_captions_say_nothing() {
    let mut changed = BTreeSet::new();
    let scenarios = example_scenarios();
    for (path, scenario) in scenarios.iter().filter(|(_, scenario)| can_run(scenario)).step_by(bulk(5, 1)) {
        let mut records = Vec::new();
        let run = Run::new(scenario).limits(Limits { events_max: 1_500 });
        let outcome = run.observer(&mut records).run().unwrap();
        let about = seaworthy::report::about(scenario, &outcome, String::new(), None);
        let before = masked_views(Records::whole(scenario.nodes, &records), &about);

        for (_, record) in &mut records {
            if let Record::Captioned { text, .. } = record {
                *text = masked(text);
            }
        }

        let after = masked_views(Records::whole(scenario.nodes, &records), &about);
        let different = before.iter().zip(&after).filter(|(before, after)| before != after);
        changed.extend(different.map(|((view, _), _)| (path, *view)));
    }
    assert_eq!(changed, BTreeSet::new());
}

/// The expected views come from a program whose marks had no kinds.
#[test]
fn old_traces_keep_their_views() {
    let mut views = String::new();
    for trace in ["second/files/traces/waived.ndjson", "third/files/trace.ndjson"] {
        for view in ["auto", "table"] {
            views += &printed(root(), &format!("show tests/released/{trace} --view {view}"), 0);
        }
    }
    assert_current("tests/it/views/old_traces.txt", &views);
}
