//! Trace events for Chrome and Perfetto: a track per node with its roles as slices, a track for its messages, commit indexes as
//! counters, and steps of the scenario as instants across all tracks.
//!
//! The format is described in "Trace Event Format" (Chromium). An arrow between messages attaches to the slice that encloses its
//! time on the same track. So the messages of a node have a track of their own, and all that it sends and receives at one instant
//! is one slice there. Each delivery from one node to another is an arrow with its own two ends. Clients have no track.

use crate::cluster::{Cluster, Mark, Reach, Standing};
use crate::describe::Words;
use crate::records::Records;
use core::fmt;
use core::ops::RangeInclusive;
use seaworthy_checker::record::{Note, Record};
use serde_json::{Value, json};
use sim_core::{MessageId, ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;
use std::io::{self, Write};

/// Returns the records within the window as a JSON document of trace events. Roles and terms are those of the whole run.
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
        let (whole, rest) = (self.0 / 1_000, self.0 % 1_000);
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
        self.draw(stamp, record)
    }

    /// Ends the document.
    ///
    /// # Errors
    ///
    /// If writing fails.
    pub fn finish(mut self) -> io::Result<()> {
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
        let (name, at) = (Value::from(name), Micros(at.nanos()));
        write!(
            self.out,
            ",\n{{\"name\":{name},\"ph\":\"{phase}\",\"pid\":0,\"tid\":{track},\"ts\":{at},{more}}}"
        )
    }

    /// Ends the slice of every node whose role a record changes: a fault may affect all nodes, other records one.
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
                let sent = self.arrives(id).filter(|_| id.from.0 < self.nodes);
                let arrow = sent.map(|sent| Arrow { id: stamp.number, ends: [(id.from, sent), (id.to, at)] });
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
            Record::Marked { text } => self.event(
                'i',
                0,
                at,
                text,
                format_args!("\"s\":\"p\",\"args\":{{\"record\":{}}}", stamp.number),
            ),
            _ => Ok(()),
        }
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

    /// Writes the slice with the last messages of a node, and then its arrows. The slice ends before the next one begins.
    fn end_messages(&mut self, node: u16, next: Option<VirtualTime>) -> io::Result<()> {
        let Some(Slice { at, names, records, arrows }) = self.messages[usize::from(node)].take() else {
            return Ok(());
        };
        let length = next.map_or(SLICE_MAX, |next| next.since(at).nanos().min(SLICE_MAX));
        let (length, records, track) = (Micros(length), Value::from(records), self.track(node));
        self.event(
            'X',
            track,
            at,
            &names.join("; "),
            format_args!("\"dur\":{length},\"args\":{{\"records\":{records}}}"),
        )?;
        arrows.into_iter().try_for_each(|arrow| self.arrow(arrow))
    }

    /// Writes an arrow, or lets it wait for the slice of its sender: viewers read events of the same time in order.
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
        let name = format!("{} in term {}{cut}", was.standing.name(), was.term);
        let (length, term) = (Micros(at.since(since).nanos()), was.term);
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
mod tests {
    use super::*;
    use crate::tests::trace::{Trace, heartbeat};

    fn events(trace: &Trace, window: Option<&RangeInclusive<u64>>) -> Vec<Value> {
        let text = chrome(trace.nodes, &trace.lines, window);
        let document: Value = serde_json::from_str(&text).expect("it is JSON");
        document["traceEvents"].as_array().expect("a list of events").clone()
    }

    #[test]
    fn roles_are_slices_and_messages_have_two_ends() {
        let mut trace = Trace::elected();
        trace
            .note(1, Note::Commit { index: 1 })
            .at(300_000)
            .mark("crash 1")
            .crash(1, 0)
            .at(400_000)
            .mark("over");
        let events = events(&trace, None);
        let of = |phase: &'static str| events.iter().filter(move |event| event["ph"] == phase);
        let slices = |node: u64| -> Vec<(String, u64, u64)> {
            let long = of("X").filter(|event| event["tid"] == node && event["args"]["term"].is_u64());
            let number = |event: &Value, field: &str| event[field].as_u64().expect("a number");
            long.map(|event| {
                (
                    event["name"].as_str().expect("a name").to_string(),
                    number(event, "ts"),
                    number(event, "dur"),
                )
            })
            .collect()
        };
        let expected = [
            ("follower in term 0", 0, 150_000),
            ("follower in term 1", 150_000, 0),
            ("candidate in term 1", 150_000, 2_000),
            ("leader in term 1", 152_000, 148_000),
            ("down in term 1", 300_000, 100_000),
        ];
        assert_eq!(slices(1), expected.map(|(name, since, long)| (name.to_string(), since, long)));
        let ids = |phase| of(phase).map(|event| event["id"].as_u64()).collect::<Vec<_>>();
        assert_eq!(ids("s").len(), 4);
        assert!(ids("f").iter().all(|id| ids("s").contains(id)) && ids("f").len() == 4);
        assert_eq!(of("C").map(|event| &event["args"]["index"]).collect::<Vec<_>>(), [1]);
        assert_eq!(of("i").map(|event| &event["name"]).collect::<Vec<_>>(), ["crash 1", "over"]);
    }

