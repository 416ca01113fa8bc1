//! Tests under `cargo test`: a cluster that a test drives, with your server, state machine or Raft.
//!
//! ```
//! use seaworthy::prelude::*;
//!
//! Cluster::builder().nodes(5).run_seeds(0..10, |cluster| {
//!     let old = cluster.wait_for_leader();
//!     cluster.put("x", "1").unwrap();
//!     cluster.crash(old);
//!     assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
//! });
//! ```
//!
//! A [`Builder`] describes what is tested. It then starts a [`Cluster`], runs a test with many seeds, checks
//! a folder of files, or becomes a strategy for proptest. A failed test prints the finding, the decisive
//! events, the path of a report, and the lines that explain, debug and replay it:
//!
//! | variable | effect |
//! |---|---|
//! | `SEAWORTHY_SEED` | replaces the seed that proptest draws, or else that of every cluster |
//! | `SEAWORTHY_TRIAL` | makes `Search::run_for` run this trial of that seed |
//! | `SEAWORTHY_DIGEST` | names the run that failed; if another one passes in its place, further seeds are tried |
//! | `SEAWORTHY_FILE` | runs this scenario file or capsule in place of a folder or of a drawn scenario |
//! | `SEAWORTHY_EXPLAIN` | explains this capsule or scenario file with the test's code; `1` explains the first failure |
//! | `SEAWORTHY_DEBUG` | opens the same run in the debugger |
//! | `SEAWORTHY_NEARBY` | sets the number of similar runs in which [`Builder::check_folder`] looks for a fixed bug |
//! | `SEAWORTHY_SHRINK` | `0` reports a failure without shrinking it; `1` shrinks it despite [`Builder::shrink`] |
//! | `SEAWORTHY_NODE_TIMEOUT` | sets the processor time that a Rust node gets for one event, such as `1min` |
//! | `SEAWORTHY_STORE_FILES` | `1` stores a Linux server's programs and configuration next to its capsule |
//! | `SEAWORTHY_USE_FILES` | runs the programs that this `.files` file lists, in place of those of the host |

mod arguments;
mod builder;
pub(crate) mod case;
pub(crate) mod cluster;
pub(crate) mod command;
mod determinism;
#[cfg(feature = "strategy")]
pub(crate) mod drawn_calls;
pub(crate) mod environment;
pub(crate) mod explanation;
pub(crate) mod failure;
pub(crate) mod files;
mod folder;
pub(crate) mod idle;
pub(crate) mod inspection;
pub(crate) mod machine;
#[cfg(feature = "servers")]
mod own_test;
pub(crate) mod replay;
mod replicas;
pub(crate) mod runaway;
#[cfg(feature = "servers")]
mod server;
#[cfg(feature = "servers")]
mod server_file;
#[cfg(feature = "servers")]
mod server_load;
#[cfg(feature = "servers")]
mod server_operator;
#[cfg(feature = "servers")]
mod server_role;
#[cfg(feature = "servers")]
mod server_values;
#[cfg(feature = "servers")]
mod service;
pub(crate) mod used_seeds;
mod view;
pub(crate) mod warnings;

pub use arguments::{IntoNodes, IntoStep, ParseError, millis, secs};
pub use builder::Builder;
pub use cluster::{CallError, Cluster, Finished};
pub use failure::FOLDER;
pub use machine::{ApplyContext, Machine, Model, Store};
#[cfg(feature = "servers")]
pub use server::Server;
#[cfg(feature = "servers")]
pub use server_file::ServerFile;
#[cfg(feature = "servers")]
pub use server_operator::{ServerCommand, ServerOperator};
#[cfg(feature = "servers")]
pub use server_role::ServerRole;
#[cfg(feature = "servers")]
pub use service::{Service, ServiceModel};
pub use sim_core::Span;
pub use view::{LogEntry, NodeView, View};

use core::cell::Cell;
use core::panic::Location;
use sim_core::small_map::SmallSet;
use std::sync::Weak;

