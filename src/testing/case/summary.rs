//! The summary of a search on a server: how many runs passed, and what they did.
//!
//! proptest has no hook for the end of a test, but it drops the strategy then. So the strategy owns the
//! summary and prints it when it is dropped. Its cases hold a weak link, through which `check` adds their
//! runs. Without that link, each run prints its own warnings.
//!
//! The summary of any search also counts the runs in which a check gave up, and fails the test if they are
//! too many. A search on a server also fails if it has left something else untested.

use super::TestCase;
use crate::WarningKind;
use crate::testing::environment;
use seaworthy_failure::report;
use seaworthy_failure::undecided::why_undecided;
use seaworthy_failure::words::{counted, runs_and_trials};
use seaworthy_fuzz::trials::Reach;
use seaworthy_outcome::{Activity, Outcome, RunWarning, WarningSum};
use seaworthy_record::text::escaped;
use seaworthy_scenario::Scenario;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// The most untried sites that a summary lists.
const SITES_SHOWN: usize = 20;

/// The runs of one search and of its clones.
#[derive(Default)]
pub(crate) struct Summary(Mutex<Runs>);

#[derive(Default)]
struct Runs {
    /// The label of the server.
    node: String,
    /// What no run on it checks.
    unchecked: Vec<String>,
    /// The seed and the digest of each run, because a test may check a scenario twice.
    counted: BTreeSet<(u64, u64)>,
    activity: Activity,
    warnings: WarningSum,
    /// The cluster sizes that the search has chosen in place of those of the server.
    chosen_sizes: Option<Vec<u16>>,
    /// How many of the counted runs are trials.
    trials: u64,
    /// The injection points that a targeted search reached.
    reach: Option<Reach>,
    /// The number of runs that served no call.
    unserved: u64,
    /// The seed and the first warning of one of those runs. The warning contains the client's last error.
    example: Option<String>,
    /// Those of the counted runs in which a check gave up.
    undecided: BTreeSet<(u64, u64)>,
    /// The message about the first of them, with its replay line.
    first_undecided: Option<String>,
    has_failed: bool,
}

impl Summary {
    /// Returns the link through which `check` adds a run.
    pub(crate) fn link(self: &Arc<Self>) -> Weak<Self> {
        // A process that proptest has forked exits without dropping anything.
        if environment::is_forked() { Weak::new() } else { Arc::downgrade(self) }
    }

    /// Counts a run that did not fail. If its nodes are servers, adds its activity.
    pub(crate) fn add(&self, scenario: &Scenario, case: &TestCase, outcome: &Outcome) {
        let mut runs = self.runs();
        if !runs.counted.insert((outcome.seed, outcome.digest)) {
            return;
        }

        let Some(run) = &outcome.run_stats.server else { return };
        runs.node = report::node(scenario).to_string();
        let about_node = outcome.caveats.iter().filter(|warning| warning.kind().is_about_node());
        runs.unchecked = about_node.map(ToString::to_string).collect();
        runs.chosen_sizes = case.search_scope.as_ref().and_then(|scope| scope.nodes.clone());
        let is_trial = case.trial.is_some();
        let activity = run.activity.clone();
        runs.activity.merge(&if is_trial { activity.into_calm() } else { activity });
        runs.warnings.add(outcome);
        runs.trials += u64::from(is_trial);

        if is_unserved(outcome) {
            let warning = run.untested.first().map(|what| format!(": {what}")).unwrap_or_default();
            runs.unserved += 1;
            runs.example.get_or_insert_with(|| case.run_name(scenario.seed) + &warning);
        }
    }

    /// Notes that a check has given up in a run. `message` describes it, if it is the first.
    pub(crate) fn note_undecided(&self, outcome: &Outcome, message: impl FnOnce() -> String) {
        let mut runs = self.runs();
        runs.undecided.insert((outcome.seed, outcome.digest));
        runs.first_undecided.get_or_insert_with(message);
    }

    pub(crate) fn note_reach(&self, reach: Reach) {
        self.runs().reach = Some(reach);
    }

    /// Notes that a case has failed. Its message is then all that the test prints.
    pub(crate) fn note_failure(&self) {
        self.runs().has_failed = true;
    }

    /// Returns whether a summary stands for this warning of a run: it holds for every run, or only repeats
    /// that no call was served.
    pub(crate) fn covers(outcome: &Outcome, warning: &RunWarning) -> bool {
        let is_repeated =
            warning.warning_kind() == Some(WarningKind::UnservedOperation) && is_unserved(outcome);
        outcome.run_stats.server.is_some() && (warning.kind().is_about_node() || is_repeated)
    }

    fn runs(&self) -> MutexGuard<'_, Runs> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Runs {
    /// Returns the warning which shows that the search on a server has not tested what it should, if any.
    fn untested(&self) -> Option<String> {
        let all = self.activity.runs;
        let mut lines = self.warnings.lines(None, all).into_iter();
        let line = lines.find(|line| line.class().prevents_pass(line.runs, all));
        line.map(|line| escaped(&line.to_string())).or_else(|| self.activity.warning_about_untested())
    }
}

const fn is_unserved(outcome: &Outcome) -> bool {
    outcome.run_stats.calls > 0 && outcome.run_stats.answers == 0
}

impl Drop for Summary {
    fn drop(&mut self) {
        let runs = self.runs();
        if runs.has_failed || std::thread::panicking() {
            return;
        }

        if let Some(first) = &runs.first_undecided {
            let undecided = runs.undecided.len() as u64;
            let all = runs.counted.len() as u64;
            if let Some(why) = why_undecided(undecided, all) {
                panic!("the search is undecided: {why}; this is the first:\n{first}");
            }
            environment::warn(&format!("a check gave up in {undecided} of {all} runs"));
        }
        if runs.activity.is_empty() {
            return;
        }

        if let Some(what) = runs.untested() {
            panic!("the search has tested too little: {}", what.trim_start_matches("warning: "));
        }

        let mut lines = Vec::from_iter(runs.activity.warning());
        lines.extend(runs.activity.warning_about_sizes(runs.chosen_sizes.as_deref()));
        if let Some(example) = &runs.example {
            lines.push(format!("{} served no call, such as {example}", counted(runs.unserved, "run")));
        }
        lines.extend(runs.unchecked.iter().cloned());
        lines.extend(runs.activity.lines());
        lines.extend(runs.reach.iter().flat_map(|reach| reach.lines(SITES_SHOWN, "")));

        let made = runs_and_trials(runs.activity.runs - runs.trials, runs.trials);
        let heading = format!("{made} on {}, no violation", runs.node);
        environment::warn_with_details(&heading, &lines);
    }
}
