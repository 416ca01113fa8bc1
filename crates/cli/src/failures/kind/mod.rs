//! The kinds of failure of a campaign: replays and saves the shortest run of each, and then shrinks it.
//!
//! The replays decide the verdict. The later stages only add to it, so the report calls them one by one, and
//! prints what each has found. Every kind is saved before the first is shrunk, because the program may be
//! killed meanwhile. A kind of run without a verdict takes the same path, but is not shrunk.

mod shrinking;

use crate::Failure;
use crate::args::ReportOptions;
use crate::context::Context;
use crate::failures::impact::Impact;
use crate::failures::saving::{SavedCapsule, save_unshrunk};
use crate::terminal::output::Output;
use core::time::Duration;
use seaworthy_campaign::results::{Campaign, CampaignResults, FailedRun, Group};
use seaworthy_campaign::{Accepted, Examples, ReplayedFailure, StopFlag, Watch};
use seaworthy_failure::capsule::MinimalReproduction;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::{Replay, Tool};
use seaworthy_failure::save::Saved;
use seaworthy_failure::words::shown;
use seaworthy_outcome::Outcome;
use seaworthy_process::Program;
use seaworthy_record::violation::{Signature, Violation};
use seaworthy_scenario::Scenario;

/// At most this many kinds of failure are replayed, saved and shrunk.
pub(crate) const KINDS_EXAMINED_MAX: usize = 20;

/// What it takes to examine the failures of a campaign.
#[derive(Clone, Copy)]
pub(crate) struct Examination<'a> {
    pub(crate) args: &'a ReportOptions,
    pub(crate) context: &'a Context,
    /// The options that replay a run of the campaign.
    pub(crate) replay: &'a Replay,
    /// The scenario of the campaign, with the positions of the steps if its file was read.
    pub(crate) written: Option<&'a Scenario>,
    pub(crate) accepted: &'a Accepted,
    /// The runs that need not be made again.
    pub(crate) examples: &'a Examples,
    pub(crate) stop: &'a StopFlag,
    /// The time since the start after which no failure is shrunk further.
    pub(crate) deadline: Option<(Watch, Duration)>,
}

/// A kind of failure with its shortest run.
pub(crate) struct FailureKind<'a> {
    pub(crate) group: Group<'a>,
    pub(crate) accepted: &'a Accepted,
    /// The run; none if the seed gives another run now, as for results of another `sim_version`.
    pub(crate) replayed: Option<ReplayedFailure>,
    pub(crate) replay: Replay,
    /// The command that replays it.
    pub(crate) line: String,
    /// The lines that explain and debug it, if this program can replay it.
    pub(crate) inspection_lines: Vec<String>,
    pub(crate) saved: Option<SavedCapsule>,
    /// The run of its minimal reproduction, if an entry could be about it.
    minimal: Option<Box<FailedRun>>,
    /// The result of its minimal reproduction.
    pub(crate) minimal_outcome: Option<Outcome>,
    /// Whether the rest of its report waits for a shrink.
    pub(crate) waits_for_shrink: bool,
    /// Whether it also occurs without the injected bug, which its capsule therefore lacks.
    pub(crate) needs_no_bug: bool,
    /// The result of the search for its client-visible impact, if there was one.
    pub(crate) impact: Option<Impact>,
}

impl<'a> FailureKind<'a> {
    /// Returns a kind of failure as the results describe it, without a replay.
    fn recorded(group: Group<'a>, replay: &Replay, accepted: &'a Accepted) -> Self {
        let replay = Replay { trial: group.shortest.trial.clone(), ..replay.clone() };
        let line = replay.line(group.shortest.seed.0, &group.shortest.digest);
        Self {
            group,
            accepted,
            replayed: None,
            replay,
            line,
            inspection_lines: Vec::new(),
            saved: None,
            minimal: None,
            minimal_outcome: None,
            waits_for_shrink: false,
            needs_no_bug: false,
            impact: None,
        }
    }

    /// Returns the violations of the run that are not accepted, if it was replayed. The first is that of
    /// the minimal reproduction, which the capsule and its page show.
    pub(crate) fn violations(&self) -> Vec<&Violation> {
        let all = self.replayed.iter().flat_map(|run| &run.outcome.violations);
        let shrunk = self.shrunk().map(|reproduction| &reproduction.violation);
        let all = shrunk.into_iter().chain(all.skip(shrunk.iter().len()));
        all.filter(|violation| !self.accepted.covers(self.group.shortest, Some(&violation.signature())))
            .collect()
    }

    /// Returns whether its runs have no verdict, and so are no failures.
    pub(crate) fn lacks_verdict(&self) -> bool {
        self.group.shortest.lacks_verdict()
    }

    /// Returns the minimal reproduction, if reports describe it. A failed step is best described by its file.
    pub(crate) fn shrunk(&self) -> Option<&MinimalReproduction> {
        self.saved.as_ref()?.capsule.reproduction.as_ref().filter(|it| !it.violation.is_failed_step())
    }

    /// Returns whether its finding belongs after the minimal reproduction, which has other nodes and indexes.
    pub(crate) fn defers_finding(&self) -> bool {
        let violation = self.replayed.as_ref().and_then(|run| run.outcome.violation());
        self.waits_for_shrink && violation.is_some_and(|it| !it.is_failed_step())
    }

    /// Returns the entry that would accept the failure.
    pub(crate) fn entry(&self, results: &CampaignResults) -> Option<String> {
        self.accepted.entry_for(self.group.shortest, self.minimal.as_deref(), Some(results))
    }

