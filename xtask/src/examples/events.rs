//! Records etcd's Raft and hashicorp/raft with the programs in `examples/events`, and checks their files.

use crate::builds;
use crate::job::{Job, files, output};
use crate::program::Program;
use crate::tools;
use anyhow::{Result, ensure};
use std::fs::read_to_string;

/// The bugs that both programs can put into their clusters, and the property that each violates.
const BUGS: [(&str, &str); 2] = [("skip-command", "state_machine_safety"), ("forget-vote", "durability")];

pub(crate) fn check(job: &Job) -> Result<()> {
    let go = tools::go(job)?;
    let unformatted = output(&mut job.command(go.with_file_name("gofmt"), "-l examples/events"))?;
    ensure!(unformatted.is_empty(), "run `gofmt -w examples/events`");
    for arguments in ["vet ./...", "build -o $TMP/etcd ./etcd", "build -o $TMP/hashicorp ./hashicorp"] {
        job.run(job.command(&go, &format!("-C examples/events {arguments}")).env("CGO_ENABLED", "0"))?;
    }

    let seaworthy = Program::new(job, &builds::seaworthy(job)?);
    let runs = job.size.pick([5, 200, 2_000]);
    for library in ["etcd", "hashicorp"] {
        for file in record(job, library, None, runs)? {
            let ran = seaworthy.passes(&format!("check-events {file}"))?;
            ran.check(ran.after("  leaders: ")?.contains("; "), "the leader never changes")?;
        }
        job.say(format!("{library}: {runs} runs pass"));

        for (bug, property) in BUGS {
            for file in record(job, library, Some(bug), job.size.pick([1, 20, 200]))? {
                seaworthy
                    .fails(&format!("check-events {file}"))?
                    .prints(&format!("{property} is violated"))?;
            }
            job.say(format!("{library}: {bug} violates {property}"));
        }
    }
    Ok(())
}

/// Records runs of a library, and returns the arguments for their files. Each run must change its members.
fn record(job: &Job, library: &str, bug: Option<&str>, runs: usize) -> Result<Vec<String>> {
    let directory = format!("{library}-{}", bug.unwrap_or("correct"));
    let bug = bug.map(|bug| format!("-bug {bug}")).unwrap_or_default();
    job.run(
        &mut job.command(job.temporary(library), &format!("-runs {runs} -output $TMP/{directory} {bug}")),
    )?;

    for file in files(job.temporary(&directory), ".ndjson")? {
        let has_last_node = |line: &str| line.contains(r#""event":"config""#) && line.contains(r#""n5"]"#);
        ensure!(read_to_string(&file)?.lines().any(has_last_node), "n5 never joins in {}", file.display());
    }
    Ok((0..runs).map(|run| format!("$TMP/{directory}/{run}.ndjson")).collect())
}
