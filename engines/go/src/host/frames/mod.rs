//! The frames between the simulator and a program. Each is a list that begins with the number of its kind.
//!
//! The program carries the other end, `go/sim/frames.go`, so the two never differ in version.

mod files;
mod sockets;

pub(crate) use files::file_answer;
pub(crate) use sockets::{SocketFrame, write_reported_request, write_socket_event};

use crate::host::inference::{ObservedWrite, Status};
use crate::host::value::Value;
use seaworthy_linux::{FileCall, Handle};
use seaworthy_record::record::{Hash64, Members};
use sim_core::ProcessId;

/// Why a call or a reported reply is invalid.
pub(crate) const UNREADABLE_CALL: &str = "a call cannot be read";
pub(crate) const REPLY_TO_NO_REQUEST: &str =
    "`sim.ReportReply` finds no reported request with its id on the connection";

/// The kinds of frame that a program gets.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ToProgram {
    /// No fields.
    Describe,
    /// See `LibraryConfig::start`.
    Start,
    /// The number by which to reply, the method and the arguments.
    Request,
    /// The number of a call, whether it succeeded, and the reply or the error.
    Reply,
    /// The number of a durable write; or that of a snapshot or of a call for a file, and then the answer.
    Done,
    /// The number by which to refuse, and the command.
    Propose,
    /// The number by which to answer.
    Read,
    /// The number by which to refuse, and the node.
    Transfer,
    /// The number by which to refuse, the kind of change, and the node.
    Change,
    /// The number by which to end it.
    Snapshot,
    /// The number of a stall.
    Continue,
    /// See [`write_socket_event`].
    Socket,
    /// Starts a server or a client: its number, that of all nodes, its arguments, environment and files.
    Launch,
    /// The number of a signal.
    Signal,
    /// The nodes with which the cluster of a client begins.
    InitialMembers,
    /// See `write_task` in `server/frames.rs`.
    Task,
    /// The number by which to end it, and the name of the operation.
    Administer,
    /// No fields.
    Stop,
}

impl ToProgram {
    pub(crate) fn write<'a>(self, out: &mut Vec<u8>, fields: impl IntoIterator<Item = Value<'a>>) {
        Value::list([Value::from(self as u64)].into_iter().chain(fields)).write(out);
    }
}

/// A frame from a program. Indexes count from 1.
#[derive(Debug)]
pub(crate) enum FromProgram<'a> {
    Description(&'a Value<'a>),
    /// A call. The receiver handles it only once it has answered the call `after`, unless that is 0.
    Call {
        number: u64,
        to: ProcessId,
        method: u64,
        after: u64,
        arguments: &'a [u8],
    },
    /// The reply to a request, or the text of an error.
    Reply {
        number: u64,
        is_ok: bool,
        reply: &'a [u8],
    },
    /// A write: pairs of a key and a value or `Nil`, and what they mean.
    Write {
        number: u64,
        pairs: &'a [Value<'a>],
        meanings: Vec<ObservedWrite>,
    },
    /// The same for what the program has made durable by itself.
    Wrote {
        pairs: &'a [Value<'a>],
        meanings: Vec<ObservedWrite>,
    },
    /// A call begins that must return within `limit` nanoseconds. With the limit 0, it has returned.
    Watch {
        number: u64,
        name: String,
        limit: u64,
    },
    Applied {
        index: u64,
        command: Option<Vec<u8>>,
        state: OwnState<'a>,
    },
    WantsSnapshot {
        number: u64,
    },
    Restored {
        index: u64,
        snapshot: &'a [u8],
        state: OwnState<'a>,
    },
    Refused {
        number: u64,
        is_not_leader: bool,
    },
    ReadReady {
        number: u64,
        index: u64,
    },
    /// The function for a request has returned, with the text of its error or an empty one.
    Ended {
        number: u64,
        error: String,
    },
    Status(Status),
    /// A call for the socket with this number.
    Socket(u64, SocketFrame<'a>),
    File {
        number: u64,
        handle: Handle,
        call: FileCall<'a>,
    },
}

/// What a program reports of its own state machine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OwnState<'a> {
    /// It is 0 if the program has none, and `None` within a batch.
    pub(crate) hash: Option<u64>,
    /// The state, without its middle if it is long.
    pub(crate) text: &'a [u8],
}

fn node(value: &Value<'_>) -> Option<ProcessId> {
    let Value::Number(number) = value else { return None };
    u16::try_from(*number).ok().map(ProcessId)
}

