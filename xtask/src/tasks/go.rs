//! Checks `seaworthy-go`, and the Go code that runs in it. Its tests run the examples in Go.

use crate::builds;
use crate::job::{Job, output, root};
use crate::options::Size;
use crate::tools;
use anyhow::{Result, ensure};
use std::ffi::OsStr;
use std::path::Path;

/// The Go modules.
const MODULES: [&str; 4] = ["go", "examples/hashicorp", "examples/httpstore", "examples/threaded"];

/// The modules that take minutes to download and compile. The gate checks only their format.
const LARGE_MODULES: [&str; 2] = ["examples/etcd-server", "examples/nats-server"];

pub(crate) fn run(job: &Job) -> Result<()> {
    let go = tools::go(job)?;
    let directories = format!("{} {} engines/go templates", MODULES.join(" "), LARGE_MODULES.join(" "));
    let unformatted = output(&mut job.command(go.with_file_name("gofmt"), &format!("-l {directories}")))?;
    ensure!(unformatted.is_empty(), "run `gofmt -w {directories}`");
    // Only in a workspace do the examples find our module, and our module hashicorp/raft.
    let in_workspace = |arguments: &str| {
        let mut command = job.command(&go, arguments);
        command.env("GOWORK", job.temporary("go.work")).env("CGO_ENABLED", "0");
        command
    };
    output(in_workspace("work init").args(MODULES.map(|module| root().join(module))))?;
    let mut vet = in_workspace("vet -tags seaworthy,seaworthy_linux");
    vet.args(MODULES.map(|module| format!("./{module}/...")));
    job.run(vet.env("GOOS", "linux").env("GOARCH", "arm64"))?;
    job.run(in_workspace("vet ./go/internal/host").env("GOOS", "wasip1").env("GOARCH", "wasm"))?;
    job.run(&mut in_workspace("vet -tags seaworthy templates/server/client.go"))?;
    job.run(in_workspace("vet -tags seaworthy_native ./go/client").env("GOOS", "linux"))?;
    if cfg!(target_os = "linux") {
        job.run(&mut in_workspace("test -trimpath -tags seaworthy_native ./go/client"))?;
    }
    if job.size >= Size::Night {
        for module in LARGE_MODULES {
            vet_alone(job, &go, module)?;
        }
    }

    let program = builds::seaworthy_go(job)?;
    let mut tests = job.command("cargo", &format!("test --locked {}", builds::selecting(job, builds::GO)));
    // It outlasts the temporary files of tests: compiled packages are named by their inputs.
    tests.env("SEAWORTHY_CACHE", builds::side_target("go-packages"));
    if job.size >= Size::Night {
        tests.env("SEAWORTHY_FULL_TESTS", "1");
    }
    job.run(tests.env("PATH", tools::path_with_go(job)?))?;
    if job.size >= Size::Night {
        try_on_example(job, &program, &tools::path_with(&tools::oldest_go(job)?)?)?;
    }
    Ok(())
}

/// Vets a module in a workspace with only ours, so that it keeps the versions of its dependencies.
fn vet_alone(job: &Job, go: &Path, module: &str) -> Result<()> {
    let workspace = job.temporary(&format!("{}.work", module.replace('/', "-")));
    let directories = ["go", module].map(|directory| root().join(directory));
    output(job.command(go, "work init").args(directories).env("GOWORK", &workspace))?;

    let mut vet = job.command(go, &format!("vet -tags seaworthy ./{module}/..."));
    job.run(vet.env("GOWORK", &workspace).env("CGO_ENABLED", "0")).map(drop)
}

/// Runs a scenario on the threaded Raft, with the first Go in `path` and an empty cache.
pub(crate) fn try_on_example(job: &Job, program: &Path, path: &OsStr) -> Result<()> {
    let mut command =
        job.command(program, "run example:leader_disconnect_reconnect_5 --seeds 0..3 --go examples/threaded");
    command.env("PATH", path).env_remove("GOROOT").env("SEAWORTHY_CACHE", job.temporary("cache"));
    job.run(&mut command).map(drop)
}
