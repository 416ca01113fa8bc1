//! Sends segments, keeps the lost ones, and ends sockets.

use super::state::{Body, Phase, Segment};
use crate::record::{Capture, Packet, Sequence};
use crate::simulation::world::{DynObserver, World};
use crate::tcp::{Event, Failure, SocketId};
use crate::{DropReason, MessageId, Process, ProcessId, Span};

/// The time that a segment takes within one machine.
const LOOPBACK_LATENCY: Span = Span::from_micros(20);

impl<P: Process> World<P> {
    /// Sends the next segment of a socket.
    pub(super) fn send_next(&mut self, observer: DynObserver<'_, P>, from: SocketId, body: Body<P::Message>) {
        let socket = self.tcp.socket_mut(from).expect("only a socket that exists sends");
        let position = Some(socket.sent);
        socket.sent += 1;
        socket.outstanding += 1;
        self.send_segment(observer, Segment { from, position, body });
    }

    /// Answers for a socket that does not exist.
    pub(super) fn send_reset(&mut self, observer: DynObserver<'_, P>, from: SocketId) {
        self.send_segment(observer, Segment { from, position: None, body: Body::Reset });
    }

    pub(super) fn send_segment(&mut self, observer: DynObserver<'_, P>, segment: Segment<P::Message>) {
        if self.interest.has_captures() {
            self.capture_segment(observer, &segment);
        }

        let SocketId { owner, peer, .. } = segment.from;
        if owner == peer {
            self.tcp.machine(owner).loopback.push_back((self.now.after(LOOPBACK_LATENCY), segment));
            return self.set_alarm(owner);
        }

        // Observers would take the tag of an orphan for an act of a process that is down or has restarted.
        let is_orphan = self.tcp.socket(segment.from).is_none_or(|socket| socket.is_orphan);
        let tag = match &segment.body {
            Body::Data { tag, .. } if !is_orphan => tag.as_ref(),
            _ => None,
        };
        let message = P::segment(segment.header(), tag);

        let label = P::label(&message);
        let id = self.next_message_id(owner, peer, label);
        // An ID repeats if the link has forgotten its epoch.
        if let Some(displaced) = self.tcp.in_flight.insert(id, segment) {
            self.send_later(displaced);
        }
        self.send_as(observer, id, label.bytes, message);
    }

    #[cold]
    fn capture_segment(&mut self, observer: DynObserver<'_, P>, segment: &Segment<P::Message>) {
        let socket = self.tcp.socket(segment.from);
        let sequence = Sequence {
            socket: segment.from,
            kind: segment.header().kind,
            position: segment.position,
            received: socket.map(|socket| socket.received),
        };

        let packet = Packet {
            from: segment.from.owner,
            to: segment.from.peer,
            ports: socket.map(|socket| [socket.local.port(), socket.remote.port()]),
            tcp: Some(sequence),
            bytes: if let Body::Data { bytes, .. } = &segment.body { bytes.clone() } else { Vec::new() },
        };
        self.capture(observer, Capture::Packet(&packet));
    }

    /// Notes that a link has dropped a message, which may carry a segment.
    #[inline]
    pub(crate) fn lose_segment(&mut self, id: MessageId) {
        if let Some(segment) = self.tcp.in_flight.remove(&id) {
            self.send_later(segment);
        }
    }

    /// Keeps a segment for the next retransmission of its socket, if that still exists.
    #[cold]
    pub(super) fn send_later(&mut self, segment: Segment<P::Message>) {
        if segment.position.is_none() {
            return;
        }

        let id = segment.from;
        let Some(socket) = self.tcp.socket_mut(id) else { return };
        socket.lost.push(segment);
        if socket.retransmits_at.is_none() {
            socket.plan_retransmission(self.now);
        }
        self.watch_socket(id);
    }

    /// Ends the bytes of a socket, at once or after its queue.
    pub(super) fn send_close(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        let is_alone = self.tcp.socket(id.other_end()).is_none();
        let Some(socket) = self.tcp.socket_mut(id) else { return };
        let is_needless = socket.is_shut_down || (socket.has_received_close && is_alone);
        socket.is_shut_down = true;
        if !is_needless && socket.queue.is_empty() {
            self.send_next(observer, id, Body::Close);
        }
    }

