//! Makes a program of the package with a client file.
//!
//! The program for Linux depends only on the sources, on Go's version and on its flags: it has no path, no
//! cgo, and no instruction that only some processors have.

use crate::go_build::cache::{self, Cache};
use crate::go_build::errors::BuildError;
use crate::go_build::modules::{self, Sources};
use crate::go_build::overlay::{Files, Overlay};
use crate::go_build::toolchain::{self, Busy, Platform, Toolchain};
use crate::go_build::{errors, with_progress};
use serde::Deserialize;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The package that a client file imports.
pub const IMPORT: &str = "seaworthy/client";

/// The generated main package. Only a package below the user's may import that if it is internal.
pub const TARGET: &str = "./seaworthy_generated";

/// The name of a generated file, which the Go engine leaves out of stacks.
pub const GENERATED: &str = "seaworthy_generated.go";

/// `seaworthy_native` makes our package `client` speak the client protocol.
const TAGS: &str = "seaworthy,seaworthy_native";

const MAIN: &str = "import \"seaworthy/client\"\nfunc main() { client.Main() }";

const SEE_CLIENTS: &str = "see `seaworthy manual clients`";

/// Checks that the package `name` can be a client. `has_import` says whether it needs [`IMPORT`].
pub fn check(name: &str, has_import: bool) -> Result<(), BuildError> {
    if !has_import {
        return Err(BuildError::Package(format!(
            "this package has no client file\n\
             add a file with the build tag `seaworthy` whose `init` calls `client.Register` of {IMPORT}"
        )));
    }
    if name == "main" {
        return Err(BuildError::Package(
            "the client file is in the package `main`, expected another name".to_string(),
        ));
    }
    Ok(())
}

/// Returns the files of [`TARGET`] for the client in `directory`. `main` is the code after its import.
pub fn main_package(directory: &Path, import_path: &str, main: &str) -> Files {
    let text = format!("package main\nimport _ {}\n{main}\n", json!(import_path));
    vec![(directory.join(TARGET).join(GENERATED).components().collect(), text)]
}

/// Builds the client in a directory for Linux on x86-64, and returns the path of the program in the cache.
/// `module` is our Go module.
///
/// # Errors
///
/// If there is no Go, or the package cannot be built. The text says what to do.
pub fn native_client(
    directory: &Path,
    module: Sources,
    progress: &mut dyn FnMut(&str),
) -> Result<PathBuf, BuildError> {
    let cache = Cache::open()?;
    let program = with_progress("compiling the client", progress, |busy| {
        NativeBuild::new(directory, module, &cache, busy)?.finish(busy)
    })?;
    cache.trim(cache::SIZE_MAX);
    Ok(program)
}

/// A package, as `go list` describes it.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Package {
    import_path: String,
    name: String,
    deps: Vec<String>,
    invalid_go_files: Vec<String>,
}

struct NativeBuild<'a> {
    go: Toolchain,
    /// The directory as the user named it.
    named: &'a Path,
    directory: PathBuf,
    module: Sources,
    cache: &'a Cache,
    overlay: Overlay<'a>,
}

impl<'a> NativeBuild<'a> {
    fn new(named: &'a Path, module: Sources, cache: &'a Cache, busy: Busy<'_>) -> Result<Self, BuildError> {
        let directory = toolchain::directory(named)?;
        let mut go = Toolchain::find(&directory, busy)?;
        let mut overlay = Overlay::new(cache)?;

        let files = modules::add(&mut go, module, &directory, overlay.scratch(), busy);
        overlay.add(files.map_err(|error| errors::of_modules(&error, named))?)?;
        Ok(Self { go, named, directory, module, cache, overlay })
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.go.command_with_overlay(arguments, TAGS, &self.overlay.file());
        command.envs(Platform::Native.variables()).env("GOAMD64", "v1");
        command
    }

    fn finish(mut self, busy: Busy<'_>) -> Result<PathBuf, BuildError> {
        let mut list = self.command(&["list", "-e", "-json=ImportPath,Name,Deps,InvalidGoFiles"]);
        let listed = toolchain::values(&mut list, busy);
        let mut listed = listed.map_err(|error| errors::of_modules(&error, self.named))?;
        let package: Package = listed.pop().unwrap_or_default();

        // The imports of a file with a syntax error are unknown, and the build names that error.
        if package.invalid_go_files.is_empty() {
            let has_import = package.deps.iter().any(|path| path == IMPORT);
            check(&package.name, has_import)
                .map_err(|why| BuildError::Package(format!("{why}\n{SEE_CLIENTS}")))?;
        }
        self.overlay.add(main_package(&self.directory, &package.import_path, MAIN))?;
        self.compile(busy)
    }

    /// Compiles the program. It is named by its bytes, so that a later build leaves a running search alone.
    fn compile(&self, busy: Busy<'_>) -> Result<PathBuf, BuildError> {
        let unusable = |error| self.cache.unusable(&error);
        let output = self.overlay.scratch().join("client");

        // Go does not link again if its output is up to date.
        let record = cache::name(&[b"native", self.directory.as_os_str().as_encoded_bytes()]) + ".json";
        let last = self.cache.read(&record).and_then(|json| serde_json::from_slice::<String>(&json).ok());
        let previous = last.and_then(|name| Some((self.cache.read(&name)?, name)));
        if let Some((bytes, _)) = &previous {
            fs::write(&output, bytes).map_err(unusable)?;
        }

        let link = format!("-ldflags=-w {}", self.go.environment.linker_flags());
        let language = modules::language_flag(self.module);
        let mut command = self.command(&["build", "-v", "-trimpath", "-buildmode=exe", &link, &language]);
        toolchain::run(command.arg("-o").arg(&output).arg(TARGET), busy)
            .map_err(|error| self.error(&error))?;

        let program = fs::read(output).map_err(unusable)?;
        if let Some((bytes, name)) = previous
            && bytes == program
        {
            return Ok(self.cache.path(&name));
        }

        let name = cache::name(&[&program]) + ".elf";
        self.cache.store_program(&name, &program)?;
        self.cache.store(&record, json!(name).to_string().as_bytes())?;
        Ok(self.cache.path(&name))
    }

    fn error(&self, cause: &BuildError) -> BuildError {
        let printed = &cause.to_string();
        if errors::is_of_modules(printed) {
            return errors::of_modules(cause, self.named);
        }
        BuildError::Source(format!(
            "your client does not compile\n{}\n\
             it is built for linux/amd64 with the tag `seaworthy`, without cgo",
            errors::shown(printed, self.named)
        ))
    }
}
