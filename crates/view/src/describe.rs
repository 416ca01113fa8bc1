//! Describes records.

use crate::notes::{NOTHING, persisted};
use crate::phrase::Phrase;
use seaworthy_checker::record::timers::{APPLY, BATCH, ELECTION, HEARTBEAT};
use seaworthy_checker::record::{Hash64, MESSAGE_KINDS, Note, Record};
use seaworthy_text::{columns, inert, quoted, width};
use sim_core::{DropReason, InFlight, MessageId, ProcessId, Span, Stamp, TimerId, VirtualTime, WriteId};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The width of a command's text in a folded table.
const COMMAND_COLUMNS: usize = 40;

/// Arrows and crosses.
#[derive(Clone, Copy)]
pub(super) struct Glyphs {
    pub(super) to: &'static str,
    from: &'static str,
    lost: &'static str,
}

/// Describes records, with what it needs to remember from earlier ones.
pub(super) struct Words {
    pub(super) glyphs: Glyphs,
    count: u16,
    pub(super) full: bool,
    pub(super) ascii: bool,
    /// The texts of commands, quoted, by their hashes.
    commands: BTreeMap<Hash64, String>,
    /// The content of writes, for the record that reports them as durable.
    writes: BTreeMap<(ProcessId, WriteId), String>,
}

impl Words {
    pub(super) fn new(count: u16, full: bool, ascii: bool) -> Self {
        let glyphs = if ascii {
            Glyphs { to: "->", from: "<-", lost: "x" }
        } else {
            Glyphs { to: "→", from: "←", lost: "×" }
        };
        Self { glyphs, count, full, ascii, commands: BTreeMap::new(), writes: BTreeMap::new() }
    }

    /// Remembers the text of a command.
    pub(super) fn know(&mut self, command: Hash64, text: &str) {
        if !self.commands.contains_key(&command) {
            let text = self.cut_short(quoted(text, self.ascii));
            self.commands.insert(command, text);
        }
    }

    /// Remembers what later records refer to.
    pub(super) fn learn(&mut self, record: &Record) {
        match record {
            Record::Noted { process, note } => match note {
                Note::Proposed { command, text } => self.know(*command, text),
                Note::Persist { write, hard, log } if self.full => {
                    let text = persisted(hard.as_ref(), log.as_ref());
                    self.writes.insert((*process, *write), text);
                }
                Note::PersistSnapshot { write, index } if self.full => {
                    self.holds_too(*process, *write, &format!("snapshot {index}"));
                }
                Note::PersistCompacted { write, base } if self.full => {
                    self.holds_too(*process, *write, &format!("log without {base} and below"));
                }
                _ => {}
            },
            Record::Crashed { process, .. } => {
                let lost = (*process, WriteId(0))..=(*process, WriteId(u64::MAX));
                let lost: Vec<_> = self.writes.range(lost).map(|(key, _)| *key).collect();
                for key in lost {
                    self.writes.remove(&key);
                }
            }
            _ => {}
        }
    }

    /// Adds to the content of a write.
    fn holds_too(&mut self, process: ProcessId, write: WriteId, what: &str) {
        let text = self.writes.entry((process, write)).or_default();
        if text.is_empty() || text == NOTHING {
            text.clear();
        } else {
            text.push_str(", ");
        }
        text.push_str(what);
    }

    fn cut_short(&self, text: String) -> String {
        if self.full || width(&text) <= COMMAND_COLUMNS {
            return text;
        }
        let mut used = 0;
        let fits = |c: &char| {
            used += columns(*c);
            used + 4 <= COMMAND_COLUMNS
        };
        let mut short: String = text.chars().take_while(fits).collect();
        short.push_str(if self.ascii { "...\"" } else { "…\"" });
        short
    }

    /// Returns a command by its text, if a record has it.
    pub(super) fn command(&self, hash: Hash64) -> String {
        match self.commands.get(&hash) {
            _ if hash == Hash64::NOOP => "no-op".to_string(),
            Some(text) => text.clone(),
            None => format!("#{}", &hash.to_string()[..6]),
        }
    }

    pub(super) const fn is_client(&self, process: ProcessId) -> bool {
        process.0 >= self.count
    }

