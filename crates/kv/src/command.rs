//! Commands for the state machine, and their encoding in the log.
//!
//! Must not know what commands do.

use crate::bytes::{Reader, put_bytes, put_number};
use crate::value::Value;
use core::fmt;

/// A session, named by the log index of the command that opened it (Ongaro, "Consensus: bridging theory and
/// practice", §6.3). No session has the number 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionId(pub u64);

impl SessionId {
    /// The session of a command that opens one.
    pub const NONE: Self = Self(0);
}

impl fmt::Display for SessionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{}", self.0)
    }
}

/// A key, displayed as `k7`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key(pub u32);

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{}", self.0)
    }
}

/// What a command does.
// Separate from `record::Action` and `history::Action`, which have neither keys nor sessions,
// and whose public `Cas` variants and value types differ from each other too.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Opens a session.
    OpenSession,
    /// Closes the command's session.
    CloseSession,
    /// Reads a key.
    Get {
        /// The key.
        key: Key,
    },
    /// Sets the value of a key.
    Put {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// Sets the value of a key if the key has the expected value.
    Cas {
        /// The key.
        key: Key,
        /// The expected value; `None` if the key must be absent.
        expected: Option<Value>,
        /// The new value.
        value: Value,
    },
    /// Appends to the value of a key. An absent key counts as empty.
    Append {
        /// The key.
        key: Key,
        /// The value to append.
        value: Value,
    },
    /// Removes a key.
    Delete {
        /// The key.
        key: Key,
    },
    /// Executes a command of the host's application. The store adds only the session.
    Execute {
        /// The command, in the application's encoding.
        command: Value,
    },
    /// Answers a query of the host's application.
    Query {
        /// The query, in the application's encoding.
        query: Value,
    },
}

impl Operation {
    /// Returns whether a client can be asked for the operation. It opens and closes its sessions by itself.
    #[must_use]
    pub const fn is_call(&self) -> bool {
        !matches!(self, Self::OpenSession | Self::CloseSession)
    }

    /// Returns the key, if the operation has one.
    #[must_use]
    pub const fn key(&self) -> Option<Key> {
        match self {
            Self::OpenSession | Self::CloseSession | Self::Execute { .. } | Self::Query { .. } => None,
            Self::Get { key }
            | Self::Put { key, .. }
            | Self::Cas { key, .. }
            | Self::Append { key, .. }
            | Self::Delete { key } => Some(*key),
        }
    }
}

/// An operation, with the session and the number that identify it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Command {
    /// The session: [`SessionId::NONE`] in [`Operation::OpenSession`], and only there.
    pub session: SessionId,
    /// The command's number within its session: at least 1, and higher than all before. Gaps are allowed. In
    /// [`Operation::OpenSession`] it can be any number, and only makes the bytes unique.
    pub number: u64,
    /// The operation.
    pub operation: Operation,
}

/// The first byte of every command. No ASCII text starts with it, and no UTF-8 text with it and [`VERSION`].
const MAGIC: u8 = 0xd7;
/// The second byte: the version of the encoding.
const VERSION: u8 = 1;

impl Command {
    /// Returns whether `bytes` may be a command. Only the first byte is checked.
    #[inline]
    #[must_use]
    pub fn may_be(bytes: &[u8]) -> bool {
        bytes.first() == Some(&MAGIC)
    }

    /// Encodes the command: magic byte, version, operation, then session, number and key as LEB128, then the
    /// values. The last value has no length prefix. A put of a short value takes about 15 bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(24);
        out.extend([MAGIC, VERSION, self.tag()]);
        put_number(&mut out, self.session.0);
        put_number(&mut out, self.number);
        if let Some(key) = self.operation.key() {
            put_number(&mut out, u64::from(key.0));
        }

        match &self.operation {
            Operation::Cas { expected, value, .. } => {
                if let Some(expected) = expected {
                    put_bytes(&mut out, expected.as_slice());
                }
                out.extend_from_slice(value.as_slice());
            }
            Operation::Put { value, .. }
            | Operation::Append { value, .. }
            | Operation::Execute { command: value }
            | Operation::Query { query: value } => {
                out.extend_from_slice(value.as_slice());
            }
            Operation::OpenSession
            | Operation::CloseSession
            | Operation::Get { .. }
            | Operation::Delete { .. } => {}
        }
        out
    }

    const fn tag(&self) -> u8 {
        match &self.operation {
            Operation::OpenSession => 0,
            Operation::CloseSession => 1,
            Operation::Get { .. } => 2,
            Operation::Put { .. } => 3,
            Operation::Cas { expected: None, .. } => 4,
            Operation::Cas { expected: Some(_), .. } => 5,
            Operation::Append { .. } => 6,
            Operation::Delete { .. } => 7,
            Operation::Execute { .. } => 16,
            Operation::Query { .. } => 17,
        }
    }

    /// Decodes a command that [`Self::encode`] wrote. Returns `None` for all other bytes.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.byte()? != MAGIC || reader.byte()? != VERSION {
            return None;
        }

        let tag = reader.byte()?;
        let session = SessionId(reader.number()?);
        let number = reader.number()?;

        let mut key = || reader.small().map(Key);
        let operation = match tag {
            0 => Operation::OpenSession,
            1 => Operation::CloseSession,
            2 => Operation::Get { key: key()? },
            3 => Operation::Put { key: key()?, value: Value::new(reader.rest()) },
            4 => Operation::Cas { key: key()?, expected: None, value: Value::new(reader.rest()) },
            5 => {
                let key = key()?;
                let expected = Some(Value::new(reader.bytes()?));
                Operation::Cas { key, expected, value: Value::new(reader.rest()) }
            }
            6 => Operation::Append { key: key()?, value: Value::new(reader.rest()) },
            7 => Operation::Delete { key: key()? },
            16 => Operation::Execute { command: Value::new(reader.rest()) },
            17 => Operation::Query { query: Value::new(reader.rest()) },
            _ => return None,
        };

        let named = if operation == Operation::OpenSession {
            session == SessionId::NONE
        } else {
            session != SessionId::NONE && number > 0
        };
        (named && reader.is_empty()).then_some(Self { session, number, operation })
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OpenSession => f.write_str("open session"),
            Self::CloseSession => f.write_str("close session"),
            Self::Get { key } => write!(f, "get {key}"),
            Self::Put { key, value } => write!(f, "put {key}={value}"),
            Self::Cas { key, expected: None, value } => write!(f, "cas {key} absent->{value}"),
            Self::Cas { key, expected: Some(expected), value } => write!(f, "cas {key} {expected}->{value}"),
            Self::Append { key, value } => write!(f, "append {key}+={value}"),
            Self::Delete { key } => write!(f, "delete {key}"),
            Self::Execute { command } => write!(f, "execute {command}"),
            Self::Query { query } => write!(f, "query {query}"),
        }
    }
}

