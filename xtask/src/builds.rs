//! The builds that tasks share. The first task that needs one makes it, and the others wait.
//!
//! All builds for this machine are in one target directory and have the same features, so Cargo compiles each
//! of our crates once for a profile. The README's commands have the profile `dev`, and the other tasks of
//! the gate have the profile `gate`.

use crate::artifacts::Artifacts;
use crate::job::{Job, output, read, root};
use crate::options::Size;
use crate::tools;
use anyhow::{Context, Result, anyhow};
use serde_json::Value;
use std::env::consts::EXE_SUFFIX;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;

/// The packages of the examples in Rust.
pub(crate) const EXAMPLES: &[&str] =
    &["designs", "seaworthy-noraft", "seaworthy-openraft", "seaworthy-raft-rs", "small-raft"];

/// The packages whose slow tests the gate builds with its own profile. Those of the others take less time
/// unoptimised than a second build of their programs would.
pub(crate) const OPTIMISED_TESTS: &[&str] =
    &["seaworthy", "seaworthy-campaign", "seaworthy-fuzz", "test-wayward"];

/// The package of `seaworthy-go`.
pub(crate) const GO: &[&str] = &["seaworthy-go"];

/// The directory of the store on openraft, which is a workspace of its own.
pub(crate) const OPENRAFT_STORE: &str = "examples/native/openraft";

/// The same for the crate that tests stores on openraft.
pub(crate) const FOR_OPENRAFT: &str = "integrations/openraft";

/// The same for the server that embeds hiqlite.
pub(crate) const HIQLITE_STORE: &str = "examples/native/hiqlite";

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

/// Returns Cargo's target directory.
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

/// Makes a build quick: these checks show that the sources are complete, and run little.
pub(crate) fn without_optimisation(command: &mut Command) -> &mut Command {
    command.env("RUSTFLAGS", "-Copt-level=0 -Cdebuginfo=0").env("CARGO_INCREMENTAL", "0");
    command.env("CARGO_TARGET_DIR", side_target("outside"))
}

pub(crate) fn side_target(directory: &str) -> PathBuf {
    target().join("tasks").join(directory)
}

/// Returns what Cargo knows about the workspace.
pub(crate) fn metadata(job: &Job) -> Result<Value> {
    Ok(serde_json::from_str(&output(&mut job.command("cargo", "metadata --no-deps --format-version 1"))?)?)
}

/// Returns the published members of the workspace.
pub(crate) fn members(job: &Job) -> Result<Vec<Value>> {
    let mut members: Vec<Value> = serde_json::from_value(metadata(job)?["packages"].take())?;
    members.retain(|member| member["publish"].is_null());
    Ok(members)
}

/// Returns the names of the packages that `cargo test` tests.
pub(crate) fn default_members(job: &Job) -> Result<Vec<String>> {
    let metadata = metadata(job)?;
    let ids = metadata["workspace_default_members"].as_array().context("Cargo lists no default members")?;
    let packages = metadata["packages"].as_array().context("Cargo lists no packages")?;
    let chosen = packages.iter().filter(|package| ids.contains(&package["id"]));
    Ok(chosen.filter_map(|package| package["name"].as_str()).map(String::from).collect())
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

/// Returns the arguments of the README's first Cargo command with this subcommand.
pub(crate) fn readme_command(subcommand: &str) -> Result<String> {
    let readme = read("README.md")?;
    let mut commands = readme.lines().filter_map(|line| line.strip_prefix("cargo "));
    let arguments = commands.find(|arguments| arguments.split(' ').next() == Some(subcommand));
    Ok(arguments.with_context(|| format!("README.md has no `cargo {subcommand}`"))?.to_string())
}

/// Runs Cargo, and returns what it has built.
pub(crate) fn build(job: &Job, arguments: &str) -> Result<Artifacts> {
    job.say(format!("$ cargo {arguments}"));
    let (subcommand, rest) = arguments.split_once(' ').unwrap_or((arguments, ""));
    let arguments = format!("{subcommand} --locked --message-format=json-render-diagnostics {rest}");
    Ok(Artifacts::parse(&output(&mut job.command("cargo", &arguments))?))
}

/// Builds the optimised programs of the slow tier.
pub(crate) fn slow_tier(job: &Job) -> Result<&'static Artifacts> {
    static BUILD: Shared<Artifacts> = Shared::new();
    BUILD.get(|| build(job, &format!("test {} --tests --no-run", selecting(job, OPTIMISED_TESTS))))
}

