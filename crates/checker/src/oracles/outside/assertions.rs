//! Turns the failed assertion of a server into a violation.

use crate::oracles::Violations;
use seaworthy_record::record::{Assertion, AssertionKind};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{ProcessId, Stamp};

/// Reports a failed assertion. Without `compares_replicas`, an agreement fails as any other does.
pub(super) fn report(
    assertion: &Assertion,
    compares_replicas: bool,
    stamp: Stamp,
    node: ProcessId,
    violations: &mut Violations,
) {
    let Assertion { kind, message, location, details, .. } = assertion;
    if *kind == AssertionKind::Agreement && compares_replicas {
        let details = details.trim_matches('"').to_string();
        return violations
            .add(Property::StateMachineSafety, stamp, node, || Facts::ReplicasDisagree { details });
    }

    violations.add(Property::NoPanic, stamp, node, || Facts::ServerAssertion {
        message: message.to_string(),
        location: location.to_string(),
        details: details.to_string(),
    });
}
