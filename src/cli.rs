//! Starts the command line, and gives it the files of this package.

use seaworthy_cli::{Bundle, Edition, Files, Go, run};
use sim_core::small_map::SmallSet;
use std::process::ExitCode;

/// Lists files of `templates/` with their texts.
macro_rules! templates {
    ($($path:literal),* $(,)?) => {
        &[$(($path, include_str!(concat!("../templates/", $path)))),*]
    };
}

/// The files that `init` writes.
const TEMPLATES: Files = templates![
    "accept.toml",
    "first.jsonc",
    "first_test.rs",
    "library/dependencies.toml",
    "library/files.rs",
    "library/main.rs",
    "library/profile.toml",
    "nextest.toml",
    "own_profile.toml",
    "python/adapter.py",
    "python/raft.py",
    "python/seaworthy_node.py",
    "rust/adapter.rs",
    "rust/main.rs",
    "rust/profile.toml",
    "rust/raft.rs",
    "server/client.go",
    "server/client.py",
    "server/client.rs",
    "server/dependencies.toml",
    "server/package.toml",
    "server/program.toml",
    "server/seaworthy_client.py",
    "server/start.toml",
    "server/test.rs",
    "server/test_profile.toml",
    "test_profile.toml",
    "tokio/adapter.rs",
    "tokio/config.toml",
    "tokio/dependencies.toml",
    "tokio/profile.toml",
    "tokio/raft.rs"
];

/// The path and the text of each file of the Go module.
#[doc(hidden)]
pub static GO_MODULE: Files = include!(concat!(env!("OUT_DIR"), "/go_module.rs"));

/// The templates, and the example scenarios and the manual as `build.rs` has listed them.
static BUNDLE: Bundle = include!(concat!(env!("OUT_DIR"), "/bundle.rs"));

/// Runs the command line of `seaworthy` with your Raft implementations. The first one is the default;
/// `--node` chooses another.
///
/// `templates/rust/main.rs` is a complete program.
///
/// # Panics
///
/// If two implementations have the same name.
#[must_use]
pub fn main(implementations: impl IntoIterator<Item = seaworthy_node::Implementation>) -> ExitCode {
    let mut names = SmallSet::new();
    for implementation in implementations {
        let name = implementation.declaration().name();
        assert!(names.insert(name.to_string()), "two implementations are named `{name}`");
        seaworthy_node::register(implementation);
    }
    run(Edition::Plain, &BUNDLE)
}

/// Runs the program `seaworthy-go`.
#[must_use]
pub fn main_with_go(go: Go) -> ExitCode {
    run(Edition::Go(go), &BUNDLE)
}
