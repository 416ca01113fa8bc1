//! The contents of messages, which no record has, and how views show bytes.

use crate::message_texts::MessageTexts;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::inert;
use sim_core::record::{Capture, Packet};
use sim_core::{Interest, Observer, Stamp};
use std::collections::VecDeque;

/// The most bytes that are kept of one message.
const MESSAGE_BYTES_MAX: usize = 2_048;

/// The most memory for all messages. The oldest ones go first.
const BYTES_MAX: usize = 64 << 20;

/// The bytes in a line of a hexadecimal dump.
const ROW: usize = 16;

/// An observer that keeps the first bytes of each message between the machines of a run, and the text of each
/// message between a user's nodes.
#[derive(Clone, Debug, Default)]
pub struct Payloads {
    /// Each has the stamp of the record that sends it.
    packets: VecDeque<(Stamp, Packet)>,
    bytes: usize,
    last_dropped: Option<u64>,
    pub(crate) texts: MessageTexts,
}

impl Payloads {
    /// Returns the first bytes of the message that a record sends.
    #[must_use]
    pub fn sent_by(&self, record: u64) -> Option<&[u8]> {
        let index = self.packets.binary_search_by_key(&record, |(stamp, _)| stamp.number).ok()?;
        Some(&self.packets[index].1.bytes)
    }

    /// Returns the `Debug` text of the message that a record sends. It is not escaped.
    #[must_use]
    pub fn text_sent_by(&self, record: u64) -> Option<&str> {
        self.texts.sent_by(record)
    }

    /// Returns the record that sends the last message whose contents are no longer kept.
    #[must_use]
    pub fn last_dropped(&self) -> Option<u64> {
        self.last_dropped.max(self.texts.last_dropped)
    }

    /// Returns whether no message is kept.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.packets.is_empty() && self.texts.is_empty()
    }

    /// Passes the kept bytes to another observer, if that wants captures.
    pub fn show(&self, observer: &mut dyn Observer<MessageFacts, Note>) {
        if observer.interest().has_captures() {
            for (stamp, packet) in &self.packets {
                observer.capture(*stamp, Capture::Packet(packet));
            }
        }
    }
}

impl Observer<MessageFacts, Note> for Payloads {
    fn interest(&self) -> Interest {
        Interest::CAPTURES
    }

    fn observe(&mut self, _: Stamp, _: &Record) {}

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        let packet = match capture {
            Capture::Packet(packet) => packet,
            Capture::Message(message) => return self.texts.add(stamp.number, message),
            _ => return,
        };
        if packet.bytes.is_empty() || packet.from == packet.to {
            return;
        }

        let memory = |packet: &Packet| size_of::<(Stamp, Packet)>() + packet.bytes.len();
        let bytes = packet.bytes[..packet.bytes.len().min(MESSAGE_BYTES_MAX)].to_vec();
        let kept = Packet { bytes, ..*packet };
        self.bytes += memory(&kept);
        self.packets.push_back((stamp, kept));

        while self.bytes > BYTES_MAX
            && let Some((sent, oldest)) = self.packets.pop_front()
        {
            self.bytes -= memory(&oldest);
            self.last_dropped = Some(sent.number);
        }
    }
}

/// Returns bytes as text, if they are text. The last character may be cut off.
pub(crate) fn as_text(bytes: &[u8]) -> Option<String> {
    let is_unicode = match str::from_utf8(bytes) {
        Ok(_) => true,
        // So few bytes are more likely a number.
        Err(error) => error.error_len().is_none() && error.valid_up_to() >= ROW,
    };
    let is_binary = |byte: &u8| byte.is_ascii_control() && !b"\t\r\n".contains(byte);
    (is_unicode && !bytes.iter().any(is_binary)).then(|| String::from_utf8_lossy(bytes).into_owned())
}

/// Returns lines that show bytes and are safe to print: their text, or else a hexadecimal dump that counts
/// from `offset`.
#[must_use]
pub fn dump(bytes: &[u8], offset: u64) -> Vec<String> {
    if let Some(text) = as_text(bytes) {
        return text.split_inclusive('\n').map(|line| inert(line, false)).collect();
    }

    let letter = |byte: &u8| if (b' '..=b'~').contains(byte) { char::from(*byte) } else { '.' };
    let line = |(index, row): (usize, &[u8])| {
        let start = offset.saturating_add((index * ROW) as u64);
        let numbers = Vec::from_iter(row.iter().map(|byte| format!("{byte:02x}"))).join(" ");
        let letters = String::from_iter(row.iter().map(letter));
        format!("{start:04x}  {numbers:width$} {letters}", width = 3 * ROW)
    };
    bytes.chunks(ROW).enumerate().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::{ProcessId, VirtualTime};

    #[test]
    fn bytes_are_shown_as_text_or_as_numbers_and_never_control_a_terminal() {
        assert_eq!(dump("GET /ä\r\n\u{9b}\u{202e}".as_bytes(), 0), [r"GET /ä\r\n", r"\u{9b}\u{202e}"]);
        assert_eq!(dump(b"\x1b[2J", 32), [format!("0020  {:48} .[2J", "1b 5b 32 4a")]);
        assert_eq!(dump(b"a\xc3", 0), [format!("0000  {:48} a.", "61 c3")]);
    }

    #[test]
    fn only_the_beginnings_of_the_last_messages_are_kept() {
        let bytes = vec![7; MESSAGE_BYTES_MAX + 1];
        let packet = Packet { from: ProcessId(0), to: ProcessId(1), ports: None, tcp: None, bytes };
        let last = (BYTES_MAX / MESSAGE_BYTES_MAX) as u64;
        let mut payloads = Payloads::default();
        for number in 1..=last {
            payloads.capture(Stamp { number, at: VirtualTime::ZERO }, Capture::Packet(&packet));
        }

        let dropped = payloads.last_dropped().unwrap();
        assert!(payloads.sent_by(dropped).is_none() && payloads.sent_by(dropped + 1).is_some());
        assert_eq!(payloads.sent_by(last), Some(&packet.bytes[1..]));
    }
}
