//! Builds a Go package for WebAssembly, with the user's Go and modules. It changes none of their files.
//!
//! Every change is in an overlay: files that Go sees in place of those on the disk. A build has these steps:
//!
//! 1. `seaworthy_cli::go_build` finds Go and adds our module, and `go list` describes the package.
//! 2. [`crate::overlay`] adapts the standard library. `course` connects the Raft lab and eliben/raft, and
//!    `server_build` builds a server and its client.
//! 3. `inputs` skips the rest if nothing has changed since the last build.
//! 4. `linux` chooses the files that Linux would get. `counting` reports executed blocks, and `answers` marks
//!    the lines that set replies; both ask Go's parser through `outline`.
//! 5. `go build` runs, and `diagnosis` rewords its errors.

pub(crate) mod adapter;
mod answers;
mod counting;
mod course;
mod diagnosis;
mod inputs;
mod linux;
mod outline;
pub(crate) mod server_build;
#[cfg(test)]
mod tests;

pub(crate) use course::Course;
pub(crate) use linux::original_name;
pub(crate) use seaworthy::cli::GO_MODULE as MODULE;
pub(crate) use toolchain::directory;

use crate::cache::Cache;
use inputs::Record;
use modules::Module;
use seaworthy_cli::CodeBlock;
use seaworthy_cli::go_build::client::{GENERATED, TARGET};
use seaworthy_cli::go_build::overlay::Overlay;
use seaworthy_cli::go_build::{BuildError, errors, modules, toolchain};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use toolchain::{Busy, Platform, Toolchain};

/// Where the user learns to write an adapter.
pub(crate) const SEE_MANUAL: &str = "see `seaworthy-go manual go`";

/// The library that needs no adapter.
const HASHICORP: &str = "github.com/hashicorp/raft";

/// Our adapter for it.
const HASHICORP_ADAPTER: &str = "seaworthy/hashicorp";

/// The versions of its usual store, the preferred one first, each with the tag that makes our adapter use it.
const BOLT_STORES: [(&str, &str); 2] = [
    ("github.com/hashicorp/raft-boltdb/v2", "seaworthy_bolt_v2"),
    ("github.com/hashicorp/raft-boltdb", "seaworthy_bolt_v1"),
];

/// The package that every adapter imports, directly or not.
const HOST: &str = "seaworthy/internal/host";

const NO_FILES: &str = "there are no Go files in this directory";

/// A package that was built.
pub(crate) struct Guest {
    pub(crate) wasm: Vec<u8>,
    /// The modules whose lines are shown in stacks and stalls.
    pub(crate) own: Vec<String>,
    /// Whether any of the user's code is in it.
    pub(crate) has_adapter: bool,
    /// The packages that have lost their files with cgo, and compile without them.
    pub(crate) without_cgo: Vec<String>,
    /// The version of a server's module. It is empty for other programs, and for the user's own module.
    pub(crate) version: String,
    /// The blocks of code that it reports when they run.
    pub(crate) blocks: Vec<CodeBlock>,
}

/// How to build a package.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options<'a> {
    /// The course that has given it its layout.
    pub(crate) course: Option<&'a Course>,
    /// Whether it reports the blocks that run.
    pub(crate) is_counted: bool,
}

/// Returns whether a module is the user's, or may be a Raft.
fn is_own_or_raft(module: &Module) -> bool {
    module.main || module.path.to_lowercase().contains("raft")
}

/// What a build takes over from the last one.
struct Previous<'a> {
    /// The program's file in the cache.
    name: &'a str,
    record: Record,
    /// The packages of [`Record::further`].
    further: Vec<Package>,
}

/// A package, as `go list` describes it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Package {
    dir: PathBuf,
    import_path: String,
    name: String,
    module: Module,
    imports: Vec<String>,
    standard: bool,
    go_files: Vec<String>,
    s_files: Vec<String>,
    embed_files: Vec<String>,
    cgo_files: Vec<String>,
    ignored_go_files: Vec<String>,
    invalid_go_files: Vec<String>,
    error: Option<LoadError>,
}

impl Package {
    /// Returns the text of all its files.
    fn source(&self) -> String {
        let read = |name| {
            String::from_utf8_lossy(&fs::read(self.dir.join(name)).unwrap_or_default()).into_owned() + "\n"
        };
        self.go_files.iter().map(read).collect()
    }
}

fn has_adapter(imported: &[Package]) -> bool {
    imported.iter().any(|package| package.import_path == HOST)
}

