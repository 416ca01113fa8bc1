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
//! It implements [`Engine`], and passes that to [`implementation`] with the [`Server`] of a [`ServerTable`].
//! Each of its programs has a [`Machine`] for its files, sockets and clocks. A [`NodeProgram`] asks its
//! [`ServerNode`] what to launch, and reports each [`ProcessEnd`] to it. An engine decides no verdict. A
//! [`ClientProgram`] passes the [`Task`]s of its [`Caller`] to the user's client, and returns each
//! [`ClientOutput`].
//!
//! | module | job |
//! |---|---|
//! | `table/` | the server configuration ([`ServerTable`]) and its templates |
//! | `server.rs`, `connect.rs` | what a server and its client declare, and whether that is valid |
//! | `layout.rs` | the role and the host name of each node |
//! | `engine.rs`, `process.rs` | the interface to an engine; the events of its programs |
//! | `machine.rs` | the files, sockets, clocks and timer of a program |
//! | `state.rs` | the phase of the cluster, and the state of each node |
//! | `verdict/` | what an exit, a crash or an outage means for the run |
//! | `node/`, `captures.rs` | how a node starts, prints events and ends; what an export sees of its commands |
//! | `commands.rs`, `duties.rs` | hooks and their outputs; which hooks a node runs |
//! | `task/`, `client/` | the tasks of a client; which it does when, and their records |
//! | `knowledge.rs` | what the clients of a run have called and seen: keys, positions and watches |
//! | `tallies.rs`, `served.rs` | how the calls of each operation have ended; which kinds each node has served |
//! | `exec.rs`, `call_log.rs` | a single command outside any run; the log of system calls |
//! | `cluster/` | the runner's `ClusterKind`: start, leaders, administration, shutdown and the liveness check |
//!
//! # To add an operation of a client
//!
//! 1. **Describe it** in a row of `crates/node/src/operations/table.rs`. Its names, its JSON line, its Go
//!    frame, what it requires, its statistics and its part in `check-node` follow from that row.
//! 2. **Give it a [`Job`]** in `task/mod.rs`, where `is_read` and `takes_id` classify it. In
//!    `task/operation.rs`, map the job and its record to the row, and return the values of its fields.
//! 3. **Record it** in `client/records.rs`. A new kind of `Request` or `Answer` is defined in
//!    `crates/record/src/record/outside.rs`, and checked in `crates/checker/src/oracles/outside/`.
//! 4. **Draw it** in `client/further_calls.rs`. If it writes values that may be large, add it to
//!    `client/large_values.rs`. If it has a weight of its own, add that to `ServerWork`, to `weights_mut` and
//!    to the check of weights in `crates/kv/src/workload.rs`, and let the search choose the weight in
//!    `crates/fuzz/src/servers/workload.rs`. Shrinking follows from `weights_mut`.
//! 5. **Demand it after healing**, if it reads or writes: it needs a kind in `served.rs`, and its calls in
//!    `cluster/service/operations.rs`. If it has keys of its own, reserve them in `connect.rs`, and read them
//!    in `cluster/service/read_back.rs`.
//! 6. **Add it to the libraries**: `crates/client/src/client.rs`, `templates/server/seaworthy_client.py`, and
//!    `client.go`, `serve.go` and `lines.go` in `go/client/`. `tests/it/client_operations.rs` names each of
//!    these files that lacks it. The libraries run in the simulation, so a change can alter digests.
//! 7. **Test it.** In `seaworthy-native`, add its line to `protocol/tests/mod.rs`, and add it to both probes
//!    of `protocol/tests/libraries.rs`. Add it to `go/client/lines_test.go`, and to the store in
//!    `tests/it/servers/raft_store/`, with a bug that only this operation finds.
//! 8. **Run `SEAWORTHY_BLESS=1 cargo test`**, which writes `docs/client-operations.md`, the schema and the
//!    scenario reference. Mention the operation in `CHANGELOG.md`.
//!
//! A field that no task has yet is a `TaskField` in `crates/node/src/operations/mod.rs`, and the Rust library
//! reads it in `crates/client/src/protocol.rs`. The engines change only for a new kind of [`Argument`] or of
//! result: in `protocol/` of `seaworthy-native`, `server/frames.rs` of `seaworthy-go-host`, and
//! `go/client/frames.go`.

mod admin_client;
pub mod call_log;
mod captures;
mod client;
mod client_state;
mod cluster;
mod commands;
mod connect;
mod duties;
mod engine;
pub mod exec;
mod layout;
mod machine;
mod node;
mod process;
mod served;
mod server;
mod state;
mod table;
mod tallies;
mod task;
mod unused;
mod verdict;
mod workload;

pub use client::Caller;
pub use commands::{CommandRule, NamedTexts, Occasion};
pub use connect::{ConnectError, implementation};
pub use duties::{CommandEnd, CommandStart, Duties};
pub use engine::{ClientDescription, Engine, NoDescription};
pub use layout::{Identity, Layout, Roster};
pub use machine::{Machine, MachineHost, stalls};
pub use node::{NodeProcessKind, ProcessEnd, ServerNode, note_dropped_lines, take_event};
pub use process::{ClientProgram, NodeProgram, Program, client_process, node_process};
#[doc(hidden)]
pub use seaworthy_checker::{
    external::{EventKind, Header},
    record::DeclaredEvents,
};
#[doc(hidden)]
pub use seaworthy_program::coverage;
pub use seaworthy_runner::WarningKind;
pub use server::{CommandLauncher, EventLines, Launch, LaunchError, Launcher, Operator, Placement, Server};
pub use table::{
    BuiltClient, Command, ConfigText, Folder, NativeTable, OperatorCommand, ServerError, ServerTable,
    SettingValue, Template, Templates,
};
pub use task::{Argument, ClientOutput, Job, Reply, Served, Task, operation_of_call, operation_of_request};
