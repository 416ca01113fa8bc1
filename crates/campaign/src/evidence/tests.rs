//! The events in records that no scenario gives on demand, and the demands that evidence meets or suggests.

use super::event::{Event, EventFinder};
use super::{Demands, EvidenceKind, without_numbers};
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{Hash64, Members, Note, ReadKind, Record, Role, SnapshotFacts};
use serde_json::{Value, json};
use sim_core::{ProcessId, Span, Stamp, VirtualTime};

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
    let demands = Demands::proposed(&serde_json::from_value(stack).unwrap(), None);
    assert_eq!(demands.names, [(EvidenceKind::Stack, "save".to_string())]);
}

fn demands(names: &[(EvidenceKind, &str)], within_ms: Option<u64>) -> Demands {
    let names = names.iter().map(|(kind, name)| (*kind, name.to_string())).collect();
    Demands { names, within: within_ms.map(Span::from_millis) }
}

#[test]
fn a_run_must_have_each_demanded_name_in_time() {
    use EvidenceKind::{After, AfterAnywhere, Printed, Stack, Step};
    let evidence = json!({
        "after": { "restart": 10, "snapshot_installed": 30 },
        "printed": { "lost the lease": 50, "lost the vote": 5 },
        "stack": { "main.save": 0 },
        "step": { "crash_at": 0 },
    });
    let evidence = serde_json::from_value(evidence).unwrap();

    for (names, within_ms, is_met) in [
        (&[][..], None, true),
        (&[(After, "restart")], Some(10), true),
        (&[(After, "restart")], Some(9), false),
        (&[(After, "restart"), (After, "snapshot_installed")], None, true),
        (&[(After, "restart"), (After, "snapshot_installed")], Some(20), false),
        (&[(After, "restart"), (After, "pause")], None, false),
        (&[(AfterAnywhere, "restart")], None, false),
        (&[(Printed, "lost")], Some(5), true),
        (&[(Printed, "lease")], Some(5), false),
        (&[(Stack, "save")], None, true),
        (&[(Stack, "ave")], None, false),
        (&[(Step, "crash")], None, false),
    ] {
        let demands = demands(names, within_ms);
        assert_eq!(demands.mismatch(&evidence).is_none(), is_met, "{demands:?}");
    }
}

#[test]
fn a_run_with_a_hanging_thread_matches_only_an_entry_that_names_it_as_blocked() {
    use EvidenceKind::{Blocked, Stall};
    let evidence =
        json!({ "blocked": { "lock": 0, "wait": 0 }, "stall": { "lock": 0 }, "stuck": { "lock": 0 } });
    let evidence = serde_json::from_value(evidence).unwrap();

    for (names, is_met) in [
        (&[][..], false),
        (&[(Blocked, "wait")], false),
        (&[(Stall, "lock")], false),
        (&[(Blocked, "lock")], true),
        (&[(Blocked, "wait"), (Blocked, "lock")], true),
    ] {
        assert_eq!(demands(names, None).mismatch(&evidence).is_none(), is_met, "{names:?}");
    }
}

#[test]
fn demands_are_trivial_if_nearly_every_run_meets_them() {
    use EvidenceKind::{After, AfterAnywhere, Printed, Step};
    for (names, within_ms, is_trivial) in [
        (&[][..], None, true),
        (&[(After, "elected"), (AfterAnywhere, "campaign")], None, true),
        (&[(After, "elected")], Some(5), false),
        (&[(After, "elected"), (After, "restart")], None, false),
        (&[(Step, "sleep"), (Step, "if"), (Step, "propose")], None, true),
        (&[(Step, "crash")], None, false),
        (&[(Printed, "elected")], None, false),
    ] {
        assert_eq!(demands(names, within_ms).are_trivial(), is_trivial, "{names:?}");
    }
}

