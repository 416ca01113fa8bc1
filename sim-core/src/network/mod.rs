//! The network: properties of links, and pins that fix what happens to certain messages.
//!
//! # The model
//!
//! Each ordered pair of processes has a link of its own, so a fault can affect one direction only. When a
//! process sends a message, its link decides in this order:
//!
//! 1. A closed link drops it. A link is closed if it is cut, if one of its ends is isolated, or if a
//!    partition separates its ends.
//! 2. A held link keeps it until a fault releases, delivers or drops it.
//! 3. A [`MessagePin`] that matches gives it a fixed latency, or drops it.
//! 4. Otherwise the link's [`LinkQuality`] applies. The message gets a random latency, and may be lost,
//!    duplicated, delayed further or corrupted. With a limited bandwidth, it first waits for earlier
//!    messages.
//!
//! Messages overtake each other, unless their link is `fifo`. A process never sees a corrupted message: it is
//! dropped on arrival, as by a checksum. A message for a process that is down is dropped too, and one for a
//! paused process waits. Each drop is recorded with its [`DropReason`].

mod connectivity;
mod pins;
mod send_queues;

use crate::ordinals::Ordinals;
use crate::small_map::SmallMap;
use crate::{LinkQuality, MessageId, ProcessId, Ratio, Span, VirtualTime};
use pins::Pins;
use send_queues::SendQueues;
use std::collections::{BTreeMap, VecDeque};

/// A link in one direction.
#[derive(Clone, Debug)]
pub(crate) struct Link {
    /// Where its message numbers begin in `Network::ordinals`.
    first_ordinal: u32,
    pub(crate) quality: LinkQuality,
    /// Whether it is `fifo` and does not duplicate, whatever its quality is set to.
    keeps_order: bool,
    /// The highest [position](crate::Process::position) that it has delivered.
    pub(crate) delivered: u64,
    cut: bool,
    /// Whether it carries messages, considering all kinds of cuts.
    pub(crate) open: bool,
    pub(crate) held: bool,
    /// Messages sent before this time start at this time.
    pub(crate) clogged_until: VirtualTime,
    /// When the last message has entered it, if its bandwidth is limited.
    pub(crate) busy_until: VirtualTime,
    /// The arrival time of the last message. A `fifo` link delivers no later message before it.
    pub(crate) last_due: VirtualTime,
    /// The number of records when the current stream began. A `fifo` link does not wait for messages of
    /// earlier streams.
    pub(crate) stream: u64,
    /// The held messages as slots in the slab, oldest first.
    pub(crate) waiting: VecDeque<u32>,
}

impl Link {
    /// Returns whether it is held, or has held messages.
    pub(crate) fn holds_messages(&self) -> bool {
        self.held || !self.waiting.is_empty()
    }

    pub(crate) fn set_quality(&mut self, quality: LinkQuality) {
        let ordered = LinkQuality { fifo: true, duplicate: Ratio::ZERO, ..quality };
        self.quality = if self.keeps_order { ordered } else { quality };
    }

    pub(crate) fn keep_order(&mut self) {
        self.keeps_order = true;
        self.set_quality(self.quality);
    }

    /// Starts a new stream, given the current number of records.
    pub(crate) fn begin_stream(&mut self, records: u64) {
        self.stream = records;
        self.last_due = VirtualTime::ZERO;
        self.busy_until = VirtualTime::ZERO;
    }
}

/// Why a message was not delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum DropReason {
    /// The link lost it at random.
    Loss,
    /// The link was cut when the message was sent.
    Cut,
    /// The link was cut while the message was in flight.
    CutInFlight,
    /// The receiver was down.
    Down,
    /// A fault dropped it ([`Fault::DropPending`](crate::Fault::DropPending),
    /// [`Fault::DropAfter`](crate::Fault::DropAfter)), or a [`MessagePin`].
    Ordered,
    /// The receiver was paused, and too many messages were already waiting for it.
    Overflow,
    /// It arrived corrupted, and the receiver's checksum detected it.
    Corrupt,
    /// Its link had delivered it before, or a later message
    /// ([`Process::position`](crate::Process::position)).
    Overtaken,
    /// The sender went down while the message waited for the bandwidth of its link.
    SenderDown,
    /// It carried a segment of [TCP](crate::tcp) for which the receiver had no open socket.
    NoSocket,
}

