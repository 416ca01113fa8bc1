//! A write-ahead log: durable state as bytes in three files, for hosts whose disks store bytes.
//!
//! [`Wal`] decides what to write to which file, and what must be durable before the next write. The host
//! performs the writes through a [`Sink`] and reports finished syncs.
//!
//! # The files
//!
//! * The **log** has a header and frames, one for each [`Write`], numbered without gaps. The first frame has
//!   the complete state. Each frame also records the last frame that was known to be durable when it was
//!   written.
//! * The **tail** is a second copy of the newest frames: of all that were not recorded as durable when the
//!   tail was last replaced.
//! * The **snapshot** file has the latest snapshot. Frames refer to it by its index, term and checksum.
//!
//! # Why there is a second copy
//!
//! The last frame of a log can be damaged for two reasons. Either a crash tore it before it was reported as
//! durable, or it was durable and has been corrupted since. A torn frame must be cut off. A corrupted one
//! must not: the node could forget a vote. One copy cannot distinguish the two (protocol-aware recovery,
//! Alagappan et al., FAST 2018). With two copies:
//!
//! * A frame that is damaged in both copies was torn.
//! * A frame that is damaged in one copy is read from the other.
//! * A frame that is damaged and has no second copy was recorded as durable by a later frame, so its loss is
//!   detected.
//!
//! One case remains. If frames are damaged in both copies and no intact frame records them as durable, they
//! may have been durable all the same: the writes in progress when the last intact frame was written, or that
//! last frame itself. They are cut off, unless something shows that this was not a crash. Each frame records
//! its own position, so a frame in another place reveals a misdirected write. Then recovery refuses the log
//! instead of cutting it.
//!
//! # The order of writes
//!
//! Frames are appended as they come, with any number of syncs in progress. Two operations wait. A file is
//! replaced only when everything issued before is durable or part of the new file. And nothing is issued
//! after that until the new file is durable.
//!
//! A snapshot becomes durable before the frame that refers to it. If a crash comes between the two, recovery
//! uses the snapshot by the rule of [`Write::snapshot`], and the hard state that was stored with it.

mod bytes;
mod frame;
#[cfg(feature = "mutations")]
mod mutations;
mod recover;
mod snapshot;
#[cfg(test)]
mod tests;

pub use recover::{Corrupt, Recovered, Repair};

use std::collections::VecDeque;

use crate::entry::Entry;
use crate::node::NodeView;
use crate::storage::{Durable, HardState, Snapshot, Write};
use crate::types::{LogIndex, PersistId, Term};
use frame::SnapshotRef;
use frame::{Body, CompleteState, Frame};

/// The files of a write-ahead log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum File {
    /// Every write since the last compaction.
    Log,
    /// A second copy of the latest writes.
    Tail,
    /// The latest snapshot.
    Snapshot,
}

impl File {
    /// Every file, in the order of their numbers.
    pub const ALL: [Self; 3] = [Self::Log, Self::Tail, Self::Snapshot];

    /// Returns the file's name, in lower case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Tail => "tail",
            Self::Snapshot => "snapshot",
        }
    }
}

/// The host's disk.
///
/// After a crash, any operation that no finished sync covers may be missing, and any bytes of such an append
/// may be missing or wrong.
pub trait Sink {
    /// Appends bytes to a file.
    fn append(&mut self, file: File, bytes: &[u8]);

    /// Replaces a file atomically, for example by renaming a new file.
    fn replace(&mut self, file: File, bytes: &[u8]);

    /// Starts to make all operations so far durable. The host calls [`Wal::synced`] when that is done, once
    /// for each call and in the same order.
    fn sync(&mut self);
}

/// An iterator over the writes that have become durable, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Persisted {
    next: PersistId,
    last: PersistId,
}

impl Iterator for Persisted {
    type Item = PersistId;

    #[inline]
    fn next(&mut self) -> Option<PersistId> {
        let next = self.next;
        (next <= self.last).then(|| {
            self.next = next.next();
            next
        })
    }
}

