//! `seaworthy check-events`: checks the events of any Raft implementation.

mod advice;
mod source;
mod undeclared;

use crate::args::{CheckEvents, Format, View};
use crate::terminal::output::{Output, source_name};
use crate::{Exit, Failure};
use core::cell::Cell;
use seaworthy_checker::external::{self, Cause, Judged};
use seaworthy_failure::words::counted;
use seaworthy_record::events::coverage::{Checked, How};
use seaworthy_record::events::{Header, inert_name};
use seaworthy_record::readers::events::EventReader;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::Violation;
use seaworthy_view::{Heading, table};
use serde_json::{Value, json};
use sim_core::trace::{self, End, TraceWriter};
use sim_core::{Observer, ProcessId, Stamp};
use source::Source;
use std::collections::VecDeque;
use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use undeclared::Undeclared;

/// The number of records to draw before and after a violation.
const AROUND: u64 = 60;
/// The maximum number of records to keep for a table. Older ones are dropped until something is violated.
const KEPT_MAX: usize = 200_000;

/// Keeps the records for a table, and writes them to a trace.
struct Recorder<'a> {
    kept: Option<VecDeque<(Stamp, Record)>>,
    /// The first record that violated a property.
    violation: &'a Cell<Option<u64>>,
    trace: Option<TraceWriter<BufWriter<File>>>,
}

impl Observer<MessageFacts, Note> for Recorder<'_> {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if let Some(trace) = &mut self.trace {
            trace.observe(stamp, record);
        }
        let Some(kept) = &mut self.kept else { return };
        match self.violation.get() {
            Some(violation) if stamp.number > violation + AROUND => return,
            None if kept.len() == KEPT_MAX => {
                kept.pop_front();
            }
            Some(_) | None => {}
        }
        kept.push_back((stamp, record.clone()));
    }
}

pub(crate) fn check_events(args: &CheckEvents, output: &mut Output) -> Result<Exit, Failure> {
    let path = source_name(&args.file);
    let bad = |error: &dyn core::fmt::Display| {
        Failure::new(Exit::BadInput, format!("{path}: {error}")).about(&args.file)
    };
    let mut source = Source::open(&args.file).map_err(|error| bad(&error))?;
    let mut reader = EventReader::new(&mut source).map_err(|error| bad(&error))?;
    if args.strict {
        reader.be_strict();
    }

    let header = reader.header().clone();
    let file = |error: std::io::Error| {
        Failure::file(args.trace.as_deref().unwrap_or_else(|| Path::new("the trace")), error)
    };
    let name = header.name.as_ref().map_or_else(|| path.clone(), ToString::to_string);
    let trace = match &args.trace {
        Some(path) => {
            let about = json!({ "scenario": { "name": name }, "seed": "none", "nodes": header.nodes });
            let header = trace::Header::of::<seaworthy_runner::adapter::AnyProcess>(header.count(), about);
            Some(TraceWriter::new(BufWriter::new(File::create(path).map_err(file)?), &header))
        }
        None => None,
    };

    let draws = args.view != View::None && args.format == Format::Text && !output.quiet;
    let violation = Cell::new(None);
    let mut recorder = Recorder { kept: draws.then(VecDeque::new), violation: &violation, trace };
    let broke = |record, _| violation.set(violation.get().or(Some(record)));
    let judged = external::judge_while_reading(&header, reader.by_ref(), &mut recorder, broke);
    let judged = judged.map_err(|error| reader.located(error));
    let is_cut_off = reader.is_cut_off();

    let has_failed = !judged.as_ref().is_ok_and(|judged| judged.violations.is_empty());
    let undeclared = if has_failed { advice::find_undeclared(&source, args.strict) } else { None };
    let undeclared = undeclared.as_ref();
    let judged = judged.map_err(|error| match undeclared {
        Some(undeclared) => bad(&format!("{error}\n{}", advice::about_differences(&header, undeclared))),
        None => bad(&error),
    })?;
    let exit = match (judged.violations.is_empty(), judged.says_anything()) {
        (false, _) => Exit::Violation,
        (true, false) => Exit::Undecided,
        (true, true) => Exit::Clean,
    };

    if let Some(trace) = recorder.trace.take() {
        let about = json!({ "verdict": word(exit), "violations": judged.violations });
        let end = End { records: judged.records, digest: format!("{:016x}", judged.digest), about };
        if let Err(failure) = trace.finish(end).map_err(file) {
            output.not_written(failure);
        }
    }

    if let Some(mut kept) = recorder.kept {
        if kept.front().is_some_and(|(stamp, _)| stamp.number > 1) {
            output.info(&format!("the table begins late: only the last {KEPT_MAX} records are kept"));
        }
        let drawn = drawn(args, &name, exit, &judged, header.count(), kept.make_contiguous(), output);
        output.raw(drawn.as_bytes())?;
    }

    if is_cut_off {
        output.info(&format!("{path}: the last line is cut off, and was not checked"));
    }
    match args.format {
        Format::Json => output.json(&document(&path, exit, &header, &judged, undeclared))?,
        Format::Text if output.quiet && exit == Exit::Clean => {}
        Format::Text => output.line(&text(&path, exit, &header, &judged, undeclared, shows_numbers(args)))?,
    }
    Ok(exit)
}

