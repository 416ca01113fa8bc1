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

/// Returns a Cargo command with a target directory of its own. It neither waits for the main build nor invalidates it.
pub(crate) fn cargo_in(job: &Job, directory: &str, arguments: &str) -> Command {
    let mut command = job.command("cargo", arguments);
    command.env("CARGO_TARGET_DIR", side_target(directory));
    command
}

pub(crate) fn side_target(directory: &str) -> PathBuf {
    target().join("tasks").join(directory)
}

/// Makes clippy the compiler of a workspace's members. `cargo clippy` would compile all their dependencies once more.
pub(crate) fn compile_with_clippy(command: &mut Command, flags: &[String]) {
    // This is how `cargo clippy` hands flags to its driver.
    let flags: String = flags.iter().map(|flag| format!("__CLIPPY_HACKERY__{flag}")).collect();
    command.env("RUSTC_WORKSPACE_WRAPPER", "clippy-driver").env("CLIPPY_ARGS", format!("-Dwarnings{flags}"));
}

/// Returns what Cargo knows about the members of the workspace.
pub(crate) fn members(job: &Job) -> Result<Vec<Value>> {
    let metadata = output(&mut job.command("cargo", "metadata --no-deps --format-version 1"))?;
    Ok(serde_json::from_value(serde_json::from_str::<Value>(&metadata)?["packages"].take())?)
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

/// A build of the root package.
pub(crate) struct Build {
    pub(crate) program: PathBuf,
    rlib: PathBuf,
    /// The library of `crates/program`.
    program_rlib: PathBuf,
}

impl Build {
    fn make(job: &Job, arguments: &str) -> Result<Self> {
        job.say(format!("$ cargo {arguments}"));
        let mut command = job.command("cargo", arguments);
        Self::from_messages(&output(command.arg("--message-format=json-render-diagnostics"))?)
    }

    fn from_messages(messages: &str) -> Result<Self> {
        let messages: Vec<Value> = messages.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
        let file = |name: &str, kind: &str| {
            let is_wanted = |message: &&Value| {
                let target = &message["target"];
                target["name"] == name && target["kind"][0] == kind && message["profile"]["test"] == false
            };
            let path = messages.iter().find(is_wanted).and_then(|message| message["filenames"][0].as_str());
            path.map(PathBuf::from).with_context(|| format!("Cargo has built no {kind} of {name}"))
        };
        Ok(Self {
            program: file("seaworthy", "bin")?,
            rlib: file("seaworthy", "lib")?,
            program_rlib: file("seaworthy_program", "lib")?,
        })
    }

    /// Makes Cargo lint a workspace, and link these libraries in place of the dependencies behind its default features.
    fn lend_to(&self, command: &mut Command) {
        let flags = [
            format!("--extern=seaworthy={}", self.rlib.display()),
            format!("--extern=seaworthy_program={}", self.program_rlib.display()),
            format!("-Ldependency={}", self.program.with_file_name("deps").display()),
        ];
        compile_with_clippy(command.arg("--no-default-features"), &flags);
    }
}

/// Returns the build of the README's test command.
pub(crate) fn debug(job: &Job) -> Result<&'static Build> {
    static BUILD: Shared<Build> = Shared::new();
    BUILD.get(|| Build::make(job, &format!("{} --locked --no-run", test_arguments()?)))
}

/// Returns the build for the job's size: that of the tests, a release build, or one with the `campaign` profile.
pub(crate) fn sized(job: &Job) -> Result<&'static Build> {
    static BUILD: Shared<Build> = Shared::new();
    match job.size {
        Size::Gate => debug(job),
        Size::Night => BUILD.get(|| Build::make(job, "build --locked --release")),
        Size::Full => BUILD.get(|| Build::make(job, "build --locked --profile campaign")),
    }
}

/// Returns a Cargo command for the workspace of the examples.
///
/// Cargo cannot share crates between workspaces. So the examples leave out their dependency on Seaworthy, and link the library
/// of [`sized`]. Only the full size builds them as users do.
pub(crate) fn cargo_for_examples(job: &Job, subcommand: &str) -> Result<Command> {
    let profile = job.size.pick(["dev", "release", "release"]);
    let arguments =
        format!("{subcommand} --quiet --locked --profile {profile} --manifest-path examples/Cargo.toml");
    let mut command = cargo_in(job, "examples", &arguments);
    if job.size != Size::Full && subcommand != "clean" {
        sized(job)?.lend_to(&mut command);
    }
    Ok(command)
}

/// Returns a Cargo command for `crates/wasm`. The gate links the library of its tests, as it does for the examples.
///
/// All sizes have the release profile: they share one build of wasmtime, which is too slow without optimisation.
pub(crate) fn cargo_for_go(job: &Job, subcommand: &str) -> Result<Command> {
    let arguments = format!("{subcommand} --quiet --locked --release --manifest-path crates/wasm/Cargo.toml");
    let mut command = cargo_in(job, "go", &arguments);
    if job.size == Size::Gate && subcommand != "clean" {
        tools::component(job, "clippy", "clippy")?;
        debug(job)?.lend_to(&mut command);
    }
    Ok(command)
}

/// Returns the program `seaworthy-go`.
pub(crate) fn seaworthy_go(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    BUILD.get(|| {
        if job.size == Size::Gate {
            // Cargo does not know the libraries, so it would not notice a change of them.
            output(cargo_for_go(job, "clean")?.arg("-pseaworthy-go"))?;
        }
        job.run(&mut cargo_for_go(job, "build")?)?;
        Ok(side_target("go").join(format!("release/seaworthy-go{EXE_SUFFIX}")))
    })
}

/// Returns the program of `--built` with this name.
fn built(job: &Job, name: &str) -> Option<PathBuf> {
    Some(job.options.built.as_ref()?.join(format!("{name}{EXE_SUFFIX}")))
}

/// Returns the program that runs the examples in other languages.
pub(crate) fn seaworthy(job: &Job) -> Result<PathBuf> {
    built(job, "seaworthy").map_or_else(|| Ok(sized(job)?.program.clone()), Ok)
}

/// Returns the program of an example in Rust.
pub(crate) fn example(job: &Job, name: &str) -> Result<PathBuf> {
    static BUILD: Shared<()> = Shared::new();
    if let Some(program) = built(job, name) {
        return Ok(program);
    }
    tools::program(job, "protoc", "protobuf-compiler")?;
    tools::component(job, "clippy", "clippy")?;
    BUILD.get(|| {
        // Cargo does not know the library, so it would not notice a change of it.
        let members = ["-pseaworthy-noraft", "-pseaworthy-openraft", "-pseaworthy-raft-rs", "-psmall-raft"];
        output(cargo_for_examples(job, "clean")?.args(members))?;
        job.run(&mut cargo_for_examples(job, "build")?).map(drop)
    })?;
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
        let build = Build::from_messages(&messages.concat()).unwrap();
        assert_eq!(
            [build.program, build.rlib, build.program_rlib],
            ["program", "rlib", "other"].map(PathBuf::from)
        );
        assert!(Build::from_messages(&messages[..3].concat()).is_err());
    }
}
