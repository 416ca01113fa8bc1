//! Runs a table of command lines, and checks what each ends with and prints.
//!
//! A line has the exit code, the command, and optionally one check:
//!
//! | check | meaning |
//! |---|---|
//! | `=> json NAME...` | standard output matches these templates of the `output.json` next to the table |
//! | `=> replay CODE` | the command of the `replay:` line ends with this code |
//! | `=> prints WORD` | standard output contains this word |
//! | `=> file NAME` | the command has written this file |
//!
//! Variables and standard input are given as in a shell, and text in double quotes is one argument.
//!
//! `## NAME` begins a section. Its commands run in order, in a copy of `stored/` that also has an empty
//! directory `empty`. `## NAME [NEED, ...]` is skipped on a machine that lacks `python`, `system python` or
//! the engine for the `store`.

use crate::program::{directory, expect_exit, matches, run};
use crate::store::store;
use serde_json::Value;
use std::fs;
use std::path::Path;

/// A line of a table.
struct Line<'a> {
    text: &'a str,
    exit: i32,
    command: Vec<&'a str>,
    /// What to check of the output, and its arguments.
    check: Vec<&'a str>,
}

impl<'a> Line<'a> {
    fn parse(text: &'a str) -> Self {
        let (exit, rest) = text.split_once(' ').expect("an exit code and a command");
        let (command, check) = rest.split_once("  => ").unwrap_or((rest, ""));
        // Every second part is in quotes, and is one word.
        let parts = command.split('"').enumerate();
        let words = parts.flat_map(|(index, part)| part.split(move |c| c == ' ' && index % 2 == 0));
        let command = words.filter(|word| !word.is_empty()).collect();
        let check = check.split_whitespace().collect();
        Self { text, exit: exit.parse().expect("an exit code"), command, check }
    }

    /// Returns what differs from the expected result.
    fn run(&self, directory: &Path, templates: &Value) -> Result<(), String> {
        let output = run(&self.command, directory);
        expect_exit(&output, self.exit)?;
        let printed = String::from_utf8_lossy(&output.stdout);
        match self.check[..] {
            [] => Ok(()),
            ["json", ref names @ ..] => {
                let document: Value = serde_json::from_str(&printed).map_err(|error| error.to_string())?;
                names.iter().try_for_each(|name| matches(&templates[*name], &document, templates, name))
            }
            ["replay", exit] => {
                let line = printed.lines().find_map(|line| line.strip_prefix("replay: "));
                let (_, arguments) = line.and_then(|line| line.split_once(' ')).ok_or("no replay line")?;
                let command: Vec<&str> = ["seaworthy"].into_iter().chain(arguments.split(' ')).collect();
                expect_exit(&run(&command, directory), exit.parse().expect("an exit code"))
            }
            ["prints", word] if printed.contains(word) => Ok(()),
            ["prints", word] => Err(format!("`{word}` is not in {printed}")),
            ["file", name] => match fs::metadata(directory.join(name)) {
                Ok(file) if file.len() > 0 => Ok(()),
                _ => Err(format!("{name} was not written")),
            },
            _ => panic!("{}: unknown check", self.text),
        }
    }
}

/// Returns whether this machine has what a section needs. If not, it reports a skip.
fn has(need: &str) -> bool {
    match need {
        "python" => cfg!(unix) && !test_host::lacks("python3"),
        "system python" => !test_host::lacks_system_python(),
        "store" => store().is_some(),
        _ => panic!("{need}: unknown need"),
    }
}

/// A part of a table that runs in a directory of its own.
struct Section<'a> {
    name: &'a str,
    needs: Vec<&'a str>,
    lines: Vec<Line<'a>>,
}

impl<'a> Section<'a> {
    fn parse(text: &'a str) -> Self {
        let (heading, lines) = text.split_once('\n').expect("a heading");
        let (name, needs) = heading.split_once(" [").unwrap_or((heading, ""));
        let needs = needs.trim_end_matches(']').split_terminator(", ").collect();
        let lines = lines.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        Self { name, needs, lines: lines.map(Line::parse).collect() }
    }

    /// Returns each line that fails, with its error.
    fn run(&self, table: &str, templates: &Value) -> Vec<String> {
        let directory = directory(&format!("{table}_{}", self.name.replace(' ', "_")));
        fs::create_dir(directory.join("empty")).expect("a directory can be made");

        let mut failed = Vec::new();
        for line in &self.lines {
            if let Err(error) = line.run(&directory, templates) {
                failed.push(format!("{}\n  {error}", line.text));
            }
        }
        failed
    }
}

/// Runs the table `FOLDER/NAME.txt`, each section in a thread of its own.
pub(crate) fn assert_works(folder: &str, name: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises").join(folder);
    let table = fs::read_to_string(folder.join(format!("{name}.txt"))).expect("the table exists");
    let templates = fs::read_to_string(folder.join("output.json")).expect("the templates exist");
    let templates: Value = serde_json::from_str(&templates).expect("the templates are JSON");

    let mut sections: Vec<Section<'_>> = table.split("\n## ").skip(1).map(Section::parse).collect();
    assert!(!sections.is_empty(), "{name} has no section");
    sections.retain(|section| section.needs.iter().copied().all(has));

    let failed: Vec<String> = std::thread::scope(|scope| {
        let templates = &templates;
        let threads: Vec<_> =
            sections.iter().map(|section| scope.spawn(move || section.run(name, templates))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a section runs")).collect()
    });
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
