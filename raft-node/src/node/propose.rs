//! Proposals: appending, batching and forwarding commands.

use super::RaftNode;
use super::replicate::Content;
use crate::entry::{Entries, Entry};
use crate::message::Message;
use crate::payload::Payload;
use crate::progress::ProgressState;
use crate::role::{Follower, Leader, Role};
use crate::step::{Output, Outputs, Refusal, TimeoutRange, Timer};
use crate::types::{LogIndex, NodeId, Term};

impl RaftNode {
    pub(super) fn on_propose(&mut self, payload: Payload, out: &mut Outputs) {
        if let Role::Follower(Follower { leader: Some(to) }) = self.role
            && self.options.forward_proposals
        {
            let term = self.hard_state.term;
            self.send_in_term(to, Message::Forward { term, payload }, out);
            return out.push(Output::Forwarded { to });
        }
        if let Err(reason) = self.admit(payload.len()) {
            return out.push(Output::Refused { reason });
        }
        let term = self.hard_state.term;
        self.append(Entries::One(Entry::command(term, payload)), out);
        out.push(Output::Accepted { index: self.log.last_index(), term });
        self.replicate_or_batch(out);
    }

    /// Appends a command that a follower forwarded. Drops it if that is impossible, because the proposer does
    /// not wait for a result.
    pub(crate) fn on_forward(&mut self, term: Term, payload: Payload, out: &mut Outputs) {
        if term == self.hard_state.term && self.admit(payload.len()).is_ok() {
            self.append(Entries::One(Entry::command(term, payload)), out);
            self.replicate_or_batch(out);
        }
    }

    /// Checks that a command of this size may be appended, and counts its bytes.
    #[inline]
    fn admit(&mut self, bytes: usize) -> Result<(), Refusal> {
        let leader = self.leading()?;
        if leader.transfer.is_some() {
            return Err(Refusal::Transferring);
        }
        if self.is_backlogged() {
            return Err(Refusal::TooMuchUnapplied);
        }

        let max = self.options.uncommitted_bytes_max;
        if max > 0
            && let Role::Leader(leader) = &mut self.role
        {
            let sum = leader.uncommitted_bytes.saturating_add(bytes as u64);
            if leader.uncommitted_bytes > 0 && sum > max {
                return Err(Refusal::TooMuchUncommitted);
            }
            leader.uncommitted_bytes = sum;
        }
        Ok(())
    }

    /// Returns the leader's state, or the reason why a node that does not lead refuses a request.
    #[inline]
    pub(super) fn leading(&self) -> Result<&Leader, Refusal> {
        match &self.role {
            Role::Leader(leader) => Ok(leader),
            Role::Follower(Follower { leader }) => Err(Refusal::NotLeader { leader: *leader }),
            Role::PreCandidate(_) | Role::Candidate(_) => Err(Refusal::NotLeader { leader: None }),
        }
    }

    /// Sends what was appended, or waits for more.
    #[inline]
    fn replicate_or_batch(&mut self, out: &mut Outputs) {
        let delay_ns = self.options.batch_delay_ns;
        if delay_ns == 0 {
            return self.replicate(out);
        }
        let last = self.log.last_index();
        let Role::Leader(leader) = &mut self.role else { return };
        let first = *leader.batch.get_or_insert(last);
        if last.0 - first.0 + 1 >= u64::from(self.options.entries_per_append_max) {
            leader.batch = None;
            out.push(Output::CancelTimer(Timer::Batch));
            self.replicate(out);
        } else if first == last {
            let range = TimeoutRange { min_ns: delay_ns, max_ns: delay_ns };
            out.push(Output::SetTimer { timer: Timer::Batch, range });
        }
    }

    pub(super) fn on_batch_timeout(&mut self, out: &mut Outputs) {
        if let Role::Leader(leader) = &mut self.role
            && leader.batch.take().is_some()
        {
            self.replicate(out);
        }
    }

    /// Sends new entries to all followers except those that are being probed: they have a message to answer
    /// first.
    #[inline]
    pub(super) fn replicate(&mut self, out: &mut Outputs) {
        self.broadcast(out, |progress| {
            (progress.state == ProgressState::Replicate).then_some(Content::Entries)
        });
    }

    /// Counts the uncommitted bytes again, because everything up to `index` is about to be committed.
    ///
    /// Entries of earlier terms were never counted, but they are committed only along with a command, which
    /// had to be admitted.
    #[inline]
    pub(super) fn update_uncommitted_bytes(&mut self, index: LogIndex) {
        if self.options.uncommitted_bytes_max == 0 {
            return;
        }
        bug_hook!(self.update_uncommitted_bytes(index));
        let left = self.log.rest(index.next()).iter().map(|entry| entry.payload().len() as u64).sum();
        if let Role::Leader(leader) = &mut self.role {
            leader.uncommitted_bytes = left;
        }
    }

    /// Returns the leader of the current term, if the node knows it; the node itself if it leads.
    #[inline]
    pub(super) fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower(Follower { leader }) => *leader,
            Role::PreCandidate(_) | Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.id),
        }
    }
}
