//! Compares two runs of one seed, and confirms the verdicts of nodes that may diverge.
//!
//! A native program runs on the real processor, which has a few sources of randomness that no simulator can
//! intercept. So each failure that a report shows is replayed first, and so is a sample of its passes. The
//! seed chooses that sample, so threads and shards do not change it. If the replay differs, the run has no
//! verdict, but its failure is still quoted. A replay uses a separately bootstrapped cluster.
//!
//! `recordings.rs` makes that replay only once. A campaign always replays its first run. Outside the sample,
//! it replays a failure of a confirmed kind only if that failure is the shortest so far
//! (`examples.rs` in the crate `campaign`).

use crate::fingerprint::{Divergence, Fingerprint};
use crate::words::full_seed_of;
use core::fmt;
use seaworthy_outcome::{CallLog, Outcome, Verdict};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Hindrance, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::{RandomStream, Stamp};

/// One in this many runs is replayed although no report needs that. The sample adds about 5% to the runs. A
/// larger one would notice rare nondeterminism sooner.
const RUNS_PER_REPLAY: u64 = 20;

/// Advice for a node that gives different runs for one seed.
pub const ADVICE: &str = "look for a clock, unseeded randomness, the order of a hash map, or global state";

/// The same for a native program, whose clocks and random numbers are simulated.
const NATIVE_ADVICE: &str = "look for `rdrand`, `rdseed` or a real file that changes; \
    this may also be a gap in Seaworthy, so the run has no verdict";

/// A node has given two different runs for one seed.
#[derive(Debug)]
pub struct Nondeterminism {
    node: Box<str>,
    seed: Box<str>,
    /// Where their records differ. There is none if only their system calls do.
    divergence: Option<Box<Divergence>>,
    /// For a node that may diverge: what its system calls show.
    calls: Option<Box<str>>,
    /// An indented line for each of the runs that has failed.
    failures: Box<str>,
}

/// Returns the failure of a run in one line that is safe to print, with its message and its place.
#[must_use]
pub fn failure_of(outcome: &Outcome) -> Option<String> {
    /// The further lines of a violation list calls or entries.
    const LINES_MAX: usize = 3;
    /// A panic may quote any amount of data.
    const CHARACTERS_MAX: usize = 2_000;

    if !outcome.verdict.is_failure() {
        return None;
    }
    let violation = outcome.violation()?;
    let details = violation.details();
    let line = Vec::from_iter(details.lines().take(LINES_MAX).map(str::trim)).join(" ");
    let line = String::from_iter(line.chars().take(CHARACTERS_MAX));
    Some(format!("{}: {}", violation.property, escaped(&line)))
}

/// Returns a further line for a message if a run has failed. `which` names the run.
fn failure_line(which: &str, outcome: &Outcome) -> String {
    failure_of(outcome).map(|what| format!("\n  the {which} run violates {what}")).unwrap_or_default()
}

/// Adds the failure of a run to the error of its replay, unless that quotes it already.
pub(crate) fn with_failure(mut error: Unavailable, outcome: &Outcome) -> Unavailable {
    let line = failure_line("first", outcome);
    if !error.is_abandoned() && !error.message.contains(&line) {
        error.message += &line;
    }
    error
}

impl Nondeterminism {
    /// Compares two runs of one seed on another node than the built-in one.
    pub fn between(scenario: &Scenario, first: &Outcome, second: &Outcome) -> Option<Self> {
        let node = scenario.implementation.as_deref()?.into();
        let divergence = Fingerprint::of(first).check(second).err().map(Box::new);
        // A run without a verdict need not repeat to its last call.
        let has_same_calls = first.system_calls.strict_hash() == second.system_calls.strict_hash();
        if divergence.is_none() && (has_same_calls || first.lacks_verdict()) {
            return None;
        }

        let calls = abilities(scenario).may_diverge.then(|| {
            match first.system_calls.first_difference(&second.system_calls, scenario.nodes) {
                Some(difference) => difference.to_string(),
                None if first.system_calls.is_full() => {
                    format!("the first {} system calls are equal, and no more were kept", CallLog::CALLS_MAX)
                }
                None => "all system calls that have returned are equal".to_string(),
            }
        });
        let calls = calls.map(String::into_boxed_str);
        let failures = (failure_line("first", first) + &failure_line("second", second)).into();
        Some(Self { node, seed: full_seed_of(scenario, first.seed).into(), divergence, calls, failures })
    }
}

impl fmt::Display for Nondeterminism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, divergence, failures, .. } = self;
        let node = escaped(&self.node);
        let divergence =
            divergence.as_ref().map_or_else(|| "their system calls differ".into(), |it| it.to_string());

        match &self.calls {
            Some(calls) => {
                write!(f, "seed {seed} gives two different runs of {node}: {divergence}")?;
                write!(f, "\n  {calls}\n  {NATIVE_ADVICE}{failures}")
            }
            None => {
                write!(f, "{node} is not deterministic: ")?;
                write!(f, "seed {seed} gives two different runs: {divergence}{failures}\n  {ADVICE}")
            }
        }
    }
}

impl From<Nondeterminism> for Unavailable {
    fn from(cause: Nondeterminism) -> Self {
        Self { message: cause.to_string(), name: cause.node.into() }
    }
}

/// Returns whether the verdict of a run needs a replay.
#[must_use]
pub fn needs_replay(scenario: &Scenario, outcome: &Outcome) -> bool {
    let has_failed = outcome.violation().is_some() || outcome.verdict.is_failure();
    abilities(scenario).may_diverge && !outcome.lacks_verdict() && (has_failed || is_sampled(outcome.seed))
}

/// Returns whether the run with this seed is replayed whatever its verdict.
pub fn is_sampled(seed: u64) -> bool {
    RandomStream::new(seed, "replayed passes", 0).one_in(RUNS_PER_REPLAY)
}

/// Returns the run that confirms an outcome.
pub(crate) fn replay<'a>(scenario: &'a Scenario, limits: Limits, outcome: &Outcome) -> Run<'a> {
    Run::unchecked(scenario).seed(outcome.seed).limits(limits)
}

/// Leaves a run without a verdict, because its replay differed or could not be made.
pub fn remove_verdict(outcome: &mut Outcome, difference: Unavailable) {
    let hindrance = if difference.blames_host() { Hindrance::Host } else { Hindrance::Replay };
    let facts = Facts::NoVerdict { hindrance, what: with_failure(difference, outcome).message };
    let end = Stamp { number: outcome.records, at: outcome.at };
    outcome.violations = vec![Violation::of(facts, end, None)];
    outcome.verdict = Verdict::NoVerdict;
}

/// Replays a run with other options, which `again` has too, if its verdict [needs that](needs_replay).
pub(crate) fn confirm_by(again: Run<'_>, scenario: &Scenario, outcome: &Outcome) -> Result<(), Unavailable> {
    if !needs_replay(scenario, outcome) {
        return Ok(());
    }
    let again = again.run().map_err(|error| with_failure(error, outcome))?;
    compare(scenario, outcome, &again)
}

/// Fails if two runs of a node that may diverge differ.
pub fn compare(scenario: &Scenario, first: &Outcome, second: &Outcome) -> Result<(), Unavailable> {
    match Nondeterminism::between(scenario, first, second) {
        Some(cause) if abilities(scenario).may_diverge => Err(cause.into()),
        _ => Ok(()),
    }
}
