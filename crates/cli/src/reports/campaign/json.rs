//! The report of a campaign as JSON.

use super::overview::{Row, overview};
use super::{SEEDS_SHOWN, reach};
use crate::conclusion::campaign::{CampaignConclusion, Compared};
use crate::failures::kind::{FailureKind, KINDS_EXAMINED_MAX};
use crate::reports::warnings::with_conclusion;
use seaworthy_campaign::IdleFinding;
use seaworthy_campaign::results::FailedRun;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report;
use seaworthy_fuzz::{CANARY, Tally};
use seaworthy_outcome::RunWarningKind;
use seaworthy_scenario::Seed;
use serde_json::{Value, json};

pub(in crate::reports) fn document(concluded: &CampaignConclusion<'_>) -> Value {
    let examined = concluded.kinds.iter().take(KINDS_EXAMINED_MAX);
    let mut runs = Vec::from_iter(examined.map(|one| one.json(concluded.results.campaign())));
    let mut about = with_conclusion(about(concluded), &concluded.conclusion);
    if let Some(idle) = &concluded.idle {
        match &idle.finding {
            IdleFinding::Steps(steps) => about["always_idle"] = json!(steps),
            IdleFinding::Run(run) => {
                let line = concluded.replay.line(run.outcome.seed, &Fingerprint::of(&run.outcome));
                runs.push(report::run_json(&run.scenario, &run.outcome, &line));
                let capsule = idle.capsule.as_ref().map(|path| path.to_string_lossy());
                about["further_seed"] = json!({ "seed": run.scenario.seed, "capsule": capsule });
            }
        }
    }
    report::document(runs, report::with_recognition(about, concluded.recognition.as_ref()))
}

/// Returns the fields about the whole campaign.
fn about(concluded: &CampaignConclusion<'_>) -> Value {
    let CampaignConclusion { results, tally, known, measured, .. } = concluded;
    let campaign = results.campaign();
    let key = if campaign.seeds.contains("..") { "seeds" } else { "campaign_seed" };
    let trial = |run: &FailedRun| {
        let replay = reach::replay_line(run, &concluded.replay);
        json!({ "seed": run.seed, "trial": run.trial, "faults": run.trial_in_words(), "replay": replay })
    };
    let describe = |kind: &&FailureKind<'_>| {
        let group = &kind.group;
        json!({
            "property": group.shortest.property,
            "signature": group.shortest.signature,
            "new_signatures": kind.accepted.new_signatures(group.shortest),
            "entry": kind.entry(results),
            "evidence": group.shortest.evidence,
            "not_accepted": kind.objections(),
            "count": group.all.len(),
            "in_common": group.common_features(results),
            "trials": Vec::from_iter(reach::trials(group).take(SEEDS_SHOWN).map(trial)),
            "seeds": reach::seeds(group).take(SEEDS_SHOWN).collect::<Vec<Seed>>(),
        })
    };
    let failures = concluded.failures();
    let no_verdict = concluded.without_verdict();

    json!({
        "sim_version": campaign.sim_version,
        key: campaign.seeds,
        "strategy": campaign.strategy,
        "implementation": campaign.implementation,
        "node": campaign.node(),
        "beyond_model": campaign.is_beyond_model(),
        "faults": campaign.faults,
        "runs_done": results.runs(),
        "trials_done": results.trials(),
        "moments": results.reach(),
        "failed": reach::count(&failures),
        "without_verdict": reach::count(&no_verdict),
        "undecided": tally.warnings.runs(RunWarningKind::Undecided),
        "is_undecided": concluded.is_undecided,
        "accepted_runs": known.runs,
        "accepted": known.json(),
        "failures": failures.iter().map(describe).collect::<Vec<_>>(),
        "overview": Vec::from_iter(overview(&failures).iter().map(Row::json)),
        "kinds_without_verdict": no_verdict.iter().map(describe).collect::<Vec<_>>(),
        "holes": results.holes().iter().map(|(first, last)| json!([first, last])).collect::<Vec<_>>(),
        "canary": measured.canary.map(|run| json!({ "bug": CANARY, "found_in_run": run })),
        "baseline": concluded.compared.as_ref().map(Compared::json),
        "tally": tally_json(tally),
        "situations": tally.estimate(),
        "coverage": null,
    })
}

/// Returns the sums, with two parts of their warnings under keys of their own.
fn tally_json(tally: &Tally) -> Value {
    let mut sums = json!(Tally { recognition: None, ..tally.clone() });
    sums["excused"] = json!(tally.warnings.runs(RunWarningKind::LivenessSkipped));
    let idle_steps = tally.warnings.idle_steps();
    if !idle_steps.is_empty() {
        sums["idle_steps"] = json!(idle_steps);
    }
    sums
}
