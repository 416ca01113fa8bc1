//! Describes records.

mod clients;
mod faults;
pub(crate) mod notes;
pub(crate) mod phrase;
mod program;

use crate::commands::Command;
use crate::past::Past;
use crate::program::outcomes::Outcomes;
use crate::reader::{self, Exchanges, Reader};
use crate::selection::is_stall;
use crate::text::{many, milliseconds};
use crate::words::notes::{NOTHING, persisted};
use crate::words::phrase::Phrase;
use seaworthy_record::record::timers::{APPLY, BATCH, ELECTION, HEARTBEAT, WAKE};
use seaworthy_record::record::wording::{Fields, Tense, death_phrase, named_kind, named_processes};
use seaworthy_record::record::{Hash64, MessageFacts, Note, Record};
use seaworthy_record::text::{columns, inert, quoted, time, width};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{DropReason, InFlight, MessageId, ProcessId, Stamp, TimerId, VirtualTime, WriteId};
use std::collections::{BTreeMap, BTreeSet};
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
    /// Whether the nodes run their own timers.
    pub(super) owns_timers: bool,
    /// See [`Records::has_inferred_records`](crate::Records::has_inferred_records).
    pub(super) has_inferred_records: bool,
    pub(super) reader: &'static dyn Reader,
    /// See [`Records::shows_disks`](crate::Records::shows_disks).
    pub(super) shows_disks: bool,
    /// See [`Records::shows_logs`](crate::Records::shows_logs).
    pub(super) shows_logs: bool,
    /// See [`past_leaders`](crate::program::past_leaders).
    pub(super) past_leaders: SmallSet<u64>,
    pub(super) kills: crate::kills::Kills,
    pub(super) outcomes: Outcomes,
    pub(super) exchanges: Exchanges,
    /// The commands in words, by their hashes.
    commands: BTreeMap<Hash64, String>,
    /// The heartbeats that were not delivered. The record of a loss has only the id of its message.
    heartbeats: BTreeSet<MessageId>,
    /// The segments of TCP, for the same reason. A copy can be lost after the delivery.
    segments: BTreeMap<MessageId, MessageFacts>,
    /// The content of writes, for the record that reports them as durable.
    writes: SmallMap<ProcessId, SmallMap<WriteId, Vec<String>>>,
}

impl Words {
    pub(super) fn new(count: u16, full: bool, ascii: bool) -> Self {
        let glyphs = if ascii {
            Glyphs { to: "->", from: "<-", lost: "x" }
        } else {
            Glyphs { to: "→", from: "←", lost: "×" }
        };
        Self {
            glyphs,
            count,
            full,
            ascii,
            owns_timers: false,
            has_inferred_records: false,
            reader: reader::of(None),
            shows_disks: true,
            shows_logs: true,
            past_leaders: SmallSet::new(),
            kills: crate::kills::Kills::default(),
            outcomes: Outcomes::default(),
            exchanges: Exchanges::default(),
            commands: BTreeMap::new(),
            heartbeats: BTreeSet::new(),
            segments: BTreeMap::new(),
            writes: SmallMap::new(),
        }
    }

    /// Learns all commands of a run in advance: a new configuration is in a log before a record says so.
    pub(super) fn learn_commands(&mut self, past: Option<&Past>, lines: &[(Stamp, Record)]) {
        for (hash, command) in past.into_iter().flat_map(Past::commands) {
            self.know(*hash, command);
        }
        let mut commands = past.map(|past| past.reader.clone()).unwrap_or_default();
        for (hash, command) in lines.iter().filter_map(|(_, record)| commands.read(record)) {
            self.know(hash, &command);
        }
    }

    fn know(&mut self, hash: Hash64, command: &Command) {
        if self.commands.contains_key(&hash) {
            return;
        }
        let text = match command {
            Command::Text(text) => quoted(text, self.ascii),
            Command::Call(client, call) if self.full => {
                format!("{} (call {} of {})", call.describe(self.ascii), call.number, self.name(*client))
            }
            Command::Call(_, call) => call.describe(self.ascii),
            Command::Internal(words) => (*words).to_string(),
        };
        self.commands.insert(hash, self.cut_short(text));
    }

