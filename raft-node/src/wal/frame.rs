//! The encoding of file headers and frames. `recover` decides which frames to trust.
//!
//! A frame has these fields, with little-endian numbers:
//!
//! | bytes | content |
//! |---|---|
//! | 4 | the length of everything after the checksum |
//! | 4 | a CRC-32C of the length and of everything after the checksum, started with the salt |
//! | 8 | the number of the frame, from 1 |
//! | 8 | the number of the last frame that was durable when this one was written |
//! | 8 | the position of the frame in the log |
//! | 1 | flags for the fields that follow: hard state, snapshot reference, base, log change, metadata |
//!
//! Commands are stored unchanged. Without the salt, a client could send a command that looks like a frame,
//! and recovery would take it for one if a crash tore the frame around it.

use std::sync::Arc;

use super::File;
use super::bytes::{Reader, put_counted};
use crate::entry::{Entries, Entry, EntryKind};
use crate::membership::Configuration;
use crate::payload::Payload;
use crate::storage::{HardState, LogWrite};
use crate::types::{LogIndex, NodeId, Term};

/// The length of a header.
pub(super) const HEADER_BYTES: usize = 20;
/// The only version that this code writes and reads.
const VERSION: u32 = 4;
/// The length and the checksum.
const PREFIX_BYTES: usize = 8;
/// The three numbers.
const NUMBERS_BYTES: usize = 24;
/// The highest valid frame number. No log ever reaches it, and later numbers cannot overflow.
pub(super) const SEQ_MAX: u64 = u64::MAX / 2;
/// The size of an entry without its content: term, kind and length.
const ENTRY_BYTES_MIN: usize = 13;

/// How a frame refers to a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct SnapshotRef {
    pub(super) index: LogIndex,
    pub(super) term: Term,
    pub(super) checksum: u32,
}

impl SnapshotRef {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self { index: LogIndex(reader.u64()?), term: Term(reader.u64()?), checksum: reader.u32()? })
    }
}

const HAS_HARD: u8 = 1;
const HAS_SNAPSHOT: u8 = 2;
const HAS_BASE: u8 = 4;
const HAS_LOG: u8 = 8;
const HAS_METADATA: u8 = 16;

/// Returns the header of a file: its type (8 bytes), the version (4), the salt (4; 0 in a file without
/// frames), and a CRC-32C of these (4).
pub(super) fn header(file: File, salt: u32) -> [u8; HEADER_BYTES] {
    let name: &[u8; 8] = match file {
        File::Log => b"raft log",
        File::Tail => b"raftTail",
        File::Snapshot => b"raftSnap",
    };
    let mut header = [0; HEADER_BYTES];
    header[..8].copy_from_slice(name);
    header[8..12].copy_from_slice(&VERSION.to_le_bytes());
    header[12..16].copy_from_slice(&salt.to_le_bytes());
    let checksum = crc32c::crc32c(&header[..16]);
    header[16..].copy_from_slice(&checksum.to_le_bytes());
    header
}

/// Checks the header of a file and returns its salt. An error says what is wrong.
pub(super) fn read_header(file: File, bytes: &[u8]) -> Result<u32, &'static str> {
    let found = bytes.first_chunk::<HEADER_BYTES>().ok_or("the header is missing")?;
    let [.., a, b, c, d, _, _, _, _] = *found;
    let salt = u32::from_le_bytes([a, b, c, d]);
    let expected = header(file, salt);
    if *found == expected {
        return Ok(salt);
    }
    // Versions before 4 had no salt. A later version is recognized if it keeps this layout.
    let is_other_version = found[..8] == expected[..8] && found[8..12] != expected[8..12];
    let is_intact = |at: usize| crc32c::crc32c(&found[..at]).to_le_bytes() == found[at..at + 4];
    Err(if is_other_version && (is_intact(16) || is_intact(12)) {
        "the version is unknown"
    } else {
        "the header is damaged"
    })
}

/// A write, or the complete state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frame<'a> {
    pub(super) seq: u64,
    pub(super) durable: u64,
    /// Its position in the log, also in its copy in the tail.
    pub(super) position: u64,
    pub(super) body: Body<'a>,
    /// The host's own bytes. Every frame repeats them.
    pub(super) metadata: &'a [u8],
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Body<'a> {
    Complete(CompleteState<'a>),
    Change { hard: Option<HardState>, snapshot: Option<SnapshotRef>, log: Option<&'a LogWrite> },
}

/// The complete durable state. The snapshot is in a file of its own.
#[derive(Clone, Copy, Debug)]
pub(super) struct CompleteState<'a> {
    pub(super) hard: HardState,
    pub(super) snapshot: Option<SnapshotRef>,
    pub(super) base: (LogIndex, Term),
    pub(super) log: &'a [Entry],
}

