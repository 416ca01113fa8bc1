//! Finds the nearest event of a kind, forwards or backwards.

use super::recording::Recording;
use seaworthy_record::record::{Note, ProgramNote, Record};
use seaworthy_runner::{Inspection, Inspector, Run};
use seaworthy_scenario::{Predicate, PredicateError};
use sim_core::{Fault, ProcessId, Stamp};

/// The direction of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Towards the end of the run.
    Forward,
    /// Towards the beginning of the run.
    Back,
}

/// The kind of event to look for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// The process sends or receives a message.
    MessageOf(ProcessId),
    /// A node changes its role.
    Role,
    /// A node advances its commit index.
    Commit,
    /// A fault is injected, a goroutine stalls, or a node crashes or fails by itself.
    Fault,
    /// A property is violated.
    Violation,
}

impl Goal {
    fn is_met(self, recording: &Recording, event: usize) -> bool {
        let any =
            |is: &dyn Fn(&Record) -> bool| recording.records(event).iter().any(|(_, record)| is(record));
        match self {
            Self::MessageOf(process) => any(&|record| match record {
                Record::Delivered { id, .. } => id.to == process,
                Record::Sent { id, .. } => id.from == process,
                _ => false,
            }),
            Self::Role => any(&|record| matches!(record, Record::Noted { note: Note::Role { .. }, .. })),
            Self::Commit => any(&|record| matches!(record, Record::Noted { note: Note::Commit { .. }, .. })),
            Self::Fault => any(&|record| match record {
                // Delivering a held message is not a fault.
                Record::Injected { fault } => !matches!(
                    fault,
                    Fault::DeliverOne { .. } | Fault::DeliverThis { .. } | Fault::DeliverAll { .. }
                ),
                Record::Crashed { .. }
                | Record::Panicked { .. }
                | Record::WriteFailed { .. }
                | Record::OperationFailed { .. } => true,
                Record::Noted { note: Note::Program(note), .. } => matches!(**note, ProgramNote::Stalled(_)),
                _ => false,
            }),
            Self::Violation => recording.violations(event).next().is_some(),
        }
    }
}

impl Recording {
    /// Returns the nearest event before or after `from` that matches.
    #[must_use]
    pub fn find(&self, from: usize, direction: Direction, goal: Goal) -> Option<usize> {
        self.nearest(from, direction, &|event| goal.is_met(self, *event))
    }

    /// Returns the nearest event that sends a message whose kept contents have a text, or prints that text.
    pub(super) fn find_text(&self, from: usize, direction: Direction, text: &str) -> Option<usize> {
        let has_text = |(stamp, record): &(Stamp, Record)| match record {
            Record::Sent { .. } => {
                let bytes = self.payloads().sent_by(stamp.number).map(String::from_utf8_lossy);
                bytes
                    .as_deref()
                    .or_else(|| self.payloads().text_sent_by(stamp.number))
                    .is_some_and(|it| it.contains(text))
            }
            Record::Noted { note: Note::Program(note), .. } => {
                matches!(&**note, ProgramNote::Printed(line) if line.contains(text))
            }
            _ => false,
        };
        self.nearest(from, direction, &|event| self.records(*event).iter().any(has_text))
    }

    fn nearest(&self, from: usize, direction: Direction, is_it: &dyn Fn(&usize) -> bool) -> Option<usize> {
        match direction {
            Direction::Forward => (from + 1..self.count()).find(is_it),
            Direction::Back => (0..from).rev().find(is_it),
        }
    }

    /// Returns the events at which a predicate becomes true. This runs the scenario again, because names that
    /// steps bind exist only during a run. While it cannot be evaluated, it is not true.
    #[must_use]
    pub fn moments_of(&self, predicate: &Predicate) -> Vec<usize> {
        self.checked_moments_of(predicate).unwrap_or_default()
    }

    /// Does the same, but returns the last error if the predicate cannot be evaluated at any event.
    pub(super) fn checked_moments_of(&self, predicate: &Predicate) -> Result<Vec<usize>, PredicateError> {
        let mut moments = Vec::new();
        let mut error = None;
        let mut was_evaluated = false;
        let mut event = 0;
        let mut held = false;
        let look = |inspection: &Inspection<'_>| {
            if inspection.asking.sim.records() >= self.seen(event) {
                let evaluated = inspection.asking.evaluate(predicate);
                let holds = evaluated == Ok(true);
                was_evaluated |= evaluated.is_ok();
                error = evaluated.err();
                if holds && !held {
                    moments.push(event);
                }
                held = holds;
                event += 1;
            }
            (event < self.count()).then(|| self.seen(event))
        };

        let inspector = Inspector::after(self.seen(0), look);
        Run::unchecked(&self.scenario)
            .seed(self.seed)
            .limits(self.limits)
            .inspector(inspector)
            .run()
            .expect("the same scenario ran before");
        match error {
            Some(error) if !was_evaluated => Err(error),
            _ => Ok(moments),
        }
    }
}
