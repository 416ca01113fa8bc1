//! The known injection points of a server, and the faults that were tried at each.

mod pieces;

pub(super) use pieces::Pieces;

use super::{Place, Trial, templates};
use seaworthy_outcome::add_counts;
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use sim_core::small_map::SmallMap;
use std::collections::{BTreeMap, BTreeSet};

/// The most injection points of each kind. Random names would otherwise fill the memory.
pub(super) const POINTS_MAX: usize = 2_000;

/// The most runs that are kept for an injection point. More would vary the parents of its trials, but enlarge
/// the results.
const SIGHTINGS_MAX: usize = 4;

/// Visits are counted until an injection point has this many. It is not rare then. Further counts would only
/// enlarge the results.
pub(super) const VISITS_MAX: u64 = 1_000;

/// The injection points of some runs. The results of several runs or chunks can be merged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InjectionPoints {
    /// By their descriptions.
    pub(super) all: BTreeMap<String, InjectionPoint>,
    /// The signatures of all failures.
    pub(super) signatures: BTreeSet<String>,
    /// The cost of the trials that have only repeated such a failure, by their action.
    pub(super) wasted: BTreeMap<String, u64>,
    /// The numbers of the planned discovery runs, including those that the server does not allow.
    #[serde(rename = "tours")]
    pub(super) discovery_runs: BTreeSet<u64>,
    #[serde(rename = "tour_cost")]
    pub(super) discovery_cost: u64,
    /// The cost of the trials that inject a fault.
    #[serde(rename = "aimed_cost")]
    pub(super) targeted_cost: u64,
    /// The pieces of work, for overlaps.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) pieces: Pieces,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) overlap_cost: u64,
    pub(super) random_cost: u64,
    /// The most events in a random run that has a verdict.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) longest_run: u64,
}

/// A kind of injection point.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    /// A file operation: its action, the shape of its path, and its line.
    Site,
    /// One of the first syncs in an election or a catch-up.
    Promise,
    /// The last sync, rename or removal of an operation. A kill there leaves the most unfinished work.
    Completion,
    /// Another stage of an election, a catch-up, a restart or an operation.
    Stage,
    Assertion,
    #[default]
    Line,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct InjectionPoint {
    pub(super) kind: Kind,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) visits: u64,
    /// Whether a node has lost power or was killed at this site.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) has_crash: bool,
    /// Whether the disk has returned an error there.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) has_error: bool,
    /// The number of trials, by their action.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) tries: BTreeMap<String, u64>,
    /// How many of them have failed.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) failures: u64,
    /// How many of them were not made, because they do not fit the scenario or the scope.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) skips: u64,
    /// The cheapest way to it, and the latest ones.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) sightings: Vec<Sighting>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// An injection point in a passing run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Sighting {
    pub(super) seed: Seed,
    pub(super) parent: Trial,
    pub(super) place: Place,
    /// The cost of the steps up to there.
    pub(super) cost: u64,
}

/// Adds without overflow: the numbers may come from a damaged file.
pub(super) const fn add(sum: &mut u64, amount: u64) {
    *sum = sum.saturating_add(amount);
}

impl InjectionPoints {
    /// Adds the injection points of later runs.
    pub fn merge(&mut self, later: &Self) {
        let mut counts = self.counts();
        let has_new_line = later.has_line_outside(self);
        for (name, point) in &later.all {
            let count = counts.get_or_default(point.kind);
            if let Some(known) = self.all.get_mut(name) {
                known.merge(point);
            } else if *count < POINTS_MAX {
                *count += 1;
                self.all.insert(name.clone(), point.clone());
            }
        }
        if has_new_line {
            self.join_lines(&Self::default());
        }

        self.signatures.extend(later.signatures.iter().cloned());
        add_counts(&mut self.wasted, &later.wasted);
        self.discovery_runs.extend(&later.discovery_runs);
        add(&mut self.discovery_cost, later.discovery_cost);
        add(&mut self.targeted_cost, later.targeted_cost);
        self.pieces.merge(&later.pieces);
        add(&mut self.overlap_cost, later.overlap_cost);
        add(&mut self.random_cost, later.random_cost);
        self.longest_run = self.longest_run.max(later.longest_run);
    }