    /// Remembers what later records refer to.
    pub(super) fn learn(&mut self, record: &Record) {
        match record {
            Record::Sent { id, facts: MessageFacts::AppendEntries { entries: 0, .. }, .. } => {
                self.heartbeats.insert(*id);
            }
            Record::Sent { id, facts: facts @ MessageFacts::Tcp(_), .. } => {
                self.segments.insert(*id, *facts);
            }
            Record::Sent { id, .. } | Record::Delivered { id, .. } => {
                self.heartbeats.remove(id);
            }
            Record::Noted { process, note } => match note {
                Note::Persist { write, hard, log } if self.full => {
                    let contents = persisted(hard.as_ref(), log.as_ref());
                    self.writes.get_or_default(*process).insert(*write, Vec::from_iter(contents));
                }
                Note::PersistSnapshot { write, index } if self.full => {
                    self.holds_too(*process, *write, &format!("snapshot up to index {index}"));
                }
                Note::PersistCompacted { write, base } if self.full => {
                    self.holds_too(*process, *write, &format!("log compacted up to index {base}"));
                }
                _ => {}
            },

            Record::Crashed { process, .. } => {
                self.writes.remove(process);
            }
            _ => {}
        }
    }

    /// Adds to the content of a write.
    fn holds_too(&mut self, process: ProcessId, write: WriteId, what: &str) {
        self.writes.get_or_default(process).get_or_default(write).push(what.to_string());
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
        short.push_str(if self.ascii { "..." } else { "…" });
        short.extend(text.ends_with('"').then_some('"'));
        short
    }

    /// Returns a command in words, if a record has revealed it.
    pub(super) fn known_command(&self, hash: Hash64) -> Option<&str> {
        if hash == Hash64::NOOP { Some("no-op") } else { self.commands.get(&hash).map(String::as_str) }
    }

    /// Returns a command in words, or else by its hash.
    pub(super) fn command(&self, hash: Hash64) -> String {
        let unknown = || format!("command with hash {}", &hash.to_string()[..6]);
        self.known_command(hash).map_or_else(unknown, ToString::to_string)
    }

    pub(super) const fn is_client(&self, process: ProcessId) -> bool {
        process.0 >= self.count
    }

    /// Returns "node 1" or "client 0".
    pub(super) fn name(&self, process: ProcessId) -> String {
        self.names(&[process])
    }

    /// Returns "nodes 0 and 2", or "node 1 and client 0".
    pub(super) fn names(&self, processes: &[ProcessId]) -> String {
        named_processes(processes, self.count)
    }

    /// Lists different processes, as seen from another one.
    pub(super) fn nodes(&self, others: &[ProcessId]) -> String {
        let is_all =
            others.len() + 1 == usize::from(self.count) && !others.iter().any(|it| self.is_client(*it));
        if is_all && others.len() > 2 { "all others".to_string() } else { self.names(others) }
    }

    const fn fields(&self) -> Fields {
        if self.full { Fields::All } else { Fields::Most }
    }

    /// Describes a message.
    pub(super) fn facts(&self, facts: &MessageFacts) -> String {
        facts.describe(self.fields())
    }

    /// Describes a message as the object of "sends" or "receives".
    pub(super) fn object(&self, facts: &MessageFacts) -> String {
        facts.noun(self.fields())
    }

