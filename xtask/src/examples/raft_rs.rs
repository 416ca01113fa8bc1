//! Checks `examples/raft-rs`.

use crate::builds;
use crate::job::{Job, files, read, write};
use crate::program::{Program, Ran, number};
use anyhow::{Result, ensure};

const BUGS: [&str; 11] = [
    "tamper_ack_before_write",
    "tamper_vote_not_persisted",
    "tamper_term_not_persisted",
    "tamper_vote_before_write",
    "tamper_vote_forgotten",
    "tamper_last_entry_forgotten",
    "tamper_replay_skips_entry",
    "tamper_stale_vote_accepted",
    "tamper_stale_append_accepted",
    "tamper_read_without_quorum",
    "tamper_old_configuration_in_snapshot",
];

pub(crate) fn check(job: &Job) -> Result<()> {
    let program = Program::new(job, &builds::example(job, "seaworthy-raft-rs")?);
    let seeds = job.size.pick([1, 3, 100]);
    let ran = program.scenarios("raft-rs", "scenarios", seeds, 175)?;
    skipped_scenarios_pass_without_indexes(&program, &ran, seeds)?;

    let findings = program.shows_findings("raft-rs")?;
    let prevented = program.with_node("raft-rs").prevented_findings("raft-rs")?;
    ensure!(prevented == findings, "a guard does not prevent its finding");

    program.passes("run examples/raft-rs/tests/join_after_snapshot.json")?;
    program.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([20, 300, 300])))?;
    program.campaign(job.size.pick([100, 5_000, 1_000_000]), None)?;
    program.finds(20_000, &BUGS)?;

    let known = Some("examples/raft-rs/unguarded-failures.txt");
    let unguarded =
        program.with_node("raft-rs-unguarded").campaign(job.size.pick([100, 500, 20_000]), known)?;
    ensure!(number(&unguarded, "failed")? > 0, "the search finds nothing without the guards");
    Ok(())
}

/// The crate always appends an empty entry. Most scenarios that are skipped for that hold without their absolute indexes.
fn skipped_scenarios_pass_without_indexes(program: &Program, ran: &Ran, seeds: u64) -> Result<()> {
    let skipped = ran.lines("SKIP ").filter(|line| line.contains(" always appends "));
    let names: Vec<&str> = skipped.filter_map(|line| line.split(' ').nth(1)).collect();
    for path in files("scenarios", ".json")? {
        let text = read(path)?;
        if let Some(name) = names.iter().find(|name| text.contains(&format!("\"name\": \"{name}\""))) {
            write(program.job.temporary(&format!("relative/{name}.json")), without_indexes(&text))?;
        }
    }
    let passed = program.passes(&format!("run $TMP/relative --seeds 0..{seeds}"))?.lines("PASS").count();
    ensure!(passed >= 25, "only {passed} scenarios pass without their assertions about indexes");
    program.job.say(format!("without assertions about indexes: {passed} more pass"));
    Ok(())
}

/// Replaces each line that asserts an absolute index with a note. Scenarios have comments, so they are edited as text.
fn without_indexes(scenario: &str) -> String {
    let predicates = ["\"committed_at\"", "\"last_index\"", "\"last_entry\"", "\"commit_index\""];
    let edit = |line: &str| {
        let step = line.trim().trim_end_matches(',');
        let is_assertion = step.starts_with("{ \"assert\": ") && step.ends_with(" }");
        let has_index = is_assertion && predicates.iter().any(|predicate| step.contains(predicate));
        if has_index { line.replace(step, r#"{ "note": "left out" }"#) } else { line.to_string() }
    };
    scenario.lines().map(edit).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_assertions_about_indexes_are_left_out() {
        let kept = "  { \"assert\": \"single_leader\" },\n  { \"until\": { \"last_index\": 2 } },\n";
        let edited = without_indexes(&format!("{kept}  {{ \"assert\": {{ \"last_index\": 2 }} }},"));
        assert_eq!(edited, format!("{kept}  {{ \"note\": \"left out\" }},"));
    }
}
