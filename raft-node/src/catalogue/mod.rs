//! The names of the injected bugs, and the sets that they belong to. `rows.rs` lists them.
//!
//! Must not know the node: `mutations` has the wrong rules.

/// Defines [`Mutation`] from the rows of the catalogue.
macro_rules! catalogue {
    ($(
        $(#[$doc:meta])+
        $bug:ident $name:literal in $set:ident breaks $property:literal: $what:literal, $source:literal;
    )*) => {
        /// A published bug that a node can have, to test that a tester finds it. Chosen by
        /// [`crate::Options`].
        ///
        /// Without the feature `mutations` this type has no values.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "mutations", repr(u8))]
        pub enum Mutation {
            $(
                #[doc = concat!("Injected bug: ", $what, ". Breaks `", $property, "`.")]
                #[doc = concat!("Source: ", $source, ".")]
                #[doc = ""]
                $(#[$doc])+
                $bug,
            )*
        }

        impl Mutation {
            /// The bug of each row.
            pub(super) const BUGS: &[Self] = &[$(Self::$bug),*];

            /// The set of each row.
            pub(super) const SETS: &[super::Set] = &[$(super::Set::$set),*];

            /// The name, in `snake_case`, as read by [`Mutation::from_str`](core::str::FromStr::from_str).
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$bug => $name,)* }
            }

            /// The name of a property that the bug breaks. It may break others too, or earlier.
            #[must_use]
            pub const fn breaks(self) -> &'static str {
                match self { $(Self::$bug => $property,)* }
            }

            /// What is wrong, as a sentence without a full stop.
            #[must_use]
            pub const fn what(self) -> &'static str {
                match self { $(Self::$bug => $what,)* }
            }

            /// Where the bug was reported, or the rule that it breaks.
            #[must_use]
            pub const fn source(self) -> &'static str {
                match self { $(Self::$bug => $source,)* }
            }
        }
    };
}

mod rows;

pub use rows::Mutation;

use core::fmt;
use core::str::FromStr;

impl Mutation {
    /// The bugs that a search must find, in the order of their numbers.
    pub const ALL: [Self; Set::Known.len()] = Set::Known.bugs();

    /// Other bugs, which measure a search.
    pub const FRESH: [Self; Set::Fresh.len()] = Set::Fresh.bugs();

    /// Bugs like [`Self::FRESH`] that must not be used to tune the search.
    pub const HELD_OUT: [Self; Set::HeldOut.len()] = Set::HeldOut.bugs();

    /// More bugs that measure a search: of storage, snapshots, flow control and operations.
    pub const SECOND_FRESH: [Self; Set::SecondFresh.len()] = Set::SecondFresh.bugs();

    /// Bugs like [`Self::SECOND_FRESH`] that must not be used to tune the search.
    pub const SECOND_HELD_OUT: [Self; Set::SecondHeldOut.len()] = Set::SecondHeldOut.bugs();
}

/// The column of the catalogue that says what a bug is used for.
#[derive(Clone, Copy)]
enum Set {
    Known,
    Fresh,
    HeldOut,
    SecondFresh,
    SecondHeldOut,
}

impl Set {
    const fn has_row(self, row: usize) -> bool {
        Mutation::SETS[row] as u8 == self as u8
    }

    const fn len(self) -> usize {
        let mut count = 0;
        let mut row = 0;
        while row < Mutation::SETS.len() {
            count += self.has_row(row) as usize;
            row += 1;
        }
        count
    }

    /// Returns the first `N` bugs of the set.
    const fn bugs<const N: usize>(self) -> [Mutation; N] {
        // These are placeholders. `[bug; N]` needs a bug, and without the feature `mutations` there is none.
        let mut bugs = *Mutation::BUGS.first_chunk().expect("a set is a part of the catalogue");

        let mut count = 0;
        let mut row = 0;
        while count < N {
            if self.has_row(row) {
                bugs[count] = Mutation::BUGS[row];
                count += 1;
            }
            row += 1;
        }
        bugs
    }
}

impl fmt::Display for Mutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The error for a name that no injected bug has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownMutation(
    /// The unknown name.
    pub String,
);

impl fmt::Display for UnknownMutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "there is no injected bug {:?}; the injected bugs are", self.0)?;
        Mutation::ALL.iter().try_for_each(|mutation| write!(f, " {mutation}"))
    }
}

impl core::error::Error for UnknownMutation {}

impl FromStr for Mutation {
    type Err = UnknownMutation;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let named = Self::BUGS.iter().copied().find(|mutation| mutation.name() == name);
        named.ok_or_else(|| UnknownMutation(name.to_owned()))
    }
}

#[cfg(all(test, feature = "mutations"))]
mod tests {
    use super::Mutation;

    const PROPERTIES: [&str; 25] = [
        "candidate_is_voter",
        "election_safety",
        "durable_vote",
        "leader_append_only",
        "log_matching",
        "leader_completeness",
        "state_machine_safety",
        "commit_legality",
        "monotonic_durable_term",
        "commit_monotonic",
        "no_truncation_below_commit",
        "message_sanity",
        "read_safety",
        "config_safety",
        "snapshot_consistency",
        "state_order",
        "no_panic",
        "convergence",
        "availability",
        "leader_stability",
        "catch_up",
        "planned_change",
        "bounded_state",
        "resend_limit",
        "in_flight_limit",
    ];

    #[test]
    fn a_mutation_parses_from_its_name_and_names_the_property_it_breaks() {
        for (number, mutation) in (0..).zip(Mutation::ALL) {
            assert_eq!(mutation as u8, number);
            assert_eq!(mutation.name().parse(), Ok(mutation));
            assert!(PROPERTIES.contains(&mutation.breaks()), "{mutation}");
            assert!(!mutation.what().is_empty());
            assert!(!mutation.source().is_empty());
        }
    }

    #[test]
    fn the_error_for_an_unknown_name_lists_the_known_ones() {
        let error = "typo".parse::<Mutation>().unwrap_err().to_string();
        assert!(
            error
                .starts_with(r#"there is no injected bug "typo"; the injected bugs are vote_not_persisted "#),
            "{error}"
        );
    }
}
