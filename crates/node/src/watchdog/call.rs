//! Marks the time that a thread spends in the code of a node, and limits its host calls.

use super::patrol;
use super::post::{self, Context, Scope};
use super::runaway::Site;
use crate::{Event, NodeId, Timer};
use core::cell::Cell;
use core::num::NonZeroU64;
use seaworthy_record::record::{DeathKind, MESSAGE_KINDS};
use sim_core::PanicReport;

/// The host calls that any event may make.
const CALLS_MAX: u64 = 100_000;

/// The further calls for each earlier event and received entry. One event may apply or send the whole log.
const CALLS_PER_ENTRY: u64 = 16;

/// Reading the clock takes no memory, so this many readings count as one call.
const READINGS_PER_CALL: u64 = 10;

/// The names of the occasions after the kinds of message, in the order of [`Occasion::of`].
const NAMES: [&str; 18] = [
    "on its start",
    "when it is dropped",
    "when it is copied",
    "on the election timer",
    "on the heartbeat timer",
    "on the batch timer",
    "on the event durable",
    "on the event propose",
    "on the event campaign",
    "on the event applied",
    "on the event read",
    "on a transfer of leadership",
    "on the event change",
    "on an event about snapshots",
    "on the event forget_leader",
    "on an event about a connection",
    "on the event tick",
    "on an operation",
];

/// Why the code of a node runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Occasion {
    /// An index into [`NAMES`], or their number plus the kind of a message.
    code: u8,
    /// The sender of that message.
    sender: u16,
}

impl Occasion {
    pub(crate) const START: Self = Self { code: 0, sender: 0 };
    pub(crate) const DROP: Self = Self { code: 1, sender: 0 };
    pub(crate) const COPY: Self = Self { code: 2, sender: 0 };
    const FIRST_MESSAGE: u8 = 32;

    /// Describes an event of a node that counts its ids from `first_id`. `kind_of` returns that of a message.
    #[inline]
    pub(crate) fn of<M>(event: &Event<M>, first_id: u16, kind_of: fn(&M) -> u8) -> Self {
        let code = match event {
            Event::Message { from, message } => {
                return Self { code: Self::FIRST_MESSAGE + kind_of(message), sender: from.0 - first_id };
            }
            Event::Timer(Timer::Election) => 3,
            Event::Timer(Timer::Heartbeat) => 4,
            Event::Timer(Timer::Batch) => 5,
            Event::Durable(_) => 6,
            Event::Propose(_) => 7,
            Event::Campaign => 8,
            Event::Applied(_) => 9,
            Event::Read { .. } => 10,
            Event::Transfer { .. } | Event::HandOver { .. } => 11,
            Event::Change(_) => 12,
            Event::SnapshotTaken { .. } | Event::Compact { .. } | Event::SendSnapshot { .. } => 13,
            Event::ForgetLeader => 14,
            Event::Unreachable(_) | Event::Reconnected(_) => 15,
            Event::Tick => 16,
            Event::Administer(_) => 17,
        };
        Self { code, sender: 0 }
    }

    /// Names it. That stands where a panic has its file and line.
    fn name(self) -> String {
        match self.code.checked_sub(Self::FIRST_MESSAGE) {
            Some(kind) => format!("on {}", MESSAGE_KINDS[usize::from(kind)].replace("Other", "a message")),
            None => NAMES[usize::from(self.code)].to_string(),
        }
    }
}

/// One call into the code of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) node: NodeId,
    pub(crate) occasion: Occasion,
    /// The most entries that the node may hold.
    pub(crate) entries: u64,
    /// False for a node in a child process, which has a time limit of its own.
    pub(crate) is_watched: bool,
    /// Whether it may sleep without limit, because its caller has a timeout.
    pub(crate) may_sleep: bool,
}

thread_local! {
    /// The call that this thread is in.
    static CALL: Cell<Option<Call>> = const { Cell::new(None) };
    /// The readings of the clock that it may still make.
    static READINGS_LEFT: Cell<u64> = const { Cell::new(u64::MAX) };
}

/// The time that a thread spends in a node.
#[must_use = "the call ends with this value"]
pub struct Inside {
    /// A node that is rebuilt from its events makes calls within a call.
    outer: Option<Call>,
    outer_readings: u64,
}

impl Call {
    /// Begins the call.
    #[inline]
    pub(crate) fn enter(self) -> Inside {
        let readings = self.calls_max() * READINGS_PER_CALL;
        Inside { outer: switch_to(Some(self)), outer_readings: READINGS_LEFT.replace(readings) }
    }

    const fn calls_max(self) -> u64 {
        CALLS_MAX + CALLS_PER_ENTRY * self.entries
    }

