//! The field `round` of a message: the number of a round, and three flags in its highest bits.

/// The round in a response to a request of an earlier term.
///
/// Each term numbers its rounds from 1. If the response repeated the request's round, a node that leads again
/// could take it for one of its own, and base a read or a lease on it.
pub const NO_ROUND: u64 = 0;

/// The bit that a leader sets in the round of its messages while it has not heard from a quorum. Responses
/// repeat the round without it.
///
/// A leader with [`crate::Options::check_quorum`] steps down instead. Voters with that option vote and
/// campaign as if a leader that sets the bit were silent, because it never steps down by itself.
pub const WITHOUT_QUORUM: u64 = 1 << 63;

/// The bit that a leader sets in the round of a heartbeat while it looks for a successor. A follower sets it
/// in a further response once it has stored and applied everything that the leader had committed.
pub const SUCCESSION: u64 = 1 << 62;

/// The bit that a follower sets in the round of its response to a heartbeat while its disk or its state
/// machine is stuck. It is the lowest of the bits that are no part of the number.
pub const STUCK: u64 = 1 << 61;

/// A round as a message carries it. Only this type reads and sets the flags.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct FlaggedRound(u64);

impl FlaggedRound {
    pub(crate) const NONE: Self = Self(NO_ROUND);

    #[inline]
    pub(crate) const fn from_bits(bits: u64) -> Self {
        Self(bits)
    }

    /// Returns the round that a leader sends.
    #[inline]
    pub(crate) const fn of_leader(number: u64, lacks_quorum: bool) -> Self {
        Self(number | if lacks_quorum { WITHOUT_QUORUM } else { 0 })
    }

    #[inline]
    pub(crate) const fn bits(self) -> u64 {
        self.0
    }

    #[inline]
    pub(crate) const fn number(self) -> u64 {
        self.0 & (STUCK - 1)
    }

    #[inline]
    pub(crate) const fn has_flags(self) -> bool {
        self.0 >= STUCK
    }

    /// Returns whether the leader that sent this request has heard from a quorum.
    #[inline]
    pub(crate) const fn has_quorum(self) -> bool {
        self.0 & WITHOUT_QUORUM == 0
    }

    /// Returns whether the leader that sent this request looks for a successor.
    #[inline]
    pub(crate) const fn seeks_successor(self) -> bool {
        self.0 & SUCCESSION != 0
    }

    /// Returns whether the follower that sent this response is ready to take over.
    #[inline]
    pub(crate) const fn offers_to_lead(self) -> bool {
        self.0 & SUCCESSION != 0
    }

    #[inline]
    pub(crate) const fn clear_without_quorum(&mut self) {
        self.0 &= !WITHOUT_QUORUM;
    }

    #[inline]
    pub(crate) const fn set_succession(&mut self) {
        self.0 |= SUCCESSION;
    }

    #[inline]
    pub(crate) const fn clear_succession(&mut self) {
        self.0 &= !SUCCESSION;
    }

    #[inline]
    pub(crate) const fn set_stuck(&mut self) {
        self.0 |= STUCK;
    }
}
