//! Checks that the runs of real servers depend only on their seeds.
//!
//! Each server runs `examples/native/faults.json` twice without a network. The second run has another user,
//! another number of threads, and its own copies of Seaworthy, the server and the client. Both reports must
//! be equal. They include a digest of all runs. ovsdb-server must also pass the scenarios for its hooks.

use super::packages::{self, Package, SERVERS};
use super::{assignment, check_each, copy_examples, is_supported, rate, selected};
use crate::builds;
use crate::job::{Job, output, read};
use crate::program::{CommandOutput, Program, array, number, same};
use crate::tasks::lints;
use crate::tools::Missing;
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Instant;

/// The commands that start a program without a network, for root and for other users.
const NAMESPACES: [&str; 2] = ["unshare --net", "unshare --map-current-user --net"];

/// Changes to the user that owns no files.
const OTHER_USER: &str = "setpriv --reuid 65534 --regid 65534 --clear-groups";

/// The scenarios of ovsdb-server that run its hooks, which `faults.json` leaves out.
const OVSDB_SCENARIOS: [&str; 2] = ["administration", "replace_member"];

/// The circumstances of one of the two runs.
struct Site {
    /// Holds Seaworthy, and copies of the examples and the servers.
    root: PathBuf,
    /// The commands that choose the network and the user.
    launcher: String,
    jobs: u32,
}

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let namespace = NAMESPACES.into_iter().find(|namespace| succeeds(job, &format!("{namespace} true")));
    let namespace = namespace.ok_or_else(|| Missing("a network namespace".into()))?;
    let names = selected(job, &SERVERS)?;
    let mut packages = BTreeMap::new();
    for name in &names {
        packages.insert(*name, packages::get(job, name)?);
    }
    if names.contains(&"hiqlite") {
        lints::deny_warnings(job, packages::cargo_for_hiqlite(job, "clippy"))?;
    }

    let first = Site::new(job, "first", namespace, 1)?;
    let mut second = Site::new(job, "second/elsewhere", namespace, 2)?;
    if succeeds(job, &format!("{namespace} {OTHER_USER} test -x $TMP/second/elsewhere/seaworthy")) {
        second.launcher = format!("{namespace} {OTHER_USER}");
    } else {
        job.skip("another user needs root, and a temporary directory that all can read");
    }
    if !read("/proc/cpuinfo")?.contains("cpuid_fault") {
        job.skip("this processor cannot trap cpuid, so it is patched for all seeds");
    }

    let sites = [first, second];
    check_each(job, &names, |name| check(job, &sites, name, &packages[name]))
}

fn succeeds(job: &Job, command: &str) -> bool {
    output(&mut job.command("env", command)).is_ok()
}

impl Site {
    fn new(job: &Job, directory: &str, launcher: &str, jobs: u32) -> Result<Self> {
        let root = job.temporary(directory);
        copy_examples(job, &root)?;
        fs::copy(builds::seaworthy(job)?, root.join("seaworthy"))?;
        Ok(Self { root, launcher: launcher.to_string(), jobs })
    }

    /// Returns Seaworthy in the directory of a server's example, with these variables.
    fn program<'a>(&self, job: &'a Job, server: &str, variables: Vec<OsString>) -> Program<'a> {
        let mut launcher: Vec<OsString> = self.launcher.split(' ').map(OsString::from).collect();
        let directory = self.root.join("examples/native").join(server);
        launcher.extend(["env".into(), assignment("--chdir", directory), assignment("HOME", &self.root)]);
        launcher.extend(variables);
        Program::new(job, &self.root.join("seaworthy")).through(launcher)
    }
}

/// Returns the seeds with `cpuid` trapped, and those with it patched. They do not overlap, because a
/// processor that cannot trap it would do the same work twice.
fn seeds(job: &Job, server: &str) -> [Range<u64>; 2] {
    let is_slow = matches!(server, "kafka" | "vault" | "seaweedfs");
    let trapped = job.size.pick(if is_slow { [2, 2, 10] } else { [2, 4, 50] });
    let trapped = job.options.seeds.unwrap_or(trapped);
    let patched = job.size.pick(if is_slow { [1, 1, 10] } else { [1, 2, 10] }).min(trapped);
    [0..trapped, trapped..trapped + patched]
}

