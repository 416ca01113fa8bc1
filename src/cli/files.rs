//! Input files: finds and reads them. `seaworthy check`, `list` and `schema`.

use crate::capsule::Capsule;
use crate::cli::args::{Check, Format, List, Schema, SchemaFormat};
use crate::cli::file_kind::{FileKind, mismatch};
use crate::cli::output::{Output, counted, shown};
pub(crate) use crate::cli::text_file::read_text;
use crate::cli::text_file::text_of;
use crate::cli::{Exit, Failure};
use crate::execute::unknown_name;
use crate::scenario::{self, Expect, LibraryFile, Scenario, ScenarioError};
use crate::text::escaped;
use std::path::{Path, PathBuf};

/// The maximum size of a capsule in bytes.
pub(crate) const CAPSULE_MAX: u64 = 64 << 20;

/// Returns the scenario files: a directory stands for all files in it and below it, sorted by name.
pub(crate) fn find(files: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    find_any("scenario files", files)
}

/// Returns the capsules, as [`find`] does for scenarios.
pub(crate) fn find_capsules(files: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    find_any("capsules", files)
}

fn find_any(what: &str, files: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    for file in files {
        if file.is_dir() {
            collect(file, &mut found);
        } else {
            found.push(file.clone());
        }
    }
    if found.is_empty() {
        let directories = files.iter().map(|file| shown(file)).collect::<Vec<_>>().join(", ");
        let message = format!("no {what} in {directories} (*.json, *.jsonc)");
        return Err(Failure::new(Exit::NothingSelected, message));
    }
    Ok(found)
}

/// Adds the files below a directory. One that cannot be read is added itself: reading it then reports the error.
fn collect(folder: &Path, found: &mut Vec<PathBuf>) {
    let entries: std::io::Result<Vec<_>> = std::fs::read_dir(folder).and_then(Iterator::collect);
    let Ok(entries) = entries else { return found.push(folder.to_path_buf()) };
    let mut paths: Vec<PathBuf> = entries.into_iter().map(|entry| entry.path()).collect();
    paths.sort();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_symlink() && path.is_dir() {
            // Links to directories may form a loop.
            continue;
        }
        if path.is_dir() {
            collect(&path, found);
        } else if path.metadata().is_ok_and(|there| !there.is_file()) {
            // Reading a pipe could block forever. A broken link is added, so that reading it reports the error.
        } else if (name.ends_with(".json") && !name.ends_with(".schema.json")) || name.ends_with(".jsonc") {
            found.push(path);
        }
    }
}

/// Reads a scenario.
pub(crate) fn read(path: &Path, output: &Output) -> Result<Scenario, Failure> {
    // Opened here, because the error of a missing file has no line to show.
    let file = std::fs::File::open(path).map_err(|error| Failure::file(path, error))?;
    if path.is_dir() {
        return Scenario::read(path).map_err(|error| invalid(path, &error, output));
    }
    // Read once, since a pipe can only be read once.
    let text = text_of(file, CAPSULE_MAX).map_err(|error| Failure::file(path, error))?;
    if Capsule::is_meant_by(&text) {
        let what =
            "this is a capsule, expected a scenario; use `explain` for one capsule, and `regress` for many";
        return Err(Failure::file(path, what));
    }
    parse(path, &text, output).map_err(|invalid| mismatch(path, &[FileKind::Scenario]).unwrap_or(invalid))
}

/// Reads a scenario from a text, which came from `path`.
pub(crate) fn parse(path: &Path, text: &str, output: &Output) -> Result<Scenario, Failure> {
    Scenario::of_bytes(path, text.as_bytes(), unknown_name).map_err(|error| invalid(path, &error, output))
}

fn invalid(path: &Path, error: &ScenarioError, output: &Output) -> Failure {
    let rendered = error.render(output.error_color, output.width);
    Failure::new(Exit::BadInput, format!("{}\n{}", shown(path), rendered.trim_end()))
}

pub(crate) fn check(args: &Check, output: &mut Output) -> Result<Exit, Failure> {
    let files = find(&args.files)?;
    let mut bad = 0;
    for file in &files {
        match read(file, output) {
            Ok(_) if output.quiet => {}
            Ok(scenario) => output.line(&format!("ok   {}  ({})", shown(file), scenario.name))?,
            Err(failure) => {
                bad += 1;
                output.error(&failure.message);
            }
        }
    }
    if bad == 0 {
        return Ok(Exit::Clean);
    }
    Err(Failure::new(Exit::BadInput, format!("invalid scenario files: {bad} of {}", files.len())))
}

/// Returns what a scenario expects: "passes", or "violates" and a property.
pub(crate) fn verdict(scenario: &Scenario) -> String {
    match scenario.expect {
        Expect::Pass => "passes".to_string(),
        Expect::Violation(property) => format!("violates {property}"),
    }
}

pub(crate) fn list(args: &List, output: &mut Output) -> Result<Exit, Failure> {
    let mut rows = Vec::new();
    for file in find(std::slice::from_ref(&args.folder))? {
        let scenario = read(&file, output)?;
        rows.push((file, verdict(&scenario), scenario));
    }
    if args.format == Format::Json {
        let row = |(file, verdict, scenario): &(PathBuf, String, Scenario)| {
            serde_json::json!({
                "file": file.to_string_lossy(),
                "name": scenario.name,
                "nodes": scenario.nodes,
                "shows": scenario.shows,
                "verdict": verdict,
            })
        };
        let scenarios: Vec<_> = rows.iter().map(row).collect();
        let document = serde_json::json!({ "schema_version": 1, "scenarios": scenarios });
        output.json(&document)?;
        return Ok(Exit::Clean);
    }
    for (file, verdict, scenario) in rows {
        output.line(&format!("{}  ({}, {verdict})", shown(&file), counted(scenario.nodes, "node")))?;
        output.line(&format!("    {}", escaped(&scenario.shows)))?;
    }
    Ok(Exit::Clean)
}

pub(crate) fn schema(args: &Schema, output: &mut Output) -> Result<Exit, Failure> {
    if args.format == SchemaFormat::Json && args.examples.is_some() {
        return Err(Failure::new(
            Exit::Usage,
            "--examples needs --format markdown: a JSON schema has no examples",
        ));
    }
    let files = args.examples.as_ref().map_or(Ok(Vec::new()), |folder| find(std::slice::from_ref(folder)))?;
    let mut library = Vec::new();
    for file in files {
        let text = read_text(&file, CAPSULE_MAX).map_err(|error| Failure::file(&file, error))?;
        let scenario = parse(&file, &text, output)?;
        library.push(LibraryFile { path: file.to_string_lossy().replace('\\', "/"), text, scenario });
    }
    match args.format {
        SchemaFormat::Json => {
            output.json(&serde_json::to_string_pretty(&scenario::schema()).unwrap_or_default())?;
        }
        SchemaFormat::Markdown => output.raw(scenario::reference(&library).as_bytes())?,
    }
    Ok(Exit::Clean)
}