impl fmt::Display for Command {
    /// Writes the command on one line, such as `s12#3 put k7=0.5;`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.session == SessionId::NONE {
            self.operation.fmt(f)
        } else {
            write!(f, "{}#{} {}", self.session, self.number, self.operation)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples() -> Vec<Command> {
        let key = Key(7);
        let value = Value::from("0.5;");
        let expected = Some(Value::from(""));
        let operations = [
            Operation::CloseSession,
            Operation::Get { key: Key(u32::MAX) },
            Operation::Put { key, value: value.clone() },
            Operation::Put { key, value: Value::from("") },
            Operation::Cas { key, expected: None, value: value.clone() },
            Operation::Cas { key, expected, value: value.clone() },
            Operation::Cas { key, expected: Some(value.clone()), value: Value::from("") },
            Operation::Append { key, value },
            Operation::Delete { key },
        ];
        let command = |operation| Command { session: SessionId(300), number: 3, operation };
        let mut samples: Vec<Command> = operations.map(command).into();
        let open = |number| Command { session: SessionId::NONE, number, operation: Operation::OpenSession };
        samples.extend([open(0), open(u64::MAX)]);
        samples.push(command(Operation::Execute { command: Value::from("\"Pop\"") }));
        samples.push(command(Operation::Query { query: Value::from("null") }));
        samples
    }

    #[test]
    fn commands_round_trip() {
        for command in samples() {
            let bytes = command.encode();
            assert!(Command::may_be(&bytes));
            assert_eq!(Command::decode(&bytes), Some(command), "{bytes:x?}");
        }
    }

    #[test]
    fn the_encoding_is_stable_and_short() {
        let key = Key(7);
        let value = Value::from("0.5;");
        let put = Command { session: SessionId(300), number: 3, operation: Operation::Put { key, value } };
        assert_eq!(put.encode(), b"\xd7\x01\x03\xac\x02\x03\x070.5;");
        let key = Key(9_999);
        let value = Value::from("1048575.999999;");
        let operation = Operation::Put { key, value };
        let long = Command { session: SessionId(1 << 40), number: 999_999, operation };
        assert!(long.encode().len() <= 40, "{}", long.encode().len());
    }

    #[test]
    fn decoded_commands_encode_to_the_same_bytes() {
        let mut read = 0u32;
        for command in samples() {
            let bytes = command.encode();
            for index in 0..bytes.len() {
                for byte in 0..=u8::MAX {
                    let mut bytes = bytes.clone();
                    bytes[index] = byte;
                    if let Some(command) = Command::decode(&bytes) {
                        assert_eq!(command.encode(), bytes);
                        read += 1;
                    }
                }
            }
        }
        assert!(read > 10_000, "{read}");
    }

    #[test]
    fn invalid_bytes_are_not_decoded() {
        let put = samples().remove(2).encode();
        assert!((0..7).all(|length| Command::decode(&put[..length]).is_none()));
        for bytes in [
            &b""[..],
            b"x1",
            b"\xd7\x02\x03\xac\x02\x03\x070.5;", // another version
            b"\xd7\x01\x08\x01\x01\x07",         // no such operation
            b"\xd7\x01\x00\x01\x00",             // a session in a command that opens one
            b"\xd7\x01\x02\x00\x01\x07",         // no session in a command that needs one
            b"\xd7\x01\x02\x01\x00\x07",         // the number 0
            b"\xd7\x01\x02\x01\x01\x07\x00",     // bytes after the end
            b"\xd7\x01\x02\x01\x01\x87\x00",     // a second encoding of 7
        ] {
            assert_eq!(Command::decode(bytes), None, "{bytes:x?}");
        }
    }

    #[test]
    fn commands_are_displayed_on_one_line() {
        let shown: Vec<String> = samples().iter().map(ToString::to_string).collect();
        assert_eq!(
            shown[1..9],
            [
                "s300#3 get k4294967295",
                "s300#3 put k7=0.5;",
                "s300#3 put k7=",
                "s300#3 cas k7 absent->0.5;",
                "s300#3 cas k7 ->0.5;",
                "s300#3 cas k7 0.5;->",
                "s300#3 append k7+=0.5;",
                "s300#3 delete k7",
            ]
        );
        assert_eq!(shown[0].as_str(), "s300#3 close session");
        assert_eq!(shown[9].as_str(), "open session");
    }
}
