//! Tells a cluster that is slow from one that is stuck.

use crate::records::Records;
use crate::text::many;
use seaworthy_record::record::{Answer, ClientNote, Hash64, Note, Outcome, Record};
use seaworthy_record::text::time;
use seaworthy_record::violation::{Property, Violation};
use sim_core::Stamp;

/// What a cluster has done for its clients before a wait failed.
#[derive(Default)]
pub(super) struct Progress {
    has_calls: bool,
    /// The number of calls with a result, and the last result.
    completed: u64,
    last_result: Option<Stamp>,
    /// The record in which the newest command was first applied.
    last_command: Option<Stamp>,
    /// Whether the first records were not kept.
    is_partial: bool,
}

impl Progress {
    pub(super) fn of(run: Records<'_>, violation: &Violation) -> Self {
        let mut progress = Self { is_partial: run.dropped().number > 0, ..Self::default() };
        let mut applied = 0;

        for (stamp, record) in run.up_to(violation.record) {
            let Record::Noted { note, .. } = record else { continue };
            if let Some((
                _,
                ClientNote::Answer(
                    Answer::Appended(_) | Answer::Entries(_) | Answer::Found(_) | Answer::Message(_),
                ),
            )) = ClientNote::of(record)
            {
                progress.completed += 1;
                progress.last_result = Some(*stamp);
            }

            match note {
                Note::Call(_) => progress.has_calls = true,
                Note::Return(back) if !matches!(back.outcome, Outcome::Refused | Outcome::Unknown) => {
                    progress.completed += 1;
                    progress.last_result = Some(*stamp);
                }
                Note::Apply { index, command, .. } if *index > applied && *command != Hash64::NOOP => {
                    applied = *index;
                    progress.last_command = Some(*stamp);
                }
                _ => {}
            }
        }

        // The liveness check proposes a command to each new leader, which is part of the loop.
        if violation.property == Property::Convergence {
            progress.last_command = None;
        }
        progress
    }

    /// Returns the line before the events of a loop, given the first record of its second half.
    pub(super) fn heading(&self, second_half: u64) -> &'static str {
        let is_recent = |last: Option<Stamp>| last.is_some_and(|last| last.number >= second_half);
        if is_recent(self.last_result) {
            "From here on, the cluster keeps completing calls, with events like these:"
        } else if is_recent(self.last_command) {
            "From here on, the cluster keeps applying commands, with events like these:"
        } else {
            "From here on, the cluster repeats itself, with events like these:"
        }
    }

    /// Returns a sentence about the calls, if the run has any.
    pub(super) fn describe(&self) -> Option<String> {
        let Some(last) = self.last_result else {
            return (self.has_calls && !self.is_partial).then(|| "Clients completed no call.".to_string());
        };
        let bound = if self.is_partial { "at least " } else { "" };
        let which = if self.completed > 1 { ", the last one" } else { "" };
        Some(format!(
            "Clients completed {bound}{}{which} at {}.",
            many(self.completed, "call"),
            time(last.at.nanos())
        ))
    }
}
