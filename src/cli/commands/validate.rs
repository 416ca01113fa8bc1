//! `seaworthy validate`: finds the errors in scenario files without running them.

use crate::cli::args::Validate;
use crate::cli::input::files::{find, read_with_text};
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use crate::scenario::{Scenario, Spelling};
use crate::text::{escaped, short};
use crate::words::shown;

pub(crate) fn validate(args: &Validate, output: &mut Output) -> Result<Exit, Failure> {
    let files = find(&args.files)?;
    let mut bad = 0;
    for file in &files {
        match read_with_text(file, output) {
            Ok(_) if output.quiet => {}
            Ok((scenario, text)) => {
                output.line(&format!("ok   {}  ({}){}", shown(file), scenario.name, spellings(&text)))?;
            }
            Err(failure) => {
                bad += 1;
                output.error(&failure.message);
            }
        }
    }

    if bad == 0 {
        return Ok(Exit::Clean);
    }
    Err(Failure::new(Exit::BadInput, format!("invalid scenario files: {bad} of {}", files.len())))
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
