//! Recovery of the durable state from the three files.
//!
//! The log is read up to its first damaged frame, and continued from the tail. If any frame records more
//! frames as durable than were found, the rest was not torn but lost. The same holds if a frame is in the
//! wrong place: a crash does not do that, and other damage may exist.

use core::fmt;
use std::collections::VecDeque;
use std::sync::Arc;

use super::frame::SnapshotRef;
use super::frame::{DecodedFrame, HEADER_BYTES, SEQ_MAX, claimed_position, header, read_header};
use super::{File, Wal, snapshot};
use crate::storage::{Durable, HardState, Write};
use crate::types::LogIndex;

/// Durable data is missing or damaged. A node that continued without it could break its promises.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corrupt {
    /// The damaged file.
    pub file: File,
    /// The position of the damage in the file, in bytes.
    pub offset: usize,
    /// What is wrong, without a full stop.
    pub what: &'static str,
}

impl fmt::Display for Corrupt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} is corrupt at byte {}: {}", self.file.name(), self.offset, self.what)
    }
}

impl core::error::Error for Corrupt {}

/// The result of a recovery.
#[derive(Clone, Debug)]
pub struct Recovered {
    /// The writer that continues the log. [`Wal::start`] makes the repairs.
    pub wal: Wal,
    /// The recovered state: that after some write which includes every durable one.
    pub durable: Durable,
    /// What had to be repaired.
    pub repair: Repair,
}

/// What recovery found damaged. All zero and false after a clean stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Repair {
    /// How many torn bytes are cut from the end of the log.
    pub cut_bytes: usize,
    /// How many frames were missing or damaged in the log, and read from the tail.
    pub repaired_frames: usize,
    /// Whether the log is rewritten before anything is appended.
    pub rewrites: bool,
}

/// The frames of a file.
struct Scan {
    /// The frames up to the first damaged one.
    frames: Vec<FrameNumbers>,
    /// The position of each of these frames, and of the end of the last one.
    offsets: Vec<usize>,
    /// The intact frames after the first damaged one, and their positions. Their content is not used.
    later: Vec<(usize, FrameNumbers)>,
}

#[derive(Clone, Copy)]
struct FrameNumbers {
    seq: u64,
    durable: u64,
    position: u64,
}

impl FrameNumbers {
    const fn of(&DecodedFrame { seq, durable, position, .. }: &DecodedFrame) -> Self {
        Self { seq, durable, position }
    }
}

impl Scan {
    /// Scans the log and decodes its frames up to the first damaged one. A frame in the wrong place counts as
    /// damaged.
    fn of_log(salt: u32, log: &[u8]) -> (Self, Vec<DecodedFrame>) {
        let mut decoded = Vec::with_capacity(32);
        let scan = Self::of(salt, log, |at| {
            let (frame, len) = DecodedFrame::decode(salt, &log[at..])?;
            let numbers = FrameNumbers::of(&frame);
            (frame.position == at as u64).then(|| decoded.push(frame))?;
            Some((numbers, len))
        });
        (scan, decoded)
    }

    /// Reads the tail. Most of its frames equal an intact frame of the log, and so need no decoding.
    fn of_tail(salt: u32, tail: &[u8], log: &[u8], log_scan: &Self) -> Self {
        let copy = |bytes: &[u8]| {
            let index = log_scan.offsets.binary_search(&claimed_position(bytes)?).ok()?;
            let original = &log[log_scan.offsets[index]..*log_scan.offsets.get(index + 1)?];
            bytes.starts_with(original).then(|| (log_scan.frames[index], original.len()))
        };
        let decode =
            |bytes| DecodedFrame::decode(salt, bytes).map(|(frame, len)| (FrameNumbers::of(&frame), len));
        Self::of(salt, tail, |at| copy(&tail[at..]).or_else(|| decode(&tail[at..])))
    }

    /// Reads the frames after the header. `read` returns the frame at a position and its length.
    fn of(salt: u32, bytes: &[u8], mut read: impl FnMut(usize) -> Option<(FrameNumbers, usize)>) -> Self {
        let mut frames = Vec::with_capacity(32);
        let mut offsets = Vec::with_capacity(32);
        let mut at = HEADER_BYTES.min(bytes.len());
        offsets.push(at);
        while let Some((frame, len)) = read(at) {
            at += len;
            frames.push(frame);
            offsets.push(at);
        }
        // The length of a damaged frame may be wrong too, so the next one may start anywhere.
        let later = (at..bytes.len())
            .filter_map(|at| {
                DecodedFrame::decode(salt, &bytes[at..]).map(|(frame, _)| (at, FrameNumbers::of(&frame)))
            })
            .collect();
        Self { frames, offsets, later }
    }

