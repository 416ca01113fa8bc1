//! `seaworthy show`: draws a run, or converts it for other tools.

mod export;
mod held;

use crate::args::{Format, Show, ShowFormat, View};
use crate::context::Context;
use crate::input::embedded;
use crate::input::file_kind::FileKind;
use crate::input::subject::{self, seed_in};
use crate::input::trace::{TraceReader, end_of};
use crate::reports::pages;
use crate::reports::play::{Play, focus, print_table};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::ops::RangeInclusive;
use held::HeldWriter;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::page::{self, KEPT_MAX};
use seaworthy_record::text::escaped;
use seaworthy_runner::build::abilities;
use seaworthy_view::{
    About, ChromeWriter, Detail, Heading, Keeper, Payloads, TableOptions, record_to_mark, state_of,
};
use serde_json::json;
use sim_core::trace::Line;
use std::io::{self, Write};
use tempfile::{NamedTempFile, TempPath};

/// The records of a trace within a window.
type Window = RangeInclusive<u64>;

pub(crate) fn show(args: &Show, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    if let Some((from, to)) = args.from.zip(args.to)
        && from > to
    {
        let what = format!("--from {from} --to {to} selects no record: expected --from to be at most --to");
        return Err(Failure::new(Exit::Usage, what));
    }

    if let Some(folder) = &args.export {
        return export::export(args, folder, context, output);
    }

    let (traced, payloads) = run_and_trace(args, context, output)?.unzip();
    let mut trace = TraceReader::open(traced.as_deref().unwrap_or(&args.file))?;
    let window = match (args.from, args.to) {
        (None, None) => None,
        (from, to) => Some(from.unwrap_or(1)..=to.unwrap_or(u64::MAX)),
    };

    match args.format {
        ShowFormat::Table if args.view == View::None => return Ok(Exit::Clean),
        ShowFormat::Json => json(&mut trace, window, output)?,
        ShowFormat::Chrome => chrome(&mut trace, window, output)?,
        ShowFormat::State => state(&mut trace, window, output)?,
        ShowFormat::Table
        | ShowFormat::Mermaid
        | ShowFormat::Shiviz
        | ShowFormat::Html
        | ShowFormat::Svg
        | ShowFormat::Logs
        | ShowFormat::Timeline => draw(args, &mut trace, payloads.unwrap_or_default(), window, output)?,
    }

    if trace.is_torn {
        let last = trace.last().number;
        output.warn(&format!("the last line is incomplete: the trace is cut off after record {last}"));
    }
    Ok(Exit::Clean)
}

/// Runs a scenario, capsule or seed, and returns its trace. That is a file: a run may not fit in memory.
/// For a view that shows them, also returns the contents of the messages, which a trace lacks.
fn run_and_trace(
    args: &Show,
    context: &Context,
    output: &mut Output,
) -> Result<Option<(TempPath, Payloads)>, Failure> {
    let kind = FileKind::of(&args.file);
    if kind == Some(FileKind::Trace) && args.run.is_used() {
        let message = "a trace is drawn as it is: options that select a run or a node need a scenario, a \
                       capsule or a seed";
        return Err(Failure::new(Exit::Usage, message));
    }
    if !(matches!(kind, Some(FileKind::Scenario | FileKind::Capsule))
        || seed_in(&args.file).is_some()
        || embedded::is_example(&args.file)
        || args.run.is_used())
    {
        return Ok(None);
    }

    let subject = subject::failing(args.run.open(&args.file, context, output)?)?;
    let no_file = |error| {
        Failure::new(Exit::BadInput, format!("no temporary file for the trace (see TMPDIR): {error}"))
    };
    let path = NamedTempFile::with_prefix("seaworthy-").map_err(no_file)?.into_temp_path();

    let recordings = &Recordings::default();
    Play {
        subject: &subject,
        recordings,
        trace: Some(&path),
        strace: None,
        html: None,
        view: View::None,
        format: Format::Text,
        around: None,
        expected: args.run.digest.as_ref(),
    }
    .play(context, output)?;

    let mut payloads = Payloads::default();
    let abilities = abilities(&subject.scenario);
    let has_texts =
        subject.scenario.implementation.is_some() && !abilities.has_inferred_records && !abilities.is_opaque;
    let shows_contents = match args.format {
        ShowFormat::Html => has_texts || abilities.is_opaque,
        ShowFormat::Table => has_texts && args.view == View::Full,
        _ => false,
    };
    if shows_contents {
        let (_, kept) = page::read(&subject.scenario, subject.seed, subject.limits, recordings)?;
        payloads = kept.payloads;
    }
    output.take_unwritten().map_or(Ok(Some((path, payloads))), Err)
}

/// Fails if a window begins after the last record: an empty picture would hide the mistake.
fn check_window(window: Option<&Window>, trace: &TraceReader) -> Result<(), Failure> {
    let Some(window) = window else { return Ok(()) };
    let last = trace.last().number;
    if *window.start() <= last || last == 0 {
        return Ok(());
    }
    let what = format!("--from {} is after the last record, {last}", window.start());
    Err(Failure::new(Exit::Usage, what))
}

