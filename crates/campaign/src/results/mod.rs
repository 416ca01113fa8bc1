//! The results of a campaign in chunks, so that it can be stopped, continued, sharded and merged.
//!
//! Owns the definition of a campaign, the file format and the totals. A chunk depends only on the campaign,
//! its number and, for its trials, the number of shards. Results are therefore sets of chunks, and merging
//! them is a union. Must not know the command line.

mod chunk;
mod error;
mod evidence;
mod features;
mod figures;
#[cfg(feature = "cli")]
pub mod file;
mod loose_ends;
#[cfg(any(test, feature = "cli"))]
mod read;
#[cfg(test)]
mod tests;

pub use chunk::{Chunk, FailedRun, Message, Trials};
pub use error::ResultsError;
pub use evidence::{Evidence, EvidenceKind};
pub use features::CommonFeature;
pub use figures::{Figure, MEASURED_RUNS_MAX, RunFigures};
pub use loose_ends::OverlongRun;
#[cfg(any(test, feature = "cli"))]
pub use read::Reader;

use core::num::NonZeroU8;
use loose_ends::LooseEnds;
use seaworthy_failure::SIM_VERSION;
use seaworthy_fuzz::trials::Reach;
use seaworthy_fuzz::{FaultKinds, Tally};
use seaworthy_record::text::json::value_of;
use seaworthy_record::violation::{Property, Signature};
use seaworthy_scenario::Scenario;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;
use std::collections::BTreeMap;

/// The usual number of runs in a chunk. When a campaign is killed, it loses the chunks in progress and those
/// that were waiting to be written in order. Smaller chunks would lose less, but enlarge the results file.
pub const CHUNK: u64 = 256;

/// The most chunks in a campaign.
pub const CHUNKS_MAX: u64 = 1 << 26;

/// Identifies a campaign. Equal campaigns have the same runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Campaign {
    /// The [`SIM_VERSION`] of the program that ran it.
    pub sim_version: u32,
    /// The version of the program that began it.
    pub tool_version: String,
    /// A hash of the program that ran it, and of its node's code. `None` for results of the first release,
    /// and for merged results of several builds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub build: Option<String>,
    /// For a node in a child process: the digests of the first runs, which may show what `build` misses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_digests: Vec<String>,
    /// The campaign's seed, or its range of seeds.
    pub seeds: String,
    /// The name of the strategy that draws scenarios.
    pub strategy: String,
    /// The scenario, if none are drawn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scenario: Option<Box<Scenario>>,
    /// The name of the injected bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutation: Option<String>,
    /// Whether drawn scenarios stay within Raft's fault model. Results without this field have every fault.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub within_model: bool,
    /// The only kinds of fault that are drawn, if the user has chosen any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub faults: Option<FaultKinds>,
    /// Whether waived properties fail a run too.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub check_anyway: bool,
    /// Whether a step that does nothing fails a run too.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub check_steps: bool,
    /// Whether notes fail a run too.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub strict: bool,
    /// The name and version of the Raft implementation, unless it is the built-in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub implementation: Option<String>,
    /// The number of runs in a chunk, if they are so slow that it is below [`CHUNK`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chunk_runs: Option<NonZeroU8>,
    /// Whether targeted trials follow the runs of each chunk.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub has_trials: bool,
}

impl Campaign {
    /// Creates a campaign of this version.
    #[must_use]
    pub fn new(
        seeds: String,
        strategy: String,
        scenario: Option<Scenario>,
        mutation: Option<String>,
    ) -> Self {
        let tool_version = env!("CARGO_PKG_VERSION").to_string();
        let scenario = scenario.map(Box::new);
        Self {
            sim_version: SIM_VERSION,
            tool_version,
            build: None,
            first_digests: Vec::new(),
            seeds,
            strategy,
            scenario,
            mutation,
            within_model: false,
            faults: None,
            check_anyway: false,
            check_steps: false,
            strict: false,
            implementation: None,
            chunk_runs: None,
            has_trials: false,
        }
    }

    /// Returns the node that it tests, also if that is the built-in one.
    #[must_use]
    pub fn node(&self) -> &str {
        self.implementation.as_deref().unwrap_or(seaworthy_node::BUILTIN)
    }

