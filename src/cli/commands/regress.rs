//! `seaworthy regress`: checks whether the failures of capsules are fixed.

use crate::cli::args::Regress;
use crate::cli::context::Context;
use crate::cli::reports::suite::Suite;
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};

pub(crate) fn regress(args: &Regress, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let Regress { files, junit, format, node, nearby } = args;
    Suite { files, junit: junit.as_deref(), format: *format, node, nearby }.run(context, output)
}
