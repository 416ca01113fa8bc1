//! The command-line program `seaworthy`.
//!
//! Results go to standard output, progress and diagnostics to standard error. [`Exit`] lists the exit codes.

mod args;
mod campaign;
mod capsules;
mod check_history;
mod check_node;
mod debug;
mod diff;
mod embedded;
mod exit;
mod explain;
mod explore;
mod file_kind;
mod files;
mod fuzz;
mod go;
mod harm;
mod help;
mod import;
mod init;
mod interrupt;
mod judge;
mod junit;
pub mod limits;
mod lists;
mod man_page;
mod merge;
mod nearby;
mod nodes;
mod output;
mod output_paths;
mod pages;
mod play;
mod progress;
mod project;
mod regress;
mod replay;
mod results;
mod run;
mod score;
mod show;
mod shrink;
mod subject;
mod sweep;
mod text_file;
mod wrap;

pub use exit::Exit;
pub use go::{Go, GoNode, Lab, Progress};

use crate::execute::Unavailable;
use crate::text::escaped;
use args::{Cli, Command};
use clap::FromArgMatches;
use output::{Output, shown};
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

/// An error that ends the program: its message and exit code.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) exit: Exit,
    pub(crate) message: String,
}

impl Failure {
    pub(crate) fn new(exit: Exit, message: impl Into<String>) -> Self {
        Self { exit, message: message.into() }
    }

    /// An input file that cannot be used, or an output file that cannot be written.
    pub(crate) fn file(path: &Path, why: impl core::fmt::Display) -> Self {
        // Further lines are indented, so that a file cannot forge a line of the output.
        let why: Vec<String> = why.to_string().lines().map(escaped).collect();
        Self::new(Exit::BadInput, format!("{}: {}", shown(path), why.join("\n  ")))
    }
}

impl From<Unavailable> for Failure {
    fn from(unknown: Unavailable) -> Self {
        Self::new(Exit::BadInput, unknown.to_string())
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::new(Exit::BadInput, format!("standard output: {error}"))
    }
}

/// Runs the command line of `seaworthy` with your Raft implementations. The first one is the default; `--node` chooses another.
///
/// `docs/your-raft.md` has a complete program.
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
pub fn main_with_go(go: Go) -> ExitCode {
    go::GO.get_or_init(|| go);
    main()
}

/// Runs the program.
#[must_use]
pub fn main() -> ExitCode {
    let parsed = help::command().try_get_matches().and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => {
            junit::refuse(&error);
            return print(&error).into();
        }
    };
    interrupt::survive_size_limit();
    let mut output = Output::new(&cli.common);
    let result = sim_core::catch(|| dispatch(&cli, &mut output));
    nodes::disconnect();
    let exit = match result.map(|done| done.and_then(|exit| output.take_unwritten().map_or(Ok(exit), Err))) {
        Ok(Ok(exit)) => exit,
        Ok(Err(failure)) => {
            let failure = file_kind::redirect(&cli.command, failure);
            output.error(&go::with_program_name(&failure.message));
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

fn dispatch(cli: &Cli, output: &mut Output) -> Result<Exit, Failure> {
    output_paths::check(&cli.command, output)?;
    match &cli.command {
        Command::Init(args) => init::init(args, output),
        Command::Manual { page } => embedded::manual(page.as_deref(), output),
        Command::CheckNode(args) => check_node::check_node(args, output),
        Command::Run(args) => run::run(args, output),
        Command::Fuzz(args) => fuzz::fuzz(args, output),
        Command::Explore(args) => explore::explore(args, output),
        Command::Merge(args) => merge::merge(args, output),
        Command::Replay(args) => replay::replay(args, output),
        Command::Score(args) => score::score(args, output),
        Command::Shrink(args) => shrink::shrink(args, output),
        Command::Regress(args) => regress::regress(args, output),
        Command::Explain(args) => explain::explain(args, output),
        Command::Debug(args) => debug::debug(args, output),
        Command::Check(args) => files::check(args, output),
        Command::List(args) => lists::scenarios(args, output),
        Command::Show(args) => show::show(args, output),
        Command::Diff(args) => diff::diff(args, output),
        Command::CheckHistory(args) => check_history::check_history(args, output),
        Command::Judge(args) => judge::judge(args, output),
        Command::Import(args) => import::import(args, output),
        Command::Schema(args) => files::schema(args, output),
        Command::Mutations(args) => lists::mutations(args, output),
        Command::Nodes(args) => lists::nodes(args, output),
        Command::Completions { shell } => {
            let mut text = Vec::new();
            clap_complete::generate(*shell, &mut help::command(), go::program_name(), &mut text);
            output.raw(&text)?;
            Ok(Exit::Clean)
        }
        Command::Man => {
            let mut text = Vec::new();
            man_page::render(&mut text)?;
            output.raw(&text)?;
            Ok(Exit::Clean)
        }
    }
}
