//! The package that `init --adapter rust` writes builds from the output of `cargo package` and from a git
//! URL, and works. So does the program of `cargo package`. Failed tests in the package of `init --proptest`
//! replay. The package of `init --adapter tokio` builds too, and notices that RUSTFLAGS hides its flag.

use crate::builds::{self, without_optimisation};
use crate::job::{Job, files, output, read, root, write};
use crate::program::{Program, same};
use crate::tasks::install::{install_quickly, repository};
use anyhow::{Context, Result, ensure};
use serde_json::json;

pub(crate) fn run(job: &Job) -> Result<()> {
    let version = builds::package_field(job, "version")?;
    let members = builds::members(job)?;
    let names: Vec<&str> = members.iter().filter_map(|member| member["name"].as_str()).collect();
    let options = "--quiet --allow-dirty --no-verify --exclude-lockfile --target-dir $TMP/target";
    job.cargo(&format!("package {options} -p {}", names.join(" -p ")))?;
    for archive in files(job.temporary("target/package"), ".crate")? {
        output(job.command("tar", "-C $TMP/ -xzf").arg(archive))?;
    }

    // The unpacked crates take the place of the registry's.
    let mut patches = String::from("\n[patch.crates-io]\n");
    for name in names {
        patches += &format!("{name}.path = \"../{name}-{version}\"\n");
    }
    build_and_run(job, "from-package", &format!("version = \"={version}\""), &patches)?;
    build_on_tokio(job, &version, &patches)?;
    install_and_try(job, &version, &patches)?;

    let (url, commit) = repository(job)?;
    let source = format!("git = {}, rev = \"{commit}\"", json!(url));
    build_and_run(job, "from-git", &source, "")?;
    replay_failed_tests(job, &source)
}

/// Builds the package on tokio from the unpacked crates, with a RUSTFLAGS that lacks tokio's flag.
fn build_on_tokio(job: &Job, version: &str, patches: &str) -> Result<()> {
    let directory = job.temporary("on-tokio");
    Program::new(job, builds::sized(job)?).passes("init --adapter tokio $TMP/on-tokio")?;
    let mut manifest = read(directory.join("Cargo.toml"))?;
    for path in [root(), &root().join("crates/tokio")] {
        manifest = manifest.replace(&format!("path = {}", json!(path)), &format!("version = \"={version}\""));
    }
    write(directory.join("Cargo.toml"), manifest + patches)?;
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;
    job.run(without_optimisation(&mut job.command("cargo", "build --quiet")).current_dir(&directory))?;

    let outside = Program::new(job, &builds::side_target("outside").join("debug/my-raft"));
    let refused = outside.attempt("check-node", "")?;
    refused.check(refused.code == Some(3), "expected an error")?;
    refused.prints("RUSTFLAGS")
}

/// Installs the program from its unpacked crate, and does the jobs of the README with it.
fn install_and_try(job: &Job, version: &str, patches: &str) -> Result<()> {
    // Cargo applies this file to all packages in the temporary directory, and resolves paths from there.
    let configuration = job.temporary(".cargo/config.toml");
    write(&configuration, patches.replace("../", ""))?;
    let unpacked = job.temporary(&format!("seaworthy-{version}"));

    let mut install = job.command("cargo", "install --quiet --debug --path . --root $TMP/installed");
    install_quickly(job, install.current_dir(&unpacked))?;
    super::first_use::three_jobs(job, &job.temporary("installed/bin/seaworthy"))?;
    Ok(std::fs::remove_file(configuration)?)
}

/// Lets each kind of test fail in one package, and pastes its replay line into a shell in a copy of that
/// package.
fn replay_failed_tests(job: &Job, source: &str) -> Result<()> {
    write_failing_tests(job, "first", source)?;
    write_failing_tests(job, "second", source)?;

    for test in ["invariant", "assertion", "panic", "machine", "raft"] {
        let message = failure_of(job, "first", &format!("cargo test failing::{test}"))?;
        let count = message.lines().count();
        ensure!(count <= 40, "the message has {count} lines:\n{message}");

        let (_, replay) = message.rsplit_once("replay: ").context("the message has no replay line")?;
        // A replay shrinks the failure again only on request, and the message describes the shrunk run.
        same(&message, &failure_of(job, "second", &format!("SEAWORTHY_SHRINK=1 {replay}"))?)?;
        job.say(format!("{test}: {count} lines, replayed by {replay}"));
    }
    Ok(())
}

