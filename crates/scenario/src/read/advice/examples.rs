//! An example of each step, predicate and field, for errors that no fix repairs.

use super::json::written;
use jsonc_parser::ast::Value;

/// The step with its value, as in a list of steps.
const STEPS: &[(&str, &str)] = &[
    ("sleep", "\"300ms\""),
    ("until", "{ \"that\": \"single_leader\", \"within\": \"5s\" }"),
    ("try_until", "{ \"that\": \"single_leader\", \"within\": \"5s\" }"),
    ("assert", "{ \"committed\": { \"command\": \"x\", \"on\": 3 } }"),
    ("always", "{ \"that\": \"single_leader\", \"for\": \"2s\" }"),
    ("bind", "{ \"name\": \"old\", \"to\": \"leader\" }"),
    ("pick", "{ \"name\": \"victims\", \"count\": 2, \"from\": \"followers\" }"),
    ("mark", "\"before\""),
    ("note", "\"The old leader is cut off.\""),
    ("propose", "{ \"command\": \"x\", \"count\": 3 }"),
    ("read", "{ \"kind\": \"read_index\", \"key\": \"x\" }"),
    ("call", "{ \"put\": { \"key\": \"x\", \"value\": \"1\" } }"),
    ("start_clients", "\"client 0\""),
    ("stop_clients", "\"client 0\""),
    ("await_clients", "{ \"within\": \"10s\" }"),
    ("await_service", "\"all\""),
    ("isolate", "\"leader\""),
    ("reconnect", "\"isolated\""),
    ("cut", "{ \"between\": 0, \"and\": [1, 2] }"),
    ("join", "{ \"between\": 0, \"and\": [1, 2] }"),
    ("partition", "[[0, 1], [2, 3, 4]]"),
    ("heal", "{}"),
    ("clog", "{ \"from\": 0, \"to\": 1, \"for\": \"200ms\" }"),
    ("reset_connections", "{ \"between\": 0, \"and\": 1 }"),
    ("set_link", "{ \"from\": 0, \"to\": \"all\", \"loss\": \"10%\" }"),
    ("hold", "{ \"from\": 0, \"to\": 1 }"),
    ("release", "{ \"from\": 0, \"to\": 1 }"),
    ("deliver", "{ \"to\": 1, \"count\": 3 }"),
    ("deliver_one", "{ \"from\": 0, \"to\": 1, \"kind\": \"AppendEntries\" }"),
    ("hold_pending", "{ \"to\": 0, \"kind\": \"AppendEntriesResponse\" }"),
    ("drop_pending", "{ \"from\": 0, \"kind\": \"AppendEntries\" }"),
    ("duplicate_pending", "{ \"from\": 0, \"kind\": \"AppendEntries\" }"),
    ("shuffle", "{ \"to\": 1 }"),
    ("drop_after", "{ \"from\": \"leader\", \"count\": 2 }"),
    ("stop_dropping", "\"all\""),
    (
        "pin",
        r#"{ "message": { "from": "all", "to": 0, "kind": "AppendEntries", "count": 5, "drop": true } }"#,
    ),
    ("unpin", "0"),
    ("crash", "\"leader\""),
    ("kill", "\"leader\""),
    ("kill_at", "{ \"nodes\": 0, \"operation\": \"next\" }"),
    ("restart", "\"crashed\""),
    ("shutdown", "0"),
    ("reboot", "0"),
    ("pause", "0"),
    ("resume", "0"),
    ("crash_at", "{ \"nodes\": 0, \"operation\": \"next\" }"),
    ("disarm", "0"),
    ("set_crash_mode", "{ \"nodes\": \"all\", \"keep\": \"prefix\" }"),
    ("stall", "{ \"nodes\": 0, \"before\": \"Lock\", \"at\": \"raft.go:312\", \"for\": \"400ms\" }"),
    ("stall_randomly", "{ \"nodes\": \"all\", \"sites\": \"5%\", \"longest\": \"1s\" }"),
    ("release_threads", "0"),
    ("hold_timers", "0"),
    ("release_timers", "0"),
    ("tick", "{ \"nodes\": 0, \"timer\": \"election\" }"),
    ("set_clock", "{ \"nodes\": 0, \"drift\": \"2%\" }"),
    ("elect", "0"),
    ("campaign", "0"),
    ("transfer", "1"),
    ("redirect", "{ \"from\": 0, \"to\": 1, \"reaches\": 2 }"),
    ("restart_with", "{ \"nodes\": 1, \"raft\": { \"pre_vote\": true } }"),
    ("hand_over", "\"followers\""),
    ("replace", "2"),
    ("administer", "{ \"operation\": \"compact\", \"nodes\": 0 }"),
    ("force_new_cluster", "0"),
    ("fail_read", "1"),
    ("lose_file", "{ \"nodes\": \"crashed\", \"file\": \"snapshot\" }"),
    ("backup", "1"),
    ("restore", "1"),
    ("forget_leader", "\"followers\""),
    ("report_unreachable", "{ \"at\": \"leader\", \"of\": 1 }"),
    ("change", "[\"+3\", \"-0\"]"),
    ("leave_joint", "\"leader\""),
    ("snapshot", "\"leader\""),
    ("compact", "0"),
    ("send_snapshot", "1"),
    ("hold_applies", "0"),
    ("complete_apply", "0"),
    ("release_applies", "0"),
    ("hold_writes", "0"),
    ("complete_write", "0"),
    ("release_writes", "0"),
    ("fail_write", "{ \"nodes\": 0, \"what\": \"fsync\" }"),
    ("fill_disk", "0"),
    ("free_disk", "0"),
    ("slow_disk", "{ \"nodes\": 0, \"write\": { \"constant\": \"20ms\" } }"),
    ("rot", "{ \"nodes\": 0, \"file\": \"log\" }"),
    ("misdirect_write", "{ \"nodes\": 0, \"file\": \"log\" }"),
    ("lie_about_fsync", "0"),
    ("wipe", "\"crashed\""),
    ("repeat", "{ \"times\": 3, \"steps\": [{ \"sleep\": \"100ms\" }] }"),
    ("choose", "[[{ \"crash\": \"leader\" }], []]"),
    ("provoke", "{ \"length\": 3 }"),
    ("if", "{ \"that\": \"no_leader\", \"then\": [{ \"campaign\": 0 }] }"),
    ("stop", "\"the reason\""),
];

