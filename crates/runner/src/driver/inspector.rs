//! Shows the cluster and the current step to a callback between events. The callback cannot change the run.

use crate::driver::predicates::Evaluator;
use crate::driver::{Driver, Halt};
use sim_core::VirtualTime;

/// What an [`Inspector`] sees.
pub struct Inspection<'a> {
    /// Evaluates predicates, and gives access to the simulation.
    pub asking: Evaluator<'a>,
    /// The path of the current step in the scenario. Empty before the first step and after the last.
    pub place: &'a [String],
    /// When the current step began.
    pub began: VirtualTime,
    /// Whether the current step is done.
    pub is_done: bool,
    /// Whether all steps are done and the liveness check is running.
    pub is_ending: bool,
}

/// Returns the number of records at which it wants to be called next, or `None` to end the run.
type Callback<'w> = Box<dyn FnMut(&Inspection<'_>) -> Option<u64> + 'w>;

/// A callback that sees the cluster between events.
pub struct Inspector<'w> {
    after: u64,
    /// When each step in progress began, the outermost first.
    began: Vec<VirtualTime>,
    /// Whether the innermost step is done.
    is_done: bool,
    /// Whether the liveness check has begun.
    pub(crate) is_ending: bool,
    callback: Callback<'w>,
}

impl<'w> Inspector<'w> {
    /// Calls `callback` as soon as the run has `after` records and no event is in progress, and whenever a
    /// step begins or ends. The callback returns the number of records for the next call, or `None` to end
    /// the run.
    pub fn after(after: u64, callback: impl FnMut(&Inspection<'_>) -> Option<u64> + 'w) -> Self {
        Self { after, began: Vec::new(), is_done: false, is_ending: false, callback: Box::new(callback) }
    }
}

impl Driver<'_> {
    /// The number of records at which the next inspection is due.
    pub(crate) fn inspects_after(&self) -> u64 {
        self.inspector.as_ref().map_or(u64::MAX, |inspector| inspector.after)
    }

    /// Calls the inspector if it is due. Returns whether it was.
    pub(crate) fn inspect_if_due(&mut self) -> Result<bool, Halt> {
        let is_due = self.sim.records() >= self.inspects_after();
        if is_due {
            self.inspect()?;
        }
        Ok(is_due)
    }

    /// Notes that the step at the end of `path` begins.
    pub(crate) fn step_begins(&mut self) -> Result<(), Halt> {
        let now = self.sim.now();
        let outer = self.path.len() - 1;
        if let Some(inspector) = &mut self.inspector {
            inspector.began.truncate(outer);
            inspector.began.push(now);
            inspector.is_done = false;
        }
        self.inspect()
    }

    pub(crate) fn step_ends(&mut self) -> Result<(), Halt> {
        if let Some(inspector) = &mut self.inspector {
            inspector.is_done = true;
        }
        self.inspect()
    }

    fn inspect(&mut self) -> Result<(), Halt> {
        let Some(mut inspector) = self.inspector.take() else { return Ok(()) };
        let innermost = self.path.len().checked_sub(1);
        let inspection = Inspection {
            asking: Evaluator { sim: &self.sim, kinds: &self.kinds, memory: &self.memory },
            place: self.path.texts(),
            began: innermost.and_then(|step| inspector.began.get(step).copied()).unwrap_or_default(),
            is_done: inspector.is_done,
            is_ending: inspector.is_ending,
        };
        // With `None` the inspector stays out and the run ends.
        inspector.after = (inspector.callback)(&inspection).ok_or(Halt::Stopped)?;
        self.inspector = Some(inspector);
        Ok(())
    }
}
