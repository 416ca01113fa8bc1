//! Checksums of what some seeds draw. They notice when the meaning of seeds changes by accident.
//!
//! A replay line stores only a seed, so other draws need a new `SIM_VERSION`. Another JSON form of the same
//! scenarios does not. To rewrite the files in `checksums/`: `SEAWORTHY_BLESS=1 cargo test --lib checksums`.

use crate::servers::tests::{linux_server, offering_everything, program, with_roles};
use crate::{FaultKind, Scope, Strategy, draw_by, draw_for};
use seaworthy_node::{
    ClientOperation, Declaration, FaultTolerance, Feature, NodeRole, Program, ServerOffer, Setting,
};
use seaworthy_scenario::RaftOptions;
use serde::Serialize;
use sim_core::{Digest, Span};
use std::path::Path;
use std::sync::Arc;

/// Returns a line with a name and the checksum of some values.
pub(crate) fn line(name: &str, values: impl IntoIterator<Item = impl Serialize>) -> String {
    let mut digest = Digest::new();
    for value in values {
        digest.bytes(&serde_json::to_vec(&value).unwrap());
    }
    format!("{:016x} {name}\n", digest.value())
}

/// Asserts that a file in `checksums/` has these lines. With `SEAWORTHY_BLESS=1`, writes it.
#[track_caller]
pub(crate) fn assert_unchanged(name: &str, lines: &[String]) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("checksums/{name}.txt"));
    if std::env::var_os("SEAWORTHY_BLESS").is_some() {
        std::fs::write(&path, lines.concat()).unwrap();
    }

    let stored = std::fs::read_to_string(path).unwrap();
    let changed = Vec::from_iter(lines.iter().filter(|line| !stored.contains(*line)));
    assert!(stored == lines.concat(), "these have changed (SEAWORTHY_BLESS=1 accepts them): {changed:#?}");
}

fn server(operations: &[ClientOperation], change: impl FnOnce(&mut ServerOffer)) -> Declaration {
    let mut program = program(operations, &["compact", "remove"]);
    change(program.server.as_mut().unwrap());
    Declaration::new("server", "1").with_program(program)
}

/// Returns servers that differ in all that the search asks about them.
pub(crate) fn servers() -> [(&'static str, Declaration); 8] {
    use ClientOperation::*;
    let with_witness = |suffers_faults| {
        server(&[Put, Get], |offer| {
            let role = |name: &str| NodeRole { name: name.into(), ..NodeRole::default() };
            offer.prints_events = true;
            offer.sizes = vec![3, 5];
            offer.administration.push("back_up".into());
            offer.roles = vec![
                NodeRole { counts: vec![2, 4], administration: vec!["compact".into()], ..role("replica") },
                NodeRole { suffers_faults, administration: vec!["back_up".into()], ..role("witness") },
            ];
        })
    };

    let keys = [Put, Get, Delete, Leader, Range, RangeAt, Transact, Lease, Renew, Permit, Watch, WatchFrom];
    let fragile_queue = server(&[Enqueue, Dequeue, Acknowledge, Leader], |offer| {
        offer.sizes = vec![3, 2, 4];
        offer.restarts_differently = true;
        offer.fault_tolerance = FaultTolerance::Voters(0);
    });
    [
        ("plain", offering_everything()),
        ("checkpoints", linux_server(&keys)),
        ("queue with checkpoints", linux_server(&[Enqueue, Dequeue, Acknowledge])),
        ("roles", with_roles()),
        ("witness", with_witness(true)),
        ("spared witness", with_witness(false)),
        ("fragile queue", fragile_queue),
        ("log", server(&[Append, Get], |offer| offer.administration.clear())),
    ]
}

#[test]
#[ignore = "slow"]
fn the_scenarios_of_servers_are_unchanged() {
    let lines = servers()
        .map(|(name, node)| line(name, (0..400).map(|seed| draw_for(Strategy::Portfolio, seed, &node))));
    assert_unchanged("servers", &lines);
}

#[test]
fn the_scenarios_of_each_strategy_are_unchanged() {
    let of = |strategy: Strategy| line(strategy.name(), (0..32).map(|seed| draw_by(strategy, seed)));
    assert_unchanged("strategies", &Vec::from_iter(Strategy::ALL.into_iter().map(of)));
}

#[test]
fn the_scenarios_of_programs_are_unchanged() {
    let of = |name, features: &[Feature], change: fn(&mut Program)| {
        let mut program = Program::default();
        program.settings = vec![Setting { name: "mode".into(), values: vec!["a".into(), "b".into()] }];
        change(&mut program);
        let node =
            Declaration::new("some", "1").with_features(features.iter().copied()).with_program(program);
        line(name, (0..32).map(|seed| draw_for(Strategy::Portfolio, seed, &node)))
    };
    let lines = [
        of("plain", &[], |_| {}),
        of("all features", Feature::ALL, |_| {}),
        of("files, operations and drills", &[Feature::Reads, Feature::Transfer], |program| {
            program.operations = vec!["compact".into()];
            program.drills = vec!["idle".into(), "restarts".into()];
            program.has_files = true;
            program.has_sockets = true;
        }),
        of("lab", &[], |program| {
            program.is_lab = true;
            program.has_course_faults = true;
            program.lacks_persistence = true;
        }),
    ];
    assert_unchanged("programs", &lines);
}

fn slow_with_leases(raft: &mut RaftOptions) {
    raft.election_timeout = (Span::from_secs(1), Span::from_secs(2));
    raft.check_quorum = true;
    raft.lease_reads = true;
    raft.pre_vote = false;
}

#[test]
#[ignore = "slow"]
fn the_scenarios_of_scopes_are_unchanged() {
    let of = |name: &str, scope: Scope| line(name, (0..96).map(|seed| scope.draw(seed, None).unwrap()));
    let mut lines = vec![
        of("sizes", Scope { nodes: Some(vec![1, 4]), command_bytes_max: Some(64), ..Scope::default() }),
        of("options", Scope { options: Some(Arc::new(slow_with_leases)), ..Scope::default() }),
        of("duration", Scope { duration_max: Some(Span::from_secs(1)), ..Scope::default() }),
    ];
    for excluded in FaultKind::ALL {
        let is_allowed = |kind: &FaultKind| ![excluded, FaultKind::DataLoss].contains(kind);
        let faults = Some(FaultKind::ALL.into_iter().filter(is_allowed).collect());
        lines.push(of(&format!("without {excluded:?}"), Scope { faults, ..Scope::default() }));
    }
    assert_unchanged("scopes", &lines);
}