    /// Returns the number of runs in a full chunk.
    #[must_use]
    pub fn runs_per_chunk(&self) -> u64 {
        self.chunk_runs.map_or(CHUNK, |runs| runs.get().into())
    }

    /// Returns whether this program has its node, and only clients see that.
    #[must_use]
    pub fn is_of_opaque_node(&self) -> bool {
        self.abilities().is_opaque
    }

    /// Returns the abilities of its node, if this program has that.
    #[must_use]
    pub fn abilities(&self) -> seaworthy_node::Abilities {
        let node = self.implementation.as_deref().and_then(seaworthy_node::find);
        node.map(|node| node.declaration().abilities()).unwrap_or_default()
    }

    /// Returns whether it draws faults that Raft need not survive.
    #[must_use]
    pub const fn is_beyond_model(&self) -> bool {
        self.scenario.is_none() && !self.within_model
    }

    /// Returns whether another program ran the other campaign, as far as is known.
    #[must_use]
    pub fn is_of_another_build(&self, other: &Self) -> bool {
        let builds = self.build.as_ref().zip(other.build.as_ref());
        self.sim_version != other.sim_version
            || self.tool_version != other.tool_version
            || builds.is_some_and(|(one, other)| one != other)
            || self.first_digests.iter().zip(&other.first_digests).any(|(one, other)| one != other)
    }

    /// Lists the differences from another campaign, such as `seed 0x1 there, 0x2 here`. The build is not one
    /// of them.
    #[must_use]
    pub fn differences(&self, there: &Self) -> Vec<String> {
        let none = || "none".to_string();
        let name = |campaign: &Self| {
            campaign.scenario.as_ref().map_or_else(|| "drawn".to_string(), |scenario| scenario.name.clone())
        };
        let faults = |campaign: &Self| campaign.faults.map_or_else(|| "unset".into(), |it| it.to_string());

        let pairs = [
            ("sim_version", there.sim_version.to_string(), self.sim_version.to_string()),
            ("tool_version", there.tool_version.clone(), self.tool_version.clone()),
            ("seed", there.seeds.clone(), self.seeds.clone()),
            ("strategy", there.strategy.clone(), self.strategy.clone()),
            ("--check-anyway", there.check_anyway.to_string(), self.check_anyway.to_string()),
            ("--check-steps", there.check_steps.to_string(), self.check_steps.to_string()),
            ("--strict", there.strict.to_string(), self.strict.to_string()),
            ("node", there.node().to_string(), self.node().to_string()),
            ("--beyond-model", there.is_beyond_model().to_string(), self.is_beyond_model().to_string()),
            ("--faults", faults(there), faults(self)),
            ("runs in a chunk", there.runs_per_chunk().to_string(), self.runs_per_chunk().to_string()),
            ("--no-trials", (!there.has_trials).to_string(), (!self.has_trials).to_string()),
            ("scenario", name(there), name(self)),
            (
                "mutation",
                there.mutation.clone().unwrap_or_else(none),
                self.mutation.clone().unwrap_or_else(none),
            ),
        ];

        let differing = pairs.into_iter().filter(|(_, there, here)| there != here);
        let mut differences: Vec<String> =
            differing.map(|(name, there, here)| format!("{name} {there} there, {here} here")).collect();
        if differences.is_empty() && self.scenario != there.scenario {
            let fields = other_fields(self.scenario.as_deref(), there.scenario.as_deref());
            differences.push(format!("the scenario has another {} there", fields.join(", ")));
        }
        differences
    }
}

/// Returns the names of the fields that differ between two scenarios, in backquotes.
fn other_fields(one: Option<&Scenario>, other: Option<&Scenario>) -> Vec<String> {
    let fields = |scenario| match value_of(&scenario) {
        Value::Object(fields) => fields,
        _ => Map::new(),
    };
    let one = fields(one);
    let other = fields(other);
    let names = SmallSet::from_iter(one.keys().chain(other.keys()));
    let differing = names.into_iter().filter(|name| one.get(*name) != other.get(*name));
    differing.map(|name| format!("`{name}`")).collect()
}

/// The results of a campaign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CampaignResults {
    campaign: Campaign,
    /// The planned number of runs, or `None` if the campaign runs until its time is up.
    bound: Option<u64>,
    chunks: BTreeMap<u64, Chunk>,
    loose_ends: LooseEnds,
}

