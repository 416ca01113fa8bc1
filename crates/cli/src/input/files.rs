//! Input files: finds and reads them.

use crate::edition::quoted_program;
use crate::input::embedded;
use crate::input::file_kind::{FileKind, mismatch};
use crate::nodes::Nodes;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::stored;
use seaworthy_failure::words::shown;
use seaworthy_record::text::diagnostics::FileError;
use seaworthy_record::text::escaped;
use seaworthy_scenario::Scenario;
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
        let program = quoted_program();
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

/// Reads a scenario.
pub(crate) fn read(path: &Path, output: &Output) -> Result<Scenario, Failure> {
    read_with_text(path, output).map(|(scenario, _)| scenario)
}

pub(crate) fn read_with_text(path: &Path, output: &Output) -> Result<(Scenario, String), Failure> {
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

fn invalid(path: &Path, error: &FileError, output: &Output) -> Failure {
    let rendered = error.render(output.error_color, output.width);
    Failure::new(Exit::BadInput, format!("{}\n{}", shown(path), rendered.trim_end())).about(path)
}

/// Reads a capsule.
pub(crate) fn read_capsule(path: &Path, nodes: &Nodes<'_>) -> Result<Capsule, Failure> {
    let text = read_text(path)?;
    if !Capsule::is_meant_by(&text)
        && let Some(failure) = mismatch(path, &[FileKind::Capsule])
    {
        return Err(failure);
    }
    parse_capsule(path, &text, nodes)
}

/// Parses a capsule that was read from `path`.
pub(crate) fn parse_capsule(path: &Path, text: &str, nodes: &Nodes<'_>) -> Result<Capsule, Failure> {
    let capsule = Capsule::parse(text).map_err(|error| Failure::file(path, escaped(&error.to_string())))?;
    nodes.check_capsule(path, &capsule)?;
    Ok(capsule)
}

/// Fails if a capsule contradicts its own run. A native server's runs are slow, so a command compares only
/// the run that it makes anyway.
pub(crate) fn check_unedited(path: &Path, capsule: &Capsule) -> Result<(), Failure> {
    if !capsule.files.is_empty() {
        return Ok(());
    }

    let answer = capsule.replay().map_err(|error| Failure::file(path, error))?.answer;
    if matches!(answer, Answer::OtherViolation | Answer::Edited { .. } | Answer::ReproductionDiffers { .. }) {
        let what = answer.describe(capsule);
        return Err(Failure::new(Exit::NotReproduced, format!("{}: {what}", shown(path))));
    }
    Ok(())
}
