//! Checks capsules as a regression suite: fixed bugs must stay fixed, and injected bugs must still fail.

use super::overview::WarningOverview;
use super::{Conclusion, Verdict, Warning};
use crate::args::NearbyOptions;
use crate::failures::nearby;
use crate::input::files;
use crate::nodes::Nodes;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Answer, Capsule, Regression, Standing};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::Replay;
use seaworthy_failure::words::shown;
use seaworthy_outcome::WarningSum;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A capsule that could be read and run, and its result.
pub(crate) struct CheckedCapsule {
    pub(crate) capsule: Capsule,
    pub(crate) regression: Regression,
    /// The options that replay it, or the newer capsule of its failure.
    pub(crate) replay: Replay,
    /// What the pass of a fixed bug does not show; none for any other result.
    pub(crate) warnings: Option<WarningSum>,
    /// The lines that explain and debug its failure.
    pub(crate) inspection_lines: Vec<String>,
}

/// The number of capsules with each result.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) all: usize,
    /// Those that did not pass, for any reason.
    pub(crate) failed: usize,
    /// Those that could not be read or run.
    pub(crate) broken: usize,
    pub(crate) undecided: usize,
    pub(crate) without_verdict: usize,
}

/// A regression suite in progress.
pub(crate) struct SuiteCheck<'a> {
    nodes: &'a Nodes<'a>,
    nearby: &'a NearbyOptions,
    /// Whether the report has room for the lines that explain a failure. They may need a new capsule.
    offers_tools: bool,
    /// The capsules that the searches for nearby runs have written.
    written: BTreeSet<PathBuf>,
    exits: Vec<Exit>,
    counts: Counts,
    of_other_versions: usize,
    overview: WarningOverview,
}

impl<'a> SuiteCheck<'a> {
    pub(crate) fn new(nodes: &'a Nodes<'a>, nearby: &'a NearbyOptions, offers_tools: bool) -> Self {
        Self {
            nodes,
            nearby,
            offers_tools,
            written: BTreeSet::new(),
            exits: Vec::new(),
            counts: Counts::default(),
            of_other_versions: 0,
            overview: WarningOverview::default(),
        }
    }

    /// Checks and counts the next capsule. Its error does not stop the others. Returns `None` if a signal has
    /// ended the check.
    pub(crate) fn check(
        &mut self,
        path: &Path,
        output: &mut Output,
    ) -> Option<Result<CheckedCapsule, Failure>> {
        let result = self.regress(path, output);
        if result.is_err() && interrupt::is_requested() {
            return None;
        }
        self.count(path, &result);
        Some(result)
    }

    /// Returns whether any capsule has failed so far.
    pub(crate) const fn has_failed(&self) -> bool {
        self.counts.failed > 0
    }

    fn count(&mut self, path: &Path, result: &Result<CheckedCapsule, Failure>) {
        let exit =
            result.as_ref().map_or_else(|error| error.exit, |it| Exit::of_replay(it.regression.standing));
        self.exits.push(exit);
        self.counts.all += 1;
        self.counts.failed += usize::from(exit != Exit::Clean);
        self.counts.broken += usize::from(result.is_err());

        let Ok(checked) = result else { return };
        self.counts.undecided += usize::from(checked.regression.standing == Standing::Undecided);
        self.counts.without_verdict += usize::from(checked.regression.standing == Standing::NoVerdict);
        self.of_other_versions += usize::from(checked.capsule.version_note().is_some());
        if let Some(warnings) = &checked.warnings {
            self.overview.add(&shown(path), warnings);
        }
    }

    fn regress(&mut self, path: &Path, output: &mut Output) -> Result<CheckedCapsule, Failure> {
        let context = self.nodes.context;
        let capsule = files::read_capsule(path, self.nodes)?;
        let search =
            &mut |runs| nearby::search(&capsule, runs, self.nearby, &mut self.written, context, output);
        let accepted = &nearby::accepted(&capsule, self.nodes);
        let checked =
            nearby::regression_check(self.nearby).check(&capsule, accepted, &Recordings::default(), search);
        let mut regression = checked.map_err(|error| Failure::file(path, error))?.regression;
        nearby::save_others(&capsule, regression.search.as_mut(), self.nearby, context, output);
        let Regression { standing, replayed, search, .. } = &regression;
        let has_passed = *standing == Standing::AsExpected;

        let node = self.nodes.arguments(capsule.scenario.implementation.as_deref());
        let newest = search.as_ref().and_then(|search| search.capsule.as_deref()).unwrap_or(path);
        let replay = Replay { node, ..context.replay_of(newest) };
        let warnings =
            (has_passed && replayed.answer == Answer::Fixed).then(|| WarningSum::of(&replayed.outcome));

        let inspection_lines = if self.offers_tools && !has_passed {
            nearby::inspection_lines(
                &capsule,
                replayed,
                search.as_ref(),
                &replay,
                &self.nearby.capsules,
                output,
            )
            .unwrap_or_else(nearby::without_lines)
        } else {
            Vec::new()
        };
        Ok(CheckedCapsule { capsule, regression, replay, warnings, inspection_lines })
    }

    /// Concludes the suite after its last capsule.
    pub(crate) fn conclude(self) -> (Conclusion, Counts) {
        let mut warnings = Vec::new();
        if self.of_other_versions > 0 {
            warnings.push(Warning::NearestMatch(self.of_other_versions));
        }
        warnings.extend(self.nodes.context.loss_warning().map(Warning::LostProcess));
        warnings.extend(self.overview.warnings("capsule"));
        (Conclusion::new(Verdict::worst(&self.exits), warnings), self.counts)
    }
}
