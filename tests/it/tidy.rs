//! Rules for this repository that no other tool checks.

use crate::circles::tokens;
use crate::support::root;
use std::path::{Path, PathBuf};

fn files(below: &Path, wanted: &dyn Fn(&str) -> bool, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(below).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        let name = path.file_name().expect("entries have names").to_string_lossy().into_owned();
        if path.is_dir() {
            if !name.starts_with('.')
                && !matches!(name.as_str(), "target" | "corpus" | "artifacts" | "node_modules")
            {
                files(&path, wanted, found);
            }
        } else if wanted(&name) {
            found.push(path);
        }
    }
}

/// Returns the paths and contents of all files with these extensions.
pub(crate) fn texts(endings: &'static [&'static str]) -> Vec<(String, String)> {
    let mut found = Vec::new();
    files(root(), &|name| endings.iter().any(|ending| name.ends_with(ending)), &mut found);
    found.sort();
    assert!(found.len() > 10, "too few files are found");
    let read = |path: PathBuf| {
        let text =
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let relative = path.strip_prefix(root()).expect("the file is in the repository");
        (relative.to_string_lossy().replace('\\', "/"), text)
    };
    found.into_iter().map(read).collect()
}

#[test]
fn files_have_at_most_500_lines() {
    // Tables of test data may be a little longer.
    let most = |path: &str| if path.contains("tests/") { 550 } else { 500 };
    let long: Vec<String> = texts(&[".rs", ".js", ".mjs", ".css"])
        .into_iter()
        .filter(|(path, text)| text.lines().count() > most(path))
        .map(|(path, text)| format!("{path}: {} lines", text.lines().count()))
        .collect();
    assert!(long.is_empty(), "split these files: {long:#?}");
}

#[test]
fn prose_scripts_and_raw_strings_have_at_most_130_columns() {
    let mut long = Vec::new();
    for (path, text) in texts(&[".rs", ".md", ".js", ".mjs", ".css", ".html"]) {
        for (number, line) in (1..).zip(text.lines()) {
            // Tables, links and scenarios are not wrapped.
            let is_row = line.starts_with('|')
                || path == "docs/scenario-reference.md"
                || line.contains("](")
                || path.starts_with("tests/it/malformed")
                || path.starts_with("tests/it/steps");
            if line.chars().count() > 130 && !is_row {
                long.push(format!("{path}:{number}"));
            }
        }
    }
    assert!(long.is_empty(), "longer than 130 columns: {long:#?}");
}

