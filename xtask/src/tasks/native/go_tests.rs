//! Compares the native engine with Linux, through Go's own tests of the packages that make system calls.
//!
//! Each test runs in a process of its own, so that one that hangs or dies hides no other. It runs once
//! through `seaworthy exec`, and once on Linux, without privileges and with loopback as the only network.

use super::{assignment, is_supported, selected};
use crate::builds;
use crate::job::{Job, output};
use crate::tools::{self, Missing};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

const PACKAGES: [&str; 6] = ["os", "os/exec", "os/signal", "syscall", "net", "time"];

/// The share of the tests that pass on Linux that must also pass here.
const PERCENT_MIN: usize = 98;

/// The tests that connect a socket to an outside address, even with `-test.short`.
const LEFT_OUT: [&str; 4] =
    ["TestLongDNSNames", "TestResolverDialFunc", "TestSingleRequestLookup", "TestStrictErrorsLookupIP"];

/// The tests that pass on Linux but not here, each with its reason. `docs/native.md` names each reason.
const KNOWN: [(&str, &str); 9] = [
    ("net.TestMultiPathTCP", "Multipath TCP is unsupported"),
    ("os/exec.TestWaitid", "SIGSTOP is unsupported"),
    ("syscall.TestAmbientCapsUserns", "a system user is missing, and new namespaces are unsupported"),
    ("syscall.TestCloneNEWUSERAndRemap", "new namespaces are unsupported"),
    ("syscall.TestEmptyCredGroupsDisableSetgroups", "new namespaces are unsupported"),
    ("syscall.TestExecPtrace", "`ptrace` is unsupported"),
    ("syscall.TestPidFDWithUserNS", "new namespaces are unsupported"),
    ("syscall.TestSCMCredentials", "`SO_PASSCRED` is unsupported"),
    ("syscall.TestUnshareUidGidMapping", "new namespaces are unsupported"),
];

/// The seconds of wall time after which a test counts as hung.
const TIMEOUT: &str = "900";

/// The namespaces of a test on Linux. With its own process IDs, it leaves no process behind.
const NAMESPACES: &str = "--net --pid --mount-proc --kill-child";

/// The options of `unshare` and of `setpriv`, for root and for other users.
const USERS: [(&str, &str); 2] = [
    ("", "--reuid 65534 --regid 65534 --clear-groups"),
    ("--map-current-user --keep-caps", "--inh-caps=-all --ambient-caps=-all"),
];

/// The results of a test and of its subtests, by name. A test that has hung or died has none.
type Results = BTreeMap<String, Outcome>;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Passed,
    Skipped,
    Failed,
}

/// What both sides need to run a test.
struct Sides<'a> {
    job: &'a Job<'a>,
    seaworthy: PathBuf,
    /// The root of Go's sources. A test starts in the directory of its package.
    go_root: PathBuf,
    /// The path of `ip`, which is not on the `PATH` of all users.
    ip: PathBuf,
    user: (&'static str, &'static str),
}

/// The figures of a comparison. They count whole tests, not subtests.
#[derive(Debug, Default, PartialEq)]
struct Figures {
    passed_on_linux: usize,
    passed_on_both: usize,
    /// The differences that [`KNOWN`] lacks.
    unknown: Vec<String>,
}

pub(crate) fn run(job: &Job) -> Result<()> {
    if !is_supported(job) {
        return Ok(());
    }
    let go = tools::go(job)?;
    let sides = Sides::new(job, &go)?;

    let mut total = Figures::default();
    for package in selected(job, &PACKAGES)? {
        let figures = sides.compare(package, &compile(job, &go, package)?)?;
        job.say(format!("{package}: {}", figures.summary()));
        total.passed_on_linux += figures.passed_on_linux;
        total.passed_on_both += figures.passed_on_both;
        total.unknown.extend(figures.unknown);
    }

    job.say(format!("in all: {}", total.summary()));
    ensure!(total.unknown.is_empty(), "these tests differ from Linux: {}", total.unknown.join(", "));
    // The share holds for all packages together, not for each of them.
    ensure!(total.is_enough() || !job.options.only.is_empty(), "fewer than {PERCENT_MIN} % pass");
    Ok(())
}

