//! Counts how the calls of a run's clients have ended.

use crate::task::Job;
use seaworthy_node::ClientOperation;
use seaworthy_text::escaped;
use std::collections::BTreeMap;

/// How often an operation must fail, without one success, to get a caveat of its own.
const FAILURES_MIN: u64 = 10;

/// How the calls of one operation have ended.
#[derive(Clone, Debug, Default)]
struct Tally {
    has_succeeded: bool,
    failures: u64,
    last_error: String,
}

/// The calls of the scenario's clients, by the name of their operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tallies(BTreeMap<String, Tally>);

impl Tallies {
    pub(crate) fn count(&mut self, job: &Job, error: Option<&str>) {
        let tally = self.0.entry(job.name().into()).or_default();
        match error {
            Some(error) => {
                tally.failures += 1;
                tally.last_error = last_error(error);
            }
            None => tally.has_succeeded = true,
        }
    }

    /// Returns whether a call of this operation has ended.
    pub(crate) fn has(&self, operation: ClientOperation) -> bool {
        self.0.contains_key(operation.name())
    }

    /// Describes the operations that have never succeeded.
    pub(crate) fn caveats(&self) -> Vec<String> {
        let has_success = self.0.values().any(|tally| tally.has_succeeded);
        let mut caveats = Vec::new();
        for (name, Tally { has_succeeded, failures, last_error }) in &self.0 {
            if !has_success || (!has_succeeded && *failures >= FAILURES_MIN) {
                caveats.push(format!("no call of the client's `{name}` succeeded{last_error}"));
            }
        }
        caveats
    }
}

/// Returns the end of a caveat.
pub(crate) fn last_error(error: &str) -> String {
    if error.is_empty() { String::new() } else { format!("; the last error: {}", escaped(error)) }
}
