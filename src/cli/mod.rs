//! The command-line program `seaworthy`.
//!
//! Results go to standard output, progress and diagnostics to standard error. [`Exit`] lists the exit codes.
//!
//! A module imports only those below it:
//!
//! | module | job |
//! |---|---|
//! | `commands` | one module for each command |
//! | [`limits`] | the limits of the commands, for the manual |
//! | `reports` | what several commands print and write |
//! | `input` | reads what the arguments name |
//! | `nodes` | chooses and starts the Raft implementation; the project file |
//! | `context` | the edition, and the nodes that a command has started |
//! | `terminal` | output, progress and signals |
//! | `args` | the options and their help |
//! | `edition` | `seaworthy` or `seaworthy-go` |
//! | `server` | the table of a whole server, which `seaworthy-go` builds |
//! | `code_coverage` | the blocks of a Go program that have run |
//! | `exit` | exit codes and errors |

mod args;
mod code_coverage;
mod commands;
mod context;
mod edition;
mod exit;
mod input;
pub mod limits;
mod nodes;
mod reports;
mod server;
mod terminal;

pub use code_coverage::{CodeBlock, CodeCoverage};
pub use edition::{Counting, Go, GoNode, Lab, Loaders, Progress};
pub use exit::Exit;
pub(crate) use exit::Failure;
pub use server::{ServerError, ServerTable, Template};

use args::{Cli, help};
use clap::FromArgMatches;
use context::Context;
use edition::Edition;
use reports::{junit, output_paths};
use std::io::Write;
use std::process::ExitCode;
use terminal::interrupt;
use terminal::output::Output;

/// Runs the command line of `seaworthy` with your Raft implementations. The first one is the default;
/// `--node` chooses another.
///
/// `templates/rust/main.rs` is a complete program.
///
/// # Panics
///
/// If two implementations have the same name.
#[must_use]
pub fn main_with(implementations: impl IntoIterator<Item = crate::node::Implementation>) -> ExitCode {
    let mut names = std::collections::BTreeSet::new();
    for implementation in implementations {
        let name = implementation.declaration().name();
        assert!(names.insert(name.to_string()), "two implementations are named `{name}`");
        crate::node::register(implementation);
    }
    main()
}

/// Runs the program `seaworthy-go`.
#[must_use]
pub fn main_with_loaders(go: Go, loaders: Loaders) -> ExitCode {
    run(Edition::Go(go, Some(loaders)))
}

/// Runs that program without whole servers and code coverage.
#[must_use]
pub fn main_with_go(go: Go) -> ExitCode {
    run(Edition::Go(go, None))
}

/// Runs the program.
#[must_use]
pub fn main() -> ExitCode {
    run(Edition::Plain)
}

fn run(edition: Edition) -> ExitCode {
    let parsed = help::command(edition).try_get_matches().and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => {
            junit::refuse(&error);
            return print(&error).into();
        }
    };

    interrupt::survive_size_limit();
    let mut output = Output::new(&cli.common);
    let context = Context::new(edition);
    let result = sim_core::catch(|| {
        output_paths::check(&cli.command, &mut output)?;
        commands::dispatch(&cli.command, &context, &mut output)
    });
    context.disconnect();

    let exit = match result.map(|done| done.and_then(|exit| output.take_unwritten().map_or(Ok(exit), Err))) {
        Ok(Ok(exit)) => exit,
        Ok(Err(failure)) => {
            let failure = output_paths::redirect(&cli.command, failure);
            output.error(&edition.with_name(&failure.message));
            failure.exit
        }
        Err(report) => {
            output.error(&format!(
                "internal error, a bug in seaworthy: {} (at {})",
                report.message, report.place
            ));
            Exit::Internal
        }
    };
    exit.into()
}

/// Prints the help or the version to standard output, or an error in the command line to standard error.
fn print(error: &clap::Error) -> Exit {
    let printed = error.print().and_then(|()| std::io::stdout().flush());
    if error.use_stderr() {
        return Exit::Usage;
    }
    match printed {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            let failure = Failure::from(error);
            let _ = writeln!(std::io::stderr(), "error: {}", failure.message);
            failure.exit
        }
        _ => Exit::Clean,
    }
}
