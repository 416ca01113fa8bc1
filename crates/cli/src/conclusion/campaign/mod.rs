//! Concludes a campaign, for `fuzz` and `merge`.
//!
//! Equal results have equal conclusions, so resuming or merging a campaign does not change its reports. Only
//! the warnings about the command itself can differ, such as those about abandoned runs.

mod baseline;
mod canary;
mod extent;
mod loose_ends;

pub(crate) use baseline::Compared;
pub(crate) use canary::find_canary;
pub(crate) use extent::Extent;

use super::{Conclusion, Warning};
use crate::args::{Format, ReportOptions};
use crate::code_coverage::Profile;
use crate::edition::program;
use crate::failures::idle::IdleFailure;
use crate::failures::kind::{Examination, FailureKind, position};
use crate::nodes::Nodes;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use extent::Findings;
use seaworthy_campaign::results::{Campaign, CampaignResults, FailedRun, Group};
use seaworthy_campaign::{Accepted, AcceptedRuns};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::report::Replay;
use seaworthy_failure::undecided::why_undecided;
use seaworthy_fuzz::{FaultKinds, Strategy, Tally};
use seaworthy_outcome::{RunWarningKind, WarningSum, some_names};
use seaworthy_record::record::Recognition;
use seaworthy_scenario::Scenario;
use sim_core::order::sort_by_key;
use std::path::Path;

/// The results of an earlier [`SIM_VERSION`] keep their verdict, whatever the classes of their warnings.
const FIRST_WITH_CLASSES: u32 = 55;

/// What a command knows about its campaign when the search has ended.
pub(crate) struct Searched<'a> {
    pub(crate) results: &'a CampaignResults,
    pub(crate) extent: Extent,
    /// Whether the results are those of one shard, which lacks the runs of the others on purpose.
    pub(crate) is_shard: bool,
    /// The warnings that the results do not hold.
    pub(crate) warnings: Vec<Warning>,
    /// The results of `--baseline`.
    pub(crate) baseline: Option<&'a CampaignResults>,
    pub(crate) measured: Measured<'a>,
}

/// What a command has measured besides its results. It does not affect the verdict.
#[derive(Clone, Copy, Default)]
pub(crate) struct Measured<'a> {
    /// The run that found the canary; none if there was none.
    pub(crate) canary: Option<u64>,
    /// The code that has run, if it was counted.
    pub(crate) profile: Option<&'a Profile<'a>>,
}

/// A concluded campaign: everything that its reports show.
pub(crate) struct CampaignConclusion<'a> {
    pub(crate) conclusion: Conclusion,
    /// The kinds of failure, and then the kinds of run without a verdict.
    pub(crate) kinds: Vec<FailureKind<'a>>,
    /// Why its scenario does not pass although there are no such kinds.
    pub(crate) idle: Option<IdleFailure>,
    pub(crate) results: &'a CampaignResults,
    /// The statistics of the runs that passed.
    pub(crate) tally: Tally,
    /// The warnings of those runs, and the idle steps of the accepted ones.
    pub(crate) warnings: WarningSum,
    pub(crate) known: AcceptedRuns<'a>,
    /// Says that checks have given up in too many runs, if they have.
    pub(crate) why_undecided: Option<String>,
    /// Whether that is the reason why the campaign could not pass.
    pub(crate) is_undecided: bool,
    pub(crate) compared: Option<Compared>,
    /// What was recognised in the nodes, if they are programs.
    pub(crate) recognition: Option<Recognition>,
    pub(crate) measured: Measured<'a>,
    /// The scenario of the campaign; none if it draws scenarios.
    pub(crate) written: Option<&'a Scenario>,
    /// The options that replay a run of the campaign.
    pub(crate) replay: Replay,
}

