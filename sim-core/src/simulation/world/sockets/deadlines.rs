//! What a machine does when time passes: retransmissions, probes and timeouts.
//!
//! An attempt that changes nothing leaves no record: a retransmission into a cut link or to a machine without
//! power, and a probe.

use super::state::{Arrival, Body, Phase, Socket};
use crate::order;
use crate::queue::Key;
use crate::simulation::world::{DynObserver, SLAB, Scheduled, TAG, World};
use crate::tcp::{Failure, KeepAlive, RETRANSMISSION, RETRANSMISSION_MAX, SocketId};
use crate::{Observer, Process, ProcessId, Simulation, Span, VirtualTime};

/// The seconds for which Linux tries to connect (`tcp_syn_retries`), and to send (`tcp_retries2`).
const CONNECT_SECONDS: u32 = 127;
const SEND_SECONDS: u32 = 925;

/// How long a closed socket waits for room. Linux gives up once its probes are two minutes apart.
const CLOSED_TIMEOUT: Span = Span::from_secs(300);

/// The shortest time between two probes.
const SECOND: Span = Span::from_secs(1);

/// The longest wait for a probe that counts as recovery. Linux's default of two hours is an outage.
const RECOVERY_MAX: Span = Span::from_secs(60);

impl<M> Socket<M> {
    fn default_timeout_seconds(&self) -> u32 {
        if self.phase == Phase::Connecting { CONNECT_SECONDS } else { SEND_SECONDS }
    }

    /// Returns the time at which it stops sending again, unless a segment arrives in order before.
    fn gives_up_at(&mut self, now: VirtualTime) -> VirtualTime {
        let default = Span::from_secs(self.default_timeout_seconds().into());
        self.stuck_since.get_or_insert(now).after(self.user_timeout.unwrap_or(default))
    }

    /// Sets the time of its next retransmission. The last wait ends when it gives up.
    pub(super) fn plan_retransmission(&mut self, now: VirtualTime) {
        let limit = self.gives_up_at(now).max(now.after(RETRANSMISSION));
        self.retransmits_at = Some(now.after(self.back_off).min(limit));
    }

    /// Notes that one of its segments has arrived in order, which ends its back-off.
    pub(super) fn note_progress(&mut self, now: VirtualTime) {
        self.stuck_since = None;
        self.back_off = RETRANSMISSION;
        if let Some(due) = &mut self.retransmits_at {
            *due = now.after(RETRANSMISSION).min(*due);
        }
    }

    /// Returns how long it may take until it sends a segment again that is lost by now.
    fn longest_wait(&self, now: VirtualTime) -> Span {
        match self.retransmits_at {
            Some(due) => due.since(now).max(RETRANSMISSION),
            None => self.back_off,
        }
    }

    /// Returns how it probes. One that waits for the server or for room does so without keep-alive.
    fn probing(&self) -> Option<KeepAlive> {
        // The gap before a reset may never be filled.
        let is_reset =
            self.early.values().next_back().is_some_and(|last| matches!(last.segment.body, Body::Reset));
        if self.phase == Phase::Connecting || !self.queue.is_empty() || is_reset {
            return Some(KeepAlive {
                idle: SECOND,
                interval: SECOND,
                probes: self.default_timeout_seconds(),
            });
        }
        let KeepAlive { idle, interval, probes } = self.keep_alive?;
        Some(KeepAlive { idle: idle.max(SECOND), interval: interval.max(SECOND), probes })
    }

    /// Returns the time at which it stops waiting for room. An open socket does so only with a user timeout.
    fn window_deadline(&self) -> Option<VirtualTime> {
        let after_close = (self.phase == Phase::Closed).then_some(CLOSED_TIMEOUT);
        Some(self.blocked_since?.after(self.user_timeout.or(after_close)?))
    }

    fn next_probe(&self) -> Option<VirtualTime> {
        if self.outstanding != 0 {
            return None;
        }
        let probing = self.probing()?;
        Some(self.heard_at.after(probing.idle).after(probing.interval.times(self.probes.into())))
    }
}

