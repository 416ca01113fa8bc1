//! Lists the steps of a run, and a bounded selection of what its nodes did.
//!
//! Half of the lines of each kind are those nearest to the decisive events. Heartbeats would crowd out the
//! vote or the recovery that has caused a failure, so the other half takes turns among all shapes of line.

use super::markdown::{Markdown, SECTION_MAX, clipped};
use super::{CRASHES_MAX, Report, records};
use crate::export::logs::stamped;
use crate::export::traffic::fates;
use seaworthy_record::record::{Directive, LogLine, Note, ProgramNote, Record, StallKind, StepResult};
use seaworthy_record::text::escaped;
use seaworthy_scenario::link_in_words;
use seaworthy_view::ExplainOptions;
use sim_core::order::sort_by_key;
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{Fault, ProcessId, RecordKind, VirtualTime};
use std::collections::BTreeMap;

/// The most characters of a log line, and about the most for the bytes of a message.
const LOG_LINE_MAX: usize = 400;
const PAYLOAD_MAX: usize = 260;

/// The fewest printable bytes in a row that are shown as text within a binary message.
const TEXT_MIN: usize = 6;

/// The number of letters that decide the shape of a text.
const SHAPE_LETTERS: usize = 24;

/// The most disk events that are shown before the end of a process.
const LAST_OPERATIONS_MAX: usize = 5;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Step,
    Call,
    Log,
    File,
    Message,
}

/// The name of each kind of line, and the most lines of it.
const KINDS: [(Kind, &str, usize); 5] = [
    (Kind::Step, "steps", 80),
    (Kind::Call, "client events", 60),
    (Kind::Log, "log lines", 120),
    (Kind::File, "disk events", 120),
    (Kind::Message, "messages", 140),
];

/// A record that the timeline may show.
struct Candidate {
    index: usize,
    /// See [`Report::distance`].
    distance: u64,
    /// A text that lines share if they differ only in their details.
    shape: String,
}