/// A decoded frame. One with a base has the complete state.
#[derive(Clone, Debug)]
pub(super) struct DecodedFrame {
    pub(super) seq: u64,
    pub(super) durable: u64,
    pub(super) position: u64,
    /// Where it ends in the log.
    pub(super) end: u64,
    pub(super) hard: Option<HardState>,
    pub(super) snapshot: Option<SnapshotRef>,
    pub(super) base: Option<(LogIndex, Term)>,
    pub(super) log: Option<LogWrite>,
    pub(super) metadata: Option<Arc<[u8]>>,
}

impl Frame<'_> {
    /// Appends the frame.
    pub(super) fn encode(&self, salt: u32, out: &mut Vec<u8>) {
        let start = out.len();
        let mut head = [0; PREFIX_BYTES + NUMBERS_BYTES];
        head[PREFIX_BYTES..PREFIX_BYTES + 8].copy_from_slice(&self.seq.to_le_bytes());
        head[PREFIX_BYTES + 8..PREFIX_BYTES + 16].copy_from_slice(&self.durable.to_le_bytes());
        head[PREFIX_BYTES + 16..].copy_from_slice(&self.position.to_le_bytes());
        out.extend_from_slice(&head);

        match self.body {
            Body::Complete(CompleteState { hard, snapshot, base, log }) => {
                let log = (base.0.next(), log);
                put_body(out, Some(hard), snapshot, Some(base), Some(log));
            }
            Body::Change { hard, snapshot, log } => {
                let log = log.map(|log| (log.first, log.entries.as_slice()));
                put_body(out, hard, snapshot, None, log);
            }
        }
        if !self.metadata.is_empty() {
            out[start + PREFIX_BYTES + NUMBERS_BYTES] |= HAS_METADATA;
            put_counted(out, self.metadata);
        }

        let len = u32::try_from(out.len() - start - PREFIX_BYTES).expect("a write is shorter than 4 GiB");
        out[start..start + 4].copy_from_slice(&len.to_le_bytes());
        // Put the length in the place of the checksum first, so that the input of the checksum is contiguous.
        out[start + 4..start + PREFIX_BYTES].copy_from_slice(&len.to_le_bytes());
        let checksum = crc32c::crc32c_append(salt, &out[start + 4..]);
        out[start + 4..start + PREFIX_BYTES].copy_from_slice(&checksum.to_le_bytes());
    }
}

/// Returns the position in the log that the frame at the start of `bytes` claims. The frame may be damaged.
pub(super) fn claimed_position(bytes: &[u8]) -> Option<usize> {
    usize::try_from(Reader(bytes.get(PREFIX_BYTES + 16..)?).u64()?).ok()
}

fn checksum(salt: u32, len: u32, bytes: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c_append(salt, &len.to_le_bytes()), bytes)
}

fn put_body(
    out: &mut Vec<u8>,
    hard: Option<HardState>,
    snapshot: Option<SnapshotRef>,
    base: Option<(LogIndex, Term)>,
    log: Option<(LogIndex, &[Entry])>,
) {
    let flag = |is_set: bool, flag: u8| if is_set { flag } else { 0 };
    out.push(
        flag(hard.is_some(), HAS_HARD)
            | flag(snapshot.is_some(), HAS_SNAPSHOT)
            | flag(base.is_some(), HAS_BASE)
            | flag(log.is_some(), HAS_LOG),
    );

    if let Some(hard) = hard {
        put_hard(out, hard);
    }
    if let Some(SnapshotRef { index, term, checksum }) = snapshot {
        out.extend_from_slice(&index.0.to_le_bytes());
        out.extend_from_slice(&term.0.to_le_bytes());
        out.extend_from_slice(&checksum.to_le_bytes());
    }
    if let Some((index, term)) = base {
        out.extend_from_slice(&index.0.to_le_bytes());
        out.extend_from_slice(&term.0.to_le_bytes());
    }
    if let Some((first, entries)) = log {
        let count = u32::try_from(entries.len()).expect("a log has fewer than 2^32 entries");
        let mut head = [0; 12];
        head[..8].copy_from_slice(&first.0.to_le_bytes());
        head[8..].copy_from_slice(&count.to_le_bytes());
        out.extend_from_slice(&head);
        for entry in entries {
            put_entry(out, entry);
        }
    }
}