    /// Returns "node 1" or "client 0".
    pub(super) fn name(&self, process: ProcessId) -> String {
        process
            .0
            .checked_sub(self.count)
            .map_or_else(|| format!("node {process}"), |client| format!("client {client}"))
    }

    /// Returns the other end of a message: "1" for a node, or "client 0".
    pub(super) fn peer(&self, process: ProcessId) -> String {
        if self.is_client(process) { self.name(process) } else { process.to_string() }
    }

    /// Lists nodes, as seen from another one.
    pub(super) fn nodes(&self, nodes: &[ProcessId]) -> String {
        if nodes.iter().any(|process| self.is_client(*process)) {
            return nodes.iter().map(|process| self.peer(*process)).collect::<Vec<_>>().join(", ");
        }
        if nodes.len() > 1 && nodes.len() + 1 == usize::from(self.count) {
            return "all".to_string();
        }
        let mut text = String::new();
        let mut rest = nodes;
        while let [first, ..] = rest {
            let run = (first.0..=u16::MAX).zip(rest).take_while(|(number, node)| *number == node.0).count();
            let (run, after) = rest.split_at(run);
            rest = after;
            let comma = if text.is_empty() { "" } else { "," };
            // Writing to a string cannot fail.
            let _ = match run {
                [first, _, .., last] => write!(text, "{comma}{first}-{last}"),
                [first, second] => write!(text, "{comma}{first},{second}"),
                _ => write!(text, "{comma}{first}"),
            };
        }
        text
    }

    /// A quiet period of one leader.
    pub(super) fn heartbeats(&self, beats: &Beats) -> String {
        let Beats { term, heartbeats, resends, lost, unanswered, under_way, from, until } = *beats;
        let mut text = match (heartbeats, resends) {
            (0, resends) => many(resends, "resend"),
            (heartbeats, 0) => many(heartbeats, "heartbeat"),
            (heartbeats, resends) => {
                format!("{}, {}", many(heartbeats, "heartbeat"), many(resends, "resend"))
            }
        };
        if from < until {
            let _ = write!(text, " in {}", milliseconds(until.since(from)));
        }
        let _ = write!(text, " (t{term})");
        let all = heartbeats + resends;
        let whole = if all == 1 { "" } else { "all " };
        let mut rest = [(lost, "lost"), (unanswered, "unanswered"), (under_way, "under way")]
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .peekable();
        if rest.peek().is_none() {
            let _ = write!(text, ", {whole}answered");
        }
        for (count, what) in rest {
            let _ =
                if count == all { write!(text, ", {whole}{what}") } else { write!(text, ", {count} {what}") };
        }
        text
    }

    /// Returns the name of a message of which only the id is known.
    fn named(&self, id: &MessageId) -> String {
        let kind = MESSAGE_KINDS.get(usize::from(id.kind)).copied().unwrap_or("message");
        // As one word, the names of responses do not fit a lane.
        let kind = kind.replace("Response", " response");
        if self.full { format!("{kind} {id}") } else { kind }
    }

    fn mishap(&self, before: &str, id: &MessageId, after: &str) -> Phrase {
        let before = format!("{before}{} to ", self.named(id));
        Phrase::Toward { before, others: vec![id.to], after: after.to_string() }
    }

