//! Generates the reference of a client's operations from their table, and compares the libraries with it.

use crate::support::{assert_current, root};
use seaworthy_kv::ServerWork;
use seaworthy_node::ClientOperation;
use seaworthy_node::operations::{Group, Returns, Row};

const INTRODUCTION: &str = "# Client operations

Seaworthy tests a [server](servers.md) through a client that you write. Seaworthy chooses an operation
and a node, and your client sends that request to the node. This page lists all operations. It is generated
from [their table](../crates/node/src/operations/table.rs).

A client needs at least one of these pairs, and can have only one of keys, a log and a queue:

- `Put` and `Get`, for a key-value store.
- `Append` and `Read`, or `Publish` and `Read`, for a log.
- `Enqueue` and `Dequeue`, for a queue.
- `Execute` and `Ping`, for a server with commands of its own.

The other operations are optional. Each one that you add lets the search check more, or inject more faults.

Each operation has two names. Reports and [the Go library](../go/client/client.go) write `WatchFrom`, while
[the Python library](../templates/server/seaworthy_client.py),
[the Rust library](../crates/client/src/client.rs) and [the JSON protocol](clients.md#the-client-protocol)
write `watch_from`. The clients of etcd [in Python](../examples/native/etcd/etcd_client.py) and
[in Go](../examples/etcd-server/client.go) show all operations on keys.

The tables below show the fields of the JSON protocol. A library passes the fields of a task to your function
as arguments in the same order, and makes the result from what your function returns.

- An error means that the outcome is unknown. `NoEffect` means that the operation has certainly had no effect.
  Go calls it `ErrNoEffect`, and the protocol `no_effect`.
- `null` and the empty string both stand for no value.
- The `revision` of a result is the revision of the whole store that the operation has made or read. The
  search takes the positions for `RangeAt` and `WatchFrom` from these revisions and from the events of
  watches.
- If the client declares `Deduplicates`, each write to keys or to a log also has an `id`, except `Lease`.
  So does `Enqueue`.
";

/// The heading of each group, and what all its operations share.
const GROUPS: [(Group, &str, &str); 6] = [
    (Group::Keys, "Keys", "A client with any of these operations needs `Put` and `Get`."),
    (Group::Log, "Logs", "The client of a log needs `Read`, and either `Append` or `Publish`."),
    (
        Group::Queue,
        "Queues",
        "See [an example](clients.md#queues) and [what is checked](server-checks.md#queues).",
    ),
    (
        Group::Watches,
        "Watches",
        "A watch follows the changes of keys or of a log. It also reports `progress` whenever the server\n\
         claims that it has sent all changes up to a position.",
    ),
    (
        Group::Model,
        "Commands of your own",
        "Commands and queries come only from a Rust test with a model. Of the three libraries, only the\n\
         one for Rust has these operations. If a client without a library cannot parse a command or a\n\
         query, it must print the reason and exit with status 101.",
    ),
    (Group::Cluster, "The cluster", "Any client can have these operations."),
];

/// The tasks that have no row, because steps and tests ask for them by name.
const NAMED_TASKS: &str = "
## Administration

| operation | in the protocol | fields of the task | job |
|---|---|---|---|
| `Administer` | `administer` | `name` | Runs an operation that changes no value, such as `compact`. |
| `Join` | `join` | `member` (a node) | Adds a node to the cluster, by asking a current member. |
| `Remove` | `remove` | `member` (a node) | Removes a node from the cluster, by asking a current member. |

You choose the names for `Administer`, and a client can have several. The results of these three operations
have no fields. `check-node` does not try them, and the search tolerates their errors, so try each one in a
scenario.

## Invariants

An invariant is a condition on the answers of all nodes, such as \"a term has at most one leader\". Its task
has the operation `invariant`, the `name` of the condition, and a list of `nodes`.

Ask all these nodes concurrently, until each has answered or failed, or the time is up. If the condition is
false for the answers, report a failed assertion with this `name`. The result is `ok` if at least one node has
answered, and `unknown` otherwise. The nodes do not answer at the same instant, so the condition must not
rely on that.
";

fn rows() -> impl Iterator<Item = &'static Row> {
    ClientOperation::ALL.into_iter().map(ClientOperation::row)
}

