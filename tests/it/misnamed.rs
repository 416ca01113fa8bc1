//! Project files with a nearly right name, and other files that only have a similar one.

use crate::support::{directory_with, printed};
use std::fs;
use std::path::PathBuf;

const PROJECT: &str = "# Our node.\n\n[node.mine]\ncommand = 'false'\n";
const FUZZ: &str = "fuzz --runs 1 --seed 1";

/// Returns a repository with one file, and the directory `inner`.
fn repository(test: &str, file: &str, text: &str) -> PathBuf {
    let directory = directory_with(&format!("misnamed-{test}"), &[]);
    for inner in [".git", "inner"] {
        fs::create_dir_all(directory.join(inner)).expect("a directory can be made");
    }
    fs::write(directory.join(file), text).expect("a file can be written");
    directory
}

#[test]
#[ignore = "slow"]
fn a_nearly_right_name_is_an_error_here_and_above() {
    let names = "Seaworthy.toml SEAWORTHY.TOML .seaworthy.toml seaworthy.toml.txt seaworthy.toml.toml \
        seaworthy.tml seaworthy.tmol seaworthy.yaml seaworty.toml seawrothy.toml sea-worthy.toml \
        seaworthy_toml Seaworthy.conf seaworthy.config.toml seaworthy";
    let translated = [
        ("seaworthy.yml", "---\nnode:\n  mine:\n    command: x\n"),
        ("seaworthy.json", r#"{ "node": { "mine": {} } }"#),
        ("seaworthy.tml", ""),
    ];

    for (name, text) in names.split(' ').map(|name| (name, PROJECT)).chain(translated) {
        let directory = repository("wrong", name, text);
        // Some file systems ignore case.
        if directory.join("seaworthy.toml").exists() {
            continue;
        }
        assert!(printed(&directory, FUZZ, 2).contains(&format!("{name} is not read")), "{name}");
        assert!(printed(&directory.join("inner"), "check-node", 2).contains(&format!("../{name}")), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn a_file_with_a_purpose_of_its_own_is_left_alone() {
    let files = [
        ("seaworthy.yml", "name: Seaworthy\non: push\n"),
        ("seaworthy.json", r#"{ "nodes": 3, "name": "scenario" }"#),
        ("seaworthy.json", ""),
        ("seaworthy.txt", "FAIL durability\n[[accept]]\n"),
        ("seaworthy.html", ""),
        ("seaworthy.xml", ""),
        ("seaworthy", "#!/bin/sh\nexec cargo run\n"),
        ("seaworth.toml", "[package]\n"),
        ("seaworthy-ci.toml", PROJECT),
        ("seaworthy.toml.example", PROJECT),
        ("seaworthy.toml~", PROJECT),
    ];
    for (name, text) in files {
        printed(&repository("other", name, text), FUZZ, 0);
    }
}

#[test]
fn the_nearest_file_of_the_repository_decides() {
    let directory = repository("nearest", "seaworthy.tml", PROJECT);
    let inner = directory.join("inner");
    assert!(printed(&directory, "nodes --project seaworthy.tml", 0).contains("mine"));

    fs::create_dir(inner.join(".git")).unwrap();
    printed(&inner, FUZZ, 0);
    fs::remove_dir(inner.join(".git")).unwrap();

    fs::write(directory.join("seaworthy.toml"), "").unwrap();
    printed(&inner, FUZZ, 0);
    fs::write(inner.join(".seaworthy.toml"), PROJECT).unwrap();
    printed(&inner, FUZZ, 2);
}

#[test]
fn a_misnamed_project_below_is_not_taken_for_none() {
    let directory = repository("below", "inner/.seaworthy.toml", PROJECT);
    assert!(printed(&directory, FUZZ, 2).contains("cd ./inner"));
}