    fn end(&self) -> usize {
        *self.offsets.last().expect("the end is always there")
    }

    /// Returns the numbers of every intact frame, and its position.
    fn numbers(&self) -> impl Iterator<Item = (usize, FrameNumbers)> {
        self.offsets.iter().copied().zip(self.frames.iter().copied()).chain(self.later.iter().copied())
    }
}

/// Returns whether the files have something that no crash leaves: a frame in the wrong place, or a tail with
/// a damaged start, although the tail is replaced atomically. `first` is the number of the first frame of the
/// log.
fn is_misplaced(log: &Scan, first: u64, tail_bytes: &[u8], tail: &Scan) -> bool {
    // The frames of a tail are as far apart as the same frames of the log.
    let shift = |(at, frame): (usize, FrameNumbers)| (at as u64).wrapping_sub(frame.position);
    let mut shifts = tail.numbers().filter(|(_, frame)| frame.seq > first).map(shift);
    let expected = shifts.next();
    log.later.iter().any(|(at, frame)| *at as u64 != frame.position)
        || (tail.frames.is_empty() && !tail_bytes.is_empty())
        || shifts.any(|shift| Some(shift) != expected)
}

/// Returns the tail with one damaged byte of its header or first frame repaired; none if that is not the
/// problem.
///
/// A tail with a damaged start is not trusted at all ([`is_misplaced`]), and then a torn end of the log could
/// not be cut. Both parts can be repaired without guessing. The header follows from that of the log: with
/// another salt, its checksum would differ too. The first frame is one of the log's, if the two differ in a
/// single byte. It cannot be a different frame with a damaged byte: any two frames of one log differ in their
/// numbers, their positions and therefore their checksums, which makes at least three bytes. So nothing is
/// used here without a valid checksum. A frame that is damaged in the log too, and may have been durable, is
/// not found.
fn repair_tail_start(salt: u32, tail: &[u8], log: &[u8], log_scan: &Scan) -> Option<Vec<u8>> {
    let differing =
        |one: &[u8], other: &[u8]| one.iter().zip(other).filter(|(one, other)| one != other).take(2).count();
    let (found, frames) = tail.split_at_checked(HEADER_BYTES)?;
    let header = header(File::Tail, salt);
    match differing(found, &header) {
        0 => {}
        1 => return Some([&header, frames].concat()),
        _ => return None,
    }
    if frames.is_empty() || DecodedFrame::decode(salt, frames).is_some() {
        return None;
    }
    let in_log = log_scan.offsets.windows(2).map(|pair| &log[pair[0]..pair[1]]);
    let mut copies = in_log.filter(|copy| copy.len() <= frames.len() && differing(copy, frames) == 1);
    let copy = copies.next()?;
    Some([&header, copy, &frames[copy.len()..]].concat())
}

