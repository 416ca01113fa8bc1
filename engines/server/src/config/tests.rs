//! What the templates give. `engines/go/tests/it/servers/project.rs` has their errors.

use super::*;
use crate::commands::{CommandRule, Occasion};
use crate::server::{Launch, LaunchError, Placement};
use seaworthy_node::IdleChoice;

fn template(text: &str) -> Template {
    Template { text: text.into(), place: Place::default() }
}

fn config(arguments: &[&str]) -> ResolvedConfig {
    ResolvedConfig {
        arguments: arguments.iter().copied().map(template).collect(),
        sizes: vec![3],
        settings: vec![Setting { name: "mode".into(), values: vec!["a".into(), "<b>".into()] }],
        bugs: ["on", "off"].map(|name| (name.to_string(), String::new())).to_vec(),
        heartbeat_ns: 50_000_000,
        election_timeout_ns: [700_000_000, 900_000_000],
        ..ResolvedConfig::default()
    }
}

/// Starts the last node, which has joined node 0.
fn launch(config: &ResolvedConfig, count: u16) -> Result<Launch, LaunchError> {
    Templates::checked(config).expect("the templates are right").launch(&Placement {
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
        ("{{ members | tojson }} {{ {'a': joining} | tojson }}", r#"["node0", "node2"] {"a": true}"#),
        ("{{ [id] | tojson(indent=1) }}", "[\n 3\n]"),
        ("{% raw %}{{ .Name }}{% endraw %}\n", "{{ .Name }}\n"),
    ] {
        assert_eq!(launch(&config(&[text]), 3).expect("it starts").arguments, [result]);
    }
}

/// Returns what a template gives if the output `x` has this text.
fn with_output(text: &str, output: &str) -> Result<String, String> {
    let rule = CommandRule {
        occasion: Occasion::Setup,
        output: Some("x".into()),
        no_effect: Vec::new(),
        timeout: Span::from_secs(1),
    };
    let operator = vec![OperatorCommand { run: Command::default(), rule }];
    let native = Some(NativeConfig { operator, ..NativeConfig::default() });
    let templates = Templates::checked(&ResolvedConfig { native, ..config(&[text]) }).expect("it is right");

    let (mut placement, _) = templates.first_launch(0);
    placement.outputs.insert("x".into(), output.into());
    templates.launch(&placement).map(|launch| launch.arguments.concat()).map_err(|error| error.to_string())
}

#[test]
fn a_part_of_an_output_prints_as_its_command_wrote_it() {
    let large = "340282366920938463463374607431768211455";
    for part in
        ["true", "false", "null", r#"["a", true]"#, r#"{"z":1,"a":null}"#, large, "1.50", "1e999", "-0"]
    {
        for text in ["{{ outputs.x.a }}", "{{ outputs.x.a | tojson }}", "{{ outputs.x.b | join }}"] {
            let output = format!(r#"{{"a": {part}, "b": [{part}]}}"#);
            assert_eq!(with_output(text, &output).as_deref(), Ok(part), "{text}");
        }
    }

    let output = r#"{"on": true, "off": null, "n": 7, "list": ["a\n", "b"]}"#;
    for (text, result) in [
        ("{{ 1 if outputs.x.on == true and outputs.x.off is none }} {{ outputs.x.n + 1 }}", "1 8"),
        ("{{ outputs.x.list[-1] }} {{ restart }} {{ outputs.x | length }}", "b False 4"),
        ("{{ outputs.x.list[0] }}{{ outputs.x.list[0] | tojson }}", "a\n\"a\\n\""),
    ] {
        assert_eq!(with_output(text, output).as_deref(), Ok(result));
    }
}

#[test]
fn the_error_for_a_missing_part_says_what_the_output_has() {
    for (text, output, why) in [
        ("{{ outputs.x.token }}", "WARNING: old\n{\"token\":1}", "the output `x` is not JSON: `WARNING: old"),
        ("{{ outputs.x.token }}", "7", "neither an object nor a list"),
        ("{{ outputs.x.token | tojson }}", r#"{"b":1,"a":2}"#, "`outputs.x` has the fields: a, b"),
        (
            "{% for n in outputs.x %}{{ n.id.low }}{% endfor %}",
            r#"[{"a":1}]"#,
            "`outputs.x[0]` has the fields: a",
        ),
        ("{{ outputs.x.a[2] }}", r#"{"a":[1]}"#, "`outputs.x.a` is a list of length 1"),
        ("{{ outputs.x.a.b }}", r#"{"a":null}"#, "`outputs.x.a` is `null`, which has no fields"),
    ] {
        let error = with_output(text, output).expect_err("the part is missing");
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn an_empty_result_is_left_out_and_an_empty_string_is_kept() {
    let nothing = "{% if restart %}x{% endif %}\n";
    let mut config = config(&[nothing, ""]);
    config.environment = vec![("a".into(), template(nothing)), ("b".into(), template(""))];
    config.files.clone_from(&config.environment);

    let kept = vec![("b".to_string(), String::new())];
    let arguments = vec![String::new()];
    let expected = Launch { arguments, environment: kept.clone(), files: kept, ..Launch::default() };
    assert_eq!(launch(&config, 3), Ok(expected));
}

#[test]
fn a_template_that_fails_only_for_an_unlisted_size_is_an_error_of_that_start() {
    let error = launch(&config(&["{{ hosts[2] }}"]), 2).expect_err("there is no third host").to_string();
    assert!(error.contains("`{{ hosts[2] }}`") && error.contains("node 1 of 2"), "{error}");
}

#[test]
fn the_digest_covers_the_text_of_a_template_but_not_its_position() {
    let mut moved = config(&["a"]);
    moved.arguments[0].place = Place::File(7..10);
    assert_eq!(moved.essence(), config(&["a"]).essence());
    assert_ne!(moved.essence(), config(&["b"]).essence());
}

#[test]
fn a_setting_or_a_bug_is_idle_only_if_it_matters_in_no_situation() {
    let idle = |text: &str| {
        let config = config(&[text]);
        let choices = effects::idle_choices(&config, &Templates::checked(&config).unwrap());
        Vec::from_iter(choices.into_iter().map(|choice| match choice {
            IdleChoice::UnusedSetting { name } => format!("unused {name}"),
            IdleChoice::EqualValues { name, .. } => format!("equal {name}"),
            IdleChoice::Bug { name } => name,
        }))
    };

    for (text, expected) in [
        ("x", &["unused mode", "on", "off"][..]),
        ("{{ settings.mode }} {{ bugs.on }} {{ bugs.off }}", &[]),
        ("{{ 'x' if settings.mode else 'y' }} {{ bugs.on }}", &["equal mode", "off"]),
        ("{{ settings.mode if bugs.off else '' }}", &["on"]),
        ("{{ settings.mode if index == 2 and restart else '' }}", &["on", "off"]),
        ("{{ bugs.on if settings.mode == '<b>' else false }}", &["off"]),
    ] {
        assert_eq!(idle(text), expected, "{text}");
    }
}
