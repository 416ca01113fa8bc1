//! Turns the lines of older results files into today's shape while they are parsed.
//!
//! | an older file has | it becomes | files in `tests/promises/stored/results/` |
//! |---|---|---|
//! | `excused` | a count of skipped liveness checks | `passed_v7` |
//! | `skipped_drill` | a count of skipped drills | `operations_v19` |
//! | `skipped_drill_seed` | their example | `derived_without_sum` |
//! | `idle_steps` in a tally | the warnings of those steps | `idle_step_v30` |
//! | `warnings` with waivers | counts of waivers | `waived_v30` |
//! | `warnings` with lost entries | a count of them | `operations_v19` |
//! | `warnings` with its other fields | counts of those kinds | `derived_without_sum` |
//! | any of these next to `caveats` | nothing: they repeat that sum | `passed_v56` |
//! | trials without `is_finished` | finished if their budget is spent | `smaller_budget_v51` |
//! | the same with `pieces` | finished if twice that is spent | `derived_without_is_finished` |
//!
//! The `derived_` files are edited copies of later results.
//!
//! What an older file has not recorded cannot be restored. Such a field is empty, as the `build` of
//! `passed_v7` and the `activity` of `server_v37` are.

use super::{FailedRun, Trials};
use core::fmt;
use seaworthy_fuzz::Tally;
use seaworthy_fuzz::trials::TrialPlanner;
use seaworthy_outcome::{IdleRuns, KindCounts, RunWarningKind, WarningSum};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_scenario::Seed;
use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::json;
use sim_core::small_map::SmallMap;

/// Reads a tally of any version.
pub(super) fn tally<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Tally, D::Error> {
    deserializer.deserialize_map(TallyVisitor)
}

struct TallyVisitor;

impl<'de> Visitor<'de> for TallyVisitor {
    type Value = Tally;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the sums of runs")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Tally, A::Error> {
        let mut older = OlderFields::default();
        let fields = CurrentFields { map, older: &mut older };
        let mut tally = Tally::deserialize(MapAccessDeserializer::new(fields))?;
        if tally.warnings.is_empty() {
            tally.warnings = older.into_sum();
        }
        Ok(tally)
    }
}

/// Passes on today's fields of a tally, and sets the older ones aside. With `#[serde(flatten)]`, an error
/// would lose its path and its column.
struct CurrentFields<'a, A> {
    map: A,
    older: &'a mut OlderFields,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for CurrentFields<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.map.next_key::<String>()? {
            match key.as_str() {
                "excused" => self.older.excused = self.map.next_value()?,
                "skipped_drill" => self.older.skipped_drill = self.map.next_value()?,
                "skipped_drill_seed" => self.older.skipped_drill_seed = self.map.next_value()?,
                "idle_steps" => self.older.idle_steps = self.map.next_value()?,
                "warnings" => self.older.warnings = self.map.next_value()?,
                current => return seed.deserialize(StrDeserializer::<A::Error>::new(current)).map(Some),
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// The fields in which older tallies count their warnings.
#[derive(Default)]
struct OlderFields {
    excused: u64,
    skipped_drill: u64,
    skipped_drill_seed: Option<Seed>,
    idle_steps: Vec<IdleRuns>,
    warnings: OlderWarnings,
}

/// The waivers, what went wrong after them, and the notes.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct OlderWarnings {
    with_waiver: Option<Runs>,
    causes: SmallMap<Cause, u64>,
    waived: SmallMap<Property, u64>,
    with_breach: Option<Runs>,
    broken: SmallMap<Property, u64>,
    /// Includes the runs of `lost_write`.
    lost_entry: Option<Runs>,
    lost_write: Option<Runs>,
    node_stayed_down: Option<Runs>,
    notes: SmallMap<RuleId, u64>,
}

/// A number of runs, and an example.
#[derive(Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
struct Runs {
    runs: u64,
    seed: Seed,
}

impl OlderFields {
    fn into_sum(self) -> WarningSum {
        let counts = |runs: u64, seed: Option<Seed>| KindCounts { runs, seed, ..KindCounts::default() };
        let of = |runs: Option<Runs>| counts(runs.map_or(0, |it| it.runs), runs.map(|it| it.seed));
        let older = self.warnings;

        let writes = of(older.lost_write);
        let mut entries = of(older.lost_entry);
        entries.runs = entries.runs.saturating_sub(writes.runs);
        let waivers = KindCounts { properties: older.waived, causes: older.causes, ..of(older.with_waiver) };
        let breaches = KindCounts { properties: older.broken, ..of(older.with_breach) };
        // It is unknown which notes shared a run.
        let with_note = older.notes.values().copied().max().unwrap_or(0);
        let notes = KindCounts { rules: older.notes, ..counts(with_note, None) };

        let mut sum = WarningSum::of_idle_steps(&self.idle_steps);
        for (kind, runs) in [
            (RunWarningKind::LostWrite, writes),
            (RunWarningKind::LostEntry, entries),
            (RunWarningKind::Waiver, waivers),
            (RunWarningKind::Breach, breaches),
            (RunWarningKind::NodeStayedDown, of(older.node_stayed_down)),
            (RunWarningKind::Note, notes),
            (RunWarningKind::LivenessSkipped, counts(self.excused, None)),
            (RunWarningKind::SkippedDrill, counts(self.skipped_drill, self.skipped_drill_seed)),
        ] {
            sum.merge(&WarningSum::of_counts(kind, runs));
        }
        sum
    }
}

/// The trials of a chunk in any version.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredTrials {
    #[serde(deserialize_with = "tally")]
    tally: Tally,
    failed: Vec<FailedRun>,
    aiming: TrialPlanner,
    is_finished: Option<bool>,
}

impl From<StoredTrials> for Trials {
    fn from(StoredTrials { tally, failed, aiming, is_finished }: StoredTrials) -> Self {
        let is_finished = is_finished.unwrap_or_else(|| has_spent_older_budget(&aiming));
        Self { tally, failed, aiming, is_finished }
    }
}

/// Returns whether an older planner had no further trial. Its budget belongs to the file format: the cost of
/// the random runs, or twice that if it knew pieces of work.
fn has_spent_older_budget(planner: &TrialPlanner) -> bool {
    let stored = json!(planner.learned());
    let cost = |key: &str| stored[key].as_u64().unwrap_or(0);
    let spent = cost("tour_cost").saturating_add(cost("aimed_cost")).saturating_add(cost("overlap_cost"));
    let factor = if stored["pieces"].is_null() { 1 } else { 2 };
    spent >= cost("random_cost").saturating_mul(factor)
}
