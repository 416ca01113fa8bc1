//! What must hold after a call of a library: at once, or within a deadline.
//!
//! Only the adapter can see the library's state, so it states these itself. A breach ends the node, as a
//! panic does.

use core::fmt;
use seaworthy_record::record::DeathKind;
use std::sync::Arc;

/// States what must hold at once after a call of your library. `duty` continues "`call` must …".
///
/// ```
/// # struct Raft { is_paused: bool }
/// # impl Raft { fn pause(&mut self) { self.is_paused = true } }
/// # let mut raft = Raft { is_paused: false };
/// raft.pause();
/// seaworthy_node::ensure("pause", "stop the replication", raft.is_paused);
/// ```
///
/// # Panics
///
/// If `holds` is false. The run then violates `no_panic`, and its report names the call and the duty.
#[inline]
#[track_caller]
pub fn ensure(call: &str, duty: &str, holds: bool) {
    if !holds {
        breach(call, duty);
    }
}

#[cold]
#[track_caller]
fn breach(call: &str, duty: &str) -> ! {
    DeathKind::Postcondition.raise(format!("postcondition: `{call}` must {duty}"))
}

/// The postconditions of a library of type `L` that need not hold at once.
///
/// Keep it in the node, so that a crash ends them. A deadline counts the ticks that your adapter gives the
/// library, or any other unit of its progress. A pause or a jump of the clock therefore cannot break it.
///
/// ```
/// struct Raft {
///     transferee: Option<u16>,
/// }
///
/// let mut raft = Raft { transferee: Some(2) };
/// let mut deadlines = seaworthy_node::Deadlines::default();
/// deadlines.ensure_within(10, "transfer", "end the transfer", |raft: &Raft| raft.transferee.is_none());
///
/// // After each event, with the ticks of that event:
/// deadlines.check(&raft, 9);
/// raft.transferee = None;
/// deadlines.check(&raft, 1);
/// ```
pub struct Deadlines<L>(Vec<Deadline<L>>);

struct Deadline<L> {
    call: &'static str,
    duty: &'static str,
    ticks_max: u64,
    ticks: u64,
    holds: Arc<dyn Fn(&L) -> bool + Send + Sync>,
}

impl<L> Deadlines<L> {
    /// Requires that `holds` becomes true within `ticks_max` ticks. The texts are as for [`ensure`].
    ///
    /// Faults may cut the node off for any time. So if the duty needs another node, let `holds` also accept
    /// that the library has given up.
    pub fn ensure_within(
        &mut self,
        ticks_max: u64,
        call: &'static str,
        duty: &'static str,
        holds: impl Fn(&L) -> bool + Send + Sync + 'static,
    ) {
        self.0.push(Deadline { call, duty, ticks_max, ticks: 0, holds: Arc::new(holds) });
    }

    /// Ends the postconditions that hold now, and counts `ticks` for the others. Call it after each event.
    ///
    /// # Panics
    ///
    /// If one has used up its ticks, like [`ensure`].
    #[track_caller]
    pub fn check(&mut self, library: &L, ticks: u64) {
        self.0.retain(|deadline| !(deadline.holds)(library));
        for deadline in &mut self.0 {
            deadline.ticks = deadline.ticks.saturating_add(ticks);
            if deadline.ticks >= deadline.ticks_max {
                let unit = if deadline.ticks_max == 1 { "tick" } else { "ticks" };
                breach(deadline.call, &format!("{} within {} {unit}", deadline.duty, deadline.ticks_max));
            }
        }
    }
}

// Derived implementations would ask the same of `L`.
impl<L> Default for Deadlines<L> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<L> Clone for Deadlines<L> {
    fn clone(&self) -> Self {
        let copy = |deadline: &Deadline<L>| Deadline { holds: Arc::clone(&deadline.holds), ..*deadline };
        Self(self.0.iter().map(copy).collect())
    }
}

impl<L> fmt::Debug for Deadlines<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|deadline| deadline.call)).finish()
    }
}
