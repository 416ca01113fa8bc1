//! Runs a Go program as WebAssembly, on wasmtime. It knows nothing of Raft or of the simulator.
//!
//! The program is built for `wasip1`, with the [overlay](crate::overlay) and the package
//! `seaworthy/internal/host`. Go keeps the stacks of goroutines in linear memory. So between two steps an
//! instance is only its memory and its globals, and the engine can read any stack without running the
//! program.

mod budget;
mod console;
mod death;
mod host;
mod instance;
mod limits;
mod loops;
mod machine;
mod memory;
mod pages;
mod rewrite;
mod sites;
mod stack;
mod symbols;
#[cfg(test)]
pub(crate) mod tests;
mod wasi;

use seaworthy_cli::go_build::BuildError;
use sha2::{Digest, Sha256};
use sim_core::program::Module;
use std::fs::File;
use std::hash::{Hash, Hasher};
use std::io::Read;
use std::num::NonZeroUsize;
use std::sync::{Arc, LazyLock};
use wasmtime::{Config, Engine};

/// Gets the number of a block of counted code when an instance first runs it.
pub(crate) type Reach = Box<dyn Fn(u32) + Send + Sync>;

fn engine() -> Result<&'static Engine, BuildError> {
    static ENGINE: LazyLock<wasmtime::Result<Engine>> = LazyLock::new(|| {
        let mut config = Config::new();
        // Processors differ in the bits of a NaN.
        config.cranelift_nan_canonicalization(true);
        config.max_wasm_stack(budget::NATIVE_STACK).wasm_branch_hinting(true).table_lazy_init(false);
        config.memory_guaranteed_dense_image_size(memory::SIZE_MAX as u64).memory_may_move(false);
        if limits::has_little_address_space() {
            // A node otherwise reserves 4 GiB, which saves a check at each access. Runs are the same.
            config.memory_reservation(memory::SIZE_MAX as u64).memory_guard_size(1 << 16);
        }

        // Stacks come from Go's own tables. A trap needs only its function.
        config.wasm_backtrace_max_frames(Some(NonZeroUsize::MIN)).generate_address_map(false);
        config.native_unwind_info(cfg!(windows));
        Engine::new(&config)
    });
    ENGINE
        .as_ref()
        .map_err(|error| BuildError::Engine(format!("cannot run WebAssembly on this machine: {error:#}")))
}

/// Compiles a module to the bytes that [`load`] reads.
///
/// # Errors
///
/// If it is not a Go program for this engine, or if it imports something that the engine does not offer.
pub(crate) fn compile(wasm: &[u8]) -> Result<Vec<u8>, BuildError> {
    let wasm = rewrite::module(wasm)?;
    engine()?
        .precompile_module(&wasm)
        .map_err(|error| BuildError::Engine(format!("cannot compile the program: {error:#}")))
}

/// Returns wasmtime's version, its settings and this processor. They decide what [`compile`] gives.
pub(crate) fn version() -> String {
    struct Bytes(Sha256);
    impl Hasher for Bytes {
        fn write(&mut self, bytes: &[u8]) {
            self.0.update(bytes);
        }
        fn finish(&self) -> u64 {
            self.0.clone().finalize().iter().take(8).fold(0, |word, byte| word << 8 | u64::from(*byte))
        }
    }
    let mut bytes = Bytes(Sha256::new());
    engine().map(Engine::precompile_compatibility_hash).hash(&mut bytes);
    format!("{:016x}", bytes.finish())
}

/// Loads a file with the result of [`compile`]. The file must not change while the module exists, but may be
/// renamed or removed.
///
/// `own` has the paths of the modules or packages that are the program's own code. Stacks show only their
/// frames. `without_cgo` has the packages that were built without their cgo.
///
/// # Errors
///
/// If the file cannot be read or is from another [`version`], or if there is no memory for an instance.
pub(crate) fn load(
    file: File,
    own: Vec<String>,
    without_cgo: Vec<String>,
    reach: Reach,
) -> Result<Arc<dyn Module>, BuildError> {
    // Windows maps code only from a file that was opened for execution, and then lets no process replace it.
    let module = module_in(engine()?, file, !cfg!(windows));
    match module.and_then(|module| instance::Program::new(&module, own, without_cgo, reach)) {
        Ok(program) => Ok(Arc::new(program)),
        Err(error) => Err(BuildError::Engine(format!("cannot load the compiled program: {error:#}"))),
    }
}

/// Maps a file with the result of [`compile`] into memory, or copies it there.
#[expect(unsafe_code, reason = "wasmtime cannot check machine code")]
fn module_in(
    engine: &wasmtime::Engine,
    mut file: File,
    is_mapped: bool,
) -> wasmtime::Result<wasmtime::Module> {
    if is_mapped {
        // SAFETY: the file is from `compile`. It is in the user's own cache, which is as trusted as the
        // programs that they run.
        return unsafe { wasmtime::Module::deserialize_open_file(engine, file) };
    }

    let mut code = Vec::new();
    file.read_to_end(&mut code)?;
    // SAFETY: the same.
    unsafe { wasmtime::Module::deserialize(engine, code) }
}

#[cfg(test)]
mod loading_tests {
    use super::*;
    use crate::cache::Cache;

    /// Windows takes the second way.
    #[test]
    fn a_file_of_the_cache_can_be_mapped_or_copied() {
        // A module that exports one page of memory as `m`.
        let wasm = b"\0asm\x01\0\0\0\x05\x03\x01\x00\x01\x07\x05\x01\x01m\x02\x00";
        let engine = engine().unwrap();
        let code = engine.precompile_module(wasm).unwrap();
        let directory = tempfile::TempDir::new().unwrap();
        let cache = Cache::open_in(directory.path()).unwrap();

        for is_mapped in [true, false] {
            for file in [cache.store("a.code", &code).unwrap(), cache.find("a.code").unwrap()] {
                assert!(module_in(engine, file, is_mapped).unwrap().get_export("m").is_some());
            }
        }
    }
}
