//! Faults that can be injected into a run.
//!
//! A fault is plain data. It changes a link, a process, a disk or a clock at the moment of its injection, and
//! is recorded. [`Fault`] says what each one does, and which ones a protocol must tolerate. The models that
//! they act on are in [`network`](crate::network), [`disk`](crate::disk) and [`clock`](crate::clock).
//!
//! To add a fault, edit:
//!
//! - this file, and `encode.rs` for the digest;
//! - `simulation/inject/`: its validation in `check.rs`, its arm in `mod.rs`, and `effect.rs` if it can do
//!   nothing;
//! - `record/mark.rs` for its kind, and `words/faults.rs` of `seaworthy-view` for its name.
//!
//! Then add a step for it to the scenario format.

mod encode;

use crate::{
    ClockChange, CrashMode, CrashPoint, DiskQuality, FileId, FsyncMode, LinkQuality, MessageId, ProcessId,
    Span, Unsynced,
};

/// What happens to the messages in flight on a link that is cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(inline))]
pub enum InFlight {
    /// They are lost.
    #[default]
    Drop,
    /// They arrive. Only messages sent after the cut are lost.
    Keep,
}

/// A fault, or the end of one. [`Simulation::inject`](crate::Simulation::inject) applies it immediately, and
/// it lasts until it is undone.
///
/// # What a protocol must tolerate
///
/// A crash-tolerant protocol must keep its guarantees under all of these faults except six, which destroy
/// data that the disk had reported as durable:
///
/// - [`Fault::FlipBits`], [`Fault::Misdirect`] and [`Fault::LoseFile`], unless the process detects the damage
///   itself;
/// - [`Fault::SetHonesty`], if a crash follows ([`Record::Crashed`](crate::Record::Crashed) says how much was
///   lost);
/// - [`Fault::WipeDisk`];
/// - [`Fault::FailSync`], if the process continues after it.
///
/// A protocol that relies on clocks must tolerate [`Fault::SetClock`] within the limits that it assumes. A
/// [`FaultPlan`](crate::FaultPlan) never draws one of the six.
///
/// # Cut links
///
/// A link carries messages if neither of its ends is isolated, it is not cut itself, and no partition
/// separates its ends. Each of these is undone separately, or all of them by [`Fault::Heal`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Fault {
    /// Cuts a link in one direction.
    Cut {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
        /// What happens to the messages in flight.
        in_flight: InFlight,
    },
    /// Undoes a [`Fault::Cut`] in this direction.
    Restore {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
    },
    /// Cuts all links from and to a process.
    Isolate {
        /// The process.
        process: ProcessId,
        /// What happens to the messages in flight.
        in_flight: InFlight,
    },
    /// Undoes a process's [`Fault::Isolate`] and [`Fault::DropAfter`], and every [`Fault::Cut`] of a link
    /// from or to it.
    Reconnect {
        /// The process.
        process: ProcessId,
    },
    /// Divides the processes into groups, and cuts the links between groups. Processes that are not named
    /// form another group. [Bystanders](crate::Settings::bystanders) that are not named stay connected to all
    /// groups. Replaces an earlier partition.
    Partition {
        /// The groups. No process can be in two of them.
        groups: Vec<Vec<ProcessId>>,
        /// What happens to the messages in flight between groups.
        in_flight: InFlight,
    },
    /// Undoes every cut, isolation, partition, [`Fault::DropAfter`] and [`Fault::Clog`], and releases all
    /// held messages. Crashed and paused processes, the quality of links, disks and clocks stay as they are.
    Heal,
    /// Holds back the messages sent over a link from now on, until [`Fault::Release`].
    Hold {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
        /// Whether to hold back the messages in flight too.
        capture: bool,
    },
    /// Releases a link and its held messages. Each message gets a new latency from now on.
    Release {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
    },
    /// Delivers one held message immediately and undamaged, even if the link is cut, clogged or lossy: the
    /// oldest one, or the oldest of a kind.
    DeliverOne {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
        /// The kind of message, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Delivers a certain held message, like [`Fault::DeliverOne`].
    DeliverThis {
        /// The message's ID.
        id: MessageId,
        /// Whether to deliver a copy and keep holding the message. A message can have at most 256 copies.
        copy: bool,
    },
    /// Drops all matching messages that are in flight or held. Messages that wait for a paused receiver have
    /// arrived, so they are not dropped.
    DropPending {
        /// Only messages from this process.
        from: Option<ProcessId>,
        /// Only messages to this process.
        to: Option<ProcessId>,
        /// Only messages of this kind, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Delivers all matching held messages, like [`Fault::DeliverOne`]: the oldest first, and before any
    /// other event that is due now. There may be none.
    DeliverAll {
        /// Only messages from this process.
        from: Option<ProcessId>,
        /// Only messages to this process.
        to: Option<ProcessId>,
        /// Only messages of this kind, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Duplicates all matching messages that are in flight or held. The copy of a message in flight gets its
    /// own latency from now on. The copy of a held message is held behind all others on its link. A message
    /// can have at most 256 copies.
    DuplicatePending {
        /// Only messages from this process.
        from: Option<ProcessId>,
        /// Only messages to this process.
        to: Option<ProcessId>,
        /// Only messages of this kind, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Holds all matching messages that are in flight, but not their links: later messages overtake them,
    /// also on a `fifo` link.
    HoldPending {
        /// Only messages from this process.
        from: Option<ProcessId>,
        /// Only messages to this process.
        to: Option<ProcessId>,
        /// Only messages of this kind, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Shuffles matching messages: those in flight exchange their times of arrival, also across links, and
    /// those held on a link exchange their places in its queue. Messages on a `fifo` link keep their order.
    Shuffle {
        /// Only messages from this process.
        from: Option<ProcessId>,
        /// Only messages to this process.
        to: Option<ProcessId>,
        /// Only messages of this kind, an index into [`Process::KINDS`](crate::Process::KINDS).
        kind: Option<u8>,
    },
    /// Drops every message that a process sends after its next `count` messages, until
    /// [`Fault::StopDropping`], [`Fault::Reconnect`] or [`Fault::Heal`]. A crash does not end it. Messages
    /// that a cut link drops count too. Replaces an earlier limit.
    DropAfter {
        /// The sender.
        process: ProcessId,
        /// The number of messages that are still sent.
        count: u32,
    },
    /// Undoes a [`Fault::DropAfter`].
    StopDropping {
        /// The sender.
        process: ProcessId,
    },
    /// Delays all messages sent over a link within the next `span` until its end. Their latency starts then.
    Clog {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
        /// The duration from now on.
        span: Span,
    },
    /// Changes the latency, loss and other properties of a link for messages sent from now on.
    SetQuality {
        /// The sender.
        from: ProcessId,
        /// The receiver.
        to: ProcessId,
        /// The new properties.
        quality: LinkQuality,
    },
    /// Crashes a process. It loses its memory, and of the data that is not durable what its disk's
    /// [`CrashMode`] says.
    Crash {
        /// The process.
        process: ProcessId,
    },
    /// Restarts a crashed process from the files on its disk.
    Restart {
        /// The process.
        process: ProcessId,
    },
    /// Pauses a process: messages, requests and fired timers wait until it is resumed.
    Pause {
        /// The process.
        process: ProcessId,
    },
    /// Resumes a paused process. It first handles everything that waited, in order.
    Resume {
        /// The process.
        process: ProcessId,
    },
    /// Changes the latencies of a disk for syncs issued from now on.
    SetDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The new latencies.
        quality: Box<DiskQuality>,
    },
    /// Stalls a disk: no sync completes until [`Fault::UnstallDisk`]. A crash does not end it.
    StallDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
    },
    /// Undoes a [`Fault::StallDisk`]. Syncs that would have completed in the meantime complete now, in order.
    UnstallDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
    },
    /// Completes the oldest sync of a stalled disk now, even before it is due. If you inject this several
    /// times at once, it completes as many syncs.
    CompleteSync {
        /// The process that the disk belongs to.
        process: ProcessId,
    },
    /// Makes one of the next appends and replacements fail. Replaces an earlier fault of this kind.
    FailOperation {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// Which one, from 1. With 0, none will fail.
        nth: u32,
    },
    /// Makes one of the next syncs fail, at the time at which it would have completed. Replaces an earlier
    /// fault of this kind.
    FailSync {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// Which one, from 1. With 0, none will fail.
        nth: u32,
        /// What happens to the data of the sync.
        unsynced: Unsynced,
    },
    /// Limits the size of a disk. Operations that would exceed the limit fail; existing files stay.
    LimitDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The limit on the total size of all files in bytes, or `None` for no limit.
        bytes: Option<u64>,
    },
    /// Flips bits of one durable byte. The process sees the damage when it next boots.
    FlipBits {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The file. If it is `None`, the byte is drawn from all files, and `offset` is ignored.
        file: Option<FileId>,
        /// The position in the file, or `None` for a random one.
        offset: Option<u64>,
        /// The bits to flip, at least one, or `None` for a random one.
        bits: Option<u8>,
    },
    /// Writes the next append to a file to the wrong place on the disk: the appended bytes are zeros, and
    /// older bytes are overwritten, at most up to the end of the file. The process sees the damage when it
    /// next boots. Replaces an earlier fault of this kind for the same file.
    Misdirect {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The file.
        file: FileId,
        /// The position where the bytes land, or `None` for a random one among the older bytes of the file.
        offset: Option<u64>,
    },
    /// Makes a disk lie about the syncs issued from now on, or stops it. The next honest sync also makes
    /// durable what the disk lied about.
    SetHonesty {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// Whether syncs make data durable.
        honesty: FsyncMode,
    },
    /// Deletes the contents of all files. The process must be down.
    WipeDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
    },
    /// Changes what survives a crash of data that is not durable.
    SetCrashMode {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The new mode.
        mode: CrashMode,
    },
    /// Crashes a process exactly at one of its storage operations. Anything that the process does after it in
    /// the same handler has no effect. Replaces an earlier crash point. Any crash of the process removes it.
    CrashAt {
        /// The process.
        process: ProcessId,
        /// The number of the operation ([`DiskStatus::operations`](crate::inspect::DiskStatus::operations)).
        operation: u64,
        /// The moment within the operation.
        when: CrashPoint,
    },
    /// Crashes a process at one of its next storage operations, like [`Fault::CrashAt`].
    CrashAtComing {
        /// The process.
        process: ProcessId,
        /// Which operation from now on, from 1.
        coming: u64,
        /// The moment within the operation.
        when: CrashPoint,
    },
    /// Removes the crash point that [`Fault::CrashAt`] or [`Fault::CrashAtComing`] set, if the process has
    /// not reached it.
    DisarmCrash {
        /// The process.
        process: ProcessId,
    },
    /// Ends all faults of a disk: stall, size limit, lying syncs, and failures and crash points that have not
    /// happened yet. Its latencies and [`CrashMode`] stay, and damaged data stays damaged.
    HealDisk {
        /// The process that the disk belongs to.
        process: ProcessId,
    },
    /// Changes the clock of a process. Armed timers fire when the clock has counted the rest of their delay.
    SetClock {
        /// The process that the clock belongs to.
        process: ProcessId,
        /// The change.
        clock: ClockChange,
    },
    /// Sends the messages of a link to another process, as if that one had taken over the receiver's address.
    /// Records show where they go. Lasts until [`Fault::Heal`], and replaces an earlier redirect of the link.
    Redirect {
        /// The sender.
        from: ProcessId,
        /// The receiver that it means.
        to: ProcessId,
        /// The kinds of message, one bit for each index into [`Process::KINDS`](crate::Process::KINDS).
        kinds: u64,
        /// The process that gets them.
        receiver: ProcessId,
    },
    /// Fixes which operations survive the crash at the armed crash point, although they are not durable.
    KeepAtCrash {
        /// The process.
        process: ProcessId,
        /// One bit for each such operation, the oldest in the lowest.
        kept: u64,
    },
    /// Makes one of the next [reads](crate::Effects::begin_read) fail. Replaces an earlier such fault.
    FailRead {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// Which one, from 1. With 0, none will fail.
        nth: u32,
    },
    /// Empties one file, which destroys durable data unless the process has a copy. The process must be down.
    ///
    /// Of a [tree](crate::disk::tree), one random file is deleted or loses its end.
    LoseFile {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The file.
        file: FileId,
    },
    /// Ends a process, but not its machine. Syncs in progress end, and other changes of its
    /// [tree](crate::disk::tree) stay pending, so that a later [`Fault::Crash`] can lose them, also while the
    /// process is down. Its appends and replacements become durable.
    ///
    /// The records of every injected kill are this fault and then a
    /// [`Record::Crashed`](crate::Record::Crashed). A later crash of the killed process adds a second
    /// `Crashed` record.
    ///
    /// A stop or a panic after [`keep_machine_running`](crate::Effects::keep_machine_running) has the same
    /// effects, but does not record this fault. The engines use that when a program panics or exits, and for
    /// a stall with `kill`.
    Kill {
        /// The process.
        process: ProcessId,
    },
    /// Turns the crash at the armed crash point into a [`Fault::Kill`].
    KillInstead {
        /// The process.
        process: ProcessId,
    },
    /// Breaks the established [TCP](crate::tcp) connections that one process has opened to another. Both
    /// ends get a reset now, also over a cut link, and the bytes in flight are lost.
    ResetConnections {
        /// The process that has connected.
        from: ProcessId,
        /// The process that listens.
        to: ProcessId,
    },
}

/// A fault for [one storage operation](crate::Effects::hit_next_operation).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationFault {
    /// Acts as [`Fault::CrashAt`].
    Crash {
        /// The moment within the operation.
        when: CrashPoint,
        /// The survivors, as in [`Fault::KeepAtCrash`].
        kept: Option<u64>,
        /// Whether the crash is only a [kill](Fault::KillInstead).
        is_kill: bool,
    },
    /// Acts as [`Fault::FailOperation`]. The operation must be a change.
    FailChange,
    /// Acts as [`Fault::FailSync`]. The operation must be a sync.
    FailSync(Unsynced),
}
