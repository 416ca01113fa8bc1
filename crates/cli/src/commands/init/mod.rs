//! `seaworthy init`: writes a first scenario, adapter, client or test.
//!
//! It never replaces a user's file.

mod cargo;
mod server;
mod server_test;

use crate::args::{Adapter, Init};
use crate::bundle::Bundle;
use crate::edition::{Edition, HAS_SERVERS, lacks_servers, program, quoted_program};
use crate::input::embedded;
use crate::nodes::go;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::{Replay, argument, quoted};
use seaworthy_failure::stored::FOLDER;
use seaworthy_failure::words::shown;
use std::path::{Path, PathBuf};

/// Returns the text of a file in `templates/`.
fn template(path: &str) -> String {
    Bundle::installed().template(path).to_string()
}

/// The name of the node in the templates.
const NODE: &str = "my-raft";

/// The features of the simulator that an adapter in Rust needs for its program and its test.
const ADAPTER_FEATURES: &str = r#"["cli", "mutations", "strategy"]"#;

/// Returns the names and the texts of the files of an adapter. The project file, if any, is the first.
fn adapter(kind: Adapter, folder: &Path, edition: Edition) -> Result<Vec<(&'static str, String)>, Failure> {
    let accept = template("accept.toml");

    Ok(match kind {
        Adapter::Rust => {
            let package = package(NODE, ADAPTER_FEATURES);
            vec![
                ("seaworthy.toml", accept),
                ("Cargo.toml", format!("{package}\n{}", template("rust/profile.toml"))),
                ("src/main.rs", template("rust/main.rs")),
                ("src/adapter.rs", template("rust/adapter.rs")),
                ("src/raft.rs", template("rust/raft.rs")),
            ]
        }
        Adapter::Tokio => {
            let package = package(NODE, ADAPTER_FEATURES);
            let dependencies = own_crate("tokio") + "\n" + &template("tokio/dependencies.toml");
            let profile = template("rust/profile.toml") + &template("tokio/profile.toml");
            vec![
                ("seaworthy.toml", accept),
                ("Cargo.toml", format!("{package}{dependencies}\n{profile}")),
                (".cargo/config.toml", template("tokio/config.toml")),
                ("src/main.rs", template("rust/main.rs")),
                ("src/adapter.rs", template("tokio/adapter.rs")),
                ("src/raft.rs", template("tokio/raft.rs")),
            ]
        }
        Adapter::Python => vec![
            ("seaworthy.toml", format!("[node.{NODE}]\ncommand = \"python3 adapter.py\"\n\n{accept}")),
            ("adapter.py", template("python/adapter.py")),
            ("raft.py", template("python/raft.py")),
            ("seaworthy_node.py", template("python/seaworthy_node.py")),
        ],
        Adapter::Go => {
            let text = (edition.go("--adapter go")?.adapter)(folder);
            vec![("seaworthy.go", text.map_err(|why| go::failure(&shown(folder), &why))?)]
        }
    })
}

/// The file of the JSON schema, next to the scenarios. It is generated, so a newer program replaces it.
const SCHEMA: &str = "scenario.schema.json";

/// What a manifest has in place of the path of sources that are not found.
const NO_SOURCES: &str = "PATH-OF-A-CHECKOUT";

/// Returns the directory with the sources of this program: that of its archive, or where it was built.
fn sources() -> Option<PathBuf> {
    let program = std::env::current_exe().ok();
    // Some systems name the link that has started the program.
    let linked = program.as_ref().and_then(|link| Some(link.parent()?.join(link.read_link().ok()?)));
    let in_archive = linked.or(program).map(|program| program.with_file_name("source"));
    let has_sources = |directory: &PathBuf| directory.join("templates/first_test.rs").is_file();
    in_archive.into_iter().chain([Bundle::installed().sources.into()]).find(has_sources)
}

/// Warns that a manifest has no path for Seaworthy, if so.
fn warn_without_sources(output: &mut Output) {
    if sources().is_none() {
        output.warn(&format!(
            "warning: the sources of this program are gone: replace {NO_SOURCES} in Cargo.toml"
        ));
    }
}

