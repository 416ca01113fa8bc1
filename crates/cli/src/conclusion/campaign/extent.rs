//! How far a campaign came, and what that means for its verdict.

use crate::conclusion::Verdict;

/// How far a campaign came.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Every run that was asked for is done.
    Complete,
    /// There was nothing to run, for this reason.
    Nothing(String),
    /// A signal ended the campaign before its last run.
    Interrupted,
    /// Runs are missing, for this reason.
    Incomplete(String),
    /// A bug in this program has ended the campaign, as this sentence says.
    Crashed(String),
    /// Checks have given up in too many runs, as this sentence says.
    Undecided(String),
}

/// What the runs of a campaign have shown, apart from accepted failures.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Findings {
    pub(super) has_failure: bool,
    /// Whether a difference from the baseline fails the command.
    pub(super) fails_comparison: bool,
    pub(super) has_run_without_verdict: bool,
}

impl Extent {
    /// Returns the extent of a campaign whose runs may have shown too little. `undecided` says that checks
    /// have given up too often, and `vacuous` why even the whole campaign proves nothing.
    pub(super) fn unless_inconclusive(self, undecided: Option<&str>, vacuous: Option<&str>) -> Self {
        match (&self, undecided, vacuous) {
            (Self::Complete | Self::Nothing(_), Some(why), _) => Self::Undecided(why.to_string()),
            (Self::Complete, None, Some(why)) => Self::Incomplete(why.to_string()),
            _ => self,
        }
    }

    /// Returns the verdict of a campaign that came this far. Any finding outranks the extent.
    pub(super) const fn verdict(&self, findings: Findings) -> Verdict {
        match self {
            _ if findings.has_failure => Verdict::Fail,
            _ if findings.fails_comparison => Verdict::Different,
            _ if findings.has_run_without_verdict => Verdict::NoVerdict,
            Self::Complete => Verdict::Pass,
            Self::Nothing(_) => Verdict::NothingRun,
            Self::Interrupted => Verdict::Interrupted,
            Self::Incomplete(_) | Self::Crashed(_) => Verdict::Incomplete,
            Self::Undecided(_) => Verdict::Undecided,
        }
    }

    /// Returns why the campaign could not pass, even if no run failed.
    pub(super) fn reason(&self) -> Option<&str> {
        match self {
            Self::Complete => None,
            Self::Interrupted => Some("the campaign was interrupted before its last run"),
            Self::Nothing(why) | Self::Incomplete(why) | Self::Crashed(why) | Self::Undecided(why) => {
                Some(why)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Extent, Findings};

    fn extents() -> [(Extent, &'static str, u8); 5] {
        [
            (Extent::Complete, "PASS", 0),
            (Extent::Nothing("why".into()), "NOTHING RUN", 4),
            (Extent::Interrupted, "INTERRUPTED", 130),
            (Extent::Incomplete("why".into()), "INCOMPLETE", 6),
            (Extent::Undecided("why".into()), "UNDECIDED", 6),
        ]
    }

    fn concluded(extent: &Extent, findings: Findings) -> (&'static str, u8) {
        let verdict = extent.verdict(findings);
        (verdict.word(), verdict.exit() as u8)
    }

    #[test]
    fn without_a_finding_only_a_complete_campaign_passes() {
        for (extent, word, code) in extents() {
            assert_eq!(concluded(&extent, Findings::default()), (word, code));
            assert_eq!(extent.reason().is_none(), code == 0);
        }
    }

    #[test]
    fn the_worst_finding_outranks_every_extent() {
        let no_verdict = Findings { has_run_without_verdict: true, ..Findings::default() };
        let different = Findings { fails_comparison: true, ..no_verdict };
        let failed = Findings { has_failure: true, ..different };
        for (extent, ..) in extents() {
            assert_eq!(concluded(&extent, no_verdict), ("NO VERDICT", 3));
            assert_eq!(concluded(&extent, different), ("DIFFERENT", 1));
            assert_eq!(concluded(&extent, failed), ("FAIL", 1));
        }
    }

    #[test]
    fn runs_that_show_too_little_are_no_pass() {
        let after = |extent: Extent, undecided| extent.unless_inconclusive(undecided, Some("vacuous"));
        assert_eq!(after(Extent::Complete, Some("gave up")), Extent::Undecided("gave up".into()));
        assert_eq!(after(Extent::Complete, None), Extent::Incomplete("vacuous".into()));
        assert_eq!(after(Extent::Interrupted, Some("gave up")), Extent::Interrupted);
        assert_eq!(Extent::Complete.unless_inconclusive(None, None), Extent::Complete);
    }
}
