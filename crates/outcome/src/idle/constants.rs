//! Finds the predicates whose bounds give the same result in every run.

use seaworthy_scenario::{
    Amount, Calls, Count, CountOf, DiskBytes, Elapsed, IndexIs, IndexRef, LeadersElected, MessageBytes,
    Messages, Predicate, Reads, Target, TermIs, WithoutService,
};
use sim_core::Span;
use sim_core::small_map::SmallSet;

/// Returns which predicate is constant in a cluster of this many nodes, why, and the correction. Does not
/// look at its parts.
pub(super) fn why_constant(predicate: &Predicate, nodes: u16) -> Option<String> {
    let name = predicate.name();
    let nodes = u64::from(nodes);
    let (bounds, most) = match predicate {
        Predicate::Vote(asked) if asked.is.as_ref().and_then(size).is_some_and(|size| size > 1) => {
            return Some("a `vote` for several nodes, which never holds: use `any` with one for each".into());
        }
        Predicate::Messages(Messages { kind: Some(kind), from: None, .. })
        | Predicate::MessageBytes(MessageBytes { kind: Some(kind), from: None, .. })
            if kind.name() == "ClientRequest" =>
        {
            return Some(format!(r#"a `{name}` that counts only what nodes send: add "from": "clients""#));
        }
        Predicate::Committed(asked) => (asked.on?, asked.among.as_ref().and_then(size).unwrap_or(nodes)),
        Predicate::Up(bounds) => (*bounds, nodes),
        Predicate::Count(CountOf { of, at_least, at_most, equals }) => {
            let is_one = matches!(of, Target::Leader | Target::LeaderOfTerm(_) | Target::Follower(_));
            let bounds = Count { at_least: *at_least, at_most: *at_most, equals: *equals };
            (bounds, if is_one { 1 } else { size(of).unwrap_or(nodes) })
        }
        _ => (unlimited_bounds(predicate)?, u64::MAX),
    };

    if bounds.at_least.max(bounds.equals).is_some_and(|least| least > most) {
        return Some(format!("a `{name}` that never holds: it asks for {bounds} nodes of at most {most}"));
    }
    let is_always_met = bounds.holds(0) && bounds.holds(most);
    is_always_met.then(|| format!("a `{name}` whose bounds cannot fail: tighten them"))
}

/// Returns the number of nodes of a target that lists them.
fn size(target: &Target) -> Option<u64> {
    Some(SmallSet::from_iter(target.literal()?).len() as u64)
}

/// Returns the bounds on a number that has no natural limit, if all of them are written as numbers.
fn unlimited_bounds(predicate: &Predicate) -> Option<Count> {
    Some(match *predicate {
        Predicate::Messages(Messages { at_least, at_most, .. })
        | Predicate::MessageBytes(MessageBytes { at_least, at_most, .. })
        | Predicate::Calls(Calls { at_least, at_most, .. })
        | Predicate::Reads(Reads { at_least, at_most, .. })
        | Predicate::LeadersElected(LeadersElected { at_least, at_most, .. })
        | Predicate::DiskBytes(DiskBytes { at_least, at_most, .. }) => {
            Count { at_least, at_most, equals: None }
        }
        Predicate::LogLength(Amount { at_least, at_most, equals, .. })
        | Predicate::StorageOperations(Amount { at_least, at_most, equals, .. }) => {
            Count { at_least, at_most, equals }
        }
        Predicate::CommitIndex(IndexIs { at_least, equals, .. })
        | Predicate::LastIndex(IndexIs { at_least, equals, .. }) => Count { at_least, at_most: None, equals },
        Predicate::Term(TermIs { at_least: Some(least), above: None, equals: None, .. }) => {
            Count::at_least(least)
        }
        Predicate::Elapsed(Elapsed { at_least, at_most, .. })
        | Predicate::WithoutService(WithoutService { at_least, at_most, .. }) => {
            Count { at_least: at_least.map(Span::nanos), at_most: at_most.map(Span::nanos), equals: None }
        }
        Predicate::Index(ref asked) => match (&asked.at_least, &asked.at_most, &asked.equals) {
            (Some(IndexRef::Number(least)), None, None) => Count::at_least(*least),
            _ => return None,
        },
        _ => return None,
    })
}
