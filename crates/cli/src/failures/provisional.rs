//! Notices that come before a result: the verdict on a native server before the replay that confirms it, and
//! each new kind of failure in a campaign.
//!
//! They go to standard error, and have neither the word `FAIL` nor the label `replay:`. So scripts see only
//! verdicts that are confirmed.
//!
//! A campaign may be killed at any time, so it writes a capsule before it prints the notice. That file is
//! never removed, because a log names it. The report adds to it only if it shows the same run.

use crate::args::ReportOptions;
use crate::failures::saving::save_unshrunk;
use crate::terminal::annotation::github_line;
use crate::terminal::output::Output;
use crate::terminal::progress::Line;
use seaworthy_campaign::NewFailure;
use seaworthy_campaign::results::CampaignResults;
use seaworthy_failure::capsule::KeepError;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::save::Saved;
use seaworthy_failure::words::{full_seed_of, shown};
use seaworthy_fuzz::trials::Trial;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Signature, Violation};
use seaworthy_scenario::Scenario;
use std::sync::{Mutex, PoisonError};

const PROVISIONAL: &str = "provisional verdict";
const REPLAY_FOLLOWS: &str = "replaying the run to confirm its verdict";

/// Prints what a run has shown, and that its replay follows.
pub(crate) fn print(scenario: &Scenario, outcome: &Outcome, output: &mut Output) {
    output.info(&format!("{PROVISIONAL}: {}\n{REPLAY_FOLLOWS}", finding(scenario, outcome)));
}

fn finding(scenario: &Scenario, outcome: &Outcome) -> String {
    let what = match (outcome.verdict, outcome.violation()) {
        (Verdict::FailedAsExpected(property), _) => format!("has the demanded violation of {property}"),
        (Verdict::FailedToFail(property), _) => format!("lacks the demanded violation of {property}"),
        (_, Some(violation)) => format!("violates {}", violation.property),
        (Verdict::Undecided, None) => "is undecided".to_string(),
        (_, None) => "passes".to_string(),
    };

    let mut lines = vec![format!("the run with seed {} {what}", full_seed_of(scenario, outcome.seed))];
    lines.extend(outcome.violation().into_iter().flat_map(report::finding));
    // The first violation may be an accepted one.
    let later = outcome.violations.iter().skip(1);
    lines
        .extend(later.map(|it| format!("  it also violates {}: {}", it.property, escaped(&it.first_line()))));
    lines.join("\n")
}

/// How a campaign saves and replays its failures.
pub(crate) struct Saving<'a> {
    pub(crate) args: &'a ReportOptions,
    pub(crate) replay: Replay,
}

impl Saving<'_> {
    /// Saves a failure, and returns its notice.
    fn save(&self, failure: NewFailure<'_>, output: &Output) -> String {
        let NewFailure { scenario, limits, outcome, recordings, is_provisional } = failure;
        let label = if is_provisional { PROVISIONAL } else { "found a failure" };
        let replay = Replay { trial: Trial::of_scenario(scenario), ..self.replay.clone() };
        let command = replay.line(outcome.seed, &output.digest(&Fingerprint::of(outcome)));
        let mut notice = format!("{label}: {}\n  to replay it: {command}", finding(scenario, outcome));

        // The search goes on after an error. The report tries again, and decides the exit code.
        let warning = |error: KeepError| format!("\n  warning: cannot write {}", escaped(&error.to_string()));
        match save_unshrunk(scenario, outcome, limits, recordings, self.replay.faults, self.args) {
            Ok(None) => {}
            Ok(Some(Saved { path, files, .. })) => {
                notice += &path.map_or_else(warning, |path| format!("\n  saved as: {}", shown(&path)));
                notice.extend(files.err().map(warning));
            }
            Err(_) => notice += "\n  warning: the run could not be repeated, so it is not saved yet",
        }
        notice
    }
}

/// A failure that has had a notice.
struct Announced {
    signature: Option<Signature>,
    /// Its seed with its trial.
    seed: String,
    is_confirmed: bool,
}

/// Prints the first failure of each kind that a search finds, from any thread.
pub(crate) struct Announcer<'a> {
    line: Line,
    saving: Option<Saving<'a>>,
    state: Mutex<(Output, Vec<Announced>)>,
}

impl<'a> Announcer<'a> {
    pub(crate) fn new(line: Line, saving: Option<Saving<'a>>, output: &Output) -> Self {
        Self { line, saving, state: Mutex::new((output.for_messages(), Vec::new())) }
    }

    pub(crate) fn announce(&self, failure: NewFailure<'_>) {
        let NewFailure { scenario, outcome, is_provisional, .. } = failure;
        let (output, announced) = &mut *self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let signature = outcome.violation().map(Violation::signature);
        let seed = full_seed_of(scenario, outcome.seed);
        if let Some(same) = announced.iter_mut().find(|earlier| earlier.seed == seed) {
            same.is_confirmed |= !is_provisional;
            return;
        }
        // A provisional failure may never replay, so it cannot stand for a confirmed one.
        if announced.iter().any(|it| it.signature == signature && (it.is_confirmed || is_provisional)) {
            return;
        }
        announced.push(Announced { signature, seed, is_confirmed: !is_provisional });

        let Some(saving) = &self.saving else {
            return self.line.suspend(|| print(scenario, outcome, output));
        };
        let notice = saving.save(failure, output);
        self.line.suspend(|| {
            output.warn(&notice);
            if saving.args.github {
                output.annotate(&github_line("notice", "found during the search", &notice));
            }
            if is_provisional {
                output.info(REPLAY_FOLLOWS);
            }
        });
    }

    /// Returns each announced failure that the results lack.
    pub(crate) fn finish(self, results: &CampaignResults) -> Vec<DroppedFailure> {
        let (_, announced) = self.state.into_inner().unwrap_or_else(PoisonError::into_inner);
        let mut dropped = Vec::new();
        for Announced { signature, seed, is_confirmed } in announced {
            if results.failed().any(|run| run.signature == signature || run.full_seed() == seed) {
                continue;
            }
            let fate = if is_confirmed {
                "is not in the report, because the campaign ended at an earlier run"
            } else {
                "was still provisional when the campaign ended; to confirm it, run the command in its notice"
            };
            dropped.push(DroppedFailure { seed, fate: fate.to_string() });
        }
        dropped
    }
}

/// A failure that the report does not show, or that its replay line may not show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DroppedFailure {
    /// Its seed with its trial.
    pub(crate) seed: String,
    /// What became of it, as the end of a sentence.
    pub(crate) fate: String,
}
