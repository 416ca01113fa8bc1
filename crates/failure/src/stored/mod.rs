//! Scenarios and capsules in files: finds and reads them, and fits a scenario to its node.
//!
//! Owns what the commands and the tests of users must do alike. Must not know the command line.

mod author;
mod fit;
mod folder;

pub use author::{Examples, MINIMAL_DIGITS, is_by_user};
pub use fit::{Fitted, fit};
pub use folder::files_in;

use crate::capsule::{Capsule, CapsuleError};
use core::fmt;
use seaworthy_record::text::diagnostics::FileError;
use seaworthy_record::text::{escaped, file};
use seaworthy_runner::unknown_name;
use seaworthy_scenario::Scenario;
use std::io;
use std::path::{Path, PathBuf};

/// The directory for failures, relative to the working directory: for `cargo test`, that of the package.
pub const FOLDER: &str = ".seaworthy";

/// The maximum size of a capsule in bytes. Scenarios have a lower limit.
pub const CAPSULE_MAX: u64 = 64 << 20;

/// The content of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stored {
    /// A scenario as it is written. Call [`fit()`] before you run it.
    Scenario(Box<Scenario>),
    /// A capsule.
    Capsule(Box<Capsule>),
}

impl Stored {
    /// Reads a scenario or a capsule.
    ///
    /// # Errors
    ///
    /// If the file cannot be read as text, or is invalid.
    pub fn load(path: &Path) -> Result<Self, LoadError> {
        let text = read_text(path).map_err(|error| LoadError::Unreadable(path.into(), error))?;

        if Capsule::is_meant_by(&text) {
            let capsule = Capsule::parse(&text).map_err(|error| LoadError::Capsule(path.into(), error))?;
            return Ok(Self::Capsule(Box::new(capsule)));
        }

        let scenario = parse_scenario(path, &text).map_err(LoadError::Scenario)?;
        Ok(Self::Scenario(Box::new(scenario)))
    }
}

/// Reads the text of a scenario or a capsule, in UTF-8 or UTF-16.
pub fn read_text(path: &Path) -> io::Result<String> {
    file::read_text(path, CAPSULE_MAX)
}

/// Parses the text of a scenario file, and checks the names in it against this build.
pub fn parse_scenario(path: &Path, text: &str) -> Result<Scenario, FileError> {
    Scenario::of_bytes(path, text.as_bytes(), unknown_name)
}

/// Why a file cannot be loaded. Its text begins with the path.
#[derive(Debug)]
pub enum LoadError {
    /// The file cannot be read, is too large, or is no text.
    Unreadable(PathBuf, io::Error),
    /// The file is an invalid capsule.
    Capsule(PathBuf, CapsuleError),
    /// The file is no capsule, and no valid scenario.
    Scenario(FileError),
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Unreadable(path, error) => format!("{}: {error}", path.display()),
            Self::Capsule(path, error) => format!("{}: {error}", path.display()),
            Self::Scenario(error) => error.to_string(),
        };

        // Further lines are indented, so that a file cannot forge a line of the output.
        let lines: Vec<String> = text.lines().map(escaped).collect();
        f.write_str(&lines.join("\n  "))
    }
}

impl core::error::Error for LoadError {}
