//! `seaworthy completions`: prints the completions for a shell.

use crate::args::help;
use crate::edition::Edition;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use clap::Command;
use clap::builder::Resettable;
use clap_complete::Shell;

pub(crate) fn completions(shell: Shell, edition: Edition, output: &mut Output) -> Result<Exit, Failure> {
    let mut text = Vec::new();
    let mut program = visible(&help::command(edition)).version(env!("CARGO_PKG_VERSION"));
    clap_complete::generate(shell, &mut program, edition.name(), &mut text);
    output.raw(&text)?;
    Ok(Exit::Clean)
}

/// Returns a command without what its help hides, which `clap_complete` would offer.
fn visible(command: &Command) -> Command {
    let options = command.get_arguments().filter(|option| !option.is_hide_set());
    let commands = command.get_subcommands().filter(|command| !command.is_hide_set());
    Command::new(command.get_name().to_string())
        .about(command.get_about().cloned().unwrap_or_default())
        // A conflict may name a hidden option.
        .args(options.map(|option| option.clone().conflicts_with(Resettable::Reset)))
        .subcommands(commands.map(visible))
}
