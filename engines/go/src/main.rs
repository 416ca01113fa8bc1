//! The program. Its code is in the Go engine.

use std::process::ExitCode;

fn main() -> ExitCode {
    seaworthy_go::main()
}
