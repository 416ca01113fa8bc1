//! Builds a whole server from its unchanged main package, and its client as a second program.
//!
//! Stacks and stalls show the user's modules, the server's repository, and its libraries for consensus and
//! storage. For etcd, that is `go.etcd.io/etcd`, `go.etcd.io/raft` and Bolt, but not its logger.

use super::toolchain::{Busy, Platform};
use super::{Build, GENERATED, Guest, Module, Package, diagnosis, is_own_or_raft};
use crate::cache::Cache;
use seaworthy::cli::Progress;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// The package that a client file imports.
const CLIENT: &str = "seaworthy/client";

/// What the names of libraries for consensus and storage contain.
const LIBRARIES: [&str; 6] = ["raft", "dragonboat", "bolt", "pebble", "badger", "leveldb"];

/// The hosts on which a repository has an owner and a name.
const FORGES: [&str; 5] = ["github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "golang.org"];

const SEE_SERVERS: &str = "see `seaworthy-go manual servers`";

/// The time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// Returns the parts of a module's path that name its repository.
fn repository(module: &str) -> Vec<&str> {
    let has_owner = module.split('/').next().is_some_and(|host| FORGES.contains(&host));
    let parts = if has_owner { 3 } else { 2 };
    module.split('/').take(parts).collect()
}

/// Returns whether stacks and stalls show a module that the module `server` uses.
fn belongs_to(server: &str, module: &str) -> bool {
    let name = module.to_lowercase();
    repository(module) == repository(server)
        || LIBRARIES.iter().any(|word| name.contains(word))
        || name.split(['/', '-']).any(|word| word == "wal")
}

/// Returns the user's modules, and those of the packages that are `chosen`.
fn own_modules(packages: &[&Package], chosen: impl Fn(&Package) -> bool) -> Vec<String> {
    let own = packages.iter().filter(|one| one.module.main || chosen(one));
    let paths: BTreeSet<&str> = own.map(|one| &*one.module.path).collect();
    paths.into_iter().filter(|path| !matches!(*path, "" | "seaworthy")).map(String::from).collect()
}

/// Checks that Go has found a main package for the name `server`.
fn check_main(package: &Package, server: &str, directory: &Path) -> Result<(), String> {
    match &package.error {
        Some(error) if !package.invalid_go_files.is_empty() => {
            let errors = format!("{}: {}", error.pos, error.err);
            Err(diagnosis::of_own_code(errors.trim_start_matches(": "), directory))
        }
        Some(error) if package.name.is_empty() => {
            let advice = if server.starts_with('.') {
                "expected the directory of a main package, relative to that of the client".to_string()
            } else {
                format!("run `go get -tool {server}` in your module; if it is a directory, write ./{server}")
            };
            let why = error.err.split([';', '\n']).next().unwrap_or_default();
            let why = why.trim_end_matches(": import lookup disabled by -mod=readonly");
            Err(format!("cannot find the server {server}: {why}\n{advice}"))
        }

        _ if package.name != "main" => Err(format!(
            "the server {server} is the package `{}`, expected `main`\n\
             a path in `server` starts at the directory of the client; {SEE_SERVERS}",
            package.name
        )),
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
) -> Result<Guest, String> {
    if server.contains("...") || server.contains('@') {
        return Err(format!(
            "the server {server} has a pattern or a version, expected one package of go.mod"
        ));
    }

    let mut build = Build::new(directory, cache, busy)?;
    let packages = build.list(server, Platform::Linux, busy)?;
    let main = packages.last().cloned().unwrap_or_default();
    check_main(&main, server, directory)?;
    if packages.iter().any(|one| one.module.path == "seaworthy") {
        return Err(format!(
            "the server {server} imports a package of Seaworthy\n\
             move the client file or the adapter to a package of its own; {SEE_SERVERS}"
        ));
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
pub(crate) fn client(directory: &Path, cache: &Cache, name: &str, busy: Busy<'_>) -> Result<Guest, String> {
    const TARGET: &str = "./seaworthy_generated";

    let mut build = Build::new(directory, cache, busy)?;
    let (imported, package) = build.survey(busy)?;
    if !imported.iter().any(|one| one.import_path == CLIENT) {
        return Err(format!(
            "this package has no client file\n\
             add a file with the build tag `seaworthy` whose `init` calls `client.Register` of {CLIENT}\n\
             {SEE_SERVERS}"
        ));
    }
    if package.name == "main" {
        return Err(format!(
            "the client file is in the package `main`, expected another name\n{SEE_SERVERS}"
        ));
    }

    let previous = build.begin(name, busy)?;
    let text =
        format!("package main\nimport _ {}\nfunc main() {{ select {{}} }}\n", json!(package.import_path));
    build.add(vec![(build.directory.join(TARGET).join(GENERATED).components().collect(), text)])?;

    let surveyed: Vec<_> = imported.iter().chain([&package]).collect();
    let built = build.finish(TARGET, previous, &surveyed, false, busy)?;
    Ok(Guest { own: own_modules(&surveyed, |one| package.imports.contains(&one.import_path)), ..built })
}

/// Does some work. From its first call of `busy` on, it shows `what` it does, and then for how long.
#[expect(clippy::disallowed_types, reason = "the time of a build decides only when a line is shown")]
pub(crate) fn with_progress<T: Send>(
    what: &str,
    progress: Progress<'_>,
    work: impl FnOnce(Busy<'_>) -> T + Send,
) -> T {
    let (sender, steps) = mpsc::channel();
    std::thread::scope(|scope| {
        let worker = scope.spawn(move || work(&mut || sender.send(()).unwrap_or_default()));
        if steps.recv().is_ok() {
            progress(&format!("{what}; later commands reuse the result"));
        }

        let start = std::time::Instant::now();
        let mut due = PROGRESS_INTERVAL;
        loop {
            match steps.recv_timeout(due.saturating_sub(start.elapsed())) {
                Ok(()) => {}
                Err(RecvTimeoutError::Timeout) => {
                    progress(&format!("{what}: {} s so far", due.as_secs()));
                    due += PROGRESS_INTERVAL;
                }
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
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

    #[test]
    fn only_work_that_is_busy_shows_progress() {
        let mut lines = Vec::new();
        assert_eq!(with_progress("reading", &mut |line| lines.push(line.to_string()), |_| 7), 7);
        with_progress("compiling", &mut |line| lines.push(line.to_string()), |busy| busy());
        assert_eq!(lines, ["compiling; later commands reuse the result"]);
    }
}
