//! Runs a few passing cases of a test again, to find code that is not deterministic before a replay needs it.
//!
//! Code is accused only if two runs of one scenario differ, and a `duplicate` only if its node alone is
//! deterministic.

use super::RunningTest;
use super::case::TestCase;
use seaworthy_failure::determinism::failure_of;
use seaworthy_failure::report::clipped;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{Note, Record};
use seaworthy_record::text::time;
use seaworthy_runner::{Limits, Run, UserCode, build};
use seaworthy_scenario::{Scenario, Seed};
use seaworthy_view::diff::{self, Row, Side};
use sim_core::Stamp;

/// The first cases of a test run twice, and then one in [`PERIOD`].
const FIRST_CASES: u64 = 8;
const PERIOD: u64 = 64;

/// The most runs that look for a second difference. A hash map with two keys hides in all once in 256 times.
const RUNS_MAX: usize = 8;

pub(super) const ADVICE: &str = "look for hash maps, clocks, random numbers and global state";

type Records = Vec<(Stamp, Record)>;

/// Returns the lines that name a test's Raft or state machine as not deterministic, if this passing run is
/// due for a check and shows that.
pub(super) fn finding(
    scenario: &Scenario,
    case: &TestCase,
    limits: Limits,
    outcome: &Outcome,
) -> Option<Vec<String>> {
    if let Some([before, after]) = case.clock_check.and_then(|check| check.run_if_due(scenario)) {
        return Some(vec![
            "your state machine is not deterministic: the same calls give another result a moment later"
                .to_string(),
            clipped(&format!("  first: {before}")),
            clipped(&format!("  later: {after}")),
            "  if it reads the clock, put the time into its commands instead; a replay may pass by chance"
                .to_string(),
        ]);
    }

    let code = &case.code;
    let has_code = code.node.is_some() || scenario.test_code.machine;
    // `confirm` replays the runs of native servers, and accuses no code.
    if !has_code || build::abilities(scenario).may_diverge || !is_due() {
        return None;
    }

    let run = |scenario: &Scenario| Run::unchecked(scenario).limits(limits).run().ok();
    let repeats = |again: &Option<Outcome>| again.as_ref().is_some_and(|it| it.digest == outcome.digest);
    let again = run(scenario);
    if !repeats(&again) {
        return with_failure(two_runs(scenario, code, limits), again.as_ref());
    }

    let mut copying = case.clone();
    copying.code.node = Some(code.node.as_ref()?.with_dropped_copies());
    let mut with_copies = scenario.clone();
    copying.attach_to(&mut with_copies);
    let again = run(&with_copies);
    if repeats(&again) {
        return None;
    }
    let lines = two_runs(scenario, code, limits).or_else(|| shared_copies(scenario, &with_copies, limits));
    with_failure(lines, again.as_ref())
}

/// Adds the failure of the second run to the lines of a finding. It counts even if no further run differs.
fn with_failure(lines: Option<Vec<String>>, again: Option<&Outcome>) -> Option<Vec<String>> {
    let Some((again, what)) = again.zip(again.and_then(failure_of)) else { return lines };
    let mut lines = lines.unwrap_or_else(|| {
        vec!["your code is not deterministic: a run that has passed fails when it is repeated".to_string()]
    });
    lines.insert(1, format!("  the second run with the seed {} violates {what}", Seed(again.seed)));
    Some(lines)
}

fn is_due() -> bool {
    let earlier = RunningTest::with(|test| test.passes_with_code.replace(test.passes_with_code.get() + 1));
    earlier < FIRST_CASES || earlier.is_multiple_of(PERIOD)
}

/// Looks for two runs that differ, and describes them.
fn two_runs(scenario: &Scenario, code: &UserCode, limits: Limits) -> Option<Vec<String>> {
    let (digest, one) = record(scenario, limits)?;
    let mut others = (0..RUNS_MAX).filter_map(|_| record(scenario, limits));
    let (_, other) = others.find(|(other, _)| *other != digest)?;

    let first = one.iter().zip(&other).find(|(one, other)| one != other);
    let is_of_machine = first.is_some_and(|((_, one), (_, other))| is_result(one) || is_result(other));
    let is_machine = code.node.is_none() || scenario.test_code.machine && is_of_machine;
    let subject = if is_machine { "state machine" } else { "`Node`" };

    let mut lines =
        vec![format!("your {subject} is not deterministic, so no seed would replay its failures")];
    lines.extend(divergence(scenario, [("one run", &one), ("another run", &other)]));
    lines.push(format!("  {ADVICE}"));
    if is_machine {
        lines.push("  an answer needs the same JSON in every run: use `BTreeSet`, not `HashSet`".to_string());
    }
    Some(lines)
}

/// Returns whether a record has a result of the test's state machine.
const fn is_result(record: &Record) -> bool {
    matches!(record, Record::Noted { note: Note::Return(_) | Note::MachineFailed(_), .. })
}

/// Describes how the copies of a deterministic node change its run.
fn shared_copies(scenario: &Scenario, with_copies: &Scenario, limits: Limits) -> Option<Vec<String>> {
    let (digest, alone) = record(scenario, limits)?;
    let (other_digest, copied) = record(with_copies, limits)?;
    if digest == other_digest {
        return None;
    }

    let mut lines = vec!["`Node::duplicate` returns a copy that shares state with your node".to_string()];
    lines.extend(divergence(scenario, [("without copies", &alone), ("with copies", &copied)]));
    lines.push("  copy the whole node deeply, also what is behind an `Arc`, or return `None`".to_string());
    Some(lines)
}

/// Returns the digest and the records of a run.
fn record(scenario: &Scenario, limits: Limits) -> Option<(u64, Records)> {
    let mut records = Records::new();
    let outcome = Run::unchecked(scenario).limits(limits).observer(&mut records).run().ok()?;
    Some((outcome.digest, records))
}

/// Returns the first record in which each of two named runs differs from the other.
fn divergence(scenario: &Scenario, runs: [(&str, &Records); 2]) -> Vec<String> {
    let [one, other] = runs.map(|(name, records)| Side::whole(name, scenario.nodes, &[], records));

    let mut lines = vec![format!("  two runs with the seed {} first differ here:", scenario.seed)];
    for row in diff::diff(&one, &other, 1).rows {
        let sides = match row {
            Row::Same(_) => continue,
            Row::Moved(left, right) | Row::Changed(left, right) => [Some(left), Some(right)],
            Row::Left(left) => [Some(left), None],
            Row::Right(right) => [None, Some(right)],
        };
        for (name, record) in [one.name, other.name].into_iter().zip(sides) {
            let Some(record) = record else { continue };
            lines.push(clipped(&format!("  {name}, at {}: {}", time(record.stamp.at.nanos()), record.text)));
        }
    }
    lines
}
