//! The events in records that no scenario gives on demand.

use super::event::{Event, EventFinder};
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_checker::record::{Hash64, Note, Record, Role};
use serde_json::{Value, json};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns the records of a message from node 0 to node 1.
fn message(facts: &Value) -> Vec<Record> {
    let id = json!({ "from": 0, "to": 1, "kind": 0, "copy": 0, "ordinal": 0, "epoch": 1 });
    let sent = json!({ "sent": { "id": id, "facts": facts, "bytes": 1 } });
    let delivered = json!({ "delivered": { "id": id, "facts": facts } });
    serde_json::from_value(json!([sent, delivered])).unwrap()
}

/// Returns an `AppendEntries` whose entries begin at index 2.
fn append(term: u64, entries: u32) -> Value {
    let facts = json!({ "term": term, "prev_index": 1, "prev_term": 1, "entries": entries, "commit": 0 });
    json!({ "append_entries": facts })
}

const fn noted(node: u16, note: Note) -> Record {
    Record::Noted { process: ProcessId(node), note }
}

fn last_has(records: &[Record], event: Event) -> bool {
    let mut finder = EventFinder::new(ClusterState::new(2));
    let mut events = Vec::new();
    for (number, record) in (1..).zip(records) {
        events = finder.events(Stamp { number, at: VirtualTime::ZERO }, record);
    }
    events.contains(&event)
}

#[test]
fn a_truncation_is_needless_unless_one_of_the_waiting_messages_conflicts() {
    let request = json!({ "client_request": { "number": 1, "read": false } });
    let accepted = json!({ "append_entries_accepted": { "term": 1, "match_index": 2 } });
    let chunk =
        json!({ "install_snapshot": { "term": 2, "index": 9, "offset": 0, "bytes": 1, "done": true } });

    for (own_term, messages, is_needless) in [
        (1, [append(2, 0), request], true),
        (1, [append(2, 0), accepted], true),
        (1, [append(2, 0), append(1, 5)], true),
        (2, [append(2, 0), append(2, 1)], true),
        (1, [append(2, 0), append(2, 1)], false),
        (1, [append(2, 1), append(2, 0)], false),
        (1, [append(2, 1), append(3, 0)], false),
        (1, [append(2, 0), chunk.clone()], false),
        (1, [chunk, append(2, 0)], false),
    ] {
        let mut records = vec![noted(1, Note::Term { term: 2 })];
        for (node, index, term) in [(0, 1, 1), (1, 1, 1), (0, 2, 2), (1, 2, own_term)] {
            records.push(noted(node, Note::Append { index, term, command: Hash64(index) }));
        }
        records.extend(messages.iter().flat_map(message));
        records.push(noted(1, Note::Truncate { from: 2 }));

        assert_eq!(last_has(&records, Event::NeedlessTruncation), is_needless, "{messages:?}");
    }
}

#[test]
fn an_acknowledgement_is_old_if_a_leader_gets_it_and_either_node_has_a_later_term() {
    let role = |role, term| noted(1, Note::Role { role, term });
    let advance = || noted(0, Note::Term { term: 2 });
    let restart = Record::Booted { process: ProcessId(0), life: 2 };
    let accepted = json!({ "append_entries_accepted": { "term": 1, "match_index": 2 } });

    for (between, is_old) in [
        (vec![], false),
        (vec![advance()], true),
        (vec![advance(), restart], false),
        (vec![advance(), role(Role::Follower, 2)], false),
        (vec![role(Role::Follower, 2), role(Role::Leader, 3)], true),
    ] {
        let records = [vec![role(Role::Leader, 1)], between, message(&accepted)].concat();
        assert_eq!(last_has(&records, Event::OldAcknowledgement), is_old, "{records:?}");
    }
}

#[test]
fn frames_that_fit_any_exit_are_not_proposed() {
    let stack = json!({ "stack": { "os": 0, "runtime": 0, "save": 0, "syscall": 0 } });
    let demands = super::Demands::proposed(&serde_json::from_value(stack).unwrap(), None);
    assert_eq!(demands.names, [(super::EvidenceKind::Stack, "save".to_string())]);
}