/// What happens to a pinned message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Fate {
    /// It arrives after exactly this latency.
    Latency(Span),
    /// It is dropped.
    Drop,
}

/// Fixes what happens to certain messages, instead of leaving it to randomness
/// ([`Simulation::pin_messages`](crate::Simulation::pin_messages)).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessagePin {
    /// The sender of the messages.
    pub from: ProcessId,
    /// The receiver of the messages.
    pub to: ProcessId,
    /// The kind of message, an index into [`Process::KINDS`](crate::Process::KINDS).
    pub kind: u8,
    /// The epoch of the messages, or `None` for all epochs.
    pub epoch: Option<u64>,
    /// The number of the message ([`MessageId::ordinal`]), or `None` for all.
    pub ordinal: Option<u32>,
    /// Whether it is only for messages that [carry data](crate::Process::carries_data).
    pub only_data: bool,
    /// What happens to the messages.
    pub fate: Fate,
}

impl MessagePin {
    /// Returns whether the pin names a message. Does not look at `only_data`.
    #[must_use]
    pub fn matches(&self, id: &MessageId) -> bool {
        self.from == id.from
            && self.to == id.to
            && self.kind == id.kind
            && self.epoch.is_none_or(|epoch| epoch == id.epoch)
            && self.ordinal.is_none_or(|ordinal| ordinal == id.ordinal)
    }
}

/// The group of a process that every partition leaves connected to all groups.
const ALL_GROUPS: u16 = u16::MAX;

/// The offset of the message numbers of a link without messages: beyond all others.
const UNUSED: u32 = 1 << 31;

/// Returns whether a partition separates two groups.
#[inline]
fn are_separated(one: u16, other: u16) -> bool {
    one != other && one != ALL_GROUPS && other != ALL_GROUPS
}

/// Returns the ends of every link, in the order of `Network::links`.
fn all_ends(count: u16) -> impl Iterator<Item = (ProcessId, ProcessId)> {
    ProcessId::all(count).flat_map(move |from| ProcessId::all(count).map(move |to| (from, to)))
}

#[derive(Clone, Debug)]
pub(crate) struct Network {
    count: u16,
    kinds: usize,
    links: Vec<Link>,
    send_queues: SendQueues,
    /// The numbers of messages by link and kind, in the order in which the links were first used.
    ordinals: Vec<Ordinals>,
    isolated: Vec<bool>,
    /// The group of each process. Without a partition, all are in group 0. A bystander that the partition
    /// does not name is in [`ALL_GROUPS`].
    group: Vec<u16>,
    bystanders: u16,
    pub(crate) pins: Pins,
    /// The processes under a [`Fault::DropAfter`](crate::Fault::DropAfter), with the number of messages that
    /// they can still send.
    send_limits: Vec<(ProcessId, u32)>,
    /// The links under a [`Fault::Redirect`](crate::Fault::Redirect), with its kinds and its receiver.
    pub(crate) redirects: SmallMap<(ProcessId, ProcessId), (u64, ProcessId)>,
    /// The links that keep their order and have lost something, until their sender learns of it.
    pub(crate) broken: Vec<(ProcessId, ProcessId)>,
    /// The highest [`MessageId::copy`] used so far, for messages that were copied by a fault.
    pub(crate) copies: BTreeMap<MessageId, u8>,
}

impl Network {
    /// Creates the network for `count` processes, of which the last `bystanders` are bystanders.
    pub(crate) fn new(count: u16, bystanders: u16, kinds: usize, quality: LinkQuality) -> Self {
        let link = |_| Link {
            quality,
            keeps_order: false,
            delivered: 0,
            cut: false,
            open: true,
            held: false,
            clogged_until: VirtualTime::ZERO,
            busy_until: VirtualTime::ZERO,
            last_due: VirtualTime::ZERO,
            stream: 0,
            first_ordinal: UNUSED,
            waiting: VecDeque::new(),
        };

        let links = usize::from(count) * usize::from(count);
        let mut network = Self {
            count,
            kinds,
            links: (0..links).map(link).collect(),
            send_queues: SendQueues::new(),
            ordinals: Vec::with_capacity(links.min(64) * kinds),
            isolated: vec![false; usize::from(count)],
            group: Vec::new(),
            bystanders,
            pins: Pins::default(),
            send_limits: Vec::new(),
            redirects: SmallMap::new(),
            broken: Vec::new(),
            copies: BTreeMap::new(),
        };
        network.group = network.group_numbers(&[]);
        network
    }

