//! Collects the licence texts of the crates that are compiled into a release.

use crate::job::{Job, output, read};
use crate::program::array;
use anyhow::{Context, Result};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const INTRODUCTION: &str = "\
The programs and the playground contain the Rust standard library (MIT OR Apache-2.0) and the crates below.
Each text follows the crates that it belongs to.
";

/// Returns the texts for the packages of these manifests, each built for its target.
pub(crate) fn collect(job: &Job, builds: &[(&str, &str)]) -> Result<String> {
    let mut crates = BTreeMap::new();
    for (manifest, target) in builds {
        let options = format!("--locked --manifest-path {manifest} --filter-platform {target}");
        let metadata = output(&mut job.command("cargo", &format!("metadata --format-version 1 {options}")))?;
        let metadata: Value = serde_json::from_str(&metadata)?;
        crates.extend(dependencies(&metadata)?.into_iter().map(|it| (heading(it), it.clone())));
    }

    let mut texts: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (heading, package) in &crates {
        let mut own = license_files(package).into_iter().map(read).collect::<Result<Vec<_>>>()?;
        if own.is_empty() {
            own.push(standard_text(package).with_context(|| format!("{heading} has no licence text"))?);
        }
        for text in own {
            texts.entry(text.replace("\r\n", "\n").trim().to_string()).or_default().push(heading);
        }
    }

    let rule = "=".repeat(80);
    let section =
        |(text, crates): (&String, &Vec<&str>)| format!("\n{rule}\n{}\n\n{text}\n", crates.join("\n"));
    Ok(INTRODUCTION.to_string() + &texts.iter().map(section).collect::<String>())
}

fn heading(package: &Value) -> String {
    let [name, version, license] = ["name", "version", "license"].map(|field| package[field].as_str());
    format!(
        "{} {} ({})",
        name.unwrap_or_default(),
        version.unwrap_or_default(),
        license.unwrap_or("see below")
    )
}

/// Returns the packages of others that the root package needs, except for its tests and build scripts.
fn dependencies(metadata: &Value) -> Result<Vec<&Value>> {
    let graph = &metadata["resolve"];
    let mut needed = BTreeSet::new();
    let mut next = vec![graph["root"].as_str().context("the manifest has no package")?];

    while let Some(id) = next.pop() {
        if !needed.insert(id) {
            continue;
        }
        let node = array(graph, "nodes")?.iter().find(|node| node["id"] == id);
        for dependency in array(node.with_context(|| format!("{id} is not in the graph"))?, "deps")? {
            if array(dependency, "dep_kinds")?.iter().any(|kind| kind["kind"].is_null()) {
                next.extend(dependency["pkg"].as_str());
            }
        }
    }

    let is_needed = |package: &&Value| package["id"].as_str().is_some_and(|id| needed.contains(id));
    let packages = array(metadata, "packages")?.iter().filter(is_needed);
    Ok(packages.filter(|package| !package["source"].is_null()).collect())
}

/// Returns the authors and the standard text of the licence that a package names, for one that ships no text.
fn standard_text(package: &Value) -> Option<String> {
    let authors = package["authors"].as_array()?.iter().filter_map(Value::as_str);
    let mut text: String = authors.map(|author| format!("Author: {author}\n")).collect();

    let words = package["license"].as_str()?.split([' ', '/', '(', ')']);
    for word in words.filter(|word| !["", "OR", "AND", "WITH"].contains(word)) {
        let license = spdx::license_id(word).map(|license| license.text());
        text += &format!("\n{}", license.or_else(|| Some(spdx::exception_id(word)?.text()))?);
    }
    Some(text)
}

fn license_files(package: &Value) -> Vec<PathBuf> {
    let directory = package["manifest_path"].as_str().and_then(|path| Path::new(path).parent());
    let entries = directory.and_then(|directory| directory.read_dir().ok()).into_iter().flatten().flatten();
    let is_license = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
        let starts = ["LICENSE", "LICENCE", "UNLICENSE", "COPYING", "COPYRIGHT", "NOTICE"];
        path.is_file() && starts.iter().any(|start| name.starts_with(start))
    };
    entries.map(|entry| entry.path()).filter(is_license).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn indirect_dependencies_count_and_those_of_tests_do_not() {
        let needs = |id, kind: Value| json!({ "pkg": id, "dep_kinds": [{ "kind": kind }] });
        let nodes = json!([
            { "id": "ours", "deps": [needs("direct", Value::Null), needs("tested", json!("dev"))] },
            { "id": "direct", "deps": [needs("indirect", Value::Null)] },
            { "id": "indirect", "deps": [] },
        ]);
        let package = |id| json!({ "id": id, "source": (id != "ours").then_some("registry") });
        let packages = ["ours", "direct", "indirect", "tested"].map(package);
        let metadata = json!({ "resolve": { "root": "ours", "nodes": nodes }, "packages": packages });

        let found = dependencies(&metadata).unwrap();
        assert_eq!(found.iter().map(|package| &package["id"]).collect::<Vec<_>>(), ["direct", "indirect"]);
    }
}
