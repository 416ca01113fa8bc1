//! The README's test command. It includes the digests of the example scenarios, and the programs and files of
//! released versions. At night, it runs the bulk tests on the release build.

use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::tools;
use anyhow::Result;

pub(crate) fn run(job: &Job) -> Result<()> {
    // Tests skip themselves without these.
    tools::program(job, "python3")?;
    tools::program(job, "bash")?;
    if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        tools::program(job, "gdb")?;
        tools::program(job, "tshark")?;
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
