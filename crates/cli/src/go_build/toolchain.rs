//! Finds the user's Go, and runs its commands.

use crate::go_build::errors::BuildError;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The minor version of the first Go that can export functions to a WebAssembly host.
const MINOR_MIN: u32 = 24;

/// The variables besides `GOFLAGS` that change a program.
const SETTINGS: [&str; 3] = ["GOEXPERIMENT", "GOFIPS140", "GOWASM"];

/// What to do without a Go that fits.
pub const INSTALL: &str =
    "install Go 1.26 from go.dev, or let a Go since 1.21 download it: set GOTOOLCHAIN=go1.26.8";

/// Tells the user that a step will take a while.
pub type Busy<'a> = &'a mut dyn FnMut();

/// What `go env` says in the directory of a package.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "UPPERCASE")]
pub struct Environment {
    goversion: String,
    /// The directory of Go itself.
    pub goroot: PathBuf,
    gomodcache: PathBuf,
    /// The path of `go.mod`.
    pub gomod: PathBuf,
    /// Empty or `off` outside a workspace.
    gowork: PathBuf,
    goflags: String,
    goexperiment: String,
    gofips140: String,
    gowasm: String,
}

impl Environment {
    /// Returns all that decides what Go makes of given files.
    pub fn settings(&self) -> String {
        format!("{:?}", [&self.goversion, &self.goflags, &self.goexperiment, &self.gofips140, &self.gowasm])
    }

    /// Returns the path of `go.work`, if the package is in a workspace.
    pub fn workspace(&self) -> Option<&Path> {
        Some(&*self.gowork).filter(|path| path.is_absolute())
    }

    /// Returns whether a path is in the module cache.
    pub fn is_cached(&self, path: &Path) -> bool {
        self.gomodcache.is_absolute() && path.starts_with(&self.gomodcache)
    }

    /// Returns the value that `GOFLAGS` gives to a flag.
    pub fn flag(&self, name: &str) -> Option<&str> {
        let mut flags = words(&self.goflags).into_iter().rev();
        flags.find_map(|flag| flag.trim_start_matches('-').strip_prefix(name)?.strip_prefix('='))
    }

    /// Returns the build tags of `GOFLAGS`, with commas between them.
    pub fn tags(&self) -> String {
        words(self.flag("tags").unwrap_or_default()).join(",")
    }

    /// Returns the linker's flags in `GOFLAGS`, without a pattern of packages before them.
    pub fn linker_flags(&self) -> &str {
        let flags = self.flag("ldflags").unwrap_or_default().trim();
        if flags.starts_with('-') {
            return flags;
        }
        flags.split_once('=').map_or(flags, |(_, rest)| rest)
    }
}

/// Splits a text as Go does: at spaces, except in a word that begins with a quote.
fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let split = match first {
            '"' | '\'' => rest[1..].split_once(first),
            _ => rest.split_once(char::is_whitespace),
        };
        let (word, after) = split.unwrap_or((rest, ""));
        words.push(word);
        rest = after.trim_start();
    }
    words
}

/// What Go selects files for.
#[derive(Clone, Copy)]
pub enum Platform {
    /// WebAssembly, which is the default of each command.
    Wasm,
    /// The Linux that the Go engine imitates.
    Linux,
    /// The same with cgo.
    LinuxWithCgo,
    /// Linux on a processor with the same system calls, for which few libraries have assembly.
    PortableLinux,
    /// The Linux of native programs.
    Native,
}

impl Platform {
    /// Returns the variables of the environment that select it.
    pub const fn variables(self) -> [(&'static str, &'static str); 3] {
        let (system, processor, cgo) = match self {
            Self::Wasm => ("wasip1", "wasm", "0"),
            Self::Linux => ("linux", "arm64", "0"),
            Self::LinuxWithCgo => ("linux", "arm64", "1"),
            Self::PortableLinux => ("linux", "riscv64", "0"),
            Self::Native => ("linux", "amd64", "0"),
        };
        [("GOOS", system), ("GOARCH", processor), ("CGO_ENABLED", cgo)]
    }
}

