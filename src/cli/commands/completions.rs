//! `seaworthy completions`: prints the completions for a shell.

use crate::cli::args::help;
use crate::cli::edition::Edition;
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use clap_complete::Shell;

pub(crate) fn completions(shell: Shell, edition: Edition, output: &mut Output) -> Result<Exit, Failure> {
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut help::command(edition), edition.name(), &mut text);
    output.raw(&text)?;
    Ok(Exit::Clean)
}