/// Compiles the tests of a package, and returns the path of their program from the root of Go's sources.
fn compile(job: &Job, go: &Path, package: &str) -> Result<PathBuf> {
    let name = format!("{}.test", package.replace('/', "_"));
    let mut command = job.command(go, &format!("test -c -vet=off -o $TMP/go/{name} {package}"));
    output(command.env("CGO_ENABLED", "0"))?;
    Ok(name.into())
}

impl<'a> Sides<'a> {
    fn new(job: &'a Job<'a>, go: &Path) -> Result<Self> {
        // A copy, because the tests run as a user who may be unable to read the original.
        let original = PathBuf::from(output(&mut job.command(go, "env GOROOT"))?.trim());
        let go_root = job.temporary("go");
        std::fs::create_dir(&go_root)?;
        let mut copy = job.command("cp", "--recursive --dereference --parents");
        copy.args(["lib/time", "src/net", "src/os", "src/syscall", "src/testdata", "src/time"]);
        output(copy.arg(&go_root).current_dir(original))?;

        let ip = tools::program(job, "ip")?;
        let mut sides = Self { job, seaworthy: builds::seaworthy(job)?, go_root, ip, user: USERS[0] };
        for user in USERS {
            sides.user = user;
            if output(sides.on_linux("os").args(["test", "-r", "file.go"])).is_ok() {
                return Ok(sides);
            }
        }
        Err(Missing("Linux namespaces, and a temporary directory that all can read".into()).into())
    }