pub(super) fn recover(log: &[u8], tail: &[u8], snapshot: &[u8], new_salt: u32) -> Result<Recovered, Corrupt> {
    if log.is_empty() {
        return first_start(tail, snapshot, new_salt);
    }
    let salt = read_header(File::Log, log).map_err(|what| Corrupt { file: File::Log, offset: 0, what })?;
    let (log_scan, log_frames) = Scan::of_log(salt, log);
    let repaired_tail = repair_tail_start(salt, tail, log, &log_scan);
    let is_tail_start_intact = repaired_tail.is_none();
    let tail = repaired_tail.as_deref().unwrap_or(tail);
    let has_tail = read_header(File::Tail, tail) == Ok(salt);
    let tail_scan = Scan::of_tail(salt, if has_tail { tail } else { &[] }, log, &log_scan);

    let mut state = State::begin(&log_frames)?;
    let used_of_log = state.replay(log_frames.iter(), |at| (File::Log, log_scan.offsets[at]))?;
    let mut copies: Vec<(u64, usize)> =
        tail_scan.frames.iter().zip(&tail_scan.offsets).map(|(frame, at)| (frame.seq, *at)).collect();
    copies.sort_unstable();
    // Of several copies, the last one counts.
    let copy_of = |seq: u64| {
        let (found, at) = copies[..copies.partition_point(|(other, _)| *other <= seq)].last()?;
        (*found == seq).then_some(*at)
    };
    let last_from_log = state.seq;
    while let Some(at) = copy_of(state.seq + 1) {
        let (frame, _) = DecodedFrame::decode(salt, &tail[at..]).expect("the scan found it intact");
        state.replay(core::iter::once(&frame), |_| (File::Tail, at))?;
    }

    let all = || log_scan.numbers().chain(tail_scan.numbers()).map(|(_, frame)| frame);
    let durable = all().map(|frame| frame.durable).max().unwrap_or(0);
    let last = all().map(|frame| frame.seq).max().unwrap_or(0);
    let corrupt = |what| Corrupt { file: File::Log, offset: log_scan.offsets[used_of_log], what };
    if durable > state.seq {
        return Err(corrupt("a durable frame is damaged or missing"));
    }
    let is_misplaced = is_misplaced(&log_scan, state.first, tail, &tail_scan);
    if is_misplaced && (last > state.seq || log.len() as u64 > state.end) {
        return Err(corrupt("a frame is damaged or missing, and other frames are in the wrong place"));
    }
    if last > SEQ_MAX / 2 {
        return Err(corrupt("a frame number is too high"));
    }

    let snapshot_in_frames = state.snapshot;
    let snapshot = state.take_snapshot(snapshot)?;
    let is_clean = snapshot == snapshot_in_frames
        && is_tail_start_intact
        && !is_misplaced
        && log_scan.end() == log.len()
        && used_of_log == log_scan.frames.len()
        && (has_tail || tail.is_empty())
        && tail_scan.end() == tail.len()
        && (durable.max(state.first) + 1..=state.seq).all(|seq| copy_of(seq).is_some())
        && last == state.seq
        && last_from_log == state.seq;
    let repair = Repair {
        cut_bytes: log.len() - log_scan.offsets[used_of_log],
        repaired_frames: usize::try_from(state.seq - last_from_log).unwrap_or(usize::MAX),
        rewrites: !is_clean,
    };
    // Never reuse a number, not even that of a frame that is cut.
    let seq = if is_clean { state.seq } else { last + 1 };
    let mut wal = Wal::at(seq, salt, state.durable.hard, snapshot);
    wal.set_metadata(state.metadata.as_deref().unwrap_or_default());
    if is_clean {
        wal.log_len = log.len();
        let lengths = tail_scan.offsets.windows(2).map(|pair| pair[1] - pair[0]);
        wal.tail.extend_from_slice(tail.get(HEADER_BYTES..).unwrap_or_default());
        wal.tail_frames.extend(tail_scan.frames.iter().map(|frame| frame.seq).zip(lengths));
        wal.tail_is_stale = tail.is_empty();
    } else {
        // Rewrite the log before anything else. The tail stays stale, because its frames have old numbers.
        wal.rewrite(seq - 1, state.durable.base, &state.durable.log);
    }
    Ok(Recovered { wal, durable: state.durable, repair })
}

/// Starts a new log. Nothing was ever durable, because the log is the first file to be written, on its own.
fn first_start(tail: &[u8], snapshot: &[u8], salt: u32) -> Result<Recovered, Corrupt> {
    if let Some(file) =
        [(File::Tail, tail), (File::Snapshot, snapshot)].iter().find(|(_, file)| !file.is_empty())
    {
        let what = "the log is empty, but this file is not";
        return Err(Corrupt { file: file.0, offset: 0, what });
    }
    let durable = Durable::default();
    let mut wal = Wal::at(1, salt, durable.hard, None);
    wal.rewrite(0, durable.base, &durable.log);
    Ok(Recovered { wal, durable, repair: Repair { rewrites: true, ..Repair::default() } })
}

impl Wal {
    /// Returns a writer that continues after frame `seq`.
    fn at(seq: u64, salt: u32, hard: HardState, snapshot: Option<SnapshotRef>) -> Self {
        Self {
            seq,
            salt,
            durable: seq,
            origin: seq,
            log_len: 0,
            hard,
            snapshot,
            in_progress: VecDeque::new(),
            waiting: VecDeque::new(),
            tail: Vec::with_capacity(2048),
            tail_frames: VecDeque::with_capacity(32),
            tail_obsolete: (0, 0),
            tail_is_stale: true,
            scratch: Vec::new(),
            metadata: Vec::new(),
            #[cfg(feature = "mutations")]
            mutation: None,
        }
    }
}

