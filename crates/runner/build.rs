//! Tells the crate whether it is optimised, which no `cfg` does.

#![expect(clippy::disallowed_methods, reason = "Cargo talks to a build script through the environment")]

use std::env::{self, VarError};

/// Returns the level of optimisation that a flag of the compiler sets.
fn level_in(flag: &str) -> Option<&str> {
    if flag == "-O" { Some("3") } else { flag.split_once("opt-level=").map(|(_, level)| level) }
}

fn main() -> Result<(), VarError> {
    println!("cargo::rerun-if-changed=build.rs");

    // The user's flags follow those of the profile, and the last one counts.
    let of_profile = env::var("OPT_LEVEL")?;
    let flags = env::var("CARGO_ENCODED_RUSTFLAGS")?;
    if flags.rsplit('\x1f').find_map(level_in).unwrap_or(&of_profile) == "0" {
        println!("cargo::rustc-env=SEAWORTHY_UNOPTIMISED=1");
    }
    Ok(())
}
