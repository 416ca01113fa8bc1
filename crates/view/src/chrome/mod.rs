//! Trace events for Chrome and Perfetto: a track per node with its roles as slices, a track for its messages,
//! commit indexes as counters, and steps of the scenario as instants across all tracks.
//!
//! The format is described in "Trace Event Format" (Chromium). An arrow between messages attaches to the
//! slice that encloses its time on the same track. So the messages of a node have a track of their own, and
//! all that it sends and receives at one instant is one slice there. Each delivery from one node to another
//! is an arrow with its own two ends. Clients have no track.
//!
//! The stalls of a program may overlap, so they are asynchronous slices. What it prints is an instant on the
//! track of its node.

use crate::cluster::{Cluster, Mark, Reach, Standing};
use crate::program::stalls::{self, Stalled};
use crate::records::Records;
use crate::words::Words;
use core::fmt;
use core::ops::RangeInclusive;
use seaworthy_record::record::{Note, ProgramNote, Record};
use serde_json::{Value, json};
use sim_core::{MessageId, ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;
use std::io::{self, Write};

/// Returns the records within the window as a JSON document of trace events. Roles and terms are those of the
/// whole run.
#[must_use]
pub fn chrome(nodes: u16, lines: &[(Stamp, Record)], window: Option<&RangeInclusive<u64>>) -> String {
    Records::whole(nodes, lines).chrome(window)
}

impl Records<'_> {
    /// See [`chrome`].
    #[must_use]
    pub fn chrome(self, window: Option<&RangeInclusive<u64>>) -> String {
        let mut text = Vec::new();
        let mut write = || {
            let mut writer = ChromeWriter::new(self.nodes, window.cloned(), &mut text)?;
            writer.cluster = self.cluster();
            self.lines.iter().try_for_each(|(stamp, record)| writer.take(*stamp, record))?;
            writer.finish()
        };
        write().expect("writing to memory cannot fail");
        String::from_utf8(text).expect("JSON is UTF-8")
    }
}

/// The longest slice of messages. It ends earlier if the node sends or receives again before.
const SLICE_MAX: u64 = 1_000;

/// Writes trace events while it gets the records, so that a run of any length needs little memory.
pub struct ChromeWriter<W: Write> {
    nodes: u16,
    window: RangeInclusive<u64>,
    words: Words,
    cluster: Cluster,
    /// The role of each node, and since when; empty before the window.
    open: Vec<(Mark, VirtualTime)>,
    /// What each node sends and receives at the current instant.
    messages: Vec<Option<Slice>>,
    /// The messages in flight: when they were sent, and the number of copies.
    flows: BTreeMap<MessageId, (VirtualTime, u32)>,
    stalls: stalls::OpenStalls,
    /// The time of the last record in the window.
    last: VirtualTime,
    out: W,
}

/// The messages of a node at one instant.
struct Slice {
    at: VirtualTime,
    names: Vec<String>,
    records: Vec<u64>,
    /// The arrows that wait until this slice is written.
    arrows: Vec<Arrow>,
}

/// A delivery.
struct Arrow {
    /// The number of its record.
    id: u64,
    /// The sender and the receiver, each with its time.
    ends: [(ProcessId, VirtualTime); 2],
}

/// A time in microseconds, the unit of the format, with three decimal places.
struct Micros(u64);

impl fmt::Display for Micros {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = self.0 / 1_000;
        let rest = self.0 % 1_000;
        if rest == 0 { write!(f, "{whole}") } else { write!(f, "{whole}.{rest:03}") }
    }
}

/// Returns an event that describes the process or a track.
fn metadata(name: &str, track: u32, facts: &Value) -> Value {
    json!({ "name": name, "ph": "M", "pid": 0, "tid": track, "ts": 0, "args": facts })
}

impl<W: Write> ChromeWriter<W> {
    /// Begins the document for the records within the window.
    ///
    /// # Errors
    ///
    /// If writing fails.
    pub fn new(nodes: u16, window: Option<RangeInclusive<u64>>, out: W) -> io::Result<Self> {
        let mut writer = Self {
            nodes,
            window: window.unwrap_or(0..=u64::MAX),
            words: Words::new(nodes, false, false),
            cluster: Cluster::new(nodes),
            open: Vec::new(),
            messages: (0..nodes).map(|_| None).collect(),
            flows: BTreeMap::new(),
            stalls: stalls::OpenStalls::default(),
            last: VirtualTime::ZERO,
            out,
        };

        let name = metadata("process_name", 0, &json!({ "name": "cluster" }));
        write!(writer.out, "{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{name}")?;
        for node in 0..nodes {
            let roles = u32::from(node);
            for (track, name, position) in [
                (roles, format!("node {node}"), 2 * roles),
                (writer.track(node), format!("messages of node {node}"), 2 * roles + 1),
            ] {
                let name = metadata("thread_name", track, &json!({ "name": name }));
                let position = metadata("thread_sort_index", track, &json!({ "sort_index": position }));
                write!(writer.out, ",\n{name},\n{position}")?;
            }
        }

        Ok(writer)
    }

