//! Checks that no legal design is accused, and that none hides a bug, with the Raft of `examples/designs`.

use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::program::{Program, array};
use anyhow::{Context, Result};
use serde_json::{Value, json};

/// A switch of the Raft, and the differences that `check-node` must find in it.
type Design = (&'static str, &'static [&'static str]);

/// The designs. Those of one group exclude each other.
const GROUPS: &[&[Design]] = &[
    &[("ticks", &[]), ("own_timers", &["own_timers"]), ("own_ticks", &["own_timers"])],
    &[("sticky", &["sticky_leader"]), ("sticky_until_timeout", &["sticky_leader", "sticky_until_timeout"])],
    &[("noop", &["always_noop"]), ("repeats_configuration", &["always_noop"])],
    &[("checks_quorum", &["always_checks_quorum"]), ("pauses", &["pauses_without_quorum"])],
    &[("pre_vote", &["always_pre_votes"]), ("optional_pre_vote", &[])],
    &[("founding_entry", &[])],
    &[("slow_start", &["slow_start"])],
    &[("waits_for_heartbeat", &[]), ("single_entries", &[])],
    &[("no_empty_entries", &["no_empty_entries"])],
    &[("blocking", &[])],
    &[("ordered", &[])],
];

/// The designs that are in no pair. The advice on `sticky_pre_vote` depends on the node's timers.
const ALONE: [Design; 2] = [("paper", &[]), ("sticky_pre_vote", &["sticky_leader", "sticky_until_timeout"])];

/// The fewest example scenarios that run on any design. Skipping them all would be an easy way to pass.
const PASSES_MIN: usize = 110;

/// The injected bugs, each with the properties that it can break first.
const BUGS: [(&str, &[&str]); 2] = [
    ("forgets_vote", &["durable_vote", "election_safety"]),
    ("commits_without_quorum", &["commit_legality"]),
];

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = Program::new(job, &builds::example(job, "designs")?);
    let singles = GROUPS.iter().copied().flatten().copied().chain(ALONE);
    for design in singles {
        passes(&program, &[design])?;
        let node = program.with_node(design.0);
        node.repeats("fuzz --seed 2 --runs 10")?;
        finds_bugs(&program, design.0)?;
    }

    if job.size == Size::Gate {
        job.skip("the pairs of designs, which run at night");
        return Ok(());
    }
    for (index, group) in GROUPS.iter().enumerate() {
        for one in *group {
            for other in GROUPS[index + 1..].iter().copied().flatten() {
                passes(&program, &[*one, *other])?;
            }
        }
    }
    Ok(())
}

/// Checks the advice on a Raft with these designs, and that the Raft then passes everything.
fn passes(program: &Program, designs: &[Design]) -> Result<()> {
    let name = designs.iter().map(|(switch, _)| *switch).collect::<Vec<_>>().join("+");
    let mut expected: Vec<&str> = designs.iter().flat_map(|(_, names)| *names).copied().collect();
    expected.sort_unstable();

    // Only a node that ignores `campaign` fails a step.
    let new = program.with_node(&format!("{name}+undeclared")).run("check-node --format json")?;
    new.check(new.code == Some(expected.contains(&"own_timers").into()), "advice has changed the exit code")?;
    let report = new.json()?;
    let advised = report["declare"]["differences"].as_array().into_iter().flatten();
    let mut advised: Vec<&str> = advised.filter_map(Value::as_str).collect();
    advised.sort_unstable();
    new.check(advised == expected, &format!("the advice is to declare {advised:?}, expected {expected:?}"))?;

    let node = program.with_node(&name);
    let checked = node.passes("check-node --format json")?;
    checked.check(checked.json()?["advice"] == json!([]), "a declared design gets advice")?;

    let ran = node.passes("run scenarios")?;
    let passed = ran.lines("PASS ").count();
    ran.check(passed >= PASSES_MIN, &format!("{passed} scenarios pass, expected at least {PASSES_MIN}"))?;

    let runs = program.job.size.pick([20, 300, 10_000]);
    node.passes(&format!("fuzz --seed 1 --runs {runs} --no-capsule"))?;
    program.job.say(format!("{name}: check-node, {passed} example scenarios and {runs} random runs pass"));
    Ok(())
}

fn finds_bugs(program: &Program, design: &str) -> Result<()> {
    for (bug, properties) in BUGS {
        let node = program.with_node(&format!("{design}+{bug}"));
        let found = node.fails("fuzz --seed 1 --runs 50000 --jobs 1 --no-capsule --format json")?;
        let report = found.json()?;
        let failure = array(&report, "failures")?.first().context("the report has no failure")?;
        let property = failure["property"].as_str().unwrap_or_default();
        found.check(properties.contains(&property), &format!("{bug} violates {property}"))?;
        program.job.say(format!("{design}: {bug} violates {property} in run {}", report["runs_done"]));
    }
    Ok(())
}
