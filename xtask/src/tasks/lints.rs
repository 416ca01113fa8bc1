//! Checks that read the sources, and run nothing of the product.

use crate::builds;
use crate::job::{Job, output, root};
use crate::tools;
use anyhow::{Result, ensure};
use std::process::Command;

/// The directories of all Cargo workspaces.
const WORKSPACES: [&str; 6] =
    [".", "benches/peers", builds::FOR_OPENRAFT, builds::HIQLITE_STORE, builds::OPENRAFT_STORE, "tests/fuzz"];

/// The client and the test that `init` writes for a server. They belong to no package here, so the task
/// `rust-client` lints them.
const FOR_SERVERS: [&str; 2] = ["templates/server/client.rs", "templates/server/test.rs"];

pub(crate) fn format(job: &Job) -> Result<()> {
    tools::component(job, "fmt", "rustfmt")?;
    for directory in WORKSPACES {
        // Elsewhere, `--all` would read our crates again.
        let arguments = if directory == "." { "fmt --check --all" } else { "fmt --check" };
        job.run(job.command("cargo", arguments).current_dir(root().join(directory)))?;
    }
    job.run(job.command("rustfmt", "--check --edition 2024").args(FOR_SERVERS)).map(drop)
}

/// Runs a `cargo clippy` command on all targets. A warning fails it.
pub(crate) fn deny_warnings(job: &Job, mut clippy: Command) -> Result<()> {
    tools::component(job, "clippy", "clippy")?;
    job.run(clippy.args(["--all-targets", "--", "-D", "warnings"])).map(drop)
}

pub(crate) fn clippy(job: &Job) -> Result<()> {
    tools::program(job, "protoc")?;
    deny_warnings(job, job.command("cargo", "clippy --quiet --locked --profile gate --workspace"))?;
    deny_warnings(job, builds::cargo_for_openraft_crate(job, "clippy --all-features"))?;

    // The store of the guide is one file without a package.
    let store = "--edition 2024 examples/tiny-store/store.rs";
    job.run(&mut job.command("rustfmt", &format!("--check {store}")))?;
    // A build script joins the files of this template, so Cargo does not format them.
    job.run(&mut job.command("rustfmt", "--check --edition 2024 templates/library/files.rs"))?;
    job.run(&mut job.command("clippy-driver", &format!("{store} --emit metadata --out-dir $TMP -D warnings")))
        .map(drop)
}

pub(crate) fn features(job: &Job) -> Result<()> {
    tools::component(job, "clippy", "clippy")?;
    let clippy = "clippy --quiet --locked -p seaworthy --lib --no-default-features";
    job.cargo(&format!("{clippy} -- -D warnings"))?;
    for features in ["servers", "cli", "strategy,mutations"] {
        job.cargo(&format!("{clippy} --features {features} -- -D warnings"))?;
    }
    Ok(())
}

pub(crate) fn rustdoc(job: &Job) -> Result<()> {
    for packages in ["", "-p seaworthy-features -p seaworthy-library -p seaworthy-tokio"] {
        let mut command =
            job.command("cargo", &format!("doc --quiet --locked --profile gate --no-deps {packages}"));
        job.run(command.env("RUSTDOCFLAGS", "-D warnings"))?;
    }
    Ok(())
}

pub(crate) fn xtask(job: &Job) -> Result<()> {
    job.cargo("test --quiet --locked -p xtask")
}

pub(crate) fn peers(job: &Job) -> Result<()> {
    tools::program(job, "protoc")?;
    tools::program(job, "python3-config")?;

    let cargo = |subcommand: &str| {
        let mut command = builds::cargo_in(job, "peers", &format!("{subcommand} --quiet --locked"));
        command.current_dir(root().join("benches/peers"));
        command
    };
    job.run(&mut cargo("test"))?;
    deny_warnings(job, cargo("clippy"))
}

/// Scripts that are not linted. Add none: the list only shrinks.
const UNLINTED: &str = include_str!("../../unlinted.txt");

