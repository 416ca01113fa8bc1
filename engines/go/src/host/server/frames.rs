//! The frames that launch a server or a client, and those of a client's tasks. `go/client/frames.go` is the
//! other end.

use crate::host::frames::ToProgram;
use crate::host::value::Value;
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Bytes, StreamEntry};
use seaworthy_server::{Argument, ClientDescription, ClientOutput, Job, Launch, Reply, Served, Task};
use sim_core::ProcessId;

/// The kinds of frame that a client sends besides system calls.
const DESCRIPTION: i64 = 0;
const RESULT: i64 = 14;
const EVENT: i64 = 15;
const ASSERTION: i64 = 16;
const PROGRESS: i64 = 17;

/// The status of a result. Any other means that the outcome is unknown.
const SERVED: u64 = 0;
const NO_EFFECT: u64 = 1;
const UNCONNECTED: u64 = 3;

/// Writes the frame that starts the program with this name as process `id`, in a cluster of `nodes`.
pub(super) fn write_launch(id: ProcessId, nodes: u16, name: &str, launch: &Launch, out: &mut Vec<u8>) {
    let environment: Vec<String> =
        launch.environment.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let fields = [
        id.into(),
        u64::from(nodes).into(),
        Value::list([name].into_iter().chain(launch.arguments.iter().map(String::as_str))),
        Value::list(environment.iter().map(String::as_str)),
        Value::list(launch.files.iter().map(|(path, text)| Value::list([path.as_str(), text.as_str()]))),
    ];
    ToProgram::Launch.write(out, fields);
}

/// The arguments of a task. Every frame has all these slots, and each operation fills some of them.
#[derive(Default)]
struct Arguments<'a> {
    /// A key, a prefix or a user.
    key: Vec<u8>,
    expected: Option<&'a Bytes>,
    /// A value, or the name of a lease.
    value: Option<&'a Bytes>,
    numbers: Vec<u64>,
    /// The keys that a transaction reads, then its conditions and its writes, with a value after each key.
    lists: [Vec<Option<&'a Bytes>>; 3],
}

impl<'a> Arguments<'a> {
    fn of(job: &'a Job) -> Self {
        let mut arguments = Self::default();
        if let Some(row) = job.operation().map(ClientOperation::row) {
            for field in row.fields.iter().chain(row.frame_fields) {
                arguments.add(job.argument(*field));
            }
        } else if let Job::Administer { subject: Some(member), .. } = job {
            arguments.numbers.push(member.0.into());
        }
        arguments
    }

    fn add(&mut self, argument: Argument<'a>) {
        let [reads, conditions, writes] = &mut self.lists;
        match argument {
            Argument::Key(key) => self.key = key,
            Argument::Expected(expected) => self.expected = expected,
            Argument::Value(value) => self.value = Some(value),
            Argument::Number(number) => self.numbers.push(number),
            Argument::Numbers(numbers) => self.numbers.extend(numbers),
            Argument::Duration(span) => self.numbers.push(span.nanos()),
            Argument::Flag(flag) => self.numbers.push(flag.into()),

            Argument::Reads(keys) => reads.extend(keys.iter().map(Some)),
            Argument::Conditions(pairs) => {
                conditions.extend(pairs.iter().flat_map(|(key, value)| [Some(key), value.as_ref()]));
            }
            Argument::Writes(pairs) => {
                writes.extend(pairs.iter().flat_map(|(key, value)| [Some(key), Some(value)]));
            }
            // The Go library has no commands of a model, so a frame has no slot for one.
            Argument::Json(_) => {}
        }
    }
}

/// Writes a task: its number, operation, node and time limit, its [`Arguments`], and its identifier.
pub(super) fn write_task(number: u64, task: &Task, out: &mut Vec<u8>) {
    fn text(bytes: Option<&Bytes>) -> Value<'_> {
        Value::Bytes(bytes.map_or(&[], |bytes| &bytes.0))
    }

    let Arguments { key, expected, value, numbers, lists } = Arguments::of(&task.job);
    let head = [number.into(), task.job.name().into(), task.node.into(), task.client_limit().nanos().into()];
    let arguments = [Value::Bytes(&key), text(expected), text(value), Value::list(numbers)];
    let lists = lists.map(|list| Value::list(list.into_iter().map(text)));
    let id = task.id.as_deref().unwrap_or_default().into();
    ToProgram::Task.write(out, head.into_iter().chain(arguments).chain(lists).chain([id]));
}

/// Reads the description of a client: the fields that it has set, its administrative operations, and the
/// most bytes in a value.
pub(super) fn read_description(frame: &Value<'_>) -> Option<ClientDescription> {
    let [Value::Number(DESCRIPTION), fields, administration, value_max] = frame.items() else { return None };
    let has = |field: &str| fields.items().iter().any(|own| own.text() == field);
    Some(ClientDescription {
        operations: ClientOperation::ALL.into_iter().filter(|operation| has(operation.name())).collect(),
        administration: administration.items().iter().map(Value::text).collect(),
        invariants: Vec::new(),
        settings: Vec::new(),
        can_join: has("Join"),
        can_remove: has("Remove"),
        has_stale_reads: has("StaleReads"),
        is_consecutive: has("Consecutive"),
        redelivers: has("Redelivers"),
        is_ordered: has("Ordered"),
        is_cumulative: has("Cumulative"),
        detaches: has("Detaches"),
        deduplicates: has("Deduplicates"),
        value_max: value_max.number(),
    })
}

/// Reads a frame that only a running client sends.
pub(super) fn read_output(frame: &Value<'_>) -> Option<ClientOutput> {
    Some(match frame.items() {
        [Value::Number(RESULT), number, status, values, position, pairs] => {
            let error = || values.at(&[0]).text();
            let reply = match status.number() {
                SERVED => Reply::Served(Served {
                    values: values.items().iter().map(value_in).collect(),
                    position: (*position != Value::Nil).then(|| position.number()),
                    pairs: pairs
                        .items()
                        .chunks_exact(2)
                        .map(|it| (bytes_in(&it[0]), bytes_in(&it[1])))
                        .collect(),
                }),
                NO_EFFECT => Reply::NoEffect(error()),
                UNCONNECTED => Reply::Unconnected(error()),
                _ => Reply::Unknown(error()),
            };
            ClientOutput::Result(number.number(), reply)
        }

        [Value::Number(EVENT), number, position, key, value] => {
            let key = bytes_in(key);
            let entry = StreamEntry { position: position.number(), key, value: value_in(value) };
            ClientOutput::Event(number.number(), entry)
        }
        [Value::Number(PROGRESS), number, position] => {
            ClientOutput::Progress(number.number(), position.number())
        }
        [Value::Number(ASSERTION), name, details] => {
            ClientOutput::Assertion { name: name.text(), details: details.text() }
        }
        _ => return None,
    })
}

/// Reads a value of the store. An empty one stands for none.
fn value_in(value: &Value<'_>) -> Option<Bytes> {
    Some(bytes_in(value)).filter(|bytes| !bytes.0.is_empty())
}

fn bytes_in(value: &Value<'_>) -> Bytes {
    Bytes(value.bytes().into())
}
