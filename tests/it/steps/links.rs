//! Steps for links.

use super::{Example, assert_effects, fails};

pub(crate) const EXAMPLES: &[Example] = &[
    (
        "isolate",
        r#""steps": [LED, { "isolate": "l" }, { "until": { "that": { "single_leader": { "not": "l" } } } }]"#,
    ),
    (
        "reconnect",
        r#""steps": [LED, { "isolate": "l" }, { "until": { "that": { "single_leader": { "not": "l" } } } },
        { "reconnect": "l" }, { "until": { "that": { "role": { "of": "l", "is": "follower" } } } }]"#,
    ),
    (
        "cut",
        r#""steps": [LED, { "cut": { "from": "l", "to": "all" } },
        { "until": { "that": { "single_leader": { "not": "l" } } } }]"#,
    ),
    (
        "join",
        r#""steps": [LED, { "cut": { "from": "l", "to": "all" } }, { "join": { "from": "l", "to": "all" } },
        { "always": { "that": { "leader_is": "l" }, "during": "1s" } }]"#,
    ),
    (
        "partition",
        r#""steps": [LED, { "partition": [["l"], ["f", "g"]] },
        { "until": { "that": { "single_leader": { "not": "l" } } } }]"#,
    ),
    (
        "heal",
        r#""steps": [LED, { "partition": [["l"], ["f", "g"]] }, "heal",
        { "always": { "that": { "leader_is": "l" }, "during": "1s" } }]"#,
    ),
    (
        "hold",
        r#""steps": [LED, { "hold": "l" }, { "propose": "x" }, { "sleep": "100ms" }, { "assert": { "not_committed": "x" } }]"#,
    ),
    (
        "release",
        r#""steps": [LED, { "hold": "l" }, { "propose": "x" }, { "sleep": "10ms" }, { "release": "l" },
        { "until": { "that": { "committed": { "command": "x" } }, "within": "140ms" } }]"#,
    ),
    (
        "clog",
        r#""steps": [LED, { "clog": { "from": "l", "to": "all", "for": "80ms" } }, { "propose": "x" }, { "sleep": "70ms" },
        { "assert": { "not_committed": "x" } }]"#,
    ),
    (
        "set_link",
        r#""steps": [LED, { "set_link": { "from": "l", "to": "all", "corrupt": "100%" } }, { "propose": "x" },
        { "sleep": "100ms" }, { "assert": { "not_committed": "x" } }]"#,
    ),
];

#[test]
fn every_step_has_an_effect() {
    assert_effects(EXAMPLES);
}

#[test]
fn a_node_in_two_groups_of_a_partition_is_reported() {
    fails(
        r#""steps": [LED, { "partition": [["l"], ["leader", "f"]] }]"#,
        "is in two groups of the partition",
    );
}
