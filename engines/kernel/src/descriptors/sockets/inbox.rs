//! What a socket has received, and its program has not read.

use super::address::Address;
use crate::descriptors::DescriptionId;
use core::net::IpAddr;
use std::collections::VecDeque;

/// The memory that Linux counts for a datagram besides its bytes, roughly.
const DATAGRAM_COST: usize = 768;

/// A datagram, or a piece of a stream.
#[derive(Clone, Debug, Default)]
pub(super) struct Packet {
    pub(super) bytes: Vec<u8>,
    pub(super) from: Option<Address>,
    /// The address to which a datagram of UDP was sent.
    pub(super) to: Option<IpAddr>,
    /// The descriptions that come with it. In an inbox, it has a reference to each.
    pub(super) rights: Vec<DescriptionId>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Inbox {
    packets: VecDeque<Packet>,
    /// The bytes of the first packet that have been read.
    offset: usize,
    /// The number of unread bytes in all packets.
    length: usize,
}

impl Inbox {
    pub(super) fn is_empty(&self) -> bool {
        self.packets.is_empty()
    }

    pub(super) const fn length(&self) -> usize {
        self.length
    }

    /// Returns the memory that its packets take if they are datagrams.
    pub(super) fn datagram_load(&self) -> usize {
        self.length + self.packets.len() * DATAGRAM_COST
    }

    pub(super) fn push(&mut self, packet: Packet) {
        self.length += packet.bytes.len();
        self.packets.push_back(packet);
    }

    pub(super) fn next_datagram(&self) -> Option<&Packet> {
        self.packets.front()
    }

    /// Removes the next datagram. The caller gets its references.
    pub(super) fn remove_datagram(&mut self) {
        self.length -= self.packets.pop_front().map_or(0, |packet| packet.bytes.len());
    }

    /// Returns the next bytes of a stream, at most `count_max`. They end with the first packet that has
    /// rights.
    pub(super) fn next_bytes(&self, count_max: usize) -> Packet {
        let mut joined = Packet::default();
        let mut offset = self.offset;
        for packet in &self.packets {
            let remaining = count_max - joined.bytes.len();
            if remaining == 0 || !joined.rights.is_empty() {
                break;
            }

            let unread = &packet.bytes[core::mem::take(&mut offset)..];
            joined.bytes.extend(&unread[..unread.len().min(remaining)]);
            joined.from.clone_from(&packet.from);
            joined.rights.clone_from(&packet.rights);
        }
        joined
    }

    /// Removes the next bytes of a stream. The caller gets their references.
    pub(super) fn remove_bytes(&mut self, mut count: usize) {
        self.length -= count;
        while count > 0
            && let Some(packet) = self.packets.front_mut()
        {
            let taken = count.min(packet.bytes.len() - self.offset);
            count -= taken;
            self.offset += taken;
            packet.rights.clear();
            if self.offset == packet.bytes.len() {
                self.packets.pop_front();
                self.offset = 0;
            }
        }
    }

    pub(super) fn into_rights(self) -> impl Iterator<Item = DescriptionId> {
        self.packets.into_iter().flat_map(|packet| packet.rights)
    }
}