impl Report<'_> {
    /// Writes what each node did last with its files. An interrupted update does harm without any lost write.
    pub(super) fn write_last_operations(&self, out: &mut Markdown) {
        let mut running: SmallMap<ProcessId, Vec<usize>> = SmallMap::new();
        let mut ends = Vec::new();
        for (index, (stamp, record)) in self.lines.iter().enumerate() {
            let Some(node) = record.process().filter(|it| it.0 < self.recording.scenario.nodes) else {
                continue;
            };
            match (record.kind(), ProgramNote::of(record).map(|(_, note)| note)) {
                (RecordKind::WriteDurable | RecordKind::WriteFailed, _)
                | (_, Some(ProgramNote::File(_) | ProgramNote::FileFailed(_))) => {
                    running.get_or_default(node).push(index);
                }
                (RecordKind::Crashed | RecordKind::Panicked, _) => {
                    let Some(mut all) = running.remove(&node) else { continue };
                    let mut last = all.split_off(all.len().saturating_sub(LAST_OPERATIONS_MAX));
                    last.push(index);
                    ends.push((stamp.number, last));
                }
                _ => {}
            }
        }

        let count = ends.len();
        if count == 0 {
            return;
        }
        sort_by_key(&mut ends, |(record, _)| self.distance(*record));
        ends.truncate(CRASHES_MAX);
        sort_by_key(&mut ends, |(record, _)| *record);

        let line = |index: &usize| stamped(self.lines[*index].0, &self.sentence(*index));
        let groups = Vec::from_iter(ends.iter().map(|(_, last)| Vec::from_iter(last.iter().map(line))));
        out.section("The last file operations before a node went down", SECTION_MAX / 4);
        if count > CRASHES_MAX {
            out.paragraph(&format!("This list covers {CRASHES_MAX} of {count} such cases."));
        }
        out.block(
            "An update that stops halfway can do harm even if the disk loses nothing.",
            &groups.join(&String::new()),
        );
    }

    /// Describes the links as they are before the first step.
    fn initial_links(&self) -> Vec<String> {
        let recording = self.recording;
        let mut lines = vec![format!("each link: {}", link_in_words(&recording.scenario.network.quality()))];
        let setup =
            self.lines.iter().take_while(|(stamp, it)| stamp.at == VirtualTime::ZERO && it.mark().is_none());
        for (_, record) in setup {
            if let Record::Injected { fault: Fault::SetQuality { from, to, quality } } = record {
                let [from, to] = [*from, *to].map(|process| recording.name(process));
                lines.push(format!("except from {from} to {to}: {}", link_in_words(quality)));
            }
        }
        lines
    }

    pub(super) fn write_steps(&self, out: &mut Markdown) {
        let mut lines = Vec::new();
        for index in (0..self.lines.len()).filter(|index| self.is_step(*index)) {
            let text = self.sentence(index);
            if !text.is_empty() {
                lines.push(stamped(self.lines[index].0, &self.with_hosts(&text)));
            }
        }

        out.section("Steps and faults", SECTION_MAX);
        out.short_block(
            "At the start, the network treats packets as follows. A latency is for one direction, and TCP \
             sends lost packets again.",
            &self.initial_links(),
            SECTION_MAX / 8,
        );
        if lines.is_empty() {
            out.paragraph("The test has only started the nodes so far.");
        }
        out.block(
            "A *crash* is a power loss, which can lose unsynced writes. A *kill* is SIGKILL, which keeps \
             them, and so does an *exit*, in which the server ends by itself. A *stall* holds one thread \
             while the others run. To *heal* is to end the faults, and to *check liveness* is to start the \
             nodes again, write to the cluster and read the data back.",
            &lines,
        );
    }

    /// Returns whether a record is a step that had an effect, a fault, or a start or an end of a node.
    fn is_step(&self, index: usize) -> bool {
        use RecordKind::{Booted, Crashed, Panicked, Paused, Resumed, WriteFailed};
        let record = &self.lines[index].1;
        if record.mark().is_some() {
            let next = self.lines.get(index + 1).and_then(|(_, next)| Directive::of(next));
            return !matches!(next, Some(Directive::StepEnded { result: StepResult::NoEffect, .. }));
        }

        let Some((_, note)) = ProgramNote::of(record) else {
            return matches!(record.kind(), Booted | Crashed | Panicked | Paused | Resumed | WriteFailed)
                || matches!(record, Record::Noted { note: Note::StorageFailed { .. }, .. });
        };
        match note {
            // A drag recurs too often, and its step describes it.
            ProgramNote::Stalled(stall) => stall.kind != StallKind::Drag,
            ProgramNote::Exited(_) | ProgramNote::FileFailed(_) | ProgramNote::Unsynced(_) => true,
            _ => false,
        }
    }

    /// Describes a record. The text is empty for the starts with which a run begins.
    fn sentence(&self, index: usize) -> String {
        let record = &self.lines[index].1;
        if let Record::WriteDurable { process, .. } = record {
            return format!("node {process}: a sync ends");
        }

        let mut text = self.recording.narrator.describe(&self.lines[index..=index]).join("; ");
        if let Some((_, ProgramNote::File(operation) | ProgramNote::FileFailed(operation))) =
            ProgramNote::of(record)
            && let Some(frame) = &operation.at
        {
            text += &format!(" ({frame})");
        }
        text
    }

    /// Appends the host names of the nodes that a text names, unless they only repeat the numbers.
    pub(super) fn with_hosts(&self, text: &str) -> String {
        let mut hosts = SmallMap::new();
        let mut is_in_list = false;
        for word in text.split(' ').map(|word| word.trim_matches(|c: char| !c.is_alphanumeric())) {
            let Ok(node) = word.parse::<u16>() else {
                is_in_list = matches!(word, "node" | "nodes") || (is_in_list && word == "and");
                continue;
            };
            if is_in_list
                && let Some(launch) = self.captured.commands.of(ProcessId(node)).next()
                && launch.host != format!("node{node}")
            {
                hosts.insert(node, format!("node {node} is {}", launch.host));
            }
        }

        if hosts.is_empty() {
            return text.to_string();
        }
        format!("{text}  [{}]", Vec::from_iter(hosts.into_values()).join(", "))
    }

    pub(super) fn write_timeline(&self, out: &mut Markdown) {
        let options = ExplainOptions { is_verbose: true, ..ExplainOptions::default() };
        let events = records(self.recording, self.exported).explanation(self.violation, options).listed;
        let of_clients = events.into_iter().filter(|event| self.is_of_client(event.record));
        let calls = SmallMap::from_iter(of_clients.map(|event| (event.record, event.text)));

        let ready = self.end_of_startup();
        let mut candidates: SmallMap<Kind, Vec<Candidate>> = SmallMap::new();
        for (index, (stamp, record)) in self.lines.iter().enumerate() {
            let is_probe = ready.is_some_and(|ready| stamp.number < ready) && self.involves_client(record);
            if is_probe && self.distance(stamp.number) > 0 {
                continue;
            }

            let is_call = calls.contains_key(&stamp.number);
            let found = if is_call { Some((Kind::Call, String::new())) } else { self.classify(index) };
            if let Some((kind, shape)) = found {
                let distance = self.distance(stamp.number);
                candidates.get_or_default(kind).push(Candidate { index, distance, shape });
            }
        }

        let mut chosen = SmallMap::new();
        let mut counts = Vec::new();
        for (kind, name, most) in KINDS {
            let all = candidates.remove(&kind).unwrap_or_default();
            counts.push(format!("{} of {} {name}", all.len().min(most), all.len()));
            chosen.extend(choose(all, most).into_iter().map(|index| (index, kind)));
        }

        let fates = fates(self.exported);
        let mut lines = Vec::new();
        for (index, kind) in chosen {
            let stamp = self.lines[index].0;
            let text = match kind {
                Kind::Call => calls[&stamp.number].clone(),
                _ => self.detail(index, fates.get(&stamp.number).copied()),
            };
            lines.push(stamped(stamp, &text));
        }

        out.section("Logs, file operations and messages", 4 * SECTION_MAX);
        if let Some(record) = self.recording.payloads().last_dropped() {
            out.paragraph(&format!("The messages up to `#{record}` are only in `traffic.pcapng`."));
        }
        if let Some(record) = ready {
            out.paragraph(&format!(
                "Before `#{record}`, the test waits for the cluster. Those calls appear only if they matter."
            ));
        }
        let introduction = format!(
            "This list shows {}. It prefers those near the important events, and examples of each type, so a \
             missing line does not prove that something did not happen. A log line follows a `|`. A message \
             is one TCP segment or datagram; its binary parts are hexadecimal, in the order of their bytes.",
            counts.join(", ")
        );
        out.block(&introduction, &lines);
    }

    /// Returns the record at which the test has waited for the cluster, if it did so before any fault.
    fn end_of_startup(&self) -> Option<u64> {
        let (stamp, first) = self.lines.iter().find(|(_, record)| record.mark().is_some())?;
        let has_start = *self.recording.range().start() <= 1;
        (has_start && first.mark_kind() == Some(MarkKind::Check)).then_some(stamp.number)
    }

    /// Returns whether a record is that of a client, or sends a message to one.
    fn involves_client(&self, record: &Record) -> bool {
        let is_client = |process: ProcessId| process.0 >= self.recording.scenario.nodes;
        record.process().is_some_and(is_client)
            || matches!(record, Record::Sent { id, .. } if is_client(id.to))
    }

    /// Returns the kind and the shape of a record that the timeline may show, unless it is a call.
    fn classify(&self, index: usize) -> Option<(Kind, String)> {
        let (stamp, record) = &self.lines[index];
        if self.is_step(index) {
            let text = self.sentence(index);
            return (!text.is_empty()).then(|| (Kind::Step, letters(&text)));
        }

        let is_of_node = record.process()?.0 < self.recording.scenario.nodes;
        match (record, ProgramNote::of(record).map(|(_, note)| note)) {
            (_, Some(ProgramNote::Printed(line))) => {
                Some((Kind::Log, letters(&LogLine::parse(line).reason())))
            }
            (_, Some(ProgramNote::File(_))) | (Record::WriteDurable { .. }, _) if is_of_node => {
                Some((Kind::File, self.sentence(index).replace(|c: char| c.is_ascii_hexdigit(), "")))
            }
            (Record::Sent { id, .. }, _) => {
                let bytes = self.recording.payloads().sent_by(stamp.number)?;
                // The calls already show what clients send and receive.
                let is_between_nodes = is_of_node && id.to.0 < self.recording.scenario.nodes;
                Some((Kind::Message, if is_between_nodes { shape_of_message(bytes) } else { String::new() }))
            }
            _ => None,
        }
    }

    /// Describes a record with its contents. `fate` says what becomes of its message, and in which record.
    fn detail(&self, index: usize, fate: Option<(&str, u64)>) -> String {
        let recording = self.recording;
        let (stamp, record) = &self.lines[index];
        if let Some((process, ProgramNote::Printed(line))) = ProgramNote::of(record) {
            return format!("{} | {}", recording.name(process), clipped(line, LOG_LINE_MAX));
        }
        let Record::Sent { id, bytes, .. } = record else { return self.sentence(index) };

        let fate =
            fate.map_or_else(|| "still in flight".to_string(), |(verb, at)| format!("{verb} at #{at}"));
        let data = payload(recording.payloads().sent_by(stamp.number).unwrap_or_default());
        format!("{} -> {}, {bytes} bytes, {fate}: {data}", recording.name(id.from), recording.name(id.to))
    }
}

