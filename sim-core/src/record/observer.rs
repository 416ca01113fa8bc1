//! The observers that receive the records of a run, and the kinds of record that they ask for.

use super::Capture;
use crate::{Record, VirtualTime};

/// The kinds of [`Record`], for use in an [`Interest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
#[expect(missing_docs, reason = "each variant is the record of the same name")]
pub enum RecordKind {
    Booted,
    Crashed,
    Paused,
    Resumed,
    Panicked,
    Sent,
    Delivered,
    Dropped,
    Duplicated,
    Held,
    Released,
    TimerSet,
    TimerFired,
    WriteIssued,
    WriteDurable,
    Noted,
    Injected,
    Marked,
    WriteFailed,
    OperationFailed,
    Declared,
}

/// The kinds of record that an observer wants to receive. The others cost almost nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interest(u32);

impl Interest {
    /// No records.
    pub const NONE: Self = Self(0);
    /// All records.
    pub const ALL: Self = Self(!Self::CAPTURES.0);
    /// No records, but each [`Capture`].
    pub const CAPTURES: Self = Self(1 << 31);

    /// Creates a set of these kinds.
    #[must_use]
    pub const fn of(kinds: &[RecordKind]) -> Self {
        let mut bits = 0;
        let mut k = 0;
        while k < kinds.len() {
            bits |= 1 << kinds[k] as u32;
            k += 1;
        }
        Self(bits)
    }

    /// Returns whether the set contains `kind`.
    #[inline]
    #[must_use]
    pub const fn has(self, kind: RecordKind) -> bool {
        self.0 & (1 << kind as u32) != 0
    }

    /// Returns whether the set contains [`Self::CAPTURES`].
    #[inline]
    #[must_use]
    pub const fn has_captures(self) -> bool {
        self.0 & Self::CAPTURES.0 != 0
    }

    /// Returns the kinds that are in either set.
    #[must_use]
    pub const fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// The position of a record in its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    /// The number of the record, from 1.
    pub number: u64,
    /// The time at which it happened.
    pub at: VirtualTime,
}

/// Receives the records of a run as they happen, for example to check invariants or to write a trace. It
/// cannot affect the run.
///
/// `Vec<(Stamp, Record<F, N>)>` is an observer that stores all records, and `()` is one that ignores them. A
/// tuple combines two observers.
pub trait Observer<F, N> {
    /// Returns the kinds of record to receive. The simulation asks once, at the beginning.
    fn interest(&self) -> Interest {
        Interest::ALL
    }

    /// Receives a record.
    fn observe(&mut self, stamp: Stamp, record: &Record<F, N>);

    /// Receives the [reply](crate::Effects::reply) of a process to the request with this number. A request is
    /// no record, so a trace does not have this.
    fn observe_reply(&mut self, _request: u64, _reply: Reply<'_, N>) {}

    /// Receives contents that no record has, if the interest has [`Interest::CAPTURES`]. The stamp has the
    /// current time and the number of the next record.
    fn capture(&mut self, _stamp: Stamp, _capture: Capture<'_>) {}
}

/// What a process says about a request. It may reply several times, and the answer comes last.
#[derive(Debug)]
pub enum Reply<'a, N> {
    /// It has handled the request, and has no answer so far.
    Handled,
    /// It has an answer that fits both this request and another one. Which of them gets it is a guess.
    Ambiguous,
    /// This note answers the request.
    Answer(&'a N),
}

// Deriving these would demand that notes can be copied.
impl<N> Clone for Reply<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N> Copy for Reply<'_, N> {}

/// Ignores all records.
impl<F, N> Observer<F, N> for () {
    fn interest(&self) -> Interest {
        Interest::NONE
    }

    fn observe(&mut self, _: Stamp, _: &Record<F, N>) {}
}

/// Stores all records.
impl<F: Clone, N: Clone> Observer<F, N> for Vec<(Stamp, Record<F, N>)> {
    fn observe(&mut self, stamp: Stamp, record: &Record<F, N>) {
        self.push((stamp, record.clone()));
    }
}

/// Passes each record to both observers.
impl<F, N, A: Observer<F, N>, B: Observer<F, N>> Observer<F, N> for (A, B) {
    fn interest(&self) -> Interest {
        self.0.interest().union(self.1.interest())
    }

    fn observe(&mut self, stamp: Stamp, record: &Record<F, N>) {
        let kind = record.kind();
        if self.0.interest().has(kind) {
            self.0.observe(stamp, record);
        }
        if self.1.interest().has(kind) {
            self.1.observe(stamp, record);
        }
    }

    fn observe_reply(&mut self, request: u64, reply: Reply<'_, N>) {
        self.0.observe_reply(request, reply);
        self.1.observe_reply(request, reply);
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        if self.0.interest().has_captures() {
            self.0.capture(stamp, capture);
        }
        if self.1.interest().has_captures() {
            self.1.capture(stamp, capture);
        }
    }
}

impl<F, N, O: Observer<F, N> + ?Sized> Observer<F, N> for &mut O {
    fn interest(&self) -> Interest {
        (**self).interest()
    }

    fn observe(&mut self, stamp: Stamp, record: &Record<F, N>) {
        (**self).observe(stamp, record);
    }

    fn observe_reply(&mut self, request: u64, reply: Reply<'_, N>) {
        (**self).observe_reply(request, reply);
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        (**self).capture(stamp, capture);
    }
}
