//! `init --server NAME --proptest`: writes a test for a binary of the user's Cargo package.
//!
//! The manifest is the user's, so the lines that it needs are printed.

use super::{check_new, simulator, template, warn_without_sources, write_all};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::words::shown;
use seaworthy_table::FILE_SIZE_MAX;
use seaworthy_table::values::parse;
use seaworthy_text::{file, toml_string};
use std::path::Path;

/// The line of the client for the command line from which the test has it too.
const API: &str = "/// A connection to one node.";

/// Writes the test for `binary` into the package in `folder`.
pub(super) fn init(folder: &Path, binary: &str, output: &mut Output) -> Result<Exit, Failure> {
    if !binary.chars().all(|c| c.is_alphanumeric() || "-_".contains(c)) {
        let what = "with --proptest, expected the name of a binary of your package, without a path";
        return Err(Failure::new(Exit::Usage, format!("--server {}: {what}", quoted(binary))));
    }
    let manifest = folder.join("Cargo.toml");
    let package = package_name(&manifest)?;

    let client = template("server/client.rs");
    let api = &client[client.find(API).expect("the client has a connection")..];
    let test = template("server/test.rs").replace("PROGRAM", binary) + "\n" + api;
    let files = [(folder.join("tests/simulation.rs"), test)];
    check_new(&files)?;
    write_all(&files, output)?;
    warn_without_sources(output);

    let dependencies = simulator(r#"["servers", "strategy"]"#) + "\n" + &template("server/dependencies.toml");
    let of_server = template("server/test_profile.toml").replace("PROGRAM", &toml_string(&package));
    let lines = format!("[dev-dependencies]\n{dependencies}\n{}{of_server}\n", template("test_profile.toml"));
    output.line(&format!(
        "add this to {}, and the profile to the root of its workspace:\n",
        shown(&manifest)
    ))?;
    output.raw(lines.as_bytes())?;

    output.next(&format!("cargo test --manifest-path {} --test simulation", quoted(&argument(&manifest))))?;
    Ok(Exit::Clean)
}

fn package_name(manifest: &Path) -> Result<String, Failure> {
    let advice = "name the directory of the package that has the server";
    let text = file::read_text(manifest, FILE_SIZE_MAX)
        .map_err(|error| Failure::file(manifest, format!("{error}; {advice}")))?;

    let root = parse(&text).map_err(|(_, why)| Failure::file(manifest, why))?;
    let name = root.get("package").and_then(|package| package.get_ref().get("name")?.get_ref().as_str());
    name.map(String::from).ok_or_else(|| Failure::file(manifest, format!("this is no package; {advice}")))
}
