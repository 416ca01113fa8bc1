//! Chooses the seeds of discovery runs. The first rounds try each value of each setting on a cheap cluster.

use super::Field;
use crate::servers::value_of;
use crate::servers::victims::Victims;
use crate::stream_for;
use seaworthy_scenario::{Scenario, Seed};

/// The number of seeds to choose from. With four settings, a few hundred seeds contain few that combine all
/// wanted values with a cheap workload.
const SEEDS: usize = 4_096;

/// How many of the seeds with the best settings get their scenario drawn. That costs far more than drawing
/// only the settings.
const CANDIDATES: usize = 200;

/// With fewer keys, later writes hide a lost one. More keys take long to read back.
const KEYS: u64 = 20;

/// Returns the seed of a round of discovery runs.
pub(super) fn seed_of_round(round: u64, field: &Field<'_>) -> Seed {
    let mut stream = stream_for(field.seed, &format!("tours of round {round}"));
    let settings = field.node.settings();
    let rounds = settings.iter().map(|setting| setting.values.len()).max().unwrap_or(1);
    let Some(round) = usize::try_from(round).ok().filter(|round| *round < rounds) else {
        return Seed(stream.bits());
    };

    let other_values = |seed| {
        let start_seed = field.node.abilities().start_seed(seed);
        settings.iter().filter(|it| *value_of(it, start_seed) != it.values[round % it.values.len()]).count()
    };
    let seeds = core::iter::repeat_with(|| stream.bits()).take(SEEDS);
    let mut candidates = Vec::from_iter(seeds.map(|seed| (other_values(seed), seed)));
    candidates.sort_by_key(|(others, _)| *others);

    let flaws = |(others, seed): &&(usize, u64)| {
        let scenario = (field.draw)(*seed);
        let keys = scenario.workload.as_ref().map_or(KEYS, |workload| workload.keys.into());
        let has_minority = field.node.server().is_some_and(|it| Victims::of(&scenario, it).has_minority());
        (!has_minority, scenario.nodes, *others, keys != KEYS, costly_parts(&scenario))
    };
    Seed(candidates[..CANDIDATES].iter().min_by_key(flaws).expect("there are candidates").1)
}

/// Counts the options that lengthen each trial, or its liveness check.
fn costly_parts(scenario: &Scenario) -> usize {
    let work = scenario.workload.as_ref().map(|workload| workload.server).unwrap_or_default();
    let parts = [
        scenario.program.poll_interval.is_none(),
        !scenario.program.one_core,
        work.lease > 0,
        work.permission > 0,
        work.value_size > 0,
        work.watches > 2,
    ];
    parts.into_iter().filter(|is_on| *is_on).count()
}
