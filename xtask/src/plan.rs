//! The table of tasks, and which of them `check`, `ci` and `nightly` run.

use crate::examples;
use crate::job::Job;
use crate::options::{Options, Size};
use crate::tasks::{
    book, campaign, dist, go, install, lints, native, one_build, package, pages, playground, scenarios,
};
use crate::tasks::{changed, first_build, mutants, scorecard, search, slurm, systems, templates, tests};
use anyhow::{Context, Result};

/// When a task runs.
#[derive(Clone, Copy, PartialEq)]
enum When {
    /// Only in the check before a commit.
    Commit,
    Gate,
    /// In the gate, and larger at night.
    Both,
    Night,
    ByName,
}

/// How a task shares the processors.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Priority {
    Low,
    /// It has timeouts, so the others yield to it.
    High,
    /// It measures wall time, so it runs after all others.
    Alone,
}

pub(crate) struct Task {
    pub(crate) name: &'static str,
    when: When,
    pub(crate) priority: Priority,
    /// Whether it runs programs on the native engine.
    pub(crate) has_native_runs: bool,
    pub(crate) run: fn(&Job) -> Result<()>,
    about: &'static str,
}

const fn task(name: &'static str, when: When, run: fn(&Job) -> Result<()>, about: &'static str) -> Task {
    Task { name, when, priority: Priority::Low, has_native_runs: false, run, about }
}

impl Task {
    const fn with(self, priority: Priority) -> Self {
        Self { priority, ..self }
    }

    const fn with_native_runs(self) -> Self {
        Self { has_native_runs: true, ..self }
    }
}

