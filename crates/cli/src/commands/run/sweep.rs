//! The sums of the runs of one scenario, as text and JSON.

use crate::conclusion::{Conclusion, Warning};
use crate::reports::play::{all_as, look_at_warning, next_command, verdict_with_tools};
use crate::reports::{capsules, warnings};
use crate::terminal::output::{Output, print_result};
use core::ops::Range;
use indexmap::IndexMap;
use seaworthy_campaign::results::FailedRun;
use seaworthy_campaign::{Accepted, IdleFinding, SHOWN_MAX, Sweep};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report;
use seaworthy_failure::words::counted;
use seaworthy_outcome::{AlwaysIdle, Outcome};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Expect, Seed};
use serde_json::{Value, json};

/// What a failed run without a violation violated, in JSON.
const NOTHING: &str = "nothing";

/// Returns the first runs that have not passed, and then the sums.
pub(super) fn json(sweep: &Sweep<'_>, conclusion: &Conclusion, seeds: &Range<u64>) -> Vec<Value> {
    let Subject { scenario, replay, .. } = sweep.subject;
    let run =
        |outcome| report::run_json(scenario, outcome, &replay.line(outcome.seed, &Fingerprint::of(outcome)));

    let broken: IndexMap<&str, u64> = sweep
        .broken
        .iter()
        .map(|(property, runs)| (property.map_or(NOTHING, Property::name), *runs))
        .collect();
    let others = conclusion.warnings.iter().filter(|warning| !warning.is_serious()).filter_map(Warning::line);
    let minor: IndexMap<&str, u64> = others.map(|line| (line.sentence.as_str(), line.runs)).collect();

    let mut sums = json!({
        "name": scenario.name,
        "implementation": scenario.implementation,
        "node": report::node(scenario),
        "seeds": [Seed(seeds.start).to_string(), Seed(seeds.end).to_string()],
        "as_expected": sweep.passed,
        "failed": sweep.failed(),
        "without_verdict": sweep.count_without_verdict(),
        "undecided": sweep.undecided,
        "accepted_runs": sweep.known.runs,
        "broken": broken,
        "caveats": minor,
        "caveat_counts": sweep.warnings,
        "warnings": warnings::sentences(&conclusion.warnings).serious,
        "idle_steps": sweep.warnings.idle_steps(),
        "digest": format!("{:016x}", sweep.digest.value()),
    });
    if let Some(idle) = &sweep.always_idle {
        sums["always_idle"] = json!(idle);
    }
    if sweep.strict_hash != 0 {
        sums["strict_hash"] = json!(format!("{:016x}", sweep.strict_hash));
    }
    sweep.examples().map(run).chain([sums]).collect()
}

/// Returns the verdict on all runs, without the warnings.
fn summary(sweep: &Sweep<'_>) -> String {
    let scenario = &sweep.subject.scenario;
    let runs = sweep.runs();
    let name = escaped(&if runs > 1 { report::search_title(scenario) } else { report::title(scenario) });
    let failure = |(property, count): (&Option<Property>, &u64)| {
        let what = property.map_or("without the demanded violation", Property::name);
        if runs == 1 { what.to_string() } else { format!("{count} {what}") }
    };
    let failures = sweep.broken.iter().map(failure).collect::<Vec<_>>().join(", ");
    let word = sweep.verdict().word();

    let mut counts = Vec::from_iter(sweep.always_idle.as_ref().map(AlwaysIdle::headline));
    if sweep.failed() > 0 {
        counts.push(format!("{} of {runs} seeds failed: {failures}", sweep.failed()));
    }
    if sweep.count_without_verdict() > 0 {
        counts.push(format!("no verdict with {} of {runs} seeds", sweep.count_without_verdict()));
    }
    if sweep.undecided > 0 {
        counts.push(format!("a check gave up with {} of {runs} seeds", sweep.undecided));
    }

    let verdict = match (sweep.has_passed(), runs, scenario.expect) {
        (true, 1, _) if sweep.known.runs > 0 => format!("KNOWN {name}  {}", sweep.known.reasons()),
        (true, ..) if sweep.known.runs > 0 => {
            format!("KNOWN {name}  {} of {runs} seeds fail: {}", sweep.known.runs, sweep.known.reasons())
        }
        (true, 1, Expect::Pass) => format!("PASS {name}"),
        (true, 1, Expect::Violation(property)) => format!("PASS {name}  demands {property}"),
        (true, _, expect) => {
            format!("PASS {name}  {}, {}", counted(runs, "seed"), all_as(expect, &sweep.warnings))
        }
        (false, ..) if sweep.always_idle.is_some() => format!("{word} {name}  {}", counts.join("; ")),
        (false, 1, _) if sweep.failed() == 0 => format!("{word} {name}"),
        (false, 1, _) => format!("FAIL {name}  {failures}"),
        (false, ..) => format!("{word} {name}  {}", counts.join("; ")),
    };
    verdict + &report::role_counts(scenario)
}

