//! Reads the typed facts of a report, which stay the same if its sentences are reworded.

use crate::support::{program, text};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::path::Path;

/// The JSON document of a command.
pub(crate) struct Document(Value);

impl Document {
    /// Runs the program in a directory with `--format json`. It must end with `code`.
    #[track_caller]
    pub(crate) fn of(directory: &Path, arguments: &str, code: i32) -> Self {
        let mut command = program();
        command.current_dir(directory).args(arguments.split(' ')).args(["--format", "json"]);
        let output = command.output().expect("the program starts");
        let printed = text(&output.stdout);
        assert_eq!(output.status.code(), Some(code), "{arguments}: {printed}{}", text(&output.stderr));
        Self::parse(&printed)
    }

    #[track_caller]
    pub(crate) fn parse(printed: &str) -> Self {
        Self(serde_json::from_str(printed).unwrap_or_else(|error| panic!("{error}: {printed}")))
    }

    /// Returns the value at a JSON pointer. Unlike indexing, this fails if a key is unknown.
    #[track_caller]
    pub(crate) fn at<T: DeserializeOwned>(&self, pointer: &str) -> T {
        let Some(value) = self.0.pointer(pointer) else { panic!("no {pointer} in {}", self.0) };
        T::deserialize(value).unwrap_or_else(|error| panic!("{pointer}: {error}: {value}"))
    }
}
