//! Adapts the sentence of a violation for reports.

use super::{Property, Violation, migrate};

impl Violation {
    /// Returns [`Self::what`] for people: without the steps that the scenario did not write, and without the
    /// processes of a history, whose numbers are not those of clients.
    #[must_use]
    pub fn details(&self) -> String {
        self.details_with_clients(|_| None)
    }

    /// Does the same, but names the client that `client_of` returns for a process of the history.
    #[must_use]
    pub fn details_with_clients(&self, client_of: impl Fn(u64) -> Option<u16>) -> String {
        if self.property != Property::Linearizability {
            let path = self.step_path().unwrap_or_default();
            return match path.strip_prefix("drill ") {
                Some(drill) => format!("in the service check `{drill}`, {}", self.what_without_step()),
                None if path == "end" => self.what_without_step().to_string(),
                None => migrate::with_subject(self.node, &self.what),
            };
        }

        let named = |line: &str| {
            // The columns of an operation are two spaces apart. The first has a label and the process.
            let (first, rest) = line.strip_prefix("  ")?.split_once("  ")?;
            let (_, process) = first.split_once(' ')?;
            let client = client_of(process.parse().ok()?).map(|client| format!("client {client}  "));
            Some(format!("  {}{}", client.unwrap_or_default(), rest.trim_start()))
        };
        let lines = self.what.lines().map(|line| named(line).unwrap_or_else(|| line.to_string()));
        lines.collect::<Vec<_>>().join("\n")
    }
}
