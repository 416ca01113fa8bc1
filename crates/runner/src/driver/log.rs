//! The log of the steps that a run has executed.

use crate::driver::Driver;
use seaworthy_scenario::Step;
use sim_core::{MessageId, Stamp};

/// What to do with steps that cannot be executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Manner {
    /// Fail the run.
    #[default]
    Strict,
    /// Skip the step. A delivery of a message that is not held delivers another message of the same kind on
    /// the same link.
    AsNear(Nearest),
}

/// Which message replaces one that is not held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nearest {
    /// The message that has been held longest.
    Oldest,
    /// The message that was held last.
    Newest,
}

/// An executed or skipped step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The last record before the step, and the time of the step.
    pub after: Stamp,
    /// The step, with targets replaced by the numbers of the nodes. A delivery names the exact message.
    pub step: Step,
    /// Whether the step was executed.
    pub how: How,
}

/// How a step was executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum How {
    /// As written.
    Exactly,
    /// With another message of the same kind.
    Approximately,
    /// Skipped, because it was not possible.
    Skipped,
}

/// The log of the steps of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    pub(crate) manner: Manner,
    pub(crate) done: Vec<Done>,
    /// The message that the current delivery delivers, and whether it is the requested one.
    pub(crate) delivered: Option<(MessageId, bool)>,
}

impl Log {
    pub(crate) fn new(manner: Manner) -> Self {
        Self { manner, ..Self::default() }
    }
}

impl Driver<'_> {
    pub(crate) fn log_step(&mut self, after: Stamp, step: Step, how: How) {
        if let Some(log) = &mut self.log {
            log.done.push(Done { after, step, how });
        }
    }

    /// Logs an action that is not a step of the scenario, but part of a shutdown or of the liveness check.
    pub(crate) fn log_action(&mut self, step: Step) {
        if self.log.is_some() {
            self.log_step(self.now(), step, How::Exactly);
        }
    }
}
