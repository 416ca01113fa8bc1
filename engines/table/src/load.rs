//! Creates a node for a server that is a Linux program, or prepares a single command. On other systems than
//! Linux on x86-64, it says why it cannot.

use seaworthy_node::Implementation;
use seaworthy_server::coverage::FunctionCoverage;
use seaworthy_server::exec::{Invocation, PreparedCommand};
use seaworthy_server::{BuiltClient, NativeTable, ServerError, ServerTable};
use std::path::Path;
use std::sync::Arc;

/// Returns the client to use if `client` is not set.
pub type BuildClient<'a> = &'a mut dyn FnMut() -> Result<BuiltClient, String>;

/// The node that a server configuration describes.
#[derive(Debug)]
pub struct Loaded {
    /// Its implementation.
    pub node: Implementation,
    /// A hash of the server configuration and its programs.
    pub digest: String,
    /// The functions of its server, if they are counted.
    pub coverage: Option<Arc<FunctionCoverage>>,
}

/// Loads a server that is a Linux program. `native` belongs to `table`, and paths begin at `directory`.
///
/// # Errors
///
/// If a template is wrong, a program cannot start, or the client does not describe itself.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub fn load_program(
    directory: &Path,
    table: &ServerTable,
    native: &NativeTable,
    build_client: BuildClient<'_>,
    counts_functions: bool,
) -> Result<Loaded, ServerError> {
    let surroundings = seaworthy_native::Surroundings {
        directory,
        build_client,
        traps_cpuid: traps_cpuid(),
        counts_functions,
    };
    let (node, digest, coverage) = seaworthy_native::load(table, native, surroundings)?;
    Ok(Loaded { node, digest, coverage })
}

/// Finds and checks the files of a single command.
///
/// # Errors
///
/// If the server configuration is invalid, a file is missing, or the program cannot start.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub fn prepare_command(command: &Invocation<'_>) -> Result<PreparedCommand, ServerError> {
    seaworthy_native::prepare_command(command, traps_cpuid())
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub(crate) fn traps_cpuid() -> bool {
    std::env::var_os("SEAWORTHY_TRAP_CPUID").is_none_or(|value| value != "0")
}

/// Refuses a server that is a Linux program.
///
/// # Errors
///
/// Always.
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub fn load_program(
    _: &Path,
    _: &ServerTable,
    _: &NativeTable,
    _: BuildClient<'_>,
    _: bool,
) -> Result<Loaded, ServerError> {
    Err(other_system())
}

/// Refuses a single command.
///
/// # Errors
///
/// Always.
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub fn prepare_command(_: &Invocation<'_>) -> Result<PreparedCommand, ServerError> {
    Err(other_system())
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub(crate) fn other_system() -> ServerError {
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