#[test]
fn a_proposal_has_only_the_telling_evidence_that_the_minimal_reproduction_has_too() {
    let run = json!({
        "stack": { "a": 0, "b": 0, "c": 0 },
        "stuck": { "first": 0, "second": 0 },
        "stall": { "x": 0, "y": 0 },
        "after": { "elected": 0, "restart": 0, "transfer": 0 },
        "after_anywhere": { "elected": 0, "pause": 0, "restart": 0, "transfer": 0 },
        "option": { "lease_reads": 0, "pre_vote": 0, "size=s": 0, "sync=off": 0 },
        "changed_setting": { "cache=off": 0, "sync=off": 0 },
        "step": { "administer compact": 0, "administer join": 0, "crash": 0, "set_clock jump": 0 },
    });
    let minimal = json!({
        "stack": { "b": 0, "c": 0 },
        "stuck": { "second": 0 },
        "stall": { "y": 0, "z": 0 },
        "after": { "elected": 0, "restart": 0 },
        "after_anywhere": { "elected": 0, "pause": 0, "restart": 0 },
        "option": { "pre_vote": 0, "size=s": 0, "sync=off": 0 },
        "changed_setting": { "sync=off": 0 },
        "step": { "administer join": 0, "crash": 0, "set_clock jump": 0 },
    });
    let lines = |run: &Value, minimal: Option<&Value>| {
        let read = |evidence: &Value| serde_json::from_value(evidence.clone()).unwrap();
        Vec::from_iter(Demands::proposed(&read(run), minimal.map(read).as_ref()).lines())
    };

    assert_eq!(lines(&run, None), [r#"stack = ["a", "b"]"#, r#"blocked = "first""#]);
    assert_eq!(lines(&run, Some(&json!({}))), [r#"blocked = "first""#]);
    let expected = [
        r#"stack = ["b", "c"]"#,
        r#"blocked = "second""#,
        r#"stall = "y""#,
        r#"after = "restart""#,
        r#"after_anywhere = "pause""#,
        r#"option = ["pre_vote", "sync=off"]"#,
        r#"step = ["administer join", "set_clock jump"]"#,
    ];
    assert_eq!(lines(&run, Some(&minimal)), expected);

    let common = json!({ "after": { "campaign": 0, "elected": 0, "forced_campaign": 0 } });
    assert!(lines(&common, Some(&common)).is_empty());
}

#[test]
fn a_printed_line_loses_its_numbers_and_a_long_end() {
    assert_eq!(without_numbers("term 12, all 3.50"), "term #, all #.#");
    assert_eq!(without_numbers(&"é".repeat(200)), "é".repeat(160));
}

#[test]
fn each_event_needs_its_earlier_records() {
    use Event::*;
    let role = |role| noted(1, Note::Role { role, term: 2 });
    let voters = |voters: &[u16]| {
        let members =
            Members { voters: voters.iter().copied().map(ProcessId).collect(), ..Members::default() };
        noted(1, Note::Members { index: 0, members: Box::new(members) })
    };
    let entry = |node, index| noted(node, Note::Append { index, term: 2, command: Hash64(0) });
    let boot = |life| Record::Booted { process: ProcessId(1), life };
    let asked = |kind| noted(1, Note::ReadAsked { read: 1, kind });
    let ready = || noted(1, Note::ReadReady { read: 1, index: 0 });
    let installed = |index| {
        let snapshot = SnapshotFacts {
            index,
            term: 1,
            log: Hash64(0),
            state: Hash64(0),
            members: Members::default(),
            joint_entry: None,
        };
        noted(1, Note::Installed(Box::new(snapshot)))
    };
    let delivered = |facts| message(&facts).remove(1);
    let accepted = || delivered(json!({ "append_entries_accepted": { "term": 1, "match_index": 2 } }));
    let commit_of_three = || {
        let facts = json!({ "term": 2, "prev_index": 1, "prev_term": 1, "entries": 0, "commit": 3 });
        delivered(json!({ "append_entries": facts }))
    };
    let commit = |index| noted(1, Note::Commit { index });

    for (event, records, expected) in [
        (Restart, vec![boot(1)], false),
        (Restart, vec![boot(2)], true),
        (Deposed, vec![role(Role::Leader), role(Role::Follower)], true),
        (Deposed, vec![role(Role::Candidate), role(Role::Follower)], false),
        (Deposed, vec![role(Role::Leader), boot(2), role(Role::Follower)], false),
        (Campaign, vec![role(Role::PreCandidate)], true),
        (NonVoterCampaign, vec![voters(&[0]), role(Role::Candidate)], true),
        (NonVoterCampaign, vec![voters(&[0, 1]), role(Role::Candidate)], false),
        (NonVoterCampaign, vec![role(Role::Candidate)], false),
        (NonVoterAcknowledgement, vec![voters(&[1]), accepted()], true),
        (NonVoterAcknowledgement, vec![voters(&[0, 1]), accepted()], false),
        (NonVoterAcknowledgement, vec![accepted()], false),
        (ConfigChange, vec![voters(&[]), voters(&[0, 1]), voters(&[0, 1])], false),
        (ConfigChange, vec![voters(&[0, 1]), voters(&[0]), voters(&[0, 1])], true),
        (Removed, vec![voters(&[0, 1]), voters(&[0])], true),
        (Removed, vec![role(Role::Leader), voters(&[0])], true),
        (Removed, vec![voters(&[0])], false),
        (LeaderRemoved, vec![role(Role::Leader), voters(&[0])], true),
        (LeaderRemoved, vec![voters(&[0, 1]), voters(&[0])], false),
        (SoleVoter, vec![voters(&[1])], true),
        (SoleVoter, vec![voters(&[0])], false),
        (EntryWithoutLeader, vec![role(Role::Leader), entry(0, 1)], true),
        (EntryWithoutLeader, vec![role(Role::Leader), entry(1, 1)], false),
        (EntryWithoutLeader, vec![role(Role::Leader), entry(1, 1), entry(0, 1)], false),
        (CommitBeyondMessage, vec![commit_of_three(), commit(1)], false),
        (CommitBeyondMessage, vec![commit_of_three(), commit(3)], true),
        (CommitBeyondMessage, vec![commit_of_three(), entry(1, 2), commit(2)], false),
        (CommitBeyondMessage, vec![commit_of_three(), role(Role::Leader), entry(1, 2), commit(2)], true),
        (OldSnapshotInstalled, vec![installed(5), installed(5)], true),
        (OldSnapshotInstalled, vec![installed(5), installed(6)], false),
        (LeaseRead, vec![asked(ReadKind::Lease), ready()], true),
        (LeaseRead, vec![asked(ReadKind::Lease), noted(1, Note::ReadRefused { read: 1 }), ready()], false),
        (LeaseRead, vec![ready()], false),
    ] {
        assert_eq!(last_has(&records, event), expected, "{event:?} after {records:?}");
    }
}
