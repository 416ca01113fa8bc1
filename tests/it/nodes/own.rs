//! Settings, operations and drills that a node names itself.

use crate::support::scenario;
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_campaign::evidence;
use seaworthy_fuzz::{FaultKind, LIMITS, Scope, Strategy, draw_for};
use seaworthy_node::{
    Builtin, BuiltinSettings, Declaration, Event, Host, Implementation, MessageFacts, Node, NodeId, Start,
    register,
};
use seaworthy_scenario::{Drill, End, Step};

/// The built-in node with a cache, which it cannot flush while that is off.
#[derive(Clone)]
struct Cached {
    node: Builtin,
    has_cache: bool,
}

impl Node for Cached {
    type Message = <Builtin as Node>::Message;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let node = Builtin::start(&BuiltinSettings::default(), start, host);
        Self { node, has_cache: start.settings["cache"] == "on" }
    }

    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        match event {
            Event::Administer(name) => assert!(self.has_cache || &*name != "flush", "there is no cache"),
            event => self.node.handle(event, host),
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

fn cached(name: &str) -> Declaration {
    let node = Declaration::new(name, "1").with_operations(["flush", "status"]);
    node.with_setting("cache", ["on", "off"]).with_setting("colour", ["red", "blue"])
}

fn run(node: &Declaration, scenario: &Scenario) -> Result<Outcome, String> {
    register(Implementation::new::<Cached>(node.clone(), ()));
    let scenario = Scenario { implementation: Some(node.label()), ..scenario.clone() };
    Run::new(&scenario).limits(LIMITS).run().map_err(|error| error.to_string())
}

fn drawn(node: &Declaration) -> impl Iterator<Item = Scenario> {
    (0..200).map(|seed| draw_for(Strategy::Reactive, seed, node))
}

#[test]
fn a_scenario_chooses_settings_and_calls_operations() {
    let off = r#""settings": { "cache": "off" }"#;
    let flush = r#"{ "administer": { "operation": "flush", "node": 1 } }"#;
    let restart = |node| {
        format!(
            r#""steps": [{{ "restart_with": {{ "nodes": {node}, {off} }} }}, {{ "sleep": "9ms" }}, {flush}]"#
        )
    };
    let chain = |name| {
        format!(r#""program": {{ {off} }}, "steps": [{{ "provoke": {{ "administer": ["{name}"] }} }}]"#)
    };

    for (fields, failure) in [
        (format!(r#""steps": [{flush}]"#), None),
        (format!(r#""program": {{ {off} }}, "steps": [{flush}]"#), Some("there is no cache")),
        (restart(1), Some("there is no cache")),
        (restart(2), None),
        (chain("flush"), Some("there is no cache")),
        (chain("status"), None),
        (format!(r#""steps": [{{ "crash": 1 }}, {flush}]"#), Some("the node is down")),
    ] {
        let outcome = run(&cached("cached"), &scenario(&fields)).unwrap();
        let found = outcome.violation().map(|violation| violation.what.as_str());
        assert_eq!(found.is_some(), failure.is_some(), "{fields}: {found:?}");
        assert!(found.unwrap_or_default().contains(failure.unwrap_or_default()), "{found:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_search_draws_settings_and_operations_and_shrinking_keeps_those_that_matter() {
    let node = cached("searched");
    let fails = |scenario: &Scenario| run(&node, scenario).unwrap().violation().is_some();
    let failing = drawn(&node).filter(|scenario| scenario.program.settings.len() == 2).find(fails).unwrap();
    assert_eq!(run(&node, &failing), run(&node, &failing));

    let minimal =
        seaworthy_failure::shrink::shrink(&failing, failing.seed.0, LIMITS).unwrap().unwrap().scenario;
    assert!(fails(&minimal));
    assert_eq!(minimal.program.settings, [("cache".into(), "off".into())].into());
    assert_eq!(minimal.steps.iter().filter(|step| matches!(step, Step::Administer(_))).count(), 1);
}

fn has_operation_in_chain(scenario: &Scenario) -> bool {
    scenario.steps.iter().any(|step| matches!(step, Step::Provoke(chain) if !chain.administer.is_empty()))
}

#[test]
fn the_search_calls_operations_within_chains() {
    let count = drawn(&cached("chained")).filter(has_operation_in_chain).count();
    assert!((70..130).contains(&count), "{count} of 200");
}

#[test]
fn chains_call_no_operation_outside_the_scope() {
    let node = cached("scoped");
    for (left_out, is_called) in [(FaultKind::Operations, false), (FaultKind::Membership, true)] {
        let faults = FaultKind::ALL.iter().copied().filter(|kind| *kind != left_out).collect();
        let scope = Scope { strategy: Strategy::Reactive, faults: Some(faults), ..Scope::default() };
        let mut drawn = (0..40).map(|seed| scope.draw(seed, Some(&node)).unwrap());
        assert_eq!(drawn.any(|scenario| has_operation_in_chain(&scenario)), is_called);
    }
}

#[test]
fn an_adapted_chain_loses_only_the_operations_that_the_node_lacks() {
    let chain = |names| scenario(&format!(r#""steps": [{{ "provoke": {{ "administer": [{names}] }} }}]"#));
    let mut adapted = chain(r#""trim", "flush""#);
    seaworthy_runner::adapt(&mut adapted, &cached("adapted"));
    assert_eq!(adapted.steps, chain(r#""flush""#).steps);
}

#[test]
fn a_setting_of_a_restart_is_evidence_only_before_the_failure() {
    let node = cached("restarted");
    let steps = r#""steps": [
        { "restart_with": { "nodes": 1, "settings": { "cache": "off" } } }, { "sleep": "9ms" },
        { "administer": { "operation": "flush", "node": 1 } },
        { "restart_with": { "nodes": 2, "settings": { "colour": "blue" } } }]"#;
    let failing = Scenario { implementation: Some(node.label()), ..scenario(steps) };
    let outcome = run(&node, &failing).unwrap();

    let found =
        evidence::collect(&failing, &outcome, LIMITS, outcome.violation().unwrap(), &Default::default())
            .unwrap();
    let has = |name| found.values().any(|names| names.contains_key(name));
    assert!(has("cache=off") && !has("colour=blue"), "{found:?}");
}

#[test]
fn the_search_draws_just_the_drills_that_a_node_names() {
    let drills = |node: Declaration| {
        let ends = drawn(&node).map(|scenario| scenario.end);
        Vec::from_iter(ends.flat_map(|end| if let End::Live(live) = end { live.drills } else { Vec::new() }))
    };
    assert_eq!(drills(cached("plain")), []);

    let named = drills(cached("drilled").with_drills(["requests"]));
    assert!(named.len() > 10 && named.iter().all(|drill| *drill == Drill::Requests), "{named:?}");
}

#[test]
fn a_wrong_name_is_an_error_and_no_failure() {
    for (node, why) in [
        (cached("own1").with_drills(["reqests"]), "declares the drill `reqests`: expected one of requests, "),
        (cached("own2").with_operations(["Flush All"]), "`Flush All` is not a name"),
        (cached("own3").with_setting("size", [""; 0]), "no value for the setting `size`"),
        (cached("own4").with_setting("cache", ["on"]), "the setting `cache` twice"),
    ] {
        for scenario in drawn(&node).take(20) {
            let error = run(&node, &scenario).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }

    let misspelled = scenario(r#""program": { "settings": { "cach": "off" } }, "steps": []"#);
    assert!(run(&cached("own5"), &misspelled).unwrap_err().contains("has no setting `cach`"));
}

#[test]
fn an_upgrade_has_only_the_operations_of_both_versions() {
    let version = |node| Implementation::new::<Cached>(node, ());
    let both =
        version(cached("new").with_operations(["trim"])).with_previous(version(cached("old"))).unwrap();
    assert_eq!(both.declaration().operations(), ["flush", "status"]);
}

#[test]
fn a_wrong_setting_of_a_restart_is_an_error_and_no_failure() {
    for (setting, why) in
        [(r#""cache": "of""#, "has no value `of`"), (r#""cach": "off""#, "no setting `cach`")]
    {
        let restart = format!(r#"{{ "restart_with": {{ "nodes": 1, "settings": {{ {setting} }} }} }}"#);
        let steps = format!(r#""steps": [{{ "if": {{ "that": "no_leader", "then": [{restart}] }} }}]"#);
        let error = run(&cached("misrestarted"), &scenario(&steps)).unwrap_err();
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn a_previous_version_takes_settings_although_it_lacks_a_chosen_one() {
    let old =
        Declaration::new("upgraded", "0").with_operations(["flush"]).with_setting("cache", ["on", "off"]);
    let version = |node| Implementation::new::<Cached>(node, ());
    register(version(cached("upgraded")).with_previous(version(old)).unwrap());

    let fields = r#""implementation": "upgraded", "program": { "settings": { "colour": "blue" } }, "steps": [
        { "restart_with": { "nodes": 1, "version": "previous", "settings": { "cache": "off" } } },
        { "sleep": "9ms" }, { "administer": { "operation": "flush", "node": 1 } }]"#;
    let outcome = Run::new(&scenario(fields)).run().unwrap();
    assert!(outcome.violation().unwrap().what.contains("there is no cache"), "{:?}", outcome.violations);
}