    /// Returns what the watchdog needs, in the lower 41 bits of a word.
    fn packed(self) -> u64 {
        let occasion = u64::from(self.occasion.sender) << 8 | u64::from(self.occasion.code);
        u64::from(self.may_sleep) << 40 | u64::from(self.node.0) << 24 | occasion
    }
}

/// Describes the call that [`Call::packed`] has put into a word.
pub(super) fn site_of(word: NonZeroU64) -> Site {
    let [code, sender_low, sender_high, node_low, node_high, flags, ..] = word.get().to_le_bytes();
    let sender = u16::from_le_bytes([sender_low, sender_high]);
    let mut event = Occasion { code, sender }.name();
    if code >= Occasion::FIRST_MESSAGE {
        event += &format!(" from node {sender}");
    }
    Site { node: u16::from_le_bytes([node_low, node_high]), event, may_sleep: flags & 1 == 1 }
}

/// Makes this the call of the thread, and returns the earlier one.
#[inline]
fn switch_to(call: Option<Call>) -> Option<Call> {
    let watched = call.filter(|call| call.is_watched);
    post::show(watched.map(Call::packed), |post| patrol::enlist(post, site_of));
    CALL.replace(call)
}

impl Drop for Inside {
    #[inline]
    fn drop(&mut self) {
        switch_to(self.outer);
        READINGS_LEFT.set(self.outer_readings);
    }
}

/// Counts a call of the host.
///
/// # Panics
///
/// If the node has made too many in this event.
#[inline]
pub fn count_host_call() {
    spend(READINGS_PER_CALL);
}

/// Does the same for a reading of the clock.
#[inline]
pub(crate) fn count_clock_reading() {
    spend(1);
}

/// Panics again if the node has made too many host calls. It, or its runtime, may have caught the panic.
#[inline]
pub fn check_host_calls() {
    spend(0);
}

#[inline]
fn spend(readings: u64) {
    let left = READINGS_LEFT.get().saturating_sub(readings);
    READINGS_LEFT.set(left);
    if left == 0 {
        stop_loop();
    }
}

#[cold]
fn stop_loop() {
    // A destructor may call the host, and a second panic would abort.
    let Some(call) = CALL.get() else { return };
    if std::thread::panicking() {
        return;
    }

    let message = format!(
        "endless or busy loop: the node called its host {} times without returning",
        call.calls_max()
    );
    let report = PanicReport { message, place: call.occasion.name(), kind: Some(DeathKind::Hang) };
    std::panic::resume_unwind(Box::new(report));
}

/// The current call of a thread, for another thread that does a part of its work.
#[derive(Clone)]
pub struct Errand {
    call: Option<Call>,
    context: Context,
}

impl Errand {
    /// Returns the call of this thread.
    #[must_use]
    pub fn current() -> Self {
        Self { call: CALL.get(), context: Context::current() }
    }

    /// Lets the other thread sleep without a limit, because this one has its own.
    #[must_use]
    pub fn without_limit_on_sleep(self) -> Self {
        Self { call: self.call.map(|call| Call { may_sleep: true, ..call }), ..self }
    }

    /// Lets the watchdog ignore this thread, which waits for the other one.
    pub fn wait() -> Inside {
        Inside { outer: switch_to(None), outer_readings: READINGS_LEFT.get() }
    }

    /// Begins the call on this thread too.
    pub fn begin(&self) -> (Option<Inside>, Scope) {
        let scope = self.context.clone().install();
        (self.call.map(Call::enter), scope)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(entries: u64) -> Call {
        Call { node: NodeId(2), occasion: Occasion::START, entries, is_watched: false, may_sleep: false }
    }

    fn make_calls(call: Call, count: u64) -> Result<(), PanicReport> {
        sim_core::catch_panic(|| {
            let _inside = call.enter();
            (0..count).for_each(|_| count_host_call());
        })
    }

    #[test]
    fn the_limit_of_host_calls_grows_with_the_log_and_holds_only_within_an_event() {
        assert_eq!(make_calls(call(0), 99_999), Ok(()));
        assert_eq!(make_calls(call(0), 100_000).unwrap_err().kind, Some(DeathKind::Hang));
        assert_eq!(make_calls(call(10_000), 250_000), Ok(()));
        assert_eq!(sim_core::catch_panic(|| (0..200_000).for_each(|_| count_host_call())), Ok(()));
    }

    #[test]
    fn a_word_keeps_the_node_the_message_and_its_sender() {
        let occasion = Occasion { code: Occasion::FIRST_MESSAGE + 2, sender: 300 };
        let word = Call { node: NodeId(513), occasion, ..call(0) }.packed() | 1 << 63;
        let site = site_of(NonZeroU64::new(word).unwrap());
        assert_eq!((site.node, site.event.as_str()), (513, "on AppendEntries from node 300"));
    }
}
