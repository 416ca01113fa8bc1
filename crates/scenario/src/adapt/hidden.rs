//! The written scenarios that need what the adapter of a node does not show.

use crate::{Expect, Pin, Predicate, Scenario, Step};
use seaworthy_node::{Declaration, Difference, Feature};
use seaworthy_record::violation::Property;

/// Returns what a node hides that a scenario needs.
pub(super) fn against(scenario: &Scenario, node: &Declaration) -> Option<&'static str> {
    let abilities = node.abilities();
    let pins_message = scenario.pins.iter().any(|pin| matches!(pin, Pin::Message(_)));
    if abilities.hides_messages && (pins_message || scenario.has_step(&names_kind_of_message)) {
        return Some("does not describe its messages, and the scenario names a kind of message");
    }
    if abilities.hides_messages && scenario.expect == Expect::Violation(Property::MessageSanity) {
        return Some("does not describe its messages, and the scenario demands a wrong one");
    }
    if !abilities.hides_roles {
        return None;
    }

    let voters =
        scenario.members.as_ref().map_or_else(|| scenario.nodes.into(), |members| members.voters.len());
    if voters == 1 {
        return Some("shows no role in its status, and nothing else shows that a single voter leads");
    }
    let may_check_quorum = node.has(Feature::CheckQuorum) || node.differs(Difference::AlwaysChecksQuorum);
    let checks_quorum = (0..scenario.nodes).any(|node| scenario.options_of(node).check_quorum);
    (may_check_quorum && checks_quorum)
        .then_some("shows no role in its status, and nothing else shows a leader that steps down")
}

fn names_kind_of_message(step: &Step) -> bool {
    match step {
        Step::DropPending(pending) | Step::DuplicatePending(pending) | Step::HoldPending(pending) => {
            pending.kind.is_some()
        }
        Step::Deliver(deliver) => deliver.kind.is_some(),
        Step::DeliverOne(deliver) => deliver.kind.is_some() || deliver.term.is_some(),
        Step::Pin(pin) => matches!(pin, Pin::Message(_)),
        _ => step.predicate().is_some_and(counts_kind_of_message),
    }
}

fn counts_kind_of_message(predicate: &Predicate) -> bool {
    match predicate {
        Predicate::Messages(messages) => messages.kind.is_some() || messages.with_entries.is_some(),
        Predicate::MessageBytes(bytes) => bytes.kind.is_some() || bytes.with_entries.is_some(),
        Predicate::BuiltinOnly(_) => false,
        _ => predicate.parts().iter().any(counts_kind_of_message),
    }
}