    #[inline]
    fn index(&self, from: ProcessId, to: ProcessId) -> usize {
        from.index() * usize::from(self.count) + to.index()
    }

    #[inline]
    pub(crate) fn link(&self, from: ProcessId, to: ProcessId) -> &Link {
        &self.links[self.index(from, to)]
    }

    #[inline]
    pub(crate) fn link_mut(&mut self, from: ProcessId, to: ProcessId) -> &mut Link {
        let index = self.index(from, to);
        &mut self.links[index]
    }

    /// Notes that a link has lost a message, or its receiver has crashed.
    pub(crate) fn note_loss(&mut self, from: ProcessId, to: ProcessId) {
        if self.link(from, to).keeps_order && from != to && !self.broken.contains(&(from, to)) {
            self.broken.push((from, to));
        }
    }

    /// Returns the number of the next message of this kind and epoch on a link.
    #[inline]
    pub(crate) fn ordinal(&mut self, from: ProcessId, to: ProcessId, kind: u8, epoch: u64) -> u32 {
        let first = self.link(from, to).first_ordinal as usize;
        match self.ordinals.get_mut(first.wrapping_add(kind.into())) {
            Some(ordinals) => ordinals.take(epoch),
            None => self.first_use(from, to)[usize::from(kind)].take(epoch),
        }
    }

    /// Gives a link its numbers. Only used links have any, so a thousand clients need no room for the million
    /// between them.
    #[cold]
    fn first_use(&mut self, from: ProcessId, to: ProcessId) -> &mut [Ordinals] {
        let first = self.ordinals.len();
        assert!(first + self.kinds <= UNUSED as usize, "fewer than 2^31 pairs of link and kind are used");
        self.link_mut(from, to).first_ordinal = u32::try_from(first).expect("it is at most `UNUSED`");
        self.ordinals.resize_with(first + self.kinds, Ordinals::default);
        &mut self.ordinals[first..]
    }

    /// Returns the process that a message of this kind reaches if it is sent to `to`.
    #[cold]
    pub(crate) fn receiver(&self, from: ProcessId, to: ProcessId, kind: u8) -> ProcessId {
        let applies =
            |(kinds, _): &&(u64, ProcessId)| kinds.checked_shr(kind.into()).is_some_and(|bit| bit & 1 == 1);
        self.redirects.get(&(from, to)).filter(applies).map_or(to, |(_, receiver)| *receiver)
    }

    /// Returns whether a process can send another message, and counts it.
    #[inline]
    pub(crate) fn may_send(&mut self, from: ProcessId) -> bool {
        self.send_limits.is_empty() || self.count_send(from)
    }

    #[cold]
    fn count_send(&mut self, from: ProcessId) -> bool {
        let Some((_, left)) = self.send_limits.iter_mut().find(|(process, _)| *process == from) else {
            return true;
        };
        let is_left = *left > 0;
        *left = left.saturating_sub(1);
        is_left
    }

    /// Returns how many more messages a process can send, or `None` if there is no limit.
    pub(crate) fn send_limit(&self, process: ProcessId) -> Option<u32> {
        self.send_limits.iter().find(|(other, _)| *other == process).map(|(_, left)| *left)
    }

    /// Sets or removes the limit on the messages that a process can still send.
    pub(crate) fn limit_sends(&mut self, process: ProcessId, send_limit: Option<u32>) {
        self.send_limits.retain(|(other, _)| *other != process);
        self.send_limits.extend(send_limit.map(|count| (process, count)));
    }

