//! Runs the commands on pages of the documentation in a shell, and compares their output with the lines below
//! them.

use crate::support::{assert_current, directory_with, rest_after, root, shell, text};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use test_host::{needs, skips_until_night};

/// The columns and the rows of a screen.
const SCREEN: (usize, usize) = (80, 60);

/// A command with its exit code and output, in which `…` stands for any text. Lines that start with the
/// prompt of the debugger are also its input.
pub(crate) struct Example<'a> {
    /// The line of the command, without its prompt.
    line: &'a str,
    code: i32,
    lines: Vec<&'a str>,
}

pub(crate) fn examples(page: &str) -> Vec<Example<'_>> {
    let mut examples: Vec<Example<'_>> = Vec::new();
    for block in page.split("```console\n").skip(1) {
        for line in block.lines().take_while(|line| *line != "```") {
            if let Some(line) = line.strip_prefix("$ ") {
                let code = line.split_once("# exit ").map_or(Ok(0), |(_, code)| code.parse());
                examples.push(Example {
                    line,
                    code: code.expect("the comment is an exit code"),
                    lines: Vec::new(),
                });
            } else {
                examples.last_mut().expect("a command comes first").lines.push(line);
            }
        }
    }
    examples
}

impl Example<'_> {
    /// Runs the command after the shell code `setup`, and returns both outputs in their order.
    pub(crate) fn run(&self, setup: &str, directory: &Path) -> String {
        let mut shell = shell(&format!("exec 2>&1\n{setup}\n{}", self.line));
        shell.current_dir(directory).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = shell.spawn().expect("the shell starts");
        for input in self.lines.iter().filter_map(|line| line.strip_prefix("(debug) ")) {
            // If the program exits early, its output says why.
            let _ = writeln!(child.stdin.as_mut().expect("standard input is piped"), "{input}");
        }
        let output = child.wait_with_output().expect("the shell exits");
        let printed = text(&output.stdout);
        assert_eq!(output.status.code(), Some(self.code), "{}: {printed}", self.line);
        printed.split_inclusive('\n').filter(|line| !line.starts_with("this is a debug build")).collect()
    }

    /// Returns the page of this command with a new output. Later commands that copy a line of it follow.
    pub(crate) fn with_output(&self, page: &str, printed: &str) -> String {
        let start = self.line.as_ptr().addr() - page.as_ptr().addr() + self.line.len() + 1;
        let end = start + self.lines.iter().map(|line| line.len() + 1).sum::<usize>();
        let mut rest = page[end..].to_string();
        for (before, now) in offers(self.lines.iter().copied()).zip(offers(printed.lines())) {
            rest = rest.replace(&format!("$ {before}"), &format!("$ {now}"));
        }
        format!("{}{printed}{rest}", &page[..start])
    }

    fn assert_shown(&self, printed: &str) {
        self.lines.iter().fold(printed, |rest, line| {
            rest_after(rest, line).unwrap_or_else(|| panic!("{}: `{line}` is not in {printed}", self.line))
        });
    }
}

#[track_caller]
fn assert_fits_a_screen(printed: &str) {
    let rows: usize = printed.lines().map(|line| line.chars().count().div_ceil(SCREEN.0).max(1)).sum();
    assert!(rows < SCREEN.1, "{rows} rows: {printed}");
}

/// Returns the commands that an output offers.
fn offers<'a>(lines: impl Iterator<Item = &'a str>) -> impl Iterator<Item = &'a str> {
    lines.filter_map(|line| {
        ["replay: ", "next: ", "explain: "].iter().find_map(|label| line.strip_prefix(label))
    })
}

/// The page has the whole output of each command. To regenerate it, and the commands that it copies:
/// SEAWORTHY_BLESS=1.
#[test]
fn the_tutorial_is_a_transcript_from_an_empty_directory_in_which_each_step_fits_a_screen() {
    let mut page = std::fs::read_to_string(root().join("docs/tutorial.md")).unwrap();
    let directory = directory_with("tutorial", &[]);
    let width = format!("seaworthy() {{ command seaworthy \"$@\" --width {}; }}", SCREEN.0);
    let count = examples(&page).len();
    assert!(count >= 5, "the commands are not found");

    for index in 0..count {
        let old = page.clone();
        let example = examples(&old).swap_remove(index);
        let printed = example.run(&width, &directory);
        assert_fits_a_screen(&printed);
        page = example.with_output(&old, &printed);
    }

    assert_current("docs/tutorial.md", &page);
}

#[test]
fn the_readme_shows_the_real_output() {
    let directory = directory_with("readme", &[]);
    std::os::unix::fs::symlink(root().join("scenarios"), directory.join("scenarios")).unwrap();
    run_examples("README.md", &directory);
}