/// Returns whether the user also gets a table or a trace, where nodes have numbers.
fn shows_numbers(args: &CheckEvents) -> bool {
    args.view != View::None || args.trace.is_some()
}

const fn word(exit: Exit) -> &'static str {
    match exit {
        Exit::Clean => "PASS",
        Exit::Violation => "FAIL",
        _ => "UNDECIDED",
    }
}

fn drawn(
    args: &CheckEvents,
    name: &str,
    exit: Exit,
    judged: &Judged,
    nodes: u16,
    kept: &[(Stamp, Record)],
    output: &Output,
) -> String {
    let first = judged.violations.first();
    let violation = first.map(|violation| violation.record);
    let property = first.map(|violation| format!(" {}", violation.property)).unwrap_or_default();
    let heading = Heading {
        name: name.to_string(),
        verdict: format!("{}{property}", word(exit)),
        failed: exit != Exit::Clean,
        seed: "none".to_string(),
        digest: format!("{:016x}", judged.digest),
        ended: judged.ended,
    };

    let window = violation.map(|at| at.saturating_sub(AROUND)..=at.saturating_add(AROUND));
    table(nodes, kept, &heading, &output.table_options(args.view, window, violation))
}

fn position(header: &Header, cause: Cause) -> String {
    let log = header.log.as_deref().map_or_else(|| "the log".to_string(), inert_name);
    match (cause.line, cause.log_line) {
        (Some(line), Some(of_log)) => format!("line {line} (line {of_log} of {log})"),
        (Some(line), None) => format!("line {line}"),
        (None, _) => "the beginning".to_string(),
    }
}

