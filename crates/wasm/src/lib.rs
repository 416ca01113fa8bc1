//! The functions of the Go engine, under the name of the program.

pub use seaworthy_go_engine::{load, main};