impl<'a> CampaignConclusion<'a> {
    /// Replays the failures of a campaign, and concludes it. Shrinking them later cannot change the verdict.
    pub(crate) fn of(
        searched: Searched<'a>,
        examination: &Examination<'a>,
        output: &mut Output,
    ) -> Result<Self, Failure> {
        let Searched { results, extent, is_shard, warnings: of_command, baseline, measured } = searched;
        let Examination { args, accepted, written, .. } = *examination;
        let groups = groups(results, accepted);
        let failures = groups.iter().filter(|group| !group.shortest.lacks_verdict());
        let first_failure = failures.map(|group| group.all[0]).min_by_key(|found| found.run);
        if let Some(first) = first_failure
            && args.format == Format::Text
        {
            output.info(&format!("first failure in {}", position(first)));
        }
        let kinds = examination.kinds(groups, results.campaign(), output)?;
        let has_all_runs = !is_shard && matches!(extent, Extent::Complete | Extent::Nothing(_));
        let idle = if has_all_runs && kinds.is_empty() {
            IdleFailure::of(results, examination, output)?
        } else {
            None
        };

        let tally = results.tally();
        let known = AcceptedRuns::of(accepted, results);
        let mut warnings = tally.warnings.clone();
        warnings.merge(&known.idle_steps);
        let compared = baseline.map(|baseline| Compared::new(results, baseline, args));

        let why_undecided =
            why_undecided(tally.warnings.runs(RunWarningKind::Undecided), results.runs_and_trials());
        let vacuous = why_vacuous(results, &known, compared.as_ref());
        let extent = loose_ends::limit(extent, results, examination.replay);
        let extent = extent.unless_inconclusive(why_undecided.as_deref(), vacuous);
        let verdict = extent.verdict(Findings {
            has_failure: first_failure.is_some() || idle.as_ref().is_some_and(|it| !it.lacks_verdict()),
            fails_comparison: compared.as_ref().is_some_and(Compared::fails),
            has_run_without_verdict: kinds.iter().any(FailureKind::lacks_verdict)
                || idle.as_ref().is_some_and(IdleFailure::lacks_verdict),
        });
        let exit = if matches!(extent, Extent::Crashed(_)) { Exit::Internal } else { verdict.exit() };
        let reason = extent.reason().map(str::to_string);

        let mut campaign = Self {
            conclusion: Conclusion { verdict, exit, reason, warnings: of_command },
            kinds,
            idle,
            results,
            recognition: recognition(results.campaign(), &tally),
            tally,
            warnings,
            known,
            why_undecided,
            is_undecided: matches!(extent, Extent::Undecided(_)),
            compared,
            measured,
            written,
            replay: examination.replay.clone(),
        };
        if !is_shard {
            let missing = campaign.missing_runs();
            campaign.conclusion.warnings.extend(missing);
        }
        let warnings = campaign.warnings_of_results(examination.context.loss_warning());
        campaign.conclusion.warnings.extend(warnings);
        // The other shards may test what one has not.
        if !is_shard && results.campaign().sim_version >= FIRST_WITH_CLASSES {
            campaign.conclusion.require_tests(results.runs_and_trials());
        }
        Ok(campaign)
    }

    /// Returns the warnings that follow from the results. `lost` is the one about lost processes.
    fn warnings_of_results(&self, lost: Option<String>) -> Vec<Warning> {
        let Self { results, tally, known, kinds, .. } = self;
        let mut warnings = Warning::of_accepted(known, results.runs());
        if known.runs > results.runs_and_trials() / 2 {
            warnings.push(Warning::MostlyAccepted);
        }
        // A scenario may make calls that should fail.
        warnings.extend(match tally.activity.warning_about_untested() {
            Some(line) if results.campaign().scenario.is_none() => Some(Warning::UntestedOperation(line)),
            _ => tally.activity.warning().map(Warning::FewAnswers),
        });
        warnings.extend(
            self.warnings.lines(self.written, tally.runs + known.runs).into_iter().map(Warning::OfRuns),
        );
        warnings.extend(lost.map(Warning::LostProcess));

        if kinds.is_empty()
            && let Some(names) = results.campaign().faults.map(FaultKinds::left_out)
            && !names.is_empty()
        {
            warnings.push(Warning::FaultsLeftOut(names));
        }
        // The few runs before a failure are not expected to check everything.
        let unchecked = some_names(tally.never_checked());
        if kinds.is_empty() && results.runs() > 0 && !unchecked.is_empty() {
            warnings.push(Warning::NeverChecked(unchecked));
        }
        if kinds.is_empty() && results.campaign().scenario.is_none() {
            warnings.extend(tally.activity.warning_about_sizes(None).map(Warning::MissedSizes));
        }

        for found in kinds.iter().filter(|kind| kind.needs_no_bug).map(|kind| kind.group.shortest) {
            warnings
                .push(Warning::NeedsNoBug { seed: found.full_seed(), lacks_verdict: found.lacks_verdict() });
        }
        warnings.extend(loose_ends::unrepeated(results, kinds));
        let version = results.campaign().sim_version;
        if version != SIM_VERSION && !kinds.is_empty() {
            warnings.push(Warning::OtherVersion(version));
        }
        warnings
    }