    /// Returns the ID for another copy of a message, or `None` if it has too many copies.
    pub(crate) fn next_copy(&mut self, id: MessageId) -> Option<MessageId> {
        let highest = self.copies.entry(id.original()).or_insert(1);
        *highest = highest.checked_add(1)?;
        Some(MessageId { copy: *highest, ..id })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network() -> Network {
        Network::new(4, 0, 1, LinkQuality::default())
    }

    fn open(network: &Network) -> Vec<(u16, u16)> {
        let ids = || ProcessId::all(4);
        let pairs = ids().flat_map(|from| ids().map(move |to| (from, to)));
        pairs.filter(|(a, b)| a < b && network.link(*a, *b).open).map(|(a, b)| (a.0, b.0)).collect()
    }

    const P: fn(u16) -> ProcessId = ProcessId;

    #[test]
    fn messages_of_each_link_and_kind_are_numbered_separately() {
        let mut network = Network::new(4, 2, 3, LinkQuality::default());
        for number in 0..2 {
            for (from, to) in all_ends(4) {
                let taken = [0, 1, 2].map(|kind| network.ordinal(from, to, kind, 7));
                assert_eq!(taken, [number; 3], "{from} to {to}");
            }
        }
        assert_eq!(network.ordinals.len(), 4 * 4 * 3);
    }

    #[test]
    fn a_link_between_two_isolated_processes_opens_when_both_are_reconnected() {
        let mut network = network();
        network.set_isolated(P(0), true);
        network.set_isolated(P(1), true);
        assert_eq!(open(&network), [(2, 3)]);
        network.reconnect(P(0));
        assert_eq!(open(&network), [(0, 2), (0, 3), (2, 3)]);
        network.reconnect(P(1));
        assert_eq!(open(&network).len(), 6);
    }

    #[test]
    fn cuts_isolations_and_partitions_are_undone_separately() {
        let mut network = network();
        network.set_cut(P(0), P(1), true);
        network.partition(&[vec![P(0), P(1), P(2)]]);
        assert_eq!(open(&network), [(0, 2), (1, 2)]);
        network.partition(&[]);
        assert!(!network.link(P(0), P(1)).open);
        assert!(network.link(P(1), P(0)).open, "a cut has one direction");
        network.heal(0);
        assert_eq!(open(&network).len(), 6);
    }

    #[test]
    fn processes_in_no_group_stay_connected() {
        let mut network = network();
        network.partition(&[vec![P(1)]]);
        assert_eq!(open(&network), [(0, 2), (0, 3), (2, 3)]);
    }

    #[test]
    fn a_bystander_is_connected_to_all_groups_until_a_partition_names_it() {
        let mut network = Network::new(4, 1, 1, LinkQuality::default());
        assert_eq!(open(&network).len(), 6);
        network.partition(&[vec![P(0)], vec![P(1)]]);
        assert_eq!(open(&network), [(0, 3), (1, 3), (2, 3)]);
        network.set_cut(P(0), P(3), true);
        network.set_cut(P(0), P(3), false);
        assert_eq!(open(&network), [(0, 3), (1, 3), (2, 3)], "restoring a link respects the groups");
        network.partition(&[vec![P(0)], vec![P(1), P(3)]]);
        assert_eq!(open(&network), [(1, 3)]);
        network.partition(&[vec![P(0)]]);
        assert_eq!(open(&network), [(0, 3), (1, 2), (1, 3), (2, 3)], "the next partition does not name it");
        network.set_isolated(P(3), true);
        assert_eq!(open(&network), [(1, 2)]);
        network.heal(0);
        assert_eq!(open(&network).len(), 6);
    }

    #[test]
    fn the_newest_matching_pin_applies() {
        let mut network = network();
        let id = MessageId { from: P(0), to: P(1), kind: 0, copy: 0, ordinal: 3, epoch: 2 };
        let pin = MessagePin {
            from: P(0),
            to: P(1),
            kind: 0,
            epoch: None,
            ordinal: None,
            fate: Fate::Drop,
            only_data: false,
        };
        assert_eq!(network.pins.apply(&id, true), None);
        network.pins.add(vec![pin], None);
        assert_eq!(network.pins.apply(&id, true), Some(Fate::Drop));
        network.pins.add(vec![MessagePin { ordinal: Some(3), fate: Fate::Latency(Span::ZERO), ..pin }], None);
        assert_eq!(network.pins.apply(&id, true), Some(Fate::Latency(Span::ZERO)));
        assert_eq!(network.pins.apply(&MessageId { ordinal: 4, ..id }, true), Some(Fate::Drop));
        assert_eq!(network.pins.apply(&MessageId { to: P(2), ..id }, true), None);
    }
}
