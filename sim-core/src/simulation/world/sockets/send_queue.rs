//! The send queue of a socket: turns writes into segments while the other end has room, and decides which
//! bytes a reset cuts off.

use super::state::{Body, Segment};
use crate::bits::multiply_high;
use crate::simulation::world::{DynObserver, World};
use crate::tcp::SocketId;
use crate::{MessageId, Process, order};

/// The bytes in a packet on Ethernet. A write is split only at multiples of it, or where the room ends.
const PACKET_BYTES: usize = 1_448;

/// The most packets that arrive as one segment: 64 KiB.
const PACKETS_MAX: usize = 45;

/// The bytes that Linux sends before it waits for an acknowledgement: its initial congestion window.
const BURST_BYTES: usize = 10 * PACKET_BYTES;

impl<P: Process> World<P> {
    /// Sends the queued bytes for which the other end has room.
    pub(super) fn send_queued(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        while let Some(socket) = self.tcp.socket_mut(id).filter(|socket| socket.room > 0)
            && let Some((mut bytes, tag)) = socket.queue.pop_front()
        {
            if bytes.len() > socket.room {
                socket.queue.push_front((bytes.split_off(socket.room), None));
            }
            socket.room -= bytes.len();
            socket.undelivered.queued -= bytes.len();
            socket.undelivered.sent += bytes.len();

            let position = socket.sent;
            let ends = socket.is_shut_down && socket.queue.is_empty();
            self.send_bytes(observer, id, position, bytes, tag);
            if ends {
                self.send_next(observer, id, Body::Close);
            }
        }

        let Some(socket) = self.tcp.socket_mut(id) else { return };
        if !socket.queue.is_empty() {
            socket.blocked_since.get_or_insert(self.now);
        }
        self.watch_socket(id);
    }

    /// Sends bytes in segments, of which the first has this position.
    fn send_bytes(
        &mut self,
        observer: DynObserver<'_, P>,
        id: SocketId,
        mut position: u64,
        mut bytes: Vec<u8>,
        mut tag: Option<P::Message>,
    ) {
        while !bytes.is_empty() {
            let rest = bytes.split_off(self.segment_length(id, position, bytes.len()));
            bytes.shrink_to_fit();
            self.send_next(observer, id, Body::Data { bytes, tag: tag.take() });
            position += 1;
            bytes = rest;
        }
    }

    /// Draws how many of `length` bytes arrive together. Up to 32 KiB, that is all of them in half the draws.
    fn segment_length(&self, id: SocketId, position: u64, length: usize) -> usize {
        if length <= PACKET_BYTES || id.peer == id.owner {
            return length;
        }
        let bound = (length / PACKET_BYTES * 2).min(PACKETS_MAX);
        let packets = self.draw_for_segment(id, position, bound) + 1;
        length.min(packets * PACKET_BYTES)
    }

    /// Draws a number below `bound` for the segment at a position.
    fn draw_for_segment(&self, id: SocketId, position: u64, bound: usize) -> usize {
        let bits = self.chance.split(id.owner, id.peer, id.number, position);
        usize::try_from(multiply_high(bits, bound as u64)).expect("it is below the bound")
    }

    /// Takes back a drawn number of the last bytes that a socket has on their way, because it is about to
    /// reset its connection. On Linux, all but the first burst could still be in the send queue.
    pub(super) fn cut_off_burst(&mut self, id: SocketId) {
        let Some(socket) = self.tcp.socket(id) else { return };
        let at_stake = socket.undelivered.sent.saturating_sub(BURST_BYTES);
        if at_stake == 0 {
            return;
        }
        let mut next = socket.sent;
        let mut left = self.draw_for_segment(id, next, at_stake + 1);

        let own = self.tcp.in_flight.iter().filter(|(_, segment)| segment.from == id);
        let mut messages: Vec<(Option<u64>, MessageId)> = own.map(|(id, it)| (it.position, *id)).collect();
        order::sort_by_key(&mut messages, |(position, _)| *position);

        // The reset takes the position of the first segment that is gone, so there must be no later one.
        while let Some((_, message)) =
            messages.pop_if(|(position, _)| left > 0 && *position == next.checked_sub(1))
        {
            if let Some(Segment { body: Body::Data { bytes, .. }, .. }) = self.tcp.in_flight.get_mut(&message)
            {
                if bytes.len() > left {
                    bytes.truncate(bytes.len() - left);
                    break;
                }
                left -= bytes.len();
            }
            self.tcp.in_flight.remove(&message);
            next -= 1;
        }
        self.tcp.socket_mut(id).expect("it was found above").sent = next;
    }
}