/// The `go` command, in the directory of a package.
pub struct Toolchain {
    program: PathBuf,
    directory: PathBuf,
    variables: Vec<(&'static str, OsString)>,
    /// What `go env` says there.
    pub environment: Environment,
}

impl Toolchain {
    /// Finds the Go that builds the package in a directory. That may be another one than the first in `PATH`.
    pub fn find(directory: &Path, busy: Busy<'_>) -> Result<Self, BuildError> {
        let environment = Environment::default();
        let mut go =
            Self { program: "go".into(), directory: directory.into(), variables: Vec::new(), environment };
        let mut command = go.command(&["env", "-json", "GOVERSION", "GOROOT", "GOMODCACHE", "GOMOD"]);
        command.args(["GOWORK", "GOFLAGS"]).args(SETTINGS);
        go.environment = values(&mut command, busy)?.pop().unwrap_or_default();

        let Environment { goversion, gomod, .. } = &go.environment;
        if minor(goversion).is_none_or(|minor| minor < MINOR_MIN) {
            let found = if goversion.is_empty() { "this Go" } else { goversion };
            return Err(BuildError::Toolchain(format!(
                "{found} is too old: expected Go 1.{MINOR_MIN} or newer\n{INSTALL}"
            )));
        }
        if !gomod.is_file() {
            let advice =
                "name the directory of your package, or run `go mod init NAME` in the root of your code";
            return Err(BuildError::Modules(format!(
                "there is no go.mod in this directory or above it\n{advice}"
            )));
        }
        Ok(go)
    }

    /// Lets overlays reach the standard library. They do not apply to the module cache, where Go keeps the
    /// versions of itself that it downloads, so such a version gets a second path in `scratch`.
    pub fn leave_module_cache(&mut self, scratch: &Path) -> io::Result<()> {
        if !self.environment.is_cached(&self.environment.goroot) {
            return Ok(());
        }

        let goroot = &mut self.environment.goroot;
        let link = scratch.join("goroot");
        #[cfg(unix)]
        std::os::unix::fs::symlink(&goroot, &link)?;
        #[cfg(windows)]
        std::os::windows::fs::symlink_dir(&goroot, &link)?;
        self.program = link.join("bin/go");
        self.variables.extend([("GOROOT", link.clone().into()), ("GOTOOLCHAIN", "local".into())]);
        *goroot = link;
        Ok(())
    }

    /// Sets a variable of the environment for all further commands.
    pub fn set(&mut self, name: &'static str, value: impl Into<OsString>) {
        self.variables.push((name, value.into()));
    }

    /// Returns a command with these arguments.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command.args(arguments).current_dir(&self.directory).env("PWD", &self.directory).stdin(Stdio::null());
        command.envs(Platform::Wasm.variables()).env("GO111MODULE", "on");
        command.envs(self.variables.iter().cloned());
        command
    }

    /// Returns a command that lists or builds packages with an overlay. The user's tags follow these.
    pub fn command_with_overlay(&self, arguments: &[&str], tags: &str, overlay: &Path) -> Command {
        let tags = format!("-tags={tags},{}", self.environment.tags());
        let mut command = self.command(arguments);
        command.args(["-mod=readonly", "-buildvcs=false", "-pgo=off", &tags, "-overlay"]).arg(overlay);
        command
    }
}

/// Returns the directory of a package as an absolute path without links.
pub fn directory(named: &Path) -> Result<PathBuf, BuildError> {
    if named.is_file() {
        return Err(BuildError::Package(
            "this is a file, expected the directory of a Go package".to_string(),
        ));
    }
    if !named.exists() {
        return Err(BuildError::Package(
            "there is no such directory; expected that of a Go package, such as ./raft".to_string(),
        ));
    }
    // Go cannot use the form that `canonicalize` gives on Windows.
    let path = if cfg!(windows) { std::path::absolute(named) } else { named.canonicalize() };
    let path = path.map_err(|error| BuildError::Package(error.to_string()))?;
    path.to_str().ok_or(BuildError::PathEncoding)?;
    Ok(path)
}

