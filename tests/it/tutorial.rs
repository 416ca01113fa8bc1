//! Runs the commands on pages of the documentation, and looks for the lines below each command in its output.

use crate::support::{assert_current, program, rest_after, root, text};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// A command with its exit code and output, in which `…` stands for any text. It may end with `> FILE`.
/// Lines that start with the prompt of the debugger are also its input.
struct Example {
    command: String,
    code: i32,
    lines: Vec<String>,
}

fn examples(page: &str) -> Vec<Example> {
    let mut examples: Vec<Example> = Vec::new();
    for block in page.split("```console\n").skip(1) {
        let block = block.split("```").next().expect("the block has text");
        for line in block.lines() {
            if let Some(command) = line.strip_prefix("$ seaworthy ") {
                let (command, code) = command.split_once('#').unwrap_or((command, "exit 0"));
                let code = code.trim().strip_prefix("exit ").and_then(|code| code.parse().ok());
                let code = code.expect("the comment is an exit code");
                examples.push(Example { command: command.trim().to_string(), code, lines: Vec::new() });
            } else {
                examples.last_mut().expect("a command comes first").lines.push(line.to_string());
            }
        }
    }
    examples
}

#[test]
fn the_tutorial_shows_the_real_output() {
    let page = std::fs::read_to_string(root().join("docs/tutorial.md")).expect("the file exists");
    let directory = empty_directory("tutorial");
    let (_, scenario) = page.split_once("```json\n").expect("there is a scenario");
    let scenario = scenario.split("```").next().expect("the block has text");
    std::fs::write(directory.join("mine.json"), scenario).expect("the file can be written");
    std::fs::write(directory.join("typo.json"), scenario.replace("\"isolate\"", "\"isolte\""))
        .expect("the file can be written");
    std::fs::write(directory.join("wrong.json"), scenario.replace(r#""second", "on""#, r#""first", "on""#))
        .expect("the file can be written");
    assert!(examples(&page).len() >= 6, "the commands are not found");
    run_examples(&page, &directory);
}

#[test]
fn the_page_about_capsules_shows_the_real_output() {
    let page = std::fs::read_to_string(root().join("docs/capsules.md")).expect("the file exists");
    assert!(!examples(&page).is_empty(), "the commands are not found");
    run_examples(&page, root());
}

/// The page also draws the picture in the README. To regenerate that: SEAWORTHY_BLESS=1.
#[test]
fn the_page_about_figure_8_shows_the_real_output_and_picture() {
    let read = |path: PathBuf| std::fs::read_to_string(path).expect("the file exists");
    let (page, scenario) = (read(root().join("docs/figure-8.md")), "docs/figure_8.json");
    let directory = empty_directory("figure_8_page");
    std::fs::create_dir(directory.join("docs")).expect("the directory can be created");
    std::fs::copy(root().join(scenario), directory.join(scenario)).expect("the file can be copied");
    run_examples(&page, &directory);
    let picture = read(directory.join("correct.svg"));
    assert_eq!(
        picture.matches(r#"class="old t2""#).count(),
        4,
        "a majority is overwritten, and the legend says so"
    );
    assert_current("docs/figure_8.svg", &picture);
    let with_bug = read(directory.join("bug.svg"));
    assert!(
        with_bug.contains("panel failed") && with_bug.contains("(c)") && !with_bug.contains("(d)"),
        "{with_bug}"
    );
    assert!(read(directory.join("bug.html")).contains("by counting replicas"));
}

fn empty_directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    directory
}

/// Expands `FOLDER/*.json` as a shell does: the names of capsules contain digests, which change.
fn expand(argument: &str, directory: &Path) -> Vec<String> {
    let Some(parent) = argument.strip_suffix("/*.json") else { return vec![argument.to_string()] };
    let entries = std::fs::read_dir(directory.join(parent)).expect("the directory can be read");
    let names = entries.map(|entry| entry.expect("the directory can be read").file_name());
    let names = names.map(|name| name.into_string().expect("names are UTF-8"));
    names.filter(|name| name.ends_with(".json")).map(|name| format!("{parent}/{name}")).collect()
}

fn run_examples(page: &str, directory: &Path) {
    for Example { command, code, lines } in examples(page) {
        let (words, file) =
            command.split_once(" > ").map_or((&*command, None), |(words, file)| (words, Some(file)));
        let mut program = program();
        program
            .args(words.split(' ').flat_map(|argument| expand(argument, directory)))
            .current_dir(directory);
        program.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = program.spawn().expect("the program starts");
        for input in lines.iter().filter_map(|line| line.strip_prefix("(debug) ")) {
            // If the program exits early, its output says why.
            let _ = writeln!(child.stdin.as_mut().expect("standard input is piped"), "{input}");
        }
        let mut output = child.wait_with_output().expect("the program exits");
        if let Some(file) = file {
            std::fs::write(directory.join(file), std::mem::take(&mut output.stdout))
                .expect("the file can be written");
        }
        let printed = format!("{}{}", text(&output.stdout), text(&output.stderr));
        assert_eq!(output.status.code(), Some(code), "{command}: {printed}");
        let mut rest = printed.as_str();
        for line in &lines {
            rest =
                rest_after(rest, line).unwrap_or_else(|| panic!("{command}: `{line}` is not in {printed}"));
        }
    }
}
