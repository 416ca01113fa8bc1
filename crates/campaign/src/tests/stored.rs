//! Failed runs, results and entries of a project file, built without making a run.

use crate::Accepted;
use crate::accepted::{Finding, Pattern};
use crate::evidence::Demands;
use crate::results::{Campaign, CampaignResults, Chunk, EvidenceKind, FailedRun};
use core::num::NonZeroU8;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_fuzz::Strategy;
use seaworthy_scenario::Seed;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) const STALE: &str = "read_safety: stale_read";
pub(super) const TERM: &str = "message_sanity: term_not_durable";
pub(super) const NO_VERDICT: &str = "no_verdict: replay";

/// Returns a run with these signatures, whose evidence is a restart.
pub(super) fn failed(signatures: &[&str]) -> FailedRun {
    let mut signatures = signatures.iter().map(|text| text.to_string().into());
    FailedRun {
        run: 0,
        seed: Seed(0),
        trial: None,
        injection_point: None,
        message: None,
        property: None,
        signature: signatures.next(),
        other_signatures: signatures.collect(),
        fails_without_bug: false,
        evidence: [(EvidenceKind::After, [("restart".into(), 5)].into())].into(),
        features: BTreeSet::new(),
        idle_steps: Vec::new(),
        fails_check_steps: false,
        record: 0,
        digest: Fingerprint { digest: 0, checkpoints: None },
    }
}

/// Returns an entry for the node `db`, without evidence or a rate.
pub(super) fn entry(line: usize, signature: &str) -> Finding {
    Finding {
        node: "db".into(),
        scenario: None,
        pattern: Pattern::Signature(signature.to_string().into()),
        demands: Arc::default(),
        rate: None,
        reason: "known".into(),
        line,
    }
}

/// Returns an entry that demands an event.
pub(super) fn entry_after(line: usize, signature: &str, event: &str) -> Finding {
    let demands = Demands { names: vec![(EvidenceKind::After, event.into())], within: None };
    Finding { demands: Arc::new(demands), ..entry(line, signature) }
}

/// Selects the entries for the node `db`, in a scenario or in random ones.
pub(super) fn accepted_in(scenario: Option<&str>, entries: &[Finding]) -> Accepted {
    Accepted::new("project.toml".into(), entries, &["db", "db@1"], Some("db"), scenario, false)
}

pub(super) fn accepted(entries: &[Finding]) -> Accepted {
    accepted_in(None, entries)
}

/// Returns a campaign with the default strategy and four runs in a chunk.
pub(super) fn campaign() -> Campaign {
    let plain = Campaign::new("0x1".into(), Strategy::default().to_string(), None, None);
    Campaign { chunk_runs: NonZeroU8::new(4), ..plain }
}

/// Returns results with these complete chunks. The first one has the failures.
pub(super) fn results(campaign: Campaign, chunks: &[u64], mut failed: Vec<FailedRun>) -> CampaignResults {
    let mut results = CampaignResults::new(campaign, None);
    for &number in chunks {
        let failed = core::mem::take(&mut failed);
        results.add(Chunk { number, runs: 4, failed, ..Chunk::default() }).expect("the chunk is new");
    }
    results
}
