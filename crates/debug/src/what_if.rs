//! The commands that add what-if runs to a session, and compare them.

use super::branch::{Branch, FirstDifference};
use super::cell::PLAIN;
use super::commands::Answer;
use super::inspect::Inspector;
use super::{Debugger, Run, parse};
use seaworthy_record::record::Record;
use seaworthy_record::record::wording::{Fields, named_kind};
use seaworthy_record::text::{escaped, time};
use seaworthy_scenario::{Scenario, Step};
use seaworthy_view::diff::words;
use sim_core::MessageId;
use std::fmt::Write as _;

/// The most runs in a session.
const RUNS_MAX: usize = 50;

/// No further branch is made once all runs together have this many records.
const KEPT_MAX: usize = 4_000_000;

impl Debugger {
    /// Returns the message that a record is about. Without a record, returns the message that the current
    /// event delivers or sends.
    pub(super) fn message(&self, rest: &str) -> Result<MessageId, String> {
        let (recording, at) = self.place();
        if !rest.is_empty() {
            let record = parse::record(recording, rest)?;
            return recording
                .message(record)
                .ok_or_else(|| format!("record {record} is not about a message"));
        }
        let mut messages =
            recording.records(at).iter().filter_map(|(stamp, _)| recording.message(stamp.number));
        messages.next().ok_or_else(|| {
            "this event has no message: expected the number of a record, such as `lose 31`".to_string()
        })
    }

    /// Describes a message with its sender and receiver.
    pub(super) fn named(&self, id: &MessageId) -> String {
        let recording = &self.run().recording;
        let sent = recording.lines().iter().find_map(|(_, record)| match record {
            Record::Sent { id: sent, facts, .. } if *sent == id.original() => Some(facts.noun(Fields::Few)),
            _ => None,
        });
        let what = sent.unwrap_or_else(|| named_kind(id.kind));
        format!("{what} from {} to {}", recording.name(id.from), recording.name(id.to))
    }

    pub(super) fn what_if(&mut self, step: &Step) -> Answer {
        self.check_room()?;
        let (recording, event) = self.place();
        let at = recording.head(event).at;
        let text = serde_json::to_string(step).unwrap_or_default();
        let branch = recording.with(event, core::slice::from_ref(step)).map_err(|why| escaped(&why))?;
        if let Some(first) = branch.left_out.first().filter(|first| first.step == text && first.at == at) {
            return Err(escaped(&first.why));
        }
        // A step that cannot be interrupted finishes first.
        let at = recording.parting(&branch.tape).map_or(at, |parting| branch.tape.head(parting.other).at);
        self.add_run(format!("{text} at {}", time(at.nanos())), branch)
    }

    /// Checks that the session may have another run.
    pub(super) fn check_room(&self) -> Result<(), String> {
        let kept: usize = self.runs.iter().map(|run| run.recording.lines().len()).sum();
        if self.runs.len() < RUNS_MAX && kept < KEPT_MAX {
            return Ok(());
        }
        Err(format!(
            "{} runs with {kept} records are too many to add another: `save` what you need and start a new \
             session",
            self.runs.len()
        ))
    }

    /// Adds a branch and moves to the first event that differs.
    pub(super) fn add_run(&mut self, what: String, branch: Branch) -> Answer {
        let Branch { tape: mut recording, left_out } = branch;
        let number = self.runs.len();
        recording.scenario.shows = what_if(&what, &recording.scenario);

        let mut out = self.renderer.lines(0, PLAIN, &[format!("run {number}: what if {what}?")]);
        let count = left_out.len();
        for step in left_out.iter().take(3) {
            let text = format!("left out, no longer possible: {}: {}", step.step, step.why);
            out.push_str(&self.renderer.lines(2, PLAIN, &[text]));
        }
        if count > 3 {
            let _ = writeln!(out, "  and {} more steps", count - 3);
        }

        let old = self.run();
        let parting = old.recording.parting(&recording);
        let at = parting.map_or_else(|| old.at.min(recording.last()), |parting| parting.other);
        for breakpoint in &mut self.breakpoints {
            breakpoint.moments.insert(number, recording.moments_of(&breakpoint.predicate));
        }
        let before = self.now;
        self.runs.push(Run { what, recording, snapshots: super::Snapshots::default(), at });
        self.now = number;

        let _ = writeln!(out, "  run {before}: {}", self.summary(before));
        let _ = writeln!(out, "  run {number}: {}", self.summary(number));
        match parting {
            Some(parting) => out.push_str(&self.first_difference(before, parting)),
            None => out.push_str("no difference\n"),
        }
        Ok(out + "\n" + &self.shown())
    }

    /// Shows the first record that differs, in run `before` and in the current one.
    fn first_difference(&self, before: usize, parting: FirstDifference) -> String {
        let row = |(number, index): (usize, Option<usize>)| {
            let side = self.runs[number].recording.side("");
            let record = index.and_then(|index| words(&side, index..index + 1).pop());
            let (at, text) = record.map_or_else(
                || (String::new(), "the run ends".to_string()),
                |record| (time(record.stamp.at.nanos()), escaped(&record.text)),
            );
            vec![(PLAIN, format!("run {number}:")), (PLAIN, at), (PLAIN, text)]
        };
        let rows = [(before, parting.records[0]), (self.now, parting.records[1])].map(row);
        format!("first difference:\n{}", self.renderer.wrapped(&rows))
    }

    /// Summarizes how a run ended, in one line.
    pub(super) fn summary(&self, number: usize) -> String {
        let recording = &self.runs[number].recording;
        let outcome = &recording.outcome;
        match outcome.violation() {
            Some(found) => {
                // An event is named by its first record, which is where `continue` stops.
                let event =
                    recording.index_of(found.record).is_some().then(|| recording.event_of(found.record));
                let head = event.map(|event| recording.head(event));
                let (record, at) = head.map_or((found.record, found.at), |head| (head.number, head.at));
                format!("{} violated at #{record}, {}", found.property, time(at.nanos()))
            }
            None => format!("no violation in {} records, {}", outcome.records, time(outcome.at.nanos())),
        }
    }

    pub(super) fn list_runs(&self) -> String {
        let mut rows = Vec::new();
        for (number, run) in self.runs.iter().enumerate() {
            let here = if number == self.now { '►' } else { ' ' };
            let what = if run.what.is_empty() {
                "original run".to_string()
            } else {
                format!("what if {}?", run.what)
            };
            rows.push(vec![(PLAIN, format!("{here} {number}")), (PLAIN, escaped(&what))]);
            rows.push(vec![(PLAIN, String::new()), (PLAIN, self.summary(number))]);
        }
        self.renderer.wrapped(&rows)
    }

    /// Compares this run with the first one, or the first one with the newest.
    pub(super) fn differences(&self) -> Answer {
        let other = if self.now == 0 { self.runs.len() - 1 } else { 0 };
        if other == self.now {
            return Err(
                "there is only one run: create another one first, for example with `lose`".to_string()
            );
        }
        let at = |number: usize| {
            let Run { recording, at, .. } = &self.runs[number];
            Inspector { recording, event: *at, renderer: self.renderer }
        };
        let names = [other.min(self.now), other.max(self.now)];
        let [one, two] = names.map(|number| format!("run {number}"));
        Ok(at(names[0]).beside(&at(names[1]), [&one, &two]))
    }
}

/// Returns the `shows` text of a branch's scenario.
fn what_if(what: &str, scenario: &Scenario) -> String {
    let text = format!("What if {what}? ({})", scenario.name);
    escaped(&text).chars().take(200).collect()
}
