//! Refuses to load servers. This takes the place of `engines.rs` in a program without the feature `servers`.

use super::project::{Project, Server};
use crate::Failure;
use crate::context::{Context, Started};
use crate::edition::lacks_servers;
use crate::terminal::output::Output;
use std::path::Path;

pub(super) fn load(
    what: &str,
    _: &Project,
    _: &Server,
    _: &Context,
    _: &mut Output,
) -> Result<Started, Failure> {
    Err(lacks_servers(what))
}

pub(super) fn load_stored(_: &Path) -> Result<Started, Failure> {
    Err(lacks_servers("--use-files"))
}

pub(super) fn effect_of_choosing(label: &str, _: &Server) -> Result<&'static str, Failure> {
    Err(lacks_servers(&format!("the server {}", seaworthy_record::text::escaped(label))))
}

pub(crate) fn log_calls<T>(_: &Path, _: &mut Output, _: impl FnOnce(&mut Output) -> T) -> Result<T, Failure> {
    Err(lacks_servers("--strace"))
}
