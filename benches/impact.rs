//! Measures for which injected bugs the search finds a client-visible impact.
//!
//! `cargo bench --profile release --bench impact` prints a row for each bug. Arguments select bugs by name,
//! or the lists `known`, `fresh` and `held_out`. The search was tuned on the known bugs. All results except
//! the times are the same on every machine.
//!
//! Each campaign runs until its first failure, which is shrunk and searched as in `fuzz`. The number in a
//! cell counts the steps of the shrunk result. A liveness failure or a stale read gets no search, and counts
//! as a miss.

#![expect(
    clippy::print_stdout,
    clippy::disallowed_types,
    reason = "a benchmark measures wall time and prints it; nothing here decides a run"
)]

use seaworthy::{Run, Scenario};
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::impact::{self, ImpactKind};
use seaworthy_fuzz::{LIMITS, Strategy, draw, explored, run_seed};
use seaworthy_record::violation::Property;
use seaworthy_runner::adapter::Mutation;
use seaworthy_scenario::Seed;
use std::time::{Duration, Instant};

/// The properties about votes and commits. A bug is measured if its row in the catalogue names one of them.
const SELECTED: [Property; 7] = [
    Property::ElectionSafety,
    Property::DurableVote,
    Property::MonotonicDurableTerm,
    Property::LeaderCompleteness,
    Property::CommitLegality,
    Property::CommitMonotonic,
    Property::NoTruncationBelowCommit,
];

/// The seeds of the campaigns for each bug.
const CAMPAIGNS: [u64; 3] = [1, 2, 3];

/// The most runs of a campaign.
const RUNS_MAX: u64 = 30_000;

const HAS_BUG: &str = "the build has the bug";

/// Returns the shrunk capsule of the first failure of a campaign.
fn first_failure(bug: Mutation, campaign: u64) -> Option<Capsule> {
    (0..RUNS_MAX).find_map(|index| {
        let seed = run_seed(campaign, index);
        let drawn = Scenario { mutation: Some(bug.name().to_string()), ..draw(seed).seeded(Seed(seed)) };
        let scenario = explored(Strategy::Portfolio, seed, drawn);
        let outcome = Run::unchecked(&scenario).seed(seed).limits(LIMITS).run().expect(HAS_BUG);
        Capsule::with_reproduction(&scenario, &outcome, LIMITS).expect(HAS_BUG)
    })
}

/// Returns the result of a campaign in words, and whether a search found an impact. Adds the time of that
/// search to `times`.
fn measure(bug: Mutation, campaign: u64, times: &mut Vec<Duration>) -> (String, Option<ImpactKind>) {
    let Some(failure) = first_failure(bug, campaign) else { return ("bug not found".to_string(), None) };
    if !impact::is_worth_a_search(&failure) {
        return (format!("no search: `{}`", failure.violation.property), None);
    }
    let began = Instant::now();
    let searched = impact::search(&failure, impact::EVENTS_MAX).expect(HAS_BUG);
    times.push(began.elapsed());
    let Some((kind, capsule)) = searched.found else { return ("none".to_string(), None) };
    let steps =
        capsule.reproduction.map_or(capsule.scenario, |reproduction| reproduction.scenario).steps.len();
    (format!("{} ({steps})", kind.name().replace('_', " ")), Some(kind))
}

fn main() {
    let names: Vec<String> = std::env::args().skip(1).filter(|name| name != "--bench").collect();
    let is_named = |name: &str| names.is_empty() || names.iter().any(|named| named == name);
    let lists =
        [("known", &Mutation::ALL[..]), ("fresh", &Mutation::FRESH), ("held_out", &Mutation::HELD_OUT)];

    let mut times = Vec::new();
    let mut totals = Vec::new();
    println!("| bug | list | campaign 1 | campaign 2 | campaign 3 |\n|---|---|---|---|---|");
    for (list, bugs) in lists {
        let is_selected = |bug: &&Mutation| SELECTED.iter().any(|property| property.name() == bug.breaks());
        let mut shown = Vec::new();
        for bug in bugs.iter().filter(is_selected).filter(|bug| is_named(list) || is_named(bug.name())) {
            let results = CAMPAIGNS.map(|campaign| measure(*bug, campaign, &mut times));
            shown.push(results.iter().filter(|(_, kind)| kind.is_some()).count());
            println!("| `{}` | {list} | {} |", bug.name(), results.map(|(text, _)| text).join(" | "));
        }
        let at_least = |count: usize| shown.iter().filter(|shown| **shown >= count).count();
        totals.push(format!(
            "| {list} | {} | {} | {} | {} |",
            shown.len(),
            at_least(3),
            at_least(2),
            at_least(1)
        ));
    }

    println!(
        "\n| list | bugs | impact in 3 campaigns | in at least 2 | in at least 1 |\n|---|---|---|---|---|"
    );
    println!("{}", totals.join("\n"));

    times.sort_unstable();
    if let (Some(median), Some(longest)) = (times.get(times.len() / 2), times.last()) {
        println!(
            "\nA search with its shrink: median {} ms, at most {} ms.",
            median.as_millis(),
            longest.as_millis()
        );
    }
}
