//! The options of `exec`.

use clap::Args;
use seaworthy_scenario::Seed;
use sim_core::Span;
use std::path::PathBuf;

#[derive(Args, Debug)]
#[command(after_help = "\
The command has no input. The exit code is its own, or 128 plus the signal that ends it. \
The code is 3, with an error, if the command cannot start, waits for ever or exceeds a limit.")]
pub(crate) struct Exec {
    /// Program and its arguments
    #[arg(required = true, trailing_var_arg = true, value_name = "COMMAND")]
    pub(crate) command: Vec<String>,
    /// Use the files and variables of this server's first node
    #[arg(long, value_name = "NAME")]
    pub(crate) node: Option<String>,
    /// Use the first node of this role instead
    #[arg(long, value_name = "NAME", requires = "node")]
    pub(crate) role: Option<String>,
    /// Let it read a real folder or file, at PATH or else at /opt/NAME; can be repeated
    #[arg(long, value_name = "[PATH=]REAL", value_parser = folder)]
    pub(crate) folder: Vec<Folder>,
    /// Set an environment variable; can be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = variable)]
    pub(crate) env: Vec<(String, String)>,
    /// Working directory on the machine [default: /]
    #[arg(long, value_name = "PATH")]
    pub(crate) directory: Option<String>,
    /// Seed for random bytes, the time of day and thread scheduling
    #[arg(long, default_value = "0")]
    pub(crate) seed: Seed,
    /// Stop the command after this much virtual time
    #[arg(long, value_name = "DURATION", default_value = "10min", value_parser = super::node::timeout)]
    pub(crate) time_limit: Span,
    /// Write its system calls to this file, like strace
    #[arg(long, value_name = "FILE")]
    pub(crate) strace: Option<PathBuf>,
    /// Project file that defines --node [default: the nearest seaworthy.toml]
    #[arg(long, value_name = "FILE", requires = "node")]
    pub(crate) project: Option<PathBuf>,
}

/// The value of `--folder`.
#[derive(Clone, Debug)]
pub(crate) struct Folder {
    /// Where the command sees it.
    #[cfg_attr(not(feature = "servers"), expect(dead_code, reason = "the program only refuses `exec`"))]
    pub(crate) path: Option<String>,
    pub(crate) real: String,
}

fn folder(text: &str) -> Result<Folder, &'static str> {
    let (path, real) = text.split_once('=').map_or((None, text), |(path, real)| (Some(path), real));
    #[cfg(feature = "servers")]
    if let Some(path) = path {
        seaworthy_server::Folder::check_path(path)?;
    }
    if real.is_empty() {
        return Err("expected a real path, as in `testdata` or `/app/testdata=testdata`");
    }
    Ok(Folder { path: path.map(String::from), real: real.into() })
}

fn variable(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.into(), value.into())),
        _ => Err("expected a name and a value, as in `RUST_LOG=debug`"),
    }
}
