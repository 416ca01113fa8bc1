//! `seaworthy show --export`: the debugger's command `export`, without a session.

use crate::args::Show;
use crate::context::Context;
use crate::input::file_kind::FileKind;
use crate::input::subject;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_debug::{Debugger, Renderer, Reply};
use std::path::Path;

pub(super) fn export(
    args: &Show,
    folder: &Path,
    context: &Context,
    output: &mut Output,
) -> Result<Exit, Failure> {
    if FileKind::of(&args.file) == Some(FileKind::Trace) {
        let message = "a trace has no files and no traffic: --export needs a scenario, a capsule or a seed";
        return Err(Failure::new(Exit::Usage, message));
    }

    let subject = subject::failing(args.run.open(&args.file, context, output)?)?;
    let renderer = Renderer { width: output.width, color: output.color, ascii: output.ascii };
    let mut debugger = Debugger::for_export(subject.scenario.clone(), subject.seed, subject.limits, renderer)
        .map_err(|error| Failure::file(&args.file, error))?;
    subject::compare_with_capsule(&subject, &debugger.place().0.outcome, output)?;

    let end = debugger.place().0.outcome.records;
    let record = args.to.map_or(end, |to| to.min(end));
    if let Reply::Refused(why) = debugger.execute(&format!("goto {record}")) {
        return Err(Failure::new(Exit::Usage, format!("--to: {why}")));
    }

    let summary = debugger.export(folder).map_err(|failed| Failure::file(folder, failed.error))?;
    output.lines(&summary)?;
    Ok(Exit::Clean)
}
