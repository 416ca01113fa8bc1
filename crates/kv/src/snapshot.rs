//! Snapshots of the state machine as bytes.
//!
//! Must not know when snapshots are taken or where they are stored.

use crate::bytes::{Reader, put_bytes, put_number};
use crate::command::{Key, SessionId};
use crate::machine::{Config, Machine};
use crate::response::Response;
use crate::session::Session;
use crate::value::Value;
use core::fmt;

/// The first bytes of every snapshot. The last one is the version of the format.
const MAGIC: [u8; 4] = *b"\xd7kv\x01";

/// Why a snapshot cannot be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreError {
    /// The bytes do not start like a snapshot of this version.
    NotASnapshot,
    /// The named part of the snapshot is invalid.
    Malformed(&'static str),
    /// There are bytes after the end of the snapshot.
    Trailing,
}

impl fmt::Display for RestoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotASnapshot => f.write_str("not a snapshot of this version"),
            Self::Malformed(part) => write!(f, "malformed {part} in a snapshot"),
            Self::Trailing => f.write_str("bytes after the end of a snapshot"),
        }
    }
}

impl core::error::Error for RestoreError {}

impl Machine {
    /// Encodes the machine. Equal machines have equal bytes, and different machines have different bytes.
    #[must_use]
    pub fn snapshot(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(256);
        out.extend(MAGIC);
        put_number(&mut out, u64::from(self.config.sessions_max()));
        put_number(&mut out, self.applied);
        out.extend(self.carried.to_le_bytes());

        put_number(&mut out, self.store.iter().len() as u64);
        for (key, value) in self.store.iter() {
            put_number(&mut out, u64::from(key.0));
            put_bytes(&mut out, value.as_slice());
        }

        put_number(&mut out, self.sessions.iter().len() as u64);
        for (id, session) in self.sessions.iter() {
            put_number(&mut out, id.0);
            put_number(&mut out, session.active);
            // 0 means that there is none: commands are numbered from 1.
            put_number(&mut out, session.last.as_ref().map_or(0, |(number, _)| *number));
            if let Some((_, response)) = &session.last {
                put_response(&mut out, response);
            }
        }
        out
    }

    /// Restores a machine from the bytes of [`Self::snapshot`]. Uses memory in proportion to the length of
    /// `bytes`, even if they claim to hold more.
    ///
    /// # Errors
    ///
    /// If no machine writes these bytes. There is no checksum: corrupt bytes that are a valid snapshot of
    /// another machine are accepted.
    pub fn restore(bytes: &[u8]) -> Result<Self, RestoreError> {
        let rest = bytes.strip_prefix(&MAGIC).ok_or(RestoreError::NotASnapshot)?;
        let mut reader = Reader::new(rest);
        let machine = header(&mut reader).ok_or(RestoreError::Malformed("header"))?;
        let machine = keys(machine, &mut reader).ok_or(RestoreError::Malformed("keys"))?;
        let machine = sessions(machine, &mut reader).ok_or(RestoreError::Malformed("sessions"))?;
        if reader.is_empty() { Ok(machine) } else { Err(RestoreError::Trailing) }
    }
}

fn header(reader: &mut Reader<'_>) -> Option<Machine> {
    let config = Config::new(reader.small()?).ok()?;
    let applied = reader.number()?;
    let carried = u64::from_le_bytes(*reader.array()?);
    Some(Machine { applied, carried, ..Machine::new(config) })
}

fn keys(mut machine: Machine, reader: &mut Reader<'_>) -> Option<Machine> {
    let mut next = 0;
    for _ in 0..reader.number()? {
        let key = reader.small()?;
        if u64::from(key) < next {
            return None;
        }
        next = u64::from(key) + 1;
        machine.store.set(Key(key), Value::new(reader.bytes()?));
    }
    Some(machine)
}

fn sessions(mut machine: Machine, reader: &mut Reader<'_>) -> Option<Machine> {
    let count = reader.number()?;
    if count > u64::from(machine.config.sessions_max()) {
        return None;
    }

    let mut before = SessionId::NONE;
    for _ in 0..count {
        let id = SessionId(reader.number()?);
        let active = reader.number()?;
        if id <= before || active < id.0 || active > machine.applied {
            return None;
        }
        before = id;

        let last = match reader.number()? {
            0 => None,
            number => Some((number, response(reader)?)),
        };
        machine.sessions.put(id, Session { last, active });
    }
    Some(machine)
}

fn put_response(out: &mut Vec<u8>, response: &Response) {
    match response {
        Response::Value(None) => out.push(0),
        Response::Value(Some(value)) => {
            out.push(1);
            put_bytes(out, value.as_slice());
        }
        Response::Written => out.push(2),
        Response::Swapped => out.push(3),
        Response::Unswapped(None) => out.push(4),
        Response::Unswapped(Some(value)) => {
            out.push(5);
            put_bytes(out, value.as_slice());
        }
        Response::Length(length) => {
            out.push(6);
            put_number(out, *length);
        }
        Response::Deleted { existed: false } => out.push(7),
        Response::Deleted { existed: true } => out.push(8),

        Response::Opaque
        | Response::Opened { .. }
        | Response::Closed
        | Response::Stale
        | Response::SessionExpired => unreachable!("sessions do not remember this response: {response}"),
    }
}

fn response(reader: &mut Reader<'_>) -> Option<Response> {
    Some(match reader.byte()? {
        0 => Response::Value(None),
        1 => Response::Value(Some(Value::new(reader.bytes()?))),
        2 => Response::Written,
        3 => Response::Swapped,
        4 => Response::Unswapped(None),
        5 => Response::Unswapped(Some(Value::new(reader.bytes()?))),
        6 => Response::Length(reader.number()?),
        7 => Response::Deleted { existed: false },
        8 => Response::Deleted { existed: true },
        _ => return None,
    })
}
