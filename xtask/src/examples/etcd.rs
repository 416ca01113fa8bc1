//! Builds and checks `examples/etcd`.

use super::REFERENCE;
use crate::builds;
use crate::job::{Job, output};
use crate::options::Size;
use crate::program::Program;
use crate::tools;
use anyhow::{Result, ensure};
use std::path::Path;

/// Where Debian keeps the sources of Go libraries.
const GOPATH: &str = "/usr/share/gocode";

pub(crate) fn check(job: &Job) -> Result<()> {
    let go = tools::program(job, "go", "golang-go")?;
    let sources = Path::new(GOPATH).join("src/go.etcd.io/etcd/raft");
    tools::debian(job, "golang-etcd-server-dev", || sources.is_dir().then_some(()))?;
    ensure!(
        output(&mut job.command("gofmt", "-l examples/etcd"))?.is_empty(),
        "run `gofmt -w examples/etcd`"
    );
    for arguments in ["vet ./examples/etcd", "build -o $TMP/etcd ./examples/etcd"] {
        job.run(job.command(&go, arguments).env("GO111MODULE", "off").env("GOPATH", GOPATH))?;
    }

    let program = Program::new(job, &builds::sized(job)?.program);
    let node = |options: &str| {
        program.with_node_command(&format!("'{}' {options}", job.temporary("etcd").display()))
    };
    let guarded = node("");
    guarded.passes(&format!("run {REFERENCE} --seeds 0..{}", job.size.pick([3, 20, 200])))?;
    let some =
        "scenarios/clock scenarios/eliben scenarios/end scenarios/kv scenarios/mutations scenarios/tour";
    match job.size {
        Size::Gate => guarded.scenarios("etcd", "scenarios/eliben", 1, 15)?,
        Size::Night => guarded.scenarios("etcd", some, 1, 55)?,
        Size::Full => guarded.scenarios("etcd", "scenarios", 3, 160)?,
    };
    guarded.repeats(&format!("fuzz --seed 2 --runs {}", job.size.pick([3, 10, 10])))?;
    let known = (job.size == Size::Full).then_some("examples/etcd/fuzz-failures.txt");
    guarded.campaign(job.size.pick([10, 60, 5_000]), known)?;
    guarded.finds(
        500,
        &["tamper_ack_before_write", "tamper_vote_not_persisted", "tamper_stale_vote_accepted"],
    )?;

    // The guards prevent all findings but three: two need leases, and one has no guard.
    let findings = node("--unguarded").shows_findings("etcd")?;
    ensure!(guarded.prevented_findings("etcd")? == findings - 3, "a guard does not prevent its finding");
    Ok(())
}