    /// Describes a record: in the cell of its process, or for marks and faults in a band across all lanes.
    pub(super) fn phrase(&self, stamp: Stamp, record: &Record) -> Phrase {
        let Glyphs { to, from, lost } = self.glyphs;
        let text = match record {
            Record::Booted { life: 1, .. } => "boots".to_string(),
            Record::Booted { life, .. } => format!("restart, life {life}"),
            Record::Crashed { writes_lost, synced_lost, operation, .. } => {
                crashed(*writes_lost, *synced_lost, *operation)
            }
            Record::Paused { .. } => "paused".to_string(),
            Record::Resumed { .. } => "resumed".to_string(),
            Record::Panicked { report, .. } => {
                let (message, place) = (inert(&report.message, self.ascii), inert(&report.place, self.ascii));
                format!("panicked: {message} (at {place})")
            }
            Record::Sent { id, facts, .. } => {
                let after = format!(" {}", self.facts(facts));
                return Phrase::Toward { before: format!("{to} "), others: vec![id.to], after };
            }
            Record::Delivered { id, facts } => {
                format!("{from} {} {}", self.peer(id.from), self.received(facts))
            }
            Record::Dropped { id, reason } => {
                return self.mishap(&format!("{lost} "), id, &format!(" lost ({})", why(*reason)));
            }
            Record::Duplicated { id } => return self.mishap("", id, " duplicated"),
            Record::Held { id } => return self.mishap("", id, " held"),
            Record::Released { id } => return self.mishap("", id, " released"),
            Record::TimerSet { timer, due, .. } => {
                let delay = due.since(stamp.at);
                if self.full {
                    format!("{} drawn: {}", timer_name(*timer), exactly(delay))
                } else {
                    // Every vote sets this timer: the text must fit the lanes of five nodes.
                    format!("timeout in {}", milliseconds(delay))
                }
            }
            Record::TimerFired { process, .. } if self.is_client(*process) => "timer".to_string(),
            Record::TimerFired { timer, .. } => timer_name(*timer),
            Record::WriteIssued { write, .. } => format!("write {} issued", write.0),
            Record::WriteDurable { process, write } => match self.writes.get(&(*process, *write)) {
                Some(what) => format!("durable {what}"),
                None => format!("write {} durable", write.0),
            },
            Record::Noted { process, note } => return self.note(*process, note),
            Record::Declared { note } => return self.note(ProcessId(0), note),
            Record::Injected { fault } => self.fault(fault),
            Record::Marked { text } => inert(text, self.ascii),
            Record::WriteFailed { write, error, .. } => format!("write {} fails: {error}", write.0),
            Record::OperationFailed { operation, error, .. } => {
                format!("storage operation {operation} fails: {error}")
            }
        };
        Phrase::Text(text)
    }
}

/// Describes the heartbeats of one leader in a quiet period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(super) struct Beats {
    pub(super) term: u64,
    pub(super) heartbeats: u64,
    pub(super) resends: u64,
    pub(super) lost: u64,
    pub(super) unanswered: u64,
    pub(super) under_way: u64,
    pub(super) from: VirtualTime,
    pub(super) until: VirtualTime,
}

fn crashed(writes_lost: u32, synced_lost: u32, operation: Option<u64>) -> String {
    let mut text = "crash".to_string();
    if let Some(operation) = operation {
        let _ = write!(text, " at storage operation {operation}");
    }
    if writes_lost > 0 {
        // Whether they reached the disk shows only at the restart.
        let _ = write!(text, " ({} pending)", many(u64::from(writes_lost), "write"));
    }
    if synced_lost > 0 {
        let _ = write!(text, " ({synced_lost} lost that were reported as durable)");
    }
    text
}

const fn why(reason: DropReason) -> &'static str {
    match reason {
        DropReason::Loss => "at random",
        DropReason::Cut => "cut",
        DropReason::CutInFlight => "cut in flight",
        DropReason::Down => "receiver down",
        DropReason::Ordered => "by a step",
        DropReason::Corrupt => "corrupted",
        DropReason::Overflow => "receiver full",
    }
}

pub(super) const fn spared(in_flight: InFlight) -> &'static str {
    match in_flight {
        InFlight::Drop => "",
        InFlight::Keep => ", keeping messages in flight",
    }
}

pub(super) fn listed(nodes: &[ProcessId]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

pub(super) fn many(count: u64, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

/// Returns the name of a timer.
pub fn timer_name(timer: TimerId) -> String {
    match timer {
        ELECTION => "election timeout".to_string(),
        HEARTBEAT => "heartbeat timer".to_string(),
        BATCH => "batch timer".to_string(),
        APPLY => "apply timer".to_string(),
        other => format!("timer {}", other.0),
    }
}

/// Returns a duration to the millisecond.
pub(super) fn milliseconds(span: Span) -> String {
    format!("{}ms", (span.nanos() + 500_000) / 1_000_000)
}

/// Returns a duration in milliseconds with all digits.
fn exactly(span: Span) -> String {
    let (whole, rest) = (span.nanos() / 1_000_000, span.nanos() % 1_000_000);
    match rest {
        0 => format!("{whole}ms"),
        rest if rest % 1_000 == 0 => format!("{whole}.{:03}ms", rest / 1_000),
        rest => format!("{whole}.{rest:06}ms"),
    }
}