/// Writes the package of `init --proptest`, with the tests of `tests/library/failing.rs`.
fn write_failing_tests(job: &Job, name: &str, source: &str) -> Result<()> {
    let directory = job.temporary(name);
    Program::new(job, builds::sized(job)?).passes(&format!("init --proptest $TMP/{name}"))?;

    let serde = "[dependencies]\nserde = { version = \"1\", features = [\"derive\"] }\nserde_json = \"1\"";
    let manifest = read(directory.join("Cargo.toml"))?.replace(&format!("path = {}", json!(root())), source);
    write(directory.join("Cargo.toml"), manifest.replace("[dependencies]", serde))?;
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;

    let tests = directory.join("tests/kinds");
    std::fs::create_dir_all(&tests)?;
    write(tests.join("main.rs"), "#![allow(dead_code)]\nmod failing;\nmod queue;\nmod raft;\n")?;
    write(tests.join("failing.rs"), read("tests/library/failing.rs")?)?;
    write(tests.join("queue.rs"), read("tests/library/queue.rs")?)?;
    write(tests.join("small_adapter.rs"), read("templates/rust/adapter.rs")?)?;
    write(tests.join("small_raft.rs"), read("templates/rust/raft.rs")?)?;
    write(
        tests.join("raft.rs"),
        read("examples/small-raft/src/raft.rs")?.replace("../../../templates/rust/", "small_"),
    )
}

/// Runs a command that must fail in a package. Returns our message up to the replay line, without the
/// package's path.
fn failure_of(job: &Job, package: &str, command: &str) -> Result<String> {
    let directory = job.temporary(package);
    let mut shell = job.command("sh", "-c");
    shell.arg(command).current_dir(&directory);
    shell.env("WITH_BUGS", "1").env("CARGO_TARGET_DIR", builds::side_target("outside-tests"));

    let result = shell.output()?;
    ensure!(!result.status.success(), "`{command}` has passed");
    let printed = String::from_utf8(result.stdout)?.replace(&*directory.to_string_lossy(), "");

    let message = printed.find("FAIL ").and_then(|start| printed[start..].split_once("replay: "));
    let (before, after) =
        message.with_context(|| format!("{printed}{}", String::from_utf8_lossy(&result.stderr)))?;
    Ok(format!("{before}replay: {}", after.lines().next().unwrap_or_default()))
}

/// Builds the package with another `source` of Seaworthy than the checkout.
fn build_and_run(job: &Job, name: &str, source: &str, patches: &str) -> Result<()> {
    let directory = job.temporary(name);
    let ours = Program::new(job, builds::sized(job)?);
    ours.passes(&format!("init --adapter rust $TMP/{name}"))?;
    let manifest = read(directory.join("Cargo.toml"))?;
    let checkout = format!("path = {}", json!(root()));
    ensure!(manifest.contains(&checkout), "the package does not depend on the checkout:\n{manifest}");
    write(directory.join("Cargo.toml"), manifest.replace(&checkout, source) + patches)?;
    // The same versions of other crates, so that they are compiled once.
    write(directory.join("Cargo.lock"), read("Cargo.lock")?)?;
    job.run(without_optimisation(&mut job.command("cargo", "build --quiet")).current_dir(&directory))?;

    let outside = Program::new(job, &builds::side_target("outside").join("debug/my-raft"));
    outside.passes("check-node")?;
    outside.passes("fuzz --seed 1 --runs 100")?;
    let arguments = "run scenarios/leader_disconnect_reconnect_5.json --seeds 0..2 -v";
    outside.passes(arguments)?.prints("PASS")?;
    same(&ours.passes(arguments)?.stdout, &outside.with_node("builtin").passes(arguments)?.stdout)?;
    refuse_servers(job, &outside)?;
    job.say(format!("{name} passes its checks, and runs the built-in node with our digest"));
    Ok(())
}

/// Checks that an adapter's program reads a project file with a server, and refuses what needs an engine.
fn refuse_servers(job: &Job, adapter: &Program<'_>) -> Result<()> {
    write(job.temporary("mixed.toml"), "[node.store]\nprogram = \"./store\"\nclient = \"./client\"\n")?;
    adapter.passes("fuzz --seed 1 --runs 1 --project $TMP/mixed.toml")?;
    adapter.passes("nodes --project $TMP/mixed.toml")?.prints("store")?;

    for arguments in ["fuzz --node store --project $TMP/mixed.toml", "exec -- true", "init --server store"] {
        let refused = adapter.attempt(arguments, "")?;
        refused.check(refused.code == Some(2), "expected a usage error")?;
        refused.prints("without the feature `servers`")?;
    }

    let offers_exec = |program: &Program<'_>| -> Result<bool> {
        Ok(program.passes("--help")?.lines("  exec ").next().is_some())
    };
    ensure!(offers_exec(&Program::new(job, builds::sized(job)?))?, "our program does not offer `exec`");
    ensure!(!offers_exec(adapter)?, "the program of an adapter offers `exec`");
    Ok(())
}
