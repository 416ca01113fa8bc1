//! Servers, clusters, jobs and replies for the tests of this crate.

use crate::layout::Roster;
use crate::server::{ConnectedServer, Launch, Server};
use crate::state::{ClusterState, NodeState, Phase, Standing};
use crate::task::{Argument, Job, Reply, Served, bytes};
use seaworthy_node::{ClientOperation, FaultTolerance, NodeRole, ServerOffer, TimeoutRange};
use seaworthy_record::record::{Action, Bytes, Call, ReadKind};
use seaworthy_scenario::Name;
use sim_core::{ProcessId, Span, VirtualTime};
use std::sync::Arc;

pub(crate) fn offer(operations: &[ClientOperation]) -> ServerOffer {
    ServerOffer { operations: operations.into(), ..ServerOffer::default() }
}

/// Returns a server with election timeouts of 1 s to 2 s, whose client declares only these operations.
pub(crate) fn server(operations: &[ClientOperation]) -> ConnectedServer {
    let timeouts = TimeoutRange { min_ns: Span::from_secs(1).nanos(), max_ns: Span::from_secs(2).nanos() };
    let server = Server {
        name: "store".into(),
        version: "1".into(),
        settings: Vec::new(),
        bugs: Vec::new(),
        idle_choices: Vec::new(),
        sizes: vec![3],
        timing: (Span::from_millis(100).nanos(), timeouts),
        start_interval: Span::ZERO,
        fault_tolerance: FaultTolerance::Undeclared,
        compares_replicas: false,
        fail_on: Vec::new(),
        events: None,
        roster: Roster::default(),
        launch: Arc::new(|_| Ok(Launch::default())),
        operator: None,
    };

    ConnectedServer {
        server,
        offer: offer(operations),
        has_stale_reads: false,
        is_consecutive: false,
        redelivers: false,
        is_cumulative: false,
        detaches: false,
        invariants: Vec::new(),
        client_settings: Vec::new(),
        setup_limit: None,
    }
}

/// Returns a cluster that serves, with a letter for each node. `p` is a member that does not vote. The voters
/// are members (`m`), joining (`j`), uncertain (`u`), removed (`r`) or spare (`s`).
pub(crate) fn cluster(letters: &str) -> ClusterState {
    let voter = NodeRole { name: "voter".into(), ..NodeRole::default() };
    let proxy = NodeRole { name: "proxy".into(), votes: false, ..NodeRole::default() };
    let role = |letter| Name::of_role(if letter == 'p' { "proxy" } else { "voter" }).unwrap();
    let roles = Vec::from_iter(letters.chars().map(role));
    let layout =
        Roster::new(vec![voter, proxy]).of_scenario(roles.len().try_into().unwrap(), &roles).unwrap();

    let standing = |letter| match letter {
        'j' => Standing::Joining,
        'u' => Standing::Uncertain,
        'r' => Standing::Removed,
        's' => Standing::Spare,
        _ => Standing::Member,
    };
    let nodes =
        letters.chars().map(|letter| NodeState { standing: standing(letter), ..NodeState::default() });
    ClusterState { layout, phase: Phase::Serving, nodes: nodes.collect(), ..ClusterState::default() }
}

/// Notes that the nodes with these digits have served a job.
pub(crate) fn note_served(cluster: &mut ClusterState, job: &Job, digits: &str) {
    for node in nodes(digits) {
        cluster.clients.served.add(job, node, VirtualTime::ZERO);
    }
}

/// Returns the node of each digit.
pub(crate) fn nodes(digits: &str) -> Vec<ProcessId> {
    digits.bytes().map(|digit| ProcessId((digit - b'0').into())).collect()
}

/// Returns a call on a key of the workload.
pub(crate) const fn call(key: u64, action: Action) -> Call {
    Call { client: 0, number: 0, key, key_name: None, action, read: ReadKind::Log }
}

pub(crate) fn put(value: &str) -> Action {
    Action::Put(bytes(value))
}

/// Returns a result with these values. An empty text stands for none.
pub(crate) fn values(texts: &[&str]) -> Served {
    let values = texts.iter().map(|text| (!text.is_empty()).then(|| bytes(text)));
    Served { values: values.collect(), ..Served::default() }
}

/// Returns a success with this value. An empty text stands for none.
pub(crate) fn found(text: &str) -> Reply {
    Reply::Served(values(&[text]))
}

pub(crate) fn refused() -> Reply {
    Reply::NoEffect("refused".into())
}

/// Returns the operation of a job, followed by the fields that its client gets.
pub(crate) fn shown(job: &Job) -> String {
    let or_none = |value: Option<&Bytes>| value.map_or_else(|| "none".into(), Bytes::to_string);
    let list = |items: Vec<String>| format!("[{}]", items.join(" "));

    let mut words = vec![job.name().to_string()];
    for field in job.operation().unwrap().row().fields {
        words.push(match job.argument(*field) {
            Argument::Key(key) => String::from_utf8(key).unwrap(),
            Argument::Expected(value) => or_none(value),
            Argument::Value(value) => value.to_string(),
            Argument::Number(number) => number.to_string(),
            Argument::Numbers(numbers) => list(numbers.iter().map(u64::to_string).collect()),
            Argument::Duration(span) => span.to_string(),
            Argument::Flag(flag) => flag.to_string(),
            Argument::Json(json) => json.into(),
            Argument::Reads(keys) => list(keys.iter().map(Bytes::to_string).collect()),
            Argument::Conditions(pairs) => {
                list(pairs.iter().map(|(key, value)| format!("{key}={}", or_none(value.as_ref()))).collect())
            }
            Argument::Writes(pairs) => {
                list(pairs.iter().map(|(key, value)| format!("{key}={value}")).collect())
            }
        });
    }
    words.join(" ").trim_end().into()
}

pub(crate) fn all_shown(jobs: &[Job]) -> String {
    Vec::from_iter(jobs.iter().map(shown)).join(", ")
}
