//! Holds back the answers that lag behind the stream, until later calls show why.
//!
//! A read that names an old revision, or lacks an entry of the log, is a violation. But it looks the same
//! whether that read is stale or the writes are lost. So the run goes on. The read was stale if the stream
//! continues after those writes, and they are lost if it continues before them.

use core::ops::RangeInclusive;
use seaworthy_record::record::Stream;
use seaworthy_record::violation::{Anomaly, Facts, Sighting};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};
use std::collections::BTreeSet;

/// The record at which each node has last stopped.
pub(in crate::oracles::outside) type LastCrashes = SmallMap<ProcessId, u64>;

/// The answers that have lagged, in order.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::oracles::outside) struct Lags(Vec<Lag>);

/// An answer that lacks something which was known when its call began.
#[derive(Clone, Debug, Hash)]
pub(in crate::oracles::outside) struct Lag {
    pub(in crate::oracles::outside) stamp: Stamp,
    known: Sighting,
    pub(in crate::oracles::outside) read: Sighting,
    /// What later calls have shown.
    proven: Option<Anomaly>,
}

impl Lags {
    pub(super) fn add(&mut self, stamp: Stamp, known: Sighting, read: Sighting) {
        self.0.push(Lag { stamp, known, read, proven: None });
    }

    /// Notes that a call which began at this record has shown that the stream still has these positions.
    pub(super) fn confirm(&mut self, began: u64, positions: RangeInclusive<u64>) {
        for lag in &mut self.0 {
            if lag.stamp.number < began && positions.contains(&lag.known.position) {
                lag.proven.get_or_insert(Anomaly::StaleRead);
            }
        }
    }

    /// Returns the first answer that has shown the same loss as a violation does now.
    pub(in crate::oracles::outside) fn first_sign(
        &mut self,
        facts: &Facts,
        crashes: &LastCrashes,
    ) -> Option<Lag> {
        let position = match facts {
            Facts::EntryLost { entry, .. } => entry.position,
            Facts::PositionReused { second, .. } | Facts::PositionWentBack { second, .. } => second.position,
            Facts::WriteRepeated { first, second } | Facts::EntryRepeated { first, second } => {
                first.position.min(second.position)
            }
            _ => return None,
        };

        let nodes = Vec::from_iter(facts.sightings().iter().filter_map(|sighting| sighting.node));
        let is_undone = |lag: &Lag| lag.proven.is_none() && position <= lag.known.position;
        self.prove_loss(|lag| is_undone(lag) || lag.follows_restart(&nodes, crashes))
    }

    /// Returns the first answer that explains why a node differs from the other replicas.
    pub(in crate::oracles::outside) fn first_sign_at(
        &mut self,
        node: ProcessId,
        crashes: &LastCrashes,
    ) -> Option<Lag> {
        self.prove_loss(|lag| lag.follows_restart(&[node], crashes))
    }

    /// Counts the chosen answers as signs of a lost write, and returns the first.
    fn prove_loss(&mut self, is_sign: impl Fn(&Lag) -> bool) -> Option<Lag> {
        let mut first = None;
        for lag in self.0.iter_mut().filter(|lag| is_sign(lag)) {
            lag.proven = Some(Anomaly::LostWrite);
            first.get_or_insert_with(|| lag.clone());
        }
        first
    }

    /// Returns each answer with its anomaly. `crashes` are the records at which nodes have stopped.
    pub(in crate::oracles::outside) fn named(
        &self,
        crashes: &BTreeSet<u64>,
    ) -> impl Iterator<Item = (&Lag, Anomaly)> {
        self.0.iter().map(|lag| {
            let has_crash = crashes.range(lag.known.record..).next().is_some_and(|it| *it < lag.stamp.number);
            let likely = if has_crash { Anomaly::MissingWrite } else { Anomaly::StaleRead };
            (lag, lag.proven.unwrap_or(likely))
        })
    }
}

impl Lag {
    /// Returns whether one of these nodes has given it since its last crash. That node may have come back
    /// without writes that the others still have.
    fn follows_restart(&self, nodes: &[ProcessId], crashes: &LastCrashes) -> bool {
        let node = self.read.node.filter(|node| nodes.contains(node));
        node.and_then(|node| crashes.get(&node)).is_some_and(|crash| *crash < self.stamp.number)
    }

    pub(in crate::oracles::outside) fn facts(&self, stream: Stream, anomaly: Anomaly) -> Facts {
        let Self { known, read, .. } = self.clone();
        let anomaly = Some(anomaly);
        match stream {
            Stream::Keys => Facts::PositionWentBack { stream, first: known, second: read, anomaly },
            Stream::Log => Facts::EntryLost { entry: known, read, count: 1, anomaly },
        }
    }
}
