//! The programs and command lines of the manual of commit fa53e700. Do not edit them.
//!
//! They use only what that manual shows, with fewer cases and runs. `output.json` has the keys of its JSON
//! reports. Other tests hold the rest of its code unchanged:
//!
//! | page | tests |
//! |---|---|
//! | `testing-your-code.md` | `tests/library/readme.rs`, `tests/library/bank.rs` |
//! | `test-reference.md`, other protocols | `tests/it/guide/voter.rs`, `tests/it/guide/lock.rs` |
//! | `test-reference.md`, `seeds()` | `tests/library/transitions.rs` |
//! | `your-raft.md`, on tokio | `examples/small-tokio-raft/tests/promises/`, which needs tokio's flag |
//! | `applications.md` | `integrations/openraft/tests/promises/`, which needs openraft |
//! | `go.md` | `engines/go/tests/it/`, which needs Go |

mod first_test;
mod references;
mod rust;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod server_tests;

#[test]
#[ignore = "slow"]
fn the_command_lines_work() {
    crate::table::assert_works("manual", "commands");
}
