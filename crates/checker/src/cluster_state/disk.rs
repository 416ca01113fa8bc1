//! The disk of a node: what is durable, and the writes that are pending.
//!
//! Owns the order in which writes take effect. Must not know why a node writes.

use super::{DiskState, LogCell, LogState};
use seaworthy_record::record::{Hash64, SnapshotFacts};
use sim_core::{ProcessId, WriteId};
use std::collections::VecDeque;
use std::sync::Arc;

/// How the state that a node found on its disk compares with what was durable there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Finding {
    /// The durable state, plus a prefix of the pending writes in the order in which they were issued.
    #[default]
    Expected,
    /// An older state: no later term or snapshot than the disk ever held, and no other vote in a known term.
    Older,
    /// A state that the disk never held.
    Impossible,
}

/// The state that a node reports when it starts.
#[derive(Clone, Copy, Debug)]
pub(super) struct FoundState<'a> {
    pub(super) term: u64,
    pub(super) vote: Option<ProcessId>,
    /// The base of its log, or 0 if the node does not report it.
    pub(super) base: u64,
    pub(super) last_index: u64,
    pub(super) last_hash: Hash64,
    pub(super) snapshot: Option<&'a SnapshotFacts>,
}

impl FoundState<'_> {
    fn is(&self, durable: &DiskState) -> bool {
        self.distance(durable) == 0
    }

    /// Counts the parts that differ: the term with its vote, the log, and the snapshot.
    fn distance(&self, disk: &DiskState) -> u8 {
        u8::from((self.term, self.vote) != (disk.term, disk.vote))
            + u8::from((self.last_index, self.last_hash) != (disk.log.last_index(), disk.log.last_prefix()))
            + u8::from(self.snapshot != disk.snapshot.as_deref())
    }

    /// Compares a state that equals none of `disks` with them. Its log may be any log, because removed
    /// entries are not remembered.
    fn compare<'a>(&self, disks: impl Iterator<Item = &'a DiskState> + Clone) -> Finding {
        let index = |snapshot: Option<&SnapshotFacts>| snapshot.map_or(0, |facts| facts.index);
        let votes: Vec<_> =
            disks.clone().filter(|disk| disk.term == self.term).map(|disk| disk.vote).collect();
        let is_earlier = disks.clone().any(|disk| self.term <= disk.term)
            && disks.clone().any(|disk| index(self.snapshot) <= index(disk.snapshot.as_deref()));
        match is_earlier && (votes.is_empty() || self.vote.is_none() || votes.contains(&self.vote)) {
            true => Finding::Older,
            false => Finding::Impossible,
        }
    }
}

/// The pending writes, oldest first. Their entries are in one shared buffer, so a write needs no allocation.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct PendingWrites {
    writes: VecDeque<PendingWrite>,
    cells: VecDeque<LogCell>,
    /// Whether a write has failed since the node started.
    failed: bool,
    /// The write that repairs what the node found, and how many of the oldest writes become durable with it.
    repair: Option<(WriteId, usize)>,
}

/// The disk of a node that has started.
pub(super) struct Survival {
    /// The state that the node found, or the durable state if nothing explains what it found.
    pub(super) disk: DiskState,
    pub(super) finding: Finding,
    /// If nothing explains it: the earliest of the legal states that differ least.
    pub(super) nearest_disk: Option<Box<DiskState>>,
}

#[derive(Clone, Debug, Hash)]
struct PendingWrite {
    write: WriteId,
    /// Whether the write is durable, and is kept only because older writes are not.
    done: bool,
    hard: Option<(u64, Option<ProcessId>)>,
    /// The first index that the write replaces, if it changes the log.
    first: Option<u64>,
    /// The hash of the log below that index, as it was in memory.
    before: Option<Hash64>,
    /// The number of entries in the shared buffer that belong to this write.
    count: usize,
    /// Contents that few writes have.
    rest: Option<Box<RareContents>>,
}

#[derive(Clone, Debug, Default, Hash)]
struct RareContents {
    /// A snapshot, and whether it replaces the log.
    snapshot: Option<(Arc<SnapshotFacts>, bool)>,
    /// The last log index that the write drops.
    base: Option<u64>,
}

impl PendingWrites {
    #[inline]
    pub(super) fn issue(
        &mut self,
        write: WriteId,
        hard: Option<(u64, Option<ProcessId>)>,
        log: Option<(u64, u64)>,
        memory: &LogState,
    ) {
        let mut pending =
            PendingWrite { write, done: false, hard, first: None, before: None, count: 0, rest: None };
        if let Some((first, count)) = log {
            let first = first.max(1);
            let before = self.cells.len();
            match memory.late_run(first, count) {
                Some([cell]) => self.cells.push_back(*cell),
                Some(run) => self.cells.extend(run),
                None => self.cells.extend(memory.run(first, count)),
            }
            pending.first = Some(first);
            pending.before = memory.prefix_at(first - 1);
            pending.count = self.cells.len() - before;
        }

        self.writes.push_back(pending);
    }

    /// Adds a snapshot to a write. If it was `installed`, it replaces the log.
    pub(super) fn add_snapshot(&mut self, write: WriteId, facts: Arc<SnapshotFacts>, installed: bool) {
        if let Some(rest) = self.rest(write) {
            rest.snapshot = Some((facts, installed));
        }
    }

    /// Makes a write drop the log up to `base`.
    pub(super) fn add_compaction(&mut self, write: WriteId, base: u64) {
        if let Some(rest) = self.rest(write) {
            rest.base = Some(base);
        }
    }

