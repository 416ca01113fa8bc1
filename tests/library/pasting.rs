//! Lets tests fail in real packages, and pastes their replay lines into a shell.
//!
//! The packages link the library that this program was built with, so they compile in seconds.

use crate::support::{assert_has, folder, line};
use seaworthy_failure::report::{Shell, Variables};
use std::fs::read_to_string;
use std::path::{Path, PathBuf};
use std::process::Command;

const WORKSPACE: &str = r#"
[workspace]
members = ["jobs", "the-raft"]
default-members = ["the-raft"]
resolver = "3"

[profile.quick]
inherits = "dev"
"#;

const RAFT: &str = r#"
[package]
name = "the-raft"
edition = "2024"

[features]
bug = []
"#;

const JOBS: &str = r#"
[package]
name = "jobs"
version = "0.2.0"
edition = "2024"

[dev-dependencies]
my-raft = { package = "the-raft", path = "../the-raft" }

[features]
default = ["real"]
real = []
sim = []

[[test]]
name = "needs-sim"
required-features = ["sim"]
"#;

/// `IGNORE` stands for the attribute, which the repository allows only for slow tests.
const TESTS: &str = r#"
fn fail() {
    let mut cluster = seaworthy::testing::Cluster::builder().nodes(1).seed(7).start();
    cluster.wait_for_leader();
    assert!(std::env::var_os("FIXED").is_some(), "the bug");
}

#[test]
fn plain() { fail() }

#[cfg(feature = "sim")]
#[test]
fn behind_a_feature() { fail() }

#[cfg(not(feature = "real"))]
#[test]
fn without_defaults() { fail() }

#[cfg(simulated)]
#[test]
fn behind_a_cfg() { fail() }

#[test]
fn with_a_member() { if my_raft::HAS_BUG { fail() } }

#[test]
IGNORE
fn ignored() { fail() }

mod r#inner {
    #[test]
    fn r#match() { super::fail() }
}

#[test]
fn second_cluster() {
    use seaworthy::testing::Cluster;
    Cluster::builder().invariant("calm", |_| true).start().wait_for_leader();
    Cluster::builder().invariant("calm", |view| view.leader().is_none()).start().wait_for_leader();
}

#[test]
fn on_a_thread() { std::thread::spawn(fail).join().unwrap() }

#[test]
fn on_a_named_thread() {
    std::thread::Builder::new().name("worker".into()).spawn(fail).unwrap().join().unwrap()
}
"#;

/// A workspace in the directory `work space` of a folder.
struct Checkout {
    folder: PathBuf,
}