impl<P: Process> World<P> {
    /// Makes sure that a socket is looked at by its next retransmission, probe or timeout.
    pub(super) fn watch_socket(&mut self, id: SocketId) {
        let machine = self.tcp.machine(id.owner);
        let Some(socket) = machine.sockets.get_mut(&id) else { return };
        let attempt = socket.retransmits_at.or_else(|| socket.next_probe());
        let Some(due) = attempt.into_iter().chain(socket.window_deadline()).min() else { return };
        if socket.deadline.is_some_and(|deadline| deadline <= due) {
            return;
        }

        if let Some(old) = socket.deadline.replace(due) {
            machine.deadlines.remove(&(old, id));
        }
        machine.deadlines.insert((due, id));
        self.set_alarm(id.owner);
    }

    /// Makes sure that the queue has an event for a machine by its next deadline.
    pub(super) fn set_alarm(&mut self, process: ProcessId) {
        if let Some(due) = self.tcp.machine(process).next_deadline() {
            self.set_alarm_at(process, due.max(self.now));
        }
    }

    /// Makes sure that the queue has an event for a machine by this time.
    pub(super) fn set_alarm_at(&mut self, process: ProcessId, due: VirtualTime) {
        let machine = self.tcp.machine(process);
        if machine.alarms.first().is_none_or(|alarm| *alarm > due) {
            machine.alarms.insert(due);
            let slot = self.store(Scheduled::Sockets { process });
            self.queue.push(Key::new(due, self.chance.tie(process, TAG, due), SLAB | slot));
        }
    }

    fn retransmit(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        let can_arrive = self.can_reach(id.owner, id.peer);
        let Some(socket) = self.tcp.socket_mut(id) else { return };
        socket.back_off = socket.back_off.times(2).min(RETRANSMISSION_MAX);

        if self.now >= socket.gives_up_at(self.now) {
            self.fail_socket(observer, id, Failure::TimedOut);
        } else if can_arrive {
            socket.retransmits_at = None;
            order::sort_by_key(&mut socket.lost, |segment| segment.position);
            for segment in core::mem::take(&mut socket.lost) {
                self.send_segment(observer, segment);
            }
            self.tcp.retransmitted_to.insert(id.peer, self.now);
        } else {
            socket.plan_retransmission(self.now);
        }
    }

    fn probe(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        let is_answered = self.can_reach(id.owner, id.peer) && self.can_reach(id.peer, id.owner);
        let is_known = self.tcp.socket(id.other_end()).is_some();
        let Some(socket) = self.tcp.socket_mut(id) else { return };

        let gives_up = match socket.user_timeout {
            Some(user_timeout) => socket.probes > 0 && self.now.since(socket.heard_at) >= user_timeout,
            None => socket.probing().is_some_and(|probing| socket.probes >= probing.probes),
        };
        if gives_up {
            self.fail_socket(observer, id, Failure::TimedOut);
        } else if is_answered && is_known {
            socket.hear(self.now);
        } else {
            socket.probes += 1;
            if is_answered {
                self.send_reset(observer, id.other_end());
            }
        }
    }

    fn stop_waiting_for_room(&mut self, observer: DynObserver<'_, P>, id: SocketId) {
        // The machine of a paused process would have taken the room that waits for that process.
        let mut coming = self.tcp.in_flight.values().filter(|segment| segment.from == id.other_end());
        let is_room_waiting = self.status[id.owner.index()].paused
            && coming.any(|segment| matches!(segment.body, Body::Window(_)));

        match self.tcp.socket_mut(id) {
            Some(socket) if is_room_waiting => socket.blocked_since = None,
            _ => self.fail_socket(observer, id, Failure::TimedOut),
        }
    }

    fn can_reach(&self, from: ProcessId, to: ProcessId) -> bool {
        from == to || (self.network.link(from, to).open && self.has_power(to))
    }