/// Returns the key with which a dependency names a directory.
fn path_key(directory: &Path) -> String {
    format!("path = {}", serde_json::Value::from(directory.to_string_lossy()))
}

/// Returns the beginning of a manifest that depends on the simulator.
fn package(name: &str, features: &str) -> String {
    manifest(name, &simulator(features))
}

/// Returns the line of a manifest that depends on the simulator.
fn simulator(features: &str) -> String {
    let path = path_key(&sources().unwrap_or_else(|| NO_SOURCES.into()));
    format!("seaworthy = {{ {path}, default-features = false, features = {features} }}")
}

/// Returns the line of a manifest that depends on one of the packages in `crates/`.
fn own_crate(name: &str) -> String {
    let directory = sources().unwrap_or_else(|| NO_SOURCES.into()).join(format!("crates/{name}"));
    // Sources from a registry have only the root package.
    let is_from_registry = sources().is_some() && !directory.is_dir();
    let key = if is_from_registry {
        format!("version = \"={}\"", env!("CARGO_PKG_VERSION"))
    } else {
        path_key(&directory)
    };
    format!("seaworthy-{name} = {{ {key} }}")
}

/// Returns the manifest of a client in Rust.
fn client_manifest() -> String {
    manifest("client", &own_crate("client")) + &template("server/dependencies.toml")
}

/// Returns a manifest up to its dependency on one of our packages. That is no dev-dependency even for
/// tests, because `cargo doc -p` would panic.
fn manifest(name: &str, dependency: &str) -> String {
    format!(
        r#"[package]
name = "{name}"
edition = "2024"

# A workspace of its own, so that it builds inside another one.
[workspace]

[dependencies]
# To share this package, replace each path to Seaworthy with a git repository that others can reach too.
{dependency}
"#
    )
}