    /// Says why the entries with its signature do not accept the failure.
    pub(crate) fn objections(&self) -> Vec<String> {
        self.accepted.objections(self.group.shortest)
    }

    /// Returns what is wrong in the run, in one line.
    pub(crate) fn what(&self) -> String {
        match self.violations().first() {
            Some(violation) => format!("{}: {}", violation.label(), violation.details()),
            None => {
                let missing = "the scenario demands a violation, but there was none";
                self.recorded_failure().unwrap_or(missing).to_string()
            }
        }
    }

    /// Returns the first new signature; none if an expected violation is missing.
    pub(crate) fn signature(&self) -> Option<&str> {
        self.accepted.new_signatures(self.group.shortest).first().copied().map(Signature::as_str)
    }

    /// Returns that violation as the results have it: its message, or else its signature.
    pub(crate) fn recorded_failure(&self) -> Option<&str> {
        let found = self.group.shortest;
        let is_first = self.signature() == found.signature.as_ref().map(Signature::as_str);
        match &found.message {
            Some(message) if is_first && !found.lacks_verdict() => Some(&message.0),
            _ => self.signature(),
        }
    }

    /// Returns whether its seed has given another run, or only this command can repeat it.
    pub(crate) fn is_unrepeated(&self) -> bool {
        self.replayed.as_ref().is_some_and(|run| !run.repeats)
    }

    fn is_worth_shrinking(&self) -> bool {
        self.accepted.is_worth_shrinking(self.group.shortest) && !self.is_unrepeated()
    }
}

impl<'a> Examination<'a> {
    /// Returns a kind for each group. The first [`KINDS_EXAMINED_MAX`] are replayed.
    pub(crate) fn kinds(
        &self,
        groups: Vec<Group<'a>>,
        campaign: &Campaign,
        output: &mut Output,
    ) -> Result<Vec<FailureKind<'a>>, Failure> {
        let recorded = |group| FailureKind::recorded(group, self.replay, self.accepted);
        let mut kinds = Vec::from_iter(groups.into_iter().map(recorded));

        for kind in kinds.iter_mut().take(KINDS_EXAMINED_MAX) {
            self.replay(kind, campaign, output)?;
            let has_violation = kind.replayed.as_ref().is_some_and(|run| run.outcome.violation().is_some());
            kind.waits_for_shrink = has_violation && !self.args.no_capsule && self.shrinks(kind);
        }
        Ok(kinds)
    }

    /// Replays the shortest run of a kind of failure, which must be the same as before.
    fn replay(
        &self,
        kind: &mut FailureKind<'_>,
        campaign: &Campaign,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let found = kind.group.shortest;
        let recordings = self.examples.recordings_of(found);
        if campaign.abilities().may_diverge && recordings.is_empty() && !self.stop.is_set() {
            let what = if found.lacks_verdict() { "run without a verdict" } else { "failure" };
            output.info(&format!("replaying the {what} with seed {}", found.full_seed()));
        }
        // The error of a node that can no longer start has ended the campaign already.
        if self.context.programs().any(Program::is_out) {
            return Ok(());
        }
        let original = self.examples.outcome_of(found);
        let replayed =
            ReplayedFailure::of(found, campaign, self.replay.strategy, recordings, original, self.stop)?;
        let Some(mut run) = replayed else { return Ok(()) };

        // Results do not hold the positions of the steps.
        if let Some(written) = self.written {
            run.scenario.source.clone_from(&written.source);
        }
        let is_bug_of_file = campaign.scenario.as_ref().is_some_and(|file| file.mutation.is_some());
        if !is_bug_of_file && run.drop_needless_bug(self.stop) {
            kind.needs_no_bug = true;
            kind.replay.mutation = None;
        }
        kind.line = kind.replay.line(found.seed.0, &Fingerprint::of(&run.outcome));
        kind.replayed = Some(run);
        Ok(())
    }

    /// Saves the whole run. Names its file at once if the report has to wait for a shrink.
    pub(crate) fn save(&self, kind: &FailureKind<'_>, output: &mut Output) -> Result<Option<Saved>, Failure> {
        let Some(run) = &kind.replayed else { return Ok(None) };
        // After a signal, a run that is too long to be recorded gets no capsule.
        let _watching = self.stop.is_set().then(|| self.stop.watch(&run.scenario));
        let saved = save_unshrunk(
            &run.scenario,
            &run.outcome,
            run.limits,
            &run.recordings,
            self.replay.faults,
            self.args,
        );
        let saved = self.stop.unless_abandoned(saved)?.flatten();

        if self.shrinks(kind)
            && let Some(Saved { path: Ok(path), .. }) = &saved
        {
            output.info(&format!("saved the whole run: {}", shown(path)));
        }
        Ok(saved)
    }

    /// Returns the lines that explain and debug a kind of failure, from its capsule if it has one.
    fn inspection_lines(&self, kind: &FailureKind<'_>) -> Vec<String> {
        let Some(run) = kind.replayed.as_ref().filter(|run| run.repeats) else { return Vec::new() };
        let capsule = kind.saved.as_ref().and_then(|saved| saved.path.as_deref());
        let replay = capsule.map_or_else(|| kind.replay.clone(), |path| self.context.replay_of(path));
        replay.inspection_lines(Tool::all_for(&run.outcome), Some(run.outcome.seed))
    }
}

/// Says where in its campaign a failure has occurred.
pub(crate) fn position(found: &FailedRun) -> String {
    format!("{}run {}", if found.trial.is_some() { "a trial after " } else { "" }, found.run + 1)
}
