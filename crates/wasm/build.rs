//! Lists the files of the Go module, which the program contains, and the sources that decide its machine
//! code.

use std::fmt::Write;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Returns the files in and below a directory, except tests, in the order of their paths.
fn files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if matches!(&*name, "testdata" | "tests" | "tests.rs") || name.ends_with("_test.go") {
            continue;
        }
        found.extend(if path.is_dir() { files(&path)? } else { vec![path] });
    }
    found.sort();
    Ok(found)
}

#[expect(clippy::disallowed_methods, reason = "Cargo talks to a build script through the environment")]
#[expect(clippy::disallowed_types, reason = "another hash function only costs a compilation")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let module = Path::new("../../go");
    let engine = Path::new("src/engine");
    for input in [module, engine, Path::new("Cargo.lock")] {
        println!("cargo::rerun-if-changed={}", input.display());
    }

    let mut list = String::new();
    for file in files(module)? {
        let name = file.strip_prefix(module)?.to_string_lossy().replace('\\', "/");
        if name == "go.mod" || name.ends_with(".go") {
            let path = format!("/../../go/{name}");
            writeln!(list, "({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),")?;
        }
    }

    let mut digest = std::hash::DefaultHasher::new();
    for file in files(engine)?.into_iter().chain(["Cargo.lock".into()]) {
        fs::read(file)?.hash(&mut digest);
    }

    let directory = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(directory.join("module.rs"), format!("&[{list}]"))?;
    Ok(fs::write(directory.join("engine.digest"), format!("{:016x}", digest.finish()))?)
}