    /// Replaces the warning about lost processes, because shrinking may lose more. Returns it if it is new.
    pub(crate) fn update_losses(&mut self, lost: Option<String>) -> Option<Warning> {
        let new = Warning::LostProcess(lost?);
        let warnings = &mut self.conclusion.warnings;
        match warnings.iter().position(|warning| matches!(warning, Warning::LostProcess(_))) {
            Some(index) if warnings[index] == new => return None,
            Some(index) => warnings[index] = new.clone(),
            None => warnings.push(new.clone()),
        }
        Some(new)
    }

    /// Returns the runs without a result. A search that stops at a finding leaves out the later runs on
    /// purpose.
    fn missing_runs(&self) -> Option<Warning> {
        let holes = self.results.holes();
        let mut findings = self.kinds.iter().flat_map(|kind| &kind.group.all);
        let is_intended = match holes[..] {
            [] => true,
            [(start, _)] => findings.any(|found| found.run + 1 == start),
            _ => false,
        };
        (!is_intended).then_some(Warning::MissingRuns(holes))
    }

    /// Returns whether even a quiet report shows the result.
    pub(crate) fn needs_attention(&self) -> bool {
        // `--beyond-model` damages disks on purpose, so a node that stays down is no news.
        let is_expected = |warning: &Warning| {
            self.written.is_none()
                && warning.line().is_some_and(|it| it.kind == RunWarningKind::NodeStayedDown)
        };
        let has_news = self.conclusion.warnings.iter().any(|it| it.is_urgent() && !is_expected(it));
        has_news || !self.conclusion.has_passed()
    }

    /// Returns the kinds of failure.
    pub(crate) fn failures(&self) -> Vec<&FailureKind<'a>> {
        self.kinds.iter().filter(|kind| !kind.lacks_verdict()).collect()
    }

    /// Returns the kinds of run without a verdict.
    pub(crate) fn without_verdict(&self) -> Vec<&FailureKind<'a>> {
        self.kinds.iter().filter(|kind| kind.lacks_verdict()).collect()
    }
}

/// Groups the failures that are not accepted, and after them the runs without a verdict.
fn groups<'a>(results: &'a CampaignResults, accepted: &Accepted) -> Vec<Group<'a>> {
    // Apart, so that a shorter run of a known cause does not stand for one that no entry matches.
    let is_too_frequent = |run: &FailedRun| accepted.is_too_frequent(run);
    let mut groups = results.groups_where(|run| !accepted.accepts(run) && !is_too_frequent(run));
    groups.extend(results.groups_where(is_too_frequent));
    sort_by_key(&mut groups, |group| group.shortest.lacks_verdict());
    groups
}

/// Returns why a campaign has shown too little to pass, even if it is complete.
fn why_vacuous(
    results: &CampaignResults,
    known: &AcceptedRuns<'_>,
    compared: Option<&Compared>,
) -> Option<&'static str> {
    if known.runs == results.runs_and_trials() && known.runs > 0 {
        return Some("every run ended in an accepted failure, so none was checked to its end");
    }
    compared?.why_undecided()
}

/// Returns what was recognised in the nodes, if they are programs. The tally has it if any run passed.
fn recognition(campaign: &Campaign, tally: &Tally) -> Option<Recognition> {
    let node = campaign.implementation.as_deref().and_then(seaworthy_node::find);
    let declared = || node.as_ref()?.declaration().recognition().cloned();

    if campaign.scenario.is_none()
        && let Some(parts) = node.as_ref().and_then(|node| node.declaration().drawn_parts())
    {
        let mut recognition = declared()?;
        recognition.recognised.insert(0, parts);
        return Some(recognition);
    }
    tally.recognition.clone().or_else(declared)
}

/// Returns the failures that the project file accepts in a campaign.
pub(crate) fn accepted(campaign: &Campaign, nodes: &Nodes<'_>, args: &ReportOptions) -> Accepted {
    if args.no_accept {
        return Accepted::default();
    }
    let scenario = campaign.scenario.as_ref().map(|scenario| scenario.name.as_str());
    nodes.accepted(campaign.implementation.as_deref(), scenario, campaign.mutation.is_some())
}

/// Returns what it takes to replay the runs of a campaign.
pub(crate) fn replay_of(
    campaign: &Campaign,
    strategy: Strategy,
    scenario: Option<&Path>,
    nodes: &Nodes<'_>,
) -> Replay {
    Replay {
        capsule: None,
        program: program(),
        scenario: scenario.map(Path::to_path_buf),
        strategy,
        trial: None,
        mutation: campaign.mutation.clone(),
        beyond_model: campaign.is_beyond_model(),
        faults: campaign.faults,
        check_anyway: campaign.check_anyway,
        check_steps: campaign.check_steps,
        strict: campaign.strict,
        node: nodes.arguments(campaign.implementation.as_deref()),
    }
}
