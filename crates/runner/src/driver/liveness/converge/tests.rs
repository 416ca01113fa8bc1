//! Tests that the liveness check notices and names whatever is missing.

use super::*;
use crate::adapter::{Change, ChangeRequest, node_id};
use crate::build;
use crate::driver::Driver;
use crate::driver::step_path::StepPath;
use crate::executor::Executor;
use crate::limits::Limits;
use crate::observers::caller::DynObserver;
use seaworthy_checker::cluster_state::DiskState;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{Effect, Hash64, Members, Note, Record};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Live, Scenario};
use sim_core::{Observer, Stamp, VirtualTime};
use std::borrow::Cow;

/// Returns a scenario that commits one command on all disks. Its leader collects commands for a while before
/// it sends them.
fn scenario() -> Scenario {
    let text = r#"{ "name": "small", "nodes": 3, "raft": { "batch_delay": "20ms" }, "steps": [
        { "until": { "that": { "all": ["single_leader", "terms_agree"] } } }, { "propose": "x" },
        { "until": { "that": { "all": [{ "committed": { "command": "x", "on": 3 } }, "synced"] } } }
    ], "end": { "stop": "the test runs the check itself" } }"#;
    Scenario::parse("small.json", text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)))
}

/// Returns a run after its steps.
fn played(scenario: &Scenario) -> Driver<'_> {
    let kinds = build::kinds(scenario, &Default::default()).unwrap();
    let sim = build::cluster(scenario, &kinds, 1, DynObserver::new(()), build::Purpose::Inspection).unwrap();
    let mut executor = Executor::new(Driver::new(Cow::Borrowed(scenario), 1, Limits::default(), kinds, sim));
    executor.start(&scenario.steps).unwrap();
    executor.driver.path = StepPath::named("end");
    executor.driver
}

fn whole_core(driver: &mut Driver<'_>) -> Core {
    Liveness::new(driver, &Live::default()).survey().all_nodes()
}

/// Returns a copy of the cluster in which the checks have also seen this note.
fn with_note<'w>(sim: &Cluster<'w>, process: ProcessId, note: Note) -> Cluster<'w> {
    let mut sim = sim.clone();
    let stamp = Stamp { number: sim.records(), at: sim.now() };
    sim.observer_mut().judge.observe(stamp, &Record::Noted { process, note });
    sim
}

fn applied(index: u64, state: Hash64) -> Note {
    Note::Apply { index, term: 1, command: Hash64::of_command(b"x"), state, effect: Effect::Carried }
}

#[test]
fn nodes_agree_if_term_log_state_and_disk_are_those_of_the_leader() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    let core = whole_core(&mut driver);
    let sim = &driver.sim;
    let leadership = Leadership::of(sim, &core, &[], &[]).unwrap();

    assert_eq!(leadership.agrees(sim, 1), Ok(()));
    assert_eq!(leadership.agrees(sim, 2), Err(Pending::Command));

    let leader = leadership.leader;
    let term = leadership.term;
    let state = state_of(sim, leader).state;
    for node in leadership.followers(sim) {
        let other = Hash64::of_command(b"other");
        let role = |role| Note::Role { role, term };
        let cases = [
            (node, role(Role::Leader), Pending::Rival(node)),
            (node, role(Role::Candidate), Pending::Campaigning(node)),
            (node, role(Role::PreCandidate), Pending::Campaigning(node)),
            (node, Note::Term { term: term + 1 }, Pending::Term(node, term + 1)),
            (leader, role(Role::Follower), Pending::Deposed),
            (leader, Note::Term { term: term + 1 }, Pending::Deposed),
            (node, Note::Truncate { from: 1 }, Pending::Log(node)),
            (node, Note::Append { index: 1, term, command: other }, Pending::Log(node)),
            (node, Note::Append { index: 2, term, command: other }, Pending::Log(node)),
            (leader, Note::Commit { index: 0 }, Pending::Commit(leader, 0)),
            (node, Note::Commit { index: 0 }, Pending::Commit(node, 0)),
            (node, applied(0, state), Pending::Applied(node, 0)),
            (node, applied(1, other), Pending::State(node)),
            (leader, Note::Vote { term, candidate: node }, Pending::Disk(leader)),
            (node, Note::Vote { term, candidate: node }, Pending::Disk(node)),
        ];

        for (noting, note, pending) in cases {
            assert_eq!(leadership.agrees(&with_note(sim, noting, note.clone()), 1), Err(pending), "{note:?}");
        }
        assert_eq!(leadership.agrees(&with_note(sim, node, applied(1, state)), 1), Ok(()));

        let mut forgetful = sim.clone();
        let disk = DiskState { log: Default::default(), ..state_of(sim, node).durable.clone() };
        forgetful.observer_mut().judge.begin_with(node, disk);
        assert_eq!(leadership.agrees(&forgetful, 1), Err(Pending::Disk(node)));
    }
}