    fn serve_deadlines(&mut self, observer: DynObserver<'_, P>, process: ProcessId) {
        let now = self.now;
        while let Some(&(_, id)) = self.tcp.machine(process).deadlines.first().filter(|(due, _)| *due <= now)
        {
            self.tcp.machine(process).deadlines.pop_first();
            let socket = self.tcp.socket_mut(id).expect("a deadline is removed with its socket");
            socket.deadline = None;

            if socket.window_deadline().is_some_and(|due| due <= now) {
                self.stop_waiting_for_room(observer, id);
            } else if socket.retransmits_at.is_some_and(|due| due <= now) {
                self.retransmit(observer, id);
            } else if socket.next_probe().is_some_and(|due| due <= now) {
                self.probe(observer, id);
            }
            self.watch_socket(id);
        }
    }
}

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Does what is due at a machine.
    pub(crate) fn sockets_due(&mut self, process: ProcessId) {
        let now = self.world.now;
        self.world.serve_deadlines(&mut self.observer, process);

        let machine = self.world.tcp.machine(process);
        machine.alarms.remove(&now);
        let is_due = machine.loopback.front().is_some_and(|(due, _)| *due <= now);
        let local = if is_due { machine.loopback.pop_front() } else { None };
        // The process may panic below.
        self.world.set_alarm(process);

        if let Some((_, segment)) = local {
            self.arrive(Arrival { segment, carrier: None });
        }
        self.pass_events(process);
    }

    /// Returns how long [TCP](crate::tcp) can take, after all is healed, to send lost segments again and to
    /// find the half-open connections that it probes within a minute. It is zero without sockets.
    #[must_use]
    pub fn socket_recovery(&self) -> Span {
        let tcp = &self.world.tcp;
        let sockets = tcp.machines.iter().flat_map(|machine| &machine.sockets);
        let delays = sockets.map(|(id, socket)| {
            let probe = self.half_open_probe(*id, socket).map(|due| due.since(self.world.now));
            probe.unwrap_or_default().plus(socket.longest_wait(self.world.now))
        });
        delays.max().unwrap_or_default()
    }

    /// Returns the time of the last retransmission to a process. It is in the future if a lost segment can
    /// reach the process with the next one.
    #[must_use]
    pub fn last_retransmission_to(&self, process: ProcessId) -> Option<VirtualTime> {
        let tcp = &self.world.tcp;
        let sockets = tcp.machines.iter().flat_map(|machine| &machine.sockets);
        let senders = sockets.filter(|(id, _)| id.peer == process && self.world.can_reach(id.owner, process));
        let coming = senders.filter_map(|(_, socket)| socket.retransmits_at);
        coming.max().or_else(|| tcp.retransmitted_to.get(&process).copied())
    }

    /// Returns the time of a socket's next probe, if it is half-open and the probe counts as recovery.
    fn half_open_probe(&self, id: SocketId, socket: &Socket<P::Message>) -> Option<VirtualTime> {
        let due = socket.next_probe()?;
        (self.is_half_open(id, socket) && due.since(self.world.now) <= RECOVERY_MAX).then_some(due)
    }

    /// Returns whether a process has a connection whose other end is gone, without having learnt of that.
    #[must_use]
    pub fn has_half_open_connection(&self, process: ProcessId) -> bool {
        ProcessId::all(self.count()).any(|peer| self.has_half_open_connection_to(process, peer))
    }

    /// Returns whether it has such a connection to this peer.
    #[must_use]
    pub fn has_half_open_connection_to(&self, process: ProcessId, peer: ProcessId) -> bool {
        let mut sockets = self.world.tcp.machines.get(process.index()).into_iter().flat_map(|it| &it.sockets);
        sockets.any(|(id, socket)| {
            id.peer == peer && socket.phase != Phase::Connecting && self.is_half_open(*id, socket)
        })
    }

    fn is_half_open(&self, id: SocketId, socket: &Socket<P::Message>) -> bool {
        !socket.has_received_close && self.world.tcp.socket(id.other_end()).is_none()
    }

    /// Returns whether a socket of one process has backed off from another, so that its bytes can be late
    /// although their link works again.
    #[must_use]
    pub fn has_backed_off(&self, from: ProcessId, to: ProcessId) -> bool {
        let mut sockets = self.world.tcp.machines.get(from.index()).into_iter().flat_map(|it| &it.sockets);
        sockets.any(|(id, socket)| id.peer == to && socket.back_off > RETRANSMISSION)
    }

    /// Returns whether a process listens for connections.
    #[must_use]
    pub fn is_listening(&self, process: ProcessId) -> bool {
        self.world.tcp.machines.get(process.index()).is_some_and(|machine| !machine.listeners.is_empty())
    }

    /// Returns whether the machine of a process has segments that are queued, on a link or lost.
    #[must_use]
    pub fn has_outstanding_segments(&self, process: ProcessId) -> bool {
        let machine = self.world.tcp.machines.get(process.index());
        machine.is_some_and(|machine| machine.sockets.values().any(Socket::is_sending))
    }
}
