//! Concludes `run`: the seeds of each scenario, and then the list of scenarios.

use super::overview::WarningOverview;
use super::{Conclusion, Verdict, Warning};
use crate::Exit;
use seaworthy_campaign::{AcceptedRuns, Sweep};
use seaworthy_outcome::{Activity, RunWarningKind};
use seaworthy_scenario::Expect;

/// Concludes the runs of one scenario. `activity` is that of the runs that passed, and `lost` the warning
/// about lost processes.
pub(crate) fn of_scenario(sweep: &Sweep<'_>, activity: &Activity, lost: Option<String>) -> Conclusion {
    let mut warnings = Warning::of_accepted(&sweep.known, sweep.runs());
    if sweep.cannot_start {
        warnings.push(Warning::CannotStart);
    }
    warnings.extend(activity.warning().map(Warning::FewAnswers));
    warnings.extend(sweep.warning_lines().into_iter().map(Warning::OfRuns));
    warnings.extend(lost.map(Warning::LostProcess));
    Conclusion::new(Verdict::worst(&[Exit::of(sweep.verdict())]), warnings)
}

/// The results of the scenarios so far.
#[derive(Default)]
pub(crate) struct ScenarioList {
    /// The exit code of each scenario that has run.
    exits: Vec<Exit>,
    /// The scenarios that passed with the violation that they demand.
    pub(crate) demanding: usize,
    pub(crate) with_warning: usize,
    pub(crate) with_idle_step: usize,
    /// The scenarios that have accepted failures, and no others.
    pub(crate) known: usize,
    overview: WarningOverview,
    /// The warnings about entries of the project file, which name their scenario themselves.
    of_entries: Vec<Warning>,
}

impl ScenarioList {
    /// Adds a scenario that has run.
    pub(crate) fn add(&mut self, sweep: &Sweep<'_>, conclusion: &Conclusion) {
        let scenario = &sweep.subject.scenario;
        let is_known = sweep.known.runs > 0;
        self.exits.push(conclusion.exit);
        self.known += usize::from(conclusion.has_passed() && is_known);
        self.demanding +=
            usize::from(conclusion.has_passed() && !is_known && scenario.expect != Expect::Pass);
        self.with_warning += usize::from(sweep.warnings.brief().is_some());
        self.with_idle_step += usize::from(sweep.warnings.runs(RunWarningKind::IdleStep) > 0);

        self.overview.add(&scenario.name, &sweep.warnings);
        self.add_warnings(&scenario.name, &conclusion.warnings);
    }

    /// Adds a scenario that was skipped, and so has tried none of its entries.
    pub(crate) fn skip(&mut self, name: &str, known: &AcceptedRuns<'_>) {
        self.add_warnings(name, &Warning::of_accepted(known, 0));
    }

    fn add_warnings(&mut self, name: &str, warnings: &[Warning]) {
        let accepted = warnings.iter().find(|warning| matches!(warning, Warning::Accepted(_)));
        if let Some(warning) = accepted {
            self.overview.add_other(name, "an accepted failure may hide another bug".to_string(), warning);
        }

        for warning in warnings {
            match warning {
                // The overview has these already.
                Warning::OfRuns(_) | Warning::Accepted(_) => {}
                Warning::UnusedEntry(_) | Warning::WeakEntry(_) => {
                    if !self.of_entries.contains(warning) {
                        self.of_entries.push(warning.clone());
                    }
                }
                _ => self.overview.add_other(name, warning.printable(), warning),
            }
        }
    }

    /// Returns the number of scenarios that have run.
    pub(crate) const fn ran(&self) -> usize {
        self.exits.len()
    }

    /// Returns how many of them have this exit code.
    pub(crate) fn count(&self, exit: Exit) -> usize {
        self.exits.iter().filter(|other| **other == exit).count()
    }

    /// Concludes the list. `lost` is the warning about lost processes.
    pub(crate) fn conclude(&self, lost: Option<String>) -> Conclusion {
        let mut warnings = self.of_entries.clone();
        warnings.extend(lost.map(Warning::LostProcess));
        warnings.extend(self.overview.warnings("scenario"));

        if self.exits.is_empty() {
            let reason = Some("nothing was run: every scenario was skipped".to_string());
            return Conclusion { reason, ..Conclusion::new(Verdict::NothingRun, warnings) };
        }
        Conclusion::new(Verdict::worst(&self.exits), warnings)
    }
}
