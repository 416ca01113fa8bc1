//! What nodes must report for a property to be checked.
//!
//! A property is checked only if the nodes report every kind of event that its oracle reads. For example, a
//! file without `commit` events says nothing about `commit_legality`, so that counts as not checked, and
//! never as passed.

use super::Property;
use crate::raft::EventKind;
use core::fmt;

/// A set of kinds of event that a node reports, in an event file or as records of a simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reports(u64);

impl Reports {
    /// Every kind.
    pub const ALL: Self = Self::of(EventKind::ALL);

    /// Returns the set of these kinds.
    #[inline]
    #[must_use]
    pub const fn of(kinds: &[EventKind]) -> Self {
        match kinds {
            [] => Self(0),
            [kind, rest @ ..] => Self(1 << *kind as u32 | Self::of(rest).0),
        }
    }

    /// Returns whether the set has this kind.
    #[inline]
    #[must_use]
    pub const fn contains(self, kind: EventKind) -> bool {
        self.0 & Self::of(&[kind]).0 != 0
    }

    /// Returns the set without these kinds.
    #[inline]
    #[must_use]
    pub const fn without(self, kinds: &[EventKind]) -> Self {
        Self(self.0 & !Self::of(kinds).0)
    }
}

impl FromIterator<EventKind> for Reports {
    fn from_iter<I: IntoIterator<Item = EventKind>>(kinds: I) -> Self {
        Self::of(&Vec::from_iter(kinds))
    }
}

/// The reports that an oracle needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Needs {
    all: &'static [EventKind],
    one_of: &'static [EventKind],
}

impl Needs {
    /// Needs each of these kinds.
    #[inline]
    #[must_use]
    pub const fn all(kinds: &'static [EventKind]) -> Self {
        Self { all: kinds, one_of: &[] }
    }

    /// Also needs at least one of these kinds.
    #[inline]
    #[must_use]
    pub const fn and_one_of(self, kinds: &'static [EventKind]) -> Self {
        Self { one_of: kinds, ..self }
    }
}

/// The reports that are missing to check a property. It prints as `append, commit` or `snapshot or install`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lack {
    /// Each of these kinds is missing.
    All(Vec<EventKind>),
    /// One of these kinds would be enough.
    OneOf(Vec<EventKind>),
}

impl fmt::Display for Lack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kinds, separator) = match self {
            Self::All(kinds) => (kinds, ", "),
            Self::OneOf(kinds) => (kinds, " or "),
        };
        f.write_str(&kinds.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(separator))
    }
}
impl Property {
    /// Returns the reports that the property's oracle needs.
    #[doc(hidden)]
    #[inline]
    #[must_use]
    pub const fn needs(self) -> Needs {
        use EventKind::*;
        match self {
            Self::ElectionSafety => Needs::all(&[Role]),
            Self::DurableVote => Needs::all(&[Vote]),
            Self::LeaderAppendOnly => Needs::all(&[Role, Append]),
            Self::LogMatching => Needs::all(&[Append]),
            Self::LeaderCompleteness => Needs::all(&[Role, Append, Commit]),
            Self::StateMachineSafety => Needs::all(&[Apply]),
            Self::CommitLegality => Needs::all(&[Role, Append, Commit]),
            Self::MonotonicDurableTerm => Needs::all(&[Term, Vote]),
            Self::CommitMonotonic => Needs::all(&[Commit]),
            Self::NoTruncationBelowCommit => Needs::all(&[Append, Commit]),
            Self::MessageSanity => Needs::all(&[Role, Term, Append, Commit, Send]),
            Self::ConfigSafety => Needs::all(&[Role, Append, Commit, Config]),
            Self::SnapshotConsistency => Needs::all(&[Append, Commit]).and_one_of(&[Snapshot, Install]),
            Self::StateOrder => Needs::all(&[Append, Commit, Apply, Snapshot]),
            Self::ExactlyOnce => Needs::all(&[Apply]),
            Self::ReadSafety => Needs::all(&[Append, Commit, ReadAsked, ReadReady]),
            Self::Durability => Needs::all(&[Boot, Term, Vote, Append]),
            Self::NoPanic => Needs::all(&[Panic]),
            Self::CandidateIsVoter => Needs::all(&[Role, Append, Commit, Config]),
            _ => Needs::all(&[]),
        }
    }

    /// Returns what the property's oracle needs besides `reported`, or `None` if it can check such nodes. A
    /// property that no oracle checks lacks nothing.
    #[inline]
    #[must_use]
    pub fn lacks(self, reported: Reports) -> Option<Lack> {
        let Needs { all, one_of } = self.needs();
        let missing: Vec<EventKind> = all.iter().copied().filter(|kind| !reported.contains(*kind)).collect();
        if !missing.is_empty() {
            return Some(Lack::All(missing));
        }
        let has_one = one_of.is_empty() || one_of.iter().any(|kind| reported.contains(*kind));
        (!has_one).then(|| Lack::OneOf(one_of.to_vec()))
    }
}