    /// Returns a command that runs its further arguments on Linux, in new namespaces.
    fn on_linux(&self, package: &str) -> Command {
        let (namespace, privileges) = self.user;
        let launcher = format!("--signal KILL {TIMEOUT} unshare {NAMESPACES} {namespace}");
        let mut command = self.job.command("timeout", &launcher);
        // The shell stays, because the first process of a namespace ignores signals.
        let script = format!(r#""$0" link set lo up && setpriv {privileges} "$@"; exit $?"#);
        command.args(["sh", "-c", &script]).arg(&self.ip);
        command.args(["env", "-i", "PATH=/usr/bin:/bin", "HOME=/", "TZ=UTC"]);
        command.arg(assignment("GOROOT", &self.go_root));
        command.current_dir(self.go_root.join("src").join(package));
        command
    }

    /// Returns a command that runs its further arguments on a simulated machine.
    fn simulated(&self, package: &str) -> Command {
        let mut command = self.job.command("timeout", &format!("--signal KILL {TIMEOUT}"));
        command.arg(&self.seaworthy).args(["exec", "--env", "GOROOT=/opt/go", "--folder"]).arg(&self.go_root);
        command.args(["--directory", &format!("/opt/go/src/{package}"), "--"]);
        command
    }

    fn compare(&self, package: &str, program: &Path) -> Result<Figures> {
        let real_program = self.go_root.join(program);
        let simulated_program = Path::new("/opt/go").join(program);
        let list = output(self.on_linux(package).arg(&real_program).arg("-test.list=^Test"))?;
        let mut figures = Figures::default();
        for test in list.lines().filter(|line| line.starts_with("Test") && !LEFT_OUT.contains(line)) {
            let (real, _) = run_test(self.on_linux(package), &real_program, test)?;
            let name = format!("{package}.{test}");
            match real.get(test) {
                Some(Outcome::Passed) => figures.passed_on_linux += 1,
                Some(Outcome::Skipped) => continue,
                Some(Outcome::Failed) | None => {
                    self.job.say(format!("{name} fails on Linux, so it does not count"));
                    continue;
                }
            }

            let (simulated, printed) = run_test(self.simulated(package), &simulated_program, test)?;
            let known = KNOWN.iter().find(|(known, _)| *known == name);
            match (difference(&real, &simulated), known) {
                (None, None) => figures.passed_on_both += 1,
                (None, Some(_)) => {
                    figures.passed_on_both += 1;
                    self.job.say(format!("{name} passes, although it is listed as a known difference"));
                }
                (Some(_), Some((_, reason))) => self.job.say(format!("{name} differs: {reason}")),
                (Some(difference), None) => {
                    self.job.say(format!("{name}: {difference}\n{}", last_lines(&printed)));
                    figures.unknown.push(name);
                }
            }
        }
        ensure!(figures.passed_on_linux > 0, "no test of {package} passes on Linux");
        Ok(figures)
    }
}

/// Runs one test, and returns its results and all that it has printed.
fn run_test(mut command: Command, program: &Path, test: &str) -> Result<(Results, String)> {
    // Go raises the soft limit for descriptors, and tests that only if it is below the hard one.
    command.args(["/bin/sh", "-c", r#"ulimit -S -n 1000; exec "$0" "$@""#]);
    command.arg(program).args(["-test.short", "-test.v", &format!("-test.run=^{test}$")]);
    let ran = command.output().with_context(|| format!("cannot start {test}"))?;
    let stdout = String::from_utf8_lossy(&ran.stdout);
    let mut results = parse(&stdout);
    // The program can still fail after its test, for example if that has leaked a socket.
    if !ran.status.success() && results.contains_key(test) {
        results.insert(test.to_string(), Outcome::Failed);
    }
    Ok((results, format!("{stdout}{}", String::from_utf8_lossy(&ran.stderr))))
}

/// Reads lines such as `--- PASS: TestStat (0.00s)`.
fn parse(printed: &str) -> Results {
    let mut results = Results::new();
    for line in printed.lines() {
        let (outcome, name) = match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["---", "PASS:", name, _] => (Outcome::Passed, name),
            ["---", "SKIP:", name, _] => (Outcome::Skipped, name),
            ["---", "FAIL:", name, _] => (Outcome::Failed, name),
            _ => continue,
        };
        results.insert(name.to_string(), outcome);
    }
    results
}

/// Describes the first test or subtest that passes only on Linux. A skip counts as a difference.
fn difference(real: &Results, simulated: &Results) -> Option<String> {
    let mut passed = real.iter().filter(|(_, outcome)| **outcome == Outcome::Passed);
    passed.find_map(|(name, _)| match simulated.get(name) {
        Some(Outcome::Passed) => None,
        Some(Outcome::Skipped) => Some(format!("{name} is skipped")),
        Some(Outcome::Failed) => Some(format!("{name} fails")),
        // The name of a subtest can have a port or a temporary path.
        None if name.contains('/') => None,
        None => Some(format!("{name} does not end")),
    })
}

/// Returns the end of a test's output, without the lines that only show its progress.
fn last_lines(printed: &str) -> String {
    let is_progress = |line: &str| line.starts_with("=== ") || line.contains("--- PASS: ");
    let lines: Vec<&str> = printed.lines().filter(|line| !is_progress(line)).collect();
    lines[lines.len().saturating_sub(20)..].join("\n")
}

impl Figures {
    fn is_enough(&self) -> bool {
        self.passed_on_both * 100 >= self.passed_on_linux * PERCENT_MIN
    }

    fn summary(&self) -> String {
        let percent = self.passed_on_both as f64 * 100.0 / self.passed_on_linux as f64;
        let Self { passed_on_linux, passed_on_both, .. } = self;
        format!("{passed_on_linux} tests pass on Linux, and {passed_on_both} of them here ({percent:.1} %)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_a_skip_and_a_missing_result_are_differences() {
        let real = parse("--- PASS: TestA (0.00s)\n    --- PASS: TestA/b (0.00s)\n--- SKIP: TestA/c (0s)");
        let against = |printed: &str| difference(&real, &parse(printed));
        assert_eq!(against("--- PASS: TestA (1.00s)\n    --- PASS: TestA/b (0.00s)"), None);
        assert_eq!(against("--- FAIL: TestA (0.00s)").unwrap(), "TestA fails");
        assert_eq!(against("--- PASS: TestA (0s)\n--- SKIP: TestA/b (0s)").unwrap(), "TestA/b is skipped");
        assert_eq!(against("=== RUN   TestA").unwrap(), "TestA does not end");
    }

    #[test]
    fn the_share_is_not_rounded_up() {
        let of_1000 = |passed_on_both| Figures { passed_on_linux: 1_000, passed_on_both, unknown: vec![] };
        assert!(of_1000(980).is_enough());
        assert!(!of_1000(979).is_enough());
    }
}