/// The tasks in the order in which they start. Those that need no build of the program come early, and run
/// while it is built.
static TASKS: &[Task] = &[
    task("tests", When::Both, tests::run, "the README's test command, and the slow tier")
        .with(Priority::High)
        .with_native_runs(),
    task("changed", When::Commit, changed::run, "the tests of what differs from the last commit")
        .with(Priority::High)
        .with_native_runs(),
    task("format", When::Gate, lints::format, "rustfmt"),
    task("go", When::Both, go::run, "seaworthy-go, with its example Rafts and servers"),
    task("wasm", When::Both, pages::wasm, "the wasm module gives the native digests"),
    task("clippy", When::Gate, lints::clippy, "clippy on all packages and targets"),
    task("rustdoc", When::Gate, lints::rustdoc, "the API documentation has no warnings"),
    task("xtask", When::Gate, lints::xtask, "the tests of these tasks"),
    task("scripts", When::Gate, lints::scripts, "ruff, mypy, ESLint and tsc"),
    task("book", When::Gate, book::run, "write the manual to target/book, and check its links"),
    task("pages", When::Both, pages::browser, "HTML reports and playground in browsers").with(Priority::High),
    task("openraft", When::Both, examples::openraft::check, "the example with openraft"),
    task("etcd", When::Both, examples::etcd::check, "the Go module, and the example with etcd's Raft"),
    task("events", When::Both, examples::events::check, "event files of etcd's Raft and hashicorp/raft"),
    task("python", When::Both, examples::python::check, "the example in Python"),
    task("pysyncobj", When::Both, examples::pysyncobj::check, "the example with PySyncObj"),
    task("raft-rs", When::Both, examples::raft_rs::check, "the example with TiKV's raft crate"),
    task("noraft", When::Both, examples::noraft::check, "the example with the noraft crate"),
    task("small-raft", When::Both, examples::small_raft::check, "the example of docs/your-raft.md"),
    task(
        "small-tokio-raft",
        When::Both,
        examples::small_tokio_raft::check,
        "the same on tokio, and its crate",
    ),
    task("designs", When::Both, examples::designs::check, "no legal design of a Raft is accused"),
    task("library", When::Both, native::library, "the test of `init --library`, and Maelstrom's nodes")
        .with_native_runs(),
    task("example-tests", When::Gate, examples::tests, "the Rust tests of the examples"),
    task("one-build", When::Gate, one_build::run, "the README's three jobs work, and share one build"),
    task("native", When::Night, native::servers, "eleven unchanged servers give equal digests anywhere")
        .with_native_runs(),
    task("findings", When::Night, native::findings, "each command of docs/findings.md shows its bug")
        .with_native_runs(),
    task("openraft-store", When::Night, native::openraft_store, "that example's lints, tests and bugs")
        .with_native_runs(),
    task("for-openraft", When::Night, native::for_openraft, "the crate that tests stores on openraft")
        .with_native_runs(),
    task("rust-client", When::Night, native::rust_client, "what `init --server` writes in Rust")
        .with_native_runs(),
    task("stores", When::Night, native::stores, "SQLite, RocksDB and redb keep what they commit")
        .with_native_runs(),
    task("go-tests", When::Night, native::go_tests, "Go's own tests pass in `exec` as they do on Linux")
        .with_native_runs(),
    task("search", When::Night, search::run, "every injected bug is found, shrunk and replayed"),
    task("campaign", When::Night, campaign::correct_node, "the correct node passes a long campaign"),
    task("scenarios", When::Night, scenarios::many_seeds, "the example scenarios pass with many seeds"),
    task("determinism", When::Night, scenarios::determinism, "builds and thread counts give equal digests"),
    task("install", When::Night, install::run, "the commands of docs/install.md"),
    task(
        "package",
        When::Night,
        package::run,
        "the package of `init` builds from `cargo package` and from git",
    ),
    task(
        "oldest-rust",
        When::Night,
        lints::oldest_rust,
        "the default members compile with their `rust-version`",
    ),
    task("cross", When::Night, systems::cross, "the code compiles for macOS, Windows, ARM and musl"),
    task("arm", When::Night, systems::arm, "the committed digests hold on ARM, under qemu"),
    task("wine", When::Night, systems::wine, "the committed digests hold on Windows, under Wine"),
    task("minimal-root", When::Night, systems::minimal_root, "the quick tests pass in a minimal Debian 13")
        .with(Priority::High),
    task("features", When::Night, lints::features, "clippy without the default features"),
    task("fuzz-targets", When::Night, lints::fuzz_targets, "tests/fuzz compiles"),
    task("peers", When::Night, lints::peers, "the tests and lints of benches/peers"),
    task("large-results", When::Night, campaign::large_results, "`merge` reads more than 1 GiB"),
    task("deny", When::Night, lints::deny, "cargo-deny: licenses, sources, advisories"),
    task("workflows", When::Night, lints::workflows, "actionlint"),
    task("dist", When::Night, dist::run, "write the release archive for this machine to target/dist"),
    task("slurm", When::Night, slurm::run, "docs/ci.md on a private Slurm").with(Priority::Alone),
    task("page-speed", When::Night, pages::speed, "a long HTML report is fast").with(Priority::Alone),
    task("first-build", When::Night, first_build::run, "the cost of the README's commands from cold")
        .with(Priority::Alone),
    task("templates", When::Night, templates::run, "the Rust packages that `init` writes, and their speed")
        .with(Priority::Alone),
    task("picture", When::ByName, pages::picture, "write docs/report.png, which the README shows"),
    task("playground", When::ByName, playground::run, "write playground.html"),
    task("scorecard", When::ByName, scorecard::run, "measure the scorecards of the manual again"),
    task("figures", When::ByName, examples::figures::run, "measure the results of the examples again"),
    task(
        "known-scenarios",
        When::ByName,
        native::known_scenarios,
        "each scenario of `known-bugs` shows its bug",
    )
    .with_native_runs(),
    task("known-bugs", When::ByName, native::known_bugs, "how soon the search finds published bugs")
        .with_native_runs(),
    task("mutants", When::ByName, mutants::run, "which mutants of a Raft library the search misses"),
];

/// The tasks of the check before a commit. Each runs if the path of a changed file begins or ends with one of
/// its texts, or always if it has none.
const BEFORE_COMMIT: &[(&str, &[&str])] = &[
    ("changed", &[]),
    ("format", &[]),
    ("clippy", &[]),
    ("scripts", &[".py", ".js", ".mjs"]),
    ("book", &["docs/"]),
    ("xtask", &["xtask/", ".ci/", "CONTRIBUTING.md", "docs/findings.md"]),
    ("go", &["engines/go/", ".go"]),
    ("pages", &["crates/view/src/page/", "crates/playground/", "tests/browser/"]),
    ("small-tokio-raft", &["crates/tokio/", "templates/tokio/", "examples/small-tokio-raft/"]),
    ("library", &["crates/library/", "templates/library/", "examples/library/", "examples/maelstrom/"]),
    (
        "example-tests",
        &["examples/noraft/", "examples/openraft/", "examples/raft-rs/", "examples/small-raft/"],
    ),
];

/// Returns the tasks that must pass before these files are committed. An example has the task of its name.
fn before_commit(files: &[String]) -> Vec<&'static Task> {
    let is_changed = |text: &str| files.iter().any(|file| file.starts_with(text) || file.ends_with(text));
    let is_due = |task: &&Task| match BEFORE_COMMIT.iter().find(|(name, _)| *name == task.name) {
        Some((_, texts)) => texts.is_empty() || texts.iter().any(|text| is_changed(text)),
        None => task.when == When::Both && is_changed(&format!("examples/{}/", task.name)),
    };
    TASKS.iter().filter(is_due).collect()
}