#[test]
fn the_first_screen_of_the_readme_has_a_failure_and_the_line_that_replays_it() {
    let page = std::fs::read_to_string(root().join("README.md")).unwrap();
    let screen: Vec<&str> = page.lines().take(SCREEN.1).collect();
    for start in ["cargo run -- ", "cargo test", "FAIL ", "replay: "] {
        assert!(screen.iter().any(|line| line.starts_with(start)), "no line begins with `{start}`");
    }
}

/// The folder of the committed capsules. Commands that name it run in the repository's root.
const CAPSULES: &str = "tests/capsules/";

#[test]
fn the_page_about_capsules_shows_the_real_output() {
    run_selected_examples("docs/fuzzing.md", root(), |line| line.contains(CAPSULES));
}

#[test]
#[ignore = "slow"]
fn the_page_about_fuzzing_shows_the_real_output() {
    let directory = directory_with("fuzzing_page", &[]);
    run_selected_examples("docs/fuzzing.md", &directory, |line| !line.contains(CAPSULES));
}

#[test]
fn the_page_about_rust_tests_shows_the_real_output() {
    let page = std::fs::read_to_string(root().join("docs/testing-your-code.md")).unwrap();
    let directory = directory_with("rust_tests_page", &[]);
    let target =
        format!("export CARGO_TARGET_DIR='{}/tutorial-target' RUST_BACKTRACE=0", env!("CARGO_TARGET_TMPDIR"));
    let commands = examples(&page);
    let (init, tests) = commands.split_first().expect("the commands are found");
    init.assert_shown(&init.run("", &directory));

    // The other commands compile the library again, which takes minutes.
    if skips_until_night("the `cargo test` of the guide to Rust tests") {
        return;
    }
    for example in tests {
        // Each command has its own shell, and the reader stays in the package after `cd`.
        let package = if example.line.starts_with("cd ") { "." } else { "raft-tests" };
        let printed = example.run(&target, &directory.join(package));
        example.assert_shown(&printed);
        assert_fits_a_screen(&printed[printed.find("running 1 test").unwrap()..]);
    }
}

#[test]
#[ignore = "slow"]
fn the_page_about_adapters_shows_the_real_output() {
    needs!("python3");
    let directory = directory_with("adapters_page", &[]);
    crate::support::printed(&directory, "init --adapter python", 0);
    run_examples("docs/your-raft.md", &directory.join("my-raft"));
}

/// The page also draws its own picture. To regenerate that: SEAWORTHY_BLESS=1.
#[test]
#[ignore = "slow"]
fn the_page_about_figure_8_shows_the_real_output_and_picture() {
    let read = |path: PathBuf| std::fs::read_to_string(path).expect("the file exists");
    let directory = directory_with("figure_8_page", &[]);
    std::fs::create_dir(directory.join("docs")).expect("the directory can be created");
    for file in ["docs/figure_8.json", "docs/figure_8_story.json"] {
        std::fs::copy(root().join(file), directory.join(file)).expect("the file can be copied");
    }
    run_examples("docs/debugger.md", &directory);
    let picture = read(directory.join("correct.svg"));
    assert_eq!(
        picture.matches(r#"class="old t2""#).count(),
        4,
        "a majority is overwritten, and the legend says so"
    );
    assert!(picture.contains("(d)"), "{picture}");
    assert_current("docs/figure_8.svg", &picture);
    let with_bug = read(directory.join("bug.svg"));
    assert!(
        with_bug.contains("panel failed") && with_bug.contains("(c)") && !with_bug.contains("(d)"),
        "{with_bug}"
    );
    assert!(read(directory.join("bug.html")).contains("by counting replicas"));
}

/// Runs the commands of a page in a directory, and looks for the lines below each one in its output.
pub(crate) fn run_examples(path: &str, directory: &Path) {
    run_selected_examples(path, directory, |_| true);
}

/// Like [`run_examples`], but runs only the command lines that `is_selected` accepts.
fn run_selected_examples(path: &str, directory: &Path, is_selected: fn(&str) -> bool) {
    let page = std::fs::read_to_string(root().join(path)).expect("the page exists");
    let mut selected = examples(&page);
    selected.retain(|example| is_selected(example.line));
    assert!(!selected.is_empty(), "the commands of {path} are not found");

    for example in selected {
        if path == "README.md" && example.line.contains("cargo test") {
            // The task `one-build` runs this one, and compares its output.
            continue;
        }

        let line = example.line.replace("cargo run -- ", "seaworthy ");
        let installed = Example { line: &line, code: example.code, lines: example.lines };
        installed.assert_shown(&installed.run("", directory));
    }
}
