//! Runs a server and its client as ordinary Linux programs in a simulation.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

#[expect(dead_code, reason = "the engine does not use it yet")]
mod audit;
mod protocol;
