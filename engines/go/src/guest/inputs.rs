//! Notices that no input of a build has changed, so that a start can skip it.
//!
//! `go list` still says at each start which packages, versions and files are the inputs.

use super::{Build, Package};
use crate::cache::{self, Cache};
use seaworthy_cli::CodeBlock;
use seaworthy_cli::go_build::BuildError;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

/// A digest of the sources that decide how a package is built.
const BUILDER_DIGEST: &str = include_str!(concat!(env!("OUT_DIR"), "/builder.digest"));

/// The endings of the files that Go may compile, assemble or link without cgo.
const SOURCES: [&str; 4] = ["go", "s", "h", "syso"];

/// What the cache knows of the last build of a package.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Record {
    /// The digests of its settings and its files, if they cover all its inputs.
    pub(super) inputs: Option<[String; 2]>,
    /// Its packages that the user's does not import on Linux, such as those of a generated adapter.
    pub(super) further: Vec<String>,
    pub(super) without_cgo: Vec<String>,
    /// The blocks that it reports, if it is counted.
    #[serde(default)]
    pub(super) blocks: Vec<CodeBlock>,
    /// The checksum of the program, which is a file of its own.
    pub(super) checksum: u32,
}

impl Record {
    /// Returns the record of the program `name`, or an empty one.
    pub(super) fn read(cache: &Cache, name: &str) -> Self {
        let bytes = cache.read(&format!("{name}.json")).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    pub(super) fn store(&self, cache: &Cache, name: &str) -> Result<(), BuildError> {
        let bytes = serde_json::to_vec(self).expect("a record is plain data");
        cache.store(&format!("{name}.json"), &bytes).map(drop)
    }

    /// Returns the program, if it was built from these inputs.
    pub(super) fn program(&self, cache: &Cache, name: &str, inputs: &[String; 2]) -> Option<Vec<u8>> {
        if self.inputs.as_ref() != Some(inputs) {
            return None;
        }
        cache.read(name).filter(|wasm| crc32c::crc32c(wasm) == self.checksum)
    }
}

/// Returns the paths of the `used` packages with files that are not `listed`, and are neither Go's nor ours.
pub(super) fn unlisted(used: &[Package], listed: &[&Package]) -> Vec<String> {
    let is_listed = |one: &Package| {
        listed
            .iter()
            .any(|other| other.import_path == one.import_path && other.embed_files == one.embed_files)
    };
    let missing = used.iter().filter(|one| !one.standard && !is_listed(one) && one.dir.exists());
    missing.map(|one| one.import_path.clone()).collect()
}

/// Returns the files of a package for any platform, in order.
fn files(package: &Package) -> Vec<PathBuf> {
    let is_source = |path: &PathBuf| path.extension().is_some_and(|end| SOURCES.iter().any(|it| end == *it));
    let entries = package.dir.read_dir().into_iter().flatten().flatten();

    let mut files: Vec<_> = entries.map(|entry| entry.path()).filter(is_source).collect();
    files.extend(package.embed_files.iter().map(|name| package.dir.join(name)));
    files.push(package.module.go_mod.clone());
    files.sort();
    files
}

fn contents(path: &Path) -> String {
    fs::read(path).map(|bytes| cache::name(&[&bytes])).unwrap_or_default()
}

fn size_and_age(path: &Path) -> String {
    path.metadata().map(|file| format!("{} {:?}", file.len(), file.modified().ok())).unwrap_or_default()
}

impl Build<'_> {
    /// Returns a digest of Go's settings, of ours, and of the overlay so far.
    pub(super) fn settings_digest(&self) -> String {
        let workspace = contents(&self.overlay.scratch().join("go.work"));
        let mut lines =
            vec![BUILDER_DIGEST.into(), self.go.environment.settings(), self.bolt_tag.into(), workspace];
        lines.push(format!("{:?} {}", self.rafts, self.is_counted));
        lines.extend(
            self.overlay.replaced.iter().map(|(path, copy)| format!("{} {}", path.display(), contents(copy))),
        );
        self.digest(&lines)
    }

    /// Returns a digest of packages and their files.
    pub(super) fn files_digest(&self, packages: &[&Package]) -> String {
        let mut lines = Vec::new();
        for package in packages {
            lines.push(format!("{package:?}"));

            // Installed files are many, and hardly ever edited.
            let is_installed = package.standard || self.go.environment.is_cached(&package.dir);
            let state = if is_installed { size_and_age } else { contents };
            lines.extend(files(package).iter().map(|path| format!("{} {}", path.display(), state(path))));
        }
        self.digest(&lines)
    }

    fn digest(&self, lines: &[String]) -> String {
        let scratch = self.overlay.scratch().file_name().unwrap_or_default().to_string_lossy();
        cache::name(&[lines.join("\n").replace(&*scratch, "").as_bytes()])
    }
}
