//! Compares the search with an enumeration of every sequence of events, and start states with the runs that
//! they come from.

use super::origin::Origin;
use super::search::Tree;
use super::state::State;
use super::{Bounds, Course, Ending, Variation, one_by_one};
use seaworthy_node::{Abilities, Builtin, BuiltinSettings, Declaration, Implementation};
use seaworthy_record::record::{Directive, Record};
use seaworthy_record::violation::Property;
use seaworthy_runner::adapter::{AnyProcess, LOG, SNAPSHOT, TAIL};
use seaworthy_runner::internals::Executor;
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::Scenario;
use sim_core::{ProcessId, RandomStream, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

const LED: &str = r#"{ "campaign": 0 }, { "sleep": "40ms" },"#;
const PROPOSE: &str = r#"{ "propose": { "to": 0, "command": "x" } }"#;
const CALLS: &str = r#"{ "call": { "client": "a", "to": 0, "op": { "put": { "key": "k", "value": "1" } }, "wait": false } },
    { "call": { "client": "b", "to": 0, "op": { "get": { "key": "k" } }, "kind": "read_index", "wait": false } }"#;

fn scenario(fields: &str, steps: &str) -> Scenario {
    let text = format!(r#"{{ "name": "small", {fields}, "steps": [{steps}], "end": {{ "stop": "done" }} }}"#);
    Scenario::parse("small.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)))
}

fn bounds(depth: u32, interventions: u8, variations: &[Variation]) -> Bounds {
    Bounds { depth, interventions, states: u32::MAX, variations: variations.to_vec() }
}

/// Describes the processes, their disks and what the records say about them, without using a hash.
fn picture(state: &State<'_>) -> String {
    let sim = &state.branch.sim;
    let process = |id| {
        let files =
            [LOG, TAIL, SNAPSHOT].map(|file| (sim.file(id, file).len(), sim.durable_file(id, file).len()));
        let process = sim.process(id);
        (
            files,
            process.and_then(AnyProcess::node).map(|node| node.node()),
            process.and_then(AnyProcess::client),
        )
    };
    let processes: Vec<_> = ProcessId::all(sim.count()).map(process).collect();
    format!("{:?}", (sim.now(), processes, &sim.observer().judge.cluster().nodes))
}

/// Every sequence of events, without any reduction.
#[derive(Default)]
struct Enumeration {
    sequences: u64,
    pictures: BTreeMap<u128, String>,
    successors: BTreeMap<(u128, u8), BTreeSet<Result<u128, Property>>>,
    /// The violations with their depths.
    violations: BTreeSet<(u32, Property)>,
}

impl Enumeration {
    fn of(origin: &Origin, bounds: &Bounds) -> Self {
        let mut all = Self::default();
        all.visit(&origin.state(), 0, bounds, &mut origin.executor());
        all
    }

    fn visit<'s>(&mut self, state: &State<'s>, depth: u32, bounds: &Bounds, executor: &mut Executor<'s>) {
        self.sequences += 1;
        let hash = state.hash();
        let picture = picture(state);
        assert_eq!(
            *self.pictures.entry(hash).or_insert_with(|| picture.clone()),
            picture,
            "two states have one hash"
        );
        if depth == bounds.depth {
            return;
        }
        let mut successors = BTreeSet::new();
        for event in state.events(bounds) {
            let mut next = state.clone();
            let verdict =
                next.advance(event, bounds, executor, &mut Vec::new()).map_err(|found| found.property);
            match verdict {
                Ok(()) => self.visit(&next, depth + 1, bounds, executor),
                Err(property) => self.violations.extend([(depth + 1, property)]),
            }
            successors.insert(verdict.map(|()| next.hash()));
        }
        let known = self.successors.entry((hash, state.interventions)).or_insert_with(|| successors.clone());
        assert_eq!(*known, successors, "states with one hash continue differently");
    }
}

fn follow<'s>(origin: &'s Origin, path: &[u32], bounds: &Bounds) -> State<'s> {
    let mut state = origin.state();
    let mut executor = origin.executor();
    for choice in path {
        state
            .advance(state.events(bounds)[*choice as usize], bounds, &mut executor, &mut Vec::new())
            .expect("the search took this path");
    }
    state
}

