//! The cache of compiled packages, and the turns that processes take at filling it.

pub(crate) use seaworthy_cli::go_build::cache::{Cache, SIZE_MAX, name};
use std::fs::File;

/// Does some work while no other process works on `name`. This only saves them the same work, so a file
/// system without locks does no harm. Calls must not be nested: names share 256 locks, which are never
/// removed.
pub(crate) fn in_turn<T>(cache: &Cache, name: &str, work: impl FnOnce() -> T) -> T {
    let path = cache.path(&format!("{}.lock", &name[..2]));
    let file = File::options().write(true).create(true).truncate(false).open(path);
    let _turn = file.and_then(|file| file.lock().map(|()| file));
    work()
}
