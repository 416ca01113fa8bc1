//! Finds the result of a step from those of its parts: its targets, faults and requests.
//!
//! A step is done if any part is. Otherwise it is refused if a node refused a request, or else has no effect.
//! For example, `{ "restart": "all" }` is done if one node was down, and has no effect if none was.

use crate::driver::Driver;
use seaworthy_record::record::{Directive, StepRefusal, StepResult};
use sim_core::{Fault, ProcessId};

/// The result of the current step so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartialResult(Option<StepResult>);

impl PartialResult {
    /// The state between steps, which no part changes.
    pub(crate) const SETTLED: Self = Self(Some(StepResult::Done));

    /// The state at the beginning of a step.
    pub(crate) const OPEN: Self = Self(None);

    /// Ends the step, and returns its result. A step without parts is done.
    pub(crate) fn settle(&mut self) -> StepResult {
        let Self(result) = core::mem::replace(self, Self::SETTLED);
        result.unwrap_or(StepResult::Done)
    }

    /// Adds the result of a part. A part that is done outweighs a refusal, which outweighs no effect.
    fn add(&mut self, part: StepResult) {
        if part == StepResult::Done || matches!(self.0, None | Some(StepResult::NoEffect)) {
            self.0 = Some(part);
        }
    }

    /// Adds a part that had an effect, or none.
    pub fn add_effect(&mut self, has_effect: bool) {
        self.add(if has_effect { StepResult::Done } else { StepResult::NoEffect });
    }

    /// Adds a request, and why the node has refused it if it has.
    pub fn add_request(&mut self, node: ProcessId, refusal: Option<StepRefusal>) {
        self.add(refusal.map_or(StepResult::Done, |why| StepResult::Refused { node, why }));
    }
}

impl Driver<'_> {
    /// Records the result of the current step, unless it is done.
    pub(crate) fn record_result(&mut self, result: StepResult) {
        if result != StepResult::Done {
            let step = self.path.text();
            self.direct(Directive::StepEnded { step, result });
        }
    }

    /// Adds a fault that is about to be injected to the result of the step.
    pub(crate) fn add_fault_to_result(&mut self, fault: &Fault) {
        // The fault may disarm one that has not fired.
        self.poll_triggers();
        self.track_fault(fault);

        // `crash` sets the mode around each crash, also that of a node that is down.
        if self.result != PartialResult::SETTLED && !matches!(fault, Fault::SetCrashMode { .. }) {
            self.result.add_effect(self.sim.has_effect(fault));
        }
    }
}
