//! The Go engine: builds a Go package for WebAssembly, and runs it on wasmtime. [`main`] is Seaworthy's
//! command line with that ability: the program `seaworthy-go`.
//!
//! The module `engine` gives `host` a [`Module`] whose instances take steps. It does not know what their
//! frames mean, or what a fault is.
//!
//! | module | job |
//! |---|---|
//! | `guest` | builds a package with the user's Go |
//! | `overlay` | patches Go's standard library, and adds the code in the directory `overlay/` |
//! | `engine` | rewrites, compiles and runs the result; its `loops` lets time pass in loops |
//! | `host` | makes simulated processes of programs, and infers what a Raft library has done |
//! | `cache` | keeps builds and machine code |
//! | `server` | makes a node of a server and its client |
//!
//! To add a system call, add its case in `go/internal/linux/`, and a case in `tests/linux/`, which compares
//! it with Linux. If it needs the disk or the network, it also needs a call in `engines/linux`, which
//! `host` reads from its frame.
//!
//! To add a function that programs import, define it in `engine/host.rs`, and list it in
//! `engine/rewrite/imports.rs`.

mod cache;
mod engine;
mod guest;
mod host;
mod overlay;
mod server;

use cache::Cache;
use guest::{Course, Guest, Options, SEE_MANUAL};
use seaworthy_cli::go_build::BuildError;
use seaworthy_cli::{Counting, Go, GoNode, Lab, Progress};
use sim_core::program::Module;
use std::fs::File;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

/// A digest of the sources and dependencies that decide the machine code of a program.
const COMPILER_DIGEST: &str = include_str!(concat!(env!("OUT_DIR"), "/compiler.digest"));

/// Runs the program.
#[must_use]
pub fn main() -> ExitCode {
    let adapter = |directory: &Path| guest::adapter::first(directory, &Cache::open()?).map_err(String::from);
    let go = Go { package: load_package, server: server::load, adapter, module: guest::MODULE };
    seaworthy::cli::main_with_go(go)
}

/// Builds the Go package in a directory, and returns its node. `part` is what to test of a solution of the
/// Raft lab. The text of an error says what to do.
fn load_package(
    directory: &Path,
    part: Option<Lab>,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, String> {
    let cache = Cache::open()?;
    let course = Course::find(directory, part, &cache, &mut || ())?;
    match &course {
        Some(course) => progress(&course.describe()),
        None if part.is_some() => {
            return Err(format!("--lab needs a solution of the Raft lab\n{SEE_MANUAL}"));
        }
        None => {}
    }

    let directory = course.as_ref().map_or(directory, |course| &course.directory);
    let package = guest::directory(directory)?;
    let options = Options { course: course.as_ref(), is_counted: counting.is_some() };
    let name = cache::name(&[package.as_os_str().as_encoded_bytes(), &[options.is_counted.into()]]);
    let mut is_told = false;
    let mut busy = || {
        if !core::mem::replace(&mut is_told, true) {
            progress("compiling the Go package for WebAssembly; later commands reuse the result");
        }
    };
    let guest = cache::in_turn(&cache, &name, || {
        guest::build(directory, options, &cache, &format!("{name}.wasm"), &mut busy)
    })?;

    let Compiled { module, digest } = compiled(&guest, counting, &cache, &mut busy)?;
    report_cgo(&guest, progress);
    if !guest.has_adapter {
        progress("this package has no adapter, so hashicorp/raft runs with Seaworthy's state machine");
    }
    let node = crate::host::implementation(module);
    Ok(GoNode { node: node.map_err(|why| format!("{why}\n{SEE_MANUAL}"))?, digest })
}

/// The machine code of a program.
struct Compiled {
    module: Arc<dyn Module>,
    /// A hash of the program.
    digest: String,
}

/// Compiles a program, unless the cache has its code.
fn compiled(
    guest: &Guest,
    counting: Counting<'_>,
    cache: &Cache,
    busy: &mut dyn FnMut(),
) -> Result<Compiled, BuildError> {
    let coverage = counting.cloned().unwrap_or_default();
    coverage.declare(guest.blocks.clone());
    let load = |file| {
        let coverage = coverage.clone();
        let reach = Box::new(move |block| coverage.reach(block as usize));
        engine::load(file, guest.own.clone(), guest.without_cgo.clone(), reach)
    };
    load_code(&guest.wasm, cache, busy, &load)
}

/// Calls `load` with the file that has the machine code of `wasm`, and compiles that code if it must.
fn load_code(
    wasm: &[u8],
    cache: &Cache,
    busy: &mut dyn FnMut(),
    load: &dyn Fn(File) -> Result<Arc<dyn Module>, BuildError>,
) -> Result<Compiled, BuildError> {
    let digest = cache::name(&[wasm]);
    let code = cache::name(&[&*digest, &*engine::version(), COMPILER_DIGEST].map(str::as_bytes)) + ".code";

    let module = cache::in_turn(cache, &code, || {
        if let Some(module) = cache.find(&code).and_then(|file| load(file).ok()) {
            return Ok(module);
        }
        busy();
        load(cache.store(&code, &engine::compile(wasm)?)?)
    })?;
    cache.trim(cache::SIZE_MAX);
    Ok(Compiled { module, digest })
}

fn report_cgo(guest: &Guest, progress: Progress<'_>) {
    for package in &guest.without_cgo {
        progress(&format!("{package} is built without its cgo, as with CGO_ENABLED=0"));
    }
}
