//! Writes our own runs as event files, and checks that `check-events` finds the same violations as the
//! simulator.

use crate::support::{can_run, example_scenarios};
use seaworthy_checker::external::judge;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::events::{Covered, Event, Events, FoundOnDisk, Header, What};
use seaworthy_record::raft::EventKind;
use seaworthy_record::readers::events::EventReader;
use seaworthy_record::record::{Hash64, Note, Record, SnapshotFacts};
use seaworthy_record::violation::Property;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
use sim_core::{MessageId, ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};

/// Returns a text for a command or state in an event: equal texts for equal hashes.
fn text(hash: Hash64) -> Box<str> {
    if hash == Hash64::NOOP { "".into() } else { hash.to_string().into() }
}

fn covered(facts: &SnapshotFacts) -> Covered {
    Covered {
        index: facts.index,
        term: facts.term,
        state: Some(text(facts.state)),
        members: Some(Box::new(facts.members.clone())),
    }
}

/// Converts a note to an event, or returns `None` if event files have no such event.
fn event(note: &Note) -> Option<What> {
    Some(match note {
        Note::Role { role, term } => What::Role { role: *role, term: *term },
        Note::Term { term } => What::Term { term: *term },
        Note::Vote { term, candidate } => What::Vote { term: *term, candidate: *candidate },
        Note::Append { index, term, command } => {
            What::Append { index: *index, term: *term, command: text(*command) }
        }
        Note::Truncate { from } => What::Truncate { from: *from },
        Note::Commit { index } => What::Commit { index: *index },
        Note::Apply { index, term, command, state, effect } => What::Apply {
            index: *index,
            term: *term,
            command: text(*command),
            state: Some(text(*state)),
            effect: *effect,
        },
        Note::Members { index, members } => What::Config { index: *index, members: members.clone() },
        Note::Snapshot(facts) => What::Snapshot(covered(facts)),
        Note::Installed(facts) => What::Install(covered(facts)),
        Note::Compacted { base } => What::Compact { index: *base },
        Note::ReadAsked { read, kind } => What::ReadAsked { read: *read, kind: *kind },
        Note::ReadReady { read, index } => What::ReadReady { read: *read, index: *index },
        Note::ReadRefused { read } => What::ReadRefused { read: *read },
        _ => return None,
    })
}

/// The number of kinds of messages in event files.
const KINDS: u8 = 9;

/// Returns the events of a run, or `None` if a disk has initial contents or lost something, which a file
/// without `persist` cannot say.
pub(crate) fn events_of(scenario: &Scenario, records: &[(Stamp, Record)]) -> Option<Events> {
    let nodes = (0..scenario.nodes).map(|node| node.to_string().into()).collect();
    let kinds = EventKind::ALL.iter().copied();
    let tells: BTreeSet<EventKind> = kinds.filter(|kind| *kind != EventKind::Persist).collect();
    let mut header = Header::new(nodes, tells).expect("there are nodes");
    // The simulator holds the built-in node to all rules.
    header.strict = true;

    let mut numbers: BTreeMap<MessageId, u64> = BTreeMap::new();
    let is_node = |process: ProcessId| process.0 < scenario.nodes;
    let mut list = Vec::new();
    // By node: its term, its vote and the last index of its log.
    let mut state: BTreeMap<ProcessId, (u64, Option<ProcessId>, u64)> = BTreeMap::new();
    for (stamp, record) in records {
        if let Record::Noted { process, note } = record {
            let (term, vote, last) = state.entry(*process).or_default();
            match note {
                Note::Term { term: new } => {
                    *term = *new;
                    *vote = None;
                }
                Note::Vote { term: new, candidate } => {
                    *term = *new;
                    *vote = Some(*candidate);
                }
                Note::Role { term: new, .. } if new > term => {
                    *term = *new;
                    *vote = None;
                }
                Note::Append { index, .. } => *last = *index,
                Note::Truncate { from } => *last = from - 1,
                Note::Installed(facts) => *last = facts.index.max(*last),
                _ => {}
            }
        }

        let (node, what) = match record {
            Record::Crashed { process, writes_lost: 0, synced_lost: 0, .. } => (*process, What::Crash),
            Record::Crashed { .. } | Record::Panicked { .. } | Record::WriteFailed { .. } => return None,
            Record::Noted { note: Note::StorageCorrupt { .. } | Note::StorageFailed { .. }, .. } => {
                return None;
            }
            Record::Noted { process, note: Note::Recovered { term, vote, last_index, snapshot, .. } } => {
                // Damaged and slow disks lose something too.
                if state.get(process).copied().unwrap_or_default() != (*term, *vote, *last_index) {
                    return None;
                }
                let found = FoundOnDisk {
                    hard: Some((*term, *vote)),
                    last_index: Some(*last_index),
                    // A boot event has no configuration.
                    snapshot: snapshot.as_deref().map(|facts| Covered { members: None, ..covered(facts) }),
                    ..FoundOnDisk::default()
                };
                (*process, What::Boot(found))
            }
            Record::Noted { process, note } => match event(note) {
                Some(what) => (*process, what),
                None => continue,
            },
            Record::Sent { id, facts, .. } if id.kind < KINDS && is_node(id.to) => {
                let number = stamp.number;
                numbers.insert(*id, number);
                (id.from, What::Send { to: id.to, id: Some(number), facts: *facts })
            }
            Record::Delivered { id, facts } if id.kind < KINDS && is_node(id.to) => {
                let number = numbers.get(&id.original()).copied();
                (id.to, What::Receive { from: id.from, id: number, facts: *facts })
            }
            _ => continue,
        };

        if is_node(node) {
            list.push((stamp.number, Event { at: stamp.at, node, line: None, what }));
        }
    }

    Some(Events { header, list })
}

