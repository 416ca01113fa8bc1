//! `init --server`: writes the server configuration and the client of a Linux program, or of a main package
//! in Go.

use super::{check_new, client_manifest, template, warn_without_sources, write_all};
use crate::args::Language;
use crate::edition::{Edition, quoted_program};
use crate::nodes::go;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::words::shown;
use std::path::{Component, Path, PathBuf};
use toml_writer::ToTomlValue;

/// The directory of the client, below that of the project file.
const CLIENT: &str = "seaworthy";

/// Writes the files for `server` into `folder`. A language asks for the client of a program.
pub(super) fn init(
    folder: &Path,
    server: &str,
    language: Option<Language>,
    edition: Edition,
    output: &mut Output,
) -> Result<Exit, Failure> {
    if language.is_none() && is_package(folder, server, edition) {
        edition.go(&format!("--server {}", quoted(server)))?;
        return for_package(folder, server, output);
    }
    for_program(folder, server, language.unwrap_or(Language::Python), output)
}

/// Returns whether the argument is meant as a Go package. For `seaworthy-go`, all is that names no program.
fn is_package(folder: &Path, server: &str, edition: Edition) -> bool {
    if !edition.has_go() {
        return go::is_package(&folder.join(server));
    }

    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_installed = std::env::split_paths(&path).any(|directory| directory.join(server).is_file());
    let names_a_file = folder.join(server).is_file() || Path::new(server).is_file() || is_installed;
    folder.join(server).is_dir() || !names_a_file
}

fn for_package(folder: &Path, main: &str, output: &mut Output) -> Result<Exit, Failure> {
    seaworthy_scenario::project::scalars::main_package(main)
        .map_err(|why| Failure::new(Exit::Usage, format!("--server {}: {why}", quoted(main))))?;
    let is_local = main.starts_with('.') || folder.join(main).is_dir();
    if is_local && !go::is_package(&folder.join(main)) {
        let what = "expected a program, or the directory of a main package in Go";
        return Err(Failure::file(&folder.join(main), what));
    }

    // The client is one directory below the project file.
    let names = main.split('/').filter(|name| !matches!(*name, "" | "."));
    let mut from_client = if is_local { vec![".."] } else { Vec::new() };
    from_client.extend(names);
    let keys = template("server/package.toml").replace("\"PACKAGE\"", &from_client.join("/").to_toml_value());
    write_files(folder, &keys, vec![copy("client.go")], output)?;

    if !is_local && !output.quiet {
        output.line(&format!("if the server is in another module, run: go get -tool {}", quoted(main)))?;
    }
    output.next(&format!("{} check-node --go {}", quoted_program(), quoted(&argument(folder))))?;
    Ok(Exit::Clean)
}

fn for_program(
    folder: &Path,
    server: &str,
    language: Language,
    output: &mut Output,
) -> Result<Exit, Failure> {
    if folder.join(server).is_dir() {
        return Err(Failure::file(&folder.join(server), "this is a directory, expected a program"));
    }

    let (client, files) = match language {
        Language::Python => (
            "client = [\"python3\", \"-S\", \"seaworthy/client.py\"]\n\
             client_folders = [\"seaworthy/seaworthy_client.py\"]",
            vec![copy("client.py"), copy("seaworthy_client.py")],
        ),
        Language::Rust => ("client = \"seaworthy/target/release/client\"", rust_package()),
        Language::Go => ("go = \"seaworthy\"", vec![copy("client.go")]),
    };
    let keys = template("server/program.toml")
        .replace("# CLIENT", client)
        .replace("\"PROGRAM\"", &from_project(folder, server).to_toml_value());
    write_files(folder, &keys, files, output)?;

    let word = |path: PathBuf| quoted(&argument(path.strip_prefix(".").unwrap_or(&path)));
    let mut next = format!("{} check-node", quoted_program());
    if folder != Path::new(".") {
        next += &format!(" --project {}", word(folder.join("seaworthy.toml")));
    }
    if language == Language::Rust {
        warn_without_sources(output);
        let manifest = word(folder.join(CLIENT).join("Cargo.toml"));
        output.next_two(&format!("cargo build --release --manifest-path {manifest}"), &next)?;
    } else {
        output.next(&next)?;
    }
    Ok(Exit::Clean)
}

/// The name of a file in the directory of the client, and its text.
type File = (&'static str, String);

/// Returns a file that has the name of its template.
fn copy(name: &'static str) -> File {
    (name, template(&format!("server/{name}")))
}

fn rust_package() -> Vec<File> {
    vec![
        ("Cargo.toml", client_manifest()),
        ("src/main.rs", template("server/client.rs")),
        (".gitignore", "/target/\n".into()),
    ]
}

/// Returns how the server configuration in `folder` names a program. The argument is a name, or a path from
/// that folder or else from the current directory.
fn from_project(folder: &Path, server: &str) -> String {
    let path = Path::new(server);
    if path.is_absolute() {
        return server.into();
    }
    if folder.join(path).is_file() {
        return if server.contains('/') { server.into() } else { format!("./{server}") };
    }
    if !path.is_file() {
        return server.into();
    }

    let depth = folder.components().filter(|part| *part != Component::CurDir);
    let up: Option<String> =
        depth.map(|part| matches!(part, Component::Normal(_)).then_some("../")).collect();
    match up {
        Some(up) => up + server.trim_start_matches("./"),
        None => std::path::absolute(path).map_or_else(|_| server.into(), |path| path.display().to_string()),
    }
}

/// Writes the files of the client, and a server configuration that begins with `keys`. If there is a project
/// file already, prints the configuration instead.
fn write_files(folder: &Path, keys: &str, client: Vec<File>, output: &mut Output) -> Result<(), Failure> {
    let config = format!("{keys}\n{}", template("server/start.toml"));
    let project = folder.join("seaworthy.toml");
    let has_project = project.is_file();

    let mut new = Vec::new();
    if !has_project {
        new.push((project.clone(), config.clone()));
    }
    for (name, text) in client {
        new.push((folder.join(CLIENT).join(name), text));
    }
    check_new(&new)?;
    write_all(&new, output)?;

    if has_project {
        output.line(&format!("add this to {}:\n", shown(&project)))?;
        output.raw(format!("{config}\n").as_bytes())?;
    }
    if !output.quiet {
        output.line("adapt the server configuration to your server's flags, and the client to its API")?;
    }
    Ok(())
}
