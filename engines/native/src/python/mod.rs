//! Compiles the modules of a Python client once, so that no client of a run has to.
//!
//! Python opens the source of a module only if it finds no compiled file. So the files that a client reads
//! before it describes itself show its interpreter and those modules, also in the standard library. That
//! interpreter compiles them on a simulated machine. So the result depends only on the sources, and not on
//! the user, the real clock or a real `__pycache__`.

pub(crate) mod packages;

use crate::installation::{Installation, Position};
use crate::trial::Trial;
use seaworthy_outcome::{LoadedFile, LoadedFiles};
use seaworthy_record::text::escaped;
use seaworthy_server::exec::Ending;
use seaworthy_server::{Launch, ServerError};
use std::sync::Arc;

const SCRIPT: &str = include_str!("compile.py");

/// The options of Python that change the compiled code, and the names of its files.
const OPTIMISATIONS: [&str; 2] = ["-O", "-OO"];

/// The compiled modules of a client.
#[derive(Clone, Debug, Default)]
pub(crate) struct CompiledModules {
    /// The path on the machine and the contents of each.
    pub(crate) files: Vec<(String, Arc<[u8]>)>,
    /// Their sources. A run depends on them, although it does not open them.
    pub(crate) sources: Vec<LoadedFile>,
}

impl CompiledModules {
    /// Compiles the modules of a client that has `used` these files. A client in another language has none.
    pub(crate) fn of(
        installation: &Installation,
        arguments: &[String],
        used: &LoadedFiles,
    ) -> Result<Self, ServerError> {
        let Some(python) = used.files().find(|file| is_interpreter(&file.name)) else {
            return Ok(Self::default());
        };

        let options = arguments.iter().filter(|argument| OPTIMISATIONS.contains(&argument.as_str()));
        let mut command = Vec::from_iter(options.cloned());
        command.extend(["-I", "-S", "-B", "-c", SCRIPT].map(String::from));
        command.extend(sources_among(used).map(|file| file.name.clone()));
        command.push("--".into());
        command.extend(installation.mounts.iter().map(|mount| mount.path.clone()));

        let setup = installation.setup(&python.name, &command, &Launch::default(), Position::ALONE);
        match Trial::output_of(setup) {
            (Ending::Status(0), output, used) => {
                Ok(Self { files: files_in(&output), sources: sources_among(&used).cloned().collect() })
            }
            // The real machine may be the cause, and must not decide how the runs go.
            (Ending::Unsupported(death), ..) => Err(ServerError::Build(format!(
                "cannot compile the modules of the client: {}",
                escaped(&death.message)
            ))),
            // This Python may need the environment of a start script. It still compiles what it imports.
            _ => Ok(Self::default()),
        }
    }
}

/// Returns whether a path ends in a name such as `python3.11`.
fn is_interpreter(path: &str) -> bool {
    let (directory, name) = path.rsplit_once('/').unwrap_or_default();
    let version = name.strip_prefix("python").or_else(|| name.strip_prefix("pypy"));
    // The folder of the standard library has such a name too.
    directory.ends_with("/bin") && version.is_some_and(|it| it.chars().all(|c| "0123456789.t".contains(c)))
}

fn sources_among(used: &LoadedFiles) -> impl Iterator<Item = &LoadedFile> {
    used.files().filter(|file| file.name.rsplit_once('.').is_some_and(|(_, extension)| extension == "py"))
}

/// Returns the files in the output of the script.
fn files_in(mut output: &[u8]) -> Vec<(String, Arc<[u8]>)> {
    let next = || {
        let (path, rest) = output.split_at(output.iter().position(|byte| *byte == 0)?);
        let (size, rest) = rest[1..].split_first_chunk()?;
        let (contents, rest) = rest.split_at_checked(u32::from_le_bytes(*size).try_into().ok()?)?;
        output = rest;
        Some(str::from_utf8(path).map(|path| (path.to_string(), contents.into())))
    };
    core::iter::from_fn(next).flatten().collect()
}
