//! Finds the node of a capsule. If only a Rust test has it, says how that test opens the capsule.

use super::{Nodes, server};
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Capsule, RustTest, stored_files};
use seaworthy_failure::report::{Shell, Tool, Variables, argument, quoted};
use seaworthy_failure::words::shown;
use seaworthy_record::text::escaped;
use seaworthy_runner::build::named_implementation;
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

        if !self.is_for_suite
            && let Some(advice) = stored_files_advice(path, &self.context.node_arguments())
            && let Some(Err(missing)) = label.map(named_implementation)
        {
            let mut failure = started.err().unwrap_or_else(|| Failure::file(path, missing));
            failure.message += &format!("\n{advice}");
            return Err(failure);
        }

        started?;
        #[cfg(feature = "servers")]
        self.check_variant(path, label)?;
        Ok(())
    }
}

/// Says how to run the files that were stored with a capsule, unless it has none or `arguments` do that.
pub(crate) fn stored_files_advice(capsule: &Path, arguments: &[String]) -> Option<String> {
    let option = server::use_files(&stored_files(capsule)?);
    let text = escaped(&Vec::from_iter(option.iter().map(|word| quoted(word))).join(" "));
    let advice =
        format!("to run the programs that are stored with the capsule, if you trust them, add `{text}`");
    (!arguments.starts_with(&option)).then_some(advice)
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