/// The tail is replaced when it is longer than this and most of it no longer needs a second copy.
const TAIL_MAX: usize = 1 << 16;

/// The initial size of the buffer for a frame. Most frames fit.
const FRAME_CAPACITY: usize = 256;

/// The largest buffer that is reused or doubled. A batch of large commands would otherwise stay in memory.
const BUFFER_MAX: usize = 1 << 20;

/// The writer of a write-ahead log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Wal {
    /// The number of the last frame.
    seq: u64,
    /// The start value of the frames' checksums.
    salt: u32,
    /// The last durable frame.
    durable: u64,
    /// The number of the last frame before this start.
    origin: u64,
    /// The length of the log once everything requested is written.
    log_len: usize,
    hard: HardState,
    snapshot: Option<SnapshotRef>,
    /// The syncs in progress, oldest first.
    in_progress: VecDeque<PendingSync>,
    /// The operations that must wait, in order.
    waiting: VecDeque<Step>,
    /// The content of the tail after its header.
    tail: Vec<u8>,
    /// The number and length of each frame in the tail.
    tail_frames: VecDeque<(u64, usize)>,
    /// How many of these frames, from the first on, a later frame records as durable, and their total length.
    tail_obsolete: (usize, usize),
    /// Whether the tail must be replaced before anything is appended to it.
    tail_is_stale: bool,
    /// A reused buffer for one frame.
    scratch: Vec<u8>,
    /// See [`Wal::set_metadata`].
    metadata: Vec<u8>,
    /// The injected bug.
    #[cfg(feature = "mutations")]
    mutation: Option<crate::Mutation>,
}

/// What a sync makes durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PendingSync {
    /// All frames up to this one.
    seq: u64,
    /// Whether it covers a replaced file. Then nothing else may be issued before it is done.
    replaces: bool,
}

/// An operation that waits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Step {
    /// Append a frame to the log and the tail.
    Append(EncodedFrame),
    /// Replace the snapshot.
    Snapshot(Vec<u8>),
    /// Replace the log by a file with one frame, which has this number.
    Rewrite { seq: u64, file: Vec<u8> },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct EncodedFrame {
    seq: u64,
    /// The frame that it records as durable.
    durable: u64,
    bytes: Vec<u8>,
}

impl Wal {
    /// Recovers the durable state from the files, which are empty before the first start.
    ///
    /// A new log keeps `salt`; later it is ignored. Clients must not be able to predict it, because a command
    /// could otherwise imitate a frame.
    ///
    /// # Errors
    ///
    /// If something that was durable is missing or damaged; see [`Corrupt`].
    pub fn recover(log: &[u8], tail: &[u8], snapshot: &[u8], salt: u32) -> Result<Recovered, Corrupt> {
        recover::recover(log, tail, snapshot, salt)
    }

    /// Starts the repairs that recovery found necessary. Call this once, before the first write.
    pub fn start(&mut self, sink: &mut impl Sink) {
        self.advance(sink);
    }

    /// Issues a write, or keeps it until it can be issued.
    ///
    /// `view` is the node's view right after the step that requested the write. If the log is compacted, the
    /// remaining entries are taken from it.
    ///
    /// # Panics
    ///
    /// If a write is missing or out of order.
    #[inline]
    pub fn persist(&mut self, id: PersistId, write: &Write, view: &NodeView<'_>, sink: &mut impl Sink) {
        self.persist_with_log(id, write, (view.base, view.log), sink);
    }

    /// Stores a few bytes of the host's own with every write from now on, such as a commit index.
    pub fn set_metadata(&mut self, bytes: &[u8]) {
        bytes.clone_into(&mut self.metadata);
    }

    /// Returns the bytes of [`Wal::set_metadata`]; after a recovery, those of the last recovered write.
    #[must_use]
    pub fn metadata(&self) -> &[u8] {
        &self.metadata
    }

