//! Makes digests of the sources that decide the builds of Go packages, and their machine code.

use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The sources that decide the machine code of a module. The rest of the engine only runs that code.
const COMPILER_SOURCES: [&str; 2] = ["src/engine/mod.rs", "src/engine/memory.rs"];
const REWRITER: &str = "src/engine/rewrite";

/// The prefixes of the names of the dependencies that decide it.
const COMPILER_PACKAGES: [&str; 5] = ["cranelift", "regalloc", "wasm-encoder", "wasmparser", "wasmtime"];

const GO_BUILD: &str = "../../crates/cli/src/go_build";
const LOCK_FILE: &str = "../../Cargo.lock";

/// Returns the files in and below a directory, except tests, in the order of their paths.
fn files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if matches!(&*name, "tests" | "tests.rs") {
            continue;
        }
        found.extend(if path.is_dir() { files(&path)? } else { vec![path] });
    }
    found.sort();
    Ok(found)
}

/// Returns the name and the version of each of the [`COMPILER_PACKAGES`] in a lock file.
fn compiler_versions(lock: &str) -> Vec<Vec<&str>> {
    let packages = lock.split("\nname = \"");
    let ours = packages.filter(|package| COMPILER_PACKAGES.iter().any(|name| package.starts_with(name)));
    ours.map(|package| package.lines().take(2).collect()).collect()
}

/// Returns a digest of the contents of some files, and of a further input.
#[expect(clippy::disallowed_types, reason = "another hash function only costs a compilation")]
fn digest(files: &[PathBuf], further: impl Hash) -> io::Result<String> {
    let mut digest = std::hash::DefaultHasher::new();
    for file in files {
        fs::read(file)?.hash(&mut digest);
    }
    further.hash(&mut digest);
    Ok(format!("{:016x}", digest.finish()))
}

#[expect(clippy::disallowed_methods, reason = "Cargo talks to a build script through the environment")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    for input in ["src", "overlay", GO_BUILD, LOCK_FILE] {
        println!("cargo::rerun-if-changed={input}");
    }

    let directory = PathBuf::from(env::var("OUT_DIR")?);
    let lock = fs::read_to_string(LOCK_FILE)?;
    let compiler = [COMPILER_SOURCES.map(PathBuf::from).to_vec(), files(Path::new(REWRITER))?].concat();
    fs::write(directory.join("compiler.digest"), digest(&compiler, compiler_versions(&lock))?)?;

    let builder =
        [files(Path::new("src/guest"))?, files(Path::new(GO_BUILD))?, files(Path::new("overlay"))?].concat();
    Ok(fs::write(directory.join("builder.digest"), digest(&builder, ())?)?)
}
