//! Stores what a node keeps besides its term, vote and entries: its metadata, and its own fields of entries.
//!
//! Both travel as the metadata of the server's writes, so they are atomic with them.

use super::contract::invalid;
use crate::{LogIndex, Payload, Start, Write};
use std::collections::BTreeMap;

/// Begins the bytes of a node with fields. Parts follow, each with an index and a length. Index 0 is the
/// node's metadata.
const MARK: &[u8] = b"\xFF\0fields";

#[derive(Clone, Debug)]
pub(super) struct Metadata {
    own: Payload,
    fields: BTreeMap<LogIndex, Payload>,
    /// The fields for the next write.
    new_fields: Vec<(LogIndex, Payload)>,
    has_changed: bool,
}

impl Metadata {
    /// Splits the stored bytes in a start into the node's metadata and the fields of its entries.
    pub(super) fn unpack(start: &mut Start) -> Self {
        if let Some(mut bytes) = start.metadata.strip_prefix(MARK) {
            let mut parts: BTreeMap<_, _> = core::iter::from_fn(|| take_part(&mut bytes)).collect();
            start.metadata =
                parts.remove(&LogIndex::ZERO).map(|own| own.as_slice().to_vec()).unwrap_or_default();
            // A snapshot may have cleared the log.
            parts.retain(|index, _| {
                (start.durable.base.0.next()..=start.durable.last_index()).contains(index)
            });
            start.entry_fields = parts;
        }
        let own = Payload::new(&start.metadata);
        let fields = start.entry_fields.clone();
        Self { own, fields, new_fields: Vec::new(), has_changed: false }
    }

    pub(super) fn set_own(&mut self, bytes: Payload) {
        self.own = bytes;
        self.has_changed = true;
    }

    pub(super) fn set_fields(&mut self, index: LogIndex, bytes: Payload) {
        self.new_fields.push((index, bytes));
    }

    /// Returns the bytes to store with a write, unless they are those of the write before.
    ///
    /// # Panics
    ///
    /// If fields were set for an entry that the write does not hold.
    pub(super) fn pack(&mut self, write: &Write) -> Option<Vec<u8>> {
        let written = write.log.as_ref().map(|log| log.first..log.first.advanced_by(log.entries.len()));
        if let Some(written) = &written {
            let overwritten = self.fields.split_off(&written.start);
            self.has_changed |= !overwritten.is_empty();
        }

        for (index, bytes) in self.new_fields.drain(..) {
            if !written.as_ref().is_some_and(|written| written.contains(&index)) {
                invalid(&format!(
                    "sets fields for the entry at index {index}, which its next write does not hold"
                ));
            }
            self.fields.insert(index, bytes);
            self.has_changed = true;
        }

        let packed = core::mem::take(&mut self.has_changed).then(|| self.bytes());
        // Only now, because a crash may keep the entries of a write and lose its compaction.
        if write.compact > LogIndex::ZERO {
            self.fields.retain(|index, _| *index > write.compact);
        }
        packed
    }

    fn bytes(&self) -> Vec<u8> {
        if self.fields.is_empty() && !self.own.as_slice().starts_with(MARK) {
            return self.own.as_slice().to_vec();
        }
        let mut bytes = MARK.to_vec();
        for (index, part) in [(&LogIndex::ZERO, &self.own)].into_iter().chain(&self.fields) {
            bytes.extend(index.0.to_le_bytes());
            bytes.extend((part.as_slice().len() as u64).to_le_bytes());
            bytes.extend(part.as_slice());
        }
        bytes
    }
}

fn take_part(bytes: &mut &[u8]) -> Option<(LogIndex, Payload)> {
    let (index, rest) = bytes.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (part, rest) = rest.split_at_checked(u64::from_le_bytes(*length).try_into().ok()?)?;
    *bytes = rest;
    Some((LogIndex(u64::from_le_bytes(*index)), Payload::new(part)))
}
