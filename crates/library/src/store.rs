//! The key-value store that the library replicates, and its commands.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What a client does with a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Operation {
    Get { key: String },
    Put { key: String, value: String },
    Swap { key: String, expected: Option<String>, value: String },
    Delete { key: String },
}

/// An operation in the log, where it is JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Command {
    /// No other command of the run has this.
    pub(crate) id: String,
    pub(crate) operation: Operation,
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.operation {
            Operation::Get { key } => write!(f, "`get {key}`")?,
            Operation::Put { key, value } => write!(f, "`put {key} = {value:.40}`")?,
            Operation::Swap { key, value, .. } => write!(f, "`cas {key} to {value:.40}`")?,
            Operation::Delete { key } => write!(f, "`delete {key}`")?,
        }
        write!(f, " (id {})", self.id)
    }
}

/// The result of an operation.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Answer {
    /// The value of the key before the operation.
    pub(crate) found: Option<String>,
    /// The number of writes so far, including this one.
    pub(crate) revision: u64,
}

#[derive(Default)]
pub(crate) struct Store {
    values: BTreeMap<String, String>,
    revision: u64,
    executed: BTreeSet<String>,
}

impl Store {
    pub(crate) fn has_executed(&self, command: &Command) -> bool {
        self.executed.contains(&command.id)
    }

    pub(crate) fn read(&self, key: &str) -> Answer {
        Answer { found: self.values.get(key).cloned(), revision: self.revision }
    }

    /// Executes a command, unless it has done so before.
    pub(crate) fn execute(&mut self, command: &Command) -> Option<Answer> {
        if !self.executed.insert(command.id.clone()) {
            return None;
        }

        let found = match &command.operation {
            Operation::Get { key } => return Some(self.read(key)),
            Operation::Swap { key, expected, .. } if self.values.get(key) != expected.as_ref() => {
                return Some(self.read(key));
            }
            Operation::Put { key, value } | Operation::Swap { key, value, .. } if !value.is_empty() => {
                self.values.insert(key.clone(), value.clone())
            }
            // For Seaworthy, an empty value is none.
            Operation::Put { key, .. } | Operation::Swap { key, .. } | Operation::Delete { key } => {
                self.values.remove(key)
            }
        };
        self.revision += 1;
        Some(Answer { found, revision: self.revision })
    }
}
