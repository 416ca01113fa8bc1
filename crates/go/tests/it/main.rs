//! Tests of `seaworthy-go` from outside. They need Go.

mod clocks;
mod command_line;
mod crashes;
mod drills;
mod files;
mod hashicorp;
mod kills;
mod labs;
mod linux;
mod messages;
mod network;
mod package;
mod promises;
mod released;
mod schedule;
mod servers;
mod support;
mod system;
mod threaded;
mod views;
