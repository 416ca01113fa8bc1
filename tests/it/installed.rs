//! The program needs no checkout: it contains the examples and the manual, and `init` writes a first
//! scenario.

use crate::support::{directory_with, example_scenarios, printed, root};
use crate::tidy::texts;
use serde_json::Value;
use std::fs;

/// What stands between two commands that `init` offers.
const THEN: &str = if cfg!(windows) { "\nnext: " } else { " && " };

#[test]
#[ignore = "slow"]
fn every_example_is_inside_the_program_and_gives_the_same_run_as_its_file() {
    let empty = directory_with("installed/examples", &[]);
    let listed: Value = serde_json::from_str(&printed(&empty, "list --format json", 0)).unwrap();
    let names: Vec<&str> =
        listed["scenarios"].as_array().unwrap().iter().map(|row| row["name"].as_str().unwrap()).collect();
    assert_eq!(names, example_scenarios().iter().map(|(_, scenario)| &scenario.name).collect::<Vec<_>>());
    let digest = |directory, file: &str| {
        let document: Value =
            serde_json::from_str(&printed(directory, &format!("run {file} --format json"), 0)).unwrap();
        document["runs"][0]["digest"].as_str().unwrap().to_string()
    };
    for name in ["example:disk/wiped", "example:wiped", "example:disk/wiped.json"] {
        assert_eq!(digest(&empty, name), digest(root(), "scenarios/disk/wiped.json"));
    }
    for command in [
        "run example:end",
        "validate example:all",
        "show example:wiped",
        "fuzz example:wiped --runs 2",
        "debug example:wiped",
    ] {
        printed(&empty, command, 0);
    }
}

#[test]
#[ignore = "slow"]
fn the_help_names_only_examples_that_the_program_has() {
    let empty = directory_with("installed/help", &[]);
    let help = printed(&empty, "--help", 0) + &printed(&empty, "man", 0);
    let commands = help.lines().filter(|line| line.contains("  seaworthy "));
    let examples: Vec<&str> =
        commands.flat_map(str::split_whitespace).filter(|word| word.starts_with("example:")).collect();

    assert!(examples.len() >= 3, "{examples:?}");
    for example in examples {
        printed(&empty, &format!("validate {example}"), 0);
    }
}

