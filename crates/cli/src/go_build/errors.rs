//! Why a build fails. This module also lays out the errors of Go, and rewords those about modules.

use std::fmt;
use std::path::{Path, PathBuf};

/// Why a Go package cannot become a program. Each text is for the user, and may have several lines.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum BuildError {
    /// Go is missing, cannot run, or has a version that we do not support.
    Toolchain(String),
    /// A command of Go has failed, and printed this.
    Command(String),
    /// Go cannot load the modules of the package.
    Modules(String),
    /// The package is missing, or is not of the expected kind. For example, it has no adapter.
    Package(String),
    /// Go rejects the source code.
    Source(String),
    /// The engine cannot compile, load or start the program that Go has built.
    Engine(String),
    /// The cache cannot be used.
    Cache(String),
    /// The file or directory at this path cannot be read or written, for this reason.
    File(PathBuf, String),
    /// A path is not in UTF-8.
    PathEncoding,
}

impl fmt::Display for BuildError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Toolchain(text)
            | Self::Command(text)
            | Self::Modules(text)
            | Self::Package(text)
            | Self::Source(text)
            | Self::Engine(text)
            | Self::Cache(text) => formatter.write_str(text),
            Self::File(path, reason) => write!(formatter, "{}: {reason}", path.display()),
            Self::PathEncoding => {
                formatter.write_str("Go needs a path in UTF-8; move or rename the directory")
            }
        }
    }
}

impl std::error::Error for BuildError {}

/// The loaders of the command line return their errors as text.
impl From<BuildError> for String {
    fn from(error: BuildError) -> Self {
        error.to_string()
    }
}

/// The most lines of Go's output in a message.
const LINES_MAX: usize = 20;

/// What Go says about an incomplete `go.sum` and `go.mod`.
const NO_SUM: &str = "missing go.sum entry";
const NO_MODULE: &str = "cannot find module providing package";

/// Returns Go's errors, with paths that start where the user does: Go's start in `directory`.
pub fn shown(errors: &str, directory: &Path) -> String {
    let path = |line: &str| {
        let file = line.split_once(".go:").map(|(file, _)| file);
        if file.is_some_and(|file| !file.contains(':') && !file.starts_with(['\t', '/']))
            && directory != Path::new(".")
        {
            directory.join(line.trim_start_matches("./")).display().to_string()
        } else {
            line.to_string()
        }
    };
    let mut lines: Vec<String> = errors.lines().filter(|line| !line.starts_with("# ")).map(path).collect();
    if lines.len() > LINES_MAX {
        let more = lines.split_off(LINES_MAX - 1).len();
        lines.push(format!("and {more} more lines"));
    }
    lines.join("\n")
}

/// Rewords an error about `go.mod`, `go.sum`, `go.work` or the vendor directory.
pub fn of_modules(cause: &BuildError, directory: &Path) -> BuildError {
    let errors = cause.to_string();
    // Go's own advice would add a requirement for our module, which cannot be downloaded.
    let problems: Vec<&str> =
        errors.lines().filter(|line| !line.trim_start().starts_with("go get seaworthy")).collect();
    let problems = shown(&problems.join("\n").replace("; to add:", ""), directory);
    BuildError::Modules(if errors.contains(NO_SUM) {
        format!("go.sum is incomplete\n{problems}\nrun `go mod tidy` in your module")
    } else if errors.contains(NO_MODULE) {
        format!("go.mod is incomplete\n{problems}\nrun `go mod tidy` in your module")
    } else {
        format!("Go cannot load the modules of this package\n{problems}")
    })
}

/// Returns whether a build has failed because `go.mod` or `go.sum` is incomplete.
pub(crate) fn is_of_modules(errors: &str) -> bool {
    errors.contains(NO_SUM) || errors.contains(NO_MODULE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_output_is_cut_and_paths_start_at_the_user() {
        let errors = format!(
            "# a.example/m\n./a.go:1:2: one\n../b/b.go:3:4: two\n\thave x.go:1\n{}",
            "/c.go:5:6: more\n".repeat(30)
        );
        let text = shown(&errors, Path::new("my/raft")).replace(std::path::MAIN_SEPARATOR, "/");
        assert!(
            text.starts_with("my/raft/a.go:1:2: one\nmy/raft/../b/b.go:3:4: two\n\thave x.go:1\n/c.go:5:6"),
            "{text}"
        );
        assert!(text.ends_with("more\nand 14 more lines") && text.lines().count() == LINES_MAX, "{text}");
    }
}
