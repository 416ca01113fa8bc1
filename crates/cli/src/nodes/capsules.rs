//! Finds the node of a capsule. If only a Rust test has it, says how that test opens the capsule.

use super::Nodes;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Capsule, RustTest};
use seaworthy_failure::report::{Shell, Tool, Variables, argument, quoted};
use seaworthy_failure::words::shown;
use std::path::Path;

impl Nodes<'_> {
    /// Checks that the node of a capsule is the right one, and starts it if needed.
    pub(crate) fn check_capsule(&self, path: &Path, capsule: &Capsule) -> Result<(), Failure> {
        let label = capsule.scenario.implementation.as_deref();
        self.check_recorded(path, label)?;
        let started = self.check_started(path, label);

        let lacks_node = label
            .is_some_and(|label| seaworthy_node::find(label).is_none() && self.project.node(label).is_none());
        if let Some(test) = &capsule.test
            && (lacks_node || !capsule.scenario.test_code.is_empty())
        {
            return Err(Failure::new(Exit::BadInput, advice(path, test)).about(path));
        }

        started?;
        self.check_variant(path, label)
    }
}

/// Returns the error about a capsule of a test, with the commands that work.
fn advice(path: &Path, test: &RustTest) -> String {
    let arguments = match test.arguments() {
        Some(words) => Vec::from_iter(words.iter().map(|word| quoted(word))).join(" "),
        None => "NAME".to_string(),
    };
    let file = argument(&std::path::absolute(path).unwrap_or_else(|_| path.to_path_buf()));
    let command = |variable: &str| {
        let mut variables = Variables::default();
        variables.append(variable, &file);
        if let Some(seed) = test.seed() {
            variables.append("SEAWORTHY_SEED", seed);
        }
        format!("{} {arguments}", variables.cargo("test", Shell::LOCAL))
    };

    let mut lines = vec![
        format!("{}: this capsule needs the code of the Rust test that wrote it", shown(path)),
        "  to check a fix, give it to `check_folder`; to look at the failure, run this in the test's package:"
            .to_string(),
    ];
    lines.extend(Tool::ALL.iter().map(|tool| tool.line(&command(tool.variable()))));
    lines.join("\n")
}