/// The tasks of one command. They have one size, so that they share their builds.
pub(crate) struct Plan {
    pub(crate) tasks: Vec<&'static Task>,
    pub(crate) size: Size,
    /// Whether the tasks that have passed on this tree are left out.
    pub(crate) resumes: bool,
}

pub(crate) fn select(options: &Options) -> Result<Plan> {
    let all = |only| TASKS.iter().filter(move |task| task.when == only || task.when == When::Both);
    let mut tasks: Vec<&Task> = Vec::new();
    for name in &options.tasks {
        match name.as_str() {
            "check" => tasks.extend(before_commit(&changed::files()?)),
            "ci" => tasks.extend(all(When::Gate)),
            "nightly" => tasks.extend(all(When::Night)),
            _ => {
                let task = TASKS.iter().find(|task| task.name == name);
                tasks.push(task.with_context(|| format!("there is no task `{name}`"))?);
            }
        }
    }
    let tasks: Vec<_> =
        TASKS.iter().filter(|task| tasks.iter().any(|named| named.name == task.name)).collect();
    let needs_release = tasks.iter().any(|task| matches!(task.when, When::Night | When::ByName));
    let smallest = if needs_release { Size::Night } else { Size::Gate };
    let resumes = options.tasks == ["nightly"] && !options.again;
    Ok(Plan { tasks, size: options.size.unwrap_or(smallest), resumes })
}

/// Returns the list of tasks for the help.
pub(crate) fn list() -> String {
    let mut text = String::from("Tasks:\n");
    text +=
        "  check                     before a commit: the format, the lints, and the tests of the changes\n";
    text += "  ci                        what every change needs\n";
    text += "  nightly                   the long checks that have not passed on this tree\n\n";
    for task in TASKS {
        let when = match task.when {
            When::Commit => "check",
            When::Gate => "ci",
            When::Both => "both",
            When::Night => "nightly",
            When::ByName => "",
        };
        text += &format!("  {:<17}{when:<9}{}\n", task.name, task.about);
    }
    text
}

#[cfg(test)]
mod unit_tests {
    use super::*;

    fn plan(arguments: &[&str]) -> Result<(Vec<&'static str>, Size)> {
        let plan = select(&Options::parse(arguments)?)?;
        Ok((plan.tasks.iter().map(|task| task.name).collect(), plan.size))
    }

    #[test]
    fn the_gate_starts_with_the_tests_and_measures_no_wall_time() {
        let gate = select(&Options::parse(&["ci"]).unwrap()).unwrap();
        assert_eq!((gate.tasks[0].name, gate.size), ("tests", Size::Gate));
        assert!(gate.tasks.iter().all(|task| task.priority != Priority::Alone));
    }

    #[test]
    fn named_tasks_run_once_at_their_smallest_size() {
        assert_eq!(plan(&["etcd", "tests", "etcd"]).unwrap(), (vec!["tests", "etcd"], Size::Gate));
        assert_eq!(plan(&["etcd", "search"]).unwrap().1, Size::Night);
        assert_eq!(plan(&["nightly", "--size", "full"]).unwrap().1, Size::Full);
        assert!(plan(&["test"]).is_err());
    }

    #[test]
    fn the_check_before_a_commit_adds_the_tasks_of_the_changed_files() {
        let tasks = |file: &str| Vec::from_iter(before_commit(&[file.into()]).iter().map(|task| task.name));
        assert_eq!(tasks("crates/runner/src/run.rs"), ["changed", "format", "clippy"]);
        assert_eq!(tasks("examples/python/raft.py")[3..], ["scripts", "python"]);
        assert_eq!(tasks("examples/native/etcd/seaworthy.toml").len(), 3);
        assert!(BEFORE_COMMIT.iter().all(|(name, _)| TASKS.iter().any(|task| task.name == *name)));
    }

    #[test]
    fn only_the_nightly_command_resumes() {
        let resumes = |arguments: &[&str]| select(&Options::parse(arguments).unwrap()).unwrap().resumes;
        assert!(resumes(&["nightly", "--size", "full"]));
        assert!(!resumes(&["nightly", "--again"]));
        assert!(!resumes(&["search"]));
        assert!(!resumes(&["ci"]));
    }

    #[test]
    fn the_guide_for_contributors_names_every_task() {
        let guide = crate::job::read("CONTRIBUTING.md").unwrap();
        for task in TASKS {
            assert!(guide.contains(&format!("`{}`", task.name)), "{}", task.name);
        }
    }
}
