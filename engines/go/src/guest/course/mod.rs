//! Recognises the Rafts that people learn from, and writes their adapters: `lab.rs` for the lab of MIT
//! 6.5840, and `tutorial.rs` for the layout of eliben/raft.

mod gopath;
mod lab;
mod tutorial;

use super::Package;
use super::outline::{self, Outline};
use super::toolchain::Busy;
use crate::cache::Cache;
use lab::Solution;
use seaworthy_cli::Lab;
use seaworthy_cli::go_build::BuildError;
use seaworthy_cli::go_build::overlay::Files;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const IMPORT: &str = "import seaworthylab \"seaworthy/lab\"";

/// The Go files of a package, except its tests, each with its text.
fn sources(directory: &Path) -> Vec<(PathBuf, String)> {
    let paths = directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let is_built =
        |name: &str| name.ends_with(".go") && !name.ends_with("_test.go") && !name.starts_with(['.', '_']);
    let paths: BTreeSet<PathBuf> =
        paths.filter(|path| is_built(&path.file_name().unwrap_or_default().to_string_lossy())).collect();
    let read = |path: PathBuf| {
        let text = String::from_utf8_lossy(&fs::read(&path).ok()?).trim_start_matches('\u{feff}').to_string();
        (!text.lines().any(|line| line.trim_end() == "//go:build ignore")).then_some((path, text))
    };
    paths.into_iter().filter_map(read).collect()
}

/// Returns the outlines of these files.
fn outlines(directory: &Path, cache: &Cache, busy: Busy<'_>) -> Result<Vec<Outline>, BuildError> {
    let files: Vec<PathBuf> = sources(directory).into_iter().map(|(path, _)| path).collect();
    outline::of(&files, cache, busy)
}

fn has_adapter(directory: &Path) -> bool {
    sources(directory).iter().any(|(_, text)| text.contains("\"seaworthy/"))
}

/// Returns a file of the course that stacks leave out, so that they begin at the student's line.
fn hidden(source: &str) -> String {
    format!("//line /course/files.go:1\n{source}")
}

/// Returns a file of the course that imports our package, with `change` applied to each line, and more code.
fn connected(source: &str, change: impl Fn(&str) -> Option<String>, more: &str) -> String {
    let line = |line: &str| match line.strip_prefix("package ") {
        Some(_) => format!("{line}\n{IMPORT}\n"),
        None => change(line).unwrap_or_else(|| line.to_string()) + "\n",
    };
    hidden(&source.lines().map(line).collect::<String>()) + more
}

/// A Raft that needs no adapter, because its course has given it its layout.
pub(crate) struct Course {
    /// The directory of its package.
    pub(crate) directory: PathBuf,
    /// `None` for the tutorial.
    solution: Option<Solution>,
    /// A module with copies of its packages, if they are from before Go had modules.
    copy: Option<TempDir>,
}

impl Course {
    /// Returns the Raft that a directory holds, or is a part of. A package with an adapter is none.
    pub(crate) fn find(
        named: &Path,
        part: Option<Lab>,
        cache: &Cache,
        busy: Busy<'_>,
    ) -> Result<Option<Self>, BuildError> {
        if has_adapter(named) {
            return Ok(None);
        }

        if let Some((directory, solution)) = Solution::find(named, part, cache, busy)? {
            let copy = solution.needs_module.then(|| gopath::copy(&directory, cache, busy)).transpose()?;
            return Ok(Some(Self { directory, solution: Some(solution), copy }));
        }
        let is_tutorial = part.is_none() && tutorial::is_in(named, cache, busy)?;
        Ok(is_tutorial.then(|| Self { directory: named.into(), solution: None, copy: None }))
    }

    /// Says what is tested.
    pub(crate) fn describe(&self) -> String {
        match &self.solution {
            Some(solution) => solution.describe(&self.directory),
            None => "this package has the layout of eliben/raft, and needs no adapter".to_string(),
        }
    }

    /// Returns the directory that Go builds.
    pub(super) fn built(&self) -> PathBuf {
        self.copy.as_ref().map_or_else(|| self.directory.clone(), |copy| copy.path().join(gopath::PACKAGE))
    }

    /// Returns the files that connect it. `directory` is the absolute path of what Go builds.
    pub(super) fn overlay(&self, directory: &Path, package: &Package) -> Result<Files, BuildError> {
        match &self.solution {
            Some(solution) => solution.overlay(directory, &package.name, &package.import_path),
            None => tutorial::overlay(directory, &package.name),
        }
    }
}
