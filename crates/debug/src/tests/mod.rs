//! Tests of debugger sessions, on drawn scenarios and on one that nests steps.

mod commands;

use super::recording::Part;
use super::{Debugger, Direction, Goal, Recording, Renderer, Reply};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_record::record::Record;
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::{Scenario, Step};
use seaworthy_view as view;
use sim_core::record::{Capture, Packet};
use sim_core::{Due, EventKind, Observer as _, ProcessId, RandomStream, Stamp};

const RENDERER: Renderer = Renderer { width: 80, color: false, ascii: false };

/// Has nested steps, names, random sleeps and clients.
const NESTED: &str = r#"{
    "name": "nested", "nodes": 3, "workload": { "clients": 2, "operations": 6 },
    "steps": [
        { "until": { "that": "single_leader", "bind": "old" } },
        { "repeat": { "times": 3, "steps": [
            { "propose": "x{round}" }, { "sleep": ["5ms", "50ms"] },
            { "choose": [{ "steps": [{ "pause": "old" }, { "sleep": "20ms" }] }, { "steps": [{ "sleep": "3ms" }] }] },
            { "resume": "old" }
        ] } },
        { "repeat": { "times": 3, "steps": [{ "sleep": "7ms" }, { "propose": "y" }] } },
        { "if": { "that": { "role": { "of": "old", "is": "leader" } }, "then": [{ "sleep": "9ms" }, { "isolate": "old" }] } },
        { "always": { "that": { "up": 3 }, "during": "30ms" } },
        { "sleep": "400ms" }, "heal", { "await_clients": { "within": "20s" } }
    ]
}"#;

fn nested() -> Recording {
    recording(Scenario::parse("nested", NESTED).unwrap_or_else(|error| panic!("{error:?}")), 3)
}

fn recording(scenario: Scenario, seed: u64) -> Recording {
    Recording::of(scenario, seed, LIMITS).expect("no bug is named")
}

/// Returns some runs that the fuzzer would draw.
fn drawn() -> impl Iterator<Item = Recording> {
    (0..8).map(|index| {
        let seed = run_seed(40, index);
        recording(draw(seed), seed)
    })
}

fn session(scenario: &str) -> Debugger {
    let scenario = Scenario::parse("session", scenario).unwrap_or_else(|error| panic!("{error:?}"));
    let seed = scenario.seed.0;
    Debugger::new(scenario, seed, Limits::default(), RENDERER).expect("no bug is named")
}

fn crash(node: u16) -> Step {
    Step::Crash(seaworthy_scenario::Crash::of(seaworthy_scenario::Target::Node(node)))
}

#[track_caller]
fn reply_to(debugger: &mut Debugger, line: &str) -> String {
    match debugger.execute(line) {
        Reply::Told(text) => text,
        other => panic!("{line}: {other:?}"),
    }
}

/// Returns a part of a run, as if the rest did not fit into memory.
fn part(of: &Recording, part: Part, most: u64) -> Recording {
    let most = usize::try_from(most).expect("it is small");
    Recording::part_of(of.scenario.clone(), of.seed, of.limits, part, most).expect("no bug is named")
}

#[test]
fn a_part_of_a_run_shows_what_the_whole_run_shows() {
    let whole = nested();
    let all = whole.outcome.records;
    let parts = [
        (Part::Last, all / 3, all - all / 3 + 1..=all),
        (Part::Since(all / 2), all, all / 2..=all),
        (Part::Around(all / 2), all / 4, all / 2 - all / 8..=all / 2 - all / 8 + all / 4 - 1),
    ];

    for (which, most, range) in parts {
        let part = part(&whole, which, most);
        assert_eq!(part.range(), range, "{which:?}");
        // The first and the last event may be incomplete.
        assert!(part.count() > 20);
        for event in 1..part.last() {
            let same = whole.event_of(part.head(event).number);
            assert_eq!(part.records(event), whole.records(same));
            assert_eq!(part.seen(event), whole.seen(same));
            assert_eq!(part.describe(event), whole.describe(same));
            assert_eq!(part.under(event).0.place, whole.under(same).0.place);
            if event % 16 == 0 {
                let state =
                    |recording: &Recording, event| view::state_of(&recording.picture(event).mirror, None);
                assert_eq!(state(&part, event), state(&whole, same));
            }
        }

        // At the end, the liveness check allows no more steps.
        if which != Part::Last {
            let branch = part.with(part.count() / 4, &[crash(1)]).expect("a node can crash");
            assert_eq!(branch.tape.range().start(), part.range().start());
            assert!(part.parting(&branch.tape).is_some());
        }
    }
}

