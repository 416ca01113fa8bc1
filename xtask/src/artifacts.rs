//! Reads what Cargo says that it has built.

use anyhow::{Context, Result};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The libraries and programs of one Cargo command, whether it compiled them or found them.
pub(crate) struct Artifacts(Vec<Value>);

impl Artifacts {
    /// Reads the output of `--message-format=json`. Other lines are those of a program that Cargo ran.
    pub(crate) fn parse(messages: &str) -> Self {
        let messages = messages.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let is_product = |message: &Value| message["profile"]["test"] == false;
        Self(messages.filter(is_product).collect())
    }

    pub(crate) fn program(&self, name: &str) -> Result<PathBuf> {
        let program = self.of_kind("bin").find(|program| program["target"]["name"] == name);
        let path = program.and_then(|program| program["filenames"][0].as_str());
        path.map(PathBuf::from).with_context(|| format!("Cargo has not built {name}"))
    }

    /// Returns a line for each of these libraries that `other` has in another build, with the features that
    /// cause that. A library without a cause uses one that has a cause.
    pub(crate) fn compiled_again_in(&self, other: &Self) -> Vec<String> {
        let mut lines = Vec::new();
        for library in self.of_kind("lib") {
            let is_same_package = |theirs: &&Value| theirs["package_id"] == library["package_id"];
            let builds: Vec<&Value> = other.of_kind("lib").filter(is_same_package).collect();
            if builds.is_empty() || builds.iter().any(|build| hashed_file(build) == hashed_file(library)) {
                continue;
            }

            let theirs = builds.into_iter().flat_map(features).collect();
            let differing: Vec<&str> = features(library).symmetric_difference(&theirs).copied().collect();
            let name = library["target"]["name"].as_str().unwrap_or_default();
            lines.push(match differing[..] {
                [] => name.to_string(),
                _ => format!("{name}, for the features {}", differing.join(", ")),
            });
        }
        lines
    }

    fn of_kind(&self, kind: &str) -> impl Iterator<Item = &Value> {
        self.0.iter().filter(move |artifact| artifact["target"]["kind"][0] == kind)
    }
}

/// Returns the file whose name differs for each build of a library. The first has no hash in its name if the
/// command has selected the library itself.
fn hashed_file(library: &Value) -> Option<&Value> {
    library["filenames"].as_array()?.last()
}

fn features(artifact: &Value) -> BTreeSet<&str> {
    artifact["features"].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn artifact(name: &str, kind: &str, file: &str) -> Value {
        json!({
            "package_id": name, "target": { "name": name, "kind": [kind] }, "profile": { "test": false },
            "features": ["std"], "filenames": [file]
        })
    }

    fn parse(messages: &[Value]) -> Artifacts {
        Artifacts::parse(&messages.iter().map(|message| format!("{message}\nPASS\n")).collect::<String>())
    }

    #[test]
    fn the_program_is_told_apart_from_its_tests() {
        let mut tests = artifact("seaworthy", "bin", "tests");
        tests["profile"]["test"] = true.into();
        let messages = [
            artifact("other", "bin", "other"),
            tests,
            artifact("seaworthy", "lib", "rlib"),
            artifact("seaworthy", "bin", "program"),
        ];
        assert_eq!(parse(&messages).program("seaworthy").unwrap(), PathBuf::from("program"));
        assert!(parse(&messages[..3]).program("seaworthy").is_err());
    }

    #[test]
    fn a_library_in_another_file_is_named_with_the_features_that_differ() {
        let first = parse(&["shared", "serde", "runner", "unused"].map(|name| artifact(name, "lib", name)));
        let mut serde = artifact("serde", "lib", "serde-2");
        serde["features"] = json!(["rc", "std"]);
        let mut selected = artifact("shared", "lib", "shared");
        selected["filenames"] = json!(["without a hash", "shared"]);
        let second = parse(&[selected, serde, artifact("runner", "lib", "runner-2")]);

        assert_eq!(first.compiled_again_in(&second), ["serde, for the features rc", "runner"]);
        assert!(first.compiled_again_in(&first).is_empty());
    }
}
