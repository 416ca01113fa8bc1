//! Runs real programs on simulated machines.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod binaries;
mod boots;
mod busy_waits;
mod crowds;
mod descriptors;
mod edges;
mod endings;
mod extremes;
mod files;
mod ipv6;
mod linux;
mod log;
mod machine;
mod pollers;
mod prints;
mod programs;
mod scheduler;
mod sharing;
mod stalls;
mod system;
mod unsupported_calls;