/// The longest run that is written and read back.
const RECORDS_MAX: usize = 20_000;

#[test]
#[ignore = "slow"]
fn judge_finds_the_same_violations_as_the_simulator() {
    let mut passed = 0;
    let mut failed = 0;
    for (path, scenario) in example_scenarios() {
        if !can_run(&scenario) {
            continue;
        }
        let mut records = Vec::new();
        let outcome =
            Run::unchecked(&scenario).seed(1).observer(&mut records).run().expect("the build has the bug");
        // A few long runs would take most of the time.
        if records.len() > test_host::bulk(2_000, RECORDS_MAX) {
            continue;
        }
        // Faults outside the fault model waive properties, but event files have no faults.
        if !outcome.waived().is_empty() {
            continue;
        }
        let Some(events) = events_of(&scenario, &records) else {
            continue;
        };

        // Write the file and read it again.
        let mut file = events.header.to_json().to_string();
        for (_, event) in &events.list {
            file += "\n";
            file += &event.to_json(&events.header).to_string();
        }
        let reader = EventReader::new(file.as_bytes()).expect("the header is valid");
        let header = reader.header().clone();
        let list = reader.map(|event| event.unwrap_or_else(|error| panic!("{}: {error}", path.display())));
        let read = Events { header, list: list.collect() };
        let plain =
            |events: &Events| -> Vec<Event> { events.list.iter().map(|(_, event)| event.clone()).collect() };
        assert_eq!(plain(&read), plain(&events), "{}", path.display());

        let judged = judge(&read, ()).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let found: Vec<Property> = judged.violations.iter().map(|violation| violation.property).collect();
        // An event file does not say what was durable.
        let can_be_seen = |property: &Property| {
            Judge::SAFETY.contains(property)
                && !matches!(
                    property,
                    Property::Durability
                        | Property::DurableVote
                        | Property::CommitLegality
                        | Property::MessageSanity
                )
        };
        let first = outcome.violations.iter().map(|violation| violation.property).find(can_be_seen);
        match first {
            None if found.is_empty() => passed += 1,
            // In a failing run, `check-events` may find other violations.
            None => assert!(!outcome.violations.is_empty(), "{}: {:?}", path.display(), judged.violations),
            Some(first) => {
                failed += 1;
                assert!(found.contains(&first), "{}: {first} is not in {found:?}", path.display());
            }
        }
    }

    assert!(passed > 50, "{passed} runs pass");
    assert!(!cfg!(feature = "mutations") || failed > 10, "{failed} runs fail");
}
