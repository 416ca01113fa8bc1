//! The `Debug` text of the messages of a user's node, which shows the fields that the Raft paper lacks.
//!
//! No record has it, so it is in no digest and in no trace. Only an observer that wants captures formats it.

use core::fmt::{self, Debug, Write as _};
use seaworthy_record::record::Record;
use seaworthy_record::text::inert;
use sim_core::small_map::SmallMap;
use sim_core::{Stamp, catch_panic};
use std::collections::{BTreeMap, VecDeque};

/// The most bytes that a message may write. Formatting stops there.
const WRITTEN_MAX: usize = 64 << 10;

/// The most characters that are kept of one message.
const KEPT_MAX: usize = 1_000;

/// The most memory for all texts. The oldest ones go first.
const BYTES_MAX: usize = 64 << 20;

/// The texts of the last messages of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageTexts {
    /// Each has the number of the record that sends it.
    texts: VecDeque<(u64, Box<str>)>,
    bytes: usize,
    pub(crate) last_dropped: Option<u64>,
}

impl MessageTexts {
    /// Keeps the text of the message that a record sends.
    pub(crate) fn add(&mut self, record: u64, message: &dyn Debug) {
        let memory = |text: &str| size_of::<(u64, Box<str>)>() + text.len();
        let text = text_of(message);
        self.bytes += memory(&text);
        self.texts.push_back((record, text.into()));

        while self.bytes > BYTES_MAX
            && let Some((sent, oldest)) = self.texts.pop_front()
        {
            self.bytes -= memory(&oldest);
            self.last_dropped = Some(sent);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.texts.is_empty()
    }

    /// Returns the text of the message that a record sends. It is not escaped.
    pub(crate) fn sent_by(&self, record: u64) -> Option<&str> {
        let index = self.texts.binary_search_by_key(&record, |(number, _)| *number).ok()?;
        Some(&self.texts[index].1)
    }

    /// Returns the text for each of these records that sends or delivers a message, by its number.
    pub(crate) fn by_record(&self, lines: &[(Stamp, Record)]) -> SmallMap<u64, &str> {
        let mut by_record = SmallMap::new();
        if self.is_empty() {
            return by_record;
        }

        let mut by_message: BTreeMap<_, usize> = BTreeMap::new();
        for (index, (stamp, record)) in lines.iter().enumerate() {
            let text = match record {
                Record::Sent { id, .. } => {
                    by_message.insert(*id, index);
                    self.sent_by(stamp.number)
                }
                Record::Delivered { id, .. } => {
                    by_message.get(&id.original()).and_then(|sent| self.sent_by(lines[*sent].0.number))
                }
                _ => None,
            };
            by_record.extend(text.map(|text| (stamp.number, text)));
        }
        by_record
    }
}

/// Takes text up to [`WRITTEN_MAX`], and then fails.
struct Bounded(String);

impl fmt::Write for Bounded {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let room = WRITTEN_MAX - self.0.len();
        if text.len() <= room {
            self.0.push_str(text);
            return Ok(());
        }
        let end = (0..=room).rfind(|end| text.is_char_boundary(*end)).unwrap_or(0);
        self.0.push_str(&text[..end]);
        Err(fmt::Error)
    }
}

/// Formats a message. Its `Debug` is the user's code, which may fail, panic or write without end.
fn text_of(message: &dyn Debug) -> String {
    let mut written = Bounded(String::new());
    let is_whole = matches!(catch_panic(|| write!(written, "{message:?}")), Ok(Ok(())));
    if is_whole {
        return without_middle(&written.0, KEPT_MAX);
    }
    written.0.chars().take(KEPT_MAX - 3).chain("...".chars()).collect()
}

/// Returns at most `most` characters of a text. Its end stays, because fields may follow a list of entries.
fn without_middle(text: &str, most: usize) -> String {
    const GAP: &str = " ... ";
    let count = text.chars().count();
    if count <= most {
        return text.to_string();
    }
    let tail = most / 3;
    let head = text.chars().take(most - tail - GAP.len());
    head.chain(GAP.chars()).chain(text.chars().skip(count - tail)).collect()
}

/// Returns at most `most` characters of a text, as one line that is safe to print.
pub(crate) fn excerpt(text: &str, most: usize, ascii: bool) -> String {
    inert(&without_middle(text, most), ascii)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A message whose `Debug` is a function.
    struct Written(fn(&mut fmt::Formatter<'_>) -> fmt::Result);

    impl Debug for Written {
        fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            self.0(formatter)
        }
    }

    #[test]
    fn a_long_message_keeps_its_first_and_its_last_fields() {
        let text = text_of(&("first", "é".repeat(5_000), "last"));
        assert_eq!(text.chars().count(), KEPT_MAX);
        assert!(text.starts_with(r#"("first", "é"#) && text.ends_with(r#"é", "last")"#), "{text}");
        assert_eq!(text_of(&(1, "x")), r#"(1, "x")"#);
    }

    #[test]
    fn a_message_that_fails_panics_or_never_ends_shows_its_beginning() {
        let endless = Written(|formatter| {
            loop {
                formatter.write_str(&"€".repeat(1_000))?;
            }
        });
        assert_eq!(text_of(&endless), "€".repeat(KEPT_MAX - 3) + "...");

        let failing = Written(|formatter| formatter.write_str("Probe").and(Err(fmt::Error)));
        assert_eq!(text_of(&failing), "Probe...");
        let panicking = Written(|formatter| formatter.write_str("Probe").map(|()| panic!("no text")));
        assert_eq!(text_of(&panicking), "Probe...");
    }

    #[test]
    fn only_the_texts_of_the_last_messages_are_kept() {
        let mut texts = MessageTexts::default();
        texts.add(1, &"first");
        texts.bytes = BYTES_MAX;
        texts.add(2, &"next");
        assert_eq!((texts.sent_by(1), texts.sent_by(2)), (None, Some(r#""next""#)));
        assert_eq!(texts.last_dropped, Some(1));
    }
}