impl Checkout {
    fn new(name: &str) -> Self {
        let folder = folder(name);
        let tests = TESTS.replace("IGNORE", &format!("#[{}]", "ignore"));
        let files = [
            ("Cargo.toml", WORKSPACE),
            ("the-raft/Cargo.toml", RAFT),
            ("the-raft/src/lib.rs", r#"pub const HAS_BUG: bool = cfg!(feature = "bug");"#),
            ("jobs/Cargo.toml", JOBS),
            ("jobs/src/lib.rs", &format!("#![cfg(test)]{tests}")),
            ("jobs/tests/first.rs", &tests),
            ("jobs/tests/needs-sim.rs", &tests),
        ];
        for (name, text) in files {
            write(&folder.join(ROOT).join(name), text);
        }

        // Only the tests use the library, but each call of the compiler may see it.
        let library = library();
        let compiler = folder.join("compiler");
        let script = format!(
            "#!/bin/sh\nexec \"$@\" --extern 'seaworthy={}' -L 'dependency={}'\n",
            library.display(),
            library.parent().unwrap().display()
        );
        std::fs::write(&compiler, script).unwrap();
        std::fs::set_permissions(compiler, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
        Self { folder }
    }

    /// Runs a line in a directory of the folder. Returns its exit code and both outputs.
    fn paste(&self, directory: &str, line: &str) -> (i32, String) {
        let output = Command::new("sh")
            .args(["-c", &format!("exec 2>&1\n{line}")])
            .current_dir(self.folder.join(directory))
            .env("RUSTC_WORKSPACE_WRAPPER", self.folder.join("compiler"))
            .env("CARGO_TARGET_DIR", self.folder.join("target"))
            .envs([("RUST_BACKTRACE", "0"), ("CARGO_PROFILE_DEV_DEBUG", "false")])
            .env_remove("NEXTEST")
            .output()
            .unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    }

    /// Runs a command with a failing test, and returns its replay line.
    #[track_caller]
    fn replay_line(&self, directory: &str, command: &str) -> String {
        line(&self.paste(directory, command).1, "replay: ").to_string()
    }

    /// Asserts that the line of a failing test has these options, and repeats the failure. Returns it.
    #[track_caller]
    fn assert_replays(&self, directory: &str, command: &str, options: &str) -> String {
        let replay = self.replay_line(directory, command);
        assert_has(&replay, &[&format!("cargo test {options} | ")]);

        let (code, printed) = self.paste(directory, &replay);
        assert_eq!(code, 101, "{printed}");
        assert_has(&printed, &["running 1 test", "the bug", "seed 0x7"]);
        assert_eq!(line(&printed, "replay: "), replay);
        replay
    }
}

fn write(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}

/// Returns the library that this program uses. Its fingerprint has the stamp of the library.
fn library() -> PathBuf {
    let program = std::env::current_exe().unwrap();
    let hash = |path: &Path| path.to_str().unwrap().rsplit_once('-').unwrap().1.to_string();
    let units = program.parent().unwrap().with_file_name(".fingerprint");

    let own = units.join(format!("seaworthy-{}/test-integration-test-library.json", hash(&program)));
    let own: serde_json::Value = serde_json::from_str(&read_to_string(own).unwrap()).unwrap();
    let used = own["deps"].as_array().unwrap().iter().find(|used| used[1] == "seaworthy").unwrap();
    let stamp = format!("{:016x}", used[3].as_u64().unwrap().swap_bytes());

    let mut units = units.read_dir().unwrap().map(|unit| unit.unwrap().path());
    let unit = units.find(|unit| read_to_string(unit.join("lib-seaworthy")).is_ok_and(|text| text == stamp));
    program.with_file_name(format!("libseaworthy-{}.rlib", hash(&unit.unwrap())))
}

const ROOT: &str = "work space";
const PACKAGE: &str = "work space/jobs";

#[test]
#[ignore = "slow"]
fn the_line_builds_the_same_program() {
    let checkout = Checkout::new("programs");
    let cases = [
        ("--test first --features sim behind_a_feature", "--test first --features sim behind_a_feature"),
        ("--test needs-sim --all-features plain", "--test needs-sim --features sim plain"),
        (
            "--test first --no-default-features without_",
            "--test first --no-default-features without_defaults",
        ),
        ("--profile quick plain", "--lib --profile quick plain"),
    ];
    for (given, printed) in cases {
        checkout.assert_replays(
            PACKAGE,
            &format!("cargo test {given}"),
            &format!("-p jobs {printed} -- --exact"),
        );
    }

    checkout.assert_replays(
        ROOT,
        "cargo test --workspace --all-features --test first with_a_member",
        "--manifest-path jobs/Cargo.toml -p jobs --test first --features sim,my-raft/bug \
         with_a_member -- --exact",
    );
    checkout.assert_replays(
        PACKAGE,
        "RUSTFLAGS='--cfg simulated' cargo test --test first behind_a_cfg",
        "-p jobs --test first behind_a_cfg -- --exact",
    );
}

#[test]
#[ignore = "slow"]
fn the_line_works_in_the_folder_of_the_first_command() {
    let checkout = Checkout::new("folders");
    let cases = [
        (ROOT, "-p jobs", ""),
        (
            ".",
            "-p jobs --manifest-path 'work space/Cargo.toml'",
            "--manifest-path 'work space/jobs/Cargo.toml' ",
        ),
        ("work space/the-raft/src", "-p jobs", "--manifest-path ../../jobs/Cargo.toml "),
        ("work space/jobs/tests", "", ""),
    ];
    for (directory, given, path) in cases {
        let printed = format!("{path}-p jobs --test first plain -- --exact");
        checkout.assert_replays(directory, &format!("cargo test {given} --test first plain"), &printed);
    }
}

#[test]
#[ignore = "slow"]
fn the_line_works_for_a_package_that_depends_on_an_earlier_version_of_itself() {
    let checkout = Checkout::new("versions");
    let earlier = "[dev-dependencies]\nearlier = { package = 'jobs', path = '../../earlier' }";
    write(&checkout.folder.join(PACKAGE).join("Cargo.toml"), &JOBS.replace("[dev-dependencies]", earlier));
    write(
        &checkout.folder.join("earlier/Cargo.toml"),
        "[package]\nname = 'jobs'\nversion = '0.1.0'\n[workspace]",
    );
    write(&checkout.folder.join("earlier/src/lib.rs"), "");

    let printed = "-p jobs@0.2.0 --test first --features real plain -- --exact";
    checkout.assert_replays(PACKAGE, "cargo test --test first plain", printed);
}

#[test]
#[ignore = "slow"]
fn the_flags_in_a_line_for_windows_work_with_those_of_the_project() {
    let checkout = Checkout::new("flags");
    let mut variables = Variables::default();
    variables.append("RUSTFLAGS", "--cfg simulated");
    let command = variables.cargo("test", Shell::Windows) + " --test first behind_a_cfg";

    for table in ["build", "target.'cfg(unix)'", &format!("target.{}", host())] {
        let settings = format!("[{table}]\nrustflags = ['--cfg', 'other']");
        write(&checkout.folder.join(ROOT).join(".cargo/config.toml"), &settings);
        assert_has(&checkout.paste(PACKAGE, &command).1, &["running 1 test", "the bug"]);
    }
}

fn host() -> String {
    let output = Command::new("rustc").args(["--print", "host-tuple"]).output().unwrap();
    String::from_utf8(output.stdout).unwrap().trim().to_string()
}

#[test]
#[ignore = "slow"]
fn the_line_runs_the_same_test() {
    let checkout = Checkout::new("tests");
    let cases = [
        ("-- --ignored", "ignored -- --exact --include-ignored"),
        ("inner", "'inner::r#match' -- --exact"),
        ("on_a_thread", "-- on_a_thread"),
        ("on_a -- --skip on_a_thread", "-- --skip=on_a_thread on_a"),
        ("on_a_named_thread -- --exact", "on_a_named_thread -- --exact"),
    ];
    for (given, printed) in cases {
        let printed = format!("-p jobs --test first {printed}");
        checkout.assert_replays(PACKAGE, &format!("cargo test --test first {given}"), &printed);
    }

    let (_, printed) = checkout.paste(PACKAGE, "SEAWORTHY_SEED=0x2a cargo test -p jobs --test first plain");
    assert_has(&printed, &["seed 0x2a", "replay: SEAWORTHY_SEED=0x2a "]);

    let replay =
        checkout.replay_line(PACKAGE, "NEXTEST=1 cargo test --test first ignored -- --exact --ignored");
    let options = "-p jobs --test first --run-ignored=all --no-tests=fail --no-capture";
    let (variables, command) = replay.split_once(" cargo ").unwrap();
    assert_eq!(variables.strip_prefix("SEAWORTHY_SEED=0x7 SEAWORTHY_DIGEST=").map(str::len), Some(16));
    assert_eq!(command, format!("nextest run {options} -E 'test(=ignored)'"));
}

#[test]
#[ignore = "slow"]
fn the_lines_that_explain_and_debug_work_through_cargo_also_after_nextest() {
    let checkout = Checkout::new("tools");
    for (test, finding) in [("plain", "the bug"), ("second_cluster", "\"calm\" is false")] {
        let (_, failed) = checkout.paste(ROOT, &format!("NEXTEST=1 cargo test -p jobs --test first {test}"));
        for (label, part) in [("explain: ", "   1. "), ("debug: ", "(debug) goto end")] {
            let (code, printed) = checkout.paste(ROOT, &format!("echo goto end | {}", line(&failed, label)));
            assert_eq!(code, 0, "{printed}");
            assert_has(&printed, &[finding, part]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_line_succeeds_only_if_its_test_has_passed() {
    let checkout = Checkout::new("fixed");
    let replay = checkout.replay_line(PACKAGE, "cargo test --test first --features sim behind");
    let (code, printed) = checkout.paste(PACKAGE, &format!("FIXED=1 {replay}"));
    assert_eq!(code, 0, "{printed}");
    assert!(!printed.contains("NOT PASSED"), "{printed}");

    for (old, new) in [("behind_a_feature", "renamed"), ("--features sim", ""), ("first", "moved")] {
        let (code, printed) = checkout.paste(PACKAGE, &format!("FIXED=1 {}", replay.replace(old, new)));
        assert_eq!(code, 101, "{printed}");
        assert!(printed.ends_with("NOT PASSED\n"), "{printed}");
    }
}
