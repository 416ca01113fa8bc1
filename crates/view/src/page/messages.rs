//! All messages of a run and their duplicates: sender, receiver, fate and contents.

use super::values::{Texts, index_or_none, number, process};
use crate::payloads::{as_text, dump};
use crate::records::Records;
use crate::words::Words;
use seaworthy_record::record::wording::Fields;
use seaworthy_record::record::{MessageFacts, Record};
use seaworthy_record::text::escaped;
use sim_core::small_map::SmallMap;
use sim_core::{MessageId, ProcessId};
use std::collections::BTreeMap;

/// The numbers of a message: sender, receiver, kind, the record that sends it or -1, the record that ends it
/// or -1, its fate ([`UNDER_WAY`] and so on), marks ([`QUIET`] and so on), text.
const WIDTH: usize = 8;

/// In flight when the run ends.
const UNDER_WAY: i64 = 0;
const DELIVERED: i64 = 1;
const DROPPED: i64 = 2;

/// A heartbeat without entries, or a response to one.
const QUIET: i64 = 1;
/// It was held.
const HELD: i64 = 2;
/// It was duplicated, or is a duplicate.
const COPIED: i64 = 4;

/// The most bytes that a report shows of one message.
const SHOWN_MAX: usize = 1_024;

/// The room in a report for the contents of all messages, as text. The last messages get it.
const ROOM: usize = 4 << 20;

/// The most characters of a message in the label of its arrow.
const LABEL_MAX: usize = 24;

/// Returns four numbers for each message whose bytes are known: the record that sends it, its length, the
/// text of its bytes or -1 if there is no room, and its label or -1.
pub(super) fn payloads(run: Records<'_>, texts: &mut Texts) -> Vec<i64> {
    let Some(payloads) = run.payloads.filter(|payloads| !payloads.is_empty()) else { return Vec::new() };
    let mut rows = Vec::new();
    let mut used = 0;

    for (index, (stamp, record)) in run.lines.iter().enumerate().rev() {
        let Record::Sent { bytes: length, .. } = record else { continue };
        let Some(bytes) = payloads.sent_by(stamp.number) else { continue };
        rows.extend([number(index as u64), i64::from(*length)]);
        if used >= ROOM {
            rows.extend([-1, -1]);
            continue;
        }

        let shown = &bytes[..bytes.len().min(SHOWN_MAX)];
        let mut text = dump(shown, 0).join("\n");
        if shown.len() < *length as usize {
            text.push_str("\n…");
        }
        used += text.len();
        rows.push(texts.index_of(text));
        rows.push(label(shown).map_or(-1, |label| texts.index_of(label)));
    }
    rows
}

/// Returns two numbers for each message of a user's node: the record that sends it, and its `Debug` text or
/// -1 if there is no room.
pub(super) fn debug_texts(run: Records<'_>, texts: &mut Texts) -> Vec<i64> {
    let Some(payloads) = run.payloads.filter(|payloads| !payloads.is_empty()) else { return Vec::new() };
    let mut rows = Vec::new();
    let mut used = 0;

    for (index, (stamp, _)) in run.lines.iter().enumerate().rev() {
        let Some(text) = payloads.text_sent_by(stamp.number).map(escaped) else { continue };
        used += text.len();
        rows.extend([number(index as u64), if used > ROOM { -1 } else { texts.index_of(text) }]);
    }
    rows
}

/// Returns the beginning of a message that is text.
fn label(bytes: &[u8]) -> Option<String> {
    let text = as_text(bytes)?;
    let line = text.trim().lines().next()?;
    let beginning = String::from_iter(line.chars().take(LABEL_MAX));
    Some(escaped(&beginning) + if beginning.len() < line.len() { "…" } else { "" })
}

/// The messages so far.
#[derive(Default)]
pub(super) struct Messages {
    pub(super) rows: Vec<i64>,
    /// The source of each row's text, if the record of its sending is known.
    facts: Vec<Option<MessageFacts>>,
    /// The first row of each message.
    indexes: BTreeMap<MessageId, usize>,
    /// Whether the current event of a process is caused by a heartbeat.
    beaten: SmallMap<ProcessId, bool>,
}

