//! Writes the lines that a client reads.
//!
//! The client's input decides a run, so fields are written in a fixed order. Their order in `json!` depends
//! on a feature of `serde_json`, which any crate of a user's build can switch on.

use super::VERSION;
use seaworthy_node::ClientOperation;
use seaworthy_record::record::Bytes;
use seaworthy_server::{Argument, Identity, Job, Layout, NamedTexts, Task};
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use serde_json::Value;
use sim_core::ProcessId;
use sim_core::tcp::address_of;

const NANOS_PER_MILLI: u64 = 1_000_000;

#[derive(Serialize)]
struct Node<'a> {
    index: u16,
    id: u32,
    host: &'a str,
    ip: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    role: &'a str,
}

impl<'a> Node<'a> {
    fn new(process: ProcessId, layout: &'a Layout) -> Self {
        let ProcessId(index) = process;
        let Identity { host, role, .. } = &layout[process];
        Self { index, id: u32::from(index) + 1, host, ip: address_of(process).to_string(), role: &role.name }
    }

    fn all(processes: &[ProcessId], layout: &'a Layout) -> Vec<Self> {
        processes.iter().map(|process| Self::new(*process, layout)).collect()
    }
}

#[derive(Serialize)]
struct Greeting<'a> {
    operation: &'static str,
    protocol: u64,
    #[serde(rename = "founders")]
    initial_members: Vec<Node<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    users: &'a [&'a str],
    #[serde(skip_serializing_if = "NamedTexts::is_empty")]
    settings: &'a NamedTexts,
}

struct TaskLine<'a> {
    layout: &'a Layout,
    number: u64,
    task: &'a Task,
    outputs: Option<&'a NamedTexts>,
}

impl Serialize for TaskLine<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Task { job, node, id, .. } = self.task;
        let row = job.operation().map(ClientOperation::row);
        let operation = match (row, job) {
            (Some(row), _) => row.protocol_name,
            // This is `join` or `remove`.
            (None, Job::Administer { name, subject: Some(_) }) => name,
            (None, Job::Administer { .. }) => "administer",
            (None, _) => "invariant",
        };

        let mut line = serializer.serialize_map(None)?;
        line.serialize_entry("task", &self.number)?;
        line.serialize_entry("operation", operation)?;
        line.serialize_entry("node", &Node::new(*node, self.layout))?;
        // For many libraries, a timeout of zero means none.
        line.serialize_entry("timeout_ms", &(self.task.client_limit().nanos() / NANOS_PER_MILLI).max(1))?;
        if let Some(id) = id {
            line.serialize_entry("id", id.as_str())?;
        }

        for field in row.iter().flat_map(|row| row.fields) {
            let (name, _) = field.in_json();
            line.serialize_entry(name, &json_of(job.argument(*field)))?;
        }
        match job {
            Job::Administer { subject: Some(member), .. } => {
                line.serialize_entry("member", &Node::new(*member, self.layout))?
            }
            Job::Administer { name, .. } => line.serialize_entry("name", name.as_str())?,
            Job::Invariant { name, nodes } => {
                line.serialize_entry("name", name.as_str())?;
                line.serialize_entry("nodes", &Node::all(nodes, self.layout))?;
            }
            _ => {}
        }
        if let Some(outputs) = self.outputs {
            line.serialize_entry("outputs", outputs)?;
        }
        line.end()
    }
}

pub(super) fn write_greeting(
    layout: &Layout,
    initial_members: &[ProcessId],
    users: &[&str],
    settings: &NamedTexts,
    out: &mut Vec<u8>,
) {
    let initial_members = Node::all(initial_members, layout);
    write_line(&Greeting { operation: "hello", protocol: VERSION, initial_members, users, settings }, out);
}

pub(super) fn write_task(
    layout: &Layout,
    number: u64,
    task: &Task,
    outputs: Option<&NamedTexts>,
    out: &mut Vec<u8>,
) {
    write_line(&TaskLine { layout, number, task, outputs }, out);
}

fn json_of(argument: Argument<'_>) -> Value {
    let mut value = match argument {
        Argument::Key(key) => String::from_utf8_lossy(&key).into(),
        Argument::Expected(value) => value.map(text).into(),
        Argument::Value(value) => text(value).into(),
        Argument::Number(number) => number.into(),
        Argument::Numbers(numbers) => numbers.into(),
        // A short pause must not become none.
        Argument::Duration(span) => span.nanos().div_ceil(NANOS_PER_MILLI).into(),
        Argument::Flag(flag) => flag.into(),
        Argument::Json(json) => serde_json::from_str(json).expect("a scenario has only valid JSON"),
        Argument::Reads(keys) => keys.iter().map(text).collect(),
        Argument::Conditions(pairs) => object(pairs.iter().map(|(key, value)| (key, value.as_ref()))),
        Argument::Writes(pairs) => object(pairs.iter().map(|(key, value)| (key, Some(value)))),
    };
    value.sort_all_objects();
    value
}

fn object<'a>(pairs: impl Iterator<Item = (&'a Bytes, Option<&'a Bytes>)>) -> Value {
    // `collect` would compile a sort for each caller.
    let mut object = serde_json::Map::new();
    for (key, value) in pairs {
        object.insert(text(key), value.map(text).into());
    }
    object.into()
}

/// Converts a value. Those of workloads and scenarios are text.
fn text(value: &Bytes) -> String {
    String::from_utf8_lossy(&value.0).into_owned()
}

fn write_line(line: &impl Serialize, out: &mut Vec<u8>) {
    serde_json::to_writer(&mut *out, line).expect("a line is plain data");
    out.push(b'\n');
}
