//! The checks that several examples share.

use crate::job::files;
use crate::options::Size;
use crate::program::{Program, array, number};
use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

impl Program<'_> {
    /// Checks the adapter, and runs example scenarios. At least `passes_min` pass, and only those fail that
    /// the project file accepts. None is skipped for the empty entry of a new leader, or for an injected bug.
    /// Returns how many pass, are known to fail, and are skipped.
    pub(super) fn scenarios(&self, paths: &str, seeds: u64, passes_min: usize) -> Result<[usize; 3]> {
        self.job.say(format!("check-node: {} steps pass", self.passes("check-node")?.lines("PASS ").count()));
        let ran = self.passes(&format!("run {paths} --seeds 0..{seeds}"))?;
        let [passed, known, skipped] = ["PASS ", "KNOWN ", "SKIP "].map(|word| ran.lines(word).count());
        ran.check(passed >= passes_min, &format!("{passed} scenarios pass, expected at least {passes_min}"))?;
        let is_our_fault =
            |line: &&str| line.contains(" always appends ") || line.contains(" exists only in the built-in ");
        let unfit: Vec<&str> = ran.lines("SKIP ").filter(is_our_fault).collect();
        ran.check(unfit.is_empty(), &format!("these scenarios should fit any Raft: {unfit:?}"))?;
        let counts = format!("{passed} pass, {known} are known to fail, {skipped} do not apply");
        self.job.say(format!("example scenarios, {seeds} seeds: {counts}"));
        Ok([passed, known, skipped])
    }

    /// Runs a campaign, and returns its report. The project file must accept every failure.
    pub(super) fn campaign(&self, runs: u64) -> Result<Value> {
        let ran = self.run(&format!("fuzz --seed 1 --runs {runs} --no-capsule --format json"))?;
        let report = ran.json()?;
        let new = &report["failures"][0]["new_signatures"];
        let why = &report["failures"][0]["not_accepted"];
        let replay = &report["runs"][0]["replay"];
        ensure!(ran.code == Some(0), "the campaign has a new failure: {new} {why}\nreplay: {replay}");
        ran.check(number(&report, "runs_done")? == runs, &format!("the campaign did not make {runs} runs"))?;

        let is_narrow = |entry: &Value| entry["has_evidence"] == true && !entry["rate"].is_null();
        ran.check(
            array(&report, "accepted")?.iter().all(is_narrow),
            "an entry lacks its evidence or its rate",
        )?;
        self.job.say(format!("{runs} random runs: {} fail in accepted ways", report["accepted_runs"]));
        Ok(report)
    }

    /// Checks that the search finds each `tamper_` bug that fits the node, of which there are `count`. The
    /// project file is in force. The gate tries only one.
    pub(super) fn finds_tamperings(&self, runs: u64, count: usize) -> Result<()> {
        let listed = self.passes("mutations")?;
        let mut bugs: Vec<&str> =
            listed.lines("  tamper_").filter_map(|line| line.split_whitespace().next()).collect();
        listed.check(bugs.len() == count, &format!("{} bugs fit the node, expected {count}", bugs.len()))?;
        if self.job.size == Size::Gate {
            bugs = vec!["tamper_ack_before_write"];
        }
        bugs.iter().try_for_each(|bug| self.find(runs, bug))
    }

    /// Checks that the search finds an injected bug, in a run that passes without it.
    pub(super) fn find(&self, runs: u64, bug: &str) -> Result<()> {
        // The first failure of a campaign may be in a run that has another one without the bug.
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
        bail!("the runs that fail with {bug} fail without it too")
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
