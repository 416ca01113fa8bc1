//! What only the run of a whole program has: stalls, goroutines, files, printed lines, and what was
//! recognised in it.
//!
//! Names of functions and files, and all that a program prints, are user text.

pub(crate) mod clients;
pub(crate) mod files;
pub(crate) mod goroutines;
pub(crate) mod origins;
pub(crate) mod output;
pub(crate) mod stalls;
pub(crate) mod states;

use crate::describe::{Words, many};
use crate::records::Records;
use files::LossyCrash;
use goroutines::Goroutines;
use seaworthy_checker::record::{
    Directive, Frame, LogLine, Note, ProgramNote, Recognition, Record, Role, Stall, StallKind,
};
use seaworthy_checker::violation::{Property, Violation};
use seaworthy_text::{escaped, inert, quoted, time, width};
use sim_core::{ProcessId, Span, Stamp};
use std::collections::BTreeSet;

/// The most characters of a printed line, except in full views.
const PRINTED_MAX: usize = 200;

/// The most stalls, frames of a stack, and nodes with blocked goroutines in a short report.
const GIST_MAX: usize = 3;

/// What every report about opaque servers says.
pub(crate) const NOT_CHECKED: &str = Recognition::OPAQUE;

/// Returns the note of a program in a record, with its node.
pub(crate) fn note_in(record: &Record) -> Option<(ProcessId, &ProgramNote)> {
    match record {
        Record::Noted { process, note: Note::Program(note) } => Some((*process, note)),
        _ => None,
    }
}