impl<'a> FromProgram<'a> {
    /// Reads a frame. `shift` is 1 if the program counts entries from 0, else 0.
    pub(crate) fn read(frame: &'a Value<'a>, shift: i64) -> Option<Self> {
        let field = |position: usize| frame.at(&[position]);
        let number = field(1).number();
        let index = field(1).shifted(shift);
        let state = || OwnState {
            hash: (!matches!(field(3), Value::Nil)).then(|| field(3).number()),
            text: field(4).bytes(),
        };
        let meanings = || field(3).items().iter().map(|one| read_meaning(one, shift)).collect::<Option<_>>();

        Some(match field(0).number() {
            0 => Self::Description(field(1)),
            1 => Self::Call {
                number,
                to: node(field(2))?,
                method: field(3).number(),
                after: field(4).number(),
                arguments: field(5).bytes(),
            },
            2 => Self::Reply { number, is_ok: field(2).is_true(), reply: field(3).bytes() },
            3 => Self::Write { number, pairs: field(2).items(), meanings: meanings()? },
            4 => Self::Applied { index, command: command_in(field(2).bytes()), state: state() },
            5 => Self::WantsSnapshot { number },
            6 => Self::Restored { index, snapshot: field(2).bytes(), state: state() },
            7 => Self::Refused { number, is_not_leader: field(2).is_true() },
            8 => Self::ReadReady { number, index: field(2).shifted(shift) },
            9 => Self::Status(Status {
                term: number,
                leads: field(2).is_true(),
                campaigns: field(3).is_true(),
                commit: field(4).shifted(shift),
            }),
            10 => {
                let (handle, call) = files::read_call(frame.items().get(2..)?)?;
                Self::File { number, handle, call }
            }
            12 => Self::Wrote { pairs: field(2).items(), meanings: meanings()? },
            13 => Self::Watch { number, name: field(2).text(), limit: field(3).number() },
            14 => Self::Ended { number, error: field(2).text() },
            11 => {
                let (socket, call) = SocketFrame::read(frame.items().get(1..)?)?;
                Self::Socket(socket, call)
            }
            _ => return None,
        })
    }
}

fn read_meaning(meaning: &Value<'_>, shift: i64) -> Option<ObservedWrite> {
    let field = |position: usize| meaning.at(&[position]);
    let term = field(1).number();
    let index = field(1).shifted(shift);
    let nodes = |position: usize| {
        let mut nodes = field(position).items().iter().map(node).collect::<Option<Vec<_>>>()?;
        nodes.sort_unstable();
        Some(nodes)
    };

    Some(match field(0).number() {
        0 => ObservedWrite::Term(term),
        1 => ObservedWrite::Vote { term, candidate: node(field(2))? },
        2 => {
            ObservedWrite::Entry { index, term: field(2).number(), command: hash_in(field(3)), members: None }
        }
        3 => {
            let members = Members { voters: nodes(3)?, learners: nodes(4)?, ..Members::default() };
            let command =
                Hash64::of_command(format!("{:?} {:?}", members.voters, members.learners).as_bytes());
            ObservedWrite::Entry { index, term: field(2).number(), command, members: Some(members) }
        }
        4 => ObservedWrite::Removed { first: index, last: field(2).shifted(shift) },
        5 => ObservedWrite::Snapshot { index },
        _ => return None,
    })
}

/// Returns a command as a program gets it: plain text, which survives any encoding, with a prefix by which we
/// find it again.
pub(crate) fn command_text(command: &[u8]) -> String {
    match str::from_utf8(command) {
        Ok(text) if text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) => format!("cmd:{text}"),
        _ => {
            let digits = command.iter().flat_map(|byte| [byte >> 4, byte & 15]);
            "hex:".chars().chain(digits.filter_map(|digit| char::from_digit(digit.into(), 16))).collect()
        }
    }
}

/// Returns the command in a [`command_text`]. Anything else is the program's own, such as an empty entry.
fn command_in(text: &[u8]) -> Option<Vec<u8>> {
    if let Some(plain) = text.strip_prefix(b"cmd:") {
        return Some(plain.to_vec());
    }
    let pairs = text.strip_prefix(b"hex:")?.chunks(2);
    pairs.map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()).collect()
}

/// Returns the hash of the command anywhere in a log entry.
pub(crate) fn hash_in(entry: &Value<'_>) -> Hash64 {
    entry.find(&command_in).map_or(Hash64::NOOP, |command| Hash64::of_command(&command))
}

#[test]
fn a_command_is_found_wherever_an_entry_holds_it() {
    for command in [&b"x = 1"[..], b"", b"\xff\0\n", "é".as_bytes()] {
        let text = command_text(command);
        assert!(text.is_ascii() && !text.contains(['\0', '\n']));
        let entry = Value::list([Value::from(3), "noop".into(), Value::list([text.as_str()])]);
        assert_eq!(hash_in(&entry), Hash64::of_command(command));
    }
    assert_eq!(hash_in(&Value::list(["noop", "hex:zz"])), Hash64::NOOP);
}