    /// Returns the track with the messages of a node.
    fn track(&self, node: u16) -> u32 {
        u32::from(self.nodes) + u32::from(node)
    }

    /// Adds the next record.
    ///
    /// # Errors
    ///
    /// If writing fails.
    pub fn take(&mut self, stamp: Stamp, record: &Record) -> io::Result<()> {
        if stamp.number > *self.window.end() {
            return Ok(());
        }
        if stamp.number >= *self.window.start() && self.open.is_empty() {
            self.open = self.cluster.marks().map(|mark| (mark, stamp.at)).collect();
        }
        self.cluster.apply(record);
        if stamp.number < *self.window.start() {
            return Ok(());
        }
        self.last = stamp.at;
        self.marks(record, stamp.at)?;
        self.stalls.take(stamp, record).iter().try_for_each(|stall| self.stall(stall))?;
        self.draw(stamp, record)
    }

    /// Ends the document.
    ///
    /// # Errors
    ///
    /// If writing fails.
    pub fn finish(mut self) -> io::Result<()> {
        core::mem::take(&mut self.stalls.0).iter().try_for_each(|stall| self.stall(stall))?;
        for node in 0..self.nodes {
            self.end_messages(node, None)?;
            if !self.open.is_empty() {
                self.close(ProcessId(node), Mark::default(), self.last)?;
            }
        }
        writeln!(self.out, "\n]}}")?;
        self.out.flush()
    }

    /// Writes an event. `more` follows its common fields.
    fn event(
        &mut self,
        phase: char,
        track: u32,
        at: VirtualTime,
        name: &str,
        more: fmt::Arguments<'_>,
    ) -> io::Result<()> {
        let name = Value::from(name);
        let at = Micros(at.nanos());
        write!(
            self.out,
            ",\n{{\"name\":{name},\"ph\":\"{phase}\",\"pid\":0,\"tid\":{track},\"ts\":{at},{more}}}"
        )
    }

    /// Ends the slice of every node whose role a record changes: only a fault can affect several.
    fn marks(&mut self, record: &Record, at: VirtualTime) -> io::Result<()> {
        let about = match (record, record.process()) {
            (Record::Injected { .. }, _) => 0..self.nodes,
            (_, Some(process)) if process.0 < self.nodes => process.0..process.0 + 1,
            _ => 0..0,
        };
        for node in about.map(ProcessId) {
            let mark = self.cluster.mark(node);
            if mark != self.open[node.index()].0 {
                self.close(node, mark, at)?;
            }
        }
        Ok(())
    }

    fn draw(&mut self, stamp: Stamp, record: &Record) -> io::Result<()> {
        let at = stamp.at;
        match record {
            Record::Sent { id, facts, .. } => {
                self.flows.insert(id.original(), (at, 1));
                let name = format!("→ {} {}", self.words.name(id.to), self.words.facts(facts));
                self.message(id.from, stamp, name, None)
            }
            Record::Delivered { id, facts } => {
                let arrow = match self.arrives(id) {
                    Some(sent) if id.from.0 < self.nodes => {
                        Some(Arrow { id: stamp.number, ends: [(id.from, sent), (id.to, at)] })
                    }
                    _ => None,
                };
                let name = format!("← {} {}", self.words.name(id.from), self.words.facts(facts));
                self.message(id.to, stamp, name, arrow)
            }
            Record::Dropped { id, .. } => {
                self.arrives(id);
                Ok(())
            }
            Record::Duplicated { id } => {
                if let Some((_, copies)) = self.flows.get_mut(&id.original()) {
                    *copies += 1;
                }
                Ok(())
            }

            Record::Noted { process, note: Note::Commit { index } } if process.0 < self.nodes => {
                let name = format!("commit index of node {process}");
                self.event('C', 0, at, &name, format_args!("\"args\":{{\"index\":{index}}}"))
            }
            Record::Marked { text } | Record::Captioned { text, .. } => self.event(
                'i',
                0,
                at,
                text,
                format_args!("\"s\":\"p\",\"args\":{{\"record\":{}}}", stamp.number),
            ),
            _ => match ProgramNote::of(record) {
                Some((node, ProgramNote::Printed(line))) => {
                    let more = format!("\"s\":\"t\",\"args\":{{\"record\":{}}}", stamp.number);
                    self.event('i', node.0.into(), at, line, format_args!("{more}"))
                }
                _ => Ok(()),
            },
        }
    }

