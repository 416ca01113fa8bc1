//! `seaworthy validate`: finds the errors in scenario files without running them.
//!
//! It also prints the lines that every run of a file would get. It refuses a step that is wrong as it is
//! written, which `run` still reads so that stored files open, and one that fails `run` with every seed.

use crate::args::Validate;
use crate::failures::idle;
use crate::input::files::{find, read_with_text};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::words::shown;
use seaworthy_outcome::{AlwaysIdle, IdleStep};
use seaworthy_record::text::{escaped, short};
use seaworthy_scenario::{Scenario, Spelling};
use sim_core::order::sort_by_key;

/// The most steps of one file that get a line each.
const LINES_MAX: usize = 100;

pub(crate) fn validate(args: &Validate, output: &mut Output) -> Result<Exit, Failure> {
    let files = find(&args.files)?;
    let mut bad = 0;
    for file in &files {
        let (scenario, text) = match read_with_text(file, output) {
            Ok(read) => read,
            Err(failure) => {
                bad += 1;
                output.error(&failure.message);
                continue;
            }
        };

        let mut steps = IdleStep::written(&scenario);
        sort_by_key(&mut steps, |step| !step.reason.is_error());
        let lines = warnings(&scenario, &steps);
        if steps.iter().any(|step| step.reason.is_error() || scenario.check_steps) {
            bad += 1;
            output.error(&format!("{}{lines}", shown(file)));
        } else if let Some(always) = AlwaysIdle::written(&scenario)
            && idle::applies_to(&scenario)
        {
            bad += 1;
            output.error(&format!("{}{lines}\n     {}", shown(file), always.advice()));
        } else if !output.quiet || !lines.is_empty() {
            output.line(&format!("ok   {}  ({}){lines}{}", shown(file), scenario.name, spellings(&text)))?;
        }
    }

    if bad == 0 {
        return Ok(Exit::Clean);
    }
    Err(Failure::new(Exit::BadInput, format!("invalid scenario files: {bad} of {}", files.len())))
}

/// Returns the lines about idle steps and unused options, to follow another line.
fn warnings(scenario: &Scenario, idle: &[IdleStep]) -> String {
    // One by one, because a longer list is cut short with advice that only fits a run.
    let first = idle.chunks(1).take(LINES_MAX);
    let mut lines: Vec<String> = first.flat_map(|step| IdleStep::lines(step, scenario)).collect();
    if idle.len() > LINES_MAX {
        lines.push(format!("and {} more", idle.len() - LINES_MAX));
    }

    lines.extend(scenario.unused());
    lines.iter().map(|line| format!("\n     {}", escaped(line))).collect()
}

/// Returns the lines about spellings that only this program reads, to follow another line.
fn spellings(text: &str) -> String {
    let line = |Spelling { line, column, found, regular }| {
        let found = escaped(&short(&found));
        let regular = escaped(&short(&regular));
        format!("\n       line {line}, column {column}: write {regular} instead of {found}")
    };
    let lines: String = Scenario::irregular_spellings(text).into_iter().map(line).collect();
    if lines.is_empty() {
        lines
    } else {
        format!("\n     the regular spellings, which the JSON schema accepts:{lines}")
    }
}
