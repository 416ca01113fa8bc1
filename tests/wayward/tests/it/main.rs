//! A Rust node that hangs or aborts ends with its id, its event and a line that replays it.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "all of this is test code")]

mod runaway_commands;
mod runaway_tests;

use std::process::Output;

/// Returns both streams of a process that must have ended with this code.
#[track_caller]
fn printed(output: &Output, code: i32) -> String {
    let text = String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

/// Returns the last line that replays a failure.
#[track_caller]
fn replay_line(text: &str) -> &str {
    text.lines().rev().find_map(|line| line.strip_prefix("replay: ")).unwrap_or_else(|| panic!("{text}"))
}
