//! What the third version (commit 4d778b4, `sim_version` 19) added.
//!
//! - `package/`: the tests of a user's package. Only its module paths, its folder and the name of one node were changed.
//! - `templates/`, `files/*.py`, `files/scenarios/first.jsonc`: what `init` wrote, as it was.
//! - `commands.txt`, `python_commands.txt`: its new command lines; `output.json` has templates of their JSON output.
//! - `files/`: scenarios and a project file that it read, and capsules, results, traces and a scorecard that it wrote.
//! - `go/`: programs for its Go packages. The tests of `crates/wasm` run them.
//!
//! The programs of its `docs/testing-your-code.md` are those of `../examples`, with other names for their own items.

#[cfg(feature = "mutations")]
mod files;
#[cfg(feature = "mutations")]
#[rustfmt::skip]
#[allow(unreachable_pub, clippy::all, clippy::pedantic, clippy::unwrap_used, reason = "a user's code")]
mod package;
mod templates;
