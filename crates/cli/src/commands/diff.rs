//! `seaworthy diff`: shows where two traces diverge.

use crate::args::Diff;
use crate::input::trace::TraceReader;
use crate::reports::pages;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::capsule;
use seaworthy_failure::words::shown;
use seaworthy_record::record::Record;
use seaworthy_view::Past;
use seaworthy_view::diff::{BEFORE, Side, diff as compare, html, text};
use sim_core::Stamp;
use std::collections::VecDeque;
use std::path::Path;

/// A trace that is read up to where it diverges, and some records further.
struct ComparedTrace {
    trace: TraceReader,
    /// The common records that are not shown.
    past: Past,
    lines: VecDeque<(Stamp, Record)>,
}

impl ComparedTrace {
    fn open(path: &Path) -> Result<Self, Failure> {
        let trace = TraceReader::open(path)?;
        let past = Past::new(trace.header.processes, &[]);
        Ok(Self { trace, past, lines: VecDeque::new() })
    }

    /// Reads until there are `count` records, or all that the trace has.
    fn fill(&mut self, count: usize) -> Result<(), Failure> {
        while self.lines.len() < count
            && let Some(records) = self.trace.next()?
        {
            self.lines.extend(records);
        }
        Ok(())
    }

    /// Reads the rest, keeps `count` records, and returns the facts about the run.
    fn finish(&mut self, count: usize) -> Result<Vec<(&'static str, String)>, Failure> {
        self.fill(count)?;
        self.lines.truncate(count);
        while self.trace.next()?.is_some() {}
        let about = pages::of_trace(&self.trace.header, self.trace.end.as_ref());
        Ok(vec![
            ("nodes", self.trace.header.processes.to_string()),
            ("scenario", about.name),
            ("seed", about.seed),
            ("verdict", about.verdict),
            ("digest", about.digest),
        ])
    }

    fn side<'a>(&'a mut self, name: &'a str, about: &'a [(&'static str, String)]) -> Side<'a> {
        let length = usize::try_from(self.trace.last().number).ok();
        let nodes = self.trace.header.processes;
        Side { name, nodes, about, lines: self.lines.make_contiguous(), past: Some(&self.past), length }
    }
}

pub(crate) fn diff(args: &Diff, output: &mut Output) -> Result<Exit, Failure> {
    let mut one = ComparedTrace::open(&args.one)?;
    let mut other = ComparedTrace::open(&args.other)?;

    // Of the common records, only the last ones are kept.
    let mut common = 0;
    loop {
        one.fill(common + 1)?;
        other.fill(common + 1)?;
        match (one.lines.get(common), other.lines.get(common)) {
            (Some(left), Some(right)) if seaworthy_view::diff::agree(left, right) => common += 1,
            _ => break,
        }

        if common > BEFORE {
            for side in [&mut one, &mut other] {
                if let Some((stamp, record)) = side.lines.pop_front() {
                    side.past.take(stamp, &record);
                }
            }
            common -= 1;
        }
    }

    let records = usize::try_from(args.records).unwrap_or(usize::MAX);
    let count = common.saturating_add(records);
    let names = [&args.one, &args.other].map(|path| shown(path));
    let abouts = [one.finish(count)?, other.finish(count)?];
    let difference = compare(&one.side(&names[0], &abouts[0]), &other.side(&names[1], &abouts[1]), records);

    output.lines(&text(&difference, output.width, output.ascii))?;
    if let Some(path) = &args.html
        && let Err(error) = capsule::replace(path, &html(&difference))
    {
        output.not_written(Failure::file(path, error));
    }
    Ok(if difference.is_none() { Exit::Clean } else { Exit::Violation })
}
