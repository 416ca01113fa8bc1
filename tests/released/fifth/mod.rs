//! What the fifth version (commit c4aa596, `sim_version` 37) added: servers that are Linux programs.
//!
//! - `api.rs`: `Server`, `ServiceModel` and the library for clients, checked by the compiler.
//! - `package.rs`: tests of a server as its manual described them, with a client in Rust and a model.
//! - `store.c`: the server of all these tests, which is also a client that speaks the protocol by itself.
//! - `files/`: a table, with the Python client and library that `init` wrote; a capsule, results and a trace.
//! - `commands.txt`, `python_commands.txt`: command lines that use `files/`; `output.json` has templates.
//!
//! Each compiler makes another binary of the store, so no test here expects a digest.

#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
mod api;
#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
#[allow(clippy::all, clippy::unwrap_used, reason = "a user's code")]
mod package;

use crate::commands::assert_work;
use crate::program::Version;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use test_host::{lacks_native_engine, needs, succeeds};

/// The store, next to the directories in which the commands run.
static STORE: LazyLock<PathBuf> = LazyLock::new(|| {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("released/Fifth");
    fs::create_dir_all(&directory).expect("a directory can be made");

    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/fifth/store.c");
    let built = directory.join(format!("store-{}", std::process::id()));
    assert!(succeeds(Command::new("cc").args(["-O1", "-o"]).arg(&built).arg(source)), "the store compiles");

    // Under nextest, another process may be running the same store already.
    let store = directory.join("store");
    if fs::read(&store).ok() == fs::read(&built).ok() {
        fs::remove_file(built).expect("the copy can be removed");
    } else {
        fs::rename(built, &store).expect("the store can be moved");
    }
    store
});

/// Returns the path of the store, unless this machine cannot run it.
#[track_caller]
pub(crate) fn store() -> Option<&'static Path> {
    if lacks_native_engine() { None } else { Some(&STORE) }
}

#[test]
fn command_lines_work() {
    if store().is_some() {
        assert_work(Version::Fifth, include_str!("commands.txt"), include_str!("output.json"));
    }
}

#[test]
fn the_client_in_python_works() {
    needs!(system_python);
    if store().is_some() {
        assert_work(Version::Fifth, include_str!("python_commands.txt"), include_str!("output.json"));
    }
}