fn check(job: &Job, sites: &[Site; 2], server: &str, package: &Package) -> Result<()> {
    let variables = [package.copy_to(job, &sites[0].root)?, package.copy_to(job, &sites[1].root)?];
    let [trapped, patched] = seeds(job, server);

    for (seeds, trap) in [(trapped, "SEAWORTHY_TRAP_CPUID=1"), (patched, "SEAWORTHY_TRAP_CPUID=0")] {
        let count = seeds.end - seeds.start;
        let mut outputs = Vec::new();
        let mut rates = Vec::new();
        for (site, variable) in sites.iter().zip(&variables) {
            let program = site.program(job, server, variable.iter().cloned().chain([trap.into()]).collect());
            let start = Instant::now();
            outputs.push(
                program.run(&format!(
                    "run ../faults.json --seeds {seeds:?} --format json --jobs {}",
                    site.jobs
                ))?,
            );
            rates.push(format!("{} with --jobs {}", rate(count, start.elapsed()), site.jobs));
        }

        let title = format!("seeds {seeds:?}, {trap}");
        let digest = compare(&outputs[0], &outputs[1], count).with_context(|| title.clone())?;
        job.say(format!("{server}: {title}: twice the digest {digest}; {}", rates.join(", ")));
    }

    if server == "ovsdb" {
        let program = sites[0].program(job, server, Vec::from_iter(variables[0].clone()));
        for scenario in OVSDB_SCENARIOS {
            program.passes(&format!("run scenarios/{scenario}.json"))?;
            job.say(format!("{server}: {scenario} passes"));
        }
    }
    Ok(())
}

/// Checks that two reports are equal, and that all their runs pass or are accepted. Returns the digest.
fn compare(first: &CommandOutput, second: &CommandOutput, runs: u64) -> Result<String> {
    let report = first.json()?;
    same(&comparable(&report), &comparable(&second.json()?))?;

    let (sums, failures) = array(&report, "runs")?.split_last().context("the scenario did not run")?;
    let passed = number(sums, "as_expected")? + sums["accepted_runs"].as_u64().unwrap_or(0);
    let replays: Vec<&str> =
        failures.iter().map(|failure| &failure["replay"]).filter_map(Value::as_str).collect();
    ensure!(
        passed == runs && first.code == Some(0),
        "the reports are equal, but {passed} of {runs} runs pass: {}\n{}",
        sums["broken"],
        replays.join("\n")
    );
    Ok(sums["digest"].as_str().context("the report has no digest")?.to_string())
}

/// Returns a line for each value, so that an error names the first one that differs. Leaves out the commands
/// that replay a failure, which have the path of Seaworthy.
fn comparable(report: &Value) -> String {
    let text = format!("{report:#}");
    Vec::from_iter(text.lines().filter(|line| !line.contains("/seaworthy "))).join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn report(passed: u64, digest: Option<&str>) -> CommandOutput {
        let stdout = json!({ "runs": [{ "as_expected": passed, "digest": digest }] }).to_string();
        CommandOutput { command: String::new(), code: Some(0), stdout, stderr: String::new() }
    }

    #[test]
    fn reports_must_have_the_same_digest_and_all_their_runs() {
        assert_eq!(compare(&report(2, Some("a")), &report(2, Some("a")), 2).unwrap(), "a");
        assert!(compare(&report(2, Some("a")), &report(2, Some("b")), 2).is_err());
        assert!(compare(&report(1, Some("a")), &report(1, Some("a")), 2).is_err());
        assert!(compare(&report(2, None), &report(2, None), 2).is_err());
    }

    #[test]
    fn a_failure_is_not_reported_as_a_difference() {
        let failed = |program: &str| {
            let runs =
                json!([{ "replay": format!("{program} replay 1") }, { "as_expected": 1, "digest": "a" }]);
            CommandOutput { stdout: json!({ "runs": runs }).to_string(), ..report(1, None) }
        };
        let error = compare(&failed("/one/seaworthy"), &failed("/other/seaworthy"), 2).unwrap_err();
        assert!(error.to_string().contains("1 of 2 runs pass"), "{error}");
    }
}
