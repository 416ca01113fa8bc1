//! The program. Its commands are in the crate `seaworthy-cli`.

use std::process::ExitCode;

fn main() -> ExitCode {
    seaworthy::main([])
}
