//! Lists the files of the Go module, which the program contains, and the sources that decide its builds
//! and their machine code.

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
    for input in [module, Path::new("src"), Path::new("overlay"), Path::new("../../Cargo.lock")] {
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

    let directory = PathBuf::from(env::var("OUT_DIR")?);
    let engine = [files(Path::new("src/engine"))?, vec!["../../Cargo.lock".into()]];
    let builder = [files(Path::new("src/guest"))?, files(Path::new("overlay"))?];
    for (name, sources) in [("engine.digest", engine), ("builder.digest", builder)] {
        let mut digest = std::hash::DefaultHasher::new();
        for file in sources.concat() {
            fs::read(file)?.hash(&mut digest);
        }
        fs::write(directory.join(name), format!("{:016x}", digest.finish()))?;
    }

    Ok(fs::write(directory.join("module.rs"), format!("&[{list}]"))?)
}
