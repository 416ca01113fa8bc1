//! The command-line program `seaworthy`.
//!
//! Owns the commands, their options and their output. Must not know the package `seaworthy`, which calls
//! [`run`] with its files, or the Go engine, which comes as an [`Edition`]. Results go to standard output,
//! progress and diagnostics to standard error. [`Exit`] lists the exit codes.
//!
//! For example, `seaworthy run a.json` parses its options in `args`, checks its output paths in `reports`,
//! and enters `commands/run/`. That chooses the Raft in `nodes`, reads the file in `input`, runs and
//! prints it in `reports/play.rs`, and gets its exit code from `conclusion`.
//!
//! A module imports only those below it:
//!
//! | module | job |
//! |---|---|
//! | `commands` | one module for each command |
//! | `reports` | formats a conclusion or a run for the terminal, as JSON, JUnit or HTML, or as annotations |
//! | `conclusion` | decides the verdict, the exit code and the warnings of a command |
//! | `failures` | replays, saves and shrinks failures, and searches for their impact |
//! | `input` | reads what the arguments name |
//! | `nodes` | chooses and starts the Raft implementation; the project file |
//! | `context` | the edition, and the nodes that a command has started |
//! | `terminal` | output, progress and signals |
//! | `args` | the options and their help |
//! | `bundle` | the examples, the templates and the manual |
//! | `edition` | `seaworthy` or `seaworthy-go` |
//! | `code_coverage` | the blocks of a Go program, or the functions of a native server, that have run |
//! | `go_build` | builds Go packages: the clients of native servers, and programs for the Go engine |
//! | `exit` | exit codes and errors |
//! | `node_check` | the steps that check an adapter, and their advice |
//!
//! Without the feature `servers`, the program has no engine. It then lacks `go_build`, `commands/exec.rs` and
//! `code_coverage/functions.rs`, and `nodes/no_engines.rs` takes the place of `nodes/engines.rs`.
//!
//! # To add X, edit these files
//!
//! | to add | edit |
//! |---|---|
//! | a flag | `args/`, and the module in `commands/`. `args/help/options.rs` says whether `-h` shows it |
//! | a command | the same, its arm in `commands/mod.rs`, and its group and an example in `args/help/mod.rs` |
//! | a warning of a command | `conclusion/warning.rs`, and its example in `reports/tests/warnings.rs` |
//! | an option that names an output file | also `reports/output_paths.rs` |
//! | a key of the project file | `nodes/project/read.rs`; for a server, see `config/` of `seaworthy-server` |
//! | a step of `check-node` for a feature or convention | `node_check/steps/declared.rs` |
//! | a file that `init` writes | `commands/init/`, and its path in `src/cli.rs` of the root package |

mod args;
mod bundle;
mod code_coverage;
mod commands;
mod conclusion;
mod context;
mod edition;
mod exit;
mod failures;
#[cfg(feature = "servers")]
pub mod go_build;
mod input;
mod node_check;
mod nodes;
mod reports;
mod terminal;

pub use bundle::{Bundle, Files};
pub use code_coverage::{CodeBlock, CodeCoverage};
pub use edition::{Counting, Edition, Go, GoNode, Lab, Progress};
pub use exit::Exit;
pub(crate) use exit::Failure;
pub use input::trace::LINE_MAX as TRACE_LINE_MAX;
#[cfg(feature = "servers")]
pub use seaworthy_server::{ResolvedConfig, ServerError, Template};

use args::{Cli, help};
use clap::{ArgMatches, FromArgMatches};
use context::Context;
use reports::{junit, output_paths, runaway};
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use terminal::output::Output;
use terminal::{interrupt, progress};

/// Runs the program with the arguments of this process.
#[must_use]
pub fn run(edition: Edition, bundle: &'static Bundle) -> ExitCode {
    bundle.install();

    let cli = match parse(edition) {
        Ok(cli) => cli,
        Err(error) => {
            junit::refuse(&error);
            return print(&error).into();
        }
    };

    interrupt::survive_size_limit();
    let mut output = Output::new(&cli.common);
    let context = Context::new(edition);
    let result = sim_core::catch_panic(|| {
        output_paths::check(&cli.command, &mut output)?;
        let _progress = progress::Progress::of_single_runs(&output);
        let _replay = context::replay_by_repeating(Vec::new());
        commands::dispatch(&cli.command, &context, &mut output)
    });
    context.disconnect();
    progress::print_server_runs(&mut output);

    let exit = match result.map(|done| done.and_then(|exit| output.take_unwritten().map_or(Ok(exit), Err))) {
        Ok(Ok(exit)) => exit,
        Ok(Err(failure)) => {
            let failure = output_paths::redirect(&cli.command, failure);
            output.error(&edition.with_name(&failure.message));
            failure.exit
        }
        Err(report) => {
            output.error(&Failure::from(report).message);
            Exit::Internal
        }
    };
    match context.passed_status() {
        Some(status) if exit == Exit::Clean => status.into(),
        _ => exit.into(),
    }
}

/// Reads the command line. A bug that this program does not know is an error, unless the project or the
/// stored files have a server.
fn parse(edition: Edition) -> Result<Cli, clap::Error> {
    let has_server = |matches: &ArgMatches| {
        let path = |id| matches.subcommand().and_then(|(_, own)| own.try_get_one::<PathBuf>(id).ok()?);
        path("use_files").is_some() || nodes::project::has_server(path("project").map(PathBuf::as_path))
    };

    let matches = help::command(edition).try_get_matches().or_else(|error| {
        help::command_with_any_bug(edition).try_get_matches().ok().filter(has_server).ok_or(error)
    })?;
    runaway::install(&matches);
    Cli::from_arg_matches(&matches)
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