/// Returns the files with one of these endings that are not exempt. Stored files are exempt, because they
/// never change.
fn linted<'a>(files: &'a str, endings: &[&str]) -> Vec<&'a str> {
    let is_exempt =
        |file: &str| file.starts_with("tests/promises/stored/") || UNLINTED.lines().any(|line| line == file);
    files
        .lines()
        .filter(|file| endings.iter().any(|ending| file.ends_with(ending)) && !is_exempt(file))
        .collect()
}

pub(crate) fn scripts(job: &Job) -> Result<()> {
    let files = output(&mut job.command("git", "ls-files --cached --others --exclude-standard"))?;
    let python = linted(&files, &[".py"]);
    let mut javascript = linted(&files, &[".js", ".mjs"]);
    job.say(format!("{} files of Python and {} of JavaScript to check", python.len(), javascript.len()));

    if !python.is_empty() {
        job.run(job.command(tools::conda(job, "ruff")?, "check --no-cache").args(&python))?;
        job.run(job.command(tools::conda(job, "mypy")?, "--cache-dir $TMP/mypy").args(&python))?;
    }

    if !javascript.is_empty() {
        let npx = tools::program(job, "npx")?;
        job.run(job.command(&npx, "--yes eslint@9 --config xtask/eslint.config.mjs").args(&javascript))?;

        // Tests need no types.
        javascript.retain(|file| !file.starts_with("tests/"));
        // TypeScript reads all scripts of a report for their names, and checks those that ask for it.
        for file in &javascript {
            let is_checked = std::fs::read_to_string(root().join(file))?.starts_with("// @ts-check");
            ensure!(is_checked, "{file} must begin with `// @ts-check`");
        }

        let report = files.lines().filter(|file| {
            file.starts_with("crates/view/src/page/") && file.rsplit('.').next() == Some("js")
        });
        let tsc = "--yes --package=typescript@5 tsc --allowJs --noEmit --noImplicitAny --target es2022";
        job.run(job.command(&npx, tsc).args(report).args(&javascript))?;
    }
    Ok(())
}

pub(crate) fn oldest_rust(job: &Job) -> Result<()> {
    let directory = tools::toolchain(job, &builds::package_field(job, "rust_version")?)?;
    for selection in ["--all-targets", "-p seaworthy-tokio"] {
        let arguments = format!("check --quiet --locked --keep-going {selection}");
        let mut command = tools::cargo_of(job, &directory, &arguments)?;
        job.run(command.env("CARGO_TARGET_DIR", builds::side_target("oldest-rust")))?;
    }
    Ok(())
}

pub(crate) fn fuzz_targets(job: &Job) -> Result<()> {
    // libFuzzer is written in C++.
    tools::program(job, "c++")?;
    job.run(&mut builds::cargo_in(job, "fuzz", "build --quiet --manifest-path tests/fuzz/Cargo.toml"))
        .map(drop)
}

pub(crate) fn deny(job: &Job) -> Result<()> {
    let deny = tools::conda(job, "cargo-deny")?;
    let mut checks = "licenses bans sources".to_string();
    if job.options.online {
        checks += " advisories";
    } else {
        job.skip("security advisories need --online");
    }

    // No release has these.
    let excluded = format!(
        "--exclude xtask --exclude seaworthy-stores --exclude {}",
        builds::EXAMPLES.join(" --exclude ")
    );
    for manifest in ["Cargo.toml", "engines/go/Cargo.toml"] {
        let arguments = format!("--locked --manifest-path {manifest} {excluded} check {checks}");
        job.run(&mut job.command(&deny, &arguments))?;
    }

    // Users copy this one.
    let arguments = format!("--locked --manifest-path {}/Cargo.toml check {checks}", builds::OPENRAFT_STORE);
    job.run(&mut job.command(&deny, &arguments)).map(drop)
}

pub(crate) fn workflows(job: &Job) -> Result<()> {
    job.run(&mut job.command(tools::conda(job, "actionlint")?, "")).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_new_scripts_are_linted() {
        let files = "examples/python/raft.py\ntests/promises/stored/node.py\nbenches/new.py\nnew.js\n";
        assert_eq!(linted(files, &[".py"]), ["benches/new.py"]);
    }
}
