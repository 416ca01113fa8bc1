//! Runs the command lines in a `commands.txt` and checks what they end with and print.

use crate::program::{Version, expect_exit, matches, run};
use serde_json::Value;
use std::fs;
use std::path::Path;

/// A line of `commands.txt`.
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

    /// Returns what differs from the released version.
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

#[test]
#[ignore = "slow"]
fn command_lines_of_the_first_version_work() {
    assert_work(Version::First, include_str!("commands.txt"), include_str!("output.json"));
}

/// Runs each section of `commands` in a thread and a directory of its own.
pub(crate) fn assert_work(version: Version, commands: &str, templates: &str) {
    let templates: Value = serde_json::from_str(templates).expect("the templates are JSON");
    let run_section = |section: &str| {
        let (name, lines) = section.split_once('\n').expect("a heading");
        let directory = version.directory(name);
        fs::create_dir_all(directory.join("empty")).expect("a directory can be made");
        let lines = lines.lines().filter(|line| !line.is_empty()).map(Line::parse);
        let failed = lines.filter_map(|line| {
            let error = line.run(&directory, &templates).err()?;
            Some(format!("{}\n  {error}", line.text))
        });
        failed.collect::<Vec<String>>()
    };
    let failed: Vec<String> = std::thread::scope(|scope| {
        let sections = commands.split("\n## ").skip(1);
        let threads: Vec<_> = sections.map(|section| scope.spawn(move || run_section(section))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a section runs")).collect()
    });
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
