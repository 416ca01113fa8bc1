//! Chooses the seeds of discovery runs. The first rounds try each value of each setting on a cheap cluster.
//!
//! They begin with the last values. The first value is the default, and users add the others to make rare
//! work happen, such as a snapshot.

use super::TrialContext;
use crate::servers::dealer::Dealer;
use crate::servers::victims::Victims;
use crate::stream_for;
use crate::trials::script::LONG_ABSENCE_CALLS;
use seaworthy_scenario::{Call, Operation, Scenario, Seed, Step};
use sim_core::order::sort_by_key;

/// The number of seeds to choose from. With four settings, a few hundred seeds contain few that combine all
/// wanted values with a cheap workload.
const SEEDS: usize = 4_096;

/// How many of the seeds with the best settings get their scenario drawn. That costs far more than drawing
/// only the settings.
const CANDIDATES: usize = 200;

/// With fewer keys, later writes hide a lost one. More keys take long to read back.
const KEYS: u64 = 20;

/// Returns the seed of a round of discovery runs.
pub(super) fn seed_of_round(round: u64, context: &TrialContext<'_>) -> Seed {
    let mut stream = stream_for(context.seed, &format!("tours of round {round}"));
    let settings = context.node.settings();
    let rounds = settings.iter().map(|setting| setting.values.len()).max().unwrap_or(1);
    let Some(round) = usize::try_from(round).ok().filter(|round| *round < rounds) else {
        return Seed(stream.bits());
    };

    let other_values = |seed| {
        let dealer = Dealer { seed, abilities: context.node.abilities() };
        settings
            .iter()
            .filter(|it| it.values.iter().rev().cycle().nth(round) != Some(dealer.value_of(it)))
            .count()
    };
    let seeds = core::iter::repeat_with(|| stream.bits()).take(SEEDS);
    let mut candidates = Vec::from_iter(seeds.map(|seed| (other_values(seed), seed)));
    sort_by_key(&mut candidates, |(others, _)| *others);

    let flaws = |(others, seed): &&(usize, u64)| {
        let scenario = (context.draw)(*seed);
        let keys = scenario.workload.as_ref().map_or(KEYS, |workload| workload.keys.into());
        let has_minority = context.node.server().is_some_and(|it| Victims::of(&scenario, it).has_minority());
        let lacks_data = keys != KEYS || has_few_calls(&scenario);
        (!has_minority, scenario.nodes, *others, lacks_data, costly_parts(&scenario))
    };
    Seed(candidates[..CANDIDATES].iter().min_by_key(flaws).expect("there are candidates").1)
}

/// Returns a seed with the same cluster checkpoint whose clients delete keys, if there is one. Many
/// operations reclaim space, and have little to do otherwise.
pub(super) fn with_deletions(seed: Seed, context: &TrialContext<'_>) -> Seed {
    let abilities = context.node.abilities();
    let block = (0..abilities.seeds_per_block()).map(|run| abilities.seed_in_block(seed.0, run));
    // With many cluster sizes, the runs of one start seed have several checkpoints.
    let nodes = (context.draw)(seed.0).nodes;
    let with_flaws = |other| {
        let scenario = Some((context.draw)(other)).filter(|scenario| scenario.nodes == nodes)?;
        let workload = scenario.workload.as_ref().filter(|workload| workload.mix.delete > 0)?;
        Some((u64::from(workload.keys) != KEYS, costly_parts(&scenario), other))
    };

    let same_start = block.filter(|other| abilities.start_seed(*other) == abilities.start_seed(seed.0));
    same_start.filter_map(with_flaws).min().map_or(seed, |(.., other)| Seed(other))
}

/// Returns whether a test has drawn too few commands for a long absence of a node.
fn has_few_calls(scenario: &Scenario) -> bool {
    let is_command = |step: &&Step| matches!(step, Step::Call(Call { op: Operation::Execute(_), .. }));
    scenario.workload.is_none() && scenario.steps.iter().filter(is_command).count() < LONG_ABSENCE_CALLS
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
        work.purge > sim_core::Span::ZERO,
    ];
    parts.into_iter().filter(|is_on| *is_on).count()
}
