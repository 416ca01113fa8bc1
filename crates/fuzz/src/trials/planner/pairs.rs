//! Chooses the next overlaps. Each pair of pieces of work is tried before any is repeated, and then the pairs
//! with the fewest tries come first. A group holds one piece, and runs each other piece meanwhile.

use super::{Planned, TrialContext, in_order};
use crate::shares::weighted;
use crate::stream_for;
use crate::trials::actions::Action;
use crate::trials::discovery::Discovery;
use crate::trials::overlaps::{Held, Work};
use crate::trials::points::{InjectionPoints, Pieces, Sighting};
use seaworthy_node::ServerOffer;
use sim_core::RandomStream;

/// Returns overlaps with a common parent, or none if this lane has no pair that is due.
pub(super) fn group(all: &InjectionPoints, context: &TrialContext<'_>) -> Vec<Planned> {
    let Some(server) = context.node.server() else { return Vec::new() };
    let mut works = Work::all(server);
    stream_for(context.seed, &format!("pieces of shard {}", context.shard.index)).shuffle(&mut works);

    let (round, due_pieces) = due(&all.pieces, &works);
    // The pieces that no discovery run has shown yet come before any repetition.
    if round > 0 && !(0..Discovery::ALL.len() as u64).all(|number| all.discovery_runs.contains(&number)) {
        return Vec::new();
    }

    let work = if round == 0 {
        own_piece(&due_pieces, &works, context)
    } else {
        // Repetitions draw their details, so several lanes can hold one piece.
        (0..=context.lane.index).zip(due_pieces.iter().cycle()).last().map(|(_, work)| *work)
    };
    let Some(work) = work else { return Vec::new() };

    // These draws depend on no cost, so that the forecast can make them too.
    let stream =
        &mut stream_for(context.seed, &format!("round {round} of {work} in chunk {}", context.chunk));
    let parents = all.pieces.parents(work);
    let places = if round == 0 { &parents[0] } else { stream.pick(parents) };
    // Two lanes that draw the same hold still differ in its details.
    let variant = round.saturating_mul(context.lane.count).saturating_add(round.min(1) * context.lane.index);
    let others = works.iter().filter(|other| all.pieces.tries(work, other) == round);
    in_order(others.map(|other| {
        let (sighting, held) =
            if round == 0 { first_hold(work, places, server) } else { later_hold(places, server, stream) };
        let planned = Planned::at(sighting, Action::Overlap(held, other.clone()), variant);
        (sighting, Planned { held: Some(work.clone()), ..planned })
    }))
}

/// Returns the first of the `untried` pieces that no other lane takes. The lanes of a wave divide those that
/// all of them know.
fn own_piece<'a>(untried: &[&'a Work], works: &'a [Work], context: &TrialContext<'_>) -> Option<&'a Work> {
    let (round, shared) = due(&context.known.pieces, works);
    let lanes = || (0..context.lane.count).cycle().zip(&shared);
    let is_taken =
        |work| round == 0 && lanes().any(|(lane, other)| *other == work && lane != context.lane.index);
    untried.iter().copied().find(|work| !is_taken(*work))
}

/// Returns the fewest tries of any pair that can be tried, and the pieces that are held in such pairs.
fn due<'a>(pieces: &Pieces, works: &'a [Work]) -> (u64, Vec<&'a Work>) {
    let fewest = |work| works.iter().map(|other| pieces.tries(work, other)).min().unwrap_or(0);
    let seen = || works.iter().filter(|work| !pieces.parents(work).is_empty());
    let round = seen().map(fewest).min().unwrap_or(0);
    (round, seen().filter(|work| fewest(work) == round).collect())
}

/// Chooses the most promising hold. A single thread leaves the rest of the node free for the other work. But
/// writes often have one thread with all other work, which can only go on if the disk answers late.
fn first_hold<'a>(work: &Work, places: &'a [Sighting], server: &ServerOffer) -> (&'a Sighting, Held) {
    let best = &places[0];
    let held = match best.place.visit {
        Some(_) if server.stalls_at_sites && *work != Work::Writes => Held::Thread,
        Some(_) => Held::Disk,
        None => Held::Link,
    };
    (best, held)
}

fn later_hold<'a>(
    places: &'a [Sighting],
    server: &ServerOffer,
    stream: &mut RandomStream,
) -> (&'a Sighting, Held) {
    let sighting = stream.pick(places);
    let can_stall = server.stalls_at_sites && sighting.place.visit.is_some();
    let weights = [(Held::Thread, if can_stall { 2 } else { 0 }), (Held::Disk, 2), (Held::Link, 1)];
    (sighting, weighted(stream, weights))
}