    /// Does the same as [`Wal::persist`], with the base and the entries of the log instead of a node's view.
    ///
    /// # Panics
    ///
    /// If a write is missing or out of order.
    pub fn persist_with_log(
        &mut self,
        id: PersistId,
        write: &Write,
        log: ((LogIndex, Term), &[Entry]),
        sink: &mut impl Sink,
    ) {
        let (base, log) = log;
        self.seq += 1;
        assert!(self.origin + id.0 == self.seq, "write {id} is out of order");

        if let Some(hard) = write.hard {
            self.hard = hard;
        }
        let snapshot = write.snapshot.as_deref().map(|snapshot| self.replace_snapshot(snapshot));
        let durable = self.durable;

        if write.compact != LogIndex::ZERO {
            self.rewrite(durable, base, log);
            return self.advance(sink);
        }

        let mut bytes = core::mem::take(&mut self.scratch);
        bytes.clear();
        bytes.reserve(FRAME_CAPACITY);
        let body = Body::Change { hard: write.hard, snapshot, log: write.log.as_ref() };
        let position = self.log_len as u64;
        Frame { seq: self.seq, durable, position, body, metadata: &self.metadata }
            .encode(self.salt, &mut bytes);
        self.log_len += bytes.len();

        let frame = EncodedFrame { seq: self.seq, durable, bytes };
        if self.waiting.is_empty() && !self.is_blocked() {
            self.issue(&frame, sink);
        } else {
            self.waiting.push_back(Step::Append(frame.clone()));
            self.advance(sink);
        }
        if frame.bytes.capacity() <= BUFFER_MAX {
            self.scratch = frame.bytes;
        }
    }

    /// Handles the end of the oldest sync: issues what waited for it, and returns the writes that are durable
    /// now.
    pub fn synced(&mut self, sink: &mut impl Sink) -> Persisted {
        let before = self.durable;
        if let Some(PendingSync { seq, .. }) = self.in_progress.pop_front() {
            self.durable = seq;
        }
        if !self.waiting.is_empty() {
            self.advance(sink);
        }
        self.between(before, self.durable)
    }

    /// Returns the writes that become durable with the `nth` sync in progress, from zero.
    ///
    /// This is for a host that learns of syncs out of order and reports them to its node at once.
    /// [`Wal::synced`] returns the same writes again.
    #[must_use]
    pub fn under_way(&self, nth: usize) -> Persisted {
        let before =
            nth.checked_sub(1).map_or(Some(self.durable), |before| Some(self.in_progress.get(before)?.seq));
        let after = self.in_progress.get(nth).map(|sync| sync.seq);
        let (before, after) = before.zip(after).unwrap_or((self.durable, self.durable));
        self.between(before, after)
    }

    /// Returns the writes since the start whose frames are after `before`, up to `after`.
    fn between(&self, before: u64, after: u64) -> Persisted {
        let id = |seq: u64| PersistId(seq.max(self.origin) - self.origin);
        Persisted { next: id(before).next(), last: id(after) }
    }

    /// Replaces the files by the state of a node that ran elsewhere. Call this instead of [`Wal::start`].
    ///
    /// If that state has no snapshot, the disk must not have one either: recovery would use it.
    pub fn adopt(&mut self, durable: &Durable, sink: &mut impl Sink) {
        // The pending repairs are for the state that is replaced.
        self.waiting.clear();
        self.hard = durable.hard;
        if let Some(snapshot) = durable.snapshot.as_deref() {
            self.replace_snapshot(snapshot);
        }
        self.rewrite(self.seq - 1, durable.base, &durable.log);
        self.advance(sink);
    }

