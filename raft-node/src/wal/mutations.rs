//! Injected bugs of the write-ahead log. Only with the feature `mutations`.

use super::frame::{DecodedFrame, HEADER_BYTES, read_header};
use super::{Corrupt, File, Recovered, Wal};
use crate::catalogue::Mutation;
use crate::storage::{Durable, LogWrite, Snapshot};
use crate::types::LogIndex;
use std::borrow::Cow;

/// The longest frame that [`Mutation::LargeRecordUnreadable`] reads, in bytes.
const FRAME_BYTES_MAX: usize = 1 << 20;

impl Mutation {
    /// Does the same as [`Wal::recover`], with this bug if it belongs to the write-ahead log.
    ///
    /// # Errors
    ///
    /// As [`Wal::recover`], and if the bug refuses intact files.
    #[cold]
    pub fn recover(self, log: &[u8], tail: &[u8], snapshot: &[u8], salt: u32) -> Result<Recovered, Corrupt> {
        if self == Self::LostLogStartsEmpty && log.is_empty() {
            return Wal::recover(&[], &[], &[], salt);
        }

        let mut found = Wal::recover(log, tail, snapshot, salt)?;
        match self {
            Self::TornEndNotCut if found.repair.cut_bytes > 0 => {
                let intact = Wal::recover(&log[..log.len() - found.repair.cut_bytes], tail, snapshot, salt)?;
                if !intact.repair.rewrites {
                    found = intact;
                    found.wal.log_len = log.len();
                }
            }
            Self::LargeRecordUnreadable => {
                if let Some((offset, _)) =
                    frames(File::Log, log).find(|(at, frame)| frame.end > (at + FRAME_BYTES_MAX) as u64)
                {
                    return Err(Corrupt { file: File::Log, offset, what: "a frame is too large" });
                }
            }
            Self::OverwrittenEntriesReplayed if found.repair.repaired_frames == 0 => {
                replay_after_snapshot(log, &mut found.durable);
            }
            Self::OrphanSnapshotRefused if found.durable.snapshot.is_some() => {
                let mut all = frames(File::Log, log).chain(frames(File::Tail, tail));
                if !all.any(|(_, frame)| frame.snapshot == found.wal.snapshot) {
                    return Err(Corrupt {
                        file: File::Snapshot,
                        offset: 0,
                        what: "the log does not know this snapshot",
                    });
                }
            }
            _ => {}
        }

        found.wal.mutation = Some(self);
        Ok(found)
    }
}

impl Wal {
    /// Returns a snapshot as the injected bug stores it.
    pub(super) fn as_stored<'a>(&self, snapshot: &'a Snapshot) -> Cow<'a, Snapshot> {
        if self.mutation != Some(Mutation::SnapshotIndex32Bits) {
            return Cow::Borrowed(snapshot);
        }
        Cow::Owned(Snapshot { index: LogIndex(snapshot.index.0 & u64::from(u32::MAX)), ..snapshot.clone() })
    }
}

/// Returns the frames of a file up to the first damaged one, each with its position in the file.
fn frames(file: File, bytes: &[u8]) -> impl Iterator<Item = (usize, DecodedFrame)> {
    let salt = read_header(file, bytes).ok();
    let mut at = HEADER_BYTES;
    core::iter::from_fn(move || {
        let (frame, len) = DecodedFrame::decode(salt?, &bytes[at..])?;
        at += len;
        Some((at - len, frame))
    })
}

/// Builds the log after the snapshot from the entries above the snapshot's index alone.
fn replay_after_snapshot(log: &[u8], durable: &mut Durable) {
    let Some(covered) = durable.snapshot.as_ref().map(|snapshot| snapshot.index.0) else { return };
    let position = |index: u64| usize::try_from(index - durable.base.0.0).unwrap_or(usize::MAX);
    durable.log.truncate(position(covered));
    for LogWrite { first, entries } in frames(File::Log, log).filter_map(|(_, frame)| frame.log) {
        for (index, entry) in (first.0..).zip(entries.as_slice()).filter(|(index, _)| *index > covered) {
            durable.log.truncate(position(index - 1));
            durable.log.push(entry.clone());
        }
    }
}
