//! Reports a Rust node that hangs or aborts, in the formats that the command line asks for.
//!
//! The watchdog's thread does this while the command is still running, and then ends the process.

use crate::Exit;
use crate::args::Format;
use crate::conclusion::Verdict;
use crate::reports::junit::{self, FailureText};
use crate::terminal::annotation::github_line;
use clap::ArgMatches;
use seaworthy_failure::report;
use seaworthy_node::watchdog::{self, Runaway};
use seaworthy_scenario::Seed;
use seaworthy_view::printable;
use serde_json::{Value, json};
use std::io::IsTerminal;
use std::path::PathBuf;

/// The reports of a command.
struct Reports {
    format: Option<Format>,
    junit: Option<PathBuf>,
    github: bool,
}

/// Lets a runaway node end the command with the reports that its options ask for.
pub(crate) fn install(matches: &ArgMatches) {
    let Some((_, options)) = matches.subcommand() else { return };
    let reports = Reports {
        format: option(options, "format"),
        junit: option(options, "junit"),
        github: option(options, "github") == Some(true),
    };
    watchdog::report_with(move |runaway| {
        reports.write(runaway);
        Exit::Violation as u8
    });
}

fn option<T: Clone + Send + Sync + 'static>(options: &ArgMatches, id: &str) -> Option<T> {
    options.try_get_one(id).ok()?.cloned()
}

impl Reports {
    fn write(&self, runaway: &Runaway) {
        // A progress bar may be on the last line.
        if std::io::stderr().is_terminal() {
            watchdog::print_error("\n");
        }

        let text = runaway.text();
        if self.format == Some(Format::Json) {
            watchdog::print_result(&format!("{}\n", printable(&document(runaway).to_string())));
        } else {
            watchdog::print_result(&text);
        }
        if self.github {
            watchdog::print_error(&(github_line("error", Runaway::PROPERTY.name(), text.trim_end()) + "\n"));
        }

        if let Some(path) = &self.junit {
            let lines = text.lines().map(str::to_string).collect();
            let failure = FailureText::new(runaway.finding()).with_lines(lines);
            if let Err(error) = junit::cut_short(path, junit::failed(Runaway::PROPERTY.name(), &[failure])) {
                watchdog::print_error(&format!("error: {}\n", error.message));
            }
        }
    }
}

fn document(runaway: &Runaway) -> Value {
    let details = json!({
        "property": Runaway::PROPERTY,
        "node": runaway.node,
        "event": runaway.event,
        "kind": runaway.kind,
        "message": runaway.message,
        "seed": runaway.seed.map(|seed| Seed(seed).to_string()),
        "while_shrinking": runaway.shrinking.as_deref(),
        "replay": runaway.replay(),
    });
    let verdict = Verdict::worst(&[Exit::Violation]).word();
    report::document(Vec::new(), json!({ "verdict": verdict, "runaway": details }))
}