#[test]
fn no_file_has_a_marker_for_open_work() {
    // Split, so that this file does not match.
    let marks = [["TO", "DO"], ["FIX", "ME"], ["XX", "X"], ["#[ig", "nore"]].map(|parts| parts.concat());
    for (path, text) in texts(&[".rs", ".json", ".toml"]) {
        // The slow tier runs these tests.
        let text = text.replace(r#"#[ignore = "slow"]"#, "");
        for mark in &marks {
            assert!(!text.contains(mark.as_str()), "{path} holds {mark}");
        }
    }
}

#[test]
fn every_file_begins_with_its_documentation() {
    for (path, text) in texts(&[".rs"]) {
        assert!(text.starts_with("//!") || text.starts_with("#!["), "{path} does not begin with `//!`");
    }
}

/// Returns the path of each `pub use` that has a glob, except that of proptest's prelude.
fn public_globs(text: &str) -> Vec<String> {
    let code = tokens(text);
    let mut globs = Vec::new();
    for at in (0..code.len()).filter(|at| code[*at..].starts_with(&["pub", "use"])) {
        let tree = code[at + 2..].split(|token| *token == ";").next().unwrap_or_default();
        // The end of a macro's repetition, `$(...)*`, is no glob.
        let has_glob = tree.windows(2).any(|pair| matches!(pair, ["::" | "{" | ",", "*"]));
        if has_glob && tree.concat() != "proptest::prelude::*" {
            globs.push(tree.concat());
        }
    }
    globs
}

#[test]
fn a_public_glob_is_found_in_any_part_of_a_use_tree() {
    assert_eq!(public_globs("pub use a::*; pub use b::{\n    B,\n    *,\n};"), ["a::*", "b::{B,*,}"]);
    let others =
        "use a::*; pub(crate) use b::*; pub use c::C; pub use proptest::prelude::*; // pub use d::*;";
    assert_eq!(public_globs(others), [""; 0]);
}

#[test]
fn public_re_exports_list_their_names() {
    let mut found = Vec::new();
    for (path, text) in texts(&[".rs"]) {
        if text.contains("pub use") && !path.starts_with("tests/") {
            found.extend(public_globs(&text).iter().map(|glob| format!("{path}: {glob}")));
        }
    }
    assert!(found.is_empty(), "list the names, so that a new item is public only on purpose: {found:#?}");
}

/// The crates below the root package, from the bottom, each with the others that it may use.
const LAYERS: &[(&str, &str)] = &[
    ("sim-core", ""),
    ("raft-node", ""),
    ("crates/runtime", ""),
    ("crates/client", ""),
    ("engines/trap", ""),
    ("crates/kv", "sim-core"),
    ("engines/linux", "sim-core"),
    ("engines/kernel", "sim-core linux trap"),
    ("crates/record", "sim-core"),
    ("crates/checker", "sim-core record"),
    ("crates/view", "sim-core record checker"),
    ("crates/node", "sim-core raft-node record trap"),
    ("crates/tokio", "sim-core node"),
    ("engines/process", "sim-core record node trap"),
    ("crates/scenario", "sim-core record kv node"),
    ("crates/outcome", "sim-core record checker scenario"),
    ("crates/runner", "sim-core raft-node record checker kv node outcome scenario"),
    ("engines/server", "sim-core record checker kv linux node outcome runner scenario"),
    ("engines/native", "sim-core record kernel linux node outcome runner scenario server"),
    ("crates/fuzz", "sim-core record checker kv node outcome runner scenario"),
    ("crates/failure", "sim-core record checker fuzz kv node outcome process runner scenario view"),
    ("crates/campaign", "sim-core record checker failure fuzz node outcome process runner scenario"),
    ("crates/debug", "sim-core record checker failure node outcome runner scenario view"),
    ("crates/score", "sim-core record failure node outcome runner scenario"),
    (
        "crates/cli",
        "sim-core record campaign checker debug failure fuzz kv native node outcome process runner \
         scenario score server view",
    ),
];

/// The crates above the root package.
const TOP: [&str; 4] = ["crates/features", "crates/library", "engines/go", "crates/playground"];

fn manifest_of(folder: &str) -> String {
    std::fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("the manifest is there")
}

#[test]
fn every_crate_has_a_layer_and_is_tested_by_default() {
    let workspace = manifest_of(".");
    let (_, members) = workspace.split_once("default-members = [").expect("the workspace has such members");
    let (members, _) = members.split_once(']').expect("the list ends");
    for (folder, _) in LAYERS {
        // It needs a flag, and would add tokio to a newcomer's first build.
        let is_default = *folder != "crates/tokio";
        assert_eq!(members.contains(&format!("\"{folder}\"")), is_default, "is {folder} a default member?");
    }

    for parent in ["crates", "engines"] {
        for entry in std::fs::read_dir(root().join(parent)).expect("the directory is readable") {
            let folder =
                format!("{parent}/{}", entry.expect("the directory is readable").file_name().display());
            let has_layer = LAYERS.iter().any(|(listed, _)| *listed == folder) || TOP.contains(&&*folder);
            assert!(has_layer || !root().join(&folder).join("Cargo.toml").exists(), "{folder} has no layer");
        }
    }
}

#[test]
fn dependencies_between_crates_point_one_way() {
    for (folder, allowed) in LAYERS {
        let manifest = manifest_of(folder);
        let (_, dependencies) = manifest.split_once("\n[dependencies]\n").expect("there are dependencies");
        let dependencies = dependencies.split("\n[").next().expect("the section has a beginning");
        let names = dependencies.lines().map(|line| line.split(['.', ' ', '=']).next().unwrap_or_default());
        let ours =
            names.filter(|name| name.starts_with("seaworthy") || ["sim-core", "raft-node"].contains(name));

        for name in ours {
            let short = name.trim_start_matches("seaworthy-");
            assert!(allowed.split(' ').any(|own| own == short), "{folder} must not depend on {name}");
        }
    }
}

/// The file that names all our packages, to recognize them in the location of a panic.
const PACKAGE_TABLE: &str = "sim-core/src/panics/location.rs";

#[test]
fn the_locations_of_panics_know_every_package() {
    let table = std::fs::read_to_string(root().join(PACKAGE_TABLE)).expect("the file is there");

    for (folder, _) in LAYERS {
        let name =
            folder.rsplit_once('/').map_or_else(|| folder.to_string(), |(_, own)| format!("seaworthy-{own}"));
        assert!(table.contains(&format!(r#"("{name}", "{folder}/")"#)), "{PACKAGE_TABLE} lacks {name}");
    }
}

#[test]
fn only_the_adapter_uses_the_raft_node() {
    for (path, text) in texts(&[".rs"]) {
        if path.starts_with("sim-core/src") && path != PACKAGE_TABLE {
            assert!(!text.to_lowercase().contains("raft"), "{path} mentions Raft");
        }
        let uses_node =
            text.lines().any(|line| !line.trim_start().starts_with("//") && line.contains("raft_node::"));
        let may = ["crates/node/", "crates/runner/src/adapter/", "raft-node/", "tests/", "benches/"];
        assert!(!uses_node || may.iter().any(|place| path.starts_with(place)), "{path} uses raft-node");
    }
}

#[test]
fn only_the_adapter_knows_our_server_and_its_files() {
    // The second and third implement `NodeKind`.
    let inside = ["/adapter/", "kind/in_server.rs", "build/program.rs", "tests.rs"];
    let outside =
        |path: &str| path.starts_with("crates/runner/src/") && !inside.iter().any(|part| path.contains(part));
    for (path, text) in texts(&[".rs"]).into_iter().filter(|(path, _)| outside(path)) {
        let mut words = text.split(|c: char| !c.is_alphanumeric() && c != '_');
        let known =
            words.find(|word| ["LOG", "TAIL", "SNAPSHOT", "recover_state", "NodeProcess"].contains(word));
        assert_eq!(known, None, "{path} must ask `NodeKind` or `RunningNode` instead");
    }
}

/// Phrases that do not belong in code, documentation or output, and what to write.
const PHRASES: &[(&str, &str)] = &[
    ("whoever", "the node, client, user or caller that is meant"),
    ("somebody", "the node, client, user or caller that is meant"),
    ("nobody", "no node, no client, none"),
    ("had again", "reproduced, replayed"),
    ("made short", "shrunk, minimized"),
    ("so many", "a number, or N"),
    ("planted bug", "injected bug"),
    ("other futures", "branches"),
    ("loss of power", "power loss"),
    ("losses of power", "power losses"),
    ("error of the disk", "disk error"),
    ("errors of the disk", "disk errors"),
    ("fault of the disk", "disk fault"),
    ("faults of the disk", "disk faults"),
    ("change of members", "membership change"),
    ("changes of members", "membership changes"),
    ("refused system call", "unsupported system call"),
    ("refused system calls", "unsupported system calls"),
    ("missed call", "unsupported system call"),
    ("missed calls", "unsupported system calls"),
    ("a founder", "an initial member"),
    ("aimed search", "targeted search"),
    ("shared start", "cluster checkpoint"),
    ("shared starts", "cluster checkpoints"),
];

#[test]
#[ignore = "slow"]
fn texts_avoid_unusual_phrases() {
    let mut found = Vec::new();
    for (path, text) in texts(&[".rs", ".md", ".js", ".mjs", ".html", ".json", ".toml"]) {
        if path.starts_with("tests/") {
            continue;
        }
        for (number, line) in (1..).zip(text.lines()) {
            // The vocabulary table lists the words to avoid.
            if path == "STYLE.md" && line.starts_with('|') {
                continue;
            }
            let line = line.to_lowercase();
            // Parts of names do not count.
            let in_name = |c: char| c.is_alphanumeric() || c == '_';
            let is_hit = |phrase: &str| {
                line.match_indices(phrase).any(|(at, _)| {
                    !line[..at].ends_with(in_name) && !line[at + phrase.len()..].starts_with(in_name)
                })
            };
            let hits = PHRASES.iter().filter(|(phrase, _)| is_hit(phrase));
            found.extend(
                hits.map(|(phrase, instead)| format!("{path}:{number}: `{phrase}`: write {instead}")),
            );
        }
    }
    assert!(found.is_empty(), "{} phrases to replace: {:#?}", found.len(), &found[..found.len().min(40)]);
}

#[test]
fn the_changelog_names_the_current_meaning_of_seeds() {
    let changelog = std::fs::read_to_string(root().join("CHANGELOG.md")).expect("there is a changelog");
    assert!(changelog.contains(&format!("`SIM_VERSION` is {}.", seaworthy::SIM_VERSION)));
}

#[test]
fn every_dependency_has_a_reason() {
    for folder in LAYERS.iter().map(|(folder, _)| *folder).chain(TOP).chain([".", "xtask"]) {
        let text = manifest_of(folder);
        let mut inside = false;
        let mut reason = false;
        for line in text.lines() {
            if line.starts_with('[') {
                inside = line.contains("dependencies]") && !line.contains("dev-");
            } else if line.starts_with('#') {
                reason = true;
            } else if line.is_empty() {
                reason = false;
            } else if inside && !line.contains("workspace") && !line.contains("path =") {
                assert!(reason, "{folder}/Cargo.toml: no comment with a reason above `{line}`");
                reason = false;
            }
        }
    }
}
