//! Decides whether the project file accepts a failed run.
//!
//! The decision needs only a [`FailedRun`]. Results files therefore hold every failure, and stay valid when
//! the project file changes.

mod rate;
mod runs;

pub use rate::Rate;
pub use runs::AcceptedRuns;

use crate::evidence::{self, Demands, Mismatch};
use crate::failed_run;
use crate::results::{CampaignResults, FailedRun};
use crate::toml::toml_line;
use crate::toml::toml_string;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::Strategy;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Property, RuleId, Signature};
use seaworthy_runner::Unavailable;
use sim_core::small_map::{SmallMap, SmallSet};
use std::sync::Arc;

/// The fewest failures from which a rate is proposed. An estimate from fewer could be so low that later
/// searches fail by chance.
const RATE_FAILURES_MIN: u64 = 10;

/// What [`Accepted::review`] has done with a minimal reproduction.
#[derive(Debug)]
pub enum Review {
    /// It stays. This is its run, if there is one and an entry could be about it.
    Kept(Option<Box<FailedRun>>),
    /// It was an accepted failure.
    Removed,
}

/// One accepted kind of failure.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The node that has the failure.
    pub node: String,
    /// The only scenario in which it is accepted.
    pub scenario: Option<String>,
    /// The failures that it matches.
    pub pattern: Pattern,
    /// The evidence that a run must have.
    pub demands: Arc<Demands>,
    /// The usual rate of its entry.
    pub rate: Option<Rate>,
    /// Why the user accepts it.
    pub reason: Arc<str>,
    /// The line of its entry.
    pub line: usize,
}

impl Finding {
    /// Returns whether a violation of a run is this finding.
    fn matches(&self, run: &FailedRun, signature: Option<&Signature>) -> bool {
        self.pattern.covers(signature) && self.demands.mismatch(&run.evidence).is_none()
    }

    /// Returns whether it accepts its signatures whatever their cause.
    fn is_wide(&self) -> bool {
        let is_precise = matches!(&self.pattern, Pattern::Signature(it) if names_cause(it));
        self.demands.are_trivial() && self.pattern != Pattern::Expectations && !is_precise
    }
}

/// The violations that a finding accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pattern {
    /// Every violation of a rule.
    Rule(RuleId),
    /// The violations that a signature covers.
    Signature(Signature),
    /// What a scenario expects, and the checks of service.
    Expectations,
}

impl Pattern {
    /// Returns whether it covers a violation. `None` stands for a demanded violation that did not occur.
    fn covers(&self, signature: Option<&Signature>) -> bool {
        let rule = signature.and_then(Signature::rule_id);
        match self {
            Self::Rule(own) => signature.is_some_and(|found| found.belongs_to(*own)),
            Self::Signature(own) => signature.is_some_and(|found| own.covers(found)),
            Self::Expectations => {
                let is_mild =
                    |property| property == Property::Expectation || Property::SERVICE.contains(&property);
                signature.is_none() || rule.map(RuleId::property).is_some_and(is_mild)
            }
        }
    }
}

/// The failures that are accepted for one node, in one scenario or in random ones.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    /// The project file, for messages.
    file: String,
    findings: Vec<Finding>,
    /// The findings of other nodes, in case a name is misspelled.
    others: Vec<Finding>,
    /// None for random scenarios.
    pub scenario: Option<String>,
    /// The node for new entries. None for the built-in node without a project file: its failures are for us
    /// to fix.
    node: Option<String>,
    /// Whether the command line injects a bug.
    has_bug: bool,
    /// The entries that are far above their usual rate, by line, with the rate that was found.
    too_frequent: SmallMap<usize, Rate>,
}

/// Returns whether a signature names a wrong step, and not its harm.
fn is_wrong_step(signature: &Signature) -> bool {
    signature.rule_id().is_some_and(RuleId::is_about_step)
}

/// Returns whether a signature names its own cause, so that its entry needs no evidence.
fn names_cause(signature: &Signature) -> bool {
    signature.lacks_verdict() || signature.rule_id().map(RuleId::property) == Some(Property::Conformance)
}