#[test]
fn goto_reaches_records_that_are_not_in_memory() {
    let mut debugger = session(NESTED);
    let last = debugger.place().0.outcome.records;
    let wanted = reply_to(&mut debugger, "goto 40");
    let [at, state] = ["goto 200ms", "state"].map(|line| reply_to(&mut debugger, line));
    for (place, expected) in [("goto 40", &wanted), ("goto 200ms", &at)] {
        debugger.runs[0].recording = part(&debugger.runs[0].recording, Part::Since(last / 2), last);
        assert!(reply_to(&mut debugger, "goto end").starts_with('#'));
        reply_to(&mut debugger, &format!("goto {}", last / 2));
        assert!(reply_to(&mut debugger, "back 9").contains("`goto "), "earlier records are not in memory");
        assert!(reply_to(&mut debugger, "prev violation").contains("earlier records are not kept"));
        assert_eq!(&reply_to(&mut debugger, place), expected);
    }
    assert_eq!(reply_to(&mut debugger, "state"), state);
}

#[test]
fn a_search_for_a_text_says_when_it_passes_messages_whose_bytes_are_gone() {
    let mut debugger =
        Debugger::new(Scenario::parse("nested", NESTED).unwrap(), 3, LIMITS, RENDERER).unwrap();
    let warns = |debugger: &mut Debugger, line: &str| reply_to(debugger, line).contains("were not searched");
    assert!(!warns(&mut debugger, r#"next "ship""#));

    let recording = &mut debugger.runs[0].recording;
    let middle = recording.head(recording.count() / 2);
    let packet =
        Packet { from: ProcessId(0), to: ProcessId(1), ports: None, tcp: None, bytes: vec![0; 2_048] };
    for _ in 0..32_768 {
        recording.kept.payloads.capture(middle, Capture::Packet(&packet));
    }

    assert!(warns(&mut debugger, r#"next "ship""#));
    reply_to(&mut debugger, "goto end");
    assert!(!warns(&mut debugger, r#"next "ship""#));
    assert!(warns(&mut debugger, r#"prev "ship""#));
}

#[test]
fn recording_does_not_change_a_run() {
    for recording in drawn().chain([nested()]) {
        let mut lines = Vec::new();
        let run = Run::new(&recording.scenario).seed(recording.seed).limits(recording.limits);
        let outcome = run.observer(&mut lines).run().expect("it ran before");
        assert_eq!(outcome, recording.outcome);
        assert_eq!(lines.len(), recording.lines().len());
        let mut begin = 0;
        for event in 0..recording.count() {
            assert!(recording.end(event) > begin || recording.lines().is_empty(), "every event has a record");
            begin = recording.end(event);
        }
        assert_eq!(begin, lines.len(), "every record belongs to an event");
    }
}

#[test]
#[ignore = "slow"]
fn the_state_of_nodes_is_the_one_that_the_state_view_shows() {
    let mut stream = RandomStream::new(1, "moments", 0);
    for recording in drawn().chain([nested()]) {
        let disks: Vec<_> = seaworthy_runner::build::disks::beginnings(&recording.scenario).collect();
        for _ in 0..12 {
            let event = usize::try_from(stream.below(recording.count() as u64)).unwrap();
            let last = recording.end(event) as u64;
            let after: Option<Stamp> =
                recording.lines()[..recording.end(event)].last().map(|(stamp, _)| *stamp);
            let expected = view::state(recording.scenario.nodes, recording.lines(), &disks, last);
            assert_eq!(view::state_of(&recording.picture(event).mirror, after), expected);
        }
    }
}

#[test]
fn the_first_pending_event_happens_next() {
    for mut worlds_of in [nested()]
        .into_iter()
        .chain(drawn().take(3))
        .map(|recording| (super::Snapshots::default(), recording))
    {
        let snapshots = &mut worlds_of.0;
        let recording = &worlds_of.1;
        let mut met = 0;

        // Step forwards, then backwards.
        let events: Vec<usize> =
            (0..recording.last().min(150)).chain((0..recording.last().min(60)).rev()).collect();
        for event in events {
            let world = snapshots.at(recording, event);
            assert_eq!(world.records(), recording.seen(event));

            let next = world.pending_events().into_iter().next().expect("a cluster has timers");
            let Due::At(due) = next.when else { continue };
            let (stamp, record) = &recording.records(event + 1)[0];
            let is_it = match (&next.what, record) {
                // It waits there without a record.
                (EventKind::Message { id, .. }, _) if world.is_paused(id.to) => continue,
                (
                    EventKind::Message { id, .. },
                    Record::Delivered { id: heard, .. } | Record::Dropped { id: heard, .. },
                ) => id == heard,
                (EventKind::Timer { process, timer }, Record::TimerFired { process: of, timer: which }) => {
                    (process, timer) == (of, which)
                }
                (EventKind::Sync { process, write }, Record::WriteDurable { process: of, write: which }) => {
                    (process, write) == (of, which)
                }
                // A step came first, or the record shows only the effect.
                _ => continue,
            };
            assert!(is_it && stamp.at == due, "event {event}: {next:?}, and then {record:?} at {}", stamp.at);
            met += 1;
        }
        assert!(met > 40, "{met}");
    }
}

/// A change at any moment leaves everything before it as it was. A change that does nothing leaves everything
/// after it too.
#[test]
#[ignore = "slow"]
fn splitting_a_step_changes_nothing_else() {
    let mut stream = RandomStream::new(2, "moments", 0);
    let mut parted = 0;
    for recording in [nested()].into_iter().chain(drawn().take(9)) {
        for _ in 0..12 {
            let event = usize::try_from(stream.below(recording.count() as u64)).unwrap();
            let Ok(branch) = recording.with(event, &[Step::Note("nothing".to_string())]) else {
                let is_provoked = matches!(recording.scenario.steps[0], Step::Provoke(_));
                assert!(is_provoked || recording.under(event).0.is_ending, "event {event}");
                continue;
            };
            let parting = recording.parting(&branch.tape);
            // The branches of a `choose` are drawn by how often it was reached.
            let is_drawn_again =
                recording.scenario.name == "nested" && recording.under(event).0.place.len() > 1;
            assert!(
                parting.is_none() || is_drawn_again && parting.unwrap().one > event,
                "{event}: {parting:?}"
            );
            parted += 1;
        }
    }
    assert!(parted > 25, "{parted}");
}

#[test]
fn a_saved_branch_has_the_same_digest() {
    let recording = nested();
    let elected = recording.find(0, Direction::Forward, Goal::Role).expect("a leader is elected");
    let heard = recording
        .find(elected, Direction::Forward, Goal::MessageOf(ProcessId(1)))
        .expect("nodes exchange messages");
    let record =
        recording.records(heard).iter().find(|(_, record)| matches!(record, Record::Delivered { .. }));
    let heard = record.map_or_else(|| recording.head(heard + 1).number, |(stamp, _)| stamp.number);
    let message = (heard..).find_map(|record| recording.message(record)).expect("nodes exchange messages");
    let branches = [
        recording.lose(&message).expect("the network carries it"),
        recording.delay(&message, sim_core::Span::from_millis(70)).expect("the network carries it"),
        recording.with(elected, &[crash(2)]).expect("2 can crash"),
    ];
    for branch in branches {
        let parting = recording.parting(&branch.tape).expect("something is different");
        assert!(parting.one >= elected, "the past is equal");
        let text = branch.tape.saved().to_text();
        let saved = Scenario::parse("saved", &text).unwrap_or_else(|error| panic!("{error:?}\n{text}"));
        let outcome = Run::new(&saved).run().expect("it ran before");
        assert!(outcome.verdict.as_expected(), "{text}");
        assert_eq!(outcome.digest, branch.tape.outcome.digest);
    }
}

/// Loses and delays messages and crashes nodes in drawn runs. The saved file must reproduce each branch.
#[test]
#[ignore = "slow"]
fn every_branch_can_be_saved_and_reproduced() {
    let mut stream = RandomStream::new(3, "moments", 0);
    let mut saved_ever = 0;
    let mut broken = 0;
    for recording in drawn() {
        for _ in 0..4 {
            let event = usize::try_from(stream.below(recording.count() as u64)).unwrap();
            let from = recording.head(event).number;
            let message = (from..from + 200).find_map(|record| recording.message(record));
            let asked = [
                message.and_then(|message| recording.lose(&message).ok()),
                message.and_then(|message| recording.delay(&message, sim_core::Span::from_millis(90)).ok()),
                recording.with(event, &[crash(0)]).ok(),
            ];
            for branch in asked.into_iter().flatten() {
                let text = branch.tape.saved().to_text();
                let saved =
                    Scenario::parse("saved", &text).unwrap_or_else(|error| panic!("{error:?}\n{text}"));
                let outcome = Run::new(&saved).run().expect("it ran before");
                assert!(outcome.verdict.as_expected(), "{text}");
                assert_eq!(outcome.digest, branch.tape.outcome.digest, "{text}");
                saved_ever += 1;
                broken += usize::from(outcome.violation().is_some());
            }
        }
    }
    assert!(saved_ever > 40 && broken < saved_ever, "{saved_ever}, of which {broken} broke");
}

#[test]
fn a_what_if_step_runs_at_the_time_of_the_current_event() {
    const STEPS: &str = r#"{ "name": "steps", "nodes": 3, "steps": [
        { "until": { "that": "single_leader" } }, { "sleep": "200ms" }, { "sleep": ["50ms", "100ms"] },
        { "always": { "that": "single_leader", "during": "80ms" } }, { "sleep": "30ms" }
    ] }"#;
    let recording = recording(Scenario::parse("steps", STEPS).unwrap(), 1);
    let mut done = 0;
    for event in (0..recording.count()).step_by(2).filter(|event| !recording.under(*event).0.is_ending) {
        let branch = recording.with(event, &[crash(2)]).expect("2 runs");
        let order = branch.tape.lines().iter().find(|(_, record)| matches!(record, Record::Injected { .. }));
        let now = recording.records(event).last().expect("every event has a record").0.at;
        assert_eq!(order.expect("it crashes").0.at, now, "event {event}");
        done += 1;
    }
    assert!(done > 20, "{done}");
}
