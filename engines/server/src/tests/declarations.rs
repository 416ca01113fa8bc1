//! What a server and its client may declare, and what follows from that.

use super::engine::ScriptedEngine;
use super::script::{Fake, fake};
use crate::{ConnectError, Launch, Occasion, Roster, implementation};
use seaworthy_node::ClientOperation::Leader;
use seaworthy_node::{BUILTIN, IdleChoice, NodeRole, ServerOffer, Setting};
use std::sync::Arc;

fn offer(fake: Fake) -> Result<ServerOffer, ConnectError> {
    let node = implementation(fake.server.clone(), Arc::new(ScriptedEngine::new(fake)))?;
    Ok(node.declaration().server().unwrap().clone())
}

fn setting(values: &[&str]) -> Vec<Setting> {
    vec![Setting { name: "sync".into(), values: values.iter().map(ToString::to_string).collect() }]
}

fn administering(name: &str) -> Fake {
    fake().with(|it| it.client.administration = vec![name.into()])
}

#[test]
fn a_server_needs_its_own_name_values_for_its_settings_and_ordered_intervals() {
    for (fake, error) in [
        (fake().with(|it| it.server.name = BUILTIN.into()), ConnectError::ReservedName),
        (fake().with(|it| it.server.settings = setting(&[])), ConnectError::EmptySetting("sync".into())),
        (fake().with(|it| it.server.timing.0 *= 100), ConnectError::InvalidTiming),
    ] {
        assert_eq!(offer(fake).err(), Some(error));
    }
}

#[test]
fn a_client_must_not_repeat_a_hook_or_name_what_the_server_lacks() {
    let reading = || fake().with(|it| it.client.settings = vec!["sync".into()]);
    let cases = [
        (administering("backup"), true),
        (administering("no name"), false),
        (administering("join"), false),
        (administering("remove").with(|it| it.client.can_remove = false), false),
        (administering("backup").hook(Occasion::Administer("compact".into())), true),
        (administering("backup").hook(Occasion::Administer("backup".into())), false),
        (fake().hook(Occasion::Administer("join".into())), false),
        (fake().hook(Occasion::Leader), true),
        (fake().hook(Occasion::Leader).offers(&[Leader]), false),
        (fake().with(|it| it.client.operations.clear()), false),
        (reading(), false),
        (reading().with(|it| it.server.settings = setting(&["on"])), true),
    ];
    for (index, (fake, is_valid)) in cases.into_iter().enumerate() {
        let is_refused = matches!(offer(fake), Err(ConnectError::InvalidClient(_)));
        assert_eq!(is_refused, !is_valid, "case {index}");
    }
}

#[test]
fn an_offer_joins_the_client_and_the_hooks() {
    let fake = administering("backup").with(|it| it.client.can_join = false);
    let offer = offer(fake.hook(Occasion::Leader).hook(Occasion::Administer("compact".into()))).unwrap();
    assert_eq!(offer.administration, ["backup", "compact", "remove"]);
    assert!(offer.offers(Leader));
}

#[test]
fn only_voters_get_the_administration_of_the_client() {
    let roles = offer(fake().with_extra_node(true)).unwrap().roles;
    assert_eq!(Vec::from_iter(roles.iter().map(|role| role.administers("join"))), [true, false]);
}

#[test]
fn a_setting_that_the_client_reads_is_not_idle() {
    for (read, idle) in [(vec![], 1), (vec!["sync".to_string()], 0)] {
        let mut fake = fake();
        fake.server.settings = setting(&["on", "off"]);
        fake.server.idle_choices = vec![IdleChoice::UnusedSetting { name: "sync".into() }];
        fake.client.settings = read;
        assert_eq!(offer(fake).unwrap().idle_choices.len(), idle);
    }
}

#[test]
fn a_server_restarts_differently_if_any_of_its_nodes_does() {
    for (node, expected) in [(2, true), (3, false)] {
        let mut fake = fake();
        fake.server.launch = Arc::new(move |start| {
            Ok(Launch { disk: (start.is_restart && start.node == node).then_some(1), ..Launch::default() })
        });
        assert_eq!(offer(fake).unwrap().restarts_differently, expected);
    }
}

#[test]
fn each_node_needs_its_own_valid_host_name() {
    let hosts = |template: Option<&str>| {
        let role = NodeRole { name: "a_b".into(), ..NodeRole::default() };
        let roster = Roster { roles: vec![role], hosts: vec![template.map(String::from)] };
        roster.with_voters(2).ok().map(|layout| layout.hosts().join(" "))
    };
    assert_eq!(hosts(None).unwrap(), "a-b0 a-b1");

    for (template, expected) in [
        ("{{ role }}-{{ ordinal }}.{{ id }}", Some("a_b-0.1 a_b-1.2")),
        ("node{{ index }}", Some("node0 node1")),
        ("node0{{ id }}", Some("node01 node02")),
        ("Node{{ id }}", None),
        ("{{ ['db', 'DB'][index] }}", None),
        ("{{ ['db', 'LocalHost'][index] }}", None),
        ("10.0.0.{{ id }}", None),
        ("-db{{ id }}", None),
        ("db..{{ id }}", None),
        ("db:{{ id }}", None),
        ("db{{ id }}{{ other }}", None),
    ] {
        assert_eq!(hosts(Some(template)).as_deref(), expected, "{template}");
    }
    for (length, is_valid) in [(64, true), (65, false)] {
        assert_eq!(hosts(Some(&("a".repeat(length - 1) + "{{ id }}"))).is_some(), is_valid);
    }
}

#[test]
fn a_chosen_setting_is_unused_unless_a_start_a_hook_or_the_client_reads_it() {
    let warnings = |change: fn(&mut Fake)| {
        let fake = fake().hook(Occasion::Setup).keys("'program': { 'settings': { 'sync': 'off' } }");
        fake.with(|it| it.server.settings = setting(&["on", "off"]))
            .with(change)
            .run("")
            .outcome
            .caveats
            .len()
    };
    let at_restart = |it: &mut Fake| {
        it.server.launch = Arc::new(|start| {
            let is_off = start.is_restart && start.node == 2 && start.settings["sync"] == "off";
            Ok(Launch { disk: is_off.then_some(1 << 20), ..Launch::default() })
        });
    };

    let unused = warnings(|_| {});
    assert_eq!(warnings(at_restart) + 1, unused);
    assert_eq!(warnings(|it| it.client.settings = vec!["sync".into()]) + 1, unused);
    assert_eq!(
        warnings(|it| it.server.operator.as_mut().unwrap().settings = vec!["sync".into()]) + 1,
        unused
    );
}
