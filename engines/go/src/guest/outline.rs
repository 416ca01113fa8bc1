//! Describes Go files with Go's own parser. `go/internal/outline` is the other end.

use super::MODULE;
use super::toolchain::{self, Busy};
use crate::cache::{self, Cache};
use seaworthy_cli::go_build::BuildError;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

const PROGRAM: &str = "internal/outline/main.go";

/// What a file declares.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Outline {
    pub(super) imports: Vec<String>,
    pub(super) types: Vec<String>,
    pub(super) functions: Vec<Function>,
    pub(super) assignments: Vec<Assignment>,
    /// Its tokens, without comments and white space.
    pub(super) code: String,
}

/// A statement that sets an exported field, also in a literal.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Assignment {
    pub(super) field: String,
    /// The byte at which the statement begins. A statement can be inserted there.
    pub(super) offset: usize,
}

/// A function or a method.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Function {
    /// The type of its receiver, such as `*Raft`, or an empty text.
    pub(super) receiver: String,
    pub(super) name: String,
    /// The type of each parameter.
    pub(super) parameters: Vec<String>,
    /// Its first and its last line.
    pub(super) first: u32,
    pub(super) last: u32,
}

impl Outline {
    pub(super) fn has_type(&self, name: &str) -> bool {
        self.types.iter().any(|declared| declared == name)
    }

    /// Returns a method of a type or of a pointer to it, or with an empty `receiver` a function.
    pub(super) fn function(&self, receiver: &str, name: &str) -> Option<&Function> {
        self.functions.iter().find(|one| one.name == name && one.receiver.trim_start_matches('*') == receiver)
    }
}

impl Function {
    /// Returns the name as stacks have it: `(*Raft).run`.
    pub(super) fn full_name(&self) -> String {
        match &*self.receiver {
            "" => self.name.clone(),
            pointer if pointer.starts_with('*') => format!("({pointer}).{}", self.name),
            value => format!("{value}.{}", self.name),
        }
    }
}

/// Returns the outline of each file.
pub(super) fn of(files: &[PathBuf], cache: &Cache, busy: Busy<'_>) -> Result<Vec<Outline>, BuildError> {
    let (_, program) = MODULE.iter().find(|(name, _)| *name == PROGRAM).expect("the module has this file");
    let read = |path: &PathBuf| cache::name(&[&fs::read(path).unwrap_or_default()]);
    let contents: String = files.iter().map(read).collect();
    let name = cache::name(&[program.as_bytes(), contents.as_bytes()]) + ".json";
    if let Some(known) = cache.read(&name).and_then(|bytes| serde_json::from_slice(&bytes).ok()) {
        return Ok(known);
    }

    let absolute = files.iter().map(std::path::absolute).collect::<Result<Vec<_>, _>>();
    let list = absolute.ok().and_then(|paths| serde_json::to_string(&paths).ok());
    let list = list.ok_or(BuildError::PathEncoding)?;
    let scratch = cache.scratch()?;
    for (name, text) in [("main.go", *program), ("files.json", &list)] {
        fs::write(scratch.path().join(name), text).map_err(|error| cache.unusable(&error))?;
    }

    // It runs on this machine, whatever the user builds for.
    let mut command = Command::new("go");
    command
        .args(["run", "-trimpath", "main.go", "files.json"])
        .current_dir(scratch.path())
        .stdin(Stdio::null());
    command.envs([("GOOS", ""), ("GOARCH", ""), ("GO111MODULE", "off"), ("GOFLAGS", "-buildvcs=false")]);
    let outlines: Vec<Outline> = toolchain::values(&mut command, busy)?;

    cache.store(&name, &serde_json::to_vec(&outlines).expect("an outline is plain data"))?;
    Ok(outlines)
}
