//! Counts the runs that failed in an accepted way, and describes them as text and JSON.

use super::accepted::{Accepted, Finding, Pattern, signatures};
use crate::campaign_results::FailedRun;
use crate::scenario::Seed;
use crate::text::escaped;
use crate::violation::{Property, Signature};
use crate::words::counted;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The accepted failures among some runs.
pub(crate) struct AcceptedRuns<'a> {
    pub(crate) accepted: &'a Accepted,
    /// The number of accepted runs.
    pub(crate) runs: u64,
    /// Their signatures, each with its number of runs and the first seed. A rule may accept several.
    kinds: BTreeMap<Option<Signature>, (u64, Seed)>,
    /// For each finding, whether it occurred, also next to a new violation.
    has_occurred: Vec<bool>,
}

/// What a run without a violation has in place of a signature.
const NO_VIOLATION: &str = "the demanded violation does not occur";

impl<'a> AcceptedRuns<'a> {
    pub(crate) fn new(accepted: &'a Accepted) -> Self {
        Self { accepted, runs: 0, kinds: BTreeMap::new(), has_occurred: vec![false; accepted.findings.len()] }
    }

    /// Counts a failed run if it is accepted, and returns whether it is.
    pub(crate) fn add(&mut self, run: &FailedRun) -> bool {
        for (finding, has_occurred) in self.accepted.findings.iter().zip(&mut self.has_occurred) {
            *has_occurred |= signatures(run).any(|signature| finding.pattern.covers(signature));
        }
        let is_accepted = self.accepted.accepts(run);
        if is_accepted {
            self.runs += 1;
            for signature in signatures(run) {
                self.kinds.entry(signature.cloned()).or_insert((0, run.seed)).0 += 1;
            }
        }
        is_accepted
    }

    /// Returns each kind that occurred with the first finding that accepts it, the most frequent first.
    fn kinds(&self) -> Vec<(Option<&Signature>, u64, Seed, &Finding)> {
        let mut kinds = Vec::new();
        for (signature, (runs, seed)) in &self.kinds {
            let finding = self.accepted.findings.iter().find(|it| it.pattern.covers(signature.as_ref()));
            kinds.push((signature.as_ref(), *runs, *seed, finding.expect("only accepted runs are counted")));
        }
        kinds.sort_by_key(|(_, runs, ..)| core::cmp::Reverse(*runs));
        kinds
    }

    /// Returns the findings that did not occur. One for all scenarios is not expected in a single one.
    fn absent(&self) -> impl Iterator<Item = &Finding> {
        let findings = self.accepted.findings.iter().zip(&self.has_occurred);
        let absent = findings.filter(|(_, has_occurred)| !**has_occurred).map(|(finding, _)| finding);
        absent.filter(|finding| finding.scenario == self.accepted.scenario)
    }

    /// Returns the reasons of the findings that occurred, in one line.
    pub(crate) fn reasons(&self) -> String {
        let reasons: indexmap::IndexSet<&str> =
            self.kinds().iter().map(|(.., finding)| &*finding.reason).collect();
        escaped(&reasons.into_iter().collect::<Vec<_>>().join("; "))
    }

    /// Returns a line for each kind that occurred, with its property; none for a demanded violation that did
    /// not occur.
    pub(crate) fn occurred(&self) -> Vec<(Option<Property>, String)> {
        let line = |(signature, runs, seed, finding): (Option<&Signature>, u64, Seed, &Finding)| {
            let name = signature.map_or(NO_VIOLATION, Signature::as_str);
            let property = name.split(':').next().and_then(|name| name.parse().ok());
            let runs = counted(runs, "run");
            let reason = &finding.reason;
            (property, escaped(&format!("accepted in {runs}, such as seed {seed}: {name} ({reason})")))
        };
        self.kinds().into_iter().map(line).collect()
    }

    /// Returns a line for each finding that did not occur in `runs` runs.
    pub(crate) fn not_occurred(&self, runs: u64) -> Vec<String> {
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
    pub(crate) fn json(&self) -> Vec<Value> {
        let one = |finding: &Finding, signature: Option<&Signature>, count: u64, seed: Option<Seed>| {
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
                "count": count,
                "seed": seed,
            })
        };

        let kinds = self.kinds().into_iter();
        let occurred =
            kinds.map(|(signature, runs, seed, finding)| one(finding, signature, runs, Some(seed)));
        occurred.chain(self.absent().map(|finding| one(finding, None, 0, None))).collect()
    }
}