    fn lines(&self) -> impl Iterator<Item = &str> {
        self.all.iter().filter(|(_, point)| point.kind == Kind::Line).map(|(name, _)| name.as_str())
    }

    fn has_line_outside(&self, known: &Self) -> bool {
        self.lines().any(|name| !known.all.contains_key(name))
    }

    /// Joins the lines that differ only in words that vary, here or together with the `known` lines. The
    /// names of the injection points are all that is learned, so results need to store nothing else.
    pub(super) fn join_lines(&mut self, known: &Self) {
        if self.has_line_outside(known) {
            for (name, template) in templates::learn(self.lines().chain(known.lines())) {
                self.rename(&name, template);
            }
        }
    }

    /// Returns an injection point, and adds it if it is new.
    pub(super) fn entry(&mut self, name: String, kind: Kind) -> &mut InjectionPoint {
        self.all.entry(name).or_insert_with(|| InjectionPoint { kind, ..InjectionPoint::default() })
    }

    /// Returns the names of the injection points of these kinds.
    pub(super) fn names_of(&self, kinds: &[Kind]) -> Vec<String> {
        let chosen = self.all.iter().filter(|(_, point)| kinds.contains(&point.kind));
        chosen.map(|(name, _)| name.clone()).collect()
    }

    /// Renames an injection point. If the new name exists, the two are merged.
    pub(super) fn rename(&mut self, old: &str, new: String) {
        if let Some(point) = self.all.remove(old) {
            self.entry(new, point.kind).merge(&point);
        }
    }

    /// Returns the number of injection points of each kind.
    pub(super) fn counts(&self) -> SmallMap<Kind, usize> {
        let mut counts = SmallMap::new();
        for point in self.all.values() {
            *counts.get_or_default(point.kind) += 1;
        }
        counts
    }

    pub(super) const fn trial_cost(&self) -> u64 {
        self.discovery_cost.saturating_add(self.targeted_cost).saturating_add(self.overlap_cost)
    }

    /// Removes what adds little to the `known` injection points, so that results stay small. Only a discovery
    /// run replaces a sighting, because it is short and has no other faults.
    pub(super) fn retain_news(&mut self, known: &Self) {
        let counts = known.counts();
        self.all.retain(|name, point| {
            let Some(known) = known.all.get(name) else {
                return counts.get(&point.kind).is_none_or(|count| *count < POINTS_MAX);
            };

            point.visits = point.visits.min(VISITS_MAX.saturating_sub(known.visits));
            point.has_crash &= !known.has_crash;
            point.has_error &= !known.has_error;
            if known.sightings.len() >= SIGHTINGS_MAX / 2 {
                point.sightings.retain(|it| it.parent.discovery.is_some() && it.parent.injections.is_empty());
            }
            *point != InjectionPoint { kind: point.kind, ..InjectionPoint::default() }
        });
    }
}

impl InjectionPoint {
    /// Returns the number of its trials, with those that were skipped.
    pub(super) fn all_tries(&self) -> u64 {
        self.tries.values().copied().fold(0, u64::saturating_add)
    }

    fn merge(&mut self, later: &Self) {
        add(&mut self.visits, later.visits);
        self.has_crash |= later.has_crash;
        self.has_error |= later.has_error;
        add_counts(&mut self.tries, &later.tries);
        add(&mut self.failures, later.failures);
        add(&mut self.skips, later.skips);

        self.sightings.extend_from_slice(&later.sightings);
        while self.sightings.len() > SIGHTINGS_MAX {
            let is_first_cheapest = self.sightings[1..].iter().all(|it| it.cost > self.sightings[0].cost);
            self.sightings.remove(usize::from(is_first_cheapest));
        }
    }
}