    #[test]
    fn a_window_begins_with_what_its_nodes_are() {
        let mut trace = Trace::elected();
        let first = trace.lines.len() as u64 + 1;
        trace.at(300_000).mark("in").crash(1, 0).at(400_000).mark("out");
        let events = events(&trace, Some(&(first..=first + 1)));
        let slices: Vec<(&Value, &Value, &Value)> = events
            .iter()
            .filter(|event| event["args"]["term"].is_u64())
            .map(|event| (&event["tid"], &event["name"], &event["ts"]))
            .collect();
        let expected = [
            (1, "leader in term 1"),
            (0, "follower in term 1"),
            (1, "down in term 1"),
            (2, "follower in term 1"),
        ];
        let expected = expected.map(|(node, name)| (json!(node), json!(name), json!(300_000)));
        assert_eq!(slices, expected.iter().map(|(node, name, at)| (node, name, at)).collect::<Vec<_>>());
        let steps = events.iter().filter(|event| event["ph"] == "i").map(|event| &event["name"]);
        assert_eq!(steps.collect::<Vec<_>>(), ["in"]);
    }

    #[test]
    fn every_arrow_attaches_to_the_slice_of_its_message() {
        let mut trace = Trace::elected();
        // Two answers arrive at the same instant, and one a nanosecond later.
        let sent =
            [trace.send(1, 0, heartbeat(1)), trace.send(1, 2, heartbeat(1)), trace.send(0, 1, heartbeat(1))];
        trace.at(400_000).deliver(sent[2], heartbeat(1));
        let answer = trace.send(1, 2, heartbeat(1));
        trace.lines.push((
            Stamp { number: trace.lines.len() as u64 + 1, at: VirtualTime::from_nanos(400_000_001) },
            Record::Delivered { id: answer, facts: heartbeat(1) },
        ));
        let events = events(&trace, None);
        let nanos = |value: &Value| {
            let text = value.to_string();
            let (whole, rest) = text.split_once('.').unwrap_or((&text, ""));
            format!("{whole}{rest:0<3}").parse::<u64>().expect("a number")
        };
        let slices: Vec<&Value> = events.iter().filter(|event| event["args"]["records"].is_array()).collect();
        let ends = events.iter().filter(|event| event["ph"] == "s" || event["ph"] == "f");
        let mut arrows = 0;
        for end in ends {
            let at = nanos(&end["ts"]);
            let encloses = |slice: &&&Value| {
                let begin = nanos(&slice["ts"]);
                slice["tid"] == end["tid"] && begin <= at && at < begin + nanos(&slice["dur"])
            };
            let around: Vec<&&Value> = slices.iter().filter(encloses).collect();
            assert_eq!(around.len(), 1, "{end}");
            let position = |record: &Value| {
                usize::try_from(record.as_u64().expect("a number")).expect("a place in the list") - 1
            };
            let records = around[0]["args"]["records"].as_array().expect("a list");
            // The id of an arrow is the record that delivers the message.
            let Record::Delivered { id, .. } = &trace.lines[position(&end["id"])].1 else { panic!("{end}") };
            let is_its = |record: &Value| match &trace.lines[position(record)].1 {
                Record::Sent { id: sent, .. } => end["ph"] == "s" && *sent == id.original(),
                _ => end["ph"] == "f" && record == &end["id"],
            };
            assert!(records.iter().any(is_its), "{end} in {}", around[0]);
            arrows += 1;
        }
        assert_eq!(arrows, 8 + 4);
    }

    #[test]
    fn a_text_stays_a_text() {
        let mut trace = Trace::new(1);
        let hostile = "\"}],\"traceEvents\":[{\"ph\":\"i\"}\n</script>\u{0}";
        trace.boot_all().mark(hostile).panic(0, hostile);
        let events = events(&trace, None);
        let steps: Vec<&Value> =
            events.iter().filter(|event| event["ph"] == "i").map(|event| &event["name"]).collect();
        assert_eq!(steps, [hostile]);
    }
}
