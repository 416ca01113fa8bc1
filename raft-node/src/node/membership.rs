//! Configuration changes (Raft §6, thesis §4).
//!
//! A configuration is a log entry. It is in force on a node as soon as that node appends it, and the earlier
//! one is in force again if the entry is removed.
//!
//! The leader accepts a change only if the previous one is committed, it has committed an entry of its own
//! term, and no leadership transfer is in progress. Once a change is committed, the leader notifies removed
//! members, and leaves a joint configuration if that one ends by itself.

use std::sync::Arc;

use super::RaftNode;
use super::replicate::Content;
use crate::entry::{Entries, Entry, EntryKind};
use crate::membership::{ChangeRequest, Configuration, MemberIndex};
use crate::progress::{Progress, ProgressState};
use crate::role::{LeaseUse, RemovedMember, Role};
use crate::step::{Event, Output, Outputs, Refusal};
use crate::types::{LogIndex, NodeId};

impl RaftNode {
    pub(crate) fn on_change(&mut self, request: &ChangeRequest, out: &mut Outputs) {
        let next = self
            .may_change_configuration()
            .and_then(|()| self.configurations.current().changed(request).map_err(Refusal::BadChange));
        match next {
            Ok(configuration) => {
                self.append_configuration(configuration, out);
                out.push(Output::Accepted { index: self.log.last_index(), term: self.hard_state.term });
            }
            Err(reason) => out.push(Output::Refused { reason }),
        }
    }

    fn may_change_configuration(&self) -> Result<(), Refusal> {
        if self.leading()?.transfer.is_some() {
            return Err(Refusal::Transferring);
        }
        bug_hook!(self.may_change_configuration());
        if self.is_change_pending() {
            return Err(Refusal::ChangePending);
        }
        // Otherwise the leader could start from a configuration that another leader has replaced (raft-dev,
        // 2015).
        if !self.has_committed_in_term() {
            return Err(Refusal::NoCommitInTerm);
        }
        Ok(())
    }

    pub(crate) fn is_change_pending(&self) -> bool {
        self.configurations.index() > self.commit_index
    }

    /// Appends a configuration, which is in force from now on, and sends it.
    pub(crate) fn append_configuration(&mut self, configuration: Configuration, out: &mut Outputs) {
        let kind = EntryKind::Change(Arc::new(configuration));
        self.append(Entries::One(Entry { term: self.hard_state.term, kind }), out);
        // This also probes the new members.
        self.broadcast(out, |progress| {
            (progress.state != ProgressState::Snapshot).then_some(Content::Entries)
        });
    }

    /// Notes the configurations among appended entries. The last one is in force.
    #[cold]
    pub(super) fn add_configurations(&mut self, first: LogIndex, entries: &Entries, out: &mut Outputs) {
        for (offset, entry) in entries.as_slice().iter().enumerate() {
            if let EntryKind::Change(configuration) = &entry.kind {
                self.configurations.push(first.advanced_by(offset), Arc::clone(configuration));
            }
        }
        self.configuration_changed(out);
    }

    /// Returns to an earlier configuration if the entry of the latest one was removed from the log (thesis
    /// §4.1).
    #[inline]
    pub(crate) fn roll_back_configuration(&mut self, from: LogIndex, out: &mut Outputs) {
        bug_hook!(self.roll_back_configuration());
        if self.configurations.truncate(from) {
            self.configuration_changed(out);
        }
    }

    /// Applies another configuration, which is already on top of the history.
    #[cold]
    pub(crate) fn configuration_changed(&mut self, out: &mut Outputs) {
        let members = self.index_members();
        let before = core::mem::replace(&mut self.members, members);
        self.position = self.members.position(self.id);
        self.update_progress(&before);
        self.report_configuration(out);
    }

    fn index_members(&self) -> MemberIndex {
        bug_hook!(self.index_members());
        MemberIndex::new(self.configurations.current())
    }

    pub(super) fn report_configuration(&self, out: &mut Outputs) {
        let membership = Arc::clone(self.configurations.current());
        out.push(Output::Event(Event::Membership { index: self.configurations.index(), membership }));
    }

    /// Keeps the leader's progress of the members that stay, and adds that of the new ones.
    fn update_progress(&mut self, before: &MemberIndex) {
        let last = self.log.last_index();
        let Role::Leader(leader) = &mut self.role else { return };
        leader.round += 1;
        // A lease rests on a quorum of the configuration in force.
        leader.rounds.clear();
        leader.lease_start = None;

        let mut progress = core::mem::take(&mut leader.progress);
        for (position, id) in before.ids().iter().enumerate() {
            if self.members.position(*id).is_none() && *id != self.id {
                leader.removed.push(RemovedMember { id: *id, next: progress[position].next });
            }
        }
        leader.removed.retain(|removed| self.members.position(removed.id).is_none());

        let keep = |id: &NodeId| {
            let new = Progress::new(last, leader.round, self.now);
            match before.position(*id) {
                Some(position) => core::mem::replace(&mut progress[position], new),
                None => new,
            }
        };
        leader.progress = self.members.ids().iter().map(keep).collect();
        if let Some(own) = self.position {
            leader.progress[own].round = leader.round;
            leader.progress[own].lease_round = leader.round;
        }

        let is_voter = |to: NodeId| self.members.position(to).is_some_and(|to| self.members.is_voter(to));
        leader.transfer = leader.transfer.filter(|transfer| is_voter(transfer.to));
        if leader.lease_use == LeaseUse::WhileVoter && !is_voter(self.id) {
            leader.lease_use = LeaseUse::NotInThisTerm;
        }
    }

    /// Takes the last steps of a change when the configuration in force is committed: notifies removed
    /// members, leaves a joint configuration, and hands over if this leader lost its vote.
    #[inline]
    pub(crate) fn finish_configuration_change(&mut self, out: &mut Outputs) {
        let Role::Leader(leader) = &self.role else { return };
        let is_finished = leader.removed.is_empty() && !self.members.is_joint() && self.is_voter();
        if is_finished || self.is_change_pending() {
            return;
        }
        self.notify_removed(out);
        if self.configurations.current().auto_leave() {
            let next = self.configurations.current().left();
            self.append_configuration(next, out);
        } else if self.is_leaving() {
            self.leave(out);
        }
    }

    /// Sends the removed members the entry that removes them, once. Otherwise they would keep campaigning
    /// (thesis §4.2.3).
    fn notify_removed(&mut self, out: &mut Outputs) {
        let Role::Leader(leader) = &mut self.role else { return };
        let removed = core::mem::take(&mut leader.removed);
        let Some((sender, _)) = self.replication() else { return };
        for RemovedMember { id, next } in removed {
            let prev = next.prev();
            if let Some(term) = sender.log.term_at(prev) {
                sender.append(id, prev, term, sender.entries_from(next), out);
            }
        }
    }
}