#[inline]
fn put_entry(out: &mut Vec<u8>, entry: &Entry) {
    match &entry.kind {
        EntryKind::Noop => put_content(out, entry.term, 0, &[]),
        EntryKind::Command(payload) => put_content(out, entry.term, 1, payload.as_slice()),
        EntryKind::Change(configuration) => {
            let mut bytes = Vec::with_capacity(configuration.encoded_len());
            configuration.encode(&mut bytes);
            put_content(out, entry.term, 2, &bytes);
        }
    }
}

#[inline]
fn put_content(out: &mut Vec<u8>, term: Term, kind: u8, bytes: &[u8]) {
    let len = u32::try_from(bytes.len()).expect("a command is shorter than 4 GiB");
    let mut head = [0; ENTRY_BYTES_MIN];
    head[..8].copy_from_slice(&term.0.to_le_bytes());
    head[8] = kind;
    head[9..].copy_from_slice(&len.to_le_bytes());
    out.extend_from_slice(&head);
    out.extend_from_slice(bytes);
}

impl DecodedFrame {
    /// Decodes the frame at the start of `bytes`, and returns its length too. None if there is no intact
    /// frame.
    pub(super) fn decode(salt: u32, bytes: &[u8]) -> Option<(Self, usize)> {
        let mut reader = Reader(bytes);
        let len = reader.u32()?;
        let expected = reader.u32()?;
        let body = reader.take(usize::try_from(len).ok()?)?;

        let mut reader = Reader(body);
        let seq = reader.u64()?;
        let durable = reader.u64()?;
        let position = reader.u64()?;
        let flags = reader.u8()?;

        // Recovery tries every position, and finds many plausible lengths, so the cheap checks come before
        // the checksum.
        let is_numbered = durable < seq && seq <= SEQ_MAX;
        if flags & !(HAS_HARD | HAS_SNAPSHOT | HAS_BASE | HAS_LOG | HAS_METADATA) != 0
            || !is_numbered
            || checksum(salt, len, body) != expected
        {
            return None;
        }

        let len = PREFIX_BYTES + body.len();
        let has = |flag: u8| flags & flag != 0;
        let frame = Self {
            seq,
            durable,
            position,
            end: position.checked_add(len as u64)?,
            hard: if has(HAS_HARD) { Some(read_hard(&mut reader)?) } else { None },
            snapshot: if has(HAS_SNAPSHOT) { Some(SnapshotRef::read(&mut reader)?) } else { None },
            base: if has(HAS_BASE) { Some((LogIndex(reader.u64()?), Term(reader.u64()?))) } else { None },
            log: if has(HAS_LOG) { Some(read_log(&mut reader)?) } else { None },
            metadata: if has(HAS_METADATA) { Some(reader.counted()?.into()) } else { None },
        };
        reader.0.is_empty().then_some((frame, len))
    }
}

pub(super) fn put_hard(out: &mut Vec<u8>, HardState { term, vote }: HardState) {
    out.extend_from_slice(&term.0.to_le_bytes());
    out.push(u8::from(vote.is_some()));
    out.extend_from_slice(&vote.unwrap_or_default().0.to_le_bytes());
}

pub(super) fn read_hard(reader: &mut Reader<'_>) -> Option<HardState> {
    let term = Term(reader.u64()?);
    let vote = match (reader.u8()?, reader.u16()?) {
        (0, 0) => None,
        (1, id) => Some(NodeId(id)),
        _ => return None,
    };
    Some(HardState { term, vote })
}

fn read_log(reader: &mut Reader<'_>) -> Option<LogWrite> {
    let first = LogIndex(reader.u64()?);
    let count = usize::try_from(reader.u32()?).ok()?;
    if count > reader.0.len() / ENTRY_BYTES_MIN {
        return None;
    }
    if count == 1 {
        return Some(LogWrite { first, entries: Entries::One(read_entry(reader)?) });
    }
    let mut entries = Vec::with_capacity(count);
    for _ in 0..count {
        entries.push(read_entry(reader)?);
    }
    Some(LogWrite { first, entries: Entries::from(entries) })
}

fn read_entry(reader: &mut Reader<'_>) -> Option<Entry> {
    let term = Term(reader.u64()?);
    let kind = reader.u8()?;
    let bytes = reader.counted()?;
    let kind = match kind {
        0 if bytes.is_empty() => EntryKind::Noop,
        1 => EntryKind::Command(Payload::new(bytes)),
        2 => EntryKind::Change(Arc::new(Configuration::decode(bytes)?)),
        _ => return None,
    };
    Some(Entry { term, kind })
}
