//! The snapshot file.
//!
//! It has the usual header, then the index (8 bytes), the term (8), the hard state of the same write (11),
//! the configuration (length of 4 bytes, and content), the host's data, and a CRC-32C of everything between
//! the header and the checksum (4). Numbers are little-endian.
//!
//! The hard state is there because writes are atomic: if a crash loses the frame that refers to the snapshot,
//! the file itself must provide the rest of that write.

use std::sync::Arc;

use super::File;
use super::bytes::{Reader, put_counted};
use super::frame::{HEADER_BYTES, SnapshotRef, header, put_hard, read_hard, read_header};
use crate::membership::Configuration;
use crate::storage::{HardState, Snapshot};
use crate::types::{LogIndex, Term};

/// The size of the file without the configuration and the data.
const FIXED_BYTES: usize = HEADER_BYTES + 35;

/// Returns the content of the file, and the reference for frames.
pub(super) fn encode(snapshot: &Snapshot, hard: HardState) -> (Vec<u8>, SnapshotRef) {
    let Snapshot { index, term, membership: configuration, data } = snapshot;
    let mut bytes = Vec::with_capacity(FIXED_BYTES + configuration.encoded_len() + data.len());
    bytes.extend(header(File::Snapshot, 0));
    bytes.extend_from_slice(&index.0.to_le_bytes());
    bytes.extend_from_slice(&term.0.to_le_bytes());
    put_hard(&mut bytes, hard);
    let mut encoded = Vec::with_capacity(configuration.encoded_len());
    configuration.encode(&mut encoded);
    put_counted(&mut bytes, &encoded);
    bytes.extend_from_slice(data);
    let checksum = crc32c::crc32c(&bytes[HEADER_BYTES..]);
    bytes.extend_from_slice(&checksum.to_le_bytes());
    (bytes, SnapshotRef { index: *index, term: *term, checksum })
}

/// Decodes the file. An error has the position of the damage.
pub(super) fn decode(bytes: &[u8]) -> Result<(Snapshot, HardState, SnapshotRef), (usize, &'static str)> {
    read_header(File::Snapshot, bytes).map_err(|fault| (0, fault))?;
    let body = &bytes[HEADER_BYTES..];
    let (body, checksum) = body.split_last_chunk::<4>().ok_or((HEADER_BYTES, "the checksum is missing"))?;
    let checksum = u32::from_le_bytes(*checksum);
    if crc32c::crc32c(body) != checksum {
        return Err((HEADER_BYTES, "the checksum is wrong"));
    }
    let read = || {
        let mut reader = Reader(body);
        let index = LogIndex(reader.u64()?);
        let term = Term(reader.u64()?);
        let hard = read_hard(&mut reader)?;
        let membership = Arc::new(Configuration::decode(reader.counted()?)?);
        let snapshot = Snapshot { index, term, membership, data: Arc::from(reader.0) };
        Some((snapshot, hard, SnapshotRef { index, term, checksum }))
    };
    read().ok_or((HEADER_BYTES, "the fields are invalid"))
}
