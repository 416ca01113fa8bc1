//! Finds the functions of a server for `--cover-profile`, or says why it cannot.

use super::mounts::{Located, shown};
use seaworthy_kernel::Library;
use seaworthy_linux::coverage::FunctionCoverage;
use std::sync::Arc;

/// The programs that only run the code of a server, without the numbers of their versions.
const INTERPRETERS: [&str; 23] = [
    "ash",
    "bash",
    "beam.smp",
    "bun",
    "busybox",
    "dash",
    "deno",
    "dotnet",
    "env",
    "java",
    "ksh",
    "ld-linux-x86-64.so",
    "lua",
    "luajit",
    "node",
    "nodejs",
    "perl",
    "php",
    "pypy",
    "python",
    "ruby",
    "sh",
    "zsh",
];

const SCRIPT: &str = "--cover-profile cannot see the functions of a script\nif it starts a compiled server, \
                      name that server as the `program`";

/// Returns the functions of a program, or else the cause and the remedy.
pub(super) fn of(program: &Located, library: &Library) -> Result<Arc<FunctionCoverage>, String> {
    let real = program.real.as_ref().ok_or(SCRIPT)?;
    let unreadable = |error| format!("{} cannot be read: {error}", shown(real));
    let canonical = real.canonicalize().map_err(unreadable)?;
    let image = library.image(real).map_err(unreadable)?;
    let binary = image.binary.as_ref().or(Err(SCRIPT))?;

    let name = canonical.file_name().unwrap_or_default().to_string_lossy();
    let name = name.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '.');
    // A server may well be called `node`. Node.js exports the interface for its add-ons.
    let has_addons = || binary.has_symbol("napi_module_register");
    if INTERPRETERS.contains(&name) && (name != "node" || has_addons()) {
        return Err(format!(
            "--cover-profile would see the functions of `{name}`, not those of the code that it runs\nit \
             needs a `program` that is compiled from Go, Rust, C or C++"
        ));
    }

    let functions = binary.functions();
    if functions.all.is_empty() {
        let why = if binary.is_stripped() { "has no symbols" } else { "names no function of its own" };
        return Err(format!(
            "--cover-profile needs the functions of this program, and it {why}\nbuild it with debug \
             information, and do not strip it; a program in Go only needs Go 1.18 or later"
        ));
    }
    Ok(Arc::new(FunctionCoverage::new(canonical, functions)))
}
