//! What a campaign needs from the command line or from a Rust test, besides the options of its plan.

use crate::NewFailure;
use crate::parallel::Flow;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::Trial;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;

/// Supplies the scenarios of a campaign, and follows its runs.
pub trait FrontEnd {
    /// Returns the scenario that a seed draws, with the seed for its run, and its limits. The planner of
    /// trials also draws scenarios that never run.
    fn draw(&self, seed: u64) -> (Scenario, Limits);

    /// Makes the last changes to the scenario of a random run.
    ///
    /// # Errors
    ///
    /// If it is invalid. That ends the campaign.
    fn prepare(&self, seed: u64, drawn: Scenario) -> Result<Scenario, Unavailable>;

    /// Returns whether the scenarios so far may get a further fault. Otherwise no trial follows them, and
    /// the planner does not look at them.
    fn allows_trials(&self) -> bool;

    /// Gets a new failure before its replay, and each new kind of failure unless the search ends with it.
    fn announce(&self, failure: NewFailure<'_>);

    /// Gets each run and trial after its replay, if it needs one. No time limit interrupts this call.
    ///
    /// The front end may apply checks of its own, and end the campaign with this run.
    fn inspect(&self, run: EndedRun<'_>) -> Flow;

    /// Gets a run that cannot be made, before the campaign ends with that error.
    fn note_error(&self, run: DrawnRun<'_>, error: &Unavailable);
}

/// A run or a trial that was drawn.
#[derive(Clone, Copy)]
pub struct DrawnRun<'a> {
    /// The seed from which its scenario was drawn.
    pub seed: u64,
    /// What has changed that scenario, if the run is a trial.
    pub trial: Option<&'a Trial>,
    /// The scenario to run.
    pub scenario: &'a Scenario,
}

/// A run or a trial that counts for the results.
#[derive(Clone, Copy)]
pub struct EndedRun<'a> {
    /// Which run it is.
    pub drawn: DrawnRun<'a>,
    /// Its limits.
    pub limits: Limits,
    /// Its result, which may have no verdict.
    pub outcome: &'a Outcome,
    /// Its records, if it ran on a native server.
    pub recordings: &'a Recordings,
}