#[test]
#[ignore = "slow"]
fn the_search_reaches_what_every_sequence_of_events_reaches() {
    use Variation::{Crashes, Duplicates, Proposals, Timeouts, Waits, Writes};
    let slow = r#""nodes": 2, "raft": { "batch_delay": "2ms", "apply_delay": { "constant": "3ms" }, "check_quorum": true },
        "storage": { "write": { "constant": "1ms" }, "notice": { "constant": "1ms" }, "crash": "any", "torn": true }"#;
    // With a bug around it, a node is known only by its inputs.
    let guest = r#""nodes": 3, "mutation": "tamper_read_without_quorum""#;
    let cases = [
        (r#""nodes": 3"#, r#"{ "campaign": [0, 1] }"#.to_string(), bounds(5, 0, &[])),
        (r#""nodes": 3"#, format!("{LED} {PROPOSE}"), bounds(4, 1, &[Writes, Timeouts, Crashes])),
        (r#""nodes": 2"#, format!("{LED} {PROPOSE}"), bounds(3, 2, &Variation::ALL)),
        (r#""nodes": 2"#, format!("{LED} {PROPOSE}"), bounds(5, 2, &[Duplicates, Timeouts])),
        (r#""nodes": 1"#, format!("{LED} {CALLS}"), bounds(6, 1, &[Writes, Crashes])),
        (slow, format!("{LED} {PROPOSE}"), bounds(5, 1, &[Writes, Crashes, Waits, Proposals])),
        (guest, format!("{LED} {PROPOSE}"), bounds(4, 1, &[Writes, Timeouts])),
    ];

    for (fields, steps, bounds) in cases {
        let origins = [Origin::at_end_of(scenario(fields, &steps)).unwrap()];
        let all = Enumeration::of(&origins[0], &bounds);
        let mut tree = Tree::new(&origins, &bounds);
        let found = tree.grow(&one_by_one, &mut |_, _| {}).unwrap();
        assert_eq!(found.depth, bounds.depth, "{fields} {steps}");
        assert_eq!(all.violations.first(), None, "{fields} {steps}");

        let reached: BTreeSet<String> =
            tree.paths().map(|path| picture(&follow(&origins[0], &path[1..], &bounds))).collect();
        assert!(reached == all.pictures.into_values().collect(), "{fields} {steps}");
        assert!(
            (20..all.sequences).contains(&found.states),
            "{fields} {steps}: {found:?} of {}",
            all.sequences
        );
    }
}

#[test]
fn the_search_finds_a_violation_as_early_as_the_enumeration() {
    let cases = [
        ("prior_term_commit_by_counting", bounds(7, 1, &[Variation::Timeouts])),
        ("recovery_drops_last_entry", bounds(3, 1, &[Variation::Writes, Variation::Crashes])),
    ];
    for (bug, bounds) in cases {
        let scenario = scenario(&format!(r#""nodes": 2, "mutation": "{bug}""#), &format!("{LED} {PROPOSE}"));
        let origins = [Origin::at_end_of(scenario).unwrap()];
        let all = Enumeration::of(&origins[0], &bounds);
        let found = Tree::new(&origins, &bounds).grow(&one_by_one, &mut |_, _| {}).unwrap();
        let Ending::Violation(finding) = found.ending else { panic!("{bug}: {found:?}") };
        assert_eq!(all.violations.first(), Some(&(found.depth + 1, finding.violation.property)), "{bug}");
        assert!(finding.is_reproduced(), "{bug}");
    }
}

#[test]
fn every_branch_is_a_valid_scenario_with_the_same_digest() {
    let fields = r#""nodes": 3, "raft": { "batch_delay": "2ms", "check_quorum": true, "lease_reads": true },
        "workload": { "clients": 1 }, "storage": { "notice": { "constant": "1ms" }, "crash": "any" }"#;
    let steps = format!(
        r#"{{ "sleep": "1s" }}, {{ "hold_applies": "all" }}, {{ "pause": 1 }}, {{ "sleep": "60ms" }}, {{ "isolate": 2 }},
        {{ "crash": 2 }}, {CALLS}, {{ "duplicate_pending": {{}} }}, {{ "drop_after": {{ "from": "clients", "count": 1 }} }}"#
    );
    let origin = Origin::at_end_of(scenario(fields, &steps)).unwrap();
    let bounds = bounds(60, 6, &Variation::ALL);

    let sim = origin.state().branch.sim;
    let is_free = |from| {
        sim.messages_left(from).is_none() && ProcessId::all(sim.count()).all(|to| sim.is_open(from, to))
    };
    assert!(ProcessId::all(sim.count()).all(is_free));

    for seed in 0..12 {
        let mut state = origin.state();
        let mut executor = origin.executor();
        let mut branch = origin.scenario.clone();
        let mut stream = RandomStream::new(seed, "branch", 0);
        for _ in 0..bounds.depth {
            let events = state.events(&bounds);
            if !events.is_empty() {
                state.advance(*stream.pick(&events), &bounds, &mut executor, &mut branch.steps).unwrap();
            }
        }

        let read = Scenario::parse("branch.json", &branch.to_text()).unwrap();
        state.branch.sim.declare(Directive::end(None).into());
        assert_eq!(Run::new(&read).run().unwrap().digest, state.branch.sim.digest(), "seed {seed}");
    }
}

#[test]
fn orders_that_only_an_oracle_can_tell_apart_have_different_hashes() {
    // The read at node 1 must see the entry only if node 0 commits it first.
    let read = r#"{ "read": { "at": 1, "kind": "follower", "within": "0ms", "expect": "any" } }"#;
    let commit = r#"{ "deliver_one": { "from": 2, "to": 0 } }"#;
    let before = format!(
        r#"{LED} {{ "hold": "all" }}, {PROPOSE}, {{ "deliver": {{ "to": 2 }} }}, {{ "sleep": "5ms" }}"#
    );
    let origins = [[read, commit], [commit, read]].map(|[first, second]| {
        Origin::at_end_of(scenario(r#""nodes": 3"#, &format!("{before}, {first}, {second}"))).unwrap()
    });
    let [one, other] = origins.each_ref().map(Origin::state);
    assert_eq!(picture(&one), picture(&other));
    assert_eq!(one.branch.messages(), other.branch.messages());
    assert_ne!(one.hash(), other.hash());
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_ends_at_a_moment_repeats_the_run_until_then() {
    let steps = r#"{ "until": { "that": "single_leader" } }, { "repeat": { "times": 5, "steps": [
        { "propose": { "to": "leader", "command": "x{round}" } }, { "sleep": ["5ms", "30ms"] },
        { "read": { "at": "leader", "kind": "read_index", "expect": "any" } },
        { "choose": [
            { "steps": [{ "call": { "client": "a", "op": { "put": { "key": "one", "value": "1" } } } }] },
            { "steps": [{ "call": { "client": "b", "op": { "put": { "key": "two", "value": "2" } } } }] },
            { "steps": [{ "reboot": "random" }, { "until": { "that": "single_leader" } }] }
        ] } ] } }"#;
    let whole = scenario(r#""nodes": 3"#, steps);

    let events = |scenario: &Scenario, seed| {
        let mut records = Vec::new();
        let outcome = Run::new(scenario).seed(seed).observer(&mut records).run().unwrap();
        records.retain(|(_, record)| matches!(record, Record::Noted { .. } | Record::Sent { .. }));
        (outcome.at, records.into_iter().map(|(stamp, record)| (stamp.at, record)).collect::<Vec<_>>())
    };

    for seed in 0..4 {
        let course = Course::of(&whole, seed, Limits::default()).unwrap();
        let (ended, all) = events(&whole, seed);
        let times = (0..=10)
            .map(|tenth| course.at_time(VirtualTime::from_nanos(ended.nanos() * tenth / 10)).unwrap());
        for start in times.chain(course.dangerous(8)) {
            let part = course.until(&start);
            assert_eq!(part.check(), Ok(()));
            let (at, first) = events(&part, seed);
            assert!(at == start.at && all.starts_with(&first), "seed {seed}: {start:?}");
            assert!(all[first.len()..].iter().all(|(later, _)| *later >= at), "seed {seed}: {start:?}");
        }
    }
}

#[test]
fn only_timers_of_its_own_keep_a_node_from_being_explored() {
    let can_explore = |name: &str, change: fn(&mut Abilities)| {
        let declaration = Declaration::new(name, "1").with_abilities(change);
        seaworthy_node::register(Implementation::new::<Builtin>(declaration, BuiltinSettings::default()));
        let scenario = Scenario { implementation: Some(name.into()), ..scenario(r#""nodes": 3"#, "") };
        Course::of(&scenario, 1, Limits::default()).is_ok()
    };

    assert!(can_explore("only-costly", |it| it.is_costly = true));
    assert!(can_explore("only-inferred", |it| it.has_inferred_records = true));
    assert!(!can_explore("only-timers", |it| it.owns_timers = true));
}