/// Returns the records in which a program leads a term only in hindsight: a late message shows it, and the
/// next record restores the role that the node has now.
pub(crate) fn past_leaders(lines: &[(Stamp, Record)]) -> BTreeSet<u64> {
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

/// Returns a line about what was recognised in a program, and one for each reason to skip checks.
#[must_use]
pub fn recognition(program: &Recognition) -> Vec<String> {
    if program.is_opaque() {
        return vec![NOT_CHECKED.to_string()];
    }

    let Recognition { recognised, unchecked } = program;
    let unchecked = unchecked.iter().map(|(properties, why)| Recognition::sentence(properties, why));
    let lines = [format!("recognised: {}", recognised.join("; "))].into_iter().chain(unchecked);
    lines.map(|line| escaped(&line)).collect()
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
    let end = if stall.kind == StallKind::Kill { ", to be killed there" } else { "" };
    format!("stalled for {} {}{end}", length(stall.span), stall.site)
}

/// Returns the beginning of a printed line.
pub(crate) fn clipped(line: &str) -> String {
    line.char_indices()
        .nth(PRINTED_MAX)
        .map_or_else(|| line.to_string(), |(end, _)| format!("{}...", &line[..end]))
}

/// Returns a frame in words: "raft.go:312 in (*Raft).runLeader".
pub(crate) fn frame_in_words(frame: &Frame) -> String {
    format!("{frame} in {}", frame.function)
}

/// Returns at most `most` frames of a stack, each in a line that is indented by `indent` columns.
pub(crate) fn stack(frames: &[Frame], most: usize, indent: usize) -> Vec<String> {
    // A line that counts one frame could as well name it.
    let (shown, rest) =
        frames.split_at(if frames.len() > most.saturating_add(1) { most } else { frames.len() });
    let places: Vec<String> = shown.iter().map(|frame| escaped(&frame.to_string())).collect();
    let widest = places.iter().map(|place| width(place)).max().unwrap_or(0);
    let line = |(place, frame): (&String, &Frame)| {
        format!("{place}{:1$}  {2}", "", widest - width(place), escaped(&frame.function))
    };
    let more = (!rest.is_empty()).then(|| format!("and {} more calls", rest.len()));
    places.iter().zip(shown).map(line).chain(more).map(|line| format!("{:indent$}{line}", "")).collect()
}

impl Words {
    /// Describes the note of a program, as what its node does.
    pub(crate) fn program_note(&self, note: &ProgramNote) -> String {
        let text = match note {
            ProgramNote::Printed(line) if self.full => return format!("prints {}", quoted(line, self.ascii)),
            ProgramNote::Printed(line) if self.is_opaque => {
                format!("prints: {}", clipped(&LogLine::parse(line).text()))
            }
            ProgramNote::Printed(line) => return format!("prints {}", quoted(&clipped(line), self.ascii)),
            ProgramNote::Client(note) => return clients::in_words(note, self.ascii),
            ProgramNote::Exited(message) => format!("ends: {}", clipped(message)),
            ProgramNote::Broke(broken) => format!("breaks the rule `{}`", broken.0.rule_id()),
            ProgramNote::Kept => "has its state so far counted as durable".to_string(),
            ProgramNote::Rewound { index: 0, .. } => "starts with an empty state machine".to_string(),
            ProgramNote::Rewound { index, .. } => format!("resets its state machine to index {index}"),
            ProgramNote::Stalled(stall) => stall_in_words(stall),
            ProgramNote::Continued(site) => match site.frames.first() {
                Some(frame) => format!("goes on at {frame} after its stall"),
                None => "goes on after its stall".to_string(),
            },
            ProgramNote::Origin(frames) if frames.is_empty() => {
                "runs code with no known source line".to_string()
            }
            ProgramNote::States(texts) => format!("has a different state from node {}", texts.other),
            ProgramNote::Stack(frames) | ProgramNote::Origin(frames) => {
                let frames: Vec<String> = frames.iter().map(frame_in_words).collect();
                format!("is at {}", frames.join(", called from "))
            }
            ProgramNote::Threads(threads) => format!("has {}", many(threads.len() as u64, "goroutine")),
            ProgramNote::File(operation) => files::in_words(operation),
            ProgramNote::FileFailed(operation) => {
                format!("gets a disk error as it {}", files::in_words(operation))
            }
            ProgramNote::Unsynced(all) => format!("finds that its crash {}", files::losses(all)),
        };
        inert(&text, self.ascii)
    }
}

impl<'a> Records<'a> {
    /// Returns what was recognised in the nodes, if they are whole programs.
    #[must_use]
    pub fn recognition(self) -> Option<&'a Recognition> {
        let of_past = self.past().and_then(|past| past.recognition.as_ref());
        of_past.or_else(|| recognition_in(&self.lines.first()?.1))
    }

    /// Returns whether only clients see the nodes, so that no record has a role, a term or a log.
    #[must_use]
    pub fn is_opaque(self) -> bool {
        self.recognition().is_some_and(Recognition::is_opaque)
    }

    /// Returns whether the nodes report nothing, so that their records are inferred and may be late.
    pub(crate) fn has_inferred_records(self) -> bool {
        self.recognition().is_some()
    }

    /// Returns whether the records show what the nodes store. Those of a program do only if it says what its
    /// writes mean.
    #[must_use]
    pub fn shows_disks(self) -> bool {
        self.checks(Property::MonotonicDurableTerm)
    }

    /// Returns whether the records show the logs. If the entries in the calls of a program are not
    /// recognised, its records have only what it applies, with guessed terms.
    pub(crate) fn shows_logs(self) -> bool {
        self.checks(Property::LogMatching)
    }

    fn checks(self, property: Property) -> bool {
        let mut unchecked = self.recognition().into_iter().flat_map(|it| &it.unchecked);
        !unchecked.any(|(properties, _)| properties.contains(&property))
    }

    /// Returns the stack of the goroutine that ended its program, if that is the violation.
    pub(crate) fn stack_of(self, violation: &Violation) -> Option<&'a [Frame]> {
        let before = self.up_to(violation.record.checked_sub(1)?).last();
        match note_in(&before.filter(|(stamp, _)| stamp.number + 1 == violation.record)?.1)? {
            (_, ProgramNote::Stack(frames)) => Some(frames),
            _ => None,
        }
    }

    /// Returns a few lines about the failure of a program: the stack with which it ended, the goroutines that
    /// are blocked, what crashes did to files, and the stalls, of which the run had `stalls`. Needs only the
    /// records of those.
    #[must_use]
    pub fn gist(self, violation: &Violation, stalls: u64) -> Vec<String> {
        let mut lines = stack(self.stack_of(violation).unwrap_or_default(), GIST_MAX, 2);
        let blocked = Goroutines::at_end(self).into_iter().map(|node| node.blocked());
        lines.extend(blocked.filter(|lines| !lines.is_empty()).take(GIST_MAX).flatten());
        lines.extend(files::failures(violation, self.up_to(violation.record)));
        let crashes = LossyCrash::before(violation, self.up_to(violation.record));
        let mut losses: Vec<String> =
            crashes.iter().filter(|it| it.is_suspect()).map(LossyCrash::sentence).collect();
        losses.dedup();
        lines.extend(losses);
        lines.extend(self.last_stalls(violation, stalls));
        lines
    }

    /// Returns a line for each of the `stalls` stalls of a run. Of more than a few, it names those that end
    /// at the violation.
    #[must_use]
    pub fn last_stalls(self, violation: &Violation, stalls: u64) -> Vec<String> {
        let mut shown = stalls::all(self.up_to(violation.record));
        if stalls > GIST_MAX as u64 {
            shown.retain(|stall| stall.leads_to(violation));
            shown.truncate(GIST_MAX);
        }
        let line = |stall: &stalls::Stalled| {
            format!("{}, from {} on", stall.sentence(), time(stall.begin.at.nanos()))
        };
        let mut lines: Vec<String> = shown.iter().map(line).collect();
        if stalls > GIST_MAX as u64 {
            lines.push(format!("the run has {stalls} stalls; `explain` shows those that matter"));
        }
        lines
    }
}