#[test]
fn the_leader_of_the_highest_term_must_be_followed() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    let core = whole_core(&mut driver);
    let sim = &driver.sim;
    let Leadership { leader, term, .. } = Leadership::of(sim, &core, &[], &[]).unwrap();
    let of = |sim: &Cluster<'_>| Leadership::of(sim, &core, &[], &[]).map(|leadership| leadership.leader);
    assert_eq!(of(sim), Ok(leader));
    assert_eq!(
        of(&with_note(sim, leader, Note::Role { role: Role::Follower, term })),
        Err(Pending::NoLeader)
    );
    let node = core.nodes.iter().copied().find(|node| *node != leader).unwrap();
    let later = with_note(sim, node, Note::Term { term: term + 1 });
    assert_eq!(of(&later), Err(Pending::Term(node, term + 1)));
    let third = core.nodes.iter().copied().find(|other| ![leader, node].contains(other)).unwrap();
    let later = with_note(&later, third, Note::Term { term: term + 1 });
    let led = with_note(&later, node, Note::Role { role: Role::Leader, term: term + 1 });
    assert_eq!(of(&led), Err(Pending::Rival(leader)));
}

#[test]
fn a_stopped_node_must_follow_unless_it_could_not_start() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    let core = whole_core(&mut driver);
    let leader = Leadership::of(&driver.sim, &core, &[], &[]).unwrap().leader;
    let process = core.nodes.iter().copied().find(|node| *node != leader).unwrap();
    driver.inject(&Fault::Crash { process }).unwrap();
    let of = |refused: &[ProcessId]| {
        Leadership::of(&driver.sim, &core, refused, &[]).map(|leadership| leadership.leader)
    };
    assert_eq!(of(&[]), Err(Pending::Down(process)));
    assert_eq!(of(&[process]), Ok(leader));
}

#[test]
fn a_stopped_node_is_needed_again_if_a_linked_leader_has_it_in_its_configuration() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    let core = whole_core(&mut driver);
    let sim = &driver.sim;
    let leader = current_leader(sim, &core).unwrap();
    let node = core.nodes.iter().copied().find(|node| *node != leader).unwrap();
    assert_eq!(needed_again(sim, &core, &[node]), Some(node));
    assert_eq!(needed_again(sim, &core, &[]), None);
    let mut apart = core.clone();
    apart.links.remove(&(node, leader));
    assert_eq!(needed_again(sim, &apart, &[node]), None);
    let voters = core.nodes.iter().copied().filter(|one| *one != node).collect();
    let members = Box::new(Members { voters, ..Members::default() });
    assert_eq!(
        needed_again(&with_note(sim, leader, Note::Members { index: 1, members }), &core, &[node]),
        None
    );
    let follows =
        with_note(sim, leader, Note::Role { role: Role::Follower, term: state_of(sim, leader).term });
    assert_eq!(needed_again(&follows, &core, &[node]), None, "no node leads");
}

#[test]
fn a_joint_configuration_that_ends_by_itself_must_end() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    let core = whole_core(&mut driver);
    let leader = Leadership::of(&driver.sim, &core, &[], &[]).unwrap().leader;
    let others = core.nodes.iter().copied().filter(|node| *node != leader);
    let removals: Vec<Change> = others.map(|node| Change::Remove(node_id(node))).collect();
    driver.request(leader, Request::Change(Box::new(ChangeRequest::auto(&removals))));
    let leadership = Leadership::of(&driver.sim, &core, &[], &[]).unwrap();
    assert_eq!(leadership.agrees(&driver.sim, 1), Err(Pending::Joint));
    driver.advance(Span::from_millis(200)).unwrap();
    assert_eq!(leadership.agrees(&driver.sim, 3), Ok(()));
}

/// Returns the result of waiting for quiet nodes with a deadline that has passed.
fn rest(driver: &mut Driver<'_>) -> Result<bool, String> {
    let core = whole_core(driver);
    let leadership = Leadership::of(&driver.sim, &core, &[], &[]).unwrap();
    match Liveness::new(driver, &Live::default()).become_quiet(
        &leadership,
        Span::from_millis(200),
        VirtualTime::ZERO,
    ) {
        Ok(rests) => Ok(rests),
        Err(Halt::Failed(violation)) => {
            assert_eq!(violation.property, Property::Convergence);
            Err(violation.what)
        }
        Err(halt) => panic!("{halt:?}"),
    }
}

#[test]
fn a_quiet_cluster_sends_only_heartbeats() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    driver.advance(Span::from_millis(200)).unwrap();
    assert_eq!(rest(&mut driver), Ok(true));
    let core = whole_core(&mut driver);
    let leader = Leadership::of(&driver.sim, &core, &[], &[]).unwrap().leader;
    driver.request(leader, Request::propose("y"));
    let noise = "end: after healing, the cluster did not become idle (time limit 1600ms): \
                 the nodes still sent 2 messages besides heartbeats";
    assert_eq!(rest(&mut driver), Err(noise.to_string()));
    assert_eq!(rest(&mut driver), Ok(true));
}

#[test]
fn a_cluster_with_different_state_machines_is_not_quiet() {
    let scenario = scenario();
    let mut driver = played(&scenario);
    driver.advance(Span::from_millis(200)).unwrap();
    let core = whole_core(&mut driver);
    let leader = Leadership::of(&driver.sim, &core, &[], &[]).unwrap().leader;
    let node = core.nodes.iter().copied().find(|node| *node != leader).unwrap();
    // Otherwise the safety checks would stop the run first.
    for property in Judge::SAFETY {
        driver.sim.observer_mut().judge.disable(property);
    }
    driver.sim = with_note(&driver.sim, node, applied(1, Hash64::of_command(b"other")));
    let differs = format!(
        "end: after healing, the cluster did not become idle (time limit 1600ms): \
         after index 1, the state machine of node {node} differs from that of the leader (node {leader})"
    );
    assert_eq!(rest(&mut driver), Err(differs));
}