/// The state after replaying some frames.
struct State {
    durable: Durable,
    snapshot: Option<SnapshotRef>,
    metadata: Option<Arc<[u8]>>,
    /// The number of the last replayed frame.
    seq: u64,
    /// Where that frame ends in the log.
    end: u64,
    /// The number of the first frame, which has the complete state.
    first: u64,
}

impl State {
    /// Starts before the first frame of the log. That frame is never torn, because it is written together
    /// with its file.
    fn begin(log: &[DecodedFrame]) -> Result<Self, Corrupt> {
        let corrupt = |what| Corrupt { file: File::Log, offset: HEADER_BYTES, what };
        let first = log.first().ok_or_else(|| corrupt("the first frame is damaged"))?;
        let base = first.base.ok_or_else(|| corrupt("the first frame lacks the complete state"))?;
        let durable = Durable { base, ..Durable::default() };
        Ok(Self {
            durable,
            snapshot: None,
            metadata: None,
            seq: first.seq - 1,
            end: first.position,
            first: first.seq,
        })
    }

    /// Replays frames while their numbers have no gap. Returns how many.
    fn replay<'a>(
        &mut self,
        frames: impl Iterator<Item = &'a DecodedFrame>,
        locate: impl Fn(usize) -> (File, usize),
    ) -> Result<usize, Corrupt> {
        let mut done = 0;
        for (at, frame) in frames.enumerate() {
            if frame.seq != self.seq + 1 {
                break;
            }
            let (file, offset) = locate(at);
            self.apply(frame).map_err(|what| Corrupt { file, offset, what })?;
            done += 1;
        }
        Ok(done)
    }

    fn apply(&mut self, frame: &DecodedFrame) -> Result<(), &'static str> {
        if frame.base.is_some() && frame.seq != self.first {
            return Err("a complete state follows other frames");
        }

        if let Some(hard) = frame.hard {
            self.durable.hard = hard;
        }
        if let Some(snapshot) = frame.snapshot {
            // A complete state already reflects its snapshot. In any other frame, the snapshot comes before
            // the log change.
            if frame.base.is_none() {
                self.durable.follow_snapshot(snapshot.index, snapshot.term);
            }
            self.snapshot = Some(snapshot);
        }
        if let Some(log) = &frame.log {
            let base = self.durable.base.0;
            if log.first <= base || log.first > self.durable.last_index().next() {
                return Err("a log change leaves a gap");
            }
            self.durable.apply(Write { log: Some(log.clone()), ..Write::default() });
        }

        self.metadata.clone_from(&frame.metadata);
        self.seq = frame.seq;
        self.end = frame.end;
        Ok(())
    }

    /// Reads the snapshot file: the snapshot that the last frames refer to, or a newer one whose frame was
    /// lost in a crash. Returns the reference to it.
    fn take_snapshot(&mut self, bytes: &[u8]) -> Result<Option<SnapshotRef>, Corrupt> {
        let corrupt = |offset, what| Corrupt { file: File::Snapshot, offset, what };
        if bytes.is_empty() {
            return if self.snapshot.is_none() && self.durable.base.0 == LogIndex::ZERO {
                Ok(None)
            } else {
                Err(corrupt(0, "the snapshot is missing, but the log needs it"))
            };
        }

        let (found, hard, reference) =
            snapshot::decode(bytes).map_err(|(offset, what)| corrupt(offset, what))?;
        match self.snapshot {
            Some(expected) if expected == reference => {}
            Some(expected) if reference.index <= expected.index => {
                return Err(corrupt(HEADER_BYTES, "the snapshot is not the one that the log refers to"));
            }
            Some(_) | None => {
                // Complete the write that the snapshot belongs to.
                self.durable.follow_snapshot(found.index, found.term);
                self.durable.hard = hard;
            }
        }
        if found.index < self.durable.base.0 {
            return Err(corrupt(HEADER_BYTES, "the snapshot ends before the log begins"));
        }

        self.durable.snapshot = Some(Arc::new(found));
        Ok(Some(reference))
    }
}
