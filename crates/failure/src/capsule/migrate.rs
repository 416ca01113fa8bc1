//! Turns the capsule of an earlier version into one of today's. Its scenarios, its violations and the text of
//! its signature are translated by the crates that define them.
//!
//! | case | file in `tests/promises/stored/capsules` |
//! |---|---|
//! | a signature that today's rules do not give to its violation | `other_signature_v7.json` |
//! | another Raft, which was checked without notes | `node_command_v14.json` |
//! | no `origin`, and the name of a drawn scenario | `election_safety_v30.json` |
//! | no `origin`, and the name of a shrunk scenario | `shrunk_v7.json` |
//! | no `origin`, and the name of a drawn scenario that checks its steps | `checked_steps_v7.json` |
//! | no `origin`, and any other name | `operations_v19.json` |

use super::Capsule;
use seaworthy_fuzz::Strategy;
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Origin, Scenario};

/// Gives a capsule that was read what earlier versions have left out.
pub(super) fn upgrade(capsule: &mut Capsule) {
    // An equal signature stays, so that it is written again as it was stored.
    let signature = capsule.violation.signature();
    if signature != capsule.signature {
        capsule.signature = signature;
    }

    if capsule.scenario.implementation.is_some() && !capsule.lenient {
        capsule.scenario.strict = true;
        if let Some(reproduction) = &mut capsule.reproduction {
            reproduction.scenario.strict = true;
        }
    }

    if capsule.origin.is_none() {
        capsule.scenario.origin = origin_in_old_name(&capsule.scenario).into();
    }
}

/// Returns the origin of the scenario in a capsule that has no field for it.
fn origin_in_old_name(scenario: &Scenario) -> Origin {
    match scenario.name.split_once('_') {
        // No strategy checks steps. As a drawn one, the scenario would lose a failure that is an idle step.
        Some(("fuzz", _)) if scenario.check_steps => Origin::Written,
        Some(("fuzz", strategy)) => strategy.parse().map_or(Origin::Written, Strategy::origin),
        Some(("shrunk", property)) if property.parse::<Property>().is_ok() => Origin::Shrunk,
        _ => Origin::Written,
    }
}
