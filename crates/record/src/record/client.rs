//! The calls of clients and their results: the history as clients see it.

use crate::raft::ReadKind;
use crate::text::{escaped, literal};
use core::fmt::{self, Write};
use core::str::FromStr;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode};

/// Bytes that are written as text: UTF-8 as it is. Control characters, the backslash and other bytes are
/// written as `\xNN`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bytes(pub Box<[u8]>);

impl Bytes {
    /// Returns the bytes in quotation marks for a message, with text as it was written.
    #[must_use]
    pub fn quoted(&self) -> String {
        match str::from_utf8(&self.0) {
            Ok(text) => literal(text),
            Err(_) => format!("\"{}\"", escaped(&self.to_string()).replace('"', "\\\"")),
        }
    }
}

impl fmt::Display for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = |f: &mut fmt::Formatter<'_>, bytes: &[u8]| {
            bytes.iter().try_for_each(|byte| write!(f, "\\x{byte:02x}"))
        };
        for chunk in self.0.utf8_chunks() {
            for c in chunk.valid().chars() {
                if c == '\\' || c.is_control() {
                    hex(f, c.encode_utf8(&mut [0; 4]).as_bytes())?;
                } else {
                    f.write_char(c)?;
                }
            }
            hex(f, chunk.invalid())?;
        }
        Ok(())
    }
}

impl FromStr for Bytes {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong =
            || format!("`{}` is not a value: expected printable text and `\\xNN`", text.escape_debug());
        let mut bytes = Vec::with_capacity(text.len());
        let mut rest = text.as_bytes();
        while let [first, after @ ..] = rest {
            rest = after;
            if *first != b'\\' {
                bytes.push(Some(*first).filter(|byte| !byte.is_ascii_control()).ok_or_else(wrong)?);
                continue;
            }
            let [b'x', high, low, after @ ..] = rest else { return Err(wrong()) };
            let digit = |byte: &u8| char::from(*byte).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
            bytes.push(digit(high).zip(digit(low)).map(|(high, low)| high << 4 | low).ok_or_else(wrong)?);
            rest = after;
        }
        Ok(Self(bytes.into_boxed_slice()))
    }
}

impl Serialize for Bytes {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// What a client does to a key, or to the state machine of a Rust test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// Reads the value.
    Get,
    /// Writes the value.
    Put(Bytes),
    /// Writes the second value if the key holds the first. `None` means that the key is absent.
    Cas(Option<Bytes>, Bytes),
    /// Appends to the value.
    Append(Bytes),
    /// Removes the key.
    Delete,
    /// Executes this command, in JSON, on the test's state machine.
    Execute(Box<str>),
    /// Asks the test's state machine this query, in JSON.
    Query(Box<str>),
}

/// A client calls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The client's process in the history. A client has one open call at a time, and a new process after a
    /// call that it gave up.
    pub client: u64,
    /// The number of the call among the client's calls, from 1.
    pub number: u64,
    /// The key.
    pub key: u64,
    /// The name of the key, if a step of the scenario made the call.
    /// It is only for readers, and no part of the digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_name: Option<Box<str>>,
    /// The action.
    pub action: Action,
    /// How a read is served; `log` for everything else.
    pub read: ReadKind,
}

impl Call {
    /// The key that only a server's admin client uses. No scenario can name it.
    pub const PROBE_KEY: u64 = 1 << 32;

    /// The key that stands for the permission of a server's first user. Those of the others follow.
    pub const PERMISSION_KEY: u64 = 1 << 33;
}

/// A call returned, or the client gave it up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    /// The client's process in the history.
    pub client: u64,
    /// The number of the call among the client's calls.
    pub number: u64,
    /// The result.
    pub outcome: Outcome,
    /// The log index at which the call took effect, or whose state was read. `None` if it is unknown.
    /// For an opaque server, it is the revision of the whole store.
    pub index: Option<u64>,
}

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The value that was read, or `None` if the key was absent.
    Read(Option<Bytes>),
    /// The call took effect.
    Done,
    /// The append took effect, and the value has this many bytes now.
    Length(u64),
    /// The delete took effect. Tells whether the key held a value.
    Deleted(bool),
    /// The compare-and-swap found this value instead of the expected one, and changed nothing.
    Mismatch(Option<Bytes>),
    /// The call certainly did not take effect: no node accepted it.
    Refused,
    /// The client gave up. The call may have taken effect, may do so later, or never.
    Unknown,
    /// The test's state machine has answered.
    Answer {
        /// The answer, in JSON.
        answer: Box<str>,
        /// The number of commands that the machine had executed, including this call if it is one.
        commands: u64,
    },
}

#[inline]
pub(super) fn value(bytes: Option<&Bytes>, digest: &mut Digest) {
    digest.word(u64::from(bytes.is_some()));
    digest.bytes(bytes.map_or(&[], |bytes| &bytes.0));
}

impl Encode for Call {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        digest.pair(self.client, self.number);
        digest.pair(self.key, self.read as u64);

        match &self.action {
            Action::Get => digest.word(0),
            Action::Put(new) => {
                digest.word(1);
                digest.bytes(&new.0);
            }
            Action::Cas(expected, new) => {
                digest.word(2);
                value(expected.as_ref(), digest);
                digest.bytes(&new.0);
            }
            Action::Append(more) => {
                digest.word(3);
                digest.bytes(&more.0);
            }
            Action::Delete => digest.word(4),
            Action::Execute(command) => {
                digest.word(5);
                digest.text(command);
            }
            Action::Query(query) => {
                digest.word(6);
                digest.text(query);
            }
        }
    }
}

impl Encode for Return {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        digest.pair(self.client, self.number);
        digest.pair(u64::from(self.index.is_some()), self.index.unwrap_or(0));

        match &self.outcome {
            Outcome::Read(read) => {
                digest.word(0);
                value(read.as_ref(), digest);
            }
            Outcome::Done => digest.word(1),
            Outcome::Mismatch(saw) => {
                digest.word(2);
                value(saw.as_ref(), digest);
            }
            Outcome::Unknown => digest.word(3),
            Outcome::Length(length) => digest.pair(4, *length),
            Outcome::Deleted(existed) => digest.pair(5, u64::from(*existed)),
            Outcome::Refused => digest.word(6),
            Outcome::Answer { answer, commands } => {
                digest.pair(7, *commands);
                digest.text(answer);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Bytes;

    #[test]
    fn bytes_are_read_as_they_were_written() {
        for bytes in [&b""[..], b"c1.7", b"a b\"", b"\\x41", &[0, 1, 127, 128, 255], b"\xc3\xa4\n"] {
            let bytes = Bytes(bytes.into());
            assert_eq!(bytes.to_string().parse(), Ok(bytes.clone()));
            let json = serde_json::to_string(&bytes).unwrap();
            assert_eq!(serde_json::from_str::<Bytes>(&json).unwrap(), bytes);
        }
    }

    #[test]
    fn text_is_written_as_it_is_and_read_in_its_old_spelling() {
        let city = Bytes("Zürich".as_bytes().into());
        assert_eq!(city.to_string(), "Zürich");
        assert_eq!(r"Z\xc3\xbcrich".parse(), Ok(city));
        assert_eq!(Bytes(b"\\\n\xc2\x9b\xc3".as_slice().into()).to_string(), r"\x5c\x0a\xc2\x9b\xc3");
    }

    #[test]
    fn invalid_values_are_refused() {
        for text in ["\\", "\\x", "\\x4", "\\y41", "a\nb", "\\xg0", "\\x+1"] {
            assert!(text.parse::<Bytes>().is_err(), "{text:?}");
        }
    }
}