const PREDICATES: &[(&str, &str)] = &[
    ("single_leader", "{ \"is\": 0 }"),
    ("no_leader", "[0, 1]"),
    ("leader_is", "0"),
    ("term", "{ \"nodes\": 0, \"at_least\": 2 }"),
    ("terms_agree", "[0, 1]"),
    ("role", "{ \"nodes\": 0, \"is\": \"follower\" }"),
    ("vote", "{ \"nodes\": 0, \"is\": 1 }"),
    ("committed", "{ \"command\": \"x\", \"on\": 3 }"),
    ("not_committed", "\"x\""),
    ("entries", "{ \"nodes\": 0, \"are\": [\"x\", \"y\"] }"),
    ("committed_at", "{ \"command\": \"x\", \"index\": 1 }"),
    ("commit_index", "{ \"nodes\": 0, \"at_least\": 1 }"),
    ("last_index", "{ \"nodes\": 0, \"at_least\": 1 }"),
    ("logs_equal", "[0, 1]"),
    ("synced", "[0, 1]"),
    ("durable", "0"),
    ("up", "{ \"at_least\": 2 }"),
    ("count", "{ \"nodes\": \"followers\", \"at_least\": 2 }"),
    ("messages", "{ \"kind\": \"AppendEntries\", \"at_most\": 10 }"),
    ("message_bytes", "{ \"at_most\": 10000 }"),
    ("leaders_elected", "{ \"at_most\": 1 }"),
    ("without_service", "{ \"at_most\": \"1s\" }"),
    ("elapsed", "{ \"at_least\": \"1s\" }"),
    ("index", "{ \"nodes\": 0, \"which\": \"commit\", \"at_least\": 1 }"),
    ("last_entry", "{ \"nodes\": 0, \"index\": 3, \"term\": 1 }"),
    ("log_length", "{ \"nodes\": 0, \"at_most\": 10 }"),
    ("disk_bytes", "{ \"nodes\": 0, \"at_most\": 10000 }"),
    ("storage_operations", "{ \"nodes\": 0, \"at_least\": 1 }"),
    ("halted", "0"),
    ("printed", "\"became leader\""),
    ("members", "{ \"nodes\": 0, \"voters\": [0, 1, 2] }"),
    ("joint", "\"leader\""),
    ("in_config", "3"),
    ("not_in_config", "3"),
    ("machine_equal", "[0, 1]"),
    ("value", "{ \"nodes\": 0, \"key\": \"x\", \"equals\": \"1\" }"),
    ("clients_done", "\"client 0\""),
    ("calls", "{ \"outcome\": \"ok\", \"at_least\": 1 }"),
    ("reads", "{ \"kind\": \"lease\", \"at_least\": 1 }"),
    ("all", "[\"single_leader\", \"logs_equal\"]"),
    ("any", "[\"no_leader\", \"single_leader\"]"),
    ("not", "\"no_leader\""),
    ("builtin_only", "{ \"that\": \"synced\", \"why\": \"it depends on timing\" }"),
];

