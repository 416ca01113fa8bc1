//! Decides whether a node had a reason to truncate its log.
//!
//! A node that waits for its disk receives more messages before it handles one, and no record says which one
//! it handles. So a truncation is needless only if none of the messages that it could obey conflicts with its
//! log.

use seaworthy_checker::cluster_state::{ClusterState, LogState};
use seaworthy_record::record::{MessageFacts, Record};
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;

/// The most terms for which the leader's log is kept, to bound memory in a run with endless elections.
const TERMS_MAX: usize = 64;

/// What the leader of one term has sent to a node.
#[derive(Default)]
struct Offer {
    /// The highest index at which the entries of a message end.
    last: u64,
    /// The index of the newest complete snapshot.
    snapshot: Option<u64>,
}

/// What a node has received since its start.
#[derive(Default)]
struct Received {
    by_term: SmallMap<u64, Offer>,
    /// Whether another message that may remove entries has followed the last `AppendEntries`.
    has_other_reason: bool,
}

/// The messages that can justify a truncation.
#[derive(Default)]
pub(super) struct Conflicts {
    /// The log with which the leader of each term began. All its later entries are of that term.
    first_logs: SmallMap<u64, LogState>,
    received: SmallMap<ProcessId, Received>,
}

impl Conflicts {
    pub(super) fn observe(&mut self, record: &Record, cluster: &ClusterState) {
        match record {
            Record::Booted { process, .. } => {
                self.received.remove(process);
            }
            Record::Sent { id, facts: MessageFacts::AppendEntries { term, .. }, .. } => {
                let Some(leader) = cluster.node(id.from) else { return };
                self.first_logs.get_or_insert_with(*term, || leader.log.clone());
                if self.first_logs.len() > TERMS_MAX {
                    self.first_logs.pop_first();
                }
            }
            Record::Delivered { id, facts } => self.received.get_or_default(id.to).add(facts),
            _ => {}
        }
    }

    /// Returns whether a node that is about to remove its entries from an index on has seen no conflict.
    pub(super) fn is_needless(&self, process: ProcessId, from: u64, cluster: &ClusterState) -> bool {
        let Some((node, received)) = cluster.node(process).zip(self.received.get(&process)) else {
            return false;
        };
        let Some(highest) = received.by_term.keys().next_back() else { return false };

        // A node refuses the messages of an earlier term.
        let mut offers = received.by_term.range(node.term.min(*highest)..);
        let has_conflict = offers.any(|(term, offer)| {
            let differs = |index| self.may_differ(&node.log, *term, index);
            let new_snapshot = offer.snapshot.filter(|index| *index > node.commit);
            from <= offer.last && differs(from) || new_snapshot.is_some_and(differs)
        });
        !has_conflict && !received.has_other_reason
    }

    /// Returns whether a log may lack the entry that the leader of a term has at an index.
    fn may_differ(&self, log: &LogState, term: u64, index: u64) -> bool {
        let Some((own, first)) = log.term_at(index).zip(self.first_logs.get(&term)) else { return true };
        if index > first.last_index() {
            return own != term;
        }
        // No message has an entry that the leader had compacted.
        first.term_at(index).is_some_and(|sent| sent != own)
    }
}

impl Received {
    fn add(&mut self, facts: &MessageFacts) {
        match *facts {
            MessageFacts::AppendEntries { term, prev_index, entries, .. } => {
                let offer = self.by_term.get_or_default(term);
                offer.last = offer.last.max(prev_index.saturating_add(entries.into()));
                self.has_other_reason = false;
            }
            MessageFacts::InstallSnapshot { term, index, done, .. } => {
                let offer = self.by_term.get_or_default(term);
                offer.snapshot = offer.snapshot.max(done.then_some(index));
                self.has_other_reason = true;
            }
            MessageFacts::Other { .. } | MessageFacts::Tcp(_) => self.has_other_reason = true,
            _ => {}
        }
    }
}
