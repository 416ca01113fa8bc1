//! Runs a kind of node that answers differently from our server, to see that the executor asks instead of
//! assuming.

use super::{Files, InServer, NodeKind, Recovered};
use crate::adapter::{Durable, LOG, NodeConfig, ProcessConfig};
use crate::driver::{Driver, Kinds};
use crate::executor::Executor;
use crate::limits::Limits;
use crate::observers::caller::DynObserver;
use crate::{build, setup};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::{Abilities, Builtin, BuiltinSettings, Declaration, Implementation};
use seaworthy_outcome::Outcome;
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{Damage, Directive, Members, Record};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{End, File, Scenario};
use sim_core::{FileId, ProcessId, Stamp};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The built-in node, which claims to have only a log, to notice no damage to it, never to start again, and
/// not to report reads.
struct OnlyLog;

impl NodeKind for OnlyLog {
    fn declaration(&self) -> &Declaration {
        InServer::Builtin.declaration()
    }

    fn unreported(&self) -> &[EventKind] {
        &[EventKind::ReadReady]
    }

    fn process(&self, config: NodeConfig, may_be_cloned: bool) -> ProcessConfig {
        InServer::Builtin.process(config, may_be_cloned)
    }

    fn outage(&self) -> Option<&str> {
        None
    }

    fn file(&self, role: File) -> Option<FileId> {
        (role == File::Log).then_some(LOG)
    }

    fn files(&self) -> &[FileId] {
        &[LOG]
    }

    fn may_overlook(&self, _: &[FileId]) -> bool {
        true
    }

    fn files_with(&self, state: &Durable, salt: u32) -> Vec<(FileId, Vec<u8>)> {
        InServer::Builtin.files_with(state, salt)
    }

    fn recover(&self, _: Files<'_>, _: Members, _: &NodeState) -> Option<Recovered> {
        None
    }
}

/// Runs steps after an election on three nodes, of which node 2 is [`OnlyLog`].
fn run(steps: &str, end: &str, seed: u64) -> (Outcome, Vec<(Stamp, Record)>) {
    let text = format!(
        r#"{{ "name": "kinds", "nodes": 3, "end": {end}, "steps": [{{ "campaign": 0 }}, {{ "sleep": "100ms" }}, {steps}] }}"#
    );
    let scenario =
        Scenario::parse("kinds.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let kinds = Kinds {
        roles: Vec::new(),
        implementation: None,
        nodes: vec![Arc::new(InServer::Builtin), Arc::new(InServer::Builtin), Arc::new(OnlyLog)],
        cluster: Arc::new(build::Inside),
        bug: None,
    };
    let mut records = Vec::new();
    let sim =
        build::cluster(&scenario, &kinds, seed, DynObserver::new(&mut records), build::Purpose::Run).unwrap();
    let driver = Driver::new(Cow::Borrowed(&scenario), seed, Limits::default(), kinds, sim);
    let mut executor = Executor::new(driver);
    let played = executor.start(&scenario.steps);
    let (outcome, _) = crate::ending::finish(executor, &scenario, played).expect("the run has a verdict");
    (outcome, records)
}

const STOP: &str = r#"{ "stop": "only the steps matter" }"#;

#[test]
fn a_property_is_waived_if_one_node_lacks_the_reports_for_it() {
    let (outcome, _) = run(r#"{ "sleep": "1ms" }"#, STOP, 1);
    assert_eq!(outcome.waived(), [(Property::ReadSafety, "node 2 does not report read_ready".to_string())]);
}

#[test]
fn a_disk_fault_asks_each_node_for_its_file() {
    let rot = |node: u16| {
        run(&format!(r#"{{ "rot": {{ "nodes": {node}, "file": "tail" }} }}"#), STOP, 1).0.violations
    };
    assert_eq!(rot(1), []);
    assert!(rot(2)[0].what.ends_with("on node 2 has no such file"), "{:?}", rot(2));
}

#[test]
fn each_node_says_which_damage_it_may_overlook() {
    let (_, records) = run(r#"{ "rot": { "nodes": [1, 2], "file": "log" } }"#, STOP, 1);
    let damages = records.iter().filter_map(|(_, record)| match Directive::of(record)? {
        Directive::Damage { node, damage } => Some((*node, matches!(damage, Damage::Undetectable { .. }))),
        _ => None,
    });
    assert_eq!(damages.collect::<Vec<_>>(), [(ProcessId(1), false), (ProcessId(2), true)]);
}

#[test]
fn the_liveness_check_asks_each_node_whether_it_would_start() {
    let is_ever_healed = |node: u16| {
        (0..10).any(|seed| {
            let (outcome, records) = run(
                &format!(r#"{{ "crash": {node} }}"#),
                r#"{ "live": { "core": { "quorum": {} } } }"#,
                seed,
            );
            assert_eq!(outcome.violations, []);
            records.iter().any(|(_, record)| *record == Record::Booted { process: ProcessId(node), life: 2 })
        })
    };
    assert!(is_ever_healed(1));
    assert!(!is_ever_healed(2));
}

#[test]
fn a_run_depends_only_on_the_abilities_that_concern_it() {
    let scenario_with = |name: &str, change: fn(&mut Abilities)| {
        let declaration = Declaration::new(name, "1").with_abilities(change);
        seaworthy_node::register(Implementation::new::<Builtin>(declaration, BuiltinSettings::default()));
        Scenario {
            implementation: Some(name.into()),
            end: End::Stop("no steps".into()),
            ..Scenario::new("mixed", 3)
        }
    };
    let can_explore = |scenario: &Scenario| build::abilities(scenario).can_be_explored();
    let is_inferred = |scenario: &Scenario| {
        let kinds = build::kinds(scenario, &BTreeMap::new()).unwrap();
        setup::rules(scenario, ProcessId(0), &kinds[ProcessId(0)], &scenario.raft).program.is_some()
    };

    let costly = scenario_with("only-costly", |it| it.is_costly = true);
    assert!(build::abilities(&costly).is_costly);
    assert!(can_explore(&costly) && !is_inferred(&costly));

    let timed = scenario_with("only-timers", |it| it.owns_timers = true);
    assert!(!can_explore(&timed) && !is_inferred(&timed));

    let inferred = scenario_with("only-inferred", |it| it.has_inferred_records = true);
    assert!(can_explore(&inferred) && is_inferred(&inferred));
}
