//! Says why other systems than Linux on x86-64 cannot run a Linux program.

use crate::{BuildClient, Loaded};
use seaworthy_server::exec::{Invocation, PreparedCommand};
use seaworthy_server::{NativeConfig, ResolvedConfig, ServerError};
use std::path::Path;

/// Refuses a server that is a Linux program.
///
/// # Errors
///
/// Always.
pub fn load_program(
    _: &Path,
    _: &ResolvedConfig,
    _: &NativeConfig,
    _: BuildClient<'_>,
    _: bool,
) -> Result<Loaded, ServerError> {
    Err(other_system())
}

/// Refuses a stored server.
///
/// # Errors
///
/// Always.
pub fn load_stored(_: &Path) -> Result<Loaded, ServerError> {
    Err(other_system())
}

/// Refuses a single command.
///
/// # Errors
///
/// Always.
pub fn prepare_command(_: &Invocation<'_>) -> Result<PreparedCommand, ServerError> {
    Err(other_system())
}

fn other_system() -> ServerError {
    use std::env::consts::{ARCH, OS};

    let remedy = if ARCH == "x86_64" {
        "use a virtual machine with Linux"
    } else {
        "use another machine, or a virtual machine that emulates a whole x86-64 computer"
    };
    ServerError::Host(format!(
        "Seaworthy runs Linux programs only on Linux on x86-64, and this is {OS} on {ARCH}\n\
         {remedy}; a server in pure Go also runs here, as a `server` of `seaworthy-go`"
    ))
}
