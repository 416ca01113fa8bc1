//! Takes segments that arrive, puts them in order, and passes their events to the process.
//!
//! A message is recorded as delivered when its turn has come, so records show what the process can know.

use super::state::{Arrival, Body, Phase, Segment, Socket};
use crate::simulation::world::{DynObserver, SLAB, Scheduled, World};
use crate::tcp::{Event, Failure, SocketId};
use crate::{DropReason, MessageId, Observer, Process, ProcessId, Simulation};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Handles the message in a slot, which [the machine takes](World::takes_segment).
    pub(crate) fn segment_due(&mut self, slot: u32) {
        let (id, message, _) = self.world.take_message(slot);
        let Some(segment) = self.world.tcp.in_flight.remove(&id.original()) else {
            return self.world.drop_message(&mut self.observer, id, DropReason::Overtaken);
        };

        let is_redirected = segment.from.peer != id.to;
        let arrival = Arrival { segment, carrier: Some((id, message)) };
        if is_redirected {
            self.world.reject(&mut self.observer, arrival, DropReason::NoSocket);
        } else {
            self.arrive(arrival);
        }
    }

    pub(super) fn arrive(&mut self, arrival: Arrival<P::Message>) {
        let id = arrival.segment.from.other_end();
        let stale = self.world.stale_socket(&arrival.segment);
        if let Some(old) = stale {
            // Linux would not give the client this port while it still has bytes for the old connection.
            if self.world.tcp.socket(old.other_end()).is_some() {
                return self.world.reject(&mut self.observer, arrival, DropReason::NoSocket);
            }
            self.world.fail_socket(&mut self.observer, old, Failure::Reset);
        }

        let mut next = self.world.admit(&mut self.observer, arrival);
        while let Some(arrival) = next {
            self.world.take_in_order(&mut self.observer, id, arrival);
            self.pass_events(id.owner);
            next = self.world.tcp.socket_mut(id).and_then(|socket| socket.early.remove(&socket.received));
        }
        if stale.is_some() {
            self.pass_events(id.owner);
        }
    }

    /// Gives a process the events of its sockets, now or when it is resumed.
    pub(super) fn pass_events(&mut self, process: ProcessId) {
        if !self.world.status[process.index()].paused {
            while let Some((id, event)) = self.world.tcp.machine(process).events.pop_front() {
                self.run_handler(process, |state, fx| state.on_socket(id, event, fx));
            }
        } else if !self.world.tcp.machine(process).events.is_empty() {
            let slot = self.world.store(Scheduled::Sockets { process });
            self.world.push_backlog(process, SLAB | slot);
        }
    }
}

impl<P: Process> World<P> {
    /// Returns whether the receiver's machine handles a segment now. If not, the message waits for the paused
    /// process or is dropped, like any other.
    pub(crate) fn takes_segment(&self, id: &MessageId) -> bool {
        if self.status[id.to.index()].paused {
            let segment = self.tcp.in_flight.get(&id.original());
            segment.is_none_or(|segment| self.tcp.socket(segment.from.other_end()).is_none())
        } else {
            self.has_power(id.to)
        }
    }

    /// Returns a socket that has the addresses which a segment asks for, and that its client has given up.
    fn stale_socket(&self, segment: &Segment<P::Message>) -> Option<SocketId> {
        let Body::Connect { client, server } = segment.body else { return None };
        // A request that is itself given up displaces nothing.
        self.tcp.socket(segment.from)?;

        let is_stale = |old: &SocketId| {
            let other_end = self.tcp.socket(old.other_end());
            let is_given_up = other_end.is_none_or(|other| other.phase == Phase::Closed);
            old.peer == segment.from.owner && *old != segment.from && is_given_up
        };
        self.tcp.machines.get(segment.from.peer.index())?.with_addresses([server, client]).find(is_stale)
    }

    /// Finds or creates the socket for a segment. Returns the segment if its turn has come.
    fn admit(
        &mut self,
        observer: DynObserver<'_, P>,
        arrival: Arrival<P::Message>,
    ) -> Option<Arrival<P::Message>> {
        let from = arrival.segment.from;
        let id = from.other_end();
        if let Body::Connect { client, server } = arrival.segment.body
            && self.tcp.socket(from).is_some()
            && let Some(listener) = self.tcp.machine(id.owner).listener_for(server)
        {
            let machine = self.tcp.machine(id.owner);
            if machine.backlog(listener).count() >= machine.listeners[&listener] {
                self.reject(observer, arrival, DropReason::Overflow);
                return None;
            }
            machine.add(id, Socket::new(Phase::Queued(listener), server, client, self.now));
        }

        let Some(socket) = self.tcp.socket_mut(id) else {
            self.answer_without_socket(observer, arrival);
            return None;
        };
        socket.hear(self.now);
        let Some(position) = arrival.segment.position else { return Some(arrival) };
        if position == socket.received {
            self.acknowledge(observer, from, true);
            return Some(arrival);
        }

        socket.early.insert(position, arrival);
        self.watch_socket(id);
        self.acknowledge(observer, from, false);
        None
    }

