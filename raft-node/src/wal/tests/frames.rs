//! Frames with valid checksums and invalid content. Only a forged file has them.

use super::disk::{Files, SALT, recover};
use super::history;
use crate::storage::HardState;
use crate::types::{LogIndex, Term};
use crate::wal::File;
use crate::wal::frame::{Body, CompleteState, DecodedFrame, Frame, header};

/// Encodes a frame with one command of this size, and then changes the kind of the entry.
fn entry_of_kind(kind: u8, bytes: usize) -> Vec<u8> {
    let write = history::command(1, bytes);
    let body = Body::Change { hard: None, snapshot: None, log: write.log.as_ref() };
    let mut frame = Vec::new();
    Frame { seq: 1, durable: 0, position: 20, body, metadata: &[] }.encode(SALT, &mut frame);
    // The kind is followed by the length and the content.
    let at = frame.len() - bytes - 5;
    assert_eq!(core::mem::replace(&mut frame[at], kind), 1);
    let checksum = crc32c::crc32c_append(crc32c::crc32c_append(SALT, &frame[..4]), &frame[8..]);
    frame[4..8].copy_from_slice(&checksum.to_le_bytes());
    frame
}

#[test]
fn a_frame_with_an_invalid_entry_is_rejected() {
    let rows = [(0, 0, true), (0, 3, false), (1, 0, true), (1, 3, true), (2, 3, false), (3, 0, false)];
    for (kind, bytes, is_valid) in rows {
        let frame = entry_of_kind(kind, bytes);
        assert_eq!(DecodedFrame::decode(SALT, &frame).is_some(), is_valid, "kind {kind}, {bytes} bytes");
    }
}

/// The log has entries 1 and 2.
#[test]
fn a_log_change_that_leaves_a_gap_is_rejected() {
    let two = history::append(1, &[1, 1]).log.unwrap();
    let state = CompleteState {
        hard: HardState::default(),
        snapshot: None,
        base: (LogIndex::ZERO, Term::ZERO),
        log: two.entries.as_slice(),
    };
    for (first, left) in [(0, None), (1, Some(1)), (2, Some(2)), (3, Some(3)), (4, None), (u64::MAX, None)] {
        let write = history::append(first, &[1]);
        let mut files = Files::default();
        files.put(File::Log, |bytes| {
            bytes.extend_from_slice(&header(File::Log, SALT));
            let change = Body::Change { hard: None, snapshot: None, log: write.log.as_ref() };
            for (seq, body) in [(1, Body::Complete(state)), (2, change)] {
                let position = bytes.len() as u64;
                Frame { seq, durable: 0, position, body, metadata: &[] }.encode(SALT, bytes);
            }
        });
        let found = recover(&files).map(|recovered| recovered.durable.log.len()).map_err(|error| error.what);
        assert_eq!(found, left.ok_or("a log change leaves a gap"), "from {first}");
    }
}
