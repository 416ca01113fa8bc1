//! Keeps a log in a store of keys and values, and checks that each transaction is atomic and intact.
//!
//! The transaction for position N changes four keys:
//!
//! | key | change |
//! |---|---|
//! | `head` | is overwritten with N |
//! | `entry/N` | gets the value with some padding, and keeps it |
//! | `copy/N` | gets the value with more padding |
//! | `copy/M`, where M is N − [`COPIES`] | is deleted |
//!
//! So the head decides which other keys exist. No entry is overwritten, so no later write hides a loss.

use seaworthy_client::{Client, NoEffect, Node, Result, block_on, expect, time_left};
use std::hash::{BuildHasher, RandomState};
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};

/// The number of newest entries that have a copy.
const COPIES: u64 = 8;

/// The limits of the padding, in bytes. A copy takes up to four pages.
const ENTRY_PADDING_MAX: u64 = 2_000;
const COPY_PADDING_MAX: u64 = 16_000;

/// Stands for no value.
const NONE: &str = "-";

fn main() {
    let client = Client::new(async |node: &Node| Ok(SocketAddr::from((node.ip, 8000))))
        .append(async |address, value| Session::open(address)?.append(value))
        .read(async |address, position| Session::open(address)?.read(position))
        .consecutive(true);
    // The calls may block, because this client has no operation that must run next to another.
    block_on(client.serve());
}

/// A connection for one operation. The server serves no other one meanwhile.
struct Session {
    stream: BufReader<TcpStream>,
    /// The last position of the log, or 0.
    head: u64,
}

impl Session {
    /// Connects, and reads the head.
    fn open(address: &SocketAddr) -> Result<Self> {
        let connect = || -> Result<Self> {
            let stream = TcpStream::connect_timeout(address, time_left()?)?;
            stream.set_read_timeout(Some(time_left()?))?;
            Ok(Self { stream: BufReader::with_capacity(1 << 16, stream), head: 0 })
        };
        let mut session = connect().map_err(no_effect)?;

        let head = session.request("get head").map_err(no_effect)?;
        if head != NONE {
            expect(head.parse::<u64>().is_ok(), "values are intact", "the head is no number");
            session.head = head.parse()?;
        }
        Ok(session)
    }

    fn append(&mut self, value: &str) -> Result<u64> {
        let position = self.head + 1;
        let oldest = position.saturating_sub(COPIES);
        // The transaction would hide the remains of a partial one at these positions.
        self.read(position).map_err(no_effect)?;
        self.read(oldest).map_err(no_effect)?;

        // Each run has the same values. The salt comes from the seed, and varies their sizes.
        let salt = RandomState::new().hash_one(value);
        let entry = padded(value, salt, ENTRY_PADDING_MAX);
        let copy = padded(value, salt, COPY_PADDING_MAX);
        let changes = format!("entry/{position} {entry} copy/{position} {copy} copy/{oldest} {NONE}");
        self.request(&format!("commit head {position} {changes}"))?;
        Ok(position)
    }

    /// Returns the value at a position, and checks both of its keys.
    fn read(&mut self, position: u64) -> Result<Option<String>> {
        let answer = self.request(&format!("get entry/{position} copy/{position}"))?;
        let (entry, copy) = answer.split_once(' ').unwrap_or((&answer, ""));
        let entry = unpadded(entry, ENTRY_PADDING_MAX);
        let copy = unpadded(copy, COPY_PADDING_MAX);

        let head = self.head;
        let has_entry = (1..=head).contains(&position);
        let expected_copy = if position + COPIES > head { entry } else { None };
        expect(
            entry.is_some() == has_entry && copy == expected_copy,
            "transactions are atomic",
            format_args!("the head is {head}, and position {position} has entry {entry:?} and copy {copy:?}"),
        );
        Ok(entry.map(String::from))
    }

    /// Sends a line, and returns the answer.
    fn request(&mut self, line: &str) -> Result<String> {
        self.stream.get_mut().write_all(format!("{line}\n").as_bytes())?;

        let mut answer = Vec::new();
        self.stream.read_until(b'\n', &mut answer)?;
        let answer = answer.strip_suffix(b"\n").ok_or("the server has closed the connection")?;
        Ok(String::from_utf8_lossy(answer).trim_end().into())
    }
}

/// Marks an error that came before the commit was sent.
fn no_effect(error: impl ToString) -> NoEffect {
    NoEffect(error.to_string())
}

/// Returns `VALUE:SALT:LETTERS`. The value and the salt decide the letters and their number.
fn padded(value: &str, salt: u64, padding_max: u64) -> String {
    let mix = |state: u64| (state ^ (state >> 29)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let mut state = value.bytes().fold(salt, |state, byte| mix(state ^ u64::from(byte)));

    let mut text = format!("{value}:{salt}:");
    for _ in 0..(state >> 32) % padding_max {
        state = mix(state);
        text.push(char::from(b'@' + state.to_be_bytes()[0] % 32));
    }
    text
}

/// Returns the value of what [`padded`] has made, and checks the padding.
fn unpadded(text: &str, padding_max: u64) -> Option<&str> {
    if text == NONE {
        return None;
    }

    let mut parts = text.split(':');
    let value = parts.next().unwrap_or_default();
    let salt = parts.next().and_then(|salt| salt.parse().ok()).unwrap_or_default();
    let details = format_args!("{} bytes that begin with {text:.20}", text.len());
    expect(text == padded(value, salt, padding_max), "values are intact", details);
    Some(value)
}
