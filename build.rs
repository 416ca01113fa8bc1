//! Lists the example scenarios and the pages of the manual, which the program contains
//! (`src/cli/input/embedded.rs`).

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Adds the files in and below a directory that have this extension.
fn collect(directory: &Path, extension: &str, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, extension, found)?;
        } else if path.extension().is_some_and(|own| own == extension) {
            found.push(path);
        }
    }
    Ok(())
}

#[expect(clippy::disallowed_methods, reason = "Cargo talks to a build script through the environment")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=build.rs");
    if env::var_os("CARGO_FEATURE_CLI").is_none() {
        return Ok(());
    }

    for (directory, extension) in [("scenarios", "json"), ("docs", "md")] {
        println!("cargo::rerun-if-changed={directory}");
        let mut files = Vec::new();
        collect(Path::new(directory), extension, &mut files)?;
        files.sort();

        let mut list = String::new();
        for file in files {
            let path = format!("/{}", file.to_string_lossy().replace('\\', "/"));
            let name = &path[directory.len() + 2..path.len() - extension.len() - 1];
            if !name.ends_with(".schema") {
                writeln!(list, "({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),")?;
            }
        }
        fs::write(Path::new(&env::var("OUT_DIR")?).join(format!("{directory}.rs")), format!("&[{list}]"))?;
    }

    Ok(())
}
