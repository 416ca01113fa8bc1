//! Builds an example with all mutants of its library.
//!
//! Cargo takes the mutated copy through a path override, which changes no file of the workspace.

use super::Library;
use super::mutate;
use super::schema::Schema;
use crate::artifacts::Artifacts;
use crate::builds;
use crate::job::{Job, describe, files, output, read, root, write};
use crate::options::Size;
use crate::program::array;
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(super) const SWITCH: &str = include_str!("switch.rs");

/// The version of Seaworthy that is measured.
pub(super) struct Tree {
    pub(super) sources: PathBuf,
    target: PathBuf,
    /// The directory for its programs and results.
    pub(super) results: PathBuf,
}

impl Tree {
    /// Returns the working tree, or unpacks the commit of `--commit` below `directory`.
    pub(super) fn select(job: &Job, directory: &Path) -> Result<Self> {
        let Some(name) = &job.options.commit else {
            return Ok(Self { sources: root().into(), target: builds::target(), results: directory.into() });
        };

        let commit = output(job.command("git", "rev-parse --verify --short=8").arg(name))?;
        let results = directory.join(commit.trim());
        let sources = results.join("sources");
        if !sources.exists() {
            let partial = results.join("partial");
            fs::create_dir_all(&partial)?;
            output(job.command("git", "archive --output $TMP/sources.tar").arg(commit.trim()))?;
            output(job.command("tar", "-xf $TMP/sources.tar -C").arg(&partial))?;
            fs::rename(partial, &sources)?;
        }
        // In a shared target directory, Cargo would mistake the working tree's crates for these.
        Ok(Self { sources, target: results.join("target"), results })
    }
}

/// A mutated copy of a library.
pub(super) struct Mutated<'a> {
    library: &'a Library,
    original: PathBuf,
    copy: PathBuf,
    pub(super) schema: Schema,
    /// The mutants that do not compile. They keep their numbers.
    dropped: BTreeSet<usize>,
}

impl<'a> Mutated<'a> {
    /// Finds the mutants of the version in `Cargo.lock`. The copy will be below `directory`.
    pub(super) fn new(job: &Job, library: &'a Library, directory: &Path) -> Result<Self> {
        let metadata = output(&mut job.command("cargo", "metadata --locked --format-version 1"))?;
        let metadata: Value = serde_json::from_str(&metadata)?;
        let package = array(&metadata, "packages")?.iter().find(|package| package["name"] == library.name);
        let manifest = package.and_then(|package| package["manifest_path"].as_str());
        let original = manifest.and_then(|path| Path::new(path).parent()).context("no example uses it")?;

        let mut schema = Schema::default();
        for file in library.files {
            mutate::add_file(&mut schema, file, &read(original.join("src").join(file))?)?;
        }

        // The signature of a panic contains the name of this directory.
        let copy = directory.join(original.file_name().context("a package has a directory")?);
        Ok(Self { library, original: original.into(), copy, schema, dropped: BTreeSet::new() })
    }

    /// Returns the numbers of the mutants that compile.
    pub(super) fn numbers(&self) -> Vec<usize> {
        (0..self.schema.mutants.len()).filter(|number| !self.dropped.contains(number)).collect()
    }

    /// Builds the example, and drops mutants until it compiles. Returns its program.
    pub(super) fn build(&mut self, job: &Job, tree: &Tree) -> Result<PathBuf> {
        let list = self.list_of_dropped();
        if list.exists() {
            self.dropped = read(&list)?.lines().map(str::parse).collect::<Result<_, _>>()?;
        }

        let mut command = self.cargo(job, tree);
        job.say(format!("$ {}", describe(&command)));
        let artifacts = loop {
            self.write_copy()?;
            let result = command.output().context("cannot start Cargo")?;
            let messages = String::from_utf8_lossy(&result.stdout);
            if result.status.success() {
                break Artifacts::parse(&messages);
            }

            let errors = compiler_errors(&messages);
            let blamed = Vec::from_iter(errors.iter().filter_map(|error| self.blame(error)));
            let texts = String::from_iter(errors.iter().filter_map(|error| error["rendered"].as_str()));
            let log = String::from_utf8_lossy(&result.stderr);
            ensure!(
                !blamed.is_empty(),
                "the example does not compile, and no mutant explains it\n{texts}{log}"
            );
            self.dropped.extend(blamed);
        };
        write(list, String::from_iter(self.dropped.iter().map(|number| format!("{number}\n"))))?;

        // The next build of the example replaces Cargo's file.
        let built = artifacts.program(&self.library.package())?;
        let program = tree.results.join(built.file_name().context("a program has a name")?);
        fs::copy(built, &program)?;
        Ok(program)
    }

