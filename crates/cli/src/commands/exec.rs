//! `seaworthy exec`: runs one command on a simulated machine, and passes on its output and its status.

use crate::args::Exec;
use crate::context::Context;
use crate::nodes::engines;
use crate::nodes::project::Project;
use crate::reports::strace;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::ops::ControlFlow;
use seaworthy_record::record::Thread;
use seaworthy_record::text::escaped;
use seaworthy_server::exec::{Ending, Finished, Invocation, Printed};
use seaworthy_server::{Folder, Template};
use std::io::{self, Write};

/// The status that a shell reports for SIGPIPE.
const BROKEN_PIPE: u8 = 141;

/// The most threads that an error lists.
const THREADS_MAX: usize = 10;

pub(crate) fn exec(args: &Exec, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let project = if args.node.is_some() {
        Project::open(args.project.as_deref(), output)?
    } else {
        Project::default()
    };
    let folders = Vec::from_iter(args.folder.iter().map(|folder| Folder {
        path: folder.path.clone(),
        real: Template { text: folder.real.clone(), ..Template::default() },
    }));
    let invocation = Invocation {
        program: &args.command[0],
        arguments: &args.command[1..],
        node: args
            .node
            .as_deref()
            .map(|name| engines::native_config(&project, name, args.role.as_deref()))
            .transpose()?,
        folders: &folders,
        environment: &args.env,
        directory: args.directory.as_deref(),
        seed: args.seed.0,
        time_max: args.time_limit,
    };
    let command = seaworthy_native::prepare_command(&invocation)
        .map_err(|error| engines::failure("exec", &project, error, output))?;

    let mut is_within_line = false;
    let Finished { ending, unsupported_calls, digest } =
        strace::record(args.strace.as_deref(), output, |output| {
            command(&mut |printed| pass_on(printed, &mut is_within_line, output))
        })?;
    // The reader decides when the output closes, so such a run has no digest that would repeat.
    let has_digest = !matches!(ending, Ending::OutputClosed);
    let status = status_of(ending, args);

    let mut notes = Vec::new();
    if !unsupported_calls.is_empty() && !output.quiet {
        notes.push(format!("unsupported system calls: {}", escaped(&unsupported_calls.join(", "))));
    }
    if output.verbose && has_digest {
        notes.push(format!("seed {}, digest {digest:016x}", args.seed));
    }
    if is_within_line && (status.is_err() || !notes.is_empty()) {
        output.warn("");
    }
    for note in notes {
        output.warn(&format!("{}: {note}", context.edition.name()));
    }

    context.pass_on_status(status?);
    Ok(Exit::Clean)
}

/// Writes bytes of the command to our own stream. `is_within_line` says whether standard error lacks the end
/// of a line.
fn pass_on(printed: Printed, is_within_line: &mut bool, output: &mut Output) -> ControlFlow<()> {
    let is_open = match printed {
        Printed::Output(bytes) => output.raw(&bytes).is_ok() && !output.is_closed(),
        Printed::Error(bytes) => {
            if let Some(last) = bytes.last() {
                *is_within_line = *last != b'\n';
            }
            io::stderr().write_all(&bytes).is_ok()
        }
    };
    if is_open { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
}

/// Returns the status of the command, or why it has none.
fn status_of(ending: Ending, args: &Exec) -> Result<u8, Failure> {
    let lines = match ending {
        Ending::Status(status) => return Ok(status),
        Ending::OutputClosed => return Ok(BROKEN_PIPE),
        Ending::Unsupported(death) => {
            let frames = death.stack.iter().map(|frame| format!("at {frame}"));
            [death.message].into_iter().chain(frames).collect()
        }
        Ending::WaitsForEver(threads) => {
            let cause = "the command waits for ever: all its threads wait, and no timer is set";
            with_threads(cause.into(), &threads)
        }
        Ending::OutOfTime(threads) => {
            let limit = args.time_limit;
            let cause =
                format!("the command still runs after {limit} of virtual time; --time-limit allows more");
            with_threads(cause, &threads)
        }
    };
    let lines: Vec<String> = lines.iter().map(|line| escaped(line)).collect();
    Err(Failure::new(Exit::BadInput, lines.join("\n  ")))
}

/// Returns the lines of an error: its cause, and what the threads do.
fn with_threads(cause: String, threads: &[Thread]) -> Vec<String> {
    let mut lines = vec![cause];
    for Thread { waits_in, frames, .. } in threads.iter().take(THREADS_MAX) {
        let activity = if waits_in.is_empty() { "runs".into() } else { format!("waits in `{waits_in}`") };
        let location = frames.first().map(|frame| format!(" at {frame}")).unwrap_or_default();
        lines.push(format!("a thread {activity}{location}"));
    }
    if threads.len() > THREADS_MAX {
        lines.push(format!("and {} more", threads.len() - THREADS_MAX));
    }
    lines
}
