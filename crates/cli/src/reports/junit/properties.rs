//! One test for each property of a scenario. It passes only if a run that passed has checked the property,
//! and not every such run waived it. An undecided run makes `linearizability` an error, and a run without a
//! verdict does that to `no_panic`.

use super::{FailureText, TestCase, failed, incomplete, passed, skipped};
use seaworthy_campaign::AcceptedRuns;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::{Replay, log_lines};
use seaworthy_failure::words::counted;
use seaworthy_fuzz::Tally;
use seaworthy_outcome::{
    AlwaysIdle, Outcome, RunWarningKind, Verdict, WarningFacts, WarningLine, WarningSum,
};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{End, Expect, Scenario, Step};
use sim_core::small_map::SmallMap;

/// A test describes at most this many failures.
const FAILURES_MAX: usize = 20;

/// What the runs have shown about one property.
#[derive(Default)]
struct Evidence {
    checks: u64,
    /// The fault that first waived it, if the runs were added one by one.
    why_waived: Option<String>,
    /// Why it is not checked in a whole program.
    why_unchecked: Option<String>,
    failures: Vec<FailureText>,
    /// The runs that are undecided or have no verdict: the first of each kind.
    inconclusive: SmallMap<String, FailureText>,
    /// A line for each accepted kind of failure.
    accepted: Vec<String>,
    /// The number of failures beyond [`FAILURES_MAX`].
    omitted: u64,
}

/// What the runs of a scenario have shown about each property.
pub(crate) struct Properties<'a> {
    /// None for random scenarios.
    scenario: Option<&'a Scenario>,
    /// The number of runs that were as expected.
    passes: u64,
    /// The warnings of the runs that passed.
    warnings: WarningSum,
    evidence: SmallMap<Property, Evidence>,
}

impl<'a> Properties<'a> {
    pub(crate) fn new(scenario: Option<&'a Scenario>) -> Self {
        Self { scenario, passes: 0, warnings: WarningSum::default(), evidence: SmallMap::new() }
    }

    /// Returns the tests of a scenario that was not run.
    pub(crate) fn all_skipped(why: &str) -> Vec<TestCase> {
        Property::ALL.iter().map(|property| skipped(property.name(), why)).collect()
    }

    /// Adds one run.
    pub(crate) fn add_run(&mut self, outcome: &Outcome, replay: &Replay) {
        let line = || replay.line(outcome.seed, &Fingerprint::of(outcome));

        match outcome.verdict {
            Verdict::Passed | Verdict::FailedAsExpected(_) | Verdict::Undecided => {
                let mut tally = Tally::default();
                tally
                    .add(outcome, self.scenario.is_some_and(|scenario| matches!(scenario.end, End::Live(_))));
                self.add_passes(&tally);
                self.keep_reasons_for_waivers(outcome);
                for warning in outcome.caveats.iter().filter(|it| it.kind() == RunWarningKind::Undecided) {
                    let failure = FailureText::new(format!("Undecided: {warning}")).with("replay", line());
                    self.add_inconclusive(Property::Linearizability, warning.to_string(), failure);
                }
            }
            Verdict::NoVerdict => {
                let nodes = self.scenario.map_or(0, |scenario| scenario.nodes);
                for found in &outcome.violations {
                    let failure = FailureText::of(found).with_lines(log_lines(outcome, nodes));
                    self.add_inconclusive(
                        found.property,
                        found.signature().to_string(),
                        failure.with("replay", line()),
                    );
                }
            }
            Verdict::FailedToFail(property) => {
                let failure = FailureText::new(format!("Expected a violation of {property}, but found none"));
                self.add_failure(property, failure.with("replay", line()));
            }
            Verdict::Failed => {
                let sum = WarningSum::of(outcome);
                let warnings = Vec::from_iter(sum.suspicions().map(|(it, _)| format!("warning: {it}")));
                for violation in &outcome.violations {
                    let failure = FailureText::of(violation).with_lines(warnings.clone());
                    self.add_failure(violation.property, failure.with("replay", line()));
                }
            }
        }
    }

    fn keep_reasons_for_waivers(&mut self, outcome: &Outcome) {
        for warning in &outcome.caveats {
            let WarningFacts::Waiver { because, .. } = &warning.facts else { continue };
            for property in &warning.properties {
                self.evidence.get_or_default(*property).why_waived.get_or_insert_with(|| because.clone());
            }
        }
    }

