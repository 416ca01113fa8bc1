//! Wrong versions of the limits for messages and for uncommitted entries.

use super::Mutation;
use crate::entry::{Entries, Entry, EntryKind};
use crate::node::RaftNode;
use crate::node::replicate::Sender;
use crate::payload::Payload;
use crate::role::Role;
use crate::step::Outputs;
use crate::types::LogIndex;

impl Mutation {
    #[cold]
    pub(crate) fn entries_from(
        self,
        _: &Sender<'_>,
        first: Option<&Entry>,
        bytes_max: u64,
    ) -> Option<Entries> {
        let is_too_large = bytes_max > 0 && u64::from(first?.bytes()) > bytes_max;
        (self == Self::LargeEntryNeverSent && is_too_large).then_some(Entries::None)
    }

    /// Ends the loop that sends entries if it would find none to send.
    #[cold]
    pub(crate) fn catch_up(self, sender: &Sender<'_>, next: Option<&Entry>, bytes_max: u64) -> Option<()> {
        self.entries_from(sender, next, bytes_max).map(drop)
    }

    /// `bytes` were in flight before the rejection.
    #[cold]
    pub(crate) fn after_rejection(
        self,
        node: &mut RaftNode,
        position: usize,
        bytes: Option<u64>,
    ) -> Option<()> {
        if let (Self::InFlightBytesLeak, Role::Leader(leader)) = (self, &mut node.role) {
            *leader.progress[position].bytes_in_flight()? = bytes?;
        }
        None
    }

    #[cold]
    pub(crate) fn update_uncommitted_bytes(self, node: &mut RaftNode, index: LogIndex) -> Option<()> {
        let (Self::UncommittedBytesLeak, Role::Leader(leader)) = (self, &mut node.role) else { return None };
        let first = leader.first_index.max(node.commit_index.next());
        let committed = (first.0..=index.0).filter_map(|index| node.log.get(LogIndex(index)));
        for entry in committed.filter(|entry| matches!(entry.kind, EntryKind::Command(_))) {
            // As if the command had been counted with its header, and is released without it.
            let payload = entry.payload().len() as u64;
            let header = u64::from(entry.bytes()) - payload;
            leader.uncommitted_bytes = leader.uncommitted_bytes.saturating_sub(payload) + header;
        }
        Some(())
    }
}

/// Handles a forwarded command as if there were no limit for uncommitted bytes.
pub(super) fn admit_without_limit(node: &mut RaftNode, payload: &Payload, out: &mut Outputs) {
    let max = core::mem::take(&mut node.options.uncommitted_bytes_max);
    node.on_forward(node.hard_state.term, payload.clone(), out);
    node.options.uncommitted_bytes_max = max;
}