/// Returns 26 for `go1.26.8`, `go1.26rc1` and `devel go1.26-5f3a`.
fn minor(version: &str) -> Option<u32> {
    version.split_once("go1.")?.1.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// Runs a command of Go, and returns its standard output. The error is its standard error, without the lines
/// that only show progress.
pub fn run(command: &mut Command, busy: Busy<'_>) -> Result<String, BuildError> {
    let mut errors = String::new();
    let mut attempt = || {
        // A file never fills up while the errors are read.
        let mut output = tempfile::tempfile()?;
        let mut child = command.stdout(output.try_clone()?).stderr(Stdio::piped()).spawn()?;
        for line in
            BufReader::new(child.stderr.take().expect("it is piped")).split(b'\n').map_while(Result::ok)
        {
            let line = String::from_utf8_lossy(&line);
            // `go build -v` prints the path of each package that it compiles.
            if line.starts_with("go: downloading ") || !(line.is_empty() || line.contains([' ', '\t', ':'])) {
                busy();
            } else {
                errors += &format!("{}\n", line.trim_end());
            }
        }

        let status = child.wait()?;
        let mut bytes = Vec::new();
        output.rewind()?;
        output.read_to_end(&mut bytes)?;
        io::Result::Ok((status, String::from_utf8_lossy(&bytes).into_owned()))
    };

    match attempt() {
        Ok((status, output)) if status.success() => Ok(output),
        Ok((status, _)) if errors.trim().is_empty() => {
            Err(BuildError::Toolchain(format!("`go` ended with {status}")))
        }
        Ok(_) => Err(BuildError::Command(errors.trim_end().to_string())),
        Err(error) if error.kind() == io::ErrorKind::NotFound && !has_go() => Err(BuildError::Toolchain(
            "there is no program `go` in PATH\ninstall Go 1.26 from go.dev".to_string(),
        )),
        Err(error) => Err(BuildError::Toolchain(format!("cannot run `go`: {error}"))),
    }
}

fn has_go() -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .any(|own| own.join("go").with_extension(std::env::consts::EXE_EXTENSION).exists())
}

/// Runs a command of Go that prints JSON values, and returns them.
pub fn values<T: DeserializeOwned>(command: &mut Command, busy: Busy<'_>) -> Result<Vec<T>, BuildError> {
    let output = run(command, busy)?;
    let values: Result<_, _> = serde_json::Deserializer::from_str(&output).into_iter().collect();
    values.map_err(|error| {
        BuildError::Toolchain(format!("`go` printed something unexpected: {error}\n{INSTALL}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_a_version_is_read() {
        let versions =
            ["go1.26.8", "go1.24", "go1.27rc1", "devel go1.28-5f3a Mon", "go1.25.1 X:nodwarf5", ""];
        assert_eq!(versions.map(minor), [Some(26), Some(24), Some(27), Some(28), Some(25), None]);
    }

    #[test]
    fn a_quoted_flag_may_have_spaces() {
        let with = |flags: &str| Environment { goflags: flags.into(), ..Environment::default() };
        let quoted = with(r#" '-tags=a b'  "-ldflags=all=-X 'main.v=1 2'" -mod=mod"#);
        assert_eq!(quoted.tags(), "a,b");
        assert_eq!(quoted.linker_flags(), "-X 'main.v=1 2'");
        assert_eq!(with("-ldflags=-X=main.v=1").linker_flags(), "-X=main.v=1");
        assert_eq!(with("'-tags=a").tags(), "");
    }

    #[test]
    fn the_last_value_of_a_flag_counts() {
        let environment = Environment {
            goflags: "-mod=mod --tags=a,b -modfile=x -mod=vendor".into(),
            ..Environment::default()
        };
        assert_eq!(
            ["mod", "tags", "race"].map(|name| environment.flag(name)),
            [Some("vendor"), Some("a,b"), None]
        );
    }
}