/// Fields of the scenario.
const FIELDS: &[(&str, &str)] = &[
    ("name", "\"leader_crashes\""),
    ("shows", "\"A new leader is elected after a crash.\""),
    ("nodes", "5"),
    ("seed", "42"),
    ("members", "{ \"voters\": [0, 1, 2], \"learners\": [3] }"),
    ("roles", r#"["master", "master", "master", "volume", "filer"]"#),
    ("down", "[4]"),
    ("initial", "{ \"2\": { \"log\": [1, 1] } }"),
    ("raft", "{ \"heartbeat\": \"50ms\", \"pre_vote\": true }"),
    ("node_options", "{ \"2\": { \"heartbeat\": \"40ms\" } }"),
    ("program", "{ \"call_timeout\": \"200ms\", \"settings\": { \"pipelining\": \"off\" } }"),
    ("network", "{ \"latency\": { \"uniform\": [\"1ms\", \"5ms\"] }, \"loss\": \"1%\" }"),
    ("storage", "{ \"write\": { \"constant\": \"1ms\" } }"),
    ("clocks", "{ \"2\": { \"drift\": \"-2%\" } }"),
    ("workload", "{ \"clients\": 4, \"operations\": 100 }"),
    ("pins", "[{ \"election_timeout\": { \"node\": 0, \"delays\": [\"150ms\"] } }]"),
    ("steps", "[{ \"until\": \"single_leader\" }, { \"crash\": \"leader\" }]"),
    ("end", "{ \"live\": { \"within\": \"20s\" } }"),
    ("expect", "{ \"violation\": \"election_safety\" }"),
    ("events_max", "1000000"),
];

const PINS: &[(&str, &str)] = &[
    ("election_timeout", "{ \"node\": 0, \"delays\": [\"150ms\"] }"),
    ("message", "{ \"from\": 0, \"to\": 1, \"kind\": \"AppendEntries\", \"latency\": \"20ms\" }"),
];

/// Fields that mean the same wherever they are.
const EVERYWHERE: &[(&str, &str)] = &[
    ("latency", "{ \"uniform\": [\"1ms\", \"5ms\"] }"),
    ("write", "{ \"uniform\": [\"1ms\", \"5ms\"] }"),
    ("notice", "{ \"constant\": \"1ms\" }"),
    ("apply_delay", "{ \"constant\": \"1ms\" }"),
    ("constant", "\"1ms\""),
    ("uniform", "[\"1ms\", \"5ms\"]"),
    ("heavy_tail", "{ \"min\": \"1ms\", \"typical\": \"2ms\", \"max\": \"1s\" }"),
    ("bimodal", "{ \"fast\": [\"1ms\", \"2ms\"], \"slow\": [\"50ms\", \"60ms\"], \"slow_share\": \"1%\" }"),
    ("election_timeout", "[\"150ms\", \"300ms\"]"),
    ("think", "[\"0ms\", \"20ms\"]"),
    ("mix", "{ \"get\": 1, \"put\": 1 }"),
    ("reads", "{ \"log\": 1, \"read_index\": 1 }"),
    ("periodic", "{ \"amplitude\": \"1%\", \"period\": \"10s\" }"),
    ("links", "[{ \"from\": 0, \"to\": 1, \"loss\": \"10%\" }]"),
    ("op", "{ \"put\": { \"key\": \"x\", \"value\": \"1\" } }"),
    ("get", "\"x\""),
    ("delete", "\"x\""),
    ("put", "{ \"key\": \"x\", \"value\": \"1\" }"),
    ("cas", "{ \"key\": \"x\", \"expected\": \"1\", \"value\": \"2\" }"),
    ("append", "{ \"key\": \"x\", \"value\": \"1\" }"),
    ("stop", "\"the reason\""),
    ("live", "{ \"within\": \"20s\" }"),
    ("core", "{ \"quorum\": { \"connectivity\": \"chain\" } }"),
    ("snapshot", "{ \"index\": 3, \"term\": 1 }"),
];

/// Returns an example of what stands under `key`. `around` is the nearest key outside of it, if there is one.
pub(super) fn of(key: &str, around: Option<&str>) -> Option<String> {
    let entry = format!("\"{key}\": {}", value(key, around)?);
    Some(match around {
        Some(verb @ ("assert" | "until" | "try_until" | "pin")) => format!("{{ \"{verb}\": {{ {entry} }} }}"),
        Some("steps" | "then" | "else" | "that" | "all" | "any" | "not" | "pins") => format!("{{ {entry} }}"),
        _ => entry,
    })
}

fn value(key: &str, around: Option<&str>) -> Option<&'static str> {
    let table = match around {
        None => FIELDS,
        Some("steps" | "then" | "else") => STEPS,
        Some("assert" | "until" | "try_until" | "always" | "if" | "that" | "all" | "any" | "not") => {
            PREDICATES
        }
        Some("pin" | "pins") => PINS,
        Some(_) => EVERYWHERE,
    };
    table.iter().find(|(name, _)| *name == key).map(|(_, value)| *value)
}