    /// Lets a socket know that one of its segments has arrived.
    fn acknowledge(&mut self, observer: DynObserver<'_, P>, id: SocketId, is_in_order: bool) {
        let Some(socket) = self.tcp.socket_mut(id) else { return };
        socket.outstanding -= 1;
        socket.hear(self.now);
        if is_in_order || socket.outstanding == 0 {
            socket.note_progress(self.now);
        }
        self.watch_socket(id);
        self.remove_if_done(observer, id);
    }

    fn answer_without_socket(&mut self, observer: DynObserver<'_, P>, arrival: Arrival<P::Message>) {
        let from = arrival.segment.from;
        let sender = self.tcp.socket(from);
        let is_waiting = sender.is_some_and(|it| it.phase != Phase::Closed && !it.has_received_close);

        match arrival.segment.body {
            // Linux would have kept the closed socket for these.
            Body::Close | Body::Window(_) if !is_waiting => {
                self.record_arrival(observer, arrival.carrier);
                self.acknowledge(observer, from, false);
            }
            _ => {
                let needs_reset = sender.is_some() && arrival.segment.position.is_some();
                // The segment is sent again, in case the reset is lost.
                self.reject(observer, arrival, DropReason::NoSocket);
                if needs_reset {
                    self.send_reset(observer, from.other_end());
                }
            }
        }
    }

    fn reject(&mut self, observer: DynObserver<'_, P>, arrival: Arrival<P::Message>, reason: DropReason) {
        if let Some((id, _)) = arrival.carrier {
            self.drop_message(observer, id, reason);
        }
        self.send_later(arrival.segment);
    }

    fn record_arrival(&mut self, observer: DynObserver<'_, P>, carrier: Option<(MessageId, P::Message)>) {
        let Some((id, message)) = carrier else { return };
        if self.status[id.to.index()].up {
            self.stats.delivered += 1;
            self.emit_delivered(observer, id, &message);
        } else {
            self.drop_message(observer, id, DropReason::Down);
        }
    }

    fn take_in_order(&mut self, observer: DynObserver<'_, P>, id: SocketId, arrival: Arrival<P::Message>) {
        let is_closed = self.tcp.socket(id).is_some_and(|socket| socket.phase == Phase::Closed);
        if let Body::Data { bytes, .. } = &arrival.segment.body
            && !is_closed
            && let Some(sender) = self.tcp.socket_mut(id.other_end())
        {
            sender.undelivered.sent -= bytes.len();
            if sender.blocked_since.is_some() {
                sender.blocked_since = Some(self.now);
            }
        }

        let socket = self.tcp.socket_mut(id).expect("the segment was admitted");
        socket.received += 1;

        let event = match arrival.segment.body {
            Body::Connect { client, server } => Event::Incoming { local: server, remote: client },
            Body::Accept => {
                socket.phase = Phase::Open;
                Event::Connected
            }
            Body::Data { .. } if is_closed => {
                // It stays unacknowledged, in case the reset is lost.
                if let Some(sender) = self.tcp.socket_mut(id.other_end()) {
                    sender.outstanding += 1;
                }
                self.reject(observer, arrival, DropReason::NoSocket);
                return self.abort_socket(observer, id);
            }
            Body::Data { bytes, tag } => {
                socket.unread += bytes.len();
                Event::Data { bytes, tag }
            }
            Body::Window(freed) => {
                socket.room += freed;
                socket.blocked_since = None;
                Event::Room(freed)
            }
            Body::Close => {
                socket.has_received_close = true;
                Event::Ended
            }
            Body::Reset if socket.phase == Phase::Connecting => Event::Failed(Failure::Refused),
            Body::Reset => Event::Failed(Failure::Reset),
        };

        self.record_arrival(observer, arrival.carrier);
        match event {
            Event::Failed(failure) => return self.fail_socket(observer, id, failure),
            Event::Incoming { .. } => self.send_next(observer, id, Body::Accept),
            Event::Room(_) => self.send_queued(observer, id),
            _ => {}
        }
        self.report(id, event);
    }
}
