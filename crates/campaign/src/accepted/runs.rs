//! Counts the runs that failed in an accepted way, and describes them as text and JSON.
//!
//! Each accepted run may hide another bug. Evidence makes that less likely, but proves no cause: every kind
//! of it also occurs in runs that fail for another reason.

use super::{Accepted, Finding, Pattern, Rate, signatures};
use crate::results::{CampaignResults, FailedRun};
use seaworthy_failure::words::{counted, runs_and_trials};
use seaworthy_outcome::{ExampleRun, WarningSum};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Property, Signature};
use seaworthy_scenario::Seed;
use serde_json::{Value, json};
use sim_core::order::sort_by_key;
use sim_core::small_map::{SmallMap, SmallSet};

/// The accepted failures among some runs.
pub struct AcceptedRuns<'a> {
    /// The entries of the project file.
    pub accepted: &'a Accepted,
    /// The number of accepted runs.
    pub runs: u64,
    /// Their steps that did nothing.
    pub idle_steps: WarningSum,
    /// The runs by signature and index of the finding.
    kinds: SmallMap<(Option<Signature>, usize), KindCount>,
    /// The runs of a sweep that match each entry, by its line.
    matches: SmallMap<usize, u64>,
    /// What to say about each entry that a sweep has had far too often, by its line.
    rate_notes: SmallMap<usize, String>,
    /// For each finding, whether it occurred, also next to a new violation.
    has_occurred: Vec<bool>,
}

/// The number of runs of one kind, and the first that is no trial, or else the first trial.
#[derive(Default)]
struct KindCount {
    runs: u64,
    /// How many of those are trials.
    trials: u64,
    seed: Seed,
    trial: Option<String>,
}

impl KindCount {
    fn add(&mut self, run: &FailedRun) {
        if self.runs == 0 || (self.trial.is_some() && run.trial.is_none()) {
            self.seed = run.seed;
            self.trial = run.trial.as_ref().map(ToString::to_string);
        }
        self.runs += 1;
        self.trials += u64::from(run.trial.is_some());
    }
}

/// What a run without a violation has in place of a signature.
const NO_VIOLATION: &str = "the demanded violation does not occur";

/// A kind of failure that has occurred, with the first finding that accepts it.
struct OccurredKind<'a> {
    signature: Option<&'a Signature>,
    runs: u64,
    trials: u64,
    example: ExampleRun<'a>,
    finding: &'a Finding,
}

impl<'a> AcceptedRuns<'a> {
    /// Starts with no runs.
    pub fn new(accepted: &'a Accepted) -> Self {
        Self {
            accepted,
            runs: 0,
            idle_steps: WarningSum::default(),
            kinds: SmallMap::new(),
            matches: SmallMap::new(),
            rate_notes: SmallMap::new(),
            has_occurred: vec![false; accepted.findings.len()],
        }
    }

    /// Counts the accepted runs of a campaign. [`Accepted::within_rates`] has checked its rates.
    pub fn of(accepted: &'a Accepted, results: &CampaignResults) -> Self {
        let mut known = Self::new(accepted);
        for run in results.failed() {
            known.count(run);
        }
        known
    }

    /// Counts the next failed run of a sweep if it is accepted, and returns whether it is.
    pub fn add(&mut self, run: &FailedRun) -> bool {
        let mut is_too_frequent = false;
        for line in self.accepted.lines_of(run) {
            let failures = self.matches.get_or_default(line);
            *failures += 1;
            if let Some(note) = self.accepted.rate_note(line, Rate { failures: *failures, runs: run.run + 1 })
            {
                self.rate_notes.insert(line, note);
                is_too_frequent = true;
            }
        }
        !is_too_frequent && self.count(run)
    }

    fn count(&mut self, run: &FailedRun) -> bool {
        for (finding, has_occurred) in self.accepted.findings.iter().zip(&mut self.has_occurred) {
            *has_occurred |= signatures(run).any(|signature| finding.matches(run, signature));
        }
        let is_accepted = self.accepted.accepts(run);
        if is_accepted {
            self.runs += 1;
            self.idle_steps.merge(&WarningSum::of_idle_steps(&run.idle_steps));
            for signature in signatures(run) {
                let finding = self.accepted.finding_of(run, signature).expect("the run is accepted");
                self.kinds.get_or_default((signature.cloned(), finding)).add(run);
            }
        }
        is_accepted
    }