/// The state of the test that runs on this thread. The harness starts a new thread for each test.
///
/// The user's code can panic or start another cluster in the middle of any of our functions. So each field is
/// a `Cell` of its own, and no access can find it borrowed. A field whose value is taken out has its default
/// until the value is put back.
#[derive(Default)]
pub(crate) struct RunningTest {
    /// The seed of proptest's current case.
    drawn_seed: Cell<Option<u64>>,
    /// How often `cases` has chosen the seed of a search.
    #[cfg(feature = "strategy")]
    pub(crate) configurations: Cell<u64>,
    /// The calls of the last scenario that a search has drawn.
    #[cfg(feature = "strategy")]
    drawn_calls: Cell<drawn_calls::DrawnCalls>,
    /// The clusters that are alive, and the last one of each line that starts some.
    clusters: Cell<Vec<used_seeds::StartedCluster>>,
    /// What the watchdog's thread needs to name the test.
    thread: std::cell::OnceCell<std::sync::Arc<command::TestThread>>,
    /// The numbers of the runs, for replay lines.
    runs: Cell<replay::Runs>,
    /// What the replicas do, while a run is recorded for a report.
    journal: Cell<Option<replicas::Journal>>,

    /// The passing runs that had the test's Raft or state machine. Some of them are repeated.
    passes_with_code: Cell<u64>,
    /// How often the state machine was checked for reading the wall clock.
    clock_checks: Cell<u32>,
    /// The number of cases, in which a server run counts as several.
    #[cfg(feature = "strategy")]
    pub(crate) weighted_cases: Cell<u32>,

    /// The reported failures. proptest calls a failing test many times, and each failure is shrunk only once.
    reported_failures: Cell<Vec<failure::ReportedFailure>>,
    /// The failures of driven clusters in proptest's current case, if `seeds()` has opened one.
    case_failures: Cell<Option<cluster::report::CaseFailures>>,
    /// Where the last cluster that has failed outside a case was started.
    failed_cluster: Cell<Option<&'static Location<'static>>>,

    /// The subject of each printed warning, and whether it was printed as news.
    printed_warnings: Cell<SmallSet<(warnings::Subject, bool)>>,
    /// The warnings that wait until the test has passed.
    held_warnings: Cell<Weak<warnings::HeldLines>>,
    /// Whether the test has advised to use `seeds()`.
    has_advised_seeds: Cell<bool>,
    /// Whether the test has said that it makes no query.
    #[cfg(feature = "strategy")]
    pub(crate) has_warned_of_queries: Cell<bool>,
}

impl RunningTest {
    /// Calls `action` with the test of this thread. Calls may nest.
    pub(crate) fn with<T>(action: impl FnOnce(&Self) -> T) -> T {
        thread_local! {
            static RUNNING: RunningTest = RunningTest::default();
        }
        RUNNING.with(action)
    }
}

/// Takes the value out of a field of the running test, lets `action` change it, and puts it back.
fn edit<V: Default, T>(field: &Cell<V>, action: impl FnOnce(&mut V) -> T) -> T {
    let mut value = field.take();
    let result = action(&mut value);
    field.set(value);
    result
}

#[cfg(test)]
mod tests {
    use super::{Cluster, RunningTest, edit};

    #[test]
    fn a_cluster_can_run_while_the_running_test_is_in_use() {
        RunningTest::with(|test| {
            edit(&test.drawn_seed, |_| drop(Cluster::new(1)));
            assert_eq!(test.clusters.take().len(), 1);
        });
    }

    #[test]
    fn a_panic_during_an_edit_resets_only_that_field() {
        RunningTest::with(|test| {
            test.drawn_seed.set(Some(7));
            test.clock_checks.set(1);
            sim_core::catch_panic(|| edit(&test.clock_checks, |_| panic!("in an edit"))).unwrap_err();
            assert_eq!(test.drawn_seed.get(), Some(7));
            assert_eq!(test.clock_checks.get(), 0);
        });
    }
}
