//! The README's test command, and then the slow tier. At night, both tiers run on the release build, with
//! the bulk tests at their full size.

use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::tasks::longest_tests::PartHashes;
use crate::tools;
use anyhow::Result;
use std::process::Command;

/// The command of the slow tier, as CONTRIBUTING.md has it.
const SLOW_TIER: &str = "gate --tests -- --ignored";

/// The variable with which a test fails if it would skip the native engine, or if its C has a warning.
pub(super) const STRICT: &str = "SEAWORTHY_STRICT_TESTS";

pub(crate) fn run(job: &Job) -> Result<()> {
    // Tests skip themselves without these.
    tools::program(job, "python3")?;
    tools::program(job, "bash")?;
    if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        tools::program(job, "gdb")?;
        tools::program(job, "tshark")?;
    } else {
        job.skip("the native engine needs Linux on x86-64");
    }

    if job.size == Size::Gate {
        let parts = PartHashes::of_this_tree(job);
        job.run(&mut strict_cargo(job, &builds::readme_command("test")?))?;
        builds::slow_tier(job)?;
        job.run(strict_cargo(job, SLOW_TIER).args(parts.skip_options(job)))?;
        return parts.record_pass();
    }

    // A second run is long, so the first should show all failures.
    let mut command = strict_cargo(job, "test --release --no-fail-fast -- --include-ignored");
    command.env("SEAWORTHY_FULL_TESTS", "1");
    if job.size == Size::Full {
        command
            .env("SEAWORTHY_KILLS", "100")
            .env("SEAWORTHY_KILL_SEED", "2")
            .env("SEAWORTHY_EXPORTED_RUNS", "10000");
    }
    job.run(&mut command).map(drop)
}

/// Returns a Cargo command whose tests are [strict](STRICT).
pub(super) fn strict_cargo(job: &Job, arguments: &str) -> Command {
    let mut command = job.command("cargo", arguments);
    command.env(STRICT, "1");
    command
}

#[cfg(test)]
mod unit_tests {
    #[test]
    fn the_gate_runs_the_documented_command_of_the_slow_tier() {
        let guide = crate::job::read("CONTRIBUTING.md").unwrap();
        assert!(guide.contains(&format!("\ncargo {} ", super::SLOW_TIER)));
    }
}
