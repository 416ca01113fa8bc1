//! Finds the contents of the messages of an event.

use super::recording::Recording;
use seaworthy_record::record::Record;
use sim_core::MessageId;

/// How much is shown of the messages of an event.
#[derive(Clone, Copy)]
pub(super) enum Extent {
    /// What fits on the screen after a move.
    Beginning,
    /// All that is kept.
    Whole,
}

impl Extent {
    pub(super) const fn messages_max(self) -> usize {
        match self {
            Self::Beginning => 3,
            Self::Whole => usize::MAX,
        }
    }

    /// Returns the most lines for one message.
    pub(super) const fn lines_max(self) -> usize {
        match self {
            Self::Beginning => 6,
            Self::Whole => usize::MAX,
        }
    }
}

/// A message with data.
pub(super) struct Message<'a> {
    /// The record that delivers, sends or loses it.
    pub(super) record: u64,
    pub(super) id: MessageId,
    pub(super) contents: Contents<'a>,
}

/// What is known of a message besides its record.
pub(super) enum Contents<'a> {
    /// The first bytes of a server's message, and the number of all.
    Bytes { first: &'a [u8], length: usize },
    /// The `Debug` text of a message between a user's nodes.
    Text(&'a str),
}

/// Returns the messages of an event whose contents are known.
pub(super) fn of(recording: &Recording, event: usize) -> impl Iterator<Item = Message<'_>> {
    let end = recording.end(event);
    let begin = if recording.payloads().is_empty() { end } else { end - recording.records(event).len() };

    (begin..end).filter_map(move |index| {
        let lines = &recording.lines()[..=index];
        let (stamp, record) = &lines[index];
        let (Record::Sent { id, .. } | Record::Delivered { id, .. } | Record::Dropped { id, .. }) = record
        else {
            return None;
        };

        let (sending, length) = lines.iter().enumerate().rev().find_map(|(earlier, line)| match line.1 {
            Record::Sent { id: sent, bytes, .. } if sent == id.original() => Some((earlier, bytes as usize)),
            _ => None,
        })?;
        // A message that is sent and lost in one event appears once.
        if (begin..index).contains(&sending) {
            return None;
        }
        let sent = lines[sending].0.number;
        let contents = match recording.payloads().sent_by(sent) {
            Some(first) => Contents::Bytes { first, length },
            None => Contents::Text(recording.payloads().text_sent_by(sent)?),
        };
        Some(Message { record: stamp.number, id: *id, contents })
    })
}
