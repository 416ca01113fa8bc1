//! Links the program for Windows with MinGW, and runs it under Wine.

use super::{DIGEST_TESTS, cargo_for, pass_by_name, setting, toolchain};
use crate::builds;
use crate::job::{Job, output, write};
use crate::tools;
use anyhow::Result;
use std::path::Path;

const TARGET: &str = "x86_64-pc-windows-gnu";

const PASTING_TEST: &str = "shells::a_replay_line_works_in_each_shell_of_this_system";

/// A library that Rust needs for random numbers, and that Wine 8 lacks. It forwards to an older function.
const RANDOM_LIBRARY: &str = "LIBRARY bcryptprimitives\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n";

pub(crate) fn run(job: &Job) -> Result<()> {
    let wine = tools::program(job, "wine")?;
    let compiler = tools::program(job, "x86_64-w64-mingw32-gcc")?;
    let libraries = builds::side_target("wine");
    write_libraries(job, &compiler, &libraries)?;

    let mut tests = cargo_for(job, TARGET, "test -p seaworthy --test it")?;
    tests.env("CARGO_ENCODED_RUSTFLAGS", format!("-L{}", libraries.display()));
    tests.env(setting(TARGET, "RUNNER"), wine);
    tests.env("WINEPREFIX", job.temporary("prefix")).env("WINEPATH", &libraries).env("WINEDEBUG", "-all");
    // Without this, Wine offers to download its .NET and its browser.
    tests.env("WINEDLLOVERRIDES", "mscoree,mshtml=").env("LC_ALL", "C.UTF-8");
    pass_by_name(job, &mut tests, &[&DIGEST_TESTS[..], &[PASTING_TEST]].concat())
}

/// Writes the files that neither Cargo's build of the standard library nor Wine provides.
fn write_libraries(job: &Job, compiler: &Path, directory: &Path) -> Result<()> {
    write(directory.join("random.def"), RANDOM_LIBRARY)?;
    output(job.command(compiler, "-shared random.def -o bcryptprimitives.dll").current_dir(directory))?;

    let toolchain = toolchain(job)?;
    for name in ["rsbegin", "rsend"] {
        let source = toolchain.join(format!("../lib/rustlib/src/rust/library/rtstartup/{name}.rs"));
        let mut rustc = job.command(toolchain.join("rustc"), &format!("--target {TARGET} --emit obj"));
        output(rustc.arg(source).env("RUSTC_BOOTSTRAP", "1").current_dir(directory))?;
    }
    Ok(())
}