    pub(super) fn close_socket(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        let Some(socket) = self.tcp.socket_mut(id) else { return };
        let has_data = socket.early.values().any(|early| matches!(early.segment.body, Body::Data { .. }));
        match socket.phase {
            Phase::Open if socket.unread == 0 && !has_data => {
                socket.phase = Phase::Closed;
                self.send_close(observer, id);
                self.watch_socket(id);
                self.remove_if_done(observer, id);
            }
            Phase::Open | Phase::Connecting | Phase::Queued(_) => self.abort_socket(observer, id),
            Phase::Closed => {}
        }
    }

    pub(super) fn abort_socket(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        if self.tcp.socket(id).is_some_and(|socket| socket.phase != Phase::Connecting) {
            self.cut_off_burst(id);
            self.send_next(observer, id, Body::Reset);
        }
        self.remove_socket(observer, id);
    }

    pub(super) fn fail_socket(&mut self, observer: DynObserver<'_, P>, id: SocketId, failure: Failure) {
        self.report(id, Event::Failed(failure));
        self.remove_socket(observer, id);
    }

    /// Returns the sockets with which a process has connected to another.
    pub(crate) fn connections(&self, from: ProcessId, to: ProcessId) -> Vec<SocketId> {
        let sockets = self.tcp.machines.get(from.index()).into_iter().flat_map(|machine| &machine.sockets);
        let established = sockets.filter(|(_, socket)| socket.phase != Phase::Connecting);
        established.map(|(id, _)| *id).filter(|id| id.is_client && id.peer == to).collect()
    }

    /// Fails both ends of those connections. Their processes learn of it in events that are due now.
    pub(crate) fn reset_connections(&mut self, observer: DynObserver<'_, P>, from: ProcessId, to: ProcessId) {
        let connections = self.connections(from, to);
        for id in &connections {
            self.fail_socket(observer, *id, Failure::Reset);
            self.fail_socket(observer, id.other_end(), Failure::Reset);
        }

        if !connections.is_empty() {
            self.set_alarm_at(from, self.now);
            self.set_alarm_at(to, self.now);
        }
    }

    /// Queues an event for the process, unless it has closed the socket.
    pub(super) fn report(&mut self, id: SocketId, event: Event<P::Message>) {
        if self.tcp.socket(id).is_some_and(|socket| socket.phase != Phase::Closed) {
            self.tcp.machine(id.owner).events.push_back((id, event));
        }
    }

    /// Removes a closed socket whose segments have all arrived.
    pub(super) fn remove_if_done(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        if self.tcp.socket(id).is_some_and(|socket| socket.phase == Phase::Closed && !socket.is_sending()) {
            self.remove_socket(observer, id);
        }
    }

    fn remove_socket(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        let Some(socket) = self.tcp.machine(id.owner).remove(id) else { return };
        for (message, _) in socket.early.into_values().filter_map(|arrival| arrival.carrier) {
            self.drop_message(observer, message, DropReason::NoSocket);
        }
    }

    /// Closes the sockets of a process that has ended. Without power, its machine forgets them in silence.
    pub(crate) fn end_sockets(&mut self, observer: DynObserver<'_, P>, process: ProcessId, has_power: bool) {
        if !has_power && self.tcp.machines.is_empty() {
            return;
        }
        let machine = self.tcp.machine(process);
        machine.has_kept_power = has_power;
        machine.listeners.clear();
        machine.events.clear();
        machine.loopback.clear();
        for socket in machine.sockets.values_mut() {
            socket.is_orphan = true;
        }

        for id in Vec::from_iter(machine.sockets.keys().copied()) {
            if has_power && id.peer != process {
                self.close_socket(observer, id);
            } else {
                self.remove_socket(observer, id);
            }
        }
    }

    pub(super) fn has_power(&self, process: ProcessId) -> bool {
        let machine = self.tcp.machines.get(process.index());
        self.status[process.index()].up || machine.is_some_and(|machine| machine.has_kept_power)
    }
}
