//! What a predicate refers to: targets, marks, remembered terms and commands.
//!
//! Each function covers the predicate itself, and not its [parts](Predicate::parts).

use super::{
    Amount, Calls, Committed, CountOf, DiskBytes, Elapsed, Entries, InConfig, Index, IndexIs, LastEntry,
    LeadersElected, MembersAre, MessageBytes, Messages, NotCommitted, Of, Predicate, Printed, Reads, RoleIs,
    SingleLeader, TermIs, ValueIs, VoteIs, WithoutService,
};
use crate::bounds::{IndexRef, TermRef};
use crate::name::Name;
use crate::target::Target;
use core::slice;

impl Predicate {
    /// Calls `visit` with this predicate and each one inside it.
    pub fn for_each(&self, visit: &mut impl FnMut(&Self)) {
        visit(self);
        for part in self.parts() {
            part.for_each(visit);
        }
    }

    /// Returns the targets that are written in it.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        let targets = match self {
            Self::SingleLeader(SingleLeader { among, is, not, .. }) => {
                [among.as_ref(), is.as_ref(), not.as_ref(), None]
            }
            Self::Vote(VoteIs { of, is }) => [Some(of), is.as_ref(), None, None],
            Self::Messages(Messages { from, to, .. }) | Self::MessageBytes(MessageBytes { from, to, .. }) => {
                [from.as_ref(), to.as_ref(), None, None]
            }
            Self::Members(MembersAre { of, voters, outgoing, learners, .. }) => {
                [Some(of), voters.as_ref(), outgoing.as_ref(), learners.as_ref()]
            }
            Self::InConfig(InConfig { nodes, of, .. }) | Self::NotInConfig(InConfig { nodes, of, .. }) => {
                [Some(nodes), of.as_ref(), None, None]
            }

            Self::NoLeader(asked)
            | Self::TermsAgree(asked)
            | Self::LogsEqual(asked)
            | Self::Synced(asked)
            | Self::MachineEqual(asked) => [asked.among.as_ref(), None, None, None],
            Self::ClientsDone(asked) => [asked.clients.as_ref(), None, None, None],
            Self::Term(TermIs { of: target, .. })
            | Self::Committed(Committed { among: target, .. })
            | Self::NotCommitted(NotCommitted { among: target, .. })
            | Self::Printed(Printed { nodes: target, .. })
            | Self::Calls(Calls { by: target, .. })
            | Self::Reads(Reads { at: target, .. }) => [target.as_ref(), None, None, None],

            Self::LeaderIs(of)
            | Self::Role(RoleIs { of, .. })
            | Self::Entries(Entries { of, .. })
            | Self::CommitIndex(IndexIs { of, .. })
            | Self::LastIndex(IndexIs { of, .. })
            | Self::Durable(Of { of })
            | Self::Halted(Of { of })
            | Self::Joint(Of { of })
            | Self::Count(CountOf { of, .. })
            | Self::Index(Index { of, .. })
            | Self::LastEntry(LastEntry { of, .. })
            | Self::LogLength(Amount { of, .. })
            | Self::StorageOperations(Amount { of, .. })
            | Self::DiskBytes(DiskBytes { of, .. })
            | Self::Value(ValueIs { of, .. }) => [Some(of), None, None, None],

            Self::CommittedAt(_)
            | Self::Up(_)
            | Self::Elapsed(_)
            | Self::LeadersElected(_)
            | Self::WithoutService(_)
            | Self::All(_)
            | Self::Any(_)
            | Self::Not(_)
            | Self::BuiltinOnly(_) => [None; 4],
        };
        targets.into_iter().flatten()
    }

    /// Returns the marks that it counts from or compares with.
    #[must_use]
    pub fn marks(&self) -> Vec<&Name> {
        match self {
            Self::Messages(Messages { since, .. })
            | Self::MessageBytes(MessageBytes { since, .. })
            | Self::Elapsed(Elapsed { since, .. })
            | Self::Printed(Printed { since, .. })
            | Self::Calls(Calls { since, .. })
            | Self::Reads(Reads { since, .. })
            | Self::LeadersElected(LeadersElected { since, .. })
            | Self::WithoutService(WithoutService { since, .. }) => since.iter().collect(),
            Self::Index(Index { at_least, at_most, equals, .. }) => {
                let marks = [at_least, at_most, equals].into_iter().filter_map(|bound| match bound {
                    Some(IndexRef::Mark(name)) => Some(name),
                    Some(IndexRef::Number(_)) | None => None,
                });
                marks.collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the names whose remembered terms it compares with.
    #[must_use]
    pub fn term_names(&self) -> Vec<&Name> {
        match self {
            Self::SingleLeader(asked) => asked.term_above.iter().chain(&asked.same_term_as).collect(),
            Self::Term(TermIs { above, equals, .. }) => {
                let names = [above, equals].into_iter().filter_map(|bound| match bound {
                    Some(TermRef::Name(name)) => Some(name),
                    Some(TermRef::Number(_)) | None => None,
                });
                names.collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the commands that it names.
    #[must_use]
    pub fn commands(&self) -> &[String] {
        match self {
            Self::Committed(Committed { command, .. }) | Self::NotCommitted(NotCommitted { command, .. }) => {
                slice::from_ref(command)
            }
            Self::CommittedAt(asked) => asked.command.as_slice(),
            Self::Entries(asked) => asked.are.as_ref().unwrap_or(&asked.end_with),
            _ => &[],
        }
    }
}
