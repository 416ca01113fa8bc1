//! The program `seaworthy-go`: Seaworthy's command line, with the ability to run a Go package as a node.
//!
//! `guest` builds the package for WebAssembly with the user's Go, `engine` compiles and runs the result, and
//! `cache` keeps both. `server` uses them for a whole server and its client.

mod cache;
mod engine;
mod guest;
mod overlay;
mod server;

use cache::Cache;
use guest::Guest;
use guest::lab::Solution;
use seaworthy::cli::{Go, GoNode, Lab, Progress};
use seaworthy_program::Module;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

/// A digest of the engine's sources and dependencies.
const ENGINE_DIGEST: &str = include_str!(concat!(env!("OUT_DIR"), "/engine.digest"));

const SEE_LABS: &str = "see `seaworthy-go manual labs`";

/// Runs the program.
#[must_use]
pub fn main() -> ExitCode {
    let adapter = |directory: &Path| guest::adapter::first(directory, &Cache::open()?);
    seaworthy::cli::main_with_servers(Go { load, adapter, module: guest::MODULE }, server::load)
}

/// Builds the Go package in a directory, and returns its node. `part` is what to test of a solution of the
/// Raft lab.
///
/// # Errors
///
/// If the package cannot be built or started. The text says what to do.
pub fn load(directory: &Path, part: Option<Lab>, progress: Progress<'_>) -> Result<GoNode, String> {
    let lab = Solution::find(directory, part);
    match &lab {
        Some(solution) => progress(&solution.describe()),
        None if part.is_some() => return Err(format!("--lab needs a solution of the Raft lab\n{SEE_LABS}")),
        None => {}
    }
    let directory = lab.as_ref().map_or(directory, |solution| &solution.directory);
    let package = guest::directory(directory)?;
    let cache = Cache::open()?;
    let name = cache::name(&[package.as_os_str().as_encoded_bytes()]);
    let mut is_told = false;
    let mut busy = || {
        if !core::mem::replace(&mut is_told, true) {
            progress("compiling the Go package for WebAssembly; later commands reuse the result");
        }
    };
    let guest = cache.in_turn(&name, || {
        guest::build(directory, lab.as_ref(), &cache, &format!("{name}.wasm"), &mut busy)
    })?;

    let Compiled { module, digest } = compiled(&guest, &cache, &mut busy)?;
    report_cgo(&guest, progress);
    if !guest.has_adapter {
        progress("this package has no adapter, so hashicorp/raft runs with Seaworthy's state machine");
    }
    let node = seaworthy::adapter::program::implementation(module);
    let manual = if lab.is_some() { SEE_LABS } else { guest::SEE_MANUAL };
    Ok(GoNode { node: node.map_err(|why| format!("{why}\n{manual}"))?, digest })
}

/// The machine code of a program.
struct Compiled {
    module: Arc<dyn Module>,
    /// A hash of the program.
    digest: String,
}

/// Compiles a program, unless the cache has its code.
fn compiled(guest: &Guest, cache: &Cache, busy: &mut dyn FnMut()) -> Result<Compiled, String> {
    let digest = cache::name(&[&guest.wasm]);
    let code = cache::name(&[&*digest, &*engine::version(), ENGINE_DIGEST].map(str::as_bytes)) + ".code";
    let load = |file| engine::load(file, guest.own.clone(), guest.without_cgo.clone());
    let module = cache.in_turn(&code, || {
        if let Some(module) = cache.find(&code).and_then(|file| load(file).ok()) {
            return Ok(module);
        }
        busy();
        load(cache.store(&code, &engine::compile(&guest.wasm)?)?)
    })?;
    cache.trim(cache::SIZE_MAX);
    Ok(Compiled { module, digest })
}

fn report_cgo(guest: &Guest, progress: Progress<'_>) {
    for package in &guest.without_cgo {
        progress(&format!("{package} is built without its cgo, as with CGO_ENABLED=0"));
    }
}
