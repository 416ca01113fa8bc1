//! Runs the Slurm commands of docs/ci.md on a private cluster of two nodes, disturbs two tasks, and
//! compares the merged reports with those of one undisturbed process.
//!
//! This program starts again inside new namespaces. Their only network is a loopback device of their own, and
//! the kernel ends every daemon in them when their first process ends.

use crate::builds;
use crate::job::{Job, files, output, read, root, write};
use crate::program::same;
use crate::tools::{self, Missing};
use anyhow::{Context, Result, bail, ensure};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{env, fs};

/// The argument that runs [`inside`].
pub(crate) const INSIDE: &str = "slurm-inside-namespaces";

const NAMESPACES: &str = "--net --uts --pid --mount-proc --kill-child";

pub(crate) fn run(job: &Job) -> Result<()> {
    if output(job.command("unshare", NAMESPACES).arg("true")).is_err() {
        return Err(Missing("root and Linux namespaces".into()).into());
    }
    let find = || {
        ["slurmctld", "slurmd", "sbatch", "munged", "ip"]
            .map(tools::which)
            .iter()
            .all(Option::is_some)
            .then_some(())
    };
    tools::from_debian(job, "slurm-wlm munge iproute2", find)?;
    let directory = job.temporary("");
    fs::create_dir(directory.join("bin"))?;
    fs::create_dir(directory.join("state"))?;
    fs::copy(builds::sized(job)?, directory.join("bin/seaworthy"))?;
    fs::copy(root().join("docs/campaign.sbatch"), directory.join("campaign.sbatch"))?;
    let name = directory.to_string_lossy();
    write(
        directory.join("slurm.conf"),
        include_str!("slurm.conf").replace("$PWD", name.trim_end_matches('/')),
    )?;

    let mut path = tools::path_with(&directory.join("bin"))?;
    path.push(":/usr/sbin");
    // A shell is the first process, because it reaps the daemons' orphans.
    let mut command = job.command("unshare", NAMESPACES);
    command.args(["bash", "-c", r#""$@"; exit $?"#, "bash"]).arg(env::current_exe()?);
    // A third of the runs must take a few seconds.
    command.args([INSIDE, job.size.pick(["6000", "30000", "30000"])]).current_dir(&directory);
    // The variables of a real Slurm must not reach this one.
    command.env_clear().env("PATH", path).env("SLURM_CONF", directory.join("slurm.conf"));
    let result = job.run(&mut command);
    if result.is_err() {
        for log in files(&directory, ".log")? {
            job.run(job.command("tail", "-v -n 15").arg(log))?;
        }
    }
    result.map(drop)
}

fn shell(line: &str) -> Result<String> {
    Ok(output(Command::new("bash").args(["-ec", line]))?.trim().to_string())
}

/// Returns the text of a file in the cluster's directory, or nothing if it is not there yet.
fn text(file: &str) -> String {
    fs::read_to_string(file).unwrap_or_default()
}

fn wait_until(what: &str, holds: impl Fn() -> bool) -> Result<()> {
    let deadline = Instant::now() + Duration::from_secs(180);
    while !holds() {
        if Instant::now() > deadline {
            bail!("timed out waiting until {what}\n{}", shell("squeue --states=all")?);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Ok(())
}

fn wait_for_all_jobs() -> Result<()> {
    wait_until("the queue is empty", || shell("squeue --noheader").is_ok_and(|queue| queue.is_empty()))
}

fn expect(job: &str, field: &str) -> Result<()> {
    let state = shell(&format!("scontrol --oneliner show job {job}"))?;
    ensure!(state.contains(&format!(" {field} ")), "job {job} lacks {field}: {state}");
    Ok(())
}

/// Returns the id of the process in the private cluster that has this argument.
fn process_with_argument(argument: &str) -> Result<String> {
    for entry in fs::read_dir("/proc")? {
        let id = entry?.file_name().to_string_lossy().into_owned();
        if text(&format!("/proc/{id}/cmdline")).split('\0').any(|word| word == argument) {
            return Ok(id);
        }
    }
    bail!("no process has the argument {argument}")
}

fn start_cluster() -> Result<()> {
    // Slurm resolves names with AI_ADDRCONFIG, which needs an address other than 127.0.0.1.
    shell("hostname localhost; ip link set lo up; ip address add 127.0.0.2/8 dev lo")?;
    shell("mungekey --create --keyfile=munge.key")?;
    // --force accepts a socket in a directory that only its owner can enter.
    let files = ["key-file=$PWD/munge.key", "socket=$PWD/munge.socket", "pid-file=$PWD/munge.pid"];
    let more = ["seed-file=$PWD/munge.seed", "log-file=$PWD/munge.log"];
    let munged = format!("munged --force --{} --{}", files.join(" --"), more.join(" --"));
    for daemon in [&munged, "slurmctld", "slurmd -N node1", "slurmd -N node2"] {
        shell(&format!("{daemon} >>daemons.log 2>&1"))?;
    }
    wait_until("both nodes are idle", || {
        shell("sinfo --noheader --states=idle --format=%D").is_ok_and(|idle| idle == "2")
    })
}

/// Submits the jobs of the page with three shards. Returns the ids of the three tasks and of the job that
/// merges.
fn submit(runs: &str) -> Result<([String; 3], String)> {
    let page = read("docs/ci.md")?;
    let (_, rest) = page.split_once("\narray=").context("docs/ci.md submits no array")?;
    let commands = rest.split("```").next().unwrap_or(rest).replace("0-15", "0-2").replace("10000000", runs);
    let printed = shell(&format!("array={commands}echo \"$array\""))?;
    let array = printed.lines().last().unwrap_or_default();
    Ok((
        [0, 1, 2].map(|index| format!("{array}_{index}")),
        shell("squeue --noheader --name=merge --format=%i")?,
    ))
}

pub(crate) fn inside(runs: &str) -> Result<()> {
    // The next step changes the host's name and network, which must be private.
    ensure!(
        shell("ip -oneline link show up")?.is_empty(),
        "this is not a new network namespace: run `slurm`"
    );
    start_cluster()?;
    let (tasks, merge) = submit(runs)?;
    let log = |task: &str| text(&format!("seaworthy-{task}.log"));
    let wait_for_chunk = |shard: u32| {
        wait_until("a chunk is done", || text(&format!("campaign-7/{shard}.ndjson")).contains("\"tally\""))
    };

    wait_for_chunk(0)?;
    shell(&format!("kill -KILL {}", process_with_argument("campaign-7/0.ndjson")?))?;
    wait_for_chunk(1)?;
    shell(&format!("scontrol requeue {}", tasks[1]))?;
    wait_for_all_jobs()?;
    expect(&tasks[0], "ExitCode=137:0")?;
    expect(&merge, "ExitCode=6:0")?;
    ensure!(
        text("report.xml").contains("<error message=\"missing runs"),
        "the report does not show the killed task"
    );
    ensure!(
        log(&tasks[1]).lines().any(|line| line.starts_with("INTERRUPTED")),
        "task 1 did not stop cleanly"
    );
    println!("task 0 was killed, and task 1 was requeued");

    for job in [&tasks[0], &merge] {
        shell(&format!("scontrol requeue {job}"))?;
        wait_for_all_jobs()?;
    }
    for job in tasks.iter().chain([&merge]) {
        expect(job, "JobState=COMPLETED")?;
    }
    for task in &tasks[..2] {
        ensure!(log(task).contains("resuming after"), "task {task} did not resume");
    }
    for node in ["node1", "node2"] {
        ensure!(text(&format!("{node}.log")).contains("Launching batch job"), "{node} ran no task");
    }

    let (tasks, merge) = submit(runs)?;
    wait_for_all_jobs()?;
    for job in tasks.iter().chain([&merge]) {
        expect(job, "JobState=COMPLETED")?;
    }
    println!("the finished tasks succeed when they are submitted again");
    shell("scontrol shutdown")?;

    let undisturbed = shell(&format!(
        "seaworthy --quiet fuzz --seed 7 --runs {runs} --junit undisturbed.xml --format json"
    ))?;
    same(&shell("seaworthy --quiet merge campaign-7/*.ndjson --format json")?, &undisturbed)?;
    same(&text("report.xml"), &text("undisturbed.xml"))?;
    println!("the reports are those of an undisturbed campaign");
    Ok(())
}
