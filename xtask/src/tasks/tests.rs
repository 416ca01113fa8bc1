//! The README's test command. It includes the digests of the example scenarios, and the programs and files of
//! released versions. At night, it runs the bulk tests on the release build.

use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::tools;
use anyhow::Result;

/// The Debian packages with libraries that nightly tasks install, as (file, package). Slurm is not among
/// them, because its task runs alone.
const PACKAGES_OF_THE_NIGHT: [(&str, &str); 9] = [
    ("/usr/bin/c++", "g++"),
    ("/usr/bin/ip", "iproute2"),
    ("/usr/bin/javac", "default-jdk-headless"),
    ("/usr/bin/man", "man-db"),
    ("/usr/bin/mvn", "maven"),
    ("/usr/bin/python3-config", "python3-dev"),
    ("/usr/include/rocksdb/c.h", "librocksdb-dev"),
    ("/usr/include/sqlite3.h", "libsqlite3-dev"),
    ("/usr/lib/x86_64-linux-gnu/libuv.so.1", "libuv1"),
];

pub(crate) fn run(job: &Job) -> Result<()> {
    // Tests skip themselves without these.
    tools::program(job, "python3", "python3")?;
    tools::program(job, "bash", "bash")?;
    if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        tools::program(job, "gdb", "gdb")?;
        tools::program(job, "tshark", "tshark")?;
    }
    if job.options.install {
        install_packages_of_other_tasks(job);
    }

    let mut command = job.command("cargo", &builds::readme_command("test")?);
    if job.size == Size::Gate {
        // Other tasks wait for this build, but not for the tests.
        builds::tests(job)?;
    } else {
        // A second run is long, so the first should show all failures.
        command.args(["--release", "--no-fail-fast"]).env("SEAWORTHY_FULL_TESTS", "1");
    }
    if job.size == Size::Full {
        command
            .env("SEAWORTHY_KILLS", "100")
            .env("SEAWORTHY_KILL_SEED", "2")
            .env("SEAWORTHY_EXPORTED_RUNS", "10000");
    }
    job.run(&mut command).map(drop)
}

/// Installs the Debian packages that other tasks would install during native runs. That changes
/// `/etc/ld.so.cache`, and a native run has no verdict if a file that it reads has changed.
fn install_packages_of_other_tasks(job: &Job) {
    // The task that needs a missing tool reports it.
    for (name, package) in [("protoc", "protobuf-compiler"), ("node", "nodejs"), ("npm", "npm")] {
        drop(tools::program(job, name, package));
    }
    drop(super::pages::chromium(job));

    if job.size >= Size::Night && cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        for (path, package) in PACKAGES_OF_THE_NIGHT {
            drop(tools::file(job, path, package));
        }
    }
}