    /// Returns the file that remembers which of exactly these mutants do not compile.
    fn list_of_dropped(&self) -> PathBuf {
        let mut hash = Sha256::new();
        for edit in &self.schema.edits {
            hash.update(format!("{:?} {}\n", edit.bytes, edit.text));
        }
        let name = String::from_iter(hash.finalize()[..8].iter().map(|byte| format!("{byte:02x}")));
        self.copy.join(format!("dropped-{name}.txt"))
    }

    fn cargo(&self, job: &Job, tree: &Tree) -> Command {
        let package = self.library.package();
        let selection = builds::selecting(job, &[&package]);
        let mut command = job.command("cargo", &format!("build --locked --message-format=json {selection}"));
        command.current_dir(&tree.sources).env("CARGO_TARGET_DIR", &tree.target);
        command.arg("--config").arg(format!("paths=['{}']", self.copy.display()));
        if job.size == Size::Gate {
            // Hundreds of campaigns spend most of their time in these two.
            for name in [self.library.name, &package] {
                command.arg("--config").arg(format!("profile.gate.package.{name}.opt-level=2"));
            }
        }
        command
    }

    /// Writes the files that differ, so that Cargo compiles an unchanged copy only once.
    fn write_copy(&self) -> Result<()> {
        for path in files(&self.original, "")? {
            let name = path.strip_prefix(&self.original)?;
            let mut bytes = fs::read(&path)?;
            if let Some(file) = self.listed_file(name) {
                bytes = self.schema.rewrite(file, str::from_utf8(&bytes)?, &self.dropped).into_bytes();
            }
            if name == Path::new("src/lib.rs") {
                bytes.extend(self.schema.declarations().bytes());
            }
            update(&self.copy.join(name), &bytes)?;
        }
        update(&self.copy.join("src/mutant.rs"), SWITCH.as_bytes())
    }

    /// Returns the entry in the library's list of files for a path within its package.
    fn listed_file(&self, path: &Path) -> Option<&'static str> {
        self.library.files.iter().copied().find(|file| path == Path::new("src").join(file))
    }

    /// Returns the mutant that most likely causes a compiler error.
    fn blame(&self, error: &Value) -> Option<usize> {
        let spans = error["spans"].as_array()?;
        let labelled = |words: &'static str| {
            spans.iter().filter(move |span| span["label"].as_str().is_some_and(|label| label.contains(words)))
        };

        // The compiler marks the assignments of a variable that may stay uninitialised.
        for (file, line) in labelled("initialized here").filter_map(|span| self.end_of(span)) {
            let number = self.schema.blame(file, line, &self.dropped);
            if number.is_some_and(|number| self.schema.mutants[number].line == line) {
                return number;
            }
        }

        // A conflict of borrows ends at the later use, which is not the primary span.
        let primary = spans.iter().find(|span| span["is_primary"] == true);
        let (file, line) = self.end_of(labelled("later used").next().or(primary)?)?;
        self.schema.blame(file, line, &self.dropped)
    }

    /// Returns the mutated file and the line in which a span of the compiler ends.
    fn end_of(&self, span: &Value) -> Option<(&'static str, usize)> {
        let path = Path::new(span["file_name"].as_str()?);
        // The compiler gives a relative path if the copy is below the workspace.
        let package = path.ancestors().find(|parent| parent.file_name() == self.copy.file_name())?;
        let file = self.listed_file(path.strip_prefix(package).ok()?)?;
        Some((file, usize::try_from(span["line_end"].as_u64()?).ok()?))
    }
}

fn compiler_errors(messages: &str) -> Vec<Value> {
    let messages = messages.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    messages.map(|mut line| line["message"].take()).filter(|message| message["level"] == "error").collect()
}

fn update(path: &Path, bytes: &[u8]) -> Result<()> {
    if fs::read(path).is_ok_and(|old| old == bytes) { Ok(()) } else { write(path, bytes) }
}