/// Returns the signatures that need an entry. `None` stands for a demanded violation that did not occur.
///
/// The entry for a harm also accepts the wrong steps of its run, which are its likely cause. Any other wrong
/// step shows in a run without that harm.
fn needing_entry<'a>(
    first: Option<&'a Signature>,
    others: &'a [Signature],
) -> impl Iterator<Item = Option<&'a Signature>> {
    let has_harm = first.is_some_and(|first| !is_wrong_step(first));
    let others = others.iter().filter(move |other| !has_harm || !is_wrong_step(other));
    [first].into_iter().chain(others.map(Some))
}

/// Does the same for a run.
fn signatures(run: &FailedRun) -> impl Iterator<Item = Option<&Signature>> {
    needing_entry(run.signature.as_ref(), &run.other_signatures)
}

impl Accepted {
    /// Selects the findings of a `file` for a node with these `names`. `node` is its name in new entries.
    pub fn new(
        file: String,
        all: &[Finding],
        names: &[&str],
        node: Option<&str>,
        scenario: Option<&str>,
        has_bug: bool,
    ) -> Self {
        let applies =
            |finding: &&Finding| finding.scenario.as_deref().is_none_or(|only| Some(only) == scenario);
        let (own, others): (Vec<_>, Vec<_>) =
            all.iter().filter(applies).cloned().partition(|finding| names.contains(&finding.node.as_str()));
        let mut findings: Vec<Finding> = Vec::new();
        for finding in own {
            // An entry may have both names of the node.
            if !findings.iter().any(|other| (other.line, &other.pattern) == (finding.line, &finding.pattern))
            {
                findings.push(finding);
            }
        }

        let node = node.map(str::to_string);
        let scenario = scenario.map(str::to_string);
        Self { file, findings, others, scenario, node, has_bug, too_frequent: SmallMap::new() }
    }

    /// Withdraws all entries.
    pub fn without_entries(self) -> Self {
        Self { findings: Vec::new(), ..self }
    }

    /// Withdraws the entries that these results have far more often than usual.
    pub fn within_rates(&self, results: &CampaignResults) -> Self {
        let mut counts = SmallMap::new();
        if has_usual_rates(results) {
            for line in results.failed_without_trials().flat_map(|run| self.lines_of(run)) {
                let rate = counts.get_or_insert_with(line, || Rate { failures: 0, runs: results.runs() });
                rate.failures += 1;
            }
        }
        counts.retain(|line, found| self.exceeded_rate(*line, *found).is_some());
        Self { too_frequent: counts, ..self.clone() }
    }

    /// Returns the usual rate of the entry in a line, if `found` is far above it. A rate in random scenarios
    /// says nothing about a written one.
    fn exceeded_rate(&self, line: usize, found: Rate) -> Option<Rate> {
        let finding = self.findings.iter().find(|it| it.line == line && it.scenario == self.scenario)?;
        finding.rate.filter(|usual| found.is_far_above(*usual))
    }

    /// Says that the entry in a line is far above its rate, if it is.
    fn rate_note(&self, line: usize, found: Rate) -> Option<String> {
        let usual = self.exceeded_rate(line, found)?;
        Some(format!(
            "not accepted: {found} runs match {}:{line}, far above its rate of {usual}; another bug may look \
             the same",
            self.file
        ))
    }

    /// Returns the index of the first finding that a violation of a run is.
    fn finding_of(&self, run: &FailedRun, signature: Option<&Signature>) -> Option<usize> {
        if blames_host(run) {
            return None;
        }
        self.findings.iter().position(|finding| {
            !self.blames_bug(run) && !run.fails_check_steps && finding.matches(run, signature)
        })
    }

    /// Returns the lines of the entries that a run counts for: none, unless each violation has one.
    pub(crate) fn lines_of(&self, run: &FailedRun) -> SmallSet<usize> {
        let line = |signature| Some(self.findings[self.finding_of(run, signature)?].line);
        signatures(run).map(line).collect::<Option<_>>().unwrap_or_default()
    }

