//! Compares every view of some runs with the committed files in `views/`. To regenerate them, set
//! SEAWORTHY_BLESS=1, and look at the diff.

use crate::support::{program, root, text};
use serde_json::Value;
use std::path::Path;

/// All formats of `show`.
const FORMATS: [&str; 10] =
    ["table", "mermaid", "shiviz", "chrome", "json", "state", "timeline", "svg", "logs", "html"];

/// The maximum size of a committed view in bytes. Longer views are cut.
const BYTES_MAX: usize = 30_000;

/// Returns the part of a view that is committed. For an HTML report this is its structure, without script and
/// style.
fn committed_part(format: &str, drawn: &str) -> String {
    let whole = if format == "html" { structure(drawn) } else { drawn.to_string() };
    match whole.get(..BYTES_MAX) {
        Some(beginning) => {
            let lines = beginning.rsplit_once('\n').map_or(beginning, |(lines, _)| lines);
            format!("{lines}\n… {} bytes in all\n", whole.len())
        }
        None => whole,
    }
}

/// Returns the HTML elements of a report, and the number of values in each part of its data.
fn structure(page: &str) -> String {
    let (_, body) = page.split_once("<body>").expect("a report has a body");
    let (elements, _) = body.split_once("<script").expect("a report has a script");
    let (_, data) = page.split_once(r#"id="run">"#).expect("a report has data");
    let (data, _) = data.split_once("</script>").expect("the data ends");
    let data: serde_json::Map<String, Value> = serde_json::from_str(data).expect("it is JSON");
    let mut text = elements.trim().to_string() + "\n\n";
    for (name, value) in &data {
        text += &match value {
            Value::Array(values) => format!("{name}: {} values\n", values.len()),
            Value::Object(fields) => format!("{name}: {:?}\n", fields.keys().collect::<Vec<_>>()),
            Value::String(_) => format!("{name}: a text\n"),
            value => format!("{name}: {value}\n"),
        };
    }
    text
}

/// Compares these views of a scenario with the committed files.
fn assert_unchanged(name: &str, scenario: &str, formats: &[&str]) {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("views");
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    let trace = directory.join(format!("{name}.ndjson"));
    let trace = trace.to_str().expect("the path is UTF-8");
    let run = program().args(["run", scenario, "--view", "none", "--trace", trace]).output();
    assert_eq!(run.expect("the program starts").status.code(), Some(0), "{scenario}");
    let mut changed = Vec::new();
    for format in formats {
        let show = program().args(["show", trace, "--format", format, "--width", "120"]).output();
        // The replay line contains the path of the program.
        let drawn = text(&show.expect("the program starts").stdout)
            .replace(env!("CARGO_BIN_EXE_seaworthy"), "seaworthy");
        let drawn = committed_part(format, &drawn);
        let committed = root().join("tests/it/views").join(format!("{name}.{format}.txt"));
        if std::env::var_os("SEAWORTHY_BLESS").is_some() {
            std::fs::write(&committed, &drawn).expect("the file can be written");
        }
        if std::fs::read_to_string(&committed).unwrap_or_default() != drawn {
            changed.push(committed.display().to_string());
        }
    }
    assert!(changed.is_empty(), "these views have changed (SEAWORTHY_BLESS=1 accepts them): {changed:#?}");
}

#[test]
#[ignore = "slow"]
fn views_of_the_reference_scenario_are_unchanged() {
    assert_unchanged("reference", "scenarios/leader_disconnect_reconnect_5.json", &FORMATS);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn views_of_figure_8_are_unchanged() {
    assert_unchanged("figure_8", "docs/figure_8_story.json", &FORMATS);
}

#[test]
fn the_timeline_of_client_calls_is_unchanged() {
    assert_unchanged("calls", "scenarios/kv/cas_concurrent.json", &["timeline"]);
}
