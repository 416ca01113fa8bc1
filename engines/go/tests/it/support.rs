//! Starts the program.

use crate::package::PREFIX;
pub(crate) use crate::package::Package;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns the root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("the package is in the repository")
}

/// Returns the cache that all tests share, so that each package is compiled once.
fn cache() -> PathBuf {
    std::env::var_os("SEAWORTHY_CACHE")
        .map_or_else(|| Path::new(env!("CARGO_TARGET_TMPDIR")).join("cache"), PathBuf::from)
}

impl Package {
    /// Does the same as `new`, with the same path in each run. No other test may have this `name`.
    ///
    /// The cache knows a build by its directory, so a later run need not link the program again.
    pub(crate) fn named(name: &str, files: &[(&str, &str)]) -> Self {
        let parent = Path::new(env!("CARGO_TARGET_TMPDIR"));
        let name = format!("{PREFIX}{name}");
        // A test that was killed has left its files.
        let _ = std::fs::remove_dir_all(parent.join(&name));

        let directory = tempfile::Builder::new().prefix(&name).rand_bytes(0).tempdir_in(parent);
        Self::in_directory(directory.expect("the directory is ours"), files)
    }

    /// Replaces a text in a file, which must have it.
    #[track_caller]
    pub(crate) fn replace(&self, name: &str, old: &str, new: &str) {
        let text = std::fs::read_to_string(self.path().join(name)).expect("the file is there");
        assert!(text.contains(old), "{name} lacks {old}");
        self.write(name, &text.replace(old, new));
    }
}

/// Returns the program, to be started in a directory. Spaces separate the arguments.
pub(crate) fn program(directory: impl AsRef<Path>, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy-go"));
    for name in ["FORMAT", "VIEW", "JOBS", "COLOR", "QUIET"] {
        command.env_remove(format!("SEAWORTHY_{name}"));
    }
    command.env_remove("CLICOLOR_FORCE").env("SEAWORTHY_CACHE", cache());
    command.current_dir(root().join(directory)).args(arguments.split_whitespace());
    command
}

/// Runs the program in a directory. A relative one starts at the root of the repository.
pub(crate) fn go(directory: impl AsRef<Path>, arguments: &str) -> CommandOutput {
    CommandOutput::of(&mut program(directory, arguments))
}

/// The result of a command.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl CommandOutput {
    pub(crate) fn of(command: &mut Command) -> Self {
        let output = command.output().expect("the program starts");
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("it is UTF-8"));
        Self { code: output.status.code().unwrap_or(-1), stdout, stderr }
    }

    /// Checks the exit code, and that one of the two outputs has each text.
    #[track_caller]
    pub(crate) fn ends(self, code: i32, texts: &[&str]) -> Self {
        let missing: Vec<_> = texts
            .iter()
            .filter(|text| !self.stdout.contains(*text) && !self.stderr.contains(*text))
            .collect();
        let Self { stdout, stderr, .. } = &self;
        assert!(
            self.code == code && missing.is_empty(),
            "exit code {}, without {missing:?}:\n{stdout}\n{stderr}",
            self.code
        );
        self
    }

    /// Asserts the exit code, and the output that a guide shows below a command. `…` stands for any text.
    #[track_caller]
    pub(crate) fn ends_as_in_guide(self, code: i32, page: &str, command: &str) -> Self {
        let guide = std::fs::read_to_string(root().join("docs").join(page)).expect("the guide exists");
        let (_, rest) = guide.split_once(&format!("$ seaworthy-go {command}")).expect("it has the command");
        let lines = rest.lines().skip(1).take_while(|line| *line != "```");
        let shown: Vec<&str> = lines.flat_map(|line| line.split('…')).collect();
        assert!(!shown.is_empty(), "{page} shows no output of `{command}`");
        self.ends(code, &shown)
    }
}
