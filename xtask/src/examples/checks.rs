//! The checks that several examples share.

use crate::job::{files, read};
use crate::options::Size;
use crate::program::{Program, Ran, array, number};
use anyhow::{Context, Result, bail};
use serde_json::Value;

/// Returns the lines of a file without comments and empty lines.
fn listed(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// Returns the scenarios that fail in the output of `run` for several, and whose names begin no line of `known`.
fn unexplained<'a>(output: &'a str, known: &str) -> Vec<&'a str> {
    // The list of scenarios ends at the first empty line.
    let failures = output.lines().take_while(|line| !line.is_empty());
    let names = failures.filter_map(|line| line.strip_prefix("FAIL ")?.split(' ').next());
    names.filter(|name| listed(known).all(|line| line.split(' ').next() != Some(name))).collect()
}

/// Returns the signatures of a campaign's failures that contain no line of `known`.
fn new_kinds<'a>(report: &'a Value, known: &str) -> Result<Vec<&'a str>> {
    let signatures =
        array(report, "failures")?.iter().map(|failure| failure["signature"].as_str().unwrap_or("none"));
    // The id of one rule may begin with that of another.
    let contains =
        |signature: &str, line| signature.split_once(line).is_some_and(|(_, rest)| !rest.starts_with('_'));
    Ok(signatures.filter(|signature| listed(known).all(|line| !contains(signature, line))).collect())
}

impl Program<'_> {
    /// Runs example scenarios. At least `passes_min` pass, and only those fail that the example's `known-failures.txt` lists.
    pub(super) fn scenarios(&self, example: &str, paths: &str, seeds: u64, passes_min: usize) -> Result<Ran> {
        let ran = self.run(&format!("run {paths} --seeds 0..{seeds}"))?;
        let known = format!("examples/{example}/known-failures.txt");
        let names = unexplained(&ran.stdout, &read(&known)?);
        ran.check(names.is_empty(), &format!("{known} does not explain why these fail: {names:?}"))?;
        let (passed, skipped) = (ran.lines("PASS").count(), ran.lines("SKIP").count());
        ran.check(passed >= passes_min, &format!("{passed} scenarios pass, expected at least {passes_min}"))?;
        self.job.say(format!("example scenarios, {seeds} seeds: {passed} pass, {skipped} do not apply"));
        Ok(ran)
    }

    /// Runs a campaign to its end, and returns its report. Every failure must be of a kind in the file `known`.
    pub(super) fn campaign(&self, runs: u64, known: Option<&str>) -> Result<Value> {
        let ran =
            self.run(&format!("fuzz --seed 1 --runs {runs} --max-fail {runs} --no-capsule --format json"))?;
        let report = ran.json()?;
        ran.check(number(&report, "runs_done")? == runs, &format!("the campaign did not make {runs} runs"))?;
        let new = new_kinds(&report, &known.map(read).transpose()?.unwrap_or_default())?;
        ran.check(new.is_empty(), &format!("the campaign has failures of a new kind: {new:?}"))?;
        self.job.say(format!("{runs} random runs: {} fail in known ways", report["failed"]));
        Ok(report)
    }

    /// Checks that the search finds each injected bug, in a run that passes without it. The gate tries only the first.
    pub(super) fn finds(&self, runs: u64, bugs: &[&str]) -> Result<()> {
        let count = if self.job.size == Size::Gate { 1 } else { bugs.len() };
        bugs[..count]
            .iter()
            .try_for_each(|bug| self.find(runs, bug).with_context(|| format!("{bug} is not found")))
    }

    fn find(&self, runs: u64, bug: &str) -> Result<()> {
        // The first failure of a campaign may be one of the node itself.
        for campaign in 1..=5 {
            let options = format!("--seed {campaign} --runs {runs} --jobs 1 --no-capsule --format json");
            let report = self.fails(&format!("fuzz {options} --mutation {bug}"))?.json()?;
            let failure = &report["failures"][0];
            let seed = failure["seeds"][0].as_str().context("the failure has no seed")?;
            if self.run(&format!("replay {seed} --view none"))?.code == Some(0) {
                self.job
                    .say(format!("{bug} violates {} in run {}", failure["property"], report["runs_done"]));
                return Ok(());
            }
        }
        bail!("the runs that fail with it fail without it too")
    }

    /// Checks that every finding of an example occurs, and returns their number.
    pub(super) fn shows_findings(&self, example: &str) -> Result<usize> {
        let count = files(format!("examples/{example}/findings"), ".json")?.len();
        let ran = self.passes(&format!("run examples/{example}/findings --format json"))?;
        let report = ran.json()?;
        let violates = |run: &&Value| run["violations"].as_array().is_some_and(|all| !all.is_empty());
        ran.check(
            array(&report, "runs")?.iter().filter(violates).count() == count,
            "a finding does not occur",
        )?;
        self.job.say(format!("{count} findings occur"));
        Ok(count)
    }

    /// Returns how many findings of an example run without a violation on this node.
    pub(super) fn prevented_findings(&self, example: &str) -> Result<usize> {
        let report = self.run(&format!("run examples/{example}/findings --format json"))?.json()?;
        Ok(array(&report, "runs")?
            .iter()
            .filter(|run| run["violations"].as_array().is_some_and(Vec::is_empty))
            .count())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_failing_scenario_needs_a_line_with_its_whole_name() {
        let output = "FAIL a on x@1  no_panic\nFAIL ab on x@1  no_panic\nPASS c\n\nFAIL no_panic  in a\n";
        assert_eq!(unexplained(output, "# a comment\nab  the reason\n"), ["a"]);
    }

    #[test]
    fn empty_lines_and_comments_excuse_no_failure() {
        let signatures = ["read_safety: stale", "read_safety: stale_lease #"];
        let report = json!({ "failures": signatures.map(|signature| json!({ "signature": signature })) });
        assert_eq!(new_kinds(&report, "#\n\nread_safety: stale\n").unwrap(), ["read_safety: stale_lease #"]);
        assert!(new_kinds(&json!({}), "").is_err());
    }
}