fn task_fields(row: &Row) -> String {
    let fields = row.fields.iter().map(|field| field.in_json());
    let fields = Vec::from_iter(fields.map(|(name, kind)| format!("`{name}` ({kind})")));
    if fields.is_empty() { "none".into() } else { fields.join(", ") }
}

fn result_fields(returns: Returns) -> String {
    const REVISION: &str = "optionally `revision`";
    match returns {
        Returns::Nothing => "none".into(),
        Returns::Events => "none; the events come before the result".into(),
        Returns::Revision => REVISION.into(),
        Returns::Value => "`value` (a string or `null`)".into(),
        Returns::ValueAndRevision => format!("`value` (a string or `null`), {REVISION}"),
        Returns::Position => "`position` (a number)".into(),
        Returns::Values => "`values` (a list with a string or `null` for each position)".into(),
        Returns::PairsAndRevision => format!("`found` (an object of keys and values), {REVISION}"),
        Returns::Text(name) => format!("`{name}` (a string)"),
        Returns::Flag(name) => format!("`{name}` (true or false)"),
        Returns::Answer => "`answer` (any JSON, including `null`)".into(),
    }
}

fn section(row: &Row) -> String {
    let mut text = format!("\n### {}\n\n", row.name);
    for line in row.meaning.lines() {
        text += line.trim_start();
        text += "\n";
    }

    if let Some(needed) = row.requires {
        text += &format!("A client with `{}` also needs `{}`.\n", row.name, needed.name());
    }
    if row.is_concurrent {
        text += "The client must be able to run other tasks at the same time.\n";
    }
    if let Some(work) = row.work {
        text += &format!("A scenario asks for this operation with `workload.server.{}`.\n", work.key);
    }
    text
}

/// To regenerate it: `SEAWORTHY_BLESS=1 cargo test --test it client_operations`.
#[test]
fn the_page_of_operations_is_current() {
    let mut page = INTRODUCTION.to_string();
    for (group, heading, shared) in GROUPS {
        let rows = || rows().filter(|row| row.group == group);
        page += &format!("\n## {heading}\n\n{shared}\n\n");
        page += "| operation | in the protocol | fields of the task | fields of a successful result |\n";
        page += "|---|---|---|---|\n";
        for row in rows() {
            let task = task_fields(row);
            let result = result_fields(row.returns);
            page += &format!("| `{}` | `{}` | {task} | {result} |\n", row.name, row.protocol_name);
        }
        page.extend(rows().map(section));
    }

    assert_eq!(page.matches("\n### ").count(), rows().count(), "a group has no heading");
    assert_current("docs/client-operations.md", &(page + NAMED_TASKS));
}

/// The tests of `seaworthy-native` and of `go/client` also run the libraries.
#[test]
fn the_libraries_know_each_operation() {
    const PYTHON: &str = "templates/server/seaworthy_client.py";
    let mut expected = Vec::new();
    for Row { name, protocol_name, group, fields, .. } in rows() {
        expected.push(("crates/client/src/client.rs", format!("(\"{protocol_name}\"")));
        if *group == Group::Model {
            continue;
        }

        expected.extend([
            (PYTHON, format!(" {protocol_name}(")),
            (PYTHON, format!(" \"{protocol_name}\",")),
            ("go/client/client.go", format!("\t{name} func(")),
            ("go/client/serve.go", format!("\"{name}\": c.{name} != nil")),
            ("go/client/serve.go", format!("case \"{name}\":")),
            ("go/client/lines.go", format!("\"{protocol_name}\": \"{name}\"")),
        ]);
        expected.extend(fields.iter().map(|field| (PYTHON, format!("\"{}\"", field.in_json().0))));
    }

    expected.retain(|(path, code)| !std::fs::read_to_string(root().join(path)).unwrap().contains(code));
    assert!(expected.is_empty(), "these files lack this code: {expected:#?}");
}

#[test]
fn the_rows_and_the_workload_have_the_same_keys() {
    let mut of_rows = Vec::from_iter(rows().filter_map(|row| Some(row.work?.key)));
    let mut of_workload = ServerWork::default().weights_mut().map(|(key, _)| key).to_vec();
    of_workload.push("watches");

    of_rows.sort_unstable();
    of_workload.sort_unstable();
    assert_eq!(of_rows, of_workload);
}
