//! Demands that a text omits some of our words, in a way that notices a rewording.

use std::path::Path;
use std::sync::LazyLock;

/// The output in the files of `tests/it/reports/`, without their commands and their prose.
static EXPECTED_OUTPUT: LazyLock<String> = LazyLock::new(|| {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../it/reports");
    let mut output = String::new();
    for entry in std::fs::read_dir(directory).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        if path.is_dir() {
            continue;
        }
        let file = std::fs::read_to_string(path).expect("the file is readable");
        for block in file.split("```console\n").skip(1) {
            let lines = block.split_inclusive('\n').take_while(|line| !line.starts_with("```"));
            output.extend(lines.filter(|line| !line.starts_with("$ ")));
        }
    }
    in_one_line(&output)
});

/// Joins all lines, because a report may wrap between any two words.
fn in_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// Asserts that a text has none of these phrases, and that the expected output in `tests/it/reports/` has
/// each. After a rewording, the test then fails instead of looking for words that nothing prints.
#[track_caller]
pub fn assert_omits(text: &str, phrases: &[&str]) {
    let line = in_one_line(text);
    for phrase in phrases {
        assert!(EXPECTED_OUTPUT.contains(phrase), "no report in tests/it/reports has `{phrase}`");
        assert!(!line.contains(phrase), "`{phrase}` is in:\n{text}");
    }
}
