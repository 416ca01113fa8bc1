//! Writes the playground: a single HTML page with the simulator, the example scenarios and everything else it needs.
//!
//!     cargo run --manifest-path docs/playground/Cargo.toml -- playground.html
//!
//! Owns the assembly of the page. The page itself is in `page/`, the simulator that runs in it in `module/`.

// The HTML report of a run, which the playground shows.
#[path = "../../../crates/view/src/page/parts.rs"]
mod run;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest as _, Sha256};
use std::error::Error;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

const TARGET: &str = "wasm32-unknown-unknown";

/// The page's HTML. Each `{{name}}` in it is replaced by the part of that name.
const TEMPLATE: &str = include_str!("../page/playground.html");
/// The styles of the HTML report, followed by the playground's own.
const STYLE: [&str; 2] = [run::STYLE, include_str!("../page/playground.css")];
/// The script of the worker that runs the simulator.
const WORKER: &str = include_str!("../page/worker.js");
/// The parts of the page's script. Each uses only the parts before it.
const SCRIPT: [&str; 4] = [
    include_str!("../page/packed.js"),
    include_str!("../page/library.js"),
    include_str!("../page/runner.js"),
    include_str!("../page/playground.js"),
];

fn main() -> ExitCode {
    let mut paths = std::env::args_os().skip(1);
    let (Some(path), None) = (paths.next(), paths.next()) else {
        eprintln!("expected one argument: the file to write, such as playground.html");
        return ExitCode::from(2);
    };
    let path = PathBuf::from(path);
    match module().and_then(|module| page(&module)) {
        Ok(page) => match fs::write(&path, &page) {
            Ok(()) => {
                println!("{}: {} KB. Open it in a browser.", path.display(), page.len() / 1000);
                ExitCode::SUCCESS
            }
            Err(error) => failed(&format!("{}: {error}", path.display())),
        },
        Err(error) => failed(&error.to_string()),
    }
}

fn failed(why: &str) -> ExitCode {
    eprintln!("{why}");
    ExitCode::FAILURE
}

/// Builds the simulator for the browser.
fn module() -> Result<Vec<u8>, Box<dyn Error>> {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let tool = |variable: &str, usual: &str| std::env::var_os(variable).unwrap_or_else(|| usual.into());
    let sysroot = Command::new(tool("RUSTC", "rustc")).args(["--print", "sysroot"]).output()?;
    let sysroot = PathBuf::from(String::from_utf8(sysroot.stdout)?.trim());
    if !sysroot.join("lib/rustlib").join(TARGET).is_dir() {
        return Err(
            format!("Rust cannot build for browsers yet. Run `rustup target add {TARGET}` first.").into()
        );
    }
    let built = Command::new(tool("CARGO", "cargo"))
        .args(["build", "--release", "--package", "seaworthy-module", "--target", TARGET, "--target-dir"])
        .arg(here.join("target"))
        .arg("--manifest-path")
        .arg(here.join("Cargo.toml"))
        .status()?;
    if !built.success() {
        return Err("the simulator could not be built".into());
    }
    let path = here.join("target").join(TARGET).join("release/seaworthy_module.wasm");
    fs::read(&path).map_err(|error| format!("{}: {error}", path.display()).into())
}

fn page(module: &[u8]) -> Result<String, Box<dyn Error>> {
    let module = packed(module)?;
    let scenarios = packed(&serde_json::to_vec(&library()?)?)?;
    let page = filled(TEMPLATE, |name| match name {
        "style" => STYLE.concat(),
        "worker" => WORKER.to_string(),
        "module" => module.clone(),
        "scenarios" => scenarios.clone(),
        "script" => SCRIPT.concat(),
        // The hashes are filled in once everything else is in place.
        later => format!("{{{{{later}}}}}"),
    });
    // The policy also applies to the HTML reports that the page shows.
    let run = filled(run::TEMPLATE, |name| match name {
        "style" => run::STYLE.to_string(),
        "script" => run::SCRIPT.concat(),
        _ => String::new(),
    });
    let hashes = |tag| format!("{} {}", hash(&page, tag), hash(&run, tag));
    // Only the first occurrence is replaced: the policy comes first, and embedded text may contain the same letters.
    Ok(page.replacen("{{scripts}}", &hashes("script"), 1).replacen("{{styles}}", &hashes("style"), 1))
}

/// Fills a template: replaces each `{{name}}` with `part(name)`.
fn filled(template: &str, part: impl Fn(&str) -> String) -> String {
    let mut text = String::new();
    for (place, piece) in template.split("{{").enumerate() {
        let (name, rest) = piece.split_once("}}").filter(|_| place > 0).unwrap_or(("", piece));
        if place > 0 {
            text.push_str(&part(name));
        }
        text.push_str(rest);
    }
    text
}

/// Returns the hash of the page's last script or style, in the form that a content security policy uses.
fn hash(page: &str, tag: &str) -> String {
    let (begin, end) = (format!("<{tag}>"), format!("</{tag}>"));
    let text = page.rsplit(&begin).next().and_then(|rest| rest.split(&end).next()).unwrap_or_default();
    // Browsers normalize line endings before they hash.
    let text = text.replace("\r\n", "\n");
    format!("'sha256-{}'", BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// Compresses bytes and encodes them as Base64.
fn packed(bytes: &[u8]) -> std::io::Result<String> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::best());
    packer.write_all(bytes)?;
    Ok(BASE64_STANDARD.encode(packer.finish()?))
}

/// Returns the path and text of every example scenario, sorted by path.
fn library() -> Result<Vec<(String, String)>, Box<dyn Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios");
    let mut found = Vec::new();
    let mut folders = vec![root.clone()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).map_err(|error| format!("{}: {error}", folder.display()))? {
            let path = entry?.path();
            let name = path.strip_prefix(&root)?.to_string_lossy().replace('\\', "/");
            if path.is_dir() {
                folders.push(path);
            } else if name.ends_with(".json") && !name.ends_with(".schema.json") {
                // Text boxes in browsers use these line endings.
                found.push((name, fs::read_to_string(&path)?.replace("\r\n", "\n")));
            }
        }
    }
    found.sort();
    Ok(found)
}