    fn rest(&mut self, write: WriteId) -> Option<&mut RareContents> {
        let pending = self.writes.iter_mut().rfind(|pending| pending.write == write && !pending.done)?;
        Some(pending.rest.get_or_insert_default())
    }

    pub(super) fn count(&self) -> usize {
        self.writes.len()
    }

    /// A write failed. Later writes do not count until the next recovery, even if they reach the disk: they
    /// follow a gap, so no node may rely on them.
    pub(super) fn fail(&mut self) {
        self.failed = true;
    }

    #[inline]
    pub(super) fn complete(&mut self, write: WriteId, durable: &mut DiskState) -> bool {
        if self.failed {
            return false;
        }
        if let Some((_, found)) = self.repair.take_if(|(repair, _)| *repair == write) {
            self.finish_repair(found, durable);
            return true;
        }

        // Disks mostly finish writes in order, so this is usually the first.
        let mut start = 0;
        let position = self.writes.iter().position(|pending| {
            let here = pending.write == write && !pending.done;
            start += if here { 0 } else { pending.count };
            here
        });
        let Some(position) = position else { return false };

        self.writes[position].done = true;
        self.store(position, start, durable);

        if self.writes.len() == 1 {
            // Usually there is no other write.
            self.writes.pop_front();
            self.cells.clear();
        } else {
            self.drop_done();
        }
        true
    }

    fn drop_done(&mut self) {
        while let Some(front) = self.writes.front().filter(|front| front.done) {
            self.cells.drain(..front.count);
            self.writes.pop_front();
        }
    }

    /// The node has repaired what it found at its start: the oldest `found` writes are durable now.
    #[cold]
    fn finish_repair(&mut self, found: usize, durable: &mut DiskState) {
        let mut start = 0;
        for position in 0..found {
            if !core::mem::replace(&mut self.writes[position].done, true) {
                self.store(position, start, durable);
            }
            start += self.writes[position].count;
        }
        self.drop_done();
    }

    /// Applies the write at `position`, whose entries begin at `start`.
    #[inline]
    fn store(&self, position: usize, start: usize, durable: &mut DiskState) {
        let pending = &self.writes[position];
        if let Some((term, vote)) = pending.hard {
            durable.term = term;
            durable.vote = vote;
        }
        if let Some((facts, installed)) = pending.rest.as_ref().and_then(|rest| rest.snapshot.as_ref()) {
            if *installed {
                durable.log.install(facts);
            }
            durable.snapshot = Some(facts.clone());
        }

        // Entries after a gap add nothing, because no recovery could read them. Entries below the base are
        // covered by the snapshot.
        let has_no_gap = |first: &u64| *first <= durable.log.last_index().saturating_add(1);
        if let Some(first) = pending.first.filter(has_no_gap) {
            let covered = durable.log.base().checked_sub(first).map_or(0, |below| below + 1);
            let skip = usize::try_from(covered).unwrap_or(usize::MAX).min(pending.count);
            if first <= durable.log.last_index() {
                durable.log.truncate_from(first);
            }
            let before = if covered == 0 { pending.before } else { None };
            durable.log.extend(before, self.cells.range(start + skip..start + pending.count).copied());
        }

        if let Some(base) = pending.rest.as_ref().and_then(|rest| rest.base) {
            durable.log.compact(base);
        }
    }

    /// The node has started with the state that it `found`. The shortest prefix of the pending writes that
    /// explains this state has survived. If the node must repair the state first, these writes stay pending
    /// until the repair is durable, because another crash or a corrupt byte may still take them away. All
    /// other writes are lost.
    ///
    /// A base that no prefix explains is ignored: the node has the same entries after it.
    pub(super) fn survive(
        &mut self,
        durable: &DiskState,
        found: &FoundState<'_>,
        repair: Option<WriteId>,
    ) -> Survival {
        let mut disk = durable.clone();
        let mut others = Vec::new();
        let mut kept = 0;
        let mut cells = 0;
        let is_exact = |disk: &DiskState| found.is(disk) && disk.log.base() >= found.base;

        // The shortest prefix that explains everything but the base.
        let mut nearest = None;
        while !is_exact(&disk) {
            if nearest.is_none() && found.is(&disk) {
                nearest = Some((disk.clone(), kept, cells));
            }
            let Some(pending) = self.writes.get(kept) else { break };
            if !pending.done {
                others.push(disk.clone());
                self.store(kept, cells, &mut disk);
            }
            cells += pending.count;
            kept += 1;
        }

        let mut finding = Finding::Expected;
        let mut nearest_disk = None;
        if !is_exact(&disk) {
            if nearest.is_none() {
                let legal = others.iter().chain([&disk]);
                finding = found.compare(legal.clone());
                nearest_disk = legal.min_by_key(|disk| found.distance(disk)).cloned().map(Box::new);
            }
            (disk, kept, cells) = nearest.unwrap_or_else(|| (durable.clone(), 0, 0));
        }

        self.repair = if finding == Finding::Expected { repair.map(|write| (write, kept)) } else { None };
        let (kept, cells) = if self.repair.is_some() { (kept, cells) } else { (0, 0) };
        self.writes.truncate(kept);
        self.cells.truncate(cells);
        self.failed = false;
        Survival { disk, finding, nearest_disk }
    }

    /// Returns the disk after the oldest `count` writes.
    #[inline]
    #[cfg(test)]
    pub(super) fn stored(&self, count: usize, durable: &DiskState) -> DiskState {
        let mut disk = durable.clone();
        let mut start = 0;
        for (position, pending) in self.writes.iter().enumerate().take(count) {
            if !pending.done {
                self.store(position, start, &mut disk);
            }
            start += pending.count;
        }
        disk
    }
}
