//! The error of results that cannot be read or merged.

use super::Chunk;
use core::fmt;

/// Why a text is not valid results, or why two results cannot be merged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResultsError(pub(super) String);

impl fmt::Display for ResultsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl core::error::Error for ResultsError {}

impl ResultsError {
    pub(super) fn conflict(chunk: &Chunk, size: u64) -> Self {
        let begin = chunk.number * size;
        let last = begin + chunk.runs.max(1) - 1;
        let shards =
            if chunk.trial_count() > 0 { ", or their trials had different shard counts" } else { "" };
        Self(format!(
            "runs {begin} to {last} have two different results: the builds differ, or one is not \
             deterministic{shards}"
        ))
    }

    pub(super) fn of_another(differences: &[String]) -> Self {
        Self(format!("these results are from another campaign: {}", differences.join("; ")))
    }

    pub(super) fn of_another_build(node: &str) -> Self {
        Self(format!(
            "these results are from another build of {node} or of this program, so their runs do not count \
             for the same code: merge the files of each build apart, or run the shards again with one build"
        ))
    }
}
