//! Input files: finds and reads them. `seaworthy validate` and `schema`.

use crate::capsule::Capsule;
use crate::cli::args::{Check, Schema, SchemaFormat};
use crate::cli::file_kind::{FileKind, mismatch};
use crate::cli::output::{Output, shown};
use crate::cli::run::program;
use crate::cli::{Exit, Failure, embedded};
use crate::report::quoted;
use crate::scenario::{self, LibraryFile, Scenario, ScenarioError, Spelling, Step};
use crate::stored;
use crate::text::{escaped, short};
use crate::violation::Violation;
use std::path::{Path, PathBuf};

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
        let examples = embedded::group(file);
        if !examples.is_empty() {
            found.extend(examples);
        } else if file.is_dir() {
            found.extend(stored::files_in(file));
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

/// Reads the text of a scenario or a capsule, from a file or from the examples.
pub(crate) fn read_text(path: &Path) -> Result<String, Failure> {
    if let Some(example) = embedded::example(path) {
        return example.map_err(|why| Failure::file(path, why));
    }
    stored::read_text(path).map_err(|error| {
        let program = quoted(&program());
        // The manual names the examples by their paths in the repository.
        let advice = match path.strip_prefix("scenarios").map(Path::to_string_lossy) {
            _ if path.symlink_metadata().is_ok() => String::new(),
            Ok(rest) if rest.is_empty() => {
                format!(
                    "\n`{program} init` writes a first scenario, and {} stands for all examples",
                    embedded::ALL
                )
            }
            Ok(rest) => {
                let example = PathBuf::from(format!("example:{}", rest.trim_end_matches(".json")));
                let exists = embedded::example(&example).is_some_and(|text| text.is_ok());
                if exists {
                    format!("\nthis program contains it, as {}", shown(&example))
                } else {
                    String::new()
                }
            }
            Err(_) => String::new(),
        };
        Failure::file(path, format!("{error}{advice}"))
    })
}

/// Returns the file and the line of the step that found a violation. The scenario may have been fitted to its node since.
pub(crate) fn location(path: &Path, scenario: &Scenario, violation: &Violation) -> Option<String> {
    let step = violation.step.as_deref().filter(|_| path.is_file() || embedded::is_example(path))?;
    let text = read_text(path).ok()?;
    let written = Scenario::parse("", &text).ok()?;
    let line =
        scenario::line_of_step(&text, step).filter(|_| has_same_shape(&written.steps, &scenario.steps))?;
    Some(format!("{}:{line}", shown(path)))
}

/// Returns whether each step has the same path in both lists.
fn has_same_shape(one: &[Step], other: &[Step]) -> bool {
    let are_alike = |(one, other): (&Step, &Step)| {
        one.blocks().into_iter().zip(other.blocks()).all(|(one, other)| has_same_shape(one, other))
    };
    one.len() == other.len() && one.iter().zip(other).all(are_alike)
}

/// Reads a scenario.
pub(crate) fn read(path: &Path, output: &Output) -> Result<Scenario, Failure> {
    read_with_text(path, output).map(|(scenario, _)| scenario)
}

fn read_with_text(path: &Path, output: &Output) -> Result<(Scenario, String), Failure> {
    if path.is_dir() {
        return Scenario::read(path)
            .map(|scenario| (scenario, String::new()))
            .map_err(|error| invalid(path, &error, output));
    }
    // Read once, since a pipe can only be read once.
    let text = read_text(path)?;
    if Capsule::is_meant_by(&text) {
        let what = "this is a capsule, expected a scenario; use `replay` or `explain` for it";
        return Err(Failure::file(path, what));
    }
    let scenario = parse(path, &text, output)
        .map_err(|invalid| mismatch(path, &[FileKind::Scenario]).unwrap_or(invalid))?;
    Ok((scenario, text))
}

/// Reads a scenario from a text, which came from `path`.
pub(crate) fn parse(path: &Path, text: &str, output: &Output) -> Result<Scenario, Failure> {
    stored::parse_scenario(path, text).map_err(|error| invalid(path, &error, output))
}

fn invalid(path: &Path, error: &ScenarioError, output: &Output) -> Failure {
    let rendered = error.render(output.error_color, output.width);
    Failure::new(Exit::BadInput, format!("{}\n{}", shown(path), rendered.trim_end()))
}

pub(crate) fn check(args: &Check, output: &mut Output) -> Result<Exit, Failure> {
    let files = find(&args.files)?;
    let mut bad = 0;
    for file in &files {
        match read_with_text(file, output) {
            Ok(_) if output.quiet => {}
            Ok((scenario, text)) => {
                output.line(&format!("ok   {}  ({}){}", shown(file), scenario.name, spellings(&text)))?;
            }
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

/// Returns the lines about spellings that only this program reads, to follow another line.
fn spellings(text: &str) -> String {
    let line = |Spelling { line, column, found, regular }| {
        let found = escaped(&short(&found));
        let regular = escaped(&short(&regular));
        format!("\n       line {line}, column {column}: write {regular} instead of {found}")
    };
    let lines: String = Scenario::irregular_spellings(text).into_iter().map(line).collect();
    if lines.is_empty() {
        lines
    } else {
        format!("\n     the regular spellings, which the JSON schema accepts:{lines}")
    }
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
        let text = read_text(&file)?;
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