const FIELDS: &str = "-json=Dir,ImportPath,Name,Module,Imports,Standard,GoFiles,SFiles,EmbedFiles,\
    CgoFiles,IgnoredGoFiles,InvalidGoFiles,Error";

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct LoadError {
    pos: String,
    err: String,
}

/// A package with all that Go needs to list or build it.
struct Build<'a> {
    /// Our files for Go's standard library, until they are in the overlay.
    runtime: Vec<(PathBuf, String)>,
    go: Toolchain,
    /// The directory as the user named it.
    named: &'a Path,
    directory: PathBuf,
    cache: &'a Cache,
    overlay: Overlay<'a>,
    /// The packages outside the standard library that would use cgo on Linux.
    with_cgo: Vec<Package>,
    /// One of the tags in [`BOLT_STORES`], or empty.
    bolt_tag: &'static str,
    /// The import path of the main package, if it is a server.
    server: Option<String>,
    /// The paths of the modules and packages that have the Raft.
    rafts: BTreeSet<String>,
    /// The files whose answers are marked, each with the file that has its text without marks.
    unmarked: Vec<(PathBuf, PathBuf)>,
    /// Whether the Raft reports its blocks, and those blocks.
    is_counted: bool,
    blocks: Vec<CodeBlock>,
}

impl<'a> Build<'a> {
    fn new(named: &'a Path, cache: &'a Cache, busy: Busy<'_>) -> Result<Self, BuildError> {
        Self::of_copy(named, named, cache, busy)
    }

    /// Begins to build the directory `copy`. Messages name the files in the user's directory instead.
    fn of_copy(named: &'a Path, copy: &Path, cache: &'a Cache, busy: Busy<'_>) -> Result<Self, BuildError> {
        let directory = directory(copy)?;
        let mut overlay = Overlay::new(cache)?;
        let mut go = Toolchain::find(&directory, busy)?;
        go.leave_module_cache(overlay.scratch()).map_err(|error| cache.unusable(&error))?;
        let modules = modules::add(&mut go, MODULE, &directory, overlay.scratch(), busy);
        let modules = modules.map_err(|error| errors::of_modules(&error, named))?;
        let runtime = crate::overlay::files(&go.environment.goroot)
            .map_err(|why| BuildError::Toolchain(format!("{why}\n{}", toolchain::INSTALL)))?;
        overlay.add(modules)?;

        Ok(Self {
            runtime,
            go,
            named,
            directory,
            cache,
            overlay,
            with_cgo: Vec::new(),
            bolt_tag: "",
            server: None,
            rafts: BTreeSet::new(),
            unmarked: Vec::new(),
            is_counted: false,
            blocks: Vec::new(),
        })
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let tags = format!("seaworthy,seaworthy_linux,{}", self.bolt_tag);
        self.go.command_with_overlay(arguments, &tags, &self.overlay.file())
    }

    /// Returns a package and all that it imports, each after its imports.
    fn list(&self, target: &str, platform: Platform, busy: Busy<'_>) -> Result<Vec<Package>, BuildError> {
        self.list_all(platform, &["-deps"], &[target.into()], busy)
    }

    fn list_all(
        &self,
        platform: Platform,
        flags: &[&str],
        targets: &[String],
        busy: Busy<'_>,
    ) -> Result<Vec<Package>, BuildError> {
        // Windows limits the length of a command.
        const TARGETS_MAX: usize = if cfg!(windows) { 300 } else { 3_000 };

        let mut packages = Vec::new();
        for some in targets.chunks(TARGETS_MAX) {
            let mut command = self.command(&["list", "-e", FIELDS]);
            command.args(flags).arg("--").args(some).envs(platform.variables());
            let listed = toolchain::values(&mut command, busy);
            packages.extend(listed.map_err(|error| errors::of_modules(&error, self.named))?);
        }
        Ok(packages)
    }

    /// Returns the user's package and, before it, all that it imports.
    fn survey(&self, busy: Busy<'_>) -> Result<(Vec<Package>, Package), BuildError> {
        let mut imported = self.list(".", Platform::Linux, busy)?;
        if !has_adapter(&imported) && imported.last().is_some_and(|own| !own.ignored_go_files.is_empty()) {
            // An adapter may be written for `wasip1` only.
            let for_wasm = self.list(".", Platform::Wasm, busy)?;
            if has_adapter(&for_wasm) {
                imported = for_wasm;
            }
        }

        let package = imported.pop().unwrap_or_default();
        if !package.invalid_go_files.is_empty()
            && let Some(LoadError { pos, err }) = &package.error
        {
            return Err(BuildError::Source(diagnosis::of_own_code(
                format!("{pos}: {err}").trim_start_matches(": "),
                self.named,
            )));
        }
        Ok((imported, package))
    }

