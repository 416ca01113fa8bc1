//! `seaworthy init`: writes a first scenario, or a first property test. It never replaces a file that people write.

use crate::cli::output::{Output, shown};
use crate::cli::run::program;
use crate::cli::{Exit, Failure, embedded};
use crate::report::{Replay, quoted};
use clap::Args;
use std::path::{Path, PathBuf};

#[derive(Args, Debug)]
pub(crate) struct Init {
    /// Directory for the files [default: scenarios; with --proptest, raft-tests]
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Copy this example in place of the first scenario, such as example:figure_8
    #[arg(long, value_name = "EXAMPLE", conflicts_with = "proptest")]
    from: Option<String>,
    /// Write a Cargo package with a property test in place of a scenario
    #[arg(long)]
    proptest: bool,
}

/// The file of the JSON schema, next to the scenarios. It is generated, so a newer program replaces it.
const SCHEMA: &str = "scenario.schema.json";

/// Returns the manifest of a package that depends on this version.
fn manifest() -> String {
    format!(
        r#"[package]
name = "raft-tests"
edition = "2024"

# A workspace of its own, so that it builds inside another one.
[workspace]

[dev-dependencies]
proptest = "1"
# To share this package, name a version or a git repository here that others can reach too.
{}

# The simulator is many times faster when it is optimized.
[profile.dev.package."*"]
opt-level = 1
"#,
        dependency()
    )
}

/// Returns the dependency on the library: on the sources of this program if they are still there, or else on its version.
fn dependency() -> String {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR"));
    let source = if sources.join("Cargo.toml").is_file() {
        format!("path = {}", serde_json::Value::from(env!("CARGO_MANIFEST_DIR")))
    } else {
        format!("version = \"{}\"", env!("CARGO_PKG_VERSION"))
    };
    format!(r#"seaworthy = {{ {source}, default-features = false, features = ["strategy", "mutations"] }}"#)
}

pub(crate) fn init(args: &Init, output: &mut Output) -> Result<Exit, Failure> {
    let default = if args.proptest { "raft-tests" } else { "scenarios" };
    let folder = args.folder.as_deref().unwrap_or_else(|| Path::new(default));
    let files = match &args.from {
        _ if args.proptest => {
            vec![
                ("Cargo.toml".into(), manifest()),
                ("tests/first.rs".into(), include_str!("init/first_test.rs").into()),
            ]
        }
        Some(example) => vec![copy_of(example)?],
        None => vec![("first.jsonc".to_string(), include_str!("init/first.jsonc").to_string())],
    };
    let mut files: Vec<(PathBuf, String)> =
        files.into_iter().map(|(name, text)| (folder.join(name), text)).collect();
    if let Some((path, _)) = files.iter().find(|(path, _)| path.symlink_metadata().is_ok()) {
        return Err(Failure::file(path, "this file exists already; remove it, or name another directory"));
    }
    if !args.proptest {
        files.push((folder.join(SCHEMA), format!("{:#}\n", crate::scenario::schema())));
    }
    for (path, text) in &files {
        let written =
            path.parent().map_or(Ok(()), std::fs::create_dir_all).and_then(|()| std::fs::write(path, text));
        written.map_err(|error| Failure::file(path, error))?;
        if !output.quiet {
            output.line(&format!("wrote {}", shown(path)))?;
        }
    }
    let first = files.swap_remove(0).0;
    output.next(&if args.proptest {
        format!("cargo test --manifest-path {}", quoted(&first.to_string_lossy()))
    } else {
        Replay { program: program(), scenario: Some(first), ..Replay::default() }.command("run", None)
    })?;
    Ok(Exit::Clean)
}

/// Returns the file name and the text for a copy of an example.
fn copy_of(example: &str) -> Result<(String, String), Failure> {
    let path = PathBuf::from(format!("example:{}", example.trim_start_matches("example:")));
    let text =
        embedded::example(&path).unwrap_or_else(|| Err("this is a file, expected an example".to_string()));
    let text = text.map_err(|why| Failure::file(&path, why))?;
    let name = example.trim_end_matches(".json").rsplit([':', '/']).next().unwrap_or(example);
    Ok((format!("{name}.jsonc"), text.replace(&format!("\"../{SCHEMA}\""), &format!("\"{SCHEMA}\""))))
}
