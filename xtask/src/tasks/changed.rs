//! Runs the tests of what differs from the last commit.
//!
//! A changed package gets both tiers, and each package that depends on it gets the quick tier. The root
//! package has most slow tests, so only those of changed files and pages run.

use crate::builds;
use crate::job::{Job, output, root};
use crate::tasks::tests::strict_cargo;
use anyhow::{Context, Result};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Its quick tests also check the manual and the style of all files, so they always run.
const ROOT_PACKAGE: &str = "seaworthy";

/// The files on which every package depends.
const SHARED_FILES: [&str; 2] = ["Cargo.toml", "Cargo.lock"];

/// Returns the files that differ from the last commit, including new and removed ones.
pub(crate) fn files() -> Result<Vec<String>> {
    let git = |arguments: &str| output(Command::new("git").args(arguments.split(' ')).current_dir(root()));
    let tracked = git("diff -z --name-only --no-renames HEAD")?;
    let new = git("ls-files -z --others --exclude-standard")?;
    Ok((tracked + &new).split_terminator('\0').map(String::from).collect())
}

pub(crate) fn run(job: &Job) -> Result<()> {
    let files = files()?;
    let packages = packages(&builds::metadata(job)?)?;
    let changed = owners(&packages, &files);
    let affected = with_dependents(&packages, &changed, &files);

    // The other members have tasks of their own.
    let selecting = |names: &BTreeSet<&str>| {
        let chosen = packages.iter().filter(|it| it.is_default && names.contains(it.name.as_str()));
        let chosen = Vec::from_iter(chosen.map(|it| it.name.as_str()));
        (!chosen.is_empty()).then(|| builds::selecting(job, &chosen))
    };
    let test = |names: &BTreeSet<&str>, options: &str| match selecting(names) {
        Some(packages) => {
            job.run(&mut strict_cargo(job, &format!("test --quiet --locked {packages} {options}"))).map(drop)
        }
        None => Ok(()),
    };

    let root_package = BTreeSet::from([ROOT_PACKAGE]);
    test(&affected, "")?;
    test(&(&changed - &root_package), "--tests -- --ignored")?;

    let filters = Vec::from_iter(files.iter().filter_map(|file| filters_for(file)));
    if filters.is_empty() {
        return Ok(());
    }
    test(&root_package, &format!("--tests -- --ignored {}", filters.join(" ")))
}

/// A member of the workspace.
struct Package {
    name: String,
    /// Its directory, relative to the root of the repository.
    directory: PathBuf,
    dependencies: Vec<String>,
    is_default: bool,
}

fn packages(metadata: &Value) -> Result<Vec<Package>> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let name = |value: &Value| value["name"].as_str().map(String::from);
    let read = |package: &Value| {
        let directory = Path::new(package["manifest_path"].as_str()?).parent()?;
        Some(Package {
            name: name(package)?,
            directory: directory.strip_prefix(metadata["workspace_root"].as_str()?).ok()?.into(),
            dependencies: list(&package["dependencies"]).iter().filter_map(name).collect(),
            is_default: list(&metadata["workspace_default_members"]).contains(&package["id"]),
        })
    };
    list(&metadata["packages"]).iter().map(|it| read(it).context("Cargo's metadata is incomplete")).collect()
}

/// Returns the innermost package around each file.
fn owners<'a>(packages: &'a [Package], files: &[String]) -> BTreeSet<&'a str> {
    let owner = |file: &String| {
        let around = packages.iter().filter(|package| Path::new(file).starts_with(&package.directory));
        around.max_by_key(|package| package.directory.components().count())
    };
    files.iter().filter_map(owner).map(|package| package.name.as_str()).collect()
}

/// Returns the packages whose quick tests can notice the changes.
fn with_dependents<'a>(
    packages: &'a [Package],
    changed: &BTreeSet<&'a str>,
    files: &[String],
) -> BTreeSet<&'a str> {
    if files.iter().any(|file| SHARED_FILES.contains(&file.as_str())) {
        return packages.iter().map(|package| package.name.as_str()).collect();
    }

    let mut affected = BTreeSet::new();
    let mut waiting = Vec::from_iter(changed.iter().copied().chain([ROOT_PACKAGE]));
    while let Some(name) = waiting.pop() {
        if affected.insert(name) {
            let users = packages.iter().filter(|package| package.dependencies.iter().any(|it| it == name));
            waiting.extend(users.map(|package| package.name.as_str()));
        }
    }
    affected
}

/// Returns the filters for the root package's tests of a file, such as `servers::exec::`.
fn filters_for(file: &str) -> Option<String> {
    if file.ends_with(".md") {
        return Some("documentation:: tutorial::".to_string());
    }

    let path = match file.strip_suffix(".rs")?.split_once('/')? {
        ("src", path) => path,
        ("tests", with_program) => with_program.split_once('/')?.1,
        _ => return None,
    };
    Some(format!("{}::", path.trim_end_matches("/mod").replace('/', "::")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::{Options, Size};

    #[test]
    fn a_change_affects_its_package_and_all_that_depend_on_it() {
        let options = Options::default();
        let job = Job::new(&options, Size::Gate, false, false).unwrap();
        let packages = packages(&builds::metadata(&job).unwrap()).unwrap();
        let affects = |file: &str, package: &str| {
            let files = [file.to_string()];
            with_dependents(&packages, &owners(&packages, &files), &files).contains(package)
        };

        let kernel = "engines/kernel/src/lib.rs";
        assert!(affects(kernel, "seaworthy-kernel") && affects(kernel, "seaworthy-cli"));
        assert!(!affects(kernel, "seaworthy-runner"));
        assert!(affects("xtask/src/main.rs", "seaworthy") && !affects("docs/go.md", "seaworthy-cli"));
        assert!(affects("Cargo.lock", "sim-core"));
    }

    #[test]
    fn a_file_of_tests_gives_the_filter_for_its_module() {
        assert_eq!(filters_for("tests/it/servers/exec.rs").unwrap(), "servers::exec::");
        assert_eq!(filters_for("tests/it/linear/mod.rs").unwrap(), "linear::");
        assert_eq!(filters_for("src/testing/mod.rs").unwrap(), "testing::");
        assert_eq!(filters_for("crates/kv/src/lib.rs"), None);
    }
}
