//! `init --server NAME --proptest`: writes a test for a binary of the user's Cargo package.
//!
//! The manifest is the user's, so its dependencies are printed, and its long profile goes into a file.

use super::cargo::{NO_PACKAGE, Package};
use super::{check_new, server_profile, simulator, template, warn_without_sources, write_all};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::stored::FOLDER;
use seaworthy_failure::words::shown;
use seaworthy_record::text::file;
use seaworthy_scenario::project::FILE_SIZE_MAX;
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
    let refusal = |why: String| Failure::file(&manifest, why);
    let text = file::read_text(&manifest, FILE_SIZE_MAX);
    let text = text.map_err(|error| refusal(format!("{error}; {NO_PACKAGE}")))?;
    let package = Package::read(folder, &text).map_err(refusal)?;
    package.check_binary(binary).map_err(refusal)?;

    let client = template("server/client.rs");
    let api = &client[client.find(API).expect("the client has a connection")..];
    let test = template("server/test.rs").replace("PROGRAM", binary) + "\n" + api;
    let files = [(folder.join("tests/simulation.rs"), test)];
    check_new(&files)?;
    // Cargo would give this test the same name.
    check_new(&[(folder.join("tests/simulation/main.rs"), String::new())])?;
    write_all(&files, output)?;

    let advice = "# The server spends much of a run in its own code. To make that faster, add its package \
                  and its busiest dependencies:\n# tokio.opt-level = 1\n";
    let profile = server_profile() + advice;
    let profile_path = folder.join(FOLDER).join("profile.toml");
    // The manifest may lack its last line break.
    write_all(&[(profile_path.clone(), format!("\n{profile}"))], output)?;
    warn_without_sources(output);
    if !output.quiet {
        output.line(&format!("a test that fails writes to {FOLDER}/: add that to your .gitignore"))?;
    }

    let dependencies = simulator(r#"["servers", "strategy"]"#) + "\n" + &template("server/dependencies.toml");
    output.line(&format!("add this to {}:\n", shown(&manifest)))?;
    output.raw(format!("[dev-dependencies]\n{dependencies}\n").as_bytes())?;

    // TOML allows each table only once, and the shells of Windows have no common command to append a file.
    if text.contains("[profile.") || cfg!(windows) {
        output.line(&format!("for faster runs, merge {} into your profiles\n", shown(&profile_path)))?;
    } else {
        output
            .line("for faster runs, append the profile to that file, or to the root of its workspace:\n")?;
        let append =
            format!("cat {} >> {}\n\n", quoted(&argument(&profile_path)), quoted(&argument(&manifest)));
        output.raw(append.as_bytes())?;
    }

    output.next(&format!("cargo test --manifest-path {} --test simulation", quoted(&argument(&manifest))))?;
    Ok(Exit::Clean)
}
