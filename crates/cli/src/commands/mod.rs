//! One module for each command. A command reads its arguments, calls the library, and prints the result.
//!
//! No command imports another one, and no shared module imports a command.

mod check_events;
mod check_history;
mod check_node;
mod completions;
mod debug;
mod diff;
#[cfg(feature = "servers")]
mod exec;
mod explain;
mod explore;
mod fuzz;
mod import;
mod init;
mod list;
mod man;
mod manual;
mod merge;
mod mutations;
mod nodes;
mod regress;
mod replay;
mod run;
mod schema;
mod score;
mod show;
mod shrink;
mod validate;

use crate::args::Command;
use crate::context::Context;
use crate::terminal::output::Output;
use crate::{Exit, Failure};

/// Runs a command.
pub(super) fn dispatch(command: &Command, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    if stores_files(command) {
        context.store_files();
    }

    let exit = run_command(command, context, output)?;
    // A merge starts its node only if there is a failure.
    let has_no_node = matches!(command, Command::Merge(_)) && exit == Exit::Clean;
    if context.cannot_store_files() && !has_no_node {
        output.info("--store-files has stored nothing, because the node is not a server with a `program`");
    }
    Ok(exit)
}

const fn stores_files(command: &Command) -> bool {
    match command {
        Command::Fuzz(args) => args.report.store_files,
        Command::Merge(args) => args.report.store_files,
        Command::Shrink(args) => args.store_files,
        _ => false,
    }
}

fn run_command(command: &Command, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    match command {
        Command::Init(args) => init::init(args, context.edition, output),
        Command::Manual { page } => manual::manual(page.as_deref(), output),
        Command::CheckNode(args) => check_node::check_node(args, context, output),
        #[cfg(feature = "servers")]
        Command::Exec(args) => exec::exec(args, context, output),
        #[cfg(not(feature = "servers"))]
        Command::Exec(_) => Err(crate::edition::lacks_servers("exec")),
        Command::Run(args) => run::run(args, context, output),
        Command::Fuzz(args) => fuzz::fuzz(args, context, output),
        Command::Explore(args) => explore::explore(args, context, output),
        Command::Merge(args) => merge::merge(args, context, output),
        Command::Replay(args) => replay::replay(args, context, output),
        Command::Score(args) => score::score(args, context, output),
        Command::Shrink(args) => shrink::shrink(args, context, output),
        Command::Regress(args) => regress::regress(args, context, output),
        Command::Explain(args) => explain::explain(args, context, output),
        Command::Debug(args) => debug::debug(args, context, output),
        Command::Validate(args) => validate::validate(args, output),
        Command::List(args) => list::list(args, output),
        Command::Show(args) => show::show(args, context, output),
        Command::Diff(args) => diff::diff(args, output),
        Command::CheckHistory(args) => check_history::check_history(args, output),
        Command::CheckEvents(args) => check_events::check_events(args, output),
        Command::Import(args) => import::import(args, output),
        Command::Schema(args) => schema::schema(args, output),
        Command::Mutations(args) => mutations::mutations(args, context, output),
        Command::Nodes(args) => nodes::nodes(args, context, output),
        Command::Completions { shell } => completions::completions(*shell, context.edition, output),
        Command::Man => man::man(context.edition, output),
    }
}
