//! The commands of each case, and their times.

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Instant;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// A search that spends no time on the failures that it finds, apart from confirming them.
const SEARCH: &str = "fuzz --no-shrink --no-capsule --no-harm";

const BUGS: [&str; 5] = [
    "applied_index_apart",
    "log_purged_too_far",
    "read_without_barrier",
    "install_not_atomic",
    "vote_without_sync",
];

/// How a command has ended.
struct Cost {
    millis: i64,
    has_found_failure: bool,
}

/// Measures one case with the old and the new build, and prints a line for each of its commands.
pub(crate) fn measure(name: &str, builds: &[PathBuf; 2]) -> io::Result<()> {
    match (name, name.split_once(':')) {
        ("steady", _) => {
            compare(name, builds, "etcd", "run ../../../benches/servers/steady.json --seeds 1..4")
        }
        ("bugs", _) => bugs(builds),
        ("call", _) => call(&builds[1]),
        ("jobs", _) => jobs(&builds[1]),
        (_, Some((example, runs))) => {
            compare(name, builds, example, &format!("{SEARCH} --seed 1 --runs {runs} --max-fail 99"))
        }
        _ => Err(io::Error::other(format!("there is no case `{name}`"))),
    }
}

fn start(build: &Path, example: &str, arguments: &str) -> io::Result<Child> {
    let mut command = Command::new(build);
    command.current_dir(format!("{ROOT}/examples/native/{example}")).args(arguments.split(' '));
    command.stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

/// Returns the processor time of all children that we have waited for, and of theirs.
fn children_millis() -> io::Result<i64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_milliseconds())
}

fn finish(mut child: Child) -> io::Result<Cost> {
    let before = children_millis()?;
    let status = child.wait()?;
    if !matches!(status.code(), Some(0 | 1)) {
        return Err(io::Error::other(format!("`seaworthy` has no result ({status}); is the server there?")));
    }
    Ok(Cost { millis: children_millis()? - before, has_found_failure: !status.success() })
}

/// Returns a quotient with two decimals.
fn ratio(dividend: i64, divisor: i64) -> String {
    let hundredths = 100 * dividend / divisor.max(1);
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

fn compare(name: &str, builds: &[PathBuf; 2], example: &str, arguments: &str) -> io::Result<()> {
    let [old, new] = builds.each_ref().map(|build| start(build, example, &format!("{arguments} --jobs 1")));
    let [old, new] = [finish(old?), finish(new?)];
    let [old, new] = [old?, new?];

    let [before, after] = [&old, &new].map(|cost| {
        let verdict = if cost.has_found_failure { "a failure" } else { "no failure" };
        format!("{:>7} s, {verdict:<10}", ratio(cost.millis, 1_000))
    });
    println!("{name:<28} old {before}   new {after}   ratio {}", ratio(old.millis, new.millis));
    Ok(())
}

fn bugs(builds: &[PathBuf; 2]) -> io::Result<()> {
    for bug in BUGS {
        for seed in [1, 2] {
            let arguments = format!("{SEARCH} --seed {seed} --time 5min --max-fail 1 --mutation {bug}");
            compare(&format!("{bug}, seed {seed}"), builds, "openraft", &arguments)?;
        }
    }
    Ok(())
}

fn call(build: &Path) -> io::Result<()> {
    let directory = tempfile::tempdir()?;
    let guest = directory.path().join("calls");
    let source = format!("{ROOT}/benches/servers/calls.c");
    if !Command::new("cc").args(["-O1", "-pthread", &source, "-o"]).arg(&guest).status()?.success() {
        return Err(io::Error::other("cc cannot compile calls.c"));
    }

    for threads in ["0", "500"] {
        let mut command = Command::new(build);
        let cost = finish(command.args(["exec", "--"]).arg(&guest).args([threads, "1000000"]).spawn()?)?;
        println!("{:<28} {} µs", format!("call, {threads} idle threads"), ratio(cost.millis, 1_000));
    }
    Ok(())
}

fn jobs(build: &Path) -> io::Result<()> {
    let mut millis = [0; 2];
    for (jobs, took) in (1..).zip(&mut millis) {
        let begin = Instant::now();
        finish(start(build, "etcd", &format!("{SEARCH} --seed 1 --runs 48 --max-fail 99 --jobs {jobs}"))?)?;
        *took = begin.elapsed().as_millis().try_into().map_err(io::Error::other)?;
    }

    let [one, two] = millis.map(|millis| ratio(millis, 1_000));
    println!("{:<28} one {one} s   two {two} s   ratio {}", "jobs", ratio(millis[0], millis[1]));
    Ok(())
}