    /// Adds runs that were as expected.
    pub(crate) fn add_passes(&mut self, tally: &Tally) {
        self.warnings.merge(&tally.warnings);
        self.passes += tally.runs;
        // A step fails if it cannot be executed, so it is an expectation even if it asserts nothing.
        let can_fail = |step: &Step| !matches!(step, Step::Sleep(_));
        let has_expectations = self.scenario.is_some_and(|scenario| scenario.steps.iter().any(can_fail));
        for property in Property::ALL {
            let evidence = self.evidence.get_or_default(*property);
            if let Some(why) = tally.why_unchecked(*property) {
                evidence.why_unchecked = Some(why.to_string());
            }
            if *property == Property::Expectation && has_expectations {
                evidence.checks += tally.runs;
            } else {
                evidence.checks += tally.judged.get(property.name()).unwrap_or(&0);
            }
        }
    }

    /// Adds the accepted failures.
    pub(crate) fn add_known(&mut self, known: &AcceptedRuns<'_>) {
        for (property, line) in known.occurred() {
            let property = property.or_else(|| self.expected()).unwrap_or(Property::Expectation);
            self.evidence.get_or_default(property).accepted.push(line);
        }
    }

    /// Adds the steps that did nothing in any run.
    pub(crate) fn add_always_idle(&mut self, idle: &AlwaysIdle, scenario: &Scenario) {
        let failure = FailureText::new(idle.headline()).with_lines(idle.details(scenario));
        self.add_failure(Property::Expectation, failure);
    }

    pub(crate) fn add_failure(&mut self, property: Property, failure: FailureText) {
        let evidence = self.evidence.get_or_default(property);
        if evidence.failures.len() < FAILURES_MAX {
            evidence.failures.push(failure);
        } else {
            evidence.omitted += 1;
        }
    }

    /// Adds a run that has neither passed nor failed, unless there is one of its `kind` already.
    pub(crate) fn add_inconclusive(&mut self, property: Property, kind: String, failure: FailureText) {
        self.evidence.get_or_default(property).inconclusive.get_or_insert(kind, failure);
    }

    /// Returns the property that the scenario expects to be violated.
    pub(crate) fn expected(&self) -> Option<Property> {
        match self.scenario?.expect {
            Expect::Pass => None,
            Expect::Violation(property) => Some(property),
        }
    }

    /// Returns a test for every property.
    pub(super) fn tests(mut self, warnings: &[&WarningLine]) -> Vec<TestCase> {
        Property::ALL.iter().map(|property| self.test(*property, warnings)).collect()
    }

    fn test(&mut self, property: Property, warnings: &[&WarningLine]) -> TestCase {
        let Evidence { checks, why_waived, why_unchecked, mut failures, inconclusive, accepted, omitted } =
            self.evidence.remove(&property).unwrap_or_default();
        let name = property.name();
        let runs = counted(self.passes, "run");
        if omitted > 0 {
            failures.push(FailureText::new(format!("{} not shown", counted(omitted, "more failure"))));
        }
        let has_failed = !failures.is_empty();
        failures.extend(inconclusive.into_values());

        let count = |counts: &SmallMap<Property, u64>| counts.get(&property).copied().unwrap_or(0);
        let waived = count(self.warnings.properties(RunWarningKind::Waiver));
        let broken = count(self.warnings.properties(RunWarningKind::Breach));
        let breach = if broken > 0 {
            format!("; broken after that in {}", counted(broken, "run"))
        } else {
            String::new()
        };
        let waiver = if waived > 0 {
            format!("; waived in {}{breach}", counted(waived, "run"))
        } else {
            String::new()
        };

        // Waivers and what followed them are counted above.
        let others = warnings.iter().filter(|line| {
            !line.kind.is_serious()
                || matches!(line.kind, RunWarningKind::IdleStep | RunWarningKind::Undecided)
        });
        let others = others.filter(|line| line.properties.contains(&property));
        let with_others = |text: String| others.fold(text, |text, line| format!("{text}\n{line}"));

        let causes: Vec<&str> = self.warnings.causes().keys().map(|cause| cause.phrase()).collect();
        let why_waived = why_waived.unwrap_or_else(|| causes.join(", "));
        match self.expected() {
            _ if has_failed => failed(name, &failures),
            _ if !failures.is_empty() => incomplete(name, &failures),
            // An expected failure is no pass.
            _ if !accepted.is_empty() => skipped(name, &accepted.join("\n")),
            _ if self.passes == 0 => skipped(name, "not checked to the end: no run passed"),
            Some(expected) if expected == property => {
                passed(name, &format!("violated in {runs}, as the scenario demands"))
            }
            Some(expected) => skipped(
                name,
                &format!("not checked to the end: the scenario expects a violation of {expected}"),
            ),
            None if why_unchecked.is_some() => {
                skipped(name, &format!("not checked: {}", why_unchecked.unwrap_or_default()))
            }
            None if checks > 0 && waived < self.passes => {
                passed(name, &with_others(format!("{} in {runs}{waiver}", counted(checks, "check"))))
            }
            None if waived > 0 => skipped(name, &with_others(format!("waived: {why_waived}{breach}"))),
            None => skipped(name, &with_others(format!("nothing to check in {runs}"))),
        }
    }
}
