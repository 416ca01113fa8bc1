//! All oracles, and the calls to them.
//! Generated from the table in `oracles/mod.rs`, so that every call is static.

use crate::oracles::{Oracle, Seen, Violations, each_oracle};
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use sim_core::{Interest, Stamp};

/// Whether an oracle is called at a moment, first or last.
const fn is_called<O: Oracle>(moment: u8, last: bool) -> bool {
    let mut index = 0;
    while index < O::MOMENTS.len() {
        if O::MOMENTS[index] as u8 == moment {
            return O::RUNS_LAST == last;
        }
        index += 1;
    }
    false
}

macro_rules! oracles {
    ($($property:ident in $module:ident;)*) => {
        /// Every oracle, in a field named like its module.
        #[derive(Clone, Debug, Hash)]
        pub(super) struct Oracles {
            $(pub(super) $module: crate::oracles::$module::$property,)*
        }

        impl Oracles {
            /// The properties that have an oracle, in the order of [`Property::ALL`].
            pub(super) const PROPERTIES: [Property; [$(stringify!($module),)*].len()] = [
                $(crate::oracles::$module::$property::PROPERTY,)*
            ];

            /// The kinds of record that any oracle needs.
            pub(super) const INTEREST: Interest =
                Interest::of(&[])$(.union(crate::oracles::$module::$property::INTEREST))*;

            pub(super) fn new(nodes: u16) -> Self {
                $(const {
                    type This = crate::oracles::$module::$property;
                    assert!(
                        This::PROPERTY as u8 == Property::$property as u8,
                        "PROPERTY differs from the table's row"
                    );
                    assert!(
                        !This::MOMENTS.is_empty(),
                        "MOMENTS is empty, so the judge would never call this oracle"
                    );
                })*
                Self { $($module: crate::oracles::$module::$property::new(nodes),)* }
            }

            /// Shows a record to the oracles that asked for this moment.
            /// The conditions are constants: only the calls remain.
            #[inline(always)]
            pub(super) fn show<const MOMENT: u8>(
                &mut self,
                stamp: Stamp,
                record: &Record,
                seen: Seen<'_>,
                violations: &mut Violations,
            ) {
                $(if const { is_called::<crate::oracles::$module::$property>(MOMENT, false) } {
                    self.$module.observe(stamp, record, seen, violations);
                })*
                $(if const { is_called::<crate::oracles::$module::$property>(MOMENT, true) } {
                    self.$module.observe(stamp, record, seen, violations);
                })*
            }

            /// Counts a passed check for each oracle that asked for this moment.
            #[inline(always)]
            pub(super) fn pass<const MOMENT: u8>(violations: &mut Violations) {
                $(if const {
                    type This = crate::oracles::$module::$property;
                    is_called::<This>(MOMENT, false) || is_called::<This>(MOMENT, true)
                } {
                    violations.count_check(Property::$property);
                })*
            }
        }
    };
}
each_oracle!(oracles);
