//! Reads the warnings about servers from a JSON report.

use super::Project;
use crate::facts::Document;
use seaworthy::{RunWarning, RunWarningKind, WarningKind};
use seaworthy_outcome::WarningSum;

impl Project {
    /// Runs a command, which must end with `code`. Returns its JSON document.
    #[track_caller]
    pub(super) fn document(&self, arguments: &str, code: i32) -> Document {
        Document::of(self.path(), arguments, code)
    }
}

impl Document {
    /// Returns the warnings of a single run.
    #[track_caller]
    pub(super) fn warnings(&self) -> Vec<RunWarning> {
        self.at("/runs/0/caveat_details")
    }

    /// Returns the sums of the warnings of `run --seeds`, if all its runs have passed.
    #[track_caller]
    pub(super) fn warning_sums(&self) -> WarningSum {
        self.at("/runs/0/caveat_counts")
    }

    /// Asserts that a single run has no warning of this kind.
    #[track_caller]
    pub(super) fn assert_no_warning(&self, kind: RunWarningKind) {
        let warnings = self.warnings();
        assert!(warnings.iter().all(|warning| warning.kind() != kind), "{warnings:#?}");
    }

    /// Returns the node of each warning of this kind about the servers of a single run.
    #[track_caller]
    pub(super) fn warned_nodes(&self, kind: WarningKind) -> Vec<Option<u16>> {
        let warnings = self.warnings().into_iter().filter_map(|warning| warning.server);
        warnings.filter(|warning| warning.kind == kind).map(|warning| warning.node.map(|id| id.0)).collect()
    }
}
