//! The frames that launch a server or a client, and those of a client's tasks. `go/client/frames.go` is the
//! other end.

use crate::frames::ToProgram;
use crate::value::Value;
use seaworthy_checker::record::{Action, Bytes, Call, StreamEntry};
use seaworthy_node::ClientOperation;
use seaworthy_server::{ClientDescription, ClientOutput, Job, Launch, Reply, Served, Task};
use sim_core::ProcessId;

/// The kinds of frame that a client sends besides system calls.
const DESCRIPTION: i64 = 0;
const RESULT: i64 = 14;
const EVENT: i64 = 15;
const ASSERTION: i64 = 16;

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

/// Writes a task: its number, operation, node and time limit, its key and two values, and a list of numbers.
pub(super) fn write_task(number: u64, task: &Task, out: &mut Vec<u8>) {
    let key = if let Job::Key(call) = &task.job { call.key_text() } else { String::new() };
    let (expected, value) = match &task.job {
        Job::Append(value) | Job::Key(Call { action: Action::Put(value), .. }) => (None, Some(value)),
        Job::Key(Call { action: Action::Cas(expected, value), .. }) => (expected.as_ref(), Some(value)),
        _ => (None, None),
    };
    let [expected, value] = [expected, value].map(|it| it.map_or(Value::Nil, |it| Value::Bytes(&it.0)));
    let numbers = match &task.job {
        Job::Read { positions, .. } => Value::list(positions.iter().copied()),
        Job::Administer { subject, .. } => Value::list(*subject),
        _ => Value::Nil,
    };

    let head = [number.into(), task.job.name().into(), task.node.into(), task.client_limit().nanos().into()];
    ToProgram::Task.write(out, head.into_iter().chain([key.as_str().into(), expected, value, numbers]));
}

/// Reads the description of a client: the fields that it has set, and its administrative operations.
pub(super) fn read_description(frame: &Value<'_>) -> Option<ClientDescription> {
    let [Value::Number(DESCRIPTION), fields, administration] = frame.items() else { return None };
    let has = |field: &str| fields.items().iter().any(|own| own.text() == field);
    Some(ClientDescription {
        operations: ClientOperation::ALL.into_iter().filter(|operation| has(operation.name())).collect(),
        administration: administration.items().iter().map(Value::text).collect(),
        invariants: Vec::new(),
        can_join: has("Join"),
        can_remove: has("Remove"),
        has_stale_reads: has("StaleReads"),
        is_dense: has("Consecutive"),
    })
}

/// Reads a frame that only a running client sends.
pub(super) fn read_output(frame: &Value<'_>) -> Option<ClientOutput> {
    Some(match frame.items() {
        [Value::Number(RESULT), number, status, values, position] => {
            let error = || values.at(&[0]).text();
            let reply = match status.number() {
                SERVED => Reply::Served(Served {
                    values: values.items().iter().map(value_in).collect(),
                    position: (*position != Value::Nil).then(|| position.number()),
                }),
                NO_EFFECT => Reply::NoEffect(error()),
                UNCONNECTED => Reply::Unconnected(error()),
                _ => Reply::Unknown(error()),
            };
            ClientOutput::Result(number.number(), reply)
        }
        [Value::Number(EVENT), number, position, key, value] => {
            let key = Bytes(key.bytes().into());
            let entry = StreamEntry { position: position.number(), key, value: value_in(value) };
            ClientOutput::Event(number.number(), entry)
        }
        [Value::Number(ASSERTION), name, details] => {
            ClientOutput::Assertion { name: name.text(), details: details.text() }
        }
        _ => return None,
    })
}

/// Reads a value of the store. An empty one stands for none.
fn value_in(value: &Value<'_>) -> Option<Bytes> {
    Some(Bytes(value.bytes().into())).filter(|bytes| !bytes.0.is_empty())
}
