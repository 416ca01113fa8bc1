//! Default values that several fields share, and the tests whether a value is the default.

use crate::target::Target;
use sim_core::Span;

/// How long `until` waits by default.
pub const WITHIN_DEFAULT: Span = Span::from_secs(5);

pub(super) fn leader() -> Target {
    Target::Leader
}

pub(super) fn is_leader(target: &Target) -> bool {
    *target == Target::Leader
}

pub(super) const fn yes() -> bool {
    true
}

pub(super) const fn is_yes(flag: &bool) -> bool {
    *flag
}

pub(super) const fn one() -> u32 {
    1
}

pub(super) const fn is_one(number: &u32) -> bool {
    *number == 1
}

pub(super) fn within_default() -> Span {
    WITHIN_DEFAULT
}

pub(super) fn is_within_default(within: &Span) -> bool {
    *within == WITHIN_DEFAULT
}