impl Messages {
    /// Returns whether a record says no more than its message and the other end: then the script builds the
    /// text, and none is stored.
    pub(super) fn take(&mut self, at: usize, record: &Record, words: &Words, texts: &mut Texts) -> bool {
        match record {
            Record::Sent { id, facts, .. } => {
                let text = texts.index_of(words.facts(facts));
                texts.shorten(text, Some(facts.describe(Fields::Few)));
                let is_quiet = match facts {
                    MessageFacts::AppendEntries { entries, .. } => *entries == 0,
                    MessageFacts::AppendEntriesAccepted { .. } => self.beaten.get(&id.from) == Some(&true),
                    _ => false,
                };

                let row = self.begin(*id, index_or_none(Some(at)), text, Some(*facts));
                self.rows[row + 6] |= if is_quiet { QUIET } else { 0 };
                return true;
            }
            Record::Delivered { id, facts } => {
                let row = self.end(*id, at, DELIVERED, texts, || words.facts(facts));
                let is_beat = matches!(facts, MessageFacts::AppendEntries { entries: 0, .. });
                self.beaten.insert(id.to, is_beat);
                return self.facts[row / WIDTH] == Some(*facts);
            }
            Record::Dropped { id, .. } => {
                self.end(*id, at, DROPPED, texts, || {
                    "a message that was sent before the first record".to_string()
                });
            }
            Record::Duplicated { id } => self.mark(*id, COPIED),
            Record::Held { id } => self.mark(*id, HELD),
            Record::TimerFired { process, .. } | Record::WriteDurable { process, .. } => {
                self.beaten.insert(*process, false);
            }
            _ => {}
        }

        false
    }

    fn begin(&mut self, id: MessageId, sent: i64, text: i64, facts: Option<MessageFacts>) -> usize {
        let row = self.rows.len();
        let marks = if id.copy > 0 { COPIED } else { 0 };
        let from = process(id.from);
        let to = process(id.to);
        let numbers: [i64; WIDTH] = [from, to, i64::from(id.kind), sent, -1, UNDER_WAY, marks, text];
        self.rows.extend(numbers);
        self.facts.push(facts);
        self.indexes.insert(id, row);
        row
    }

    /// Returns the row of a message. A duplicate is sent when its original is. `describe` describes a message
    /// whose sending is not among the records.
    fn row(&mut self, id: MessageId, texts: &mut Texts, describe: impl FnOnce() -> String) -> usize {
        if let Some(row) = self.indexes.get(&id) {
            return *row;
        }
        match self.indexes.get(&id.original()) {
            Some(original) => self.copy(id, *original),
            None => {
                let text = texts.index_of(describe());
                self.begin(id, -1, text, None)
            }
        }
    }

    /// Adds a duplicate of a message.
    fn copy(&mut self, id: MessageId, of: usize) -> usize {
        self.rows[of + 6] |= COPIED;
        let row = self.begin(id, self.rows[of + 3], self.rows[of + 7], self.facts[of / WIDTH]);
        self.rows[row + 6] |= self.rows[of + 6];
        row
    }

    fn end(
        &mut self,
        id: MessageId,
        at: usize,
        how: i64,
        texts: &mut Texts,
        describe: impl FnOnce() -> String,
    ) -> usize {
        let mut row = self.row(id, texts, describe);
        if self.rows[row + 5] != UNDER_WAY {
            // In traces of other programs, duplicates may share a name.
            row = self.copy(id, row);
        }
        self.rows[row + 4] = number(at as u64);
        self.rows[row + 5] = how;
        row
    }

    fn mark(&mut self, id: MessageId, mark: i64) {
        if let Some(row) = self.indexes.get(&id) {
            self.rows[row + 6] |= mark;
        }
    }
}
