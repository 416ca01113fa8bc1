//! Builds `stored/programs/store.c`, the server that the stored project files run.
//!
//! Each compiler makes another binary of it, so no test expects a digest or one of its function names.

use crate::program::{scratch, stored};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use test_host::{lacks_native_engine, succeeds};

/// The store, next to the directories in which the commands run.
static STORE: LazyLock<PathBuf> = LazyLock::new(|| {
    let directory = scratch();
    fs::create_dir_all(&directory).expect("a directory can be made");

    let source = stored("programs/store.c");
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
    let has_engine = cfg!(all(target_os = "linux", target_arch = "x86_64")) && !lacks_native_engine();
    if has_engine { Some(&STORE) } else { None }
}
