//! Injects bugs into any implementation, by changing what goes into a node and what comes out.

use crate::{
    Action, Actions, Configuration, Envelope, Event, Feature, HardState, Host, Implementation, LogIndex,
    MessageFacts, PersistId, Report, Start, Term, Write,
};
use std::sync::Arc;

/// Defines the bugs, one per row: variant, name, needed features, broken property and summary.
macro_rules! catalogue {
    ($($bug:ident $name:literal [$($feature:ident),*] breaks $property:literal: $what:literal;)+) => {
        /// A bug that can be injected around any node, with `--mutation` and its name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Tampering {
            $(#[doc = concat!("`", $name, "`: ", $what, ".")] $bug,)+
        }

        impl Tampering {
            /// Every such bug.
            pub const ALL: &[Self] = &[$(Self::$bug),+];

            /// Returns the name.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }

            /// Returns the features without which the bug has no effect.
            #[must_use]
            pub const fn needs(self) -> &'static [Feature] {
                match self {
                    $(Self::$bug => &[$(Feature::$feature),*],)+
                }
            }

            /// Returns the name of the property that the bug breaks. Others may break too, or earlier.
            #[must_use]
            pub const fn breaks(self) -> &'static str {
                match self {
                    $(Self::$bug => $property,)+
                }
            }

            /// Returns a summary: a sentence without a full stop.
            #[must_use]
            pub const fn what(self) -> &'static str {
                match self {
                    $(Self::$bug => $what,)+
                }
            }
        }
    };
}

catalogue! {
    VoteNotPersisted "tamper_vote_not_persisted" [] breaks "durable_vote":
        "a node persists its term but not its vote";
    TermNotPersisted "tamper_term_not_persisted" [] breaks "message_sanity":
        "a node persists a new term only when it votes in it";
    VoteBeforeWrite "tamper_vote_before_write" [] breaks "durable_vote":
        "a node sends its vote before the vote is durable";
    AckBeforeWrite "tamper_ack_before_write" [] breaks "message_sanity":
        "a node acknowledges entries before they are durable";
    VoteForgotten "tamper_vote_forgotten" [] breaks "durable_vote":
        "a node that starts ignores the vote on its disk";
    LastEntryForgotten "tamper_last_entry_forgotten" [] breaks "leader_completeness":
        "a node that starts ignores the last entry on its disk";
    ReplaySkipsEntry "tamper_replay_skips_entry" [] breaks "state_machine_safety":
        "a node that starts with a log does not apply its first entry again";
    StaleVoteAccepted "tamper_stale_vote_accepted" [SetTerm] breaks "election_safety":
        "a candidate counts a vote from an earlier term";
    StaleAppendAccepted "tamper_stale_append_accepted" [SetTerm] breaks "no_truncation_below_commit":
        "a node accepts entries from the leader of an earlier term";
    ReadWithoutQuorum "tamper_read_without_quorum" [Reads] breaks "read_safety":
        "a node serves a read from its own commit index, without asking a quorum";
    OldConfigurationInSnapshot "tamper_old_configuration_in_snapshot" [Snapshots, ConfigurationChanges]
        breaks "snapshot_consistency": "a node persists its snapshots with the founding configuration";
}

/// A bug at work around one node.
#[derive(Clone, Debug)]
pub(crate) struct Tamperer {
    bug: Tampering,
    implementation: Implementation,
    initial_members: Arc<Configuration>,
    /// Whether the next entry to apply is the first of a log from the disk.
    replays: bool,
    /// The last write that the node began.
    written: PersistId,
    /// The last write that the node believes is durable.
    reported: PersistId,
    /// The last write to report before it is durable.
    early: PersistId,
}

impl Tamperer {
    pub(crate) fn new(bug: Tampering, implementation: &Implementation, start: &Start) -> Self {
        Self {
            bug,
            implementation: implementation.clone(),
            initial_members: Arc::new(start.configuration.clone()),
            replays: !start.durable.log.is_empty(),
            written: PersistId(0),
            reported: PersistId(0),
            early: PersistId(0),
        }
    }

    pub(crate) fn change_start(&self, Start { durable, .. }: &mut Start) {
        let is_covered =
            durable.snapshot.as_ref().is_some_and(|snapshot| snapshot.index >= durable.last_index());
        match self.bug {
            Tampering::VoteForgotten => durable.hard.vote = None,
            Tampering::LastEntryForgotten if !is_covered => {
                durable.log.pop();
            }
            _ => {}
        }
    }

    /// Returns the event that the node gets instead, if any. `term` and `commit` are the node's.
    pub(crate) fn change_event(
        &mut self,
        event: Event<Envelope>,
        term: Term,
        commit: LogIndex,
        actions: &mut Actions<Envelope>,
    ) -> Option<Event<Envelope>> {
        match event {
            Event::Durable(write) if write <= self.reported => return None,
            Event::Durable(write) => self.reported = write,
            Event::Read { id, .. } if self.bug == Tampering::ReadWithoutQuorum => {
                actions.serve_read(id, commit);
                return None;
            }
            Event::Message { from, message }
                if message.facts.term() < term.0 && self.accepts(&message.facts) =>
            {
                return Some(Event::Message { from, message: self.implementation.with_term(message, term) });
            }
            _ => {}
        }

        Some(event)
    }

    /// Whether the node accepts a message of this kind from an earlier term.
    const fn accepts(&self, facts: &MessageFacts) -> bool {
        matches!(
            (self.bug, facts),
            (Tampering::StaleVoteAccepted, MessageFacts::RequestVoteResponse { granted: true, .. })
                | (Tampering::StaleAppendAccepted, MessageFacts::AppendEntries { entries: 1.., .. })
        )
    }

    pub(crate) fn change_actions(&mut self, actions: &mut Vec<Action<Envelope>>) {
        for mut action in core::mem::take(actions) {
            match &mut action {
                Action::Persist(write) => actions.extend(self.change_write(write).map(Action::Report)),
                Action::Apply(..) if self.bug == Tampering::ReplaySkipsEntry && self.replays => {
                    self.replays = false;
                    continue;
                }
                _ => {}
            }
            actions.push(action);
        }
    }

    /// Changes a write. Returns the report that can no longer be inferred from it.
    fn change_write(&mut self, write: &mut Write) -> Option<Report> {
        self.written = self.written.next();

        match (self.bug, write.hard) {
            (Tampering::VoteNotPersisted, Some(HardState { term, vote: Some(candidate) })) => {
                write.hard = Some(HardState { term, vote: None });
                return Some(Report::Vote { term, candidate });
            }
            (Tampering::TermNotPersisted, Some(HardState { term, vote: None })) => {
                write.hard = None;
                return Some(Report::Term(term));
            }
            (Tampering::VoteBeforeWrite, Some(HardState { vote: Some(_), .. })) => self.early = self.written,
            (Tampering::AckBeforeWrite, _) if write.log.is_some() => self.early = self.written,
            (Tampering::OldConfigurationInSnapshot, _) => {
                Arc::make_mut(write.snapshot.as_mut()?).membership = Arc::clone(&self.initial_members);
            }
            _ => {}
        }
        None
    }

    /// Returns the next write to report before it is durable.
    pub(crate) fn early_write(&self) -> Option<PersistId> {
        (self.reported < self.early).then(|| self.reported.next())
    }
}