/// Builds the program with a profile.
fn program(job: &Job, profile: &str) -> Result<PathBuf> {
    build(job, &format!("build --profile {profile} --bin seaworthy"))?.program("seaworthy")
}

/// Returns the program of the profile `gate`.
pub(crate) fn gate(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    BUILD.get(|| program(job, "gate"))
}

/// Returns the program for the job's size, with the profile `gate`, `release` or `campaign`.
pub(crate) fn sized(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();
    match job.size {
        Size::Gate => gate(job),
        Size::Night => BUILD.get(|| program(job, "release")),
        Size::Full => BUILD.get(|| program(job, "campaign")),
    }
}

/// Returns Cargo's options for some packages, at the job's size.
pub(crate) fn selecting(job: &Job, packages: &[&str]) -> String {
    let profile = job.size.pick(["gate", "release", "release"]);
    format!("--profile {profile} -p seaworthy-features -p {}", packages.join(" -p "))
}

/// Builds the examples in Rust.
pub(crate) fn examples(job: &Job) -> Result<&'static Artifacts> {
    static BUILD: Shared<Artifacts> = Shared::new();
    tools::program(job, "protoc")?;
    BUILD.get(|| build(job, &format!("build {}", selecting(job, EXAMPLES))))
}

/// Builds `seaworthy-go`.
pub(crate) fn go(job: &Job) -> Result<&'static Artifacts> {
    static BUILD: Shared<Artifacts> = Shared::new();
    BUILD.get(|| build(job, &format!("build {}", selecting(job, GO))))
}

/// Returns the program `seaworthy-go`.
pub(crate) fn seaworthy_go(job: &Job) -> Result<PathBuf> {
    built_or(job, "seaworthy-go", || go(job)?.program("seaworthy-go"))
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
    built(job, name).map_or_else(|| examples(job)?.program(name), Ok)
}

/// Returns the program of `--built` if that directory has it, or else the one that `build` makes.
fn built_or(job: &Job, name: &str, build: impl FnOnce() -> Result<PathBuf>) -> Result<PathBuf> {
    built(job, name).filter(|path| path.exists()).map_or_else(build, Ok)
}

/// Returns a Cargo command for the store on openraft.
pub(crate) fn cargo_for_openraft_store(job: &Job, subcommand: &str) -> Command {
    let arguments = format!("{subcommand} --quiet --locked --manifest-path {OPENRAFT_STORE}/Cargo.toml");
    cargo_in(job, "openraft-store", &arguments)
}

/// Returns a Cargo command for the crate that tests stores on openraft.
pub(crate) fn cargo_for_openraft_crate(job: &Job, arguments: &str) -> Command {
    let arguments = format!("{arguments} --quiet --locked --manifest-path {FOR_OPENRAFT}/Cargo.toml");
    cargo_in(job, "for-openraft", &arguments)
}

/// Returns the server of the store on openraft, with the profile that its server configuration names.
pub(crate) fn openraft_store(job: &Job) -> Result<PathBuf> {
    built_or(job, "openraft-store", || {
        job.run(&mut cargo_for_openraft_store(job, "build"))?;
        Ok(side_target("openraft-store").join("debug/openraft-store"))
    })
}

/// Returns a program in Rust of `examples/stores`.
pub(crate) fn of_stores(job: &Job, name: &str) -> Result<PathBuf> {
    static BUILD: Shared<Artifacts> = Shared::new();
    built_or(job, name, || BUILD.get(|| build(job, "build --release -p seaworthy-stores"))?.program(name))
}

/// Returns the wasm module of the playground. The gate's is not optimised.
pub(crate) fn wasm_module(job: &Job) -> Result<&'static PathBuf> {
    static BUILD: Shared<PathBuf> = Shared::new();

    let toolchain = tools::wasm_toolchain(job)?;
    BUILD.get(|| {
        let profile = job.size.pick(["dev", "playground", "playground"]);
        let arguments = format!(
            "build --quiet --locked --profile {profile} --target {} -p seaworthy-playground",
            tools::WASM
        );
        let mut command = match toolchain {
            Some(toolchain) => tools::cargo_of(job, &toolchain, &arguments)?,
            None => job.command("cargo", &arguments),
        };
        if job.size == Size::Gate {
            // No other build of the gate has the library without its default features.
            command.env("RUSTFLAGS", "-Dwarnings -Cstrip=symbols");
        }

        job.run(command.env("CARGO_TARGET_DIR", side_target("wasm")))?;
        let directory = if profile == "dev" { "debug" } else { profile };
        Ok(side_target("wasm").join(tools::WASM).join(directory).join("seaworthy_playground.wasm"))
    })
}
