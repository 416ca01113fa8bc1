//! The comparison of a campaign with a baseline.

use crate::args::ReportOptions;
use seaworthy_campaign::comparison::Comparison;
use seaworthy_campaign::results::CampaignResults;
use seaworthy_node::BUILTIN;
use seaworthy_record::text::escaped;

/// A comparison, and what the command line makes of it.
pub(crate) struct Compared {
    pub(crate) comparison: Comparison,
    /// Whether a difference fails the command.
    is_strict: bool,
    /// The node of the baseline, if it has another name or version.
    other_node: Option<String>,
}

impl Compared {
    pub(super) fn new(results: &CampaignResults, baseline: &CampaignResults, args: &ReportOptions) -> Self {
        let [node, earlier] =
            [results, baseline].map(|it| it.campaign().implementation.as_deref().unwrap_or(BUILTIN));
        let other_node = (earlier != node).then(|| escaped(earlier));
        Self { comparison: Comparison::of(results, baseline), is_strict: args.fail_on_difference, other_node }
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        let node = self.other_node.iter().map(|node| format!("the baseline ran on {node}"));
        node.chain(self.comparison.lines()).collect()
    }

    pub(crate) fn differs(&self) -> bool {
        self.comparison.differences() > 0
    }

    pub(crate) fn fails(&self) -> bool {
        self.is_strict && self.differs()
    }

    /// Returns why the comparison cannot pass, although it has no difference.
    pub(crate) fn why_undecided(&self) -> Option<&'static str> {
        (self.is_strict && self.comparison.has_too_few_runs() && !self.fails())
            .then_some("too few runs have figures both here and in the baseline to show a difference")
    }
}
