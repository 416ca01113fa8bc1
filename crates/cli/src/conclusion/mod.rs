//! Concludes `fuzz`, `merge`, `run` and `regress`: decides the verdict, the exit code and the warnings.
//!
//! A command concludes once, after all its runs, and each format then shows that [`Conclusion`]. So the
//! formats cannot disagree. Must not know the formats.

pub(crate) mod campaign;
pub(crate) mod overview;
pub(crate) mod scenarios;
pub(crate) mod suite;
mod warning;

pub(crate) use warning::{Warning, ranges};

use crate::Exit;

/// The result of a whole command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::enum_variant_names, reason = "the manual says \"no verdict\"")]
pub(crate) enum Verdict {
    Pass,
    /// A run has failed, or a capsule has an unexpected result.
    Fail,
    /// The runs differ from the baseline, and the user has asked for that to fail.
    Different,
    /// A run has no verdict, or a capsule cannot be read.
    NoVerdict,
    /// The run of a capsule cannot be repeated.
    NotReproduced,
    /// A check has given up.
    Undecided,
    /// Runs are missing, or they have shown too little.
    Incomplete,
    Interrupted,
    NothingRun,
}

impl Verdict {
    /// Returns the verdict on scenarios or capsules that have these exit codes: the worst of them.
    pub(crate) fn worst(exits: &[Exit]) -> Self {
        let ranked = [Self::Fail, Self::NoVerdict, Self::NotReproduced, Self::Undecided];
        let worst = ranked.into_iter().find(|verdict| exits.contains(&verdict.exit()));
        let is_clean = exits.iter().all(|exit| *exit == Exit::Clean);
        worst.unwrap_or(if is_clean { Self::Pass } else { Self::NoVerdict })
    }

    /// Returns its name in every format.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Pass => "PASS",
            Self::Fail => "FAIL",
            Self::Different => "DIFFERENT",
            Self::NoVerdict => "NO VERDICT",
            Self::NotReproduced => "NOT REPRODUCED",
            Self::Undecided => "UNDECIDED",
            Self::Incomplete => "INCOMPLETE",
            Self::Interrupted => "INTERRUPTED",
            Self::NothingRun => "NOTHING RUN",
        }
    }

    const fn exit(self) -> Exit {
        match self {
            Self::Pass => Exit::Clean,
            Self::Fail | Self::Different => Exit::Violation,
            Self::NoVerdict => Exit::BadInput,
            Self::NotReproduced => Exit::NotReproduced,
            Self::Undecided | Self::Incomplete => Exit::Undecided,
            Self::Interrupted => Exit::Interrupted,
            Self::NothingRun => Exit::NothingSelected,
        }
    }
}

/// What every format says about a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Conclusion {
    pub(crate) verdict: Verdict,
    pub(crate) exit: Exit,
    /// Why the command did not do all of its work. A failure outranks that in the verdict.
    pub(crate) reason: Option<String>,
    pub(crate) warnings: Vec<Warning>,
}

impl Conclusion {
    /// Returns the conclusion of a command that has done all of its work.
    pub(crate) const fn new(verdict: Verdict, warnings: Vec<Warning>) -> Self {
        Self { verdict, exit: verdict.exit(), reason: None, warnings }
    }

    /// Notes that a signal has ended the command at a point such as "after 3 of 5 seeds".
    pub(crate) fn interrupt(&mut self, point: &str) {
        self.reason = Some(format!("interrupted {point}"));
        if self.has_passed() {
            self.verdict = Verdict::Interrupted;
            self.exit = self.verdict.exit();
        }
    }

    /// Takes the pass from a search of this many runs, if a warning shows that it has tested too little.
    fn require_tests(&mut self, runs: u64) {
        let untested = self.warnings.iter().find(|warning| warning.prevents_pass(runs));
        if let Some(warning) = untested
            && self.has_passed()
        {
            let what = warning.printable();
            self.reason =
                Some(format!("the search has tested too little: {}", what.trim_start_matches("warning: ")));
            self.verdict = Verdict::Incomplete;
            self.exit = self.verdict.exit();
        }
    }

    pub(crate) const fn has_done_all_work(&self) -> bool {
        self.reason.is_none()
    }

    pub(crate) fn has_passed(&self) -> bool {
        self.verdict == Verdict::Pass
    }

    /// Returns whether even a quiet report shows the result.
    pub(crate) fn needs_attention(&self) -> bool {
        !self.has_passed() || self.warnings.iter().any(Warning::is_urgent)
    }
}

#[cfg(test)]
mod tests {
    use super::{Exit, Verdict};

    #[test]
    fn a_list_has_the_verdict_of_its_worst_file() {
        for (exits, verdict) in [
            (&[Exit::Clean, Exit::Clean][..], Verdict::Pass),
            (&[Exit::Clean, Exit::Undecided], Verdict::Undecided),
            (&[Exit::Undecided, Exit::NotReproduced], Verdict::NotReproduced),
            (&[Exit::NotReproduced, Exit::BadInput], Verdict::NoVerdict),
            (&[Exit::BadInput, Exit::Violation], Verdict::Fail),
            (&[Exit::Clean, Exit::Usage], Verdict::NoVerdict),
        ] {
            assert_eq!(Verdict::worst(exits), verdict, "{exits:?}");
        }
    }
}
