//! The builds that tasks share. The first task that needs one makes it, and the others wait.

use crate::job::{Job, output, read, root};
use crate::options::Size;
use crate::tools;
use anyhow::{Context, Result, anyhow};
use serde_json::Value;
use std::env::consts::EXE_SUFFIX;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;

/// The result of work that is done at most once.
pub(crate) struct Shared<T>(OnceLock<Result<T, String>>);

impl<T> Shared<T> {
    pub(crate) const fn new() -> Self {
        Self(OnceLock::new())
    }

    pub(crate) fn get(&self, make: impl FnOnce() -> Result<T>) -> Result<&T> {
        let result = self.0.get_or_init(|| make().map_err(|error| format!("{error:#}")));
        result.as_ref().map_err(|error| anyhow!("{error}"))
    }
}

/// Returns Cargo's target directory for the main workspace.
pub(crate) fn target() -> PathBuf {
    root().join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()))
}

/// Returns a Cargo command with a target directory of its own. It neither waits for the main build nor
/// invalidates it.
pub(crate) fn cargo_in(job: &Job, directory: &str, arguments: &str) -> Command {
    let mut command = job.command("cargo", arguments);
    command.env("CARGO_TARGET_DIR", side_target(directory));
    command
}

pub(crate) fn side_target(directory: &str) -> PathBuf {
    target().join("tasks").join(directory)
}

/// Returns what Cargo knows about the published members of the workspace.
pub(crate) fn members(job: &Job) -> Result<Vec<Value>> {
    let metadata = output(&mut job.command("cargo", "metadata --no-deps --format-version 1"))?;
    let mut metadata: Value = serde_json::from_str(&metadata)?;
    let mut members: Vec<Value> = serde_json::from_value(metadata["packages"].take())?;
    members.retain(|member| member["publish"].is_null());
    Ok(members)
}

/// Returns a field of the root package, such as `version`.
pub(crate) fn package_field(job: &Job, field: &str) -> Result<String> {
    let members = members(job)?;
    let package = members.iter().find(|package| package["name"] == "seaworthy");
    Ok(package
        .and_then(|package| package[field].as_str())
        .with_context(|| format!("no {field}"))?
        .to_string())
}

/// Returns the arguments of the README's test command.
pub(crate) fn test_arguments() -> Result<String> {
    let readme = read("README.md")?;
    let line = readme.lines().find(|line| line.starts_with("cargo test "));
    Ok(line.context("README.md has no test command")?["cargo ".len()..].to_string())
}

/// Runs Cargo in the main workspace, and returns the program that it has built.
fn build_program(job: &Job, arguments: &str) -> Result<PathBuf> {
    job.say(format!("$ cargo {arguments}"));
    let mut command = job.command("cargo", arguments);
    program_in(&output(command.arg("--message-format=json-render-diagnostics"))?)
}

/// Finds the program `seaworthy` in Cargo's messages.
fn program_in(messages: &str) -> Result<PathBuf> {
    let messages: Vec<Value> = messages.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let is_executable = |message: &&Value| {
        let target = &message["target"];
        target["name"] == "seaworthy" && target["kind"][0] == "bin" && message["profile"]["test"] == false
    };

    let path = messages.iter().find(is_executable).and_then(|message| message["filenames"][0].as_str());
    path.map(PathBuf::from).context("Cargo has not built the program")
}

/// Returns the program of the README's test command.
pub(crate) fn debug(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    BUILD.get(|| build_program(job, &format!("{} --locked --no-run", test_arguments()?)))
}

/// Returns the program for the job's size, with the profile `test`, `release` or `campaign`.
pub(crate) fn sized(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    match job.size {
        Size::Gate => debug(job),
        Size::Night => BUILD.get(|| build_program(job, "build --locked --release")),
        Size::Full => BUILD.get(|| build_program(job, "build --locked --profile campaign")),
    }
}

/// Returns a Cargo command for the workspace of the examples.
pub(crate) fn cargo_for_examples(job: &Job, subcommand: &str) -> Command {
    let profile = job.size.pick(["dev", "release", "release"]);
    let arguments =
        format!("{subcommand} --quiet --locked --profile {profile} --manifest-path examples/Cargo.toml");
    cargo_in(job, "examples", &arguments)
}

/// Returns a Cargo command for `crates/wasm`.
///
/// All sizes have the release profile, because wasmtime is too slow without optimisation.
pub(crate) fn cargo_for_go(job: &Job, subcommand: &str) -> Command {
    let arguments = format!("{subcommand} --quiet --locked --release --manifest-path crates/wasm/Cargo.toml");
    cargo_in(job, "go", &arguments)
}

/// Returns the program `seaworthy-go`.
pub(crate) fn seaworthy_go(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    BUILD.get(|| {
        job.run(&mut cargo_for_go(job, "build"))?;
        Ok(side_target("go").join(format!("release/seaworthy-go{EXE_SUFFIX}")))
    })
}

/// Returns the program of `--built` with this name.
fn built(job: &Job, name: &str) -> Option<PathBuf> {
    Some(job.options.built.as_ref()?.join(format!("{name}{EXE_SUFFIX}")))
}

/// Returns the program `seaworthy` of `--built`, or else that for the job's size.
pub(crate) fn seaworthy(job: &Job) -> Result<PathBuf> {
    built(job, "seaworthy").map_or_else(|| sized(job).cloned(), Ok)
}

/// Returns the program of an example in Rust.
pub(crate) fn example(job: &Job, name: &str) -> Result<PathBuf> {
    static BUILD: Shared<()> = Shared::new();
    if let Some(program) = built(job, name) {
        return Ok(program);
    }
    tools::program(job, "protoc", "protobuf-compiler")?;
    BUILD.get(|| job.run(&mut cargo_for_examples(job, "build")).map(drop))?;
    let directory = job.size.pick(["debug", "release", "release"]);
    Ok(side_target("examples").join(directory).join(format!("{name}{EXE_SUFFIX}")))
}

/// Returns the wasm module of the playground. The gate's is not optimised.
pub(crate) fn wasm_module(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();

    let toolchain = tools::wasm_toolchain(job)?;
    BUILD.get(|| {
        let (profile, directory) =
            if job.size == Size::Gate { ("dev", "debug") } else { ("release", "release") };
        let manifest = "--manifest-path crates/playground/Cargo.toml";
        let arguments =
            format!("build --quiet --locked --profile {profile} --target {} {manifest}", tools::WASM);
        let mut command = match toolchain {
            Some(toolchain) => tools::cargo_of(job, &toolchain, &arguments)?,
            None => job.command("cargo", &arguments),
        };
        if job.size == Size::Gate {
            // No other build of the gate has the library without its default features.
            command.env("RUSTFLAGS", "-Dwarnings");
        }

        job.run(command.env("CARGO_TARGET_DIR", side_target("wasm")))?;
        Ok(side_target("wasm").join(tools::WASM).join(directory).join("seaworthy_module.wasm"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_program_is_told_apart_from_its_tests() {
        let message = |(name, kind, is_test, file)| {
            let target = json!({ "name": name, "kind": [kind] });
            format!("{}\n", json!({ "target": target, "profile": { "test": is_test }, "filenames": [file] }))
        };
        let messages = [
            ("seaworthy_program", "lib", false, "other"),
            ("seaworthy", "bin", true, "tests"),
            ("seaworthy", "lib", false, "rlib"),
            ("seaworthy", "bin", false, "program"),
        ]
        .map(message);
        assert_eq!(program_in(&messages.concat()).unwrap(), PathBuf::from("program"));
        assert!(program_in(&messages[..3].concat()).is_err());
    }
}