/// Returns the first field in the example for `key`, if that is an object.
/// A value without a key most likely belongs there.
pub(super) fn first_field(key: &str, around: Option<&str>) -> Option<&'static str> {
    value(key, around)?.strip_prefix("{ \"")?.split('"').next()
}

/// Returns the entry of `field` in an example, with its key.
pub(super) fn find(example: &Value<'_>, field: &str) -> Option<String> {
    match example {
        Value::Object(object) => object.properties.iter().find_map(|property| {
            if property.name.as_str() == field {
                return Some(format!("\"{field}\": {}", written(&property.value)));
            }
            find(&property.value, field)
        }),
        Value::Array(array) => array.elements.iter().find_map(|element| find(element, field)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Predicate, Scenario, Step};

    fn read(fields: &str) {
        let text = format!("{{ \"name\": \"x\", \"nodes\": 5, {fields} }}");
        // A field may stand twice only if it replaces a default of this test.
        let text =
            if fields.starts_with("\"name\"") { text.replacen("\"name\": \"x\", ", "", 1) } else { text };
        let text =
            if fields.starts_with("\"nodes\"") { text.replacen("\"nodes\": 5, ", "", 1) } else { text };
        Scenario::parse("example", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    }

    #[test]
    fn every_step_predicate_and_field_has_an_example_that_can_be_read() {
        let steps = |steps: &str| read(&format!("\"workload\": {{}}, \"steps\": [{steps}]"));
        for verb in Step::verbs() {
            steps(&of(verb, Some("steps")).expect(verb));
        }
        for name in Predicate::NAMES {
            steps(&format!("{{ \"assert\": {} }}", of(name, Some("that")).expect(name)));
        }
        for (kind, _) in PINS {
            steps(&of(kind, Some("pin")).unwrap());
        }
        for (field, _) in FIELDS {
            read(&of(field, None).unwrap());
        }
    }
}