/// Failures that most likely have the same cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group<'a> {
    /// The failure with the fewest records, which is the easiest to understand.
    pub shortest: &'a FailedRun,
    /// All failures, in order of their runs.
    pub all: Vec<&'a FailedRun>,
}

impl CampaignResults {
    /// Creates empty results.
    #[must_use]
    pub const fn new(campaign: Campaign, bound: Option<u64>) -> Self {
        Self { campaign, bound, chunks: BTreeMap::new(), loose_ends: LooseEnds::NONE }
    }

    /// Returns the campaign.
    #[must_use]
    pub const fn campaign(&self) -> &Campaign {
        &self.campaign
    }

    /// Returns the planned number of runs, if there is one.
    #[must_use]
    pub const fn bound(&self) -> Option<u64> {
        self.bound
    }

    /// Raises the planned number of runs. `None` means no limit.
    pub fn extend(&mut self, bound: Option<u64>) {
        self.bound = self.bound.zip(bound).map(|(one, other)| one.max(other));
    }

    /// Returns the same results with another planned number of runs.
    #[must_use]
    pub fn with_bound(&self, bound: Option<u64>) -> Self {
        Self { bound, ..self.clone() }
    }

    /// Returns the planned number of runs in a chunk.
    #[must_use]
    pub fn length(&self, chunk: u64) -> u64 {
        let size = self.campaign.runs_per_chunk();
        let begin = chunk.saturating_mul(size);
        self.bound.map_or(size, |bound| bound.saturating_sub(begin).min(size))
    }

    /// Returns whether a chunk is complete.
    #[must_use]
    pub fn has(&self, chunk: u64) -> bool {
        self.chunk(chunk).map_or_else(|| self.length(chunk) == 0, |chunk| self.is_complete(chunk))
    }

    /// Returns whether a chunk has its planned runs, and the trials that follow a full one.
    #[must_use]
    pub fn is_complete(&self, chunk: &Chunk) -> bool {
        let length = self.length(chunk.number);
        chunk.runs >= length && (length < self.campaign.runs_per_chunk() || chunk.has_all_trials())
    }

    /// Returns all chunks in order.
    pub fn chunks(&self) -> impl DoubleEndedIterator<Item = &Chunk> {
        self.chunks.values()
    }

    /// Returns a chunk by its number.
    #[must_use]
    pub fn chunk(&self, number: u64) -> Option<&Chunk> {
        self.chunks.get(&number)
    }

    /// Returns how many runs of a chunk are done, and how many of them failed.
    #[must_use]
    pub fn made(&self, chunk: u64) -> (u64, u64) {
        self.chunks.get(&chunk).map_or((0, 0), |there| (there.runs, there.failed.len() as u64))
    }

    /// Adds a chunk. Keeps the longer of two versions.
    ///
    /// # Errors
    ///
    /// If the two versions have different results for the same runs: the builds differ, or a build is not
    /// deterministic.
    pub fn add(&mut self, chunk: Chunk) -> Result<(), ResultsError> {
        let size = self.campaign.runs_per_chunk();
        match self.chunks.get(&chunk.number) {
            Some(there) if !there.agrees_with(&chunk, size) => {
                return Err(ResultsError::conflict(&chunk, size));
            }
            Some(there) if there.progress() >= chunk.progress() => {}
            _ => {
                self.chunks.insert(chunk.number, chunk);
            }
        }
        Ok(())
    }

    /// Merges other results into these. Their order does not matter, nor does a repeated merge.
    ///
    /// # Errors
    ///
    /// If the results belong to another campaign or to another build of a user's node, or if the same runs
    /// have different results.
    pub fn merge(&mut self, other: Self) -> Result<(), ResultsError> {
        let differences = self.campaign.differences(&other.campaign);
        if !differences.is_empty() {
            return Err(ResultsError::of_another(&differences));
        }
        if self.campaign.implementation.is_some() && self.campaign.is_of_another_build(&other.campaign) {
            return Err(ResultsError::of_another_build(self.campaign.node()));
        }
        if self.campaign.build != other.campaign.build {
            self.campaign.build = None;
        }
        if self.campaign.first_digests.len() < other.campaign.first_digests.len() {
            self.campaign.first_digests = other.campaign.first_digests;
        }

        self.extend(other.bound);
        self.add_loose_ends(other.loose_ends);
        for chunk in other.chunks.into_values() {
            self.add(chunk)?;
        }
        Ok(())
    }