/// Returns the indexes of at most `most` candidates.
fn choose(mut candidates: Vec<Candidate>, most: usize) -> Vec<usize> {
    sort_by_key(&mut candidates, |candidate| candidate.distance);
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut turns = Vec::new();
    for (rank, candidate) in candidates.iter().enumerate() {
        let count = counts.entry(candidate.shape.as_str()).or_default();
        *count += 1;
        turns.push((if rank < most / 2 { 0 } else { *count }, candidate.index));
    }

    sort_by_key(&mut turns, |(turn, _)| *turn);
    turns.into_iter().take(most).map(|(_, index)| index).collect()
}

/// Returns the first letters of the words without digits. The other words are mostly times and identifiers.
fn letters(text: &str) -> String {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.contains(char::is_numeric));
    words.flat_map(str::chars).take(SHAPE_LETTERS).collect()
}

/// Guesses the type of a message: from its first words, or else from its first byte and a short length.
fn shape_of_message(bytes: &[u8]) -> String {
    let start = &bytes[..bytes.len().min(4 * SHAPE_LETTERS)];
    if start.iter().all(is_printable) {
        return letters(&String::from_utf8_lossy(start));
    }
    format!("{} {}", start[0], start.len())
}

fn is_printable(byte: &u8) -> bool {
    byte.is_ascii_graphic() || byte.is_ascii_whitespace()
}

