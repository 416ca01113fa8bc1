//! Operates servers and their clients. It must not know an engine, or how a client's tasks are encoded.
//!
//! # The model
//!
//! A server is opaque: no record shows its terms, its log or its configuration. Only the calls of its
//! clients, the ends of its processes and its own assertions decide a verdict.
//!
//! - This crate draws each call, with its node and its time limit. The user's client only executes it, and
//!   answers that it was served, that it had no effect, or that its outcome is unknown.
//! - A write with an unknown outcome is repeated only with an identifier, and only if the client declares
//!   that its server deduplicates. Otherwise it could take effect twice.
//! - One more client, the *admin client*, sets up the cluster, asks for the leader, runs administrative
//!   operations and invariants, and reads everything back at the end. A server configuration may assign some
//!   of that work to *hooks*, which are commands that run on the nodes.
//! - The death of a client says nothing about the server, so its run has no verdict.
//!
//! For example, a client puts `k0 = 1` on node 2, which answers and then loses power. At the end the admin
//! client restarts the node, waits until the cluster takes a write, and reads `k0`. If the value is gone, the
//! check of linearizability finds that in the records of the two calls.
//!
//! # How an engine uses it
//!
//! It implements [`Engine`], and passes that to [`implementation`] with the [`Server`] of a
//! [`ResolvedConfig`]. Each of its programs has a [`Machine`] for its files, sockets and clocks. A
//! [`NodeProgram`] asks its [`ServerNode`] what to launch, and reports each [`ProcessEnd`] to it. An engine
//! decides no verdict. A [`ClientProgram`] passes the [`Task`]s of its [`Caller`] to the user's client, and
//! returns each [`ClientOutput`].
//!
//! | module | job |
//! |---|---|
//! | `config/` | the server configuration ([`ResolvedConfig`]) and its templates |
//! | `server.rs`, `description.rs`, `connect.rs` | what a server and its client declare, and whether that is valid |
//! | `layout.rs` | the role and the host name of each node |
//! | `unused.rs` | the keys of a scenario that have no effect on this server |
//! | `engine.rs`, `process.rs` | the interface to an engine; the events of its programs |
//! | `machine.rs` | the files, sockets, clocks and timer of a program |
//! | `state.rs`, `client_state.rs` | the phase of the cluster, and the state of its nodes and clients |
//! | `verdict/` | what an exit, a crash or an outage means for the run |
//! | `node/`, `captures.rs` | how a node starts, prints events and ends; what an export sees of its commands |
//! | `commands.rs`, `duties.rs` | hooks and their outputs; which hooks a node runs |
//! | `task/`, `client/` | the tasks of a client; when it begins, repeats and ends them |
//! | `workload/` | the data models: keys, logs, queues, leases and watches. Each draws its calls and makes its final reads |
//! | `admin_client/` | asks healthy nodes until they serve |
//! | `tallies.rs`, `served.rs` | how the calls of each operation have ended; which kinds each node has served |
//! | `exec.rs`, `call_log.rs` | a single command outside any run; the log of system calls |
//! | `cluster/` | the runner's `ClusterKind`: start, leaders, administration, shutdown and the liveness check |
//!
//! # To add a client operation
//!
//! `RangeAt` is an example of most steps. For step 4, see `Range` for keys, and `Dequeue` for a queue.
//!
//! 1. **Describe it** in a row of `crates/node/src/operations/table.rs`. Its names, its encoding, its kind of
//!    call, its statistics, and its use by the search and by `check-node` follow from that row. The key of
//!    the row's `work` needs a field of `ServerWork` and a line in `weights_mut`, in
//!    `crates/kv/src/workload.rs`. Do not return `Position` for another kind of number: the workload asks for
//!    the revisions that it has seen there.
//! 2. **Give it a [`Job`]** with its arguments, in `task/job.rs`. It needs arms in `operation` and
//!    `argument`. If it writes, also see `takes_id` and `values_mut`.
//! 3. **Write its calls** in its model in `workload/`, and name them in `workload/dispatch.rs`:
//!    `further_calls` draws one, `Demand::jobs` makes those of the admin client, and `record_of_job` and
//!    `answer` record it. If it writes keys of its own, add them to `final_reads` and `is_reserved`. For a
//!    queue, also let `try_further_operations` in `demands.rs` reach it. A checked read belongs in
//!    `CHECKED_READS`, so that a node with a failed disk is asked for it.
//! 4. **Check it**, unless it is recorded as an existing `Call` or `Request`. Add a `Request` in
//!    `crates/record/src/record/outside.rs`, its words in `wording.rs` next to it, and an arm in
//!    `operations/recorded.rs` of `seaworthy-node`. In `crates/checker/src/oracles/outside/`, add an arm to
//!    `begin_request`. An operation on keys also needs one in `Store::request`, or it stays unchecked. The
//!    store's search knows only reads of exact values, so a weaker read needs its own check in
//!    `store/reads.rs`. A write or a new `Answer` also needs an arm in
//!    `crates/runner/src/observers/requests.rs`, and a new `Answer` one in
//!    `crates/view/src/narration/progress.rs`. A new rule follows the checklist in
//!    `crates/record/src/violation/mod.rs`. List a rule of `stream_consistency` that is not about a log in
//!    `outside/agreement.rs`.
//! 5. **Add it to the client libraries**: `crates/client/src/client.rs`,
//!    `templates/server/seaworthy_client.py`, and `client.go`, `serve.go` and `lines.go` in `go/client/`. The
//!    libraries run in the simulation, so a change can alter the digests of their clients.
//! 6. **Test it** in `engines/native/src/protocol/tests/`, `engines/native/tests/clients/probe.py` and
//!    `go/client/lines_test.go`. Test its check in `outside/tests/`. In `tests/it/servers/raft_store/`, add
//!    the operation to the server and its client, a bug that only it finds to `server/switches.h`, and a
//!    scenario to `cases/`.
//! 7. **Run `SEAWORTHY_BLESS=1 cargo gate -- --include-ignored` twice**. It writes the schema, the
//!    reference pages and the expected reports, and fails at the tests that list all operations or weights.
//!    The row's comment becomes the operation's text in the manual. Add a line to `CHANGELOG.md`, and
//!    describe a new rule and its limits in `docs/server-checks.md`.
//!
//! A new field of a task is a `TaskField` in `crates/node/src/operations/mod.rs`, and the Rust library reads
//! it in `crates/client/src/protocol.rs`. The engines change only for a new kind of [`Argument`] or of
//! result: in `protocol/` of `seaworthy-native`, `host/server/frames.rs` of `seaworthy-go`, and
//! `go/client/frames.go`.