    /// Writes a stall that has ended, or that lasts until the last record.
    fn stall(&mut self, stall: &Stalled) -> io::Result<()> {
        let name = stall.sentence();
        let track = stall.node.0.into();
        let common = format!("\"cat\":\"stall\",\"id\":{}", stall.begin.number);
        let frames = json!({ "frames": stall.stall.site.frames });
        self.event('b', track, stall.begin.at, &name, format_args!("{common},\"args\":{frames}"))?;
        self.event('e', track, stall.end.map_or(self.last, |end| end.at), &name, format_args!("{common}"))
    }

    /// Counts the arrival or loss of a message. Returns when it was sent, if that is in the window.
    fn arrives(&mut self, id: &MessageId) -> Option<VirtualTime> {
        let (sent, copies) = self.flows.get_mut(&id.original())?;
        let sent = *sent;
        *copies -= 1;
        if *copies == 0 {
            self.flows.remove(&id.original());
        }
        Some(sent)
    }

    /// Adds a message to the slice of its instant.
    fn message(
        &mut self,
        process: ProcessId,
        stamp: Stamp,
        name: String,
        arrow: Option<Arrow>,
    ) -> io::Result<()> {
        if process.0 >= self.nodes {
            return Ok(());
        }

        if self.messages[process.index()].as_ref().is_some_and(|slice| slice.at != stamp.at) {
            self.end_messages(process.0, Some(stamp.at))?;
        }
        let slice = self.messages[process.index()].get_or_insert_with(|| Slice {
            at: stamp.at,
            names: Vec::new(),
            records: Vec::new(),
            arrows: Vec::new(),
        });
        slice.names.push(name);
        slice.records.push(stamp.number);
        slice.arrows.extend(arrow);
        Ok(())
    }

    /// Writes the slice with the last messages of a node, and then its arrows. The slice ends before the next
    /// one begins.
    fn end_messages(&mut self, node: u16, next: Option<VirtualTime>) -> io::Result<()> {
        let Some(Slice { at, names, records, arrows }) = self.messages[usize::from(node)].take() else {
            return Ok(());
        };
        let length = next.map_or(SLICE_MAX, |next| next.since(at).nanos().min(SLICE_MAX));
        let length = Micros(length);
        let records = Value::from(records);
        let track = self.track(node);
        self.event(
            'X',
            track,
            at,
            &names.join("; "),
            format_args!("\"dur\":{length},\"args\":{{\"records\":{records}}}"),
        )?;
        arrows.into_iter().try_for_each(|arrow| self.arrow(arrow))
    }

    /// Writes an arrow, or lets it wait for the slice of its sender: viewers read events of the same time in
    /// order.
    fn arrow(&mut self, arrow: Arrow) -> io::Result<()> {
        let Arrow { id, ends: [(from, sent), (to, delivered)] } = arrow;
        if let Some(slice) = self.messages[from.index()].as_mut().filter(|slice| slice.at == sent) {
            slice.arrows.push(arrow);
            return Ok(());
        }
        let common = format!("\"cat\":\"message\",\"id\":{id}");
        self.event('s', self.track(from.0), sent, "message", format_args!("{common}"))?;
        self.event('f', self.track(to.0), delivered, "message", format_args!("{common},\"bp\":\"e\""))
    }

    /// Starts the slice of a node's new role.
    fn close(&mut self, node: ProcessId, next: Mark, at: VirtualTime) -> io::Result<()> {
        let (was, since) = core::mem::replace(&mut self.open[node.index()], (next, at));
        if was.standing == Standing::Absent {
            return Ok(());
        }

        let cut = match was.reach {
            Reach::Everybody => "",
            Reach::Side(_) => ", in a partition",
            Reach::Partly => ", some links cut",
            Reach::Isolated => ", cut off",
        };
        let length = Micros(at.since(since).nanos());
        let Some(term) = was.term else {
            let name = format!("{}{cut}", was.standing.name());
            return self.event('X', u32::from(node.0), since, &name, format_args!("\"dur\":{length}"));
        };

        let name = format!("{} in term {term}{cut}", was.standing.name());
        self.event(
            'X',
            u32::from(node.0),
            since,
            &name,
            format_args!("\"dur\":{length},\"args\":{{\"term\":{term}}}"),
        )
    }
}

#[cfg(test)]
mod tests;