    /// Returns each kind that occurred with the first finding that accepts it, the most frequent first.
    fn kinds(&self) -> Vec<OccurredKind<'_>> {
        let mut kinds = Vec::new();
        for ((signature, finding), KindCount { runs, trials, seed, trial }) in &self.kinds {
            let finding = &self.accepted.findings[*finding];
            let example = ExampleRun { trial: trial.as_deref(), seed: *seed };
            kinds.push(OccurredKind {
                signature: signature.as_ref(),
                runs: *runs,
                trials: *trials,
                example,
                finding,
            });
        }
        sort_by_key(&mut kinds, |kind| core::cmp::Reverse(kind.runs));
        kinds
    }

    /// Returns the findings that did not occur. One for all scenarios is not expected in a single one.
    fn absent(&self) -> impl Iterator<Item = &Finding> {
        let findings = self.accepted.findings.iter().zip(&self.has_occurred);
        let absent = findings.filter(|(_, has_occurred)| !**has_occurred).map(|(finding, _)| finding);
        absent.filter(|finding| finding.scenario == self.accepted.scenario)
    }

    /// Returns the reasons of the findings that occurred, in one line.
    pub fn reasons(&self) -> String {
        let reasons: indexmap::IndexSet<&str> =
            self.kinds().iter().map(|kind| &*kind.finding.reason).collect();
        escaped(&reasons.into_iter().collect::<Vec<_>>().join("; "))
    }

    /// Returns a line for each kind that occurred, with its property; none for a demanded violation that did
    /// not occur.
    pub fn occurred(&self) -> Vec<(Option<Property>, String)> {
        let line = |OccurredKind { signature, runs, trials, example, finding }: OccurredKind<'_>| {
            let name = signature.map_or(NO_VIOLATION, Signature::as_str);
            let property = name.split(':').next().and_then(|name| name.parse().ok());
            let property = property.or_else(|| Some(signature?.rule_id()?.property()));
            let runs = runs_and_trials(runs - trials, trials);
            let reason = &finding.reason;
            // A colon would look like a part of the trial.
            let such_as = if example.trial.is_some() {
                format!(" (such as {example})")
            } else {
                format!(", such as {example}")
            };
            let line = format!("accepted in {runs}{such_as}: {name} ({reason})");
            (property, escaped(&line) + "; may hide another bug")
        };
        self.kinds().into_iter().map(line).collect()
    }

    /// Says which entries a sweep has had too often, and which have no evidence.
    pub fn warnings(&self) -> Vec<String> {
        self.rate_notes.values().cloned().chain(self.wide_warning()).collect()
    }

    /// Returns a warning if an entry without evidence has accepted a run.
    fn wide_warning(&self) -> Option<String> {
        let wide = self.kinds().into_iter().filter(|kind| kind.finding.is_wide());
        let lines = SmallSet::from_iter(wide.map(|kind| kind.finding.line));
        let lines: Vec<String> = lines.iter().map(usize::to_string).collect();
        (!lines.is_empty()).then(|| {
            format!(
                "warning: an entry without evidence may hide other bugs with its signature ({}:{})",
                self.accepted.file,
                lines.join(", ")
            )
        })
    }

    /// Returns a line for each finding that did not occur in `runs` runs.
    pub fn not_occurred(&self, runs: u64) -> Vec<String> {
        let line = |finding: &Finding| {
            let what = match (&finding.pattern, finding.scenario.as_deref()) {
                (Pattern::Rule(rule), _) => rule.name(),
                (Pattern::Signature(signature), _) => signature.as_str(),
                (Pattern::Expectations, _) => "a failure",
            };
            let scenario = finding.scenario.as_ref().map(|name| format!(" of {name}")).unwrap_or_default();
            let how = if runs == 0 {
                "was not tried".to_string()
            } else {
                format!("did not occur in {}", counted(runs, "run"))
            };
            escaped(&format!(
                "accepted, but {how}{scenario}: {what} ({}:{})",
                self.accepted.file, finding.line
            ))
        };

        self.absent().map(line).collect()
    }

    /// Returns each kind that occurred, and then each finding that did not.
    pub fn json(&self) -> Vec<Value> {
        let one =
            |finding: &Finding, signature: Option<&Signature>, count: u64, run: Option<ExampleRun<'_>>| {
                let (rule, signature) = match &finding.pattern {
                    Pattern::Rule(rule) => (Some(rule.name()), signature),
                    Pattern::Signature(own) => (None, Some(own)),
                    Pattern::Expectations => (None, signature),
                };
                json!({
                    "scenario": self.accepted.scenario,
                    "rule": rule,
                    "signature": signature.map(Signature::as_str),
                    "reason": &*finding.reason,
                    "line": finding.line,
                    "may_hide_others": count > 0 || finding.is_wide(),
                    "has_evidence": !finding.demands.are_trivial(),
                    "rate": finding.rate.map(|rate| rate.to_string()),
                    "count": count,
                    "seed": run.map(|run| run.seed),
                    "trial": run.and_then(|run| run.trial),
                })
            };

        let kinds = self.kinds().into_iter();
        let occurred = kinds.map(|kind| one(kind.finding, kind.signature, kind.runs, Some(kind.example)));
        occurred.chain(self.absent().map(|finding| one(finding, None, 0, None))).collect()
    }
}
