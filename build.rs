//! Lists the example scenarios, the pages of the manual and the files of the Go module for `src/`. Rust
//! tests need only the examples.
//!
//! The program contains them, with one exception: a build with the dev profile in a checkout reads the manual
//! when it runs, so that a changed page rebuilds nothing.

#![expect(clippy::disallowed_methods, reason = "Cargo talks to a build script through the environment")]

use std::error::Error;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Adds the files in and below a directory.
fn collect(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, found)?;
        } else {
            found.push(path);
        }
    }
    Ok(())
}

/// Returns the code for the name and text of each file below `directory` for whose path `name_of` has a name.
fn embed(directory: &str, name_of: fn(&str) -> Option<&str>) -> Result<String, Box<dyn Error>> {
    let mut files = Vec::new();
    collect(Path::new(directory), &mut files)?;
    files.sort();

    let mut list = String::new();
    for file in files {
        let path = file.strip_prefix(directory)?.to_string_lossy().replace('\\', "/");
        if let Some(name) = name_of(&path) {
            let path = format!("/{directory}/{path}");
            writeln!(list, "({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),")?;
        }
    }
    Ok(format!("&[{list}]"))
}

/// Returns the name of an example scenario.
fn example_name(path: &str) -> Option<&str> {
    path.strip_suffix(".json").filter(|name| !name.ends_with(".schema"))
}

/// Returns the name of a file of the Go module, unless only tests use it.
fn go_name(path: &str) -> Option<&str> {
    let is_for_tests = path.ends_with("_test.go") || path.contains("/testdata/");
    ((path == "go.mod" || path.ends_with(".go")) && !is_for_tests).then_some(path)
}

/// Returns whether the sources are a checkout of the user. A package has no other crates in it, and Cargo
/// marks the copies that it may delete.
fn is_checkout() -> bool {
    Path::new("crates/cli/Cargo.toml").is_file() && !Path::new(".cargo-ok").exists()
}

fn main() -> Result<(), Box<dyn Error>> {
    // With the whole path, Cargo runs this script again after the sources have moved.
    let sources = env::var("CARGO_MANIFEST_DIR")?;
    println!("cargo::rerun-if-changed={sources}/build.rs");
    println!("cargo::rerun-if-changed=scenarios");
    let directory = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(directory.join("examples.rs"), embed("scenarios", example_name)?)?;
    if env::var_os("CARGO_FEATURE_CLI").is_none() {
        return Ok(());
    }

    let manual = if env::var("PROFILE")? == "debug" && is_checkout() {
        "None".to_string()
    } else {
        println!("cargo::rerun-if-changed=docs");
        format!("Some({})", embed("docs", |path| path.strip_suffix(".md"))?)
    };

    println!("cargo::rerun-if-changed=go");
    fs::write(directory.join("go_module.rs"), embed("go", go_name)?)?;

    let schema = r#"include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/scenario.schema.json"))"#;
    let bundle = format!(
        "Bundle {{ sources: {sources:?}, examples: crate::EXAMPLES, schema: {schema}, templates: TEMPLATES, \
         manual: {manual}, go_module: GO_MODULE }}"
    );
    Ok(fs::write(directory.join("bundle.rs"), bundle)?)
}
