//! Builds a server from its unchanged main package, and its client as a second program.
//!
//! Stacks and stalls show the user's modules, the server's repository, and its libraries for consensus and
//! storage. For etcd, that is `go.etcd.io/etcd`, `go.etcd.io/raft` and Bolt, but not its logger.

use super::toolchain::{Busy, Platform};
use super::{Build, Guest, Module, Package, diagnosis, is_own_or_raft};
use crate::cache::Cache;
pub(crate) use seaworthy_cli::go_build::with_progress;
use seaworthy_cli::go_build::{BuildError, client};
use seaworthy_linux::go_names::{belongs_to, repository};
use std::collections::BTreeSet;
use std::path::Path;

const SEE_SERVERS: &str = "see `seaworthy-go manual library-reference`";
const SEE_CLIENTS: &str = "see `seaworthy-go manual clients`";

/// Returns the user's modules, and those of the packages that are `chosen`.
fn own_modules(packages: &[&Package], chosen: impl Fn(&Package) -> bool) -> Vec<String> {
    let own = packages.iter().filter(|one| one.module.main || chosen(one));
    let paths: BTreeSet<&str> = own.map(|one| &*one.module.path).collect();
    paths.into_iter().filter(|path| !matches!(*path, "" | "seaworthy")).map(String::from).collect()
}

/// Checks that Go has found a main package for the name `server`.
fn check_main(package: &Package, server: &str, directory: &Path) -> Result<(), BuildError> {
    match &package.error {
        Some(error) if !package.invalid_go_files.is_empty() => {
            let errors = format!("{}: {}", error.pos, error.err);
            Err(BuildError::Source(diagnosis::of_own_code(errors.trim_start_matches(": "), directory)))
        }
        Some(error) if package.name.is_empty() => {
            let advice = if server.starts_with('.') {
                "expected the directory of a main package, relative to that of the client".to_string()
            } else {
                format!("run `go get -tool {server}` in your module; if it is a directory, write ./{server}")
            };
            let why = error.err.split([';', '\n']).next().unwrap_or_default();
            let why = why.trim_end_matches(": import lookup disabled by -mod=readonly");
            Err(BuildError::Package(format!("cannot find the server {server}: {why}\n{advice}")))
        }

        _ if package.name != "main" => Err(BuildError::Package(format!(
            "the server {server} is the package `{}`, expected `main`\n\
             a path in `server` starts at the directory of the client; {SEE_SERVERS}",
            package.name
        ))),
        _ => Ok(()),
    }
}

/// Builds a main package with the module of `directory`. `server` is its import path, or its path from there.
/// `name` is its file in the cache.
pub(crate) fn server(
    directory: &Path,
    server: &str,
    is_counted: bool,
    cache: &Cache,
    name: &str,
    busy: Busy<'_>,
) -> Result<Guest, BuildError> {
    if server.contains("...") || server.contains('@') {
        return Err(BuildError::Package(format!(
            "the server {server} has a pattern or a version, expected one package of go.mod"
        )));
    }

    let mut build = Build::new(directory, cache, busy)?;
    let packages = build.list(server, Platform::Linux, busy)?;
    let main = packages.last().cloned().unwrap_or_default();
    check_main(&main, server, directory)?;
    if packages.iter().any(|one| one.module.path == "seaworthy") {
        return Err(BuildError::Package(format!(
            "the server {server} imports a package of Seaworthy\n\
             move the client file or the adapter to a package of its own; {SEE_SERVERS}"
        )));
    }

    build.server = Some(main.import_path.clone());
    let previous = build.begin(name, busy)?;
    let surveyed: Vec<_> = packages.iter().collect();
    if is_counted {
        let is_of_server = |module: &Module| repository(&module.path) == repository(&main.module.path);
        let counted = own_modules(&surveyed, |one| is_of_server(&one.module) || is_own_or_raft(&one.module));
        build.rafts.extend(counted);
        build.is_counted = true;
    }
    let built = build.finish(&main.import_path, previous, &surveyed, false, busy)?;
    let own = own_modules(&surveyed, |one| belongs_to(&main.module.path, &one.module.path));
    Ok(Guest { own, version: main.module.version, ..built })
}

/// Builds the package with the client file. `name` is its file in the cache.
pub(crate) fn client(
    directory: &Path,
    cache: &Cache,
    name: &str,
    busy: Busy<'_>,
) -> Result<Guest, BuildError> {
    let mut build = Build::new(directory, cache, busy)?;
    let (imported, package) = build.survey(busy)?;
    let has_import = imported.iter().any(|one| one.import_path == client::IMPORT);
    client::check(&package.name, has_import)
        .map_err(|why| BuildError::Package(format!("{why}\n{SEE_CLIENTS}")))?;

    let previous = build.begin(name, busy)?;
    build.overlay.add(client::main_package(
        &build.directory,
        &package.import_path,
        "func main() { select {} }",
    ))?;

    let surveyed: Vec<_> = imported.iter().chain([&package]).collect();
    let built = build.finish(client::TARGET, previous, &surveyed, false, busy)?;
    Ok(Guest { own: own_modules(&surveyed, |one| package.imports.contains(&one.import_path)), ..built })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_owns_its_repository_and_its_libraries_for_raft_and_storage() {
        let of_etcd = |module: &&str| belongs_to("go.etcd.io/etcd/server/v3", module);
        let own = ["go.etcd.io/etcd/pkg/v3", "go.etcd.io/raft/v3", "go.etcd.io/bbolt", "github.com/a/go-wal"];
        assert!(own.iter().all(of_etcd));
        assert!(!["go.etcd.io/gofail", "go.uber.org/zap", "github.com/tidwall/gjson"].iter().any(of_etcd));
        assert!(!belongs_to("github.com/nats-io/nats-server/v2", "github.com/nats-io/nuid"));
    }
}