    /// Returns whether a package is the user's, or may be a part of the Raft.
    fn has_raft(&self, package: &Package) -> bool {
        self.rafts.iter().any(|path| *path == package.module.path || *path == package.import_path)
    }

    fn uses_hashicorp(&self, imported: &[Package]) -> Result<bool, BuildError> {
        let (_, manifest) = modules::manifest(&self.go, &self.directory)?;
        Ok(modules::uses(&manifest, HASHICORP) || imported.iter().any(|one| one.import_path == HASHICORP))
    }

    /// Returns the tag for the raft-boltdb that the module can build without a further dependency, if any.
    fn find_bolt(&self, imported: &[Package], busy: Busy<'_>) -> Result<&'static str, BuildError> {
        if let Some((_, tag)) =
            BOLT_STORES.iter().find(|(path, _)| imported.iter().any(|one| one.import_path == *path))
        {
            return Ok(tag);
        }

        let (_, manifest) = modules::manifest(&self.go, &self.directory)?;
        let is_complete = |all: Vec<Package>| all.iter().all(|one| one.error.is_none());
        for (path, tag) in BOLT_STORES {
            if modules::uses(&manifest, path) && self.list(path, Platform::Linux, busy).is_ok_and(is_complete)
            {
                return Ok(tag);
            }
        }
        Ok("")
    }

    /// Generates what makes a program of the package. Returns the argument that names its main package.
    fn generate(&mut self, package: &Package, has_adapter: bool) -> Result<&'static str, BuildError> {
        let mut text = "package main\n".to_string();
        let is_main = has_adapter && package.name == "main";
        if !has_adapter {
            text += &format!(
                "import \"{HASHICORP_ADAPTER}\"\nfunc init() {{ hashicorp.Register(hashicorp.Setup{{}}) }}\n"
            );
        } else if !is_main {
            text += &format!("import _ {}\n", json!(package.import_path));
        }
        if !is_main || !package.source().lines().any(|line| line.trim_start().starts_with("func main(")) {
            text += "func main() {}\n";
        }
        let target = if is_main { "." } else { TARGET };
        let path: PathBuf = self.directory.join(target).join(GENERATED).components().collect();
        self.overlay.add(vec![(path, text)]).map(|()| target)
    }

    /// Reads the record of the program `name`, and adapts the standard library.
    fn begin<'n>(&mut self, name: &'n str, busy: Busy<'_>) -> Result<Previous<'n>, BuildError> {
        let record = Record::read(self.cache, name);
        // Go lists faster before the overlay covers its standard library.
        let further = self.list_all(Platform::Linux, &[], &record.further, busy).unwrap_or_default();

        let runtime = core::mem::take(&mut self.runtime);
        self.overlay.add(runtime)?;
        Ok(Previous { name, record, further })
    }

    /// Builds the main package `target`, unless no input has changed. The result has no own code yet.
    fn finish(
        mut self,
        target: &str,
        Previous { name, mut record, further }: Previous<'_>,
        surveyed: &[&Package],
        is_lab: bool,
        busy: Busy<'_>,
    ) -> Result<Guest, BuildError> {
        let listed: Vec<_> = surveyed.iter().copied().chain(&further).collect();
        let inputs = [self.settings_digest(), self.files_digest(&listed)];
        let wasm = if let Some(wasm) = record.program(self.cache, name, &inputs) {
            wasm
        } else {
            let used = self.use_linux_files(target, busy)?;
            let mut wasm = self.compile(target, name, is_lab, busy);
            // Errors must name the user's own files and columns.
            if wasm.is_err() && self.unmark()? {
                wasm = self.compile(target, name, is_lab, busy);
            }
            let wasm = wasm?;

            // The user may have saved a file during the build.
            let is_complete =
                inputs::unlisted(&used, &listed).is_empty() && self.files_digest(&listed) == inputs[1];
            record = Record {
                inputs: is_complete.then_some(inputs),
                further: inputs::unlisted(&used, surveyed),
                without_cgo: self.with_cgo.into_iter().map(|one| one.import_path).collect(),
                blocks: self.blocks,
                checksum: crc32c::crc32c(&wasm),
            };
            record.store(self.cache, name)?;
            wasm
        };

        let Record { without_cgo, blocks, .. } = record;
        Ok(Guest { wasm, without_cgo, blocks, own: Vec::new(), has_adapter: true, version: String::new() })
    }

