//! What a search knows about each piece of work: where it can be held, and what has run meanwhile.

use super::{Sighting, add, is_default};
use crate::trials::overlaps::Work;
use seaworthy_node::ServerOffer;
use serde::{Deserialize, Serialize};
use sim_core::small_map::{SmallMap, SmallSet};

/// The most parents that are kept for a piece. Each has other settings, and other nodes in each role.
const PARENTS_MAX: usize = 3;

/// The pieces of work of a server. Those of several runs or chunks can be merged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(in crate::trials) struct Pieces(SmallMap<Work, Piece>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Piece {
    /// Its places in the first discovery run that has shown it, and in the latest ones. The most promising
    /// place of a run comes first.
    #[serde(skip_serializing_if = "is_default")]
    parents: Vec<Vec<Sighting>>,
    /// The number of overlaps that were planned, by the work that runs meanwhile.
    #[serde(skip_serializing_if = "is_default")]
    tries: SmallMap<Work, u64>,
    /// The work of those that were made. The others did not fit their scenario or the scope.
    #[serde(skip_serializing_if = "is_default")]
    made: SmallSet<Work>,
}

impl Pieces {
    /// Returns all pieces of a server, with nothing known about them.
    pub(in crate::trials) fn of(server: &ServerOffer) -> Self {
        Self(Work::all(server).into_iter().map(|work| (work, Piece::default())).collect())
    }

    /// Adds what later runs have shown.
    pub(in crate::trials) fn merge(&mut self, later: &Self) {
        for (work, later) in &later.0 {
            for places in &later.parents {
                self.add_parent(work, places.clone());
            }

            let piece = self.0.get_or_default(work.clone());
            for (other, count) in &later.tries {
                add(piece.tries.get_or_default(other.clone()), *count);
            }
            piece.made.extend(later.made.iter().cloned());
        }
    }

    /// Adds the places at which one discovery run has shown a piece.
    pub(in crate::trials) fn add_parent(&mut self, work: &Work, places: Vec<Sighting>) {
        let parents = &mut self.0.get_or_default(work.clone()).parents;
        if !places.is_empty() {
            parents.push(places);
        }
        if parents.len() > PARENTS_MAX {
            parents.remove(1);
        }
    }

    /// Counts a planned overlap.
    pub(in crate::trials) fn count(&mut self, held: Work, other: &Work, is_made: bool) {
        let piece = self.0.get_or_default(held);
        add(piece.tries.get_or_default(other.clone()), 1);
        if is_made {
            piece.made.insert(other.clone());
        }
    }

    /// Returns the places of a piece, by their parents. No list of places is empty after a merge.
    pub(in crate::trials) fn parents(&self, work: &Work) -> &[Vec<Sighting>] {
        self.0.get(work).map_or(&[], |piece| &piece.parents)
    }

    pub(in crate::trials) fn tries(&self, held: &Work, other: &Work) -> u64 {
        self.0.get(held).and_then(|piece| piece.tries.get(other)).copied().unwrap_or(0)
    }

    /// Returns each pair of a held piece and another, and whether an overlap was made for it.
    pub(in crate::trials) fn pairs(&self) -> impl Iterator<Item = (&Work, &Work, bool)> {
        self.0.iter().flat_map(|(held, piece)| {
            self.0.keys().map(move |other| (held, other, piece.made.contains(other)))
        })
    }
}
