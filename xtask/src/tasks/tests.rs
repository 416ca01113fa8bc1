//! The README's test command, and then the slow tier. At night, both tiers run on the release build, with
//! the bulk tests at their full size.

use crate::builds;
use crate::job::Job;
use crate::options::Size;
use crate::tasks::longest_tests::PartHashes;
use crate::tools;
use anyhow::Result;
use std::process::Command;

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
        let skipped = parts.skip_options(job);
        let run_slow_tests = |packages: &str| {
            job.run(
                strict_cargo(job, &format!("test --locked {packages} --tests -- --ignored")).args(&skipped),
            )
        };
        run_slow_tests(&unoptimised(job)?)?;
        builds::slow_tier(job)?;
        run_slow_tests(&builds::selecting(job, builds::OPTIMISED_TESTS))?;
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

/// Returns Cargo's options for the packages whose slow tests run in the programs of the quick tier.
fn unoptimised(job: &Job) -> Result<String> {
    let mut packages = builds::default_members(job)?;
    packages.retain(|package| !builds::OPTIMISED_TESTS.contains(&package.as_str()));
    Ok(format!("-p {}", packages.join(" -p ")))
}

/// Returns a Cargo command whose tests are [strict](STRICT).
pub(super) fn strict_cargo(job: &Job, arguments: &str) -> Command {
    let mut command = job.command("cargo", arguments);
    command.env(STRICT, "1");
    command
}

#[cfg(test)]
mod unit_tests {
    use super::*;
    use crate::options::Options;

    #[test]
    fn the_slow_tests_of_each_default_member_run_in_one_profile() {
        let options = Options::default();
        let job = Job::new(&options, Size::Gate, false, false).unwrap();
        let unoptimised = unoptimised(&job).unwrap();
        let mut selected = Vec::from_iter(unoptimised.split(' ').filter(|word| *word != "-p"));
        selected.extend(builds::OPTIMISED_TESTS);
        selected.sort_unstable();

        let mut members = builds::default_members(&job).unwrap();
        members.sort_unstable();
        assert_eq!(selected, members);
        assert!(selected.contains(&"sim-core") && !selected.contains(&"xtask"), "{selected:?}");
    }
}
