//! Injected bugs: published bugs of Raft implementations, to test that a tester finds them.
//!
//! `catalogue` lists them. The other modules hold the wrong version of each rule; a rule that has one calls
//! it with `bug_hook!`. To add a bug, add a row to the catalogue and an arm to the hook of the rule that it
//! breaks.
//!
//! Do not read these modules while you tune the search: the bugs in [`Mutation::HELD_OUT`] measure it.

/// Defines [`Mutation`] from the rows of the catalogue.
macro_rules! catalogue {
    ($($set:ident {
        $($(#[$doc:meta])+ $bug:ident $name:literal breaks $property:literal: $what:literal, $source:literal;)*
    })*) => {
        /// A published bug that a node can have, to test that a tester finds it. Chosen by
        /// [`crate::Options`].
        ///
        /// Without the feature `mutations` this type has no values.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "mutations", repr(u8))]
        pub enum Mutation {
            $($(
                #[doc = concat!("Injected bug: ", $what, ". Breaks `", $property, "`. Source: ", $source, ".")]
                #[doc = ""]
                $(#[$doc])+
                $bug,
            )*)*
        }

        impl Mutation {
            $(
                /// A set of injected bugs, in the order of their numbers.
                ///
                /// `ALL` has those that a search must find. `FRESH` and `HELD_OUT` have others, which measure a
                /// search; `HELD_OUT` must not be used to tune it. `SECOND_FRESH` adds bugs of storage, snapshots,
                /// flow control and operations. So does `SECOND_HELD_OUT`, which must not be used for tuning either.
                pub const $set: [Self; <[&str]>::len(&[$($name),*])] = [$(Self::$bug),*];
            )*

            /// The name, in `snake_case`, as read by [`Mutation::from_str`](core::str::FromStr::from_str).
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $($(Self::$bug => $name,)*)* }
            }

            /// The name of a property that the bug breaks. It may break others too, or earlier.
            #[must_use]
            pub const fn breaks(self) -> &'static str {
                match self { $($(Self::$bug => $property,)*)* }
            }

            /// What is wrong, as a sentence without a full stop.
            #[must_use]
            pub const fn what(self) -> &'static str {
                match self { $($(Self::$bug => $what,)*)* }
            }

            /// Where the bug was reported, or the rule that it breaks.
            #[must_use]
            pub const fn source(self) -> &'static str {
                match self { $($(Self::$bug => $source,)*)* }
            }
        }
    };
}

#[cfg(feature = "mutations")]
#[macro_use]
mod second_fresh;
#[cfg(feature = "mutations")]
#[macro_use]
mod second_held_out;

mod catalogue;
#[cfg(feature = "mutations")]
mod configuration;
#[cfg(feature = "mutations")]
mod elections;
#[cfg(feature = "mutations")]
mod flow_control;
#[cfg(feature = "mutations")]
mod helpers;
#[cfg(feature = "mutations")]
mod inputs;
#[cfg(feature = "mutations")]
mod operations;
#[cfg(feature = "mutations")]
mod persistence;
#[cfg(feature = "mutations")]
mod reads;
#[cfg(feature = "mutations")]
mod replication;
#[cfg(feature = "mutations")]
mod service;
#[cfg(feature = "mutations")]
mod snapshots;

pub use catalogue::Mutation;

use core::fmt;
use core::str::FromStr;

/// Lets an injected bug replace a rule.
///
/// `bug_hook!(self.commit_to(index, out))` calls the method `commit_to` of [`Mutation`] with the node and
/// these arguments. If it returns a value, the rule returns that value; otherwise the rule continues. While no
/// bug is chosen this costs one comparison, and without the feature `mutations` it is empty.
#[cfg(feature = "mutations")]
macro_rules! bug_hook {
    ($node:ident.$rule:ident($($argument:expr),*)) => {
        if let Some(bug) = $node.options.mutation
            && let Some(result) = bug.$rule($node, $($argument),*)
        {
            return result;
        }
    };
}
#[cfg(not(feature = "mutations"))]
macro_rules! bug_hook {
    ($($rule:tt)*) => {};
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
        // Files of earlier versions have this name.
        let name = if name == "later_term_not_told" { "higher_term_not_sent" } else { name };
        let named = Self::ALL
            .into_iter()
            .chain(Self::FRESH)
            .chain(Self::HELD_OUT)
            .chain(Self::SECOND_FRESH)
            .chain(Self::SECOND_HELD_OUT)
            .find(|mutation| mutation.name() == name);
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