    /// Returns whether a run fails only because of the rate of its entry.
    pub fn is_too_frequent(&self, run: &FailedRun) -> bool {
        self.lines_of(run).iter().any(|line| self.too_frequent.contains_key(line))
    }

    /// Says why the entries for the signatures of a run do not accept it.
    pub fn objections(&self, run: &FailedRun) -> Vec<String> {
        if self.blames_bug(run) {
            return Vec::new();
        }

        let new = self.new_signatures(run);
        let objection = |Finding { demands, line, .. }: &Finding| {
            let why = match demands.mismatch(&run.evidence) {
                _ if run.fails_check_steps => "a step did nothing, and steps are checked".to_string(),
                Some(_) if run.lacks_verdict() => "a run without a verdict has no evidence".to_string(),
                Some(_) if lacks_evidence(run) => "these results hold no evidence: search again".to_string(),
                None => return self.rate_note(*line, *self.too_frequent.get(line)?),
                Some(Mismatch::Stuck(function)) => format!("a goroutine hangs in {function}"),
                Some(Mismatch::Lacks(kind, name)) => {
                    let within = demands.within.map(|span| format!(" within {span}")).unwrap_or_default();
                    format!("the run lacks {} = {}{within}", evidence::key(kind), toml_string(name))
                }
            };
            Some(escaped(&format!("not accepted: {}:{line} has this signature, but {why}", self.file)))
        };

        let is_near = |finding: &&Finding| new.iter().any(|it| finding.pattern.covers(Some(it)));
        let near = self.findings.iter().filter(is_near);
        let mut objections: Vec<String> = near.filter_map(objection).collect();
        objections.dedup();
        objections
    }

    /// Describes the run of a capsule's minimal reproduction, if an entry could be about it.
    pub fn minimal_run(
        &self,
        capsule: &Capsule,
        recordings: &Recordings,
    ) -> Result<Option<FailedRun>, Unavailable> {
        if !self.is_in_use() {
            return Ok(None);
        }
        let Some(minimal) = &capsule.reproduction else { return Ok(None) };
        let outcome = recordings.run(&minimal.scenario, capsule.limits())?;
        failed_run(0, &minimal.scenario, capsule.limits(), &outcome, self.has_bug, recordings).map(Some)
    }

    /// Checks the minimal reproduction of a new failure, and removes it if an entry accepts it. Shrinking
    /// keeps the signature, but may arrive at another cause of it.
    pub fn review(&self, capsule: &mut Capsule, recordings: &Recordings) -> Result<Review, Unavailable> {
        match self.minimal_run(capsule, recordings)? {
            Some(minimal) if self.covers(&minimal, minimal.signature.as_ref()) => {
                capsule.reproduction = None;
                Ok(Review::Removed)
            }
            minimal => Ok(Review::Kept(minimal.map(Box::new))),
        }
    }

    /// Returns whether the node can have entries.
    pub const fn is_in_use(&self) -> bool {
        self.node.is_some()
    }

    /// Returns whether a decision needs the run without the injected bug.
    pub(crate) const fn needs_plain_run(&self) -> bool {
        self.has_bug && !self.findings.is_empty()
    }

    /// Returns whether a failure may come from the injected bug. No entry accepts it then, even if its
    /// signature is known.
    const fn blames_bug(&self, run: &FailedRun) -> bool {
        self.has_bug && !run.fails_without_bug
    }

    /// Returns whether one violation of a run is accepted.
    pub fn covers(&self, run: &FailedRun, signature: Option<&Signature>) -> bool {
        let finding = self.finding_of(run, signature).map(|index| &self.findings[index]);
        finding.is_some_and(|finding| !self.too_frequent.contains_key(&finding.line))
    }

