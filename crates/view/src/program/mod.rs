//! What only the run of a whole program has: stalls, stacks, files, printed lines, and what was recognised in
//! it.
//!
//! Names of functions and files, and all that a program prints, are user text.

pub(crate) mod crashes;
pub(crate) mod files;
pub(crate) mod outcomes;
pub(crate) mod stalls;

use crate::text::many;
use seaworthy_record::record::{
    Directive, Frame, Note, Observation, ProgramNote, Recognition, Record, Role, Stall, StallKind, Thread,
};
use seaworthy_record::text::{escaped, shortened, width};
use sim_core::small_map::SmallSet;
use sim_core::{Span, Stamp};

/// The most characters of a printed line, except in full views.
const PRINTED_MAX: usize = 200;

/// Returns what the system calls in a record have shown.
pub(crate) fn observed_in(record: &Record) -> &[Observation] {
    match ProgramNote::of(record) {
        Some((_, ProgramNote::SystemCalls { observed, .. })) => observed,
        _ => &[],
    }
}

/// Returns the records in which a program leads a term only in hindsight: a late message shows it, and the
/// next record restores the role that the node has now.
pub(crate) fn past_leaders(lines: &[(Stamp, Record)]) -> SmallSet<u64> {
    let role = |(_, record): &(Stamp, Record)| match record {
        Record::Noted { process, note: Note::Role { role, .. } } => Some((*process, *role)),
        _ => None,
    };
    let is_past = |pair: &&[(Stamp, Record)]| {
        role(&pair[1]).is_some_and(|(node, _)| role(&pair[0]) == Some((node, Role::Leader)))
    };
    lines.windows(2).filter(is_past).map(|pair| pair[0].0.number).collect()
}

/// Returns what was recognised in a program, if the record has the rules of a run with one.
pub(crate) fn recognition_in(record: &Record) -> Option<&Recognition> {
    Directive::of(record)?.recognition()
}

/// Returns the length of a stall: to the millisecond, unless it is only a few.
pub(crate) fn length(span: Span) -> String {
    match span.nanos() / 1_000 {
        micros @ 10_000.. => format!("{} ms", (micros + 500) / 1_000),
        micros => {
            let number = format!("{}.{:03}", micros / 1_000, micros % 1_000);
            format!("{} ms", number.trim_end_matches('0').trim_end_matches('.'))
        }
    }
}

/// Returns ``stalled for 420 ms before `Lock` at raft.go:312``.
pub(crate) fn stall_in_words(stall: &Stall) -> String {
    if stall.is_open_ended() {
        return format!("stalled {}, until its release", stall.site);
    }
    let end = if stall.kind == StallKind::Kill { ", to be killed there" } else { "" };
    format!("stalled for {} {}{end}", length(stall.span), stall.site)
}

/// Returns the beginning of a printed line.
pub(crate) fn clipped(line: &str) -> String {
    shortened(line, PRINTED_MAX, "...").into_owned()
}

/// Returns a frame in words: "raft.go:312 in (*Raft).runLeader".
pub(crate) fn frame_in_words(frame: &Frame) -> String {
    if frame.has_line() { format!("{frame} in {}", frame.function) } else { frame.to_string() }
}

/// Returns what has a stack with these frames: a goroutine in Go, and otherwise a thread.
pub(crate) fn thread_noun(frames: &[Frame]) -> &'static str {
    if is_go(frames) { "goroutine" } else { "thread" }
}

/// Returns whether a stack is in Go. Only the Go engine records empty ones.
pub(crate) fn is_go(frames: &[Frame]) -> bool {
    frames.first().is_none_or(|frame| frame.file.ends_with(".go"))
}

/// Returns a number of threads or goroutines, in the word for the first.
pub(crate) fn many_threads(count: u64, first: Option<&Thread>) -> String {
    let first = first.filter(|thread| !thread.frames.is_empty());
    many(count, first.map_or("thread", |thread| thread_noun(&thread.frames)))
}

/// Returns at most `most` frames of a stack, each in a line that is indented by `indent` columns.
pub(crate) fn stack(frames: &[Frame], most: usize, indent: usize) -> Vec<String> {
    // A line that counts one frame could as well name it.
    let (shown, rest) =
        frames.split_at(if frames.len() > most.saturating_add(1) { most } else { frames.len() });
    let places: Vec<String> = shown.iter().map(|frame| escaped(&frame.to_string())).collect();
    let widest = places.iter().map(|place| width(place)).max().unwrap_or(0);
    let line = |(place, frame): (&String, &Frame)| {
        if !frame.has_line() {
            return place.clone();
        }
        format!("{place}{:1$}  {2}", "", widest - width(place), escaped(&frame.function))
    };
    let more = (!rest.is_empty()).then(|| format!("and {} more calls", rest.len()));
    places.iter().zip(shown).map(line).chain(more).map(|line| format!("{:indent$}{line}", "")).collect()
}