fn text(
    path: &str,
    exit: Exit,
    header: &Header,
    judged: &Judged,
    undeclared: Option<&Undeclared>,
    shows_numbers: bool,
) -> String {
    let nodes = counted(header.nodes.len(), "node");
    let count = counted(judged.events, "event");
    let mut lines = vec![format!("{} {path}  {nodes}, {count}, {}", word(exit), time(judged.ended.nanos()))];

    for (violation, cause) in judged.violations.iter().zip(&judged.causes) {
        let Violation { property, at, what, cause: why, .. } = violation;
        let position = position(header, *cause);
        lines.push(format!(
            "  {property} is violated at {position}, at {}: {}",
            time(at.nanos()),
            escaped(what)
        ));
        lines.extend(why.iter().map(|why| format!("    cause: {}", escaped(why))));
        lines.push(format!("    {}", violation.rule()));
        if undeclared.is_none() {
            lines.extend(advice::about_reports(header, violation));
        }
    }
    lines.extend(undeclared.map(|undeclared| advice::about_differences(header, undeclared)));
    for (note, cause) in &judged.notes {
        lines.push(format!(
            "  {}, at {}",
            escaped(&seaworthy_failure::report::note(note)),
            position(header, *cause)
        ));
    }

    if exit == Exit::Undecided {
        lines.push("  no event that can be checked: neither a pass nor a violation".to_string());
    }
    if shows_numbers && !header.counts_nodes() {
        let names =
            header.nodes.iter().enumerate().map(|(index, name)| format!("{index} {}", inert_name(name)));
        lines.push(format!("  nodes: {}", names.collect::<Vec<_>>().join(", ")));
    }
    lines.push(format!("  leaders: {}", judged.reigns.summary(header)));

    let mut checked = vec![];
    let mut in_part = vec![];
    let mut idle = vec![];
    let mut unchecked = vec![];
    for Checked { property, how } in &judged.properties {
        match how {
            How::Judged { times, but } => {
                checked.push(format!("{property} {times}"));
                in_part.extend(but.iter().map(|but| (property, but)));
            }
            How::Idle => idle.push(property.to_string()),
            How::Untold { why } => unchecked.push(format!("{property} ({why})")),
        }
    }

    for (head, list) in [("checked", checked), ("nothing to check", idle), ("not checked", unchecked)] {
        if !list.is_empty() {
            lines.push(format!("  {head}: {}", list.join(", ")));
        }
    }

    let mut reasons: Vec<&String> = Vec::new();
    for (_, but) in &in_part {
        if !reasons.contains(but) {
            reasons.push(but);
        }
    }
    for reason in reasons {
        let of = in_part.iter().filter(|(_, but)| *but == reason).map(|(property, _)| property.to_string());
        lines.push(format!("  checked in part: {} ({reason})", of.collect::<Vec<_>>().join(", ")));
    }
    lines.join("\n")
}

fn document(
    path: &str,
    exit: Exit,
    header: &Header,
    judged: &Judged,
    undeclared: Option<&Undeclared>,
) -> Value {
    let name = |node: Option<ProcessId>| node.map(|node| header.name_of(node));
    let violation = |(violation, cause): (&Violation, &Cause)| {
        let mut row = json!(violation);
        row["line"] = json!(cause.line);
        row["log_line"] = json!(cause.log_line);
        row["node_name"] = json!(name(violation.node));
        row
    };

    let property = |Checked { property, how }: &Checked| {
        let (word, times, why) = match how {
            How::Judged { times, but } => ("checked", *times, but.clone()),
            How::Idle => ("nothing_to_check", 0, None),
            How::Untold { why } => ("not_checked", 0, Some(why.clone())),
        };
        json!({ "property": property, "status": word, "times": times, "why": why })
    };

    let reigns = judged.reigns.list.iter().map(|reign| {
        json!({
            "leader": name(Some(reign.leader)),
            "term": reign.term,
            "from_ns": reign.from,
            "until_ns": reign.until,
        })
    });

    let differences = undeclared.iter().flat_map(|undeclared| &undeclared.differences);
    json!({
        "schema_version": 1,
        "tool_version": env!("CARGO_PKG_VERSION"),
        "file": path,
        "verdict": word(exit),
        "nodes": header.nodes,
        "events": judged.events,
        "records": judged.records,
        "digest": format!("{:016x}", judged.digest),
        "ended_ns": judged.ended,
        "violations": judged.violations.iter().zip(&judged.causes).map(violation).collect::<Vec<_>>(),
        "notes": judged.notes.iter().map(|(note, cause)| violation((note, cause))).collect::<Vec<_>>(),
        "undeclared_differences": differences.map(|difference| difference.name()).collect::<Vec<_>>(),
        "properties": judged.properties.iter().map(property).collect::<Vec<_>>(),
        "reigns": reigns.collect::<Vec<_>>(),
    })
}
