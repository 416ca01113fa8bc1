//! Checks that a configured program can start, so that an error can name its line.

use super::mounts::{Located, Mounts, shown};
use crate::installation::{Installation, NAMED, Position};
use crate::trial::Trial;
use core::fmt;
use seaworthy_record::text::escaped;
use seaworthy_server::Launch;
use sim_core::DeathKind;
use sim_core::program::Death;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// The bytes at the start of a file in which Linux looks for the interpreter of a script.
const HEAD: u64 = 256;

/// The permissions to execute, for the owner, the group and others.
const EXECUTABLE: u32 = 0o111;

/// The interpreters that take a carriage return for a part of a command.
const SHELLS: [&str; 6] = ["ash", "bash", "dash", "ksh", "sh", "zsh"];

/// With this variable, the loader of glibc lists the libraries of a program and exits, as for `ldd`.
const LIST_LIBRARIES: &str = "LD_TRACE_LOADED_OBJECTS";

/// Why a program cannot start.
pub(super) enum StartError {
    File(PathBuf, FileDefect),
    /// The kernel cannot load this file, for this reason.
    Image(PathBuf, String),
    /// Its loader has met this limit of the simulator.
    Unsupported(String),
    /// Its machine lacks a library. `key` names the folders of that machine.
    MissingLibrary {
        library: String,
        key: &'static str,
    },
    /// Its loader has printed this line about the version of a library.
    OldLibrary {
        line: String,
        key: &'static str,
    },
}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(real, defect) => write!(f, "{} {defect}", shown(real)),
            Self::Image(real, why) => write!(f, "{}: {why}", shown(real)),
            Self::Unsupported(message) => write!(f, "this program cannot start: {}", escaped(message)),
            Self::MissingLibrary { library, key } => write!(
                f,
                "this program needs the library {}, which its machine lacks\nadd it to `{key}`: programs \
                 find the libraries in {NAMED} and {NAMED}/lib, so name the file, or a folder `lib`",
                escaped(library)
            ),
            Self::OldLibrary { line, key } => write!(
                f,
                "this program needs a newer library: {}\nbuild it on this system, or add that library to \
                 `{key}`",
                escaped(line)
            ),
        }
    }
}

/// What is wrong with the file of a program or a script. Its text continues the path of that file.
pub(super) enum FileDefect {
    Unreadable(io::Error),
    /// It is no program for this kind of machine, for this reason.
    Format(String),
    WindowsLineEnds,
    NoFile,
    NotExecutable,
    ByteOrderMark,
}

impl fmt::Display for FileDefect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable(error) => write!(f, "cannot be read: {error}"),
            Self::Format(why) => write!(f, "{why}\nbuild it for Linux on x86-64"),
            Self::WindowsLineEnds => f.write_str("has Windows line ends (CRLF)\nsave it with LF"),
            Self::NoFile => f.write_str("is no file\nname the program itself"),
            Self::NotExecutable => {
                f.write_str("is not executable\nuse `chmod +x`, or name its interpreter as the program")
            }
            Self::ByteOrderMark => f.write_str("begins with a byte order mark\nsave it as UTF-8 without one"),
        }
    }
}

/// Returns the cause and the remedy if a program cannot start with the environment and the files of `launch`.
/// `key` names the folders of its machine.
pub(super) fn check(
    program: &Located,
    installation: &Installation,
    launch: &Launch,
    key: &'static str,
) -> Result<(), StartError> {
    if let Some(real) = &program.real {
        let in_file = |defect| StartError::File(real.clone(), defect);
        let is_script = check_file(real).map_err(in_file)?;
        if !is_script {
            let image = installation.library.image(real);
            let image = image.map_err(|error| StartError::Image(real.clone(), error.to_string()))?;
            let binary = image.binary.as_ref().map_err(|why| in_file(FileDefect::Format(why.to_string())))?;
            // A static program needs no libraries, and has no loader that could list them.
            if binary.layout().interpreter.is_none() {
                return Ok(());
            }
        }
    }
    check_libraries(&program.path, installation, launch, key)
}

/// Returns the cause and the remedy if a program is a shell that cannot read the script in its arguments.
pub(super) fn check_script(
    program: &Located,
    arguments: &[String],
    mounts: &Mounts<'_>,
) -> Result<(), StartError> {
    let is_shell = program.path.rsplit('/').next().is_some_and(|name| SHELLS.contains(&name));
    if !is_shell {
        return Ok(());
    }

    // An option may have a value, so the script is the first argument that names a file.
    let mut candidates = arguments.iter().take_while(|argument| *argument != "-c");
    let script = candidates.find_map(|argument| mounts.find(Path::new("/").join(argument).to_str()?)?.real);
    let Some(real) = script else { return Ok(()) };
    head_of(&real).and_then(|head| check_line_ends(&head)).map_err(|defect| StartError::File(real, defect))
}

fn head_of(real: &Path) -> Result<Vec<u8>, FileDefect> {
    let mut head = Vec::new();
    let read = File::open(real).and_then(|file| file.take(HEAD).read_to_end(&mut head));
    read.map_err(FileDefect::Unreadable)?;
    Ok(head)
}

fn check_line_ends(head: &[u8]) -> Result<(), FileDefect> {
    if head.split(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r")) {
        return Err(FileDefect::WindowsLineEnds);
    }
    Ok(())
}

/// Returns whether a file that may be executed is a script.
fn check_file(real: &Path) -> Result<bool, FileDefect> {
    let status = real.metadata().map_err(FileDefect::Unreadable)?;
    if !status.is_file() {
        return Err(FileDefect::NoFile);
    }
    if status.permissions().mode() & EXECUTABLE == 0 {
        return Err(FileDefect::NotExecutable);
    }

    let head = head_of(real)?;
    if head.starts_with("\u{feff}#!".as_bytes()) {
        return Err(FileDefect::ByteOrderMark);
    }

    let is_script = head.starts_with(b"#!");
    if is_script {
        check_line_ends(&head)?;
    }
    Ok(is_script)
}

/// Lets the loader look for the libraries of a program, or of the interpreter of a script.
fn check_libraries(
    path: &str,
    installation: &Installation,
    launch: &Launch,
    key: &'static str,
) -> Result<(), StartError> {
    let mut setup = installation.setup(path, &[], launch, Position::ALONE);
    setup.environment.push((LIST_LIBRARIES.into(), "1".into()));
    let mut trial = Trial::start(setup, Vec::new());
    while trial.next_output().is_some() {}

    if let Some(Death { kind: DeathKind::Unsupported, message, .. }) = trial.death() {
        return Err(StartError::Unsupported(message.clone()));
    }
    for line in trial.log() {
        if let Some(library) = line.strip_suffix(" => not found") {
            return Err(StartError::MissingLibrary { library: library.trim().into(), key });
        }
        if line.contains(": version `") && line.contains("' not found") {
            return Err(StartError::OldLibrary { line, key });
        }
    }
    Ok(())
}