    /// A quiet period of one leader.
    pub(super) fn heartbeats(&self, beats: &HeartbeatCounts) -> String {
        let HeartbeatCounts { term, heartbeats, resends, lost, unanswered, under_way, from, until } = *beats;
        let mut text = match (heartbeats, resends) {
            (0, resends) => many(resends, "resend"),
            (heartbeats, 0) => many(heartbeats, "heartbeat"),
            (heartbeats, resends) => {
                format!("{}, {}", many(heartbeats, "heartbeat"), many(resends, "resend"))
            }
        };
        text.insert_str(0, "sends ");
        if from < until {
            let _ = write!(text, " in {}", milliseconds(until.since(from)));
        }
        let _ = write!(text, " (term {term})");

        let all = heartbeats + resends;
        let whole = if all == 1 { "" } else { "all " };
        let mut rest = [(lost, "lost"), (unanswered, "unanswered"), (under_way, "in flight")]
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
        if let Some(segment) = self.segments.get(&id.original()) {
            return self.facts(segment);
        }
        let is_heartbeat = self.heartbeats.contains(&id.original());
        let kind = if is_heartbeat { "heartbeat".to_string() } else { named_kind(id.kind) };
        let has_term = self.full && !self.is_client(id.from) && !self.is_client(id.to);
        if has_term { format!("{kind} (term {})", id.epoch) } else { kind }
    }

    /// Describes the loss of a message, without its sender and receiver.
    pub(super) fn loss(&self, id: &MessageId, reason: DropReason) -> String {
        format!("{} is lost ({})", self.named(id), why(reason))
    }

    fn mishap(&self, id: &MessageId, after: &str) -> Phrase {
        let before = format!("{} ", self.glyphs.to);
        Phrase::Toward { before, others: vec![id.to], after: format!(": {} {after}", self.named(id)) }
    }

    /// Describes a record: what follows the name of its process, or for marks and faults a text of its own.
    pub(super) fn phrase(&self, stamp: Stamp, record: &Record) -> Phrase {
        let Glyphs { to, from, lost } = self.glyphs;
        let text = match record {
            Record::Booted { life: 1, .. } => "starts".to_string(),
            Record::Booted { .. } => "restarts".to_string(),
            Record::Crashed { writes_lost, synced_lost, operation, .. } => {
                let when = if self.outcomes.prevents_operation(stamp) { "before" } else { "at" };
                let point = operation.map(|number| format!(" {when} storage operation {number}"));
                let verb = self.kills.verb(stamp);
                format!("{verb}{}{}", point.unwrap_or_default(), lost_writes(*writes_lost, *synced_lost))
            }
            Record::Paused { .. } => "is paused".to_string(),
            Record::Resumed { .. } => "resumes".to_string(),
            Record::Panicked { report, .. } => {
                let message = inert(&report.message, self.ascii);
                let place = inert(&report.place, self.ascii);
                // For a child process, the place is "on the event …".
                let at = if place.starts_with("on ") { "" } else { "at " };
                format!("{} ({at}{place})", death_phrase(report.kind, &message, Tense::Present))
            }

            Record::Sent { id, facts, .. } => {
                let after = format!(": {}", self.facts(facts));
                return Phrase::Toward { before: format!("{to} "), others: vec![id.to], after };
            }
            Record::Delivered { id, facts } => {
                // The sender's entry has the other fields.
                let fields = if self.full { Fields::All } else { Fields::Few };
                format!("{from} {}: {}", self.name(id.from), facts.describe(fields))
            }
            Record::Dropped { id, reason } => {
                let after = format!(": {}", self.loss(id, *reason));
                return Phrase::Toward { before: format!("{lost} "), others: vec![id.to], after };
            }
            Record::Duplicated { id } => return self.mishap(id, "is duplicated"),
            Record::Held { id } => return self.mishap(id, "is held"),
            Record::Released { id } => return self.mishap(id, "is released"),

            Record::TimerSet { process, timer, due } if self.full => {
                format!("sets its {} for {}", self.timer(*process, *timer), time(due.nanos()))
            }
            Record::TimerSet { due, .. } => format!("will time out in {}", milliseconds(due.since(stamp.at))),
            Record::TimerFired { process, timer } => format!("reaches its {}", self.timer(*process, *timer)),
            Record::WriteIssued { write, .. } => format!("issues write {}", write.0),
            Record::WriteDurable { process, write } => {
                match self.writes.get(process).and_then(|all| all.get(write)) {
                    Some(parts) if parts.is_empty() => format!("completes write {}: {NOTHING}", write.0),
                    Some(parts) => format!("completes write {}: {}", write.0, parts.join(", ")),
                    None => format!("completes write {}", write.0),
                }
            }

            Record::Noted { note: Note::Role { term, .. }, .. }
                if self.past_leaders.contains(&stamp.number) =>
            {
                format!("turns out to have led term {term}")
            }
            Record::Noted { note: Note::Role { role, term }, .. } if self.restores_role(stamp) => {
                format!("is now {} in term {term}", role.name())
            }
            Record::Noted { process, note } => return self.note(stamp, *process, note),
            Record::Declared { note } => return self.note(stamp, ProcessId(0), note),
            // Next to the caption of its step, a fault would read like a second step.
            Record::Injected { fault } if self.full => format!("injected: {}", self.fault(fault)),
            Record::Injected { fault } => self.fault(fault),
            Record::Marked { text } | Record::Captioned { text, .. } => inert(text, self.ascii),
            Record::WriteFailed { write, error, .. } => format!("fails write {}: {error}", write.0),
            Record::OperationFailed { operation, error, .. } => {
                format!("fails storage operation {operation}: {error}")
            }
        };

        Phrase::Text(text)
    }

