//! Writes events.

use super::Message;
use super::values::{Bytes, Configuration, Entry, Snapshot, TimerName};
use seaworthy_node::{
    Change, Event, LocalTime, LogIndex, Options, ReadMode, Start, Ticks, Timer, Transition,
};
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;

/// JavaScript reads integers of up to 53 bits exactly.
const SEED_MASK: u64 = (1 << 53) - 1;

#[derive(Serialize)]
struct Line<'a> {
    now: u64,
    #[serde(flatten)]
    event: Fields<'a>,
}

#[derive(Serialize)]
#[serde(tag = "event", rename_all = "snake_case")]
enum Fields<'a> {
    Start {
        id: u16,
        configuration: Configuration,
        options: Value,
        #[serde(skip_serializing_if = "BTreeMap::is_empty")]
        settings: &'a BTreeMap<String, String>,
        seed: u64,
        term: u64,
        vote: Option<u16>,
        snapshot: Option<Snapshot>,
        base_index: u64,
        base_term: u64,
        entries: Vec<Entry>,
        metadata: Option<&'a RawValue>,
    },
    Message {
        from: u16,
        message: &'a RawValue,
    },
    Timer {
        #[serde(with = "TimerName")]
        timer: Timer,
    },
    Durable {
        write: u64,
    },
    Propose {
        command: Bytes,
    },
    Campaign,
    Applied {
        index: u64,
    },
    Read {
        read: u64,
        lease: bool,
    },
    Transfer {
        to: u16,
    },
    HandOver {
        among: Vec<u16>,
    },
    Change {
        changes: Vec<Value>,
        transition: &'static str,
    },
    SnapshotTaken {
        index: u64,
        data: Bytes,
    },
    Compact {
        keep: u64,
    },
    SendSnapshot {
        to: u16,
    },
    ForgetLeader,
    Unreachable {
        node: u16,
    },
    Administer {
        operation: &'a str,
    },
    Tick,
    Reconnected {
        node: u16,
    },
}

fn line(now: LocalTime, event: Fields<'_>) -> String {
    serde_json::to_string(&Line { now: now.0, event }).expect("an event is plain data")
}

/// Returns the event `start` as a JSON object, without its slot.
pub(crate) fn start(now: LocalTime, start: &Start) -> String {
    let durable = &start.durable;
    let entry = |(index, entry): (u64, &seaworthy_node::Entry)| {
        let fields = start.entry_fields.get(&LogIndex(index));
        Entry(entry.clone(), fields.and_then(|bytes| serde_json::from_slice(bytes.as_slice()).ok()))
    };

    let fields = Fields::Start {
        id: start.id.0,
        configuration: Configuration(Arc::new(start.configuration.clone())),
        options: options(start),
        settings: &start.settings,
        seed: start.seed & SEED_MASK,
        term: durable.hard.term.0,
        vote: durable.hard.vote.map(|node| node.0),
        snapshot: durable.snapshot.as_deref().map(Snapshot::from),
        base_index: durable.base.0.0,
        base_term: durable.base.1.0,
        entries: (durable.base.0.next().0..).zip(&durable.log).map(entry).collect(),
        metadata: serde_json::from_slice(&start.metadata).ok(),
    };
    line(now, fields)
}

/// Returns an event as a JSON object, without its slot.
pub(crate) fn event(now: LocalTime, event: &Event<Message>) -> String {
    let fields = match event {
        Event::Message { from, message } => Fields::Message { from: from.0, message: &message.json },
        Event::Timer(timer) => Fields::Timer { timer: *timer },
        Event::Durable(write) => Fields::Durable { write: write.0 },
        Event::Propose(command) => Fields::Propose { command: Bytes(command.as_slice().to_vec()) },
        Event::Campaign => Fields::Campaign,
        Event::Applied(index) => Fields::Applied { index: index.0 },
        Event::Read { id, mode } => Fields::Read { read: id.0, lease: *mode == ReadMode::Lease },
        Event::Transfer { to } => Fields::Transfer { to: to.0 },
        Event::HandOver { among } => Fields::HandOver { among: among.iter().map(|node| node.0).collect() },
        Event::Change(request) => Fields::Change {
            changes: request.changes.iter().map(change).collect(),
            transition: match request.transition {
                Transition::Auto => "auto",
                Transition::Implicit => "implicit",
                Transition::Explicit => "explicit",
            },
        },
        Event::SnapshotTaken { index, data } => {
            Fields::SnapshotTaken { index: index.0, data: Bytes(data.to_vec()) }
        }
        Event::Compact { keep } => Fields::Compact { keep: *keep },
        Event::SendSnapshot { to } => Fields::SendSnapshot { to: to.0 },
        Event::ForgetLeader => Fields::ForgetLeader,
        Event::Unreachable(node) => Fields::Unreachable { node: node.0 },
        Event::Administer(operation) => Fields::Administer { operation },
        Event::Tick => Fields::Tick,
        Event::Reconnected(node) => Fields::Reconnected { node: node.0 },
        other => unreachable!("the protocol has every event, but lacks {other:?}"),
    };
    line(now, fields)
}

fn change(change: &Change) -> Value {
    let (kind, node) = match change {
        Change::AddVoter(node) => ("add_voter", node),
        Change::AddLearner(node) => ("add_learner", node),
        Change::Remove(node) => ("remove", node),
    };
    json!({ "node": node.0, "type": kind })
}

fn options(start: &Start) -> Value {
    let Ticks { tick_ns, heartbeat, election, .. } = start.ticks();
    macro_rules! object {
        ($($name:ident)+) => {{
            // A new option does not compile until it is listed. These nodes always learn what is applied.
            let Options { $($name,)+ mutation: _, reports_applied: _ } = &start.options;
            json!({
                $(stringify!($name): $name,)+
                "tick_ns": tick_ns,
                "heartbeat_ticks": heartbeat,
                "election_ticks": election,
            })
        }};
    }

    object! {
        apply_window batch_delay_ns bytes_per_append_max check_quorum clock_drift_max_ppm election_timeout_ns
        entries_per_append_max forward_proposals heartbeat_ns in_flight_bytes_max in_flight_messages_max
        lease_reads noop_on_election pre_vote priority snapshot_chunk_bytes snapshot_keep step_down_on_removal
        uncommitted_bytes_max catch_up_keep unapplied_entries_max
    }
}
