//! Runs the program, and compares what it prints and writes.

use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// Runs `[VARIABLE=VALUE]... seaworthy [ARGUMENT]... [< FILE]`.
pub(crate) fn run(command: &[&str], directory: &Path) -> Output {
    let start = command.iter().position(|word| *word == "seaworthy").expect("it runs the program");
    let (arguments, input) = match &command[start + 1..] {
        [arguments @ .., "<", file] => {
            (arguments, fs::File::open(directory.join(file)).expect("the input exists").into())
        }
        arguments => (arguments, Stdio::null()),
    };

    let mut program = Command::new(env!("CARGO_BIN_EXE_seaworthy"));
    for variable in ["NO_COLOR", "CLICOLOR_FORCE"] {
        program.env_remove(variable);
    }
    for variable in ["COLOR", "FORMAT", "JOBS", "QUIET", "VIEW"] {
        program.env_remove(format!("SEAWORTHY_{variable}"));
    }
    program.envs(command[..start].iter().map(|word| word.split_once('=').expect("a variable")));
    program.args(arguments).stdin(input).current_dir(directory).output().expect("the program starts")
}

pub(crate) fn expect_exit(output: &Output, exit: i32) -> Result<(), String> {
    let code = output.status.code();
    if code == Some(exit) {
        return Ok(());
    }
    Err(format!("exit code {code:?}, expected {exit}: {}", String::from_utf8_lossy(&output.stderr)))
}

/// Runs a command line that must end with `exit`, and returns what it prints.
#[track_caller]
pub(crate) fn printed(line: &str, directory: &Path, exit: i32) -> String {
    let command: Vec<&str> = line.split(' ').collect();
    let output = run(&command, directory);
    assert_eq!(expect_exit(&output, exit), Ok(()), "{line}");
    String::from_utf8(output.stdout).expect("it prints UTF-8")
}

/// Asserts that what was read is written with the same fields and values. There may be new fields.
#[track_caller]
pub(crate) fn assert_same(old: &str, new: &Value) {
    let old: Value = serde_json::from_str(old).expect("the stored text is JSON");
    assert_eq!(matches(&old, new, &Value::Null, ""), Ok(()));
}

/// Compares a document with a template.
///
/// Objects may have more fields. `<number>` stands for any number, `<number?>` also for null, `<name>` for
/// another template, and a list with one element for one or more of them.
pub(crate) fn matches(template: &Value, found: &Value, templates: &Value, place: &str) -> Result<(), String> {
    let name = template.as_str().and_then(|text| text.strip_prefix('<')?.strip_suffix('>'));

    let is_match = match (template, found) {
        (Value::String(_), _) if name.is_some() => {
            let name = name.unwrap_or_default();
            match name.strip_suffix('?').unwrap_or(name) {
                _ if name.ends_with('?') && found.is_null() => true,
                "number" => found.is_number(),
                "string" => found.is_string(),
                "bool" => found.is_boolean(),
                "array" => found.is_array(),
                "object" => found.is_object(),
                name => return matches(&templates[name], found, templates, place),
            }
        }
        (Value::Object(fields), Value::Object(_)) => {
            return fields.iter().try_for_each(|(name, template)| {
                let place = format!("{place}.{name}");
                let found = found.get(name).ok_or_else(|| format!("{place} is missing"))?;
                matches(template, found, templates, &place)
            });
        }
        (Value::Array(one), Value::Array(list)) if one.len() == 1 && !list.is_empty() => {
            return list.iter().try_for_each(|found| matches(&one[0], found, templates, place));
        }
        _ => template == found,
    };
    if is_match { Ok(()) } else { Err(format!("{place} is {found}, expected {template}")) }
}

/// Returns the path of a file or folder in `stored/`.
pub(crate) fn stored(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises/stored").join(name)
}

/// Returns the text of a file in `stored/`.
pub(crate) fn read(name: &str) -> String {
    fs::read_to_string(stored(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns the folder that holds the directories of all tests.
pub(crate) fn scratch() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("promises")
}

/// Makes a directory with a copy of `stored/`. Each test needs a name of its own.
pub(crate) fn directory(name: &str) -> PathBuf {
    let directory = scratch().join(name);
    // It may be left from an earlier test run.
    if directory.exists() {
        fs::remove_dir_all(&directory).expect("the directory can be removed");
    }
    copy(&stored(""), &directory);
    directory
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a directory can be made");
    for entry in fs::read_dir(from).expect("the directory can be read") {
        let path = entry.expect("the directory can be read").path();
        let to = to.join(path.file_name().expect("an entry has a name"));
        if path.is_dir() {
            copy(&path, &to);
        } else {
            fs::copy(&path, &to).expect("a file can be copied");
        }
    }
}