/// Returns the result in one line.
pub(super) fn row(sweep: &Sweep<'_>) -> String {
    warnings::row(summary(sweep), &sweep.warnings)
}

/// Returns the verdict of a run that has not passed, with the lines that explain and debug it.
pub(super) fn example(sweep: &Sweep<'_>, outcome: &Outcome, output: &Output) -> String {
    verdict_with_tools(sweep.subject, outcome, &notes_on(sweep, outcome), output)
}

/// Returns why a run was made, if it has a further seed.
fn notes_on(sweep: &Sweep<'_>, outcome: &Outcome) -> Vec<String> {
    let is_further = sweep.further.as_ref().is_some_and(|further| further.seed == outcome.seed);
    Vec::from_iter(is_further.then(|| IdleFinding::WHY_FURTHER.to_string()))
}

/// The violated properties of the first failures of a sweep, which are printed while it goes on.
#[derive(Default)]
pub(super) struct PrintedFailures(Vec<Option<Property>>);

impl PrintedFailures {
    /// Prints the next failure if it is one of the first few. Without `--verbose`, one for each property is
    /// enough to begin with.
    pub(super) fn add(
        &mut self,
        subject: &Subject,
        outcome: &Outcome,
        notes: &[String],
        output: &mut Output,
    ) -> std::io::Result<()> {
        if self.0.len() >= SHOWN_MAX {
            return Ok(());
        }
        let property = outcome.violation().map(|violation| violation.property);
        if output.verbose || !self.0.contains(&property) {
            print_result(&verdict_with_tools(subject, outcome, notes, output), true, output)?;
        }
        self.0.push(property);
        Ok(())
    }
}

/// Prints the runs that `printed` lacks, and the sums. `is_last` adds what concerns the whole command.
pub(super) fn print(
    sweep: &Sweep<'_>,
    mut printed: PrintedFailures,
    conclusion: &Conclusion,
    is_last: bool,
    output: &mut Output,
) -> std::io::Result<()> {
    let subject = sweep.subject;
    if output.quiet && !conclusion.needs_attention() {
        return Ok(());
    }

    for outcome in sweep.failures.iter().skip(printed.0.len()) {
        printed.add(subject, outcome, &notes_on(sweep, outcome), output)?;
    }

    for kind in &sweep.without_verdict {
        print_result(&example(sweep, &kind.first, output), true, output)?;
        propose_entry(sweep.known.accepted, &kind.finding, output)?;
    }
    if let Some(outcome) = &sweep.first_undecided {
        print_result(&example(sweep, outcome, output), true, output)?;
    }

    let digest = output.verbose.then(|| format!("digest of all runs: {:016x}", sweep.digest.value()));
    let recognition =
        if is_last && !output.quiet { report::recognition(sweep.recognition.as_ref()) } else { Vec::new() };
    let advice = sweep.always_idle.as_ref().map(AlwaysIdle::advice);
    let notes =
        warnings::lines(&conclusion.warnings).into_iter().chain(advice).chain(recognition).chain(digest);
    let text = notes.fold(summary(sweep), |text, note| format!("{text}\n  {note}"));
    print_result(&text, !conclusion.has_passed(), output)?;

    if !is_last {
        return Ok(());
    }

    let next = match sweep.examples().next() {
        Some(outcome) => next_command(subject, outcome),
        None => look_at_warning(&sweep.warnings, &subject.replay),
    };
    next.map_or(Ok(()), |command| output.next(&command))
}

/// Prints the entry that would accept a kind of run without a verdict.
pub(super) fn propose_entry(
    accepted: &Accepted,
    finding: &FailedRun,
    output: &mut Output,
) -> std::io::Result<()> {
    capsules::print_entry(accepted.entry_for(finding, None, None), true, accepted, output)
}
