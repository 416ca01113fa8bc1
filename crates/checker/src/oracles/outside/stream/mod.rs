//! **Stream consistency**: all clients see one sequence, which only grows.
//!
//! An entry is *known* once a write has returned its position, or a read or a watch has shown it. A write
//! with an unknown outcome may appear at any position, or never. The writes of a transaction share one
//! position, where the first of them stands for all.
//!
//! Not asserted: that positions are consecutive, unless a watch says so; that an incomplete read is up to
//! date, or a watch that does not claim it; anything but the order of changes to the keys of leases, or to
//! keys that no call writes. The model of the store compares the states of keys with their revisions.
//!
//! Cost: O(log n) for each entry that a client sees, plus the skips of watches beyond a new entry.

mod lags;
mod watch;

pub(super) use lags::LastCrashes;
pub(super) use watch::{Delivery, Watch};

use crate::oracles::Check;
use lags::Lags;
use seaworthy_record::record::wording::change;
use seaworthy_record::record::{Bytes, Stream, StreamEntry};
use seaworthy_record::violation::{Anomaly, Facts, RefusedWrite, Sighting};
use sim_core::Stamp;
use sim_core::small_map::SmallMap;
use std::collections::{BTreeMap, BTreeSet};
use watch::Replays;

/// What an entry holds. The first field is its key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Content {
    Value(Bytes, Bytes),
    /// The result of an append to a key, which its caller does not know.
    AnyValue(Bytes),
    Deletion(Bytes),
}

impl Content {
    fn of(entry: &StreamEntry) -> Self {
        Self::new(&entry.key, entry.value.as_ref())
    }

    fn new(key: &Bytes, value: Option<&Bytes>) -> Self {
        match value {
            Some(value) => Self::Value(key.clone(), value.clone()),
            None => Self::Deletion(key.clone()),
        }
    }

    const fn key(&self) -> &Bytes {
        let (Self::Value(key, _) | Self::AnyValue(key) | Self::Deletion(key)) = self;
        key
    }

    fn fits(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::AnyValue(_), Self::Value(..)) | (Self::Value(..), Self::AnyValue(_)) => {
                self.key() == other.key()
            }
            _ => self == other,
        }
    }

    pub(super) fn text(&self) -> String {
        match self {
            Self::Value(key, value) => change(key, Some(value), false),
            Self::AnyValue(key) => format!("an append to {}", key.quoted()),
            Self::Deletion(key) => change(key, None, false),
        }
    }
}

#[derive(Clone, Debug, Hash)]
struct KnownEntry {
    content: Content,
    sighting: Sighting,
    /// The record that first showed its position.
    since: u64,
}

/// What clients know about one stream.
#[derive(Clone, Debug, Hash)]
pub(super) struct StreamState {
    stream: Stream,
    /// The keys that calls have begun to write.
    keys: BTreeSet<Bytes>,
    /// The number of calls that may have written each content.
    written: BTreeMap<Content, usize>,
    /// Where each content was seen, once for each position.
    copies: BTreeMap<Content, Vec<Sighting>>,
    known: BTreeMap<u64, KnownEntry>,
    highest: Option<Sighting>,
    /// All writes of a transaction, by each of them.
    transactions: BTreeMap<Content, Vec<Content>>,
    /// Consecutive reports of a watch with positions between them, by the end of those and the first report.
    skips: SmallMap<(u64, u64), [Sighting; 2]>,
    /// The last write of each content that has had no effect, according to its client.
    refused: BTreeMap<Content, RefusedWrite>,
    pub(super) lags: Lags,
    pub(super) replays: Replays,
    /// Whether a rule was broken, other than by a lag.
    pub(super) is_broken: bool,
    /// Whether a complete read may still reach a deposed leader.
    pub(super) is_unsettled: bool,
}

impl StreamState {
    pub(super) fn new(stream: Stream) -> Self {
        Self {
            stream,
            keys: BTreeSet::new(),
            written: BTreeMap::new(),
            copies: BTreeMap::new(),
            known: BTreeMap::new(),
            highest: None,
            transactions: BTreeMap::new(),
            skips: SmallMap::new(),
            refused: BTreeMap::new(),
            lags: Lags::default(),
            replays: Replays::default(),
            is_broken: false,
            is_unsettled: false,
        }
    }