    /// Returns the number of runs that are done.
    #[must_use]
    pub fn runs(&self) -> u64 {
        self.chunks().map(|chunk| chunk.runs).sum()
    }

    /// Returns the number of trials that are done.
    #[must_use]
    pub fn trials(&self) -> u64 {
        self.chunks().map(Chunk::trial_count).sum()
    }

    /// Returns the number of runs and trials together.
    #[must_use]
    pub fn runs_and_trials(&self) -> u64 {
        self.runs() + self.trials()
    }

    /// Returns the injection points that were reached and tried, if the campaign has trials.
    #[must_use]
    pub fn reach(&self) -> Option<Reach> {
        let learned =
            Vec::from_iter(self.chunks().filter_map(|it| Some(it.trials.as_ref()?.aiming.learned())));
        (!learned.is_empty()).then(|| Reach::of(&learned))
    }

    /// Returns the statistics of all runs and trials that passed.
    #[must_use]
    pub fn tally(&self) -> Tally {
        let mut tally = Tally::default();
        for chunk in self.chunks() {
            tally.merge(&chunk.tally);
            if let Some(trials) = &chunk.trials {
                tally.merge(&trials.tally);
            }
        }
        tally
    }

    /// Returns the failed runs and trials in order, and then those that have joined no chunk.
    pub fn failed(&self) -> impl Iterator<Item = &FailedRun> {
        self.chunks().flat_map(Chunk::all_failed).chain(self.strays())
    }

    /// Returns the failures that count for rates and comparisons. Trials depend on what came before them.
    pub fn failed_without_trials(&self) -> impl Iterator<Item = &FailedRun> {
        self.chunks().flat_map(|chunk| &chunk.failed)
    }

    /// Groups the failures by property and signature, the shortest first.
    #[must_use]
    pub fn groups(&self) -> Vec<Group<'_>> {
        self.groups_where(|_| true)
    }

    /// Groups the failures for which `is_wanted` holds, as [`Self::groups`] does.
    pub fn groups_where(&self, mut is_wanted: impl FnMut(&FailedRun) -> bool) -> Vec<Group<'_>> {
        let mut groups: BTreeMap<(Option<Property>, Option<&Signature>), Vec<&FailedRun>> = BTreeMap::new();
        for found in self.failed().filter(|found| is_wanted(found)) {
            groups.entry((found.property, found.signature.as_ref())).or_default().push(found);
        }
        let length = |found: &&FailedRun| (found.record, found.run);
        let mut groups: Vec<Group<'_>> = groups
            .into_values()
            .filter_map(|all| {
                let shortest = all.iter().copied().min_by_key(length)?;
                Some(Group { shortest, all })
            })
            .collect();
        sort_by_key(&mut groups, |group| length(&group.shortest));
        groups
    }

    /// Returns the number of runs up to the last one that is done, with the missing ones.
    #[must_use]
    pub fn end(&self) -> u64 {
        let size = self.campaign.runs_per_chunk();
        self.chunks().rfind(|chunk| chunk.runs > 0).map_or(0, |chunk| chunk.number * size + chunk.runs)
    }

    /// Returns the number of runs after which trials are missing first, if there is a planned number of runs.
    #[must_use]
    pub fn first_missing_trials(&self) -> Option<u64> {
        self.bound?;
        let size = self.campaign.runs_per_chunk();
        let chunk = self.chunks().find(|chunk| chunk.runs == size && !chunk.has_all_trials())?;
        Some((chunk.number + 1) * size)
    }

    /// Returns the missing runs as pairs of first and last. Without a planned number of runs, only gaps
    /// before the last run count, and not the runs of a server that were abandoned at the end.
    #[must_use]
    pub fn holes(&self) -> Vec<(u64, u64)> {
        let size = self.campaign.runs_per_chunk();
        let end = self.bound.unwrap_or_else(|| self.end());
        let allows_cuts = self.bound.is_none() && self.campaign.chunk_runs.is_some();

        let mut holes = Vec::new();
        let mut next = 0;
        for chunk in self.chunks() {
            let begin = chunk.number * size;
            if begin > next && next < end {
                holes.push((next, begin.min(end) - 1));
            }
            next = begin + if allows_cuts { size } else { chunk.runs };
        }
        if next < end {
            holes.push((next, end - 1));
        }
        holes
    }
}
