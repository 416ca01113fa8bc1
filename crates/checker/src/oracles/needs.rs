//! What nodes must report for a property to be checked. Each oracle declares it in [`Oracle::NEEDS`].

use super::{Oracle, properties};
use crate::external::EventKind;
use crate::violation::Property;
use core::fmt;

/// A set of kinds of event that a node reports, in an event file or as records of a simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reports(u64);

impl Reports {
    /// Every kind.
    pub const ALL: Self = Self::of(EventKind::ALL);

    /// Returns the set of these kinds.
    #[must_use]
    pub const fn of(kinds: &[EventKind]) -> Self {
        match kinds {
            [] => Self(0),
            [kind, rest @ ..] => Self(1 << *kind as u32 | Self::of(rest).0),
        }
    }

    /// Returns whether the set has this kind.
    #[must_use]
    pub const fn contains(self, kind: EventKind) -> bool {
        self.0 & Self::of(&[kind]).0 != 0
    }

    /// Returns the set without these kinds.
    #[must_use]
    pub const fn without(self, kinds: &[EventKind]) -> Self {
        Self(self.0 & !Self::of(kinds).0)
    }

    /// Returns the kinds that both sets have: what a cluster of two kinds of node reports.
    #[must_use]
    pub const fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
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
    #[must_use]
    pub const fn all(kinds: &'static [EventKind]) -> Self {
        Self { all: kinds, one_of: &[] }
    }

    /// Also needs at least one of these kinds.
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

macro_rules! needs {
    ($($property:ident, $name:literal, [$($module:ident)?], $rule:literal;)*) => {
        const fn needs(property: Property) -> Needs {
            match property {
                $($(Property::$property => super::$module::$property::NEEDS,)?)*
                _ => Needs::all(&[]),
            }
        }
    };
}
properties!(needs);

impl Property {
    /// Returns what the property's oracle needs besides `reported`, or `None` if it can check such nodes. A
    /// property that no [`Oracle`] checks lacks nothing.
    ///
    /// ```
    /// use seaworthy_checker::{external::EventKind, oracles::Reports, violation::Property};
    ///
    /// let reported = Reports::ALL.without(&[EventKind::Role, EventKind::Commit]);
    /// assert_eq!(Property::CommitLegality.lacks(reported).unwrap().to_string(), "role, commit");
    /// assert_eq!(Property::LogMatching.lacks(reported), None);
    /// ```
    #[must_use]
    pub fn lacks(self, reported: Reports) -> Option<Lack> {
        let Needs { all, one_of } = needs(self);
        let missing: Vec<EventKind> = all.iter().copied().filter(|kind| !reported.contains(*kind)).collect();
        if !missing.is_empty() {
            return Some(Lack::All(missing));
        }
        let has_one = one_of.is_empty() || one_of.iter().any(|kind| reported.contains(*kind));
        (!has_one).then(|| Lack::OneOf(one_of.to_vec()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracles::Judge;

    #[test]
    fn every_oracle_declares_what_it_needs() {
        for property in Judge::SAFETY {
            assert!(property.lacks(Reports::default()).is_some(), "{property} has no `NEEDS`");
            assert_eq!(property.lacks(Reports::ALL), None);
        }
    }

    #[test]
    fn either_kind_of_snapshot_is_enough_to_check_snapshots() {
        let lacks = |kinds| Property::SnapshotConsistency.lacks(Reports::ALL.without(kinds));
        assert_eq!(lacks(&[EventKind::Snapshot]), None);
        assert_eq!(lacks(&[EventKind::Install]), None);
        let lack = lacks(&[EventKind::Snapshot, EventKind::Install]).unwrap();
        assert_eq!(lack.to_string(), "snapshot or install");
    }
}