    /// Returns the highest position that a call has returned.
    pub(super) const fn highest(&self) -> Option<&Sighting> {
        self.highest.as_ref()
    }

    /// Notes that a call begins to write this.
    pub(super) fn allow(&mut self, content: &Content) {
        self.keys.insert(content.key().clone());
        *self.written.entry(content.clone()).or_default() += 1;
    }

    /// Notes that a transaction begins to write these keys. Returns the write that stands for all.
    pub(super) fn allow_transaction(&mut self, writes: &[(Bytes, Bytes)]) -> Option<Content> {
        let writes = Vec::from_iter(writes.iter().map(|(key, value)| Content::new(key, Some(value))));
        for write in &writes {
            self.keys.insert(write.key().clone());
            self.transactions.insert(write.clone(), writes.clone());
        }
        writes.into_iter().next()
    }

    /// Returns this write, or all of its transaction.
    fn writes_with<'a>(&'a self, content: &'a Content) -> &'a [Content] {
        self.transactions.get(content).map_or_else(|| core::slice::from_ref(content), Vec::as_slice)
    }

    /// Returns the write that stands for this one.
    fn first_write<'a>(&'a self, content: &'a Content) -> &'a Content {
        &self.writes_with(content)[0]
    }

    /// Notes that a call has had no effect, and checks that no client has seen one.
    pub(super) fn withdraw(&mut self, content: &Content, refused: RefusedWrite) -> Check {
        self.refused.insert(content.clone(), refused);
        self.written.insert(content.clone(), self.writers(content).saturating_sub(1));
        if self.is_written(content) {
            return Ok(());
        }
        match self.copies.get(content) {
            Some(all) => Err(self.invented(&all[0], content)),
            None => Ok(()),
        }
    }

    /// Checks the value of a read that may be stale.
    pub(super) fn stale_read(&self, read: Sighting, content: &Content) -> Check {
        if self.is_written(content) {
            return Ok(());
        }
        let read = Sighting { content: Some(content.text()), ..read };
        Err(Facts::ValueInvented { read, refused: self.refusal(content) }.into())
    }

    fn refusal(&self, content: &Content) -> Option<RefusedWrite> {
        self.refused.get(self.first_write(content)).cloned()
    }

    fn invented(&self, entry: &Sighting, content: &Content) -> Box<Facts> {
        let refused = self.refusal(content);
        Box::new(Facts::EntryInvented { stream: self.stream, entry: entry.clone(), refused })
    }

    fn writers(&self, content: &Content) -> usize {
        self.written.get(content).copied().unwrap_or(0)
    }

    fn is_written(&self, content: &Content) -> bool {
        let any_value = Content::AnyValue(content.key().clone());
        self.writers(self.first_write(content)) > 0
            || (self.writers(&any_value) > 0 && content.fits(&any_value))
    }

    pub(super) fn forget_positions(&mut self) {
        *self = Self {
            keys: core::mem::take(&mut self.keys),
            written: core::mem::take(&mut self.written),
            transactions: core::mem::take(&mut self.transactions),
            lags: core::mem::take(&mut self.lags),
            ..Self::new(self.stream)
        };
    }

    /// Checks the position that a call returns. `floor` was the highest one when the call began.
    pub(super) fn returned(
        &mut self,
        stamp: Stamp,
        sighting: Sighting,
        written: Option<Content>,
        floor: Option<Sighting>,
    ) -> Check {
        let second = Sighting { content: written.as_ref().map(Content::text), ..sighting };
        let is_write = written.is_some();
        if let Some(content) = written {
            self.learn(stamp, &second, content)?;
        }

        let is_ahead = |first: &Sighting| {
            first.position > second.position || (is_write && first.position == second.position)
        };
        let stream = self.stream;
        match floor.filter(is_ahead) {
            Some(first) if is_write => {
                return Err(Facts::PositionWentBack { stream, first, second, anomaly: None }.into());
            }
            Some(first) => self.lags.add(stamp, first, second.clone()),
            // A log can lose an entry, and still go on at its end.
            None if stream == Stream::Keys => self.lags.confirm(second.record, 0..=second.position),
            None => {}
        }

        if self.highest.as_ref().is_none_or(|highest| highest.position < second.position) {
            self.highest = Some(second);
        }
        Ok(())
    }