/// Returns the names and the texts of the files of a property test. The manifest is the first.
fn property_test() -> Vec<(&'static str, String)> {
    let package = package("raft-tests", r#"["strategy", "mutations"]"#);
    let profile = template("test_profile.toml") + &template("own_profile.toml");
    vec![("Cargo.toml", format!("{package}\n{profile}")), ("tests/first.rs", template("first_test.rs"))]
}

/// Does the same for a test of a Raft library.
fn library_test() -> Vec<(&'static str, String)> {
    let package = manifest("raft-tests", &own_crate("library")) + &template("library/dependencies.toml");
    let profile = server_profile() + &template("library/profile.toml");
    vec![
        ("Cargo.toml", format!("{package}\n{profile}")),
        ("tests/simulation/main.rs", template("library/main.rs")),
        ("tests/simulation/raft.rs", template("tokio/raft.rs")),
        ("tests/simulation/files.rs", template("library/files.rs")),
    ]
}

/// Returns the profile of a test that runs a server. Its runs take seconds, so optimisation soon pays.
fn server_profile() -> String {
    template("test_profile.toml").replace("opt-level = 1", "opt-level = 2")
        + &template("server/test_profile.toml")
}

/// Returns the settings for other tools that a Cargo package lacks. Those of the user stay.
fn missing_settings(folder: &Path, has_tests: bool) -> Vec<(PathBuf, String)> {
    let mut files = vec![(folder.join(".gitignore"), format!("/target/\n{FOLDER}/\n"))];
    if has_tests {
        files.push((folder.join(".config/nextest.toml"), template("nextest.toml")));
    }
    files.retain(|(path, _)| path.symlink_metadata().is_err());
    files
}

pub(crate) fn init(args: &Init, edition: Edition, output: &mut Output) -> Result<Exit, Failure> {
    if args.go_module {
        return go_module(
            args.folder.as_deref().unwrap_or_else(|| Path::new(".seaworthy-go")),
            edition,
            output,
        );
    }

    let package = args.folder.as_deref().unwrap_or_else(|| Path::new("."));
    if let Some(server) = &args.server {
        if !HAS_SERVERS {
            return Err(lacks_servers("--server"));
        }
        if args.proptest {
            return server_test::init(package, server, output);
        }
        return server::init(package, server, args.client, edition, output);
    }

    let copy = args.from.as_deref().map(copy_of).transpose()?;
    let is_test = args.proptest || args.library;
    let is_go = copy.is_none() && !is_test && edition.has_go() && go::is_package(package);
    let kind = args.adapter.or_else(|| is_go.then_some(Adapter::Go));
    let (default, files) = match (kind, &copy) {
        (Some(kind), _) => (if kind == Adapter::Go { "." } else { NODE }, adapter(kind, package, edition)?),
        _ if args.library => ("raft-tests", library_test()),
        _ if args.proptest => ("raft-tests", property_test()),
        (_, Some((name, text))) => ("scenarios", vec![(name.as_str(), text.clone())]),
        (_, None) => ("scenarios", vec![("first.jsonc", template("first.jsonc"))]),
    };

    let folder = args.folder.as_deref().unwrap_or_else(|| Path::new(default));
    let mut files: Vec<(PathBuf, String)> =
        files.into_iter().map(|(name, text)| (folder.join(name), text)).collect();
    check_new(&files)?;
    if !is_test && kind.is_none() {
        files.push((folder.join(SCHEMA), Bundle::installed().schema.to_string()));
    }

    let is_cargo_package = is_test || matches!(kind, Some(Adapter::Rust | Adapter::Tokio));
    if is_cargo_package {
        files.extend(missing_settings(folder, is_test));
    }

    write_all(&files, output)?;

    if is_cargo_package {
        warn_without_sources(output);
    }
    if kind == Some(Adapter::Go) && !output.quiet && folder.join("main.go").is_file() {
        output.line("to test this package as a server, remove that file and use `init --server .`")?;
    }

    let first = files.swap_remove(0).0;
    // `cd` would take a leading hyphen for an option.
    let here = if folder.to_string_lossy().starts_with('-') { "./" } else { "" };
    let enter = format!("cd {here}{}", quoted(&folder.to_string_lossy()));
    let seaworthy = quoted_program();
    match kind {
        Some(Adapter::Rust | Adapter::Tokio) => {
            output.next_two(&enter, "cargo run --release -- check-node")?
        }
        Some(Adapter::Python) => {
            let project = quoted(&argument(&first));
            output.next(&format!("{seaworthy} check-node --node {NODE} --project {project}"))?;
        }
        Some(Adapter::Go) => output.next(&format!("{seaworthy} nodes --go {}", quoted(&argument(folder))))?,
        None if is_test => output.next_two(&enter, "cargo test")?,
        None => {
            let replay = Replay { program: program(), scenario: Some(first), ..Replay::default() };
            output.next(&replay.command("run", None))?;
        }
    }
    Ok(Exit::Clean)
}

fn check_new(files: &[(PathBuf, String)]) -> Result<(), Failure> {
    if let Some((path, _)) = files.iter().find(|(path, _)| path.symlink_metadata().is_ok()) {
        return Err(Failure::file(path, "this file exists already; remove it, or name another directory"));
    }
    Ok(())
}

fn write_all(files: &[(PathBuf, String)], output: &mut Output) -> Result<(), Failure> {
    for (path, text) in files {
        write(path, text)?;
        if !output.quiet {
            output.line(&format!("wrote {}", shown(path)))?;
        }
    }
    Ok(())
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    let created = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    created.and_then(|()| std::fs::write(path, text)).map_err(|error| Failure::file(path, error))
}

/// Writes the Go module into a directory that is empty, or holds an earlier copy.
fn go_module(folder: &Path, edition: Edition, output: &mut Output) -> Result<Exit, Failure> {
    let files = edition.go("--go-module")?.module;
    let is_empty = folder.read_dir().map_or(true, |mut entries| entries.next().is_none());
    let manifest = std::fs::read_to_string(folder.join("go.mod")).unwrap_or_default();
    if !is_empty && manifest.lines().next() != Some("module seaworthy") {
        return Err(Failure::file(folder, "this directory has other files; name an empty one"));
    }
    for (name, text) in files {
        write(&folder.join(name), text)?;
    }
    if !output.quiet {
        output.line(&format!("wrote the Go module seaworthy to {}", shown(folder)))?;
        output.line("let your editor build with -tags=seaworthy, and add the module to a go.work")?;
    }
    output.next(&format!("go work init . {}", quoted(&argument(folder))))?;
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
