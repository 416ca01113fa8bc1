//! Gives each node's events to a new node that runs alone, and compares the answers.

use super::advice::Mistake;
use super::evidence::{Evidence, ObservedMistake, event_name};
use seaworthy_node::Implementation;
use seaworthy_node::transcript::{Exchange, Life, Transcript};
use sim_core::order::sort;

/// The number of replays. A hash map with two keys has the same order in all of them once in 256 times.
const REPLAYS: usize = 8;

/// Returns the answers of a new node to the events of a life, up to a panic.
pub(super) fn replayed(life: &Life, implementation: &Implementation) -> Vec<Exchange> {
    let transcript = Transcript::default();
    // The transcript shows a panic.
    let _ = sim_core::catch_panic(|| life.replay(&transcript.watch(implementation, life.node)));
    transcript.finish().into_iter().flat_map(|life| life.exchanges).collect()
}

/// Returns an answer in a form that can be compared. Of a message, that is only its description.
fn lines(exchange: &Exchange) -> Vec<String> {
    let leader = exchange.answer.as_ref().map(|answer| format!("{:?}", answer.leader));
    exchange.actions().iter().map(|action| format!("{action:?}")).chain(leader).collect()
}

/// Returns the position of the first answer that differs.
fn first_difference(one: &[Exchange], other: &[Exchange]) -> Option<usize> {
    one.iter().zip(other).position(|(one, other)| lines(one) != lines(other))
}

/// Checks that every answer follows from the events of its node.
pub(super) fn check(evidence: &Evidence) -> Option<ObservedMistake> {
    let replay = |life: &Life| replayed(life, &evidence.implementation);
    let (life, at, alone) = evidence.lives.iter().find_map(|life| {
        // One replay of each life finds all but a rare order.
        let alone = replay(life);
        Some((life, first_difference(&life.exchanges, &alone)?, alone))
    })?;

    let sorted = |exchange: &Exchange| {
        let mut lines = lines(exchange);
        sort(&mut lines);
        lines
    };
    let subject = format!("node {} answered {}", life.node, event_name(&life.exchanges[at]));
    Some(if sorted(&life.exchanges[at]) == sorted(&alone[at]) {
        Mistake::HashOrder.because(format!(
            "{subject} with the same actions in another order when it got the same events again"
        ))
    } else if (0..REPLAYS).all(|_| first_difference(&alone, &replay(life)).is_none()) {
        Mistake::SharedState
            .because(format!("{subject} differently when it got the same events without the other nodes"))
    } else {
        Mistake::Randomness.because(format!("{subject} differently when it got the same events again"))
    })
}
