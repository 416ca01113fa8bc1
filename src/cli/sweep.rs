//! The runs of one scenario with one seed or a range of them: their sums, as text and JSON.

use crate::cli::junit::Properties;
use crate::cli::output::{Output, counted};
use crate::cli::play::{announce, next_command, print_result, verdict};
use crate::cli::project::{Accepted, Known, failed_run};
use crate::cli::subject::Subject;
use crate::cli::{Failure, nodes};
use crate::execute::{self, Outcome, Unavailable, Verdict};
use crate::fingerprint::Fingerprint;
use crate::fuzz::Warnings;
use crate::parallel::{Flow, in_order};
use crate::record::Recognition;
use crate::report::{self, Replay};
use crate::scenario::{Expect, Seed};
use crate::text::escaped;
use core::ops::Range;
use indexmap::IndexMap;
use serde_json::{Value, json};
use sim_core::Digest;

/// At most this many failed runs are reported in full.
pub(crate) const SHOWN_MAX: usize = 5;

/// What a failed run without a violation violated, in JSON.
const NOTHING: &str = "nothing";

/// Returns the result of runs that all passed.
pub(crate) fn all_as(expect: Expect, warnings: &Warnings) -> String {
    match expect {
        Expect::Pass if warnings.with_breach.is_some() => "none failed".to_string(),
        Expect::Pass => "no violation".to_string(),
        Expect::Violation(property) => format!("each with the demanded violation of {property}"),
    }
}

/// The runs of one scenario so far.
pub(crate) struct Sweep<'a> {
    pub(crate) subject: &'a Subject,
    /// None without `--junit`.
    pub(crate) properties: Option<Properties<'a>>,
    /// The first failed runs.
    pub(crate) failures: Vec<Outcome>,
    /// The warnings about the runs that passed.
    pub(crate) warnings: Warnings,
    /// What was recognised in the nodes, if they are programs.
    pub(crate) recognition: Option<Recognition>,
    /// The runs that failed in an accepted way.
    pub(crate) known: Known<'a>,
    passed: u64,
    /// The failed runs by their first violated property, in order of appearance.
    broken: IndexMap<&'static str, u64>,
    /// What the passes do not show, with the number of runs.
    caveats: IndexMap<String, u64>,
    digest: Digest,
}

impl<'a> Sweep<'a> {
    pub(crate) fn new(subject: &'a Subject, accepted: &'a Accepted, has_junit: bool) -> Self {
        let (failures, warnings, broken, caveats) = Default::default();
        let properties = has_junit.then(|| Properties::new(Some(&subject.scenario)));
        let known = Known::new(accepted);
        Self {
            subject,
            properties,
            failures,
            warnings,
            recognition: None,
            known,
            passed: 0,
            broken,
            caveats,
            digest: Digest::new(),
        }
    }

    fn failed(&self) -> u64 {
        self.broken.values().sum()
    }

    pub(crate) fn runs(&self) -> u64 {
        self.passed + self.known.runs + self.failed()
    }

    /// Returns whether no run has a new failure.
    pub(crate) fn has_passed(&self) -> bool {
        self.broken.is_empty()
    }

    /// Adds the next run.
    pub(crate) fn add(&mut self, outcome: Outcome) -> Result<(), Unavailable> {
        self.digest.word(outcome.digest);
        self.recognition.clone_from(&outcome.recognition);
        if !outcome.verdict.as_expected() {
            let Subject { scenario, limits, .. } = self.subject;
            let run =
                failed_run(self.runs(), scenario, *limits, &outcome, self.known.accepted.needs_plain_run())?;
            if self.known.add(&run) {
                return Ok(());
            }
        }
        if let Some(properties) = &mut self.properties {
            properties.add_run(&outcome, &self.subject.replay);
        }
        if !outcome.verdict.as_expected() {
            let property = outcome.violation().map_or(NOTHING, |violation| violation.property.name());
            *self.broken.entry(property).or_default() += 1;
            self.failures.extend((self.failures.len() < SHOWN_MAX).then_some(outcome));
            return Ok(());
        }
        self.passed += 1;
        self.warnings.add(&outcome);
        if outcome.verdict == Verdict::Passed {
            let excuse = outcome
                .excused
                .as_ref()
                .map(|_| "liveness was not checked: the disks left no quorum".to_string());
            for caveat in excuse.into_iter().chain(outcome.caveats(&self.subject.scenario)) {
                *self.caveats.entry(caveat).or_default() += 1;
            }
        }
        Ok(())
    }

    /// Makes and adds the runs of these seeds.
    pub(crate) fn run(&mut self, seeds: Range<u64>, jobs: usize, output: &mut Output) -> Result<(), Failure> {
        let scenario = &self.subject.scenario;
        announce(scenario, &format!("seeds {}..{}", seeds.start, seeds.end), output);
        let work = |index: u64| Some(execute::Run::unchecked(scenario).seed(seeds.start + index).run());
        let mut result = Ok(());
        in_order(seeds.end - seeds.start, jobs, work, |_, run| {
            result = run.and_then(|outcome| self.add(outcome));
            if result.is_ok() { Flow::Continue } else { Flow::Stop }
        });
        Ok(result?)
    }

