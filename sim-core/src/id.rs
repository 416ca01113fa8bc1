//! IDs of processes, timers, files, writes and messages.

use core::cell::Cell;
use core::fmt;
use std::sync::Arc;

/// The ID of a process. Processes are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct ProcessId(pub u16);

impl ProcessId {
    /// The largest number of processes in a simulation.
    pub const COUNT_MAX: u16 = 1_024;

    /// Returns the position of this process in a table with one entry for each process.
    #[inline]
    #[must_use]
    pub fn index(self) -> usize {
        usize::from(self.0)
    }

    /// Returns the first `count` IDs, in order.
    pub fn all(count: u16) -> impl DoubleEndedIterator<Item = Self> + ExactSizeIterator + Clone {
        (0..count).map(Self)
    }
}

thread_local! {
    /// See [`with_names`].
    static NAMES: Cell<Option<Arc<[Box<str>]>>> = const { Cell::new(None) };
}

/// Prints processes by these names instead of their numbers while `run` runs. For runs of other programs,
/// whose users know the processes by name. Only texts for people change: records, digests and files have
/// numbers.
pub fn with_names<T>(names: Arc<[Box<str>]>, run: impl FnOnce() -> T) -> T {
    /// Restores the names, also after a panic.
    struct NamesGuard(Option<Arc<[Box<str>]>>);
    impl Drop for NamesGuard {
        fn drop(&mut self) {
            NAMES.set(self.0.take());
        }
    }
    let _before = NamesGuard(NAMES.replace(Some(names)));
    run()
}

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = NAMES.take();
        let printed = match names.as_ref().and_then(|names| names.get(self.index())) {
            Some(name) => f.pad(name),
            // Fast path: the marks of a run name many processes, and integer formatting is slow.
            None if self.0 < 10 && f.width().is_none() && !f.sign_plus() => {
                f.write_str(&"0123456789"[self.index()..=self.index()])
            }
            None => self.0.fmt(f),
        };
        NAMES.set(names);
        printed
    }
}

/// The ID of a timer of a process, an index into [`Process::TIMERS`](crate::Process::TIMERS).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct TimerId(pub u8);

/// The ID of a file of a process, an index into [`Process::FILES`](crate::Process::FILES).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct FileId(pub u8);

impl FileId {
    /// Returns the position of this file in a table with one entry for each file.
    #[must_use]
    pub fn index(self) -> usize {
        usize::from(self.0)
    }
}

/// The ID of a sync of a process, and of the writes that it makes durable. IDs start at 1 and continue after
/// a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct WriteId(pub u64);

/// The ID of a message.
///
/// Messages are numbered separately for each sender, receiver, kind and epoch, not globally. So a message
/// keeps its ID, and with it its latency and loss, if you remove an unrelated message or fault from the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct MessageId {
    /// The sender.
    pub from: ProcessId,
    /// The receiver.
    pub to: ProcessId,
    /// The kind of message, an index into [`Process::KINDS`](crate::Process::KINDS).
    pub kind: u8,
    /// 0 for the message that was sent, 1 for a duplicate made by the link, and 2 or more for copies made by
    /// [`Fault::DuplicatePending`](crate::Fault::DuplicatePending) and
    /// [`Fault::DeliverThis`](crate::Fault::DeliverThis).
    pub copy: u8,
    /// The number of earlier messages with the same sender, receiver, kind and epoch.
    pub ordinal: u32,
    /// The phase of the protocol that the message belongs to ([`Label::epoch`](crate::Label::epoch)).
    pub epoch: u64,
}

impl MessageId {
    /// Returns the ID of the message that this one is a copy of, or its own ID if it is no copy.
    #[must_use]
    #[inline]
    pub const fn original(self) -> Self {
        Self { copy: 0, ..self }
    }
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { from, to, kind, copy, ordinal, epoch } = self;
        write!(f, "{from}>{to}/{kind}/{epoch}/{ordinal}")?;
        if *copy > 0 { write!(f, "+{copy}") } else { Ok(()) }
    }
}
