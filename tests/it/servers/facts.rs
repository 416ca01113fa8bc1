//! Reads the warnings about servers from a JSON report.

use super::Project;
use crate::facts::Document;
use seaworthy::{Caveat, CaveatKind, WarningKind};
use seaworthy_outcome::Caveats;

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
    pub(super) fn caveats(&self) -> Vec<Caveat> {
        self.at("/runs/0/caveat_details")
    }

    /// Returns the sums of the warnings of `run --seeds`, if all its runs have passed.
    #[track_caller]
    pub(super) fn caveat_sums(&self) -> Caveats {
        self.at("/runs/0/caveat_counts")
    }

    /// Asserts that a single run has no warning of this kind.
    #[track_caller]
    pub(super) fn assert_no_caveat(&self, kind: CaveatKind) {
        let caveats = self.caveats();
        assert!(caveats.iter().all(|caveat| caveat.kind() != kind), "{caveats:#?}");
    }

    /// Returns the node of each warning of this kind about the servers of a single run.
    #[track_caller]
    pub(super) fn warned_nodes(&self, kind: WarningKind) -> Vec<Option<u16>> {
        let warnings = self.caveats().into_iter().filter_map(|caveat| caveat.warning);
        warnings.filter(|warning| warning.kind == kind).map(|warning| warning.node.map(|id| id.0)).collect()
    }
}