    /// Returns the first failed runs, and then the sums.
    pub(crate) fn json(&self, seeds: &Range<u64>) -> Vec<Value> {
        let Subject { scenario, replay, .. } = self.subject;
        let run = |outcome| {
            report::run_json(scenario, outcome, &replay.line(outcome.seed, &Fingerprint::of(outcome)))
        };
        let sums = json!({
            "name": scenario.name,
            "implementation": scenario.implementation,
            "seeds": [Seed(seeds.start).to_string(), Seed(seeds.end).to_string()],
            "as_expected": self.passed,
            "failed": self.failed(),
            "accepted_runs": self.known.runs,
            "broken": self.broken,
            "caveats": self.caveats,
            "warnings": self.warnings.lines(),
            "warning_counts": self.warnings,
            "digest": format!("{:016x}", self.digest.value()),
        });
        self.failures.iter().map(run).chain([sums]).collect()
    }

    /// Returns the verdict on all runs, without the warnings.
    fn verdict(&self) -> String {
        let scenario = &self.subject.scenario;
        let runs = self.runs();
        let name = escaped(&report::title(scenario));
        let failure = |(property, count): (&&str, &u64)| {
            let what = if *property == NOTHING { "without the demanded violation" } else { property };
            if runs == 1 { what.to_string() } else { format!("{count} {what}") }
        };
        let failures = self.broken.iter().map(failure).collect::<Vec<_>>().join(", ");
        match (self.has_passed(), runs, scenario.expect) {
            (true, 1, _) if self.known.runs > 0 => format!("KNOWN {name}  {}", self.known.reasons()),
            (true, ..) if self.known.runs > 0 => {
                format!("KNOWN {name}  {} of {runs} seeds fail: {}", self.known.runs, self.known.reasons())
            }
            (true, 1, Expect::Pass) => format!("PASS {name}"),
            (true, 1, Expect::Violation(property)) => format!("PASS {name}  demands {property}"),
            (true, _, expect) => {
                format!("PASS {name}  {}, {}", counted(runs, "seed"), all_as(expect, &self.warnings))
            }
            (false, 1, _) => format!("FAIL {name}  {failures}"),
            (false, ..) => format!("FAIL {name}  {} of {runs} seeds failed: {failures}", self.failed()),
        }
    }

    /// Returns the result in one line.
    pub(crate) fn row(&self) -> String {
        [self.verdict()]
            .into_iter()
            .chain(self.warnings.brief())
            .chain(self.warnings.brief_notes())
            .collect::<Vec<_>>()
            .join("  ")
    }

    /// Prints the first failure, or with `--verbose` the first few, and the sums. `is_last` adds what concerns the whole command.
    pub(crate) fn print(&self, is_last: bool, output: &mut Output) -> std::io::Result<()> {
        let Subject { scenario, replay, .. } = self.subject;
        let lost = nodes::warning().filter(|_| is_last);
        if output.quiet && self.has_passed() && !self.warnings.is_urgent() && lost.is_none() {
            return Ok(());
        }
        // One run for each property is enough to begin with.
        let property = |outcome: &Outcome| outcome.violation().map(|violation| violation.property);
        for (index, outcome) in self.failures.iter().enumerate() {
            if output.verbose
                || self.failures[..index].iter().all(|other| property(other) != property(outcome))
            {
                print_result(&verdict(scenario, replay, outcome, &[], output), true, output)?;
            }
        }
        let of = if self.passed == self.runs() {
            counted(self.passed, "run")
        } else {
            format!("the {} that passed", self.passed)
        };
        let caveats =
            self.caveats.iter().map(|(caveat, runs)| format!("{} ({runs} of {of})", escaped(caveat)));
        let digest = output.verbose.then(|| format!("digest of all runs: {:016x}", self.digest.value()));
        let recognition = report::recognition(self.recognition.as_ref().filter(|_| is_last && !output.quiet));
        let accepted = self.known.occurred().into_iter().map(|(_, line)| line);
        let notes =
            accepted.chain(self.warnings.lines()).chain(lost).chain(caveats).chain(recognition).chain(digest);
        let text = notes.fold(self.verdict(), |text, note| format!("{text}\n  {note}"));
        print_result(&text, !self.has_passed(), output)?;
        let of_failure = self.failures.first().and_then(|outcome| next_command(self.subject, outcome));
        let next = of_failure.or_else(|| look_at_warning(&self.warnings, replay));
        next.filter(|_| is_last).map_or(Ok(()), |command| output.next(&command))
    }
}

/// Returns the command that explains a run with the worst warning.
pub(crate) fn look_at_warning(warnings: &Warnings, replay: &Replay) -> Option<String> {
    let strict = Replay { check_anyway: true, ..replay.clone() };
    warnings.worst().map(|runs| strict.command("explain", Some(runs.seed.0)))
}