    /// Returns whether a record follows one of [`Self::past_leaders`].
    pub(super) fn restores_role(&self, stamp: Stamp) -> bool {
        self.past_leaders.contains(&stamp.number.saturating_sub(1))
    }

    /// Describes a record with the name of its process.
    pub(super) fn sentence(&self, stamp: Stamp, record: &Record) -> String {
        let what = self.phrase(stamp, record).spell(self);
        let colon = if is_stall(record) { ":" } else { "" };
        record
            .process()
            .map_or_else(|| what.clone(), |process| format!("{}{colon} {what}", self.name(process)))
    }

    fn timer(&self, process: ProcessId, timer: TimerId) -> String {
        if self.is_client(process) { "timer".to_string() } else { timer_name(timer) }
    }
}

/// Describes the heartbeats of one leader in a quiet period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(super) struct HeartbeatCounts {
    pub(super) term: u64,
    pub(super) heartbeats: u64,
    pub(super) resends: u64,
    pub(super) lost: u64,
    pub(super) unanswered: u64,
    pub(super) under_way: u64,
    pub(super) from: VirtualTime,
    pub(super) until: VirtualTime,
}

/// Returns what follows the verb of a crash that may have lost writes.
fn lost_writes(writes_lost: u32, synced_lost: u32) -> String {
    let mut text = String::new();
    if writes_lost > 0 {
        // Whether they reached the disk shows only at the restart.
        let _ = write!(text, " ({} pending)", many(u64::from(writes_lost), "write"));
    }
    if synced_lost > 0 {
        let _ = write!(text, " and loses {} that its disk had confirmed", many(synced_lost.into(), "write"));
    }
    text
}

const fn why(reason: DropReason) -> &'static str {
    match reason {
        DropReason::Loss => "at random",
        DropReason::Cut => "link cut",
        DropReason::CutInFlight => "cut in flight",
        DropReason::Down => "receiver down",
        DropReason::SenderDown => "sender down",
        DropReason::NoSocket => "no open socket",
        DropReason::Ordered => "by a step",
        DropReason::Corrupt => "corrupted",
        DropReason::Overtaken => "out of order",
        DropReason::Overflow => "receiver full",
    }
}

pub(super) const fn spared(in_flight: InFlight) -> &'static str {
    match in_flight {
        InFlight::Drop => "",
        InFlight::Keep => ", keeping messages in flight",
    }
}

/// Returns the name of a timer.
pub fn timer_name(timer: TimerId) -> String {
    match timer {
        ELECTION => "election timeout".to_string(),
        HEARTBEAT => "heartbeat timer".to_string(),
        BATCH => "batch timer".to_string(),
        APPLY => "apply timer".to_string(),
        WAKE => "timer".to_string(),
        other => format!("timer {}", other.0),
    }
}
