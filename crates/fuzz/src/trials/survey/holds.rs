//! Finds the places at which an overlap can hold each piece of work of a discovery run.

use super::stages::Part;
use super::{Survey, Visit};
use crate::stream_for;
use crate::trials::discovery::Phase;
use crate::trials::overlaps::Work;
use crate::trials::points::{Pieces, Sighting};
use seaworthy_scenario::SiteAction;

/// The most places for a piece in one run. More would enlarge the results, and few campaigns would try them.
const PLACES_MAX: usize = 8;

impl Survey<'_> {
    pub(super) fn find_pieces(&self, phases: &[Phase]) -> Pieces {
        let mut pieces = Pieces::default();
        for same_work in phases.chunk_by(|one, other| one.work == other.work) {
            let work = &same_work[0].work;
            let mut of_parts = Vec::new();
            for phase in same_work {
                of_parts.extend(self.workers(phase).into_iter().map(|node| self.places(phase, node)));
            }
            stream_for(self.run.outcome.seed, &work.to_string()).shuffle(&mut of_parts);

            // Each node gives its best place before any gives its second.
            let of_rank = |rank| of_parts.iter().filter_map(move |places| places.get(rank).cloned());
            pieces.add_parent(work, (0..PLACES_MAX).flat_map(of_rank).take(PLACES_MAX).collect());
        }
        pieces
    }

    /// Returns the nodes that take part in the work of a phase. All voters store a membership change.
    fn workers(&self, phase: &Phase) -> Vec<u16> {
        match phase.node {
            Some(node) if phase.work != Work::Membership => vec![node],
            _ if phase.work == Work::Writes => self.victims.all.clone(),
            _ => self.connected_voters(),
        }
    }

    /// Returns the places of a node, the most promising first. A rename puts the result of long work in place
    /// of a file that may have changed meanwhile. The middle sync lies well within the work.
    fn places(&self, phase: &Phase, node: u16) -> Vec<Sighting> {
        let part = self.part(node, self.records_of(phase));
        let Part { all, syncs, .. } = &part;
        let sync = |number: usize| syncs.get(number).map(|(index, _)| *index);
        let at_files = [self.last_of(SiteAction::Rename, &part), sync(syncs.len() / 2), sync(0)];

        let mut visits = Vec::from_iter(at_files.into_iter().flatten().map(|index| (index, true)));
        visits.dedup();
        // The request exists even if the node shows nothing of an operation.
        let start = all.first().copied().or_else(|| self.request_in(phase));
        visits.extend(start.map(|index| (index, false)));

        let sighting = |(index, is_at_file)| self.sighting_of(Visit { index, node, is_at_file });
        visits.into_iter().filter_map(sighting).collect()
    }
}