    /// Returns how many syncs have yet to be issued.
    ///
    /// The last write that was passed to [`Wal::persist`] is durable with the last of them, or with the last
    /// issued sync if there are none.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns whether no sync is in progress and no operation waits.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.in_progress.is_empty() && self.waiting.is_empty()
    }

    fn replace_snapshot(&mut self, snapshot: &Snapshot) -> SnapshotRef {
        #[cfg(feature = "mutations")]
        let snapshot = &*self.as_stored(snapshot);
        let (bytes, reference) = snapshot::encode(snapshot, self.hard);
        self.snapshot = Some(reference);
        self.waiting.push_back(Step::Snapshot(bytes));
        reference
    }

    /// Replaces the log by one frame with the complete state, when the operations before it allow that.
    fn rewrite(&mut self, durable: u64, base: (LogIndex, Term), log: &[Entry]) {
        let state = CompleteState { hard: self.hard, snapshot: self.snapshot, base, log };
        let mut file = Vec::with_capacity(FRAME_CAPACITY);
        file.extend(frame::header(File::Log, self.salt));
        let position = file.len() as u64;
        Frame { seq: self.seq, durable, position, body: Body::Complete(state), metadata: &self.metadata }
            .encode(self.salt, &mut file);
        self.log_len = file.len();
        self.waiting.push_back(Step::Rewrite { seq: self.seq, file });
    }

    fn is_blocked(&self) -> bool {
        self.in_progress.back().is_some_and(|sync| sync.replaces)
    }

    /// Issues the waiting operations, as far as their order allows.
    fn advance(&mut self, sink: &mut impl Sink) {
        while !self.is_blocked()
            && let Some(step) = self.waiting.front()
        {
            // Only appends may be issued while a sync is in progress.
            if !matches!(step, Step::Append(_)) && !self.in_progress.is_empty() {
                return;
            }

            match self.waiting.pop_front().expect("the front was just checked") {
                Step::Append(frame) => self.issue(&frame, sink),
                Step::Snapshot(bytes) => {
                    sink.replace(File::Snapshot, &bytes);
                    self.sync(self.durable, true, sink);
                }
                Step::Rewrite { seq, file } => {
                    sink.replace(File::Log, &file);
                    self.sync(seq, true, sink);
                }
            }
        }
    }

    /// Appends a frame to the log and the tail.
    fn issue(&mut self, frame: &EncodedFrame, sink: &mut impl Sink) {
        let length = self.tail.len() + frame.bytes.len();
        if length > self.tail.capacity().max(BUFFER_MAX) {
            self.tail.reserve_exact(frame.bytes.len() + length / 8);
        }
        self.tail.extend_from_slice(&frame.bytes);
        self.tail_frames.push_back((frame.seq, frame.bytes.len()));
        sink.append(File::Log, &frame.bytes);
        self.note_durable(frame.durable);
        // If most of the tail is not durable yet, the tail grows beyond its limit. Replacing it would free
        // little, and would block all other writes meanwhile.
        let replaces = self.tail_is_stale || (self.tail.len() > TAIL_MAX && self.is_tail_mostly_obsolete());
        if replaces {
            self.drop_obsolete();
            sink.replace(File::Tail, &[&frame::header(File::Tail, self.salt)[..], &self.tail].concat());
            self.tail_is_stale = false;
        } else {
            sink.append(File::Tail, &frame.bytes);
        }
        self.sync(frame.seq, replaces, sink);
    }

    /// Notes the frames that the newest frame records as durable. They need no second copy, because their
    /// loss would be detected.
    #[inline]
    fn note_durable(&mut self, durable: u64) {
        let (frames, bytes) = &mut self.tail_obsolete;
        while let Some((_, len)) = self.tail_frames.get(*frames).filter(|(seq, _)| *seq <= durable) {
            *frames += 1;
            *bytes += len;
        }
    }

    fn is_tail_mostly_obsolete(&self) -> bool {
        #[cfg(feature = "mutations")]
        if self.mutation == Some(crate::Mutation::TailNeverTrimmed) {
            return false;
        }
        2 * self.tail_obsolete.1 >= self.tail.len()
    }

    fn drop_obsolete(&mut self) {
        let (frames, bytes) = core::mem::take(&mut self.tail_obsolete);
        self.tail_frames.drain(..frames);
        self.tail.drain(..bytes);
        self.tail.shrink_to(BUFFER_MAX);
    }

    fn sync(&mut self, seq: u64, replaces: bool, sink: &mut impl Sink) {
        sink.sync();
        self.in_progress.push_back(PendingSync { seq, replaces });
    }
}