    /// Returns the program. The cache has the previous one as `name`, which Go reuses if it is up to date.
    fn compile(&self, target: &str, name: &str, is_lab: bool, busy: Busy<'_>) -> Result<Vec<u8>, BuildError> {
        let unusable = |error: io::Error| self.cache.unusable(&error);
        let output = self.overlay.scratch().join("program.wasm");
        let previous = self.cache.read(name).unwrap_or_default();
        if !previous.is_empty() {
            fs::write(&output, &previous).map_err(unusable)?;
        }
        let language = modules::language_flag(MODULE);
        // A solution of the lab has its state in a `Persister`, and uses files only for its debugging log.
        let lab = if is_lab { "-X seaworthy/internal/linux.printsFiles=yes" } else { "" };
        let link = format!("-ldflags=-s {lab} {}", self.go.environment.linker_flags());

        let mut command =
            self.command(&["build", "-v", "-trimpath", "-buildmode=c-shared", &link, &language]);
        toolchain::run(command.arg("-o").arg(&output).arg(target), busy)
            .map_err(|error| diagnosis::of_build(self, target, &error))?;
        let wasm = fs::read(output).map_err(unusable)?;
        if wasm != previous {
            self.cache.store(name, &wasm)?;
        }
        Ok(wasm)
    }
}

/// Builds the package in a directory. `name` is its file in the cache.
pub(crate) fn build(
    directory: &Path,
    Options { course, is_counted }: Options<'_>,
    cache: &Cache,
    name: &str,
    busy: Busy<'_>,
) -> Result<Guest, BuildError> {
    let built = course.map_or_else(|| directory.into(), Course::built);
    let mut build = Build::of_copy(directory, &built, cache, busy)?;
    let environment = &build.go.environment;
    let (imported, package) = build.survey(busy)?;
    let has_adapter = course.is_some() || has_adapter(&imported);
    if !has_adapter {
        let is_empty = package.go_files.is_empty() && package.ignored_go_files.is_empty();
        let uses_hashicorp = build.uses_hashicorp(&imported)?;
        if is_empty && !(uses_hashicorp && environment.gomod.parent() == Some(&build.directory)) {
            return Err(BuildError::Package(format!(
                "{NO_FILES}\nname the package of your Raft with --go DIR"
            )));
        }
        if !uses_hashicorp {
            return Err(BuildError::Package(format!(
                "this package has no adapter, and its module does not use hashicorp/raft\n\
                 add a file with the build tag `seaworthy` whose `init` calls `sim.Register` of \
                 seaworthy/sim\n\
                 `seaworthy-go init` in this directory writes one; {SEE_MANUAL}"
            )));
        }
    }
    if !has_adapter || imported.iter().any(|one| one.import_path == HASHICORP_ADAPTER) {
        build.bolt_tag = build.find_bolt(&imported, busy)?;
    }

    let previous = build.begin(name, busy)?;
    if let Some(course) = course {
        build.overlay.add(course.overlay(&build.directory, &package)?)?;
    }
    let target = build.generate(&package, has_adapter)?;

    let surveyed: Vec<_> = imported.iter().chain([&package]).collect();
    build.is_counted = is_counted;
    if course.is_some() {
        build.rafts.insert(package.import_path.clone());
    } else {
        if has_adapter {
            let own = surveyed.iter().map(|one| &one.module).filter(|module| is_own_or_raft(module));
            build.rafts.extend(own.map(|module| module.path.clone()));
        }
        build.rafts.insert(HASHICORP.to_string());
        build.rafts.remove("seaworthy");
    }
    let built = build.finish(target, previous, &surveyed, course.is_some(), busy)?;

    // What the adapter's package imports may be the user's store.
    let is_direct = |one: &Package| {
        course.is_none() && !one.module.path.is_empty() && package.imports.contains(&one.import_path)
    };
    let is_own = |one: &&Package| is_own_or_raft(&one.module) || is_direct(one);
    let mut own = BTreeSet::from([HASHICORP]);
    if has_adapter {
        own.extend(surveyed.iter().copied().filter(is_own).map(|one| &*one.module.path));
        own.remove("seaworthy");
    }
    Ok(Guest { own: own.into_iter().map(String::from).collect(), has_adapter, ..built })
}
