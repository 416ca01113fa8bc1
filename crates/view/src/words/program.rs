//! Describes the notes of a whole program.

use super::{Words, clients};
use crate::program::{clipped, files, frame_in_words, many_threads, stall_in_words};
use crate::text::many;
use seaworthy_record::record::{Assertion, Observation, ProgramNote};
use seaworthy_record::text::{inert, quoted};
use sim_core::Stamp;

impl Words {
    /// Describes the note of a program, as what its node does.
    pub(crate) fn program_note(&self, stamp: Stamp, note: &ProgramNote) -> String {
        let text = match note {
            ProgramNote::Printed(line) if self.full => return format!("prints {}", quoted(line, self.ascii)),
            ProgramNote::Printed(line) => match self.reader.log_line(line) {
                Some(text) => format!("prints: {text}"),
                None => return format!("prints {}", quoted(&clipped(line), self.ascii)),
            },
            ProgramNote::Client(note) => return clients::in_words(note, self.ascii),
            ProgramNote::Event(text) => format!("reports {}", clipped(text)),
            ProgramNote::Exited(message) => format!("ends: {}", clipped(message)),
            ProgramNote::Broke(broken) => format!("breaks the rule `{}`", broken.0.rule_id()),
            ProgramNote::Assertion(assertion) => assertion_in_words(assertion),
            ProgramNote::AssertionDeclared { message, .. } => format!("declares the assertion `{message}`"),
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

            ProgramNote::SystemCalls { count, observed, .. } => {
                let calls = format!("has made {}", many(*count, "system call"));
                Vec::from_iter([calls].into_iter().chain(observed.iter().map(in_words))).join("; ")
            }
            ProgramNote::Stack(frames) | ProgramNote::Origin(frames) => {
                let frames: Vec<String> = frames.iter().map(frame_in_words).collect();
                format!("is at {}", frames.join(", called from "))
            }
            ProgramNote::Threads(threads) => {
                format!("has {}", many_threads(threads.len() as u64, threads.first()))
            }
            ProgramNote::File(operation) => self.outcomes.in_words(stamp, operation),
            ProgramNote::FileFailed(operation) => {
                format!("gets a disk error as it {}", files::attempt(operation))
            }
            ProgramNote::Unsynced(all) => format!("finds that its crash {}", files::losses(all)),
        };
        inert(&text, self.ascii)
    }
}

fn assertion_in_words(assertion: &Assertion) -> String {
    let Assertion { message, location, details, .. } = assertion;
    let verb = if assertion.is_broken() { "fails" } else { "reaches" };
    let at = if location.is_empty() { "" } else { " at " };
    let mut text = format!("{verb} the assertion `{message}`{at}{location}");

    if assertion.is_excused {
        text += " after a disk fault";
    } else if !assertion.holds && !assertion.is_broken() {
        text += " with a false condition";
    }
    if details.is_empty() { text } else { format!("{text}: {}", clipped(details)) }
}

fn in_words(observation: &Observation) -> String {
    match observation {
        Observation::Wants(file) => files::lookup_in_words(file.lookup, &file.path),
        Observation::Claim { node, leads: true } => format!("says that node {node} leads"),
        Observation::Claim { node, leads: false } => format!("does not report node {node} as the leader"),
    }
}