/// Draws the records from memory. Of a long trace, only those around the window or the violation are kept.
fn draw(
    args: &Show,
    trace: &mut TraceReader,
    payloads: Payloads,
    window: Option<Window>,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut keeper = Keeper::new(trace.header.processes, &pages::disks(&trace.header), KEPT_MAX)
        .with_roles(&pages::roles(&trace.header));
    let violation = || {
        let end = end_of(&trace.path)?;
        let record = end.about["violations"][0]["record"].as_u64()?;
        // Most of what is kept leads up to it.
        Some(record.saturating_sub(KEPT_MAX as u64 * 3 / 4)..=record)
    };
    if let Some(window) = window.clone().or_else(violation) {
        keeper = keeper.around(window);
    }

    while let Some(records) = trace.next()? {
        for (stamp, record) in records {
            keeper.push(stamp, record);
        }
    }
    check_window(window.as_ref(), trace)?;

    let mut kept = keeper.finish();
    kept.payloads = payloads;
    let records = kept.records();
    if window.is_none()
        && let Some(left_out) = kept.left_out()
    {
        output.info(&format!("{left_out}; --from and --to select others"));
    }

    let end = trace.end.as_ref();
    let violation = end.and_then(|end| end.about["violations"][0]["record"].as_u64());
    let about = || About { window: window.clone(), ..pages::of_trace(&trace.header, end) };
    let drawn = match args.format {
        ShowFormat::Mermaid => records.mermaid(window.as_ref(), violation),
        ShowFormat::Shiviz => records.shiviz(window.as_ref()),
        ShowFormat::Timeline => {
            return Ok(output.lines(&records.timeline(window.as_ref(), output.width, output.ascii))?);
        }
        ShowFormat::Svg => records.svg(&about()),
        ShowFormat::Logs => records.logs(&about()),
        ShowFormat::Html => return Ok(output.stream(|out| records.page(&about(), out))?),
        _ => {
            let About { name, verdict, failed, seed, digest, violations, warnings, minor_warnings, .. } =
                about();
            let failed = failed || !violations.is_empty();
            let heading = Heading { name, verdict, failed, seed, digest, ended: trace.last().at };
            let window = window.or_else(|| focus(args.view, trace.last().number, violation, output));
            let marked = violations.first().map(record_to_mark).or(violation);
            let options = output.table_options(args.view, window, marked);

            if args.view == View::Auto && options.window.is_none() {
                // No verdict follows, so the overview needs the heading.
                let options = TableOptions { detail: Detail::Essentials, ..options };
                output.raw(records.table(&heading, &options).as_bytes())?;
            } else {
                print_table(records, &heading, args.view, options, 0, output)?;
            }
            for line in warnings.iter().chain(&minor_warnings) {
                output.line(&format!("  {}", escaped(line)))?;
            }
            return Ok(());
        }
    };
    Ok(output.raw(drawn.as_bytes())?)
}

/// Why a document could not be written.
enum StreamError {
    /// Standard output failed.
    Output(io::Error),
    /// The trace is invalid.
    Input(Failure),
}

impl From<io::Error> for StreamError {
    fn from(error: io::Error) -> Self {
        Self::Output(error)
    }
}

impl From<Failure> for StreamError {
    fn from(failure: Failure) -> Self {
        Self::Input(failure)
    }
}

/// Writes a document to standard output while the trace is read.
fn stream(
    output: &mut Output,
    write: impl FnOnce(&mut dyn Write) -> Result<(), StreamError>,
) -> Result<(), Failure> {
    let mut wrong = None;
    output.stream(|out| {
        let mut held = HeldWriter::new(out);
        match write(&mut held) {
            Ok(()) => held.release(),
            Err(StreamError::Output(error)) => Err(error),
            Err(StreamError::Input(failure)) => {
                wrong = Some(failure);
                Ok(())
            }
        }
    })?;
    wrong.map_or(Ok(()), Err)
}

/// Writes all records as one document.
fn json(trace: &mut TraceReader, window: Option<Window>, output: &mut Output) -> Result<(), Failure> {
    let is_in = |number: u64| window.as_ref().is_none_or(|window| window.contains(&number));
    stream(output, |out| {
        write!(out, "{{\"schema_version\":1,\"header\":{},\"records\":[", json!(trace.header))?;
        let mut between = "\n";
        while let Some(records) = trace.next_as_written()? {
            for (stamp, record) in records.iter().filter(|(stamp, _)| is_in(stamp.number)) {
                out.write_all(between.as_bytes())?;
                between = ",\n";
                let line = Line { n: stamp.number, t: stamp.at, record };
                serde_json::to_writer(&mut *out, &line).map_err(io::Error::from)?;
            }
        }
        check_window(window.as_ref(), trace)?;
        Ok(writeln!(out, "\n],\"end\":{}}}", json!(trace.end))?)
    })
}

/// Writes trace events for Chrome and Perfetto.
fn chrome(trace: &mut TraceReader, window: Option<Window>, output: &mut Output) -> Result<(), Failure> {
    stream(output, |out| {
        let mut writer = ChromeWriter::new(trace.header.processes, window.clone(), out)?;
        while let Some(records) = trace.next()? {
            for (stamp, record) in &records {
                writer.take(*stamp, record)?;
            }
        }
        check_window(window.as_ref(), trace)?;
        Ok(writer.finish()?)
    })
}

/// Writes the state of every node after the last record of the window.
fn state(trace: &mut TraceReader, window: Option<Window>, output: &mut Output) -> Result<(), Failure> {
    let last = window.as_ref().map_or(u64::MAX, |window| *window.end());
    let mut nodes = ClusterState::new(trace.header.processes);
    for (node, disk) in pages::disks(&trace.header) {
        nodes.begin_with(node, disk);
    }
    let mut after = None;
    while let Some(records) = trace.next()? {
        for (stamp, record) in records.iter().take_while(|(stamp, _)| stamp.number <= last) {
            nodes.apply(*stamp, record);
            after = Some(*stamp);
        }
    }
    check_window(window.as_ref(), trace)?;
    Ok(output.json(&state_of(&nodes, after))?)
}
