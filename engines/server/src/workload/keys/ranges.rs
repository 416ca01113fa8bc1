//! `Range` and `RangeAt`, which read the keys of the workload, of transactions or of leases.

use super::transactions;
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::{Job, Served, bytes};
use crate::workload::leases;
use crate::workload::turn::{Draw, Turn};
use seaworthy_kv::ServerWork;
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Action, Answer, Bytes, Call, Found};
use sim_core::ProcessId;

/// How the keys of the workload begin. A number follows.
const WORKLOAD_PREFIX: &str = "k";

/// Half of the reads of an old revision go back at most this far.
const RECENT_REVISIONS: u64 = 8;

/// A range costs less than this many gets.
const GETS_PER_RANGE: usize = 3;

pub(crate) fn draw(turn: &Turn<'_>) -> Job {
    Job::Range { prefix: draw_prefix(turn), revision: None }
}

/// Draws a read of an old revision. `highest` is the highest one that a client has seen.
pub(crate) fn draw_old(turn: &Turn<'_>, highest: u64) -> Job {
    // One number decides both whether the revision is recent, and which one it is.
    let drawn = turn.below(Draw::Third, u64::MAX);
    let span = if drawn.is_multiple_of(2) { highest.min(RECENT_REVISIONS) } else { highest };
    let revision = (highest - drawn / 2 % span.max(1)).max(1);
    Job::Range { prefix: draw_prefix(turn), revision: Some(revision) }
}

/// Draws a prefix of all keys of the workload, of some of them, or of those of transactions or leases.
fn draw_prefix(turn: &Turn<'_>) -> Bytes {
    let has_transactions = turn.workload.server.transaction > 0;
    let has_leases = turn.workload.server.lease > 0;
    match turn.below(Draw::First, 2 + u64::from(has_transactions) + u64::from(has_leases)) {
        0 => bytes(WORKLOAD_PREFIX),
        1 => {
            let digit = turn.below(Draw::Second, u64::from(turn.workload.keys).min(10));
            bytes(&format!("{WORKLOAD_PREFIX}{digit}"))
        }
        2 if has_transactions => bytes(transactions::PREFIX),
        _ => bytes(leases::PREFIX),
    }
}

/// Returns the admin client's range over the keys of the workload, and one over those of its transactions if
/// it has any.
pub(crate) fn demand(work: ServerWork, revision: Option<u64>) -> Vec<Job> {
    let prefixes =
        [WORKLOAD_PREFIX].into_iter().chain((work.transaction > 0).then_some(transactions::PREFIX));
    prefixes.map(|prefix| Job::Range { prefix: bytes(prefix), revision }).collect()
}

/// Asks a node for one range, and removes from `reads` the gets of the keys whose values are beyond doubt.
///
/// The range is no evidence: only a get can tell a lost write from a broken range. So each key keeps its get
/// if the range fails, or shows a value that may be wrong.
pub(crate) fn spare_gets(
    admin: &mut AdminClient<'_, '_>,
    reads: &mut Vec<Job>,
    node: ProcessId,
) -> Result<(), Outage> {
    let gets = reads.iter().filter_map(key_of_workload).count();
    if gets < GETS_PER_RANGE || !admin.server.offer.offers(ClientOperation::Range) {
        return Ok(());
    }

    if let Attempt::Served(served) = admin.attempt(Job::UncheckedRange(bytes(WORKLOAD_PREFIX)), node)? {
        let found = served.found();
        let judge = &admin.driver.sim.observer().judge;
        let is_beyond_doubt = |key: Bytes| {
            let value = found.value_of(&key).cloned();
            judge.is_beyond_doubt(&(key, value))
        };
        reads.retain(|read| !key_of_workload(read).is_some_and(is_beyond_doubt));
    }
    Ok(())
}

/// Returns the key of a get, if it is one of the workload's keys.
fn key_of_workload(read: &Job) -> Option<Bytes> {
    match read {
        Job::Key(call @ Call { action: Action::Get, key_name: None, .. }) => Some(bytes(&call.key_text())),
        _ => None,
    }
}

pub(crate) fn answer(revision: Option<u64>, served: &Served) -> Answer {
    // The result for an old revision names that of the store now, which is not what it has read.
    let revision = if revision.is_some() { None } else { served.position };
    Answer::Found(Found { revision, ..served.found() })
}
