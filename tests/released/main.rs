//! What worked with earlier versions must keep working. `second/` to `seventh/` have what those versions added.
//! The rest is of the first (commit 499fc97, `sim_version` 7):
//!
//! - `api/`: every public item, checked by the compiler.
//! - `examples/`: the programs of its documentation.
//! - `commands.txt`: every subcommand with every option, with exit codes; `output.json` has templates of their JSON output.
//! - `files/`: files that it read and wrote. `every_record.ndjson` has lines of many traces, one for each kind of record.
//!
//! A failure here means that programs, scripts or files of users break: fix the product, not the test.

#[macro_use]
mod api;
#[cfg(feature = "mutations")]
mod commands;
mod examples;
#[cfg(all(target_os = "linux", target_arch = "x86_64", feature = "mutations"))]
mod fifth;
mod files;
mod fourth;
mod program;
mod second;
#[cfg(all(target_os = "linux", target_arch = "x86_64", feature = "mutations"))]
mod seventh;
#[cfg(all(target_os = "linux", target_arch = "x86_64", feature = "mutations"))]
mod sixth;
mod third;
