//! Checks that each server bug in docs/findings.md still shows with the command that the page prints.
//!
//! A command must exit with code 1 and print the text of its row, so that another failure does not count.

use super::{assignment, check_each, is_supported, packages, selected};
use crate::builds;
use crate::job::{Job, read, root};
use crate::program::{CommandOutput, Program};
use crate::tools::{self, Missing};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::ffi::OsString;

const PAGE: &str = "docs/findings.md";

/// A table row that ends with a directory, a command, and the text that the command prints.
struct Row<'a> {
    directory: &'a str,
    /// The last part of the directory, which `--only` selects.
    server: &'a str,
    program: &'a str,
    arguments: &'a str,
    scenario: &'a str,
    node: &'a str,
    expected: &'a str,
}

impl<'a> Row<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let mut cells = line.strip_suffix('|')?.rsplit('|');
        let expected = code_in(cells.next()?)?;
        let (program, arguments) = code_in(cells.next()?)?.split_once(' ')?;
        let directory = code_in(cells.next()?)?;

        let (_, server) = directory.rsplit_once('/')?;
        let scenario = arguments.split(' ').nth(1)?;
        let node = arguments.split(' ').skip_while(|word| *word != "--node").nth(1)?;
        Some(Self { directory, server, program, arguments, scenario, node, expected })
    }

    /// Checks that a command reported this row's failure.
    fn check(&self, ran: &CommandOutput) -> Result<()> {
        ran.check(ran.code == Some(1), &format!("expected exit code 1, found {:?}", ran.code))?;
        // Standard error does not count, because it shows verdicts that no replay has confirmed yet.
        ensure!(ran.stdout.contains(self.expected), "the report lacks `{}`:\n{}", self.expected, ran.stdout);
        Ok(())
    }
}

fn code_in(cell: &str) -> Option<&str> {
    cell.trim().strip_prefix('`')?.strip_suffix('`')
}

/// Returns the rows of all tables below the heading "Servers". A malformed row is an error.
fn parse_page(page: &str) -> Result<Vec<Row<'_>>> {
    let (_, section) = page.split_once("\n## Servers\n").context("the page lacks the heading `Servers`")?;
    section
        .lines()
        .filter(|line| line.starts_with('|') && !line.starts_with("| finding |") && !line.starts_with("|-"))
        .map(|line| Row::parse(line).with_context(|| format!("{PAGE}: malformed row: {line}")))
        .collect()
}

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let page = read(PAGE)?;
    let rows = parse_page(&page)?;
    let servers = Vec::from_iter(BTreeSet::from_iter(rows.iter().map(|row| row.server)));

    check_each(job, &selected(job, &servers)?, |server| {
        check_server(job, &Vec::from_iter(rows.iter().filter(|row| row.server == server)))
    })
}

/// Runs the commands of one server, which all use the same program and node.
fn check_server(job: &Job, rows: &[&Row<'_>]) -> Result<()> {
    let program = match prepare(job, rows[0]) {
        Err(error) if error.is::<Missing>() => {
            job.skip(&format!("{} {error}", rows[0].server));
            return Ok(());
        }
        result => result?,
    };

    let scenarios = Vec::from_iter(rows.iter().map(|row| row.scenario));
    check_each(job, &scenarios, |scenario| {
        for row in rows.iter().filter(|row| row.scenario == scenario) {
            row.check(&program.attempt(row.arguments, "")?)?;
            job.say(format!("{}: {scenario} fails with `{}`", row.server, row.expected));
        }
        Ok(())
    })
}

/// Gets a row's server, and returns the program that runs it in the row's directory.
fn prepare<'a>(job: &'a Job<'a>, row: &Row<'_>) -> Result<Program<'a>> {
    let mut launcher = vec![OsString::from("env"), assignment("--chdir", root().join(row.directory))];
    let path = if row.program == "seaworthy-go" {
        launcher.push(assignment("PATH", tools::path_with_go(job)?));
        // The task `go` compiles the same servers into this cache.
        launcher.push(assignment("SEAWORTHY_CACHE", builds::side_target("go-packages")));
        builds::seaworthy_go(job)?
    } else {
        tools::file(job, "/usr/bin/python3")?;
        launcher.extend(packages::get(job, row.node)?.copy_to(job, &job.temporary(""))?);
        builds::seaworthy(job)?
    };
    Ok(Program::new(job, &path).through(launcher))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROW: &str = "| A bug. | `examples/store` | `seaworthy run a.json --node store` | `lost write` |";

    #[test]
    fn every_row_of_the_page_parses_and_names_an_existing_scenario() {
        let page = read(PAGE).unwrap();
        let rows = parse_page(&page).unwrap();
        assert!(!rows.is_empty());

        for row in &rows {
            let path = format!("{}/{}", row.directory, row.scenario);
            let scenario = read(&path).unwrap();
            assert!(!scenario.contains(row.expected), "{path}: any failure may quote its scenario");
            assert!(matches!(row.program, "seaworthy" | "seaworthy-go"), "{path}");

            let first = rows.iter().find(|other| other.server == row.server).unwrap();
            assert_eq!((row.directory, row.program, row.node), (first.directory, first.program, first.node));
        }
    }

    #[test]
    fn a_row_without_a_command_is_an_error() {
        let page = format!("\n## Servers\n{ROW}\n");
        assert_eq!(parse_page(&page).unwrap().len(), 1);
        assert!(parse_page(&format!("{page}| Another bug. | | | |\n")).is_err());
    }

    #[test]
    fn only_the_expected_failure_counts() {
        let row = Row::parse(ROW).unwrap();
        let ran = |code: i32, stdout: &str| CommandOutput {
            command: String::new(),
            code: Some(code),
            stdout: stdout.to_string(),
            stderr: "provisional verdict: lost write".to_string(),
        };
        assert!(row.check(&ran(1, "FAIL: lost write")).is_ok());
        assert!(row.check(&ran(1, "FAIL: stale read")).is_err());
        assert!(row.check(&ran(0, "accepted: lost write")).is_err());
    }
}
