//! Integration tests, through the public interface only.

mod clocks;
mod common;
mod crashes;
mod determinism;
mod disk_corruption;
mod disk_writer;
mod disks;
mod faults;
mod message_corruption;
mod network;
mod pending_messages;
mod processes;
mod reseed;
mod tcp;
mod tcp_model;
#[cfg(feature = "serde")]
mod trace;
