//! The report of a campaign as JSON, without its single runs.

use super::{
    Compared, Extent, FailureKind, ReportInput, SEEDS_SHOWN, caveat_lines, overview, reach, replay_command,
    weak_pass_warnings,
};
use seaworthy_failure::campaign_results::{CampaignResults, FailedRun};
use seaworthy_failure::report::Sentences;
use seaworthy_failure::search::AcceptedRuns;
use seaworthy_fuzz::{CANARY, Tally};
use seaworthy_runner::CaveatKind;
use seaworthy_scenario::Seed;
use serde_json::{Value, json};

pub(super) fn about(
    results: &CampaignResults,
    input: &ReportInput<'_>,
    failures: &[&FailureKind<'_>],
    known: &AcceptedRuns<'_>,
) -> Value {
    let campaign = results.campaign();
    let key = if campaign.seeds.contains("..") { "seeds" } else { "campaign_seed" };
    let tally = results.tally();
    let trial = |run: &FailedRun| {
        let replay = reach::replay_line(run, &replay_command(campaign, input));
        json!({ "seed": run.seed, "trial": run.trial, "faults": run.trial_in_words(), "replay": replay })
    };
    let describe = |kind: &&FailureKind<'_>| {
        let group = kind.group;
        json!({
            "property": group.shortest.property,
            "signature": group.shortest.signature,
            "new_signatures": input.accepted.new_signatures(group.shortest),
            "entry": kind.entry(results),
            "evidence": group.shortest.evidence,
            "not_accepted": kind.objections(),
            "count": group.all.len(),
            "in_common": group.common_features(results),
            "trials": Vec::from_iter(reach::trials(group).take(SEEDS_SHOWN).map(trial)),
            "seeds": reach::seeds(group).take(SEEDS_SHOWN).collect::<Vec<Seed>>(),
        })
    };
    let (no_verdict, failures): (Vec<&FailureKind<'_>>, Vec<_>) =
        failures.iter().partition(|kind| kind.lacks_verdict());
    let count = |kinds: &[&FailureKind<'_>]| kinds.iter().map(|kind| kind.group.all.len()).sum::<usize>();

    let Sentences { mut warnings, caveats } = Sentences::of_runs(&caveat_lines(&tally, known, input));
    warnings.extend(known.warnings());
    warnings.extend(weak_pass_warnings(results, known));

    json!({
        "sim_version": campaign.sim_version,
        key: campaign.seeds,
        "strategy": campaign.strategy,
        "implementation": campaign.implementation,
        "node": campaign.node(),
        "beyond_model": campaign.is_beyond_model(),
        "runs_done": results.runs(),
        "trials_done": results.trials(),
        "moments": results.reach(),
        "failed": count(&failures),
        "without_verdict": count(&no_verdict),
        "undecided": tally.caveats.runs(CaveatKind::Undecided),
        "is_undecided": matches!(input.extent, Extent::Undecided(_)),
        "accepted_runs": known.runs,
        "accepted": known.json(),
        "failures": failures.iter().map(describe).collect::<Vec<_>>(),
        "overview": Vec::from_iter(overview(&failures).iter().map(super::Row::json)),
        "kinds_without_verdict": no_verdict.iter().map(describe).collect::<Vec<_>>(),
        "holes": results.holes().iter().map(|(first, last)| json!([first, last])).collect::<Vec<_>>(),
        "canary": input.canary.map(|run| json!({ "bug": CANARY, "found_in_run": run })),
        "baseline": input.compared.map(Compared::json),
        "warnings": warnings,
        "caveats": caveats,
        "tally": Tally { recognition: None, ..tally.clone() },
        "situations": tally.estimate(),
        "coverage": input.states.map(|states| json!({
            "reached": states.reached.len(),
            "dangerous": states.dangerous.len(),
        })),
    })
}
