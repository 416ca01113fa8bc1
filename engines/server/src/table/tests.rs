//! What the templates give. `engines/go/go/tests/it/servers/project.rs` has their errors.

use super::*;
use crate::server::{Launch, LaunchError, Placement};

fn template(text: &str) -> Template {
    Template { text: text.into(), span: 0..0 }
}

fn table(arguments: &[&str]) -> ServerTable {
    ServerTable {
        arguments: arguments.iter().copied().map(template).collect(),
        sizes: vec![3],
        settings: vec![Setting { name: "mode".into(), values: vec!["a".into(), "<b>".into()] }],
        bugs: ["on", "off"].map(|name| (name.to_string(), String::new())).to_vec(),
        heartbeat_ns: 50_000_000,
        election_timeout_ns: [700_000_000, 900_000_000],
        ..ServerTable::default()
    }
}

/// Starts the last node, which has joined node 0.
fn launch(table: &ServerTable, count: u16) -> Result<Launch, LaunchError> {
    Templates::checked(table).expect("the templates are right").launch(&Placement {
        node: count - 1,
        layout: crate::Layout::plain(count),
        members: vec![0, count - 1],
        settings: [("mode".into(), "<b>".into())].into(),
        bug: Some("on".into()),
        is_joining: true,
        ..Placement::default()
    })
}

#[test]
fn each_variable_has_its_value() {
    for (text, result) in [
        ("{{ index }} {{ id }} {{ host }} {{ ip }} {{ count }}", "2 3 node2 10.0.0.3 3"),
        (
            "{{ hosts | join(',') }} {{ ips[0] }} {{ members | join }}",
            "node0,node1,node2 10.0.0.1 node0node2",
        ),
        ("{{ joining | lower }} {{ restart | lower }}", "true false"),
        ("{% if bugs.on and not bugs.off %}{{ settings.mode }}{% endif %}.html", "<b>.html"),
        ("{{ heartbeat_ms }} {{ election_timeout_ms }}", "50 700"),
        (
            "{% for h in hosts if h != host %}{{ h }}:1{{ ',' if not loop.last }}{% endfor %}",
            "node0:1,node1:1",
        ),
        ("{% if id %}{% set a = range(2) %}{% endif %}{{ a | join }}", "01"),
        ("{% raw %}{{ .Name }}{% endraw %}\n", "{{ .Name }}\n"),
    ] {
        assert_eq!(launch(&table(&[text]), 3).expect("it starts").arguments, [result]);
    }
}

#[test]
fn an_empty_result_is_left_out_and_an_empty_string_is_kept() {
    let nothing = "{% if restart %}x{% endif %}\n";
    let mut table = table(&[nothing, ""]);
    table.environment = vec![("a".into(), template(nothing)), ("b".into(), template(""))];
    table.files.clone_from(&table.environment);

    let kept = vec![("b".to_string(), String::new())];
    let arguments = vec![String::new()];
    let expected = Launch { arguments, environment: kept.clone(), files: kept, ..Launch::default() };
    assert_eq!(launch(&table, 3), Ok(expected));
}

#[test]
fn a_template_that_fails_only_for_an_unlisted_size_is_an_error_of_that_start() {
    let error = launch(&table(&["{{ hosts[2] }}"]), 2).expect_err("there is no third host").to_string();
    assert!(error.contains("`{{ hosts[2] }}`") && error.contains("node 1 of 2"), "{error}");
}

#[test]
fn the_digest_covers_the_text_of_a_template_but_not_its_position() {
    let mut moved = table(&["a"]);
    moved.arguments[0].span = 7..10;
    assert_eq!(moved.essence(), table(&["a"]).essence());
    assert_ne!(moved.essence(), table(&["b"]).essence());
}