    /// Returns whether entries have all signatures of a run, so that only its evidence can make it new.
    pub(crate) fn may_accept(&self, outcome: &Outcome) -> bool {
        let has_entry = |signature| self.findings.iter().any(|finding| finding.pattern.covers(signature));
        let signatures = outcome.signatures();
        needing_entry(signatures.first(), signatures.get(1..).unwrap_or_default()).all(has_entry)
    }

    /// Returns whether every violation of a run is accepted.
    pub fn accepts(&self, run: &FailedRun) -> bool {
        signatures(run).all(|signature| self.covers(run, signature))
    }

    /// Returns whether a run begins with a new failure. Shrinking keeps only the first violation.
    pub fn is_worth_shrinking(&self, run: &FailedRun) -> bool {
        run.signature.is_some() && !run.lacks_verdict() && !self.covers(run, run.signature.as_ref())
    }

    /// Returns the signatures of a run that are not accepted.
    pub fn new_signatures<'a>(&self, run: &'a FailedRun) -> Vec<&'a Signature> {
        signatures(run).flatten().filter(|signature| !self.covers(run, Some(signature))).collect()
    }

    /// Returns the entry that would accept a run. Its reason is empty, which the file does not allow: the
    /// user must write one. The run of the `minimal` reproduction gives the evidence, and `results` the rate.
    pub fn entry_for(
        &self,
        run: &FailedRun,
        minimal: Option<&FailedRun>,
        results: Option<&CampaignResults>,
    ) -> Option<String> {
        let blames_config = run.signature.as_ref().is_some_and(Signature::blames_config);
        if run.fails_check_steps || lacks_evidence(run) || blames_config || blames_host(run) {
            return None;
        }
        let node = self.node.as_ref()?;
        if self.blames_bug(run) || !self.lines_of(run).is_empty() {
            return None;
        }

        let mut lines = vec!["[[accept]]".to_string(), format!("node = {}", toml_string(node))];
        lines.extend(self.scenario.iter().map(|name| format!("scenario = {}", toml_string(name))));
        let new = self.new_signatures(run);
        lines.extend(toml_line("signature", new.iter().map(|one| one.as_str())));

        let demands = if !new.is_empty() && new.iter().all(|signature| names_cause(signature)) {
            Demands::default()
        } else {
            Demands::proposed(&run.evidence, minimal.map(|minimal| &minimal.evidence))
        };
        lines.extend(demands.lines());
        if let Some(results) = results.filter(|results| has_usual_rates(results)) {
            let is_alike = |other: &&FailedRun| {
                !self.accepts(other)
                    && self.new_signatures(other).iter().all(|signature| new.contains(signature))
                    && demands.mismatch(&other.evidence).is_none()
            };
            let rate = Rate {
                failures: results.failed_without_trials().filter(is_alike).count() as u64,
                runs: results.runs(),
            };
            lines.extend((rate.failures >= RATE_FAILURES_MIN).then(|| format!("rate = \"{rate}\"")));
        }
        lines.push("reason = \"\"".to_string());

        let covers_new = |other: &&Finding| new.iter().any(|new| other.pattern.covers(Some(new)));
        if let Some(Finding { line, node, .. }) = self.others.iter().find(covers_new) {
            lines.push(format!("# The entry in line {line} accepts this only for {}.", toml_string(node)));
        }
        Some(lines.join("\n"))
    }

    /// Returns the path of the project file, for messages.
    pub fn file(&self) -> &str {
        &self.file
    }
}

/// Returns whether a change on the host has ended a run. Another try is the remedy for that, not an entry.
fn blames_host(run: &FailedRun) -> bool {
    run.signature.as_ref().is_some_and(Signature::blames_host)
}

/// Returns whether a violation was recorded without its evidence, as in older results.
fn lacks_evidence(run: &FailedRun) -> bool {
    run.signature.is_some() && run.evidence.is_empty() && !run.lacks_verdict()
}

/// Returns whether rates apply to a campaign. A single strategy finds some failures far more often.
fn has_usual_rates(results: &CampaignResults) -> bool {
    results.campaign().strategy == Strategy::default().name()
}
