//! The steps that a server cannot do: those that need its Raft, or more than its client offers.

use crate::{Operation, Pin, Predicate, Step, Target};
use seaworthy_node::{ClientOperation, ServerOffer};
use serde_json::Value;

const INSIDE: &str = "shows no terms, logs or messages of its Raft to a step";

/// Returns why a server cannot do a step.
pub(crate) fn against_step(step: &Step, offer: &ServerOffer) -> Option<&'static str> {
    let own = match step {
        Step::Propose(_) | Step::Read(_) => Some("takes requests only from clients: use `call`"),
        Step::Elect(_)
        | Step::Campaign(_)
        | Step::Transfer(_)
        | Step::HandOver(_)
        | Step::Change(_)
        | Step::Replace(_)
        | Step::Snapshot(_)
        | Step::Compact(_) => Some("is operated only through its client: use `administer`"),
        Step::Provoke(_) | Step::Redirect(_) | Step::Pin(Pin::Message(_)) => Some(INSIDE),
        Step::Administer(administer) => (!offer.administers(administer.operation.as_str()))
            .then_some("has no such administrative operation in its client"),
        Step::Call(call) => against_call(&call.op, offer),
        _ => step.predicate().is_some_and(looks_inside).then_some(INSIDE),
    };

    let targets = step.named_targets();
    let is_inner =
        |it: &Target| matches!(it, Target::LeaderOfTerm(_) | Target::Candidates | Target::Learners);
    let lacks_leader = step.needs_leader() && !offer.names_leader();
    own.or_else(|| targets.iter().any(is_inner).then_some(INSIDE))
        .or_else(|| lacks_leader.then_some("has no `Leader` in its client"))
}

fn against_call(operation: &Operation, offer: &ServerOffer) -> Option<&'static str> {
    const EMPTY: &str = "takes an empty value for none";
    let is_offered = match operation {
        Operation::Put(write) | Operation::Append(write) if write.value.is_empty() => return Some(EMPTY),
        Operation::Cas(cas) if cas.value.is_empty() || cas.expected.as_deref() == Some("") => {
            return Some(EMPTY);
        }
        Operation::Get(read) if offer.is_log() && read.key.number().is_none() => {
            return Some("is a log: `get` takes a position, such as `k7`");
        }
        // A scenario that was written for keys would expect a `get` to leave its value in place.
        _ if offer.is_queue() && operation.key().is_some_and(|key| key.as_str() != ServerOffer::QUEUE) => {
            return Some("is a queue: a `call` takes the key `queue`");
        }
        Operation::Execute(json) | Operation::Query(json) if serde_json::from_str::<Value>(json).is_err() => {
            return Some("takes a command or a query only as valid JSON");
        }

        Operation::Get(_) | Operation::Put(_) => offer.stores_values(),
        Operation::Append(_) => offer.is_log(),
        Operation::Cas(_) => offer.offers(ClientOperation::CompareAndSwap),
        Operation::Delete(_) if offer.is_queue() => offer.offers(ClientOperation::Acknowledge),
        Operation::Delete(_) => offer.offers(ClientOperation::Delete),
        Operation::Execute(_) => offer.offers(ClientOperation::Execute),
        Operation::Query(_) => offer.offers(ClientOperation::Query),
    };
    (!is_offered).then_some("lacks the operation of a `call` in its client")
}

fn looks_inside(predicate: &Predicate) -> bool {
    match predicate {
        Predicate::SingleLeader(asked) => asked.term_above.is_some() || asked.same_term_as.is_some(),
        Predicate::All(_) | Predicate::Any(_) | Predicate::Not(_) => {
            predicate.parts().iter().any(looks_inside)
        }
        Predicate::NoLeader(_)
        | Predicate::LeaderIs(_)
        | Predicate::Up(_)
        | Predicate::Count(_)
        | Predicate::Halted(_)
        | Predicate::Printed(_)
        | Predicate::Elapsed(_)
        | Predicate::Calls(_)
        | Predicate::ClientsDone(_)
        | Predicate::WithoutService(_)
        | Predicate::BuiltinOnly(_) => false,
        _ => true,
    }
}
