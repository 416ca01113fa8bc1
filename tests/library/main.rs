//! Tests as users of the library write them, and tests of what they get when one fails.
#![allow(clippy::unwrap_used, reason = "all of this is test code")]

mod adapter_types;
mod bank;
mod calls;
mod determinism;
mod digests;
mod driving;
mod explaining;
mod failing;
mod folders;
mod idle_steps;
#[cfg(unix)]
mod inspecting;
mod machines;
mod map;
mod mistakes;
mod mit;
mod one_report;
#[cfg(unix)]
mod pasting;
mod planted;
mod queue;
#[path = "../../examples/small-raft/src/raft.rs"]
#[expect(dead_code, reason = "these tests choose the name and the bug themselves")]
mod raft;
mod readme;
mod replaying;
mod replicas;
mod searching;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod servers;
mod sharing;
mod stale_ack;
mod support;
mod transitions;
mod unusual_machines;