    /// Checks the answer to a read of the log from the position of `read` on. It must reach the position
    /// `due`.
    pub(super) fn read(
        &mut self,
        stamp: Stamp,
        read: Sighting,
        entries: &[StreamEntry],
        due: Option<u64>,
    ) -> Check {
        let mut last: Option<Sighting> = None;
        for entry in entries {
            let content = Content::of(entry);
            let second = Sighting { position: entry.position, content: Some(content.text()), ..read };
            if let Some(first) = last.filter(|first| first.position >= second.position) {
                return Err(Facts::LogOutOfOrder { first, second }.into());
            }
            self.shown(stamp, &second, content)?;
            self.lags.confirm(read.record, entry.position..=entry.position);
            last = Some(second);
        }

        // A client reads one position after another, so it may pass one that is filled meanwhile.
        let is_lost = |known: &&KnownEntry| {
            let found = entries.binary_search_by_key(&known.sighting.position, |entry| entry.position);
            let is_due = Some(known.sighting.position) <= due;
            known.since < read.record && found.is_err_and(|next| is_due || next < entries.len())
        };
        let mut lost = self.known.range(read.position..).map(|(_, known)| known).filter(is_lost);
        let Some(entry) = lost.next().map(|known| known.sighting.clone()) else { return Ok(()) };
        let count = 1 + lost.count() as u64;
        // A deposed leader lacks the end of the log.
        let is_at_end = entries.last().is_none_or(|last| last.position < entry.position);
        if due == Some(read.position) || (is_at_end && self.is_unsettled) {
            self.lags.add(stamp, entry, read);
            return Ok(());
        }
        Err(Facts::EntryLost { entry, read, count, anomaly: Some(Anomaly::LostWrite) }.into())
    }

    /// Checks an entry that a read or a watch shows.
    fn shown(&mut self, stamp: Stamp, sighting: &Sighting, content: Content) -> Check {
        if self.stream == Stream::Keys && !self.keys.contains(content.key()) {
            return Ok(());
        }
        if !self.is_written(&content) {
            return Err(self.invented(sighting, &content));
        }
        self.learn(stamp, sighting, self.first_write(&content).clone())
    }

    fn learn(&mut self, stamp: Stamp, sighting: &Sighting, content: Content) -> Check {
        let stream = self.stream;
        let position = sighting.position;
        if let Some(known) = self.known.get_mut(&position) {
            if !known.content.fits(&content) {
                let first = known.sighting.clone();
                return Err(Facts::PositionReused { stream, first, second: sighting.clone() }.into());
            }
            if matches!(known.content, Content::AnyValue(_)) {
                *known = KnownEntry { content, sighting: sighting.clone(), since: known.since };
            }
            return Ok(());
        }

        let writers = self.writers(&content);
        // An append to a key can result in any value, also more than once.
        let is_countable = self.writers(&Content::AnyValue(content.key().clone())) == 0;
        let copies = self.copies.entry(content.clone()).or_default();
        copies.push(sighting.clone());
        if is_countable && copies.len() > writers {
            let first = copies[0].clone();
            let second = sighting.clone();
            return Err(Box::new(match stream {
                Stream::Log => Facts::EntryRepeated { first, second },
                Stream::Keys => Facts::WriteRepeated { first, second },
            }));
        }

        self.known.insert(position, KnownEntry { content, sighting: sighting.clone(), since: stamp.number });
        let skip = self.skips.range((position, u64::MAX)..).find(|((_, start), _)| *start < position);
        let Some([first, second]) = skip.map(|(_, pair)| pair.clone()) else { return Ok(()) };
        Err(Facts::WatchGap { stream, first, second, skipped: Some(Box::new(sighting.clone())) }.into())
    }
}
