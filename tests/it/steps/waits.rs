//! A wait that may time out.

use super::{Example, assert_effects};
use crate::support::passes;

pub(super) const EXAMPLES: &[Example] =
    &[("try_until", r#""steps": [{ "try_until": "single_leader" }, { "assert": "single_leader" }]"#)];

#[test]
fn the_step_has_its_effect() {
    assert_effects(EXAMPLES);
}

#[test]
fn after_its_time_limit_a_known_name_keeps_its_nodes_and_a_new_one_has_none() {
    passes(
        r#""steps": [{ "try_until": { "that": "single_leader", "bind": "old" } }, { "mark": "m" },
        { "try_until": { "single_leader": { "not": "old" }, "within": "1s", "bind": "old" } },
        { "try_until": { "single_leader": { "not": "old" }, "within": "1s", "bind": "new" } },
        { "assert": { "leader_is": "old" } }, { "assert": { "count": { "of": "new", "equals": 0 } } },
        { "assert": { "elapsed": { "since": "m", "at_least": "2s" } } }]"#,
    );
}