mod admin_client;
pub mod call_log;
mod captures;
mod client;
mod client_state;
mod cluster;
mod commands;
pub mod config;
mod connect;
mod description;
mod duties;
mod engine;
pub mod exec;
#[cfg(test)]
mod fixtures;
mod layout;
mod machine;
mod node;
mod process;
mod served;
mod server;
mod state;
mod tallies;
mod task;
#[cfg(test)]
mod tests;
mod unused;
mod verdict;
mod workload;

pub use client::Caller;
pub use commands::{CommandRule, NamedTexts, Occasion};
pub use config::{
    BuiltClient, Command, ConfigText, Folder, NativeConfig, OperatorCommand, ResolvedConfig, ServerError,
    Template, Templates,
};
pub use connect::{ConnectError, implementation};
pub use description::ClientDescription;
pub use duties::{CommandEnd, CommandStart, Duties};
pub use engine::{Engine, NoDescription};
pub use layout::{Identity, Layout, Roster};
pub use machine::{Machine, MachineHost, stalls};
pub use node::{NodeProcessKind, ProcessEnd, ServerNode, note_dropped_lines, take_event};
pub use process::{ClientProgram, NodeProgram, Program, client_process, node_process};
pub use seaworthy_linux::coverage;
pub use seaworthy_outcome::WarningKind;
pub use seaworthy_record::record::DeclaredEvents;
pub use seaworthy_record::{events::Header, raft::EventKind};
pub use server::{CommandLauncher, EventLines, Launch, LaunchError, Launcher, Operator, Placement, Server};
pub use task::{Argument, ClientOutput, Job, Reply, Served, Task};
