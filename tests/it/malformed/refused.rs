//! Assertions for malformed scenarios: one error, at the marked position, with a caret and the expected
//! words.

use seaworthy::scenario::{FileError, Scenario};

/// Returns the line and column of the mark, counted in characters from 1, and the text without the mark.
fn place_of_mark(marked: &str) -> (usize, usize, String) {
    let (before, after) = marked.split_once('§').expect("every case has a mark");
    let line = before.matches('\n').count() + 1;
    let column = before.rsplit('\n').next().unwrap_or("").chars().filter(|c| *c != '\u{feff}').count() + 1;
    (line, column, format!("{before}{after}"))
}

/// Asserts that the error is at this position, and that its text has a caret, what was expected, and these
/// words.
pub(crate) fn assert_reported(error: &FileError, file: &str, line: usize, column: usize, words: &[&str]) {
    let shown = error.render(false, 120);
    let place = format!("▸ {file}:{line}:{column}\n");
    assert!(shown.contains(&place), "expected {place} in\n{shown}");
    assert!(shown.contains('━'), "expected a caret under the position in\n{shown}");
    let unwrapped = shown.split_whitespace().filter(|word| *word != "│").collect::<Vec<_>>().join(" ");
    for word in words {
        assert!(unwrapped.contains(word), "expected \"{word}\" in\n{shown}");
    }
    let has_expectation =
        ["expected", "the cluster has", "cannot be read"].iter().any(|words| unwrapped.contains(words));
    assert!(has_expectation, "{shown}");
    let colored = error.render(true, 120);
    assert!(colored.contains("\u{1b}["), "{colored}");
    assert!(error.to_string().starts_with(&format!("{file}:{line}:{column}: ")), "{error}");
}

/// Asserts that the text is refused with one error at the mark. It may also lack a name and nodes.
#[track_caller]
pub(crate) fn refused(marked: &str, words: &[&str]) {
    let (line, column, text) = place_of_mark(marked);
    let Err(error) = Scenario::parse("bad.json", &text) else { panic!("it was accepted:\n{text}") };
    // What the whole file lacks is reported at its start.
    let others = error.problems().iter().skip(1).filter(|other| (other.line(), other.column()) != (1, 1));
    assert_eq!(others.count(), 0, "{error}");
    assert_reported(&error, "bad.json", line, column, words);
}

/// Asserts that a scenario with these fields is refused with one error at the mark.
#[track_caller]
pub(crate) fn field_refused(fields: &str, words: &[&str]) {
    refused(&format!("{{\n  \"name\": \"x\",\n  \"nodes\": 5,\n  {fields}\n}}\n"), words);
}

/// Asserts that a scenario with these steps is refused with one error at the mark.
#[track_caller]
pub(crate) fn steps_refused(steps: &str, words: &[&str]) {
    field_refused(&format!("\"steps\": [\n    {steps}\n  ]"), words);
}
