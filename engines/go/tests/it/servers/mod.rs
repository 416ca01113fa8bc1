//! Tests of servers. Only `examples/httpstore` runs in the gate.

mod clients;
mod connecting;
mod httpstore;
mod large;
mod project;
mod reports;
mod search;

use crate::support::{CommandOutput, Package, go, program};

/// The directory of the example.
const HTTPSTORE: &str = "examples/httpstore";

/// Runs the program in that directory.
fn httpstore(arguments: &str) -> CommandOutput {
    go(HTTPSTORE, arguments)
}

/// Does the same, with a file that has this scenario as the last argument.
fn with_scenario(arguments: &str, scenario: &str) -> CommandOutput {
    let files = Package::new(&[("scenario.json", scenario)]);
    CommandOutput::of(program(HTTPSTORE, arguments).arg(files.path().join("scenario.json")))
}