#[test]
fn a_missing_scenario_is_never_replaced_by_an_example_but_the_error_names_it() {
    let empty = directory_with("installed/missing", &[]);
    for (arguments, advice) in [
        ("run scenarios", " init` writes a first scenario"),
        ("run scenarios/disk/wiped.json", "contains it, as example:disk/wiped"),
        ("run example:disk/wipd", "disk/wiped"),
        ("fuzz example:disk", "a group of examples"),
    ] {
        let error = printed(&empty, arguments, 3);
        assert!(error.contains(advice), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn init_writes_a_scenario_that_passes_with_its_schema_and_replaces_nothing() {
    let directory = directory_with("installed/init", &[]);
    assert!(printed(&directory, "init", 0).ends_with(" run scenarios/first.jsonc\n"));
    printed(&directory, "init --from example:disk/wiped", 0);
    assert!(printed(&directory, "run scenarios --seeds 0..30", 0).contains("2 scenarios passed"));
    let read = |name: &str| fs::read_to_string(directory.join("scenarios").join(name)).unwrap();
    assert_eq!(read("scenario.schema.json"), include_str!("../../scenarios/scenario.schema.json"));
    assert!(
        ["first.jsonc", "wiped.jsonc"]
            .iter()
            .all(|name| read(name).contains(r#""$schema": "scenario.schema.json""#))
    );
    fs::write(directory.join("scenarios/first.jsonc"), "mine").unwrap();
    assert!(printed(&directory, "init", 3).contains("exists already"));
    assert_eq!(read("first.jsonc"), "mine");
}

#[test]
fn init_hides_failures_from_git_and_keeps_the_settings_of_the_user() {
    let directory = directory_with("installed/proptest", &[(".gitignore", "mine\n")]);
    let wrote = printed(&directory, "init --proptest -- -new", 0);
    assert!(wrote.ends_with(&format!("next: cd ./-new{THEN}cargo test\n")), "{wrote}");
    assert_eq!(fs::read_to_string(directory.join("-new/.gitignore")).unwrap(), "/target/\n.seaworthy/\n");

    printed(&directory, "init --proptest .", 0);
    assert_eq!(fs::read_to_string(directory.join(".gitignore")).unwrap(), "mine\n");
}

#[test]
fn init_suggests_no_path_that_looks_like_an_option() {
    let wrote = printed(&directory_with("installed/hyphen", &[]), "init --adapter python -- -new", 0);
    let next = wrote.lines().last().unwrap();
    assert!(next.contains("./-new") && next.contains(" --project "), "{wrote}");
}

/// `cargo xtask package` builds the package, and `nodes::adapter_mistakes` runs the adapter in Python.
#[test]
fn init_writes_a_rust_package_that_cargo_reads_and_replaces_nothing() {
    let directory = directory_with("installed/adapter", &[]);
    let wrote = printed(&directory, "init --adapter rust", 0);
    assert!(
        wrote.ends_with(&format!("next: cd my-raft{THEN}cargo run --release -- check-node\n")),
        "{wrote}"
    );
    let mut cargo = std::process::Command::new(env!("CARGO"));
    let read =
        cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(directory.join("my-raft"));
    let package = &serde_json::from_slice::<Value>(&read.output().unwrap().stdout).unwrap()["packages"][0];
    assert_eq!(package["targets"][0]["kind"][0], "bin");
    assert_eq!(package["dependencies"][0]["features"], serde_json::json!(["cli", "mutations", "strategy"]));
    printed(&directory, "nodes --project my-raft/seaworthy.toml", 0);
    assert!(printed(&directory, "init --adapter python", 3).contains("exists already"));
    assert!(!directory.join("my-raft/adapter.py").exists());
}

/// `cargo xtask templates` builds the package.
#[test]
fn init_writes_a_library_test_that_cargo_reads() {
    let directory = directory_with("installed/library", &[]);
    assert!(printed(&directory, "init --library", 0).contains("next: cd raft-tests && cargo test"));
    let mut cargo = std::process::Command::new(env!("CARGO"));
    let read =
        cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(directory.join("raft-tests"));
    let package = &serde_json::from_slice::<Value>(&read.output().unwrap().stdout).unwrap()["packages"][0];
    assert_eq!(package["targets"][0]["name"], "simulation");
    assert_eq!(package["dependencies"][0]["name"], "seaworthy-library");
}

/// `cargo xtask templates` builds the package.
#[test]
fn init_writes_a_package_on_tokio_with_its_flag() {
    let directory = directory_with("installed/tokio", &[]);
    printed(&directory, "init --adapter tokio", 0);
    let mut cargo = std::process::Command::new(env!("CARGO"));
    let read =
        cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(directory.join("my-raft"));
    let package = &serde_json::from_slice::<Value>(&read.output().unwrap().stdout).unwrap()["packages"][0];
    let names = Vec::from_iter(package["dependencies"].as_array().unwrap().iter().map(|it| &it["name"]));
    assert_eq!(names, ["seaworthy", "seaworthy-tokio", "serde", "tokio"]);
    let settings = fs::read_to_string(directory.join("my-raft/.cargo/config.toml")).unwrap();
    assert!(settings.ends_with("[build]\nrustflags = [\"--cfg\", \"tokio_unstable\"]\n"), "{settings}");
}

#[test]
#[ignore = "slow"]
fn messages_name_pages_that_the_program_has_and_no_file_of_the_repository() {
    let empty = directory_with("installed/manual", &[]);
    let page = printed(&empty, "manual checks", 0);
    assert!(
        page.starts_with("# What a pass means\n") && page.contains("](seaworthy manual go#stalls)"),
        "{page}"
    );
    assert!(printed(&empty, "manual cheks", 2).contains("checks"));
    assert!(printed(&empty, "manual server-tests", 2).contains(" manual` lists the pages"));

    let index = printed(&empty, "manual", 0);
    let is_product = |path: &str| {
        ["src/", "crates/", "engines/"].iter().any(|root| path.starts_with(root)) && !path.contains("test")
    };
    let mut count = 0;
    for (path, source) in texts(&[".rs", ".jsonc"]).into_iter().filter(|(path, _)| is_product(path)) {
        // Where a string ends after those words, the code looks for hints.
        for rest in source.split("`seaworthy manual ").skip(1).filter(|rest| !rest.starts_with('"')) {
            let page = rest.split('`').next().unwrap();
            assert!(
                page == "PAGE" || index.lines().any(|line| line.starts_with(&format!("{page} "))),
                "{path}: {page}"
            );
            count += 1;
        }

        let code = source
            .split("#[cfg(test)]")
            .next()
            .unwrap()
            .lines()
            .filter(|line| !line.trim_start().starts_with(['/', '#']));
        let named = code
            .filter(|line| line.contains("docs/") && line.contains(".md") && !line.contains("include_str"));
        if path != "crates/cli/src/commands/manual.rs" {
            assert_eq!(named.collect::<Vec<_>>(), [""; 0], "{path}");
        }
    }

    assert!(count >= 5, "only {count} references are found");
}