/// Returns the first bytes of a message in one line: its text, or groups of four bytes between quoted texts.
fn payload(bytes: &[u8]) -> String {
    let start = &bytes[..bytes.len().min(PAYLOAD_MAX)];
    let mut line = String::new();
    let mut offset: usize = 0;
    for run in start.chunk_by(|one, next| is_printable(one) && is_printable(next)) {
        if line.len() >= PAYLOAD_MAX {
            break;
        }

        let text = escaped(&String::from_utf8_lossy(run));
        if run.len() == start.len() && is_printable(&run[0]) {
            line = text;
        } else if run.len() >= TEXT_MIN {
            line += &format!(" '{text}'");
        } else {
            for (position, byte) in (offset..).zip(run) {
                let gap = if position.is_multiple_of(4) || line.ends_with('\'') { " " } else { "" };
                line += &format!("{gap}{byte:02x}");
            }
        }
        offset += run.len();
    }

    format!("{}{}", line.trim_start(), if offset < bytes.len() { " …" } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_distant_vote_is_chosen_among_many_heartbeats() {
        let candidate = |index: usize| {
            let message = format!("{} {index}", if index == 900 { "vote" } else { "append" });
            Candidate { index, distance: index as u64, shape: shape_of_message(message.as_bytes()) }
        };
        assert_eq!(choose((0..1_000).map(candidate).collect(), 4), [0, 1, 900, 2]);
    }

    #[test]
    fn a_message_is_one_short_line() {
        assert_eq!(payload(b"GET /\r\n"), r"GET /\r\n");
        assert_eq!(payload(b"\x01\0\0\0A\xffafloat\x1b"), "01000000 41ff 'afloat' 1b");
        for byte in [0, b'a'] {
            let line = payload(&[byte; 2_000]);
            assert!(line.len() < PAYLOAD_MAX + 10 && line.ends_with('…'), "{line}");
        }
    }
}
