//! What the nodes of a failed run did, as its trace and its system calls show it.

use anyhow::{Context, Result};
use serde_json::Value;

/// A run that has ended.
#[derive(Default)]
pub(super) struct Run {
    pub(super) violations: Vec<Violation>,
    /// In the order of their records.
    pub(super) events: Vec<Event>,
    /// The output of `--strace`, if the entries of its version need it.
    pub(super) strace: String,
}

pub(super) struct Violation {
    pub(super) property: String,
    pub(super) node: Option<u64>,
    /// The number of the record at which the run failed.
    pub(super) record: u64,
    pub(super) facts: Value,
}

#[derive(Debug, PartialEq)]
pub(super) struct Event {
    pub(super) record: u64,
    pub(super) node: u64,
    pub(super) action: Action,
}

#[derive(Debug, PartialEq)]
pub(super) enum Action {
    Boot,
    Print(String),
    Sync(String),
    /// An operation on this path returns a disk error.
    DiskError(String),
    /// The node starts, and its crash has lost or torn writes to these paths.
    LostWrites(Vec<String>),
    Rename {
        from: String,
        to: String,
    },
}

/// A line of `--strace`.
pub(super) struct SystemCall<'a> {
    pub(super) node: u64,
    /// The process and the thread, as in `[7:9]`.
    pub(super) thread: &'a str,
    pub(super) name: &'a str,
    /// The arguments and the result.
    pub(super) rest: &'a str,
}

impl Run {
    pub(super) fn parse(trace: &str, strace: String) -> Result<Self> {
        let end: Value = serde_json::from_str(trace.lines().last().context("the trace is empty")?)?;
        let about = end["end"]["about"].as_object().context("the trace has no end")?;
        let violations = about.get("violations").and_then(Value::as_array).into_iter().flatten();

        // Most records are about messages and timers, and take long to parse.
        let keys = [r#""booted":"#, r#""printed":"#, r#"{"file"#, r#"{"unsynced":"#];
        let is_wanted = |line: &&str| keys.into_iter().any(|key| line.contains(key));
        let mut events = Vec::new();
        for line in trace.lines().filter(is_wanted) {
            events.extend(Event::parse(&serde_json::from_str(line)?));
        }
        Ok(Self { violations: violations.map(Violation::parse).collect::<Result<_>>()?, events, strace })
    }

    /// Returns the events of a violation's node, up to the violation.
    pub(super) fn events_before(&self, violation: &Violation) -> Vec<&Event> {
        self.events_of(violation.node, violation.record)
    }

    /// Returns the events of a node, up to a record.
    pub(super) fn events_of(&self, node: Option<u64>, record: u64) -> Vec<&Event> {
        self.events.iter().filter(|event| Some(event.node) == node && event.record <= record).collect()
    }

    pub(super) fn system_calls(&self) -> impl DoubleEndedIterator<Item = SystemCall<'_>> {
        self.strace.lines().filter_map(SystemCall::parse)
    }
}

/// Returns the events of one node since its last boot.
pub(super) fn last_life<'a, 'b>(events: &'a [&'b Event]) -> &'a [&'b Event] {
    &events[events.iter().rposition(|event| event.action == Action::Boot).unwrap_or(0)..]
}

/// Returns the index of the last event that prints a text.
pub(super) fn last_print(events: &[&Event], text: &str) -> Option<usize> {
    events.iter().rposition(|event| event.prints(text))
}

/// Returns the number of events that print a text.
pub(super) fn count_prints(events: &[&Event], text: &str) -> usize {
    events.iter().filter(|event| event.prints(text)).count()
}

impl Violation {
    fn parse(violation: &Value) -> Result<Self> {
        Ok(Self {
            property: violation["property"].as_str().context("a violation has no property")?.to_string(),
            node: violation["node"].as_u64(),
            record: violation["record"].as_u64().context("a violation has no record")?,
            facts: violation["facts"].clone(),
        })
    }
}

impl Event {
    fn parse(line: &Value) -> Option<Self> {
        let record = line["n"].as_u64()?;
        if let Some(node) = line["record"]["booted"]["process"].as_u64() {
            return Some(Self { record, node, action: Action::Boot });
        }

        let noted = &line["record"]["noted"];
        let note = &noted["note"]["program"];
        let text = |value: &Value| value.as_str().map(String::from);
        let action = if let Some(printed) = text(&note["printed"]) {
            Action::Print(printed)
        } else if let Some(path) = text(&note["file_failed"]["path"]) {
            Action::DiskError(path)
        } else if let Some(unsynced) = note["unsynced"].as_array() {
            let is_lost_write =
                |it: &&Value| it["survival"] != "kept" && it["operation"]["action"]["write"].is_object();
            let writes = unsynced.iter().filter(is_lost_write);
            Action::LostWrites(writes.filter_map(|it| text(&it["operation"]["path"])).collect())
        } else if note["file"]["action"] == "sync" {
            Action::Sync(text(&note["file"]["path"])?)
        } else {
            Action::Rename {
                from: text(&note["file"]["path"])?,
                to: text(&note["file"]["action"]["rename"])?,
            }
        };
        Some(Self { record, node: noted["process"].as_u64()?, action })
    }

    pub(super) fn prints(&self, text: &str) -> bool {
        matches!(&self.action, Action::Print(line) if line.contains(text))
    }
}

impl<'a> SystemCall<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let mut words = line.splitn(4, ' ').skip(1);
        let node = words.next()?.strip_prefix("node")?.parse().ok()?;
        let thread = words.next()?;
        let (name, rest) = words.next()?.split_once('(')?;
        Some(Self { node, thread, name, rest })
    }

    /// Returns the first argument, if it is a descriptor.
    pub(super) fn descriptor(&self) -> Option<&'a str> {
        self.rest.strip_prefix("descriptor=")?.split(',').next()
    }

    pub(super) fn result(&self) -> &'a str {
        self.rest.rsplit(" = ").next().unwrap_or_default()
    }

    /// Returns the bytes of the call's first quoted argument. `--strace` shows only the first 64.
    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut text = self.rest.split_once('"').map_or("", |(_, text)| text).bytes();
        let mut next = || match text.next()? {
            b'"' => None,
            b'\\' => match text.next()? {
                b'x' => u8::from_str_radix(str::from_utf8(&[text.next()?, text.next()?]).ok()?, 16).ok(),
                b'n' => Some(b'\n'),
                b'r' => Some(b'\r'),
                b't' => Some(b'\t'),
                other => Some(other),
            },
            plain => Some(plain),
        };
        std::iter::from_fn(&mut next).collect()
    }
}

/// Reads bytes as numbers of 64 bits, with the lowest byte first.
pub(super) fn words(bytes: &[u8]) -> Vec<u64> {
    bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect()
}
