//! `seaworthy regress`: checks whether the failures of capsules are fixed.

use super::suite::Suite;
use crate::args::Regress;
use crate::context::Context;
use crate::terminal::output::Output;
use crate::{Exit, Failure};

pub(crate) fn regress(args: &Regress, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let Regress { files, junit, format, node, nearby } = args;
    Suite { files, junit: junit.as_deref(), format: *format, node, nearby }.run(context, output)
}
