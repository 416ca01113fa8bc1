//! An adapter as a node of the simulator: each event lets time pass, spawns or wakes a task, and runs the
//! tasks until they are idle.

use crate::adapter::server::{Body, Packet, Settings};
use crate::clock::Clock;
use crate::runtime::Runtime;
use crate::{Adapter, Server};
use seaworthy_node::{Event, Host, MessageFacts, Node, NodeId, Start, Term, Timer};
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

pub(crate) struct TokioNode<A: Adapter> {
    runtime: Runtime,
    clock: Clock,
    inbox: Inbox<A>,
}

/// Hands events to the adapter.
struct Inbox<A: Adapter> {
    server: Server<A>,
    /// Empty until [`Adapter::start`] returns.
    adapter: Arc<OnceLock<A>>,
    /// The events that came before then, each with its number.
    waiting: VecDeque<(u64, Event<Packet<A>>)>,
}

impl<A: Adapter> Node for TokioNode<A> {
    type Message = Packet<A>;
    type Settings = Settings<A>;

    fn start(settings: &Settings<A>, start: &Start, host: &mut impl Host<Packet<A>>) -> Self {
        let server = Server::new(start, settings);
        let adapter = Arc::new(OnceLock::new());

        // Both can hold wakers, which hold the runtime. Strong references here would never be dropped.
        let weak_server = server.downgrade();
        let weak_adapter = Arc::downgrade(&adapter);
        let after_poll = move |has_late_closure| {
            let status = weak_adapter.upgrade().and_then(|adapter| adapter.get().and_then(A::status));
            if let Some(server) = weak_server() {
                server.end_poll(status, has_late_closure);
            }
        };
        let runtime = Runtime::new(start.seed, Arc::new(after_poll));

        let own_settings = Arc::clone(&settings.adapter);
        let own_server = server.clone();
        let slot = Arc::clone(&adapter);
        let mut first_task = Some(async move {
            let started = A::start(&own_settings, own_server).await;
            slot.get_or_init(|| started);
        });

        let inbox = Inbox { server, adapter, waiting: VecDeque::new() };
        let mut node = Self { runtime, clock: Clock::new(host.now()), inbox };
        let sleep = node.runtime.run(Duration::ZERO, || {
            if let Some(task) = first_task.take() {
                tokio::spawn(task);
            }
            node.inbox.dispatch()
        });
        node.end_event(sleep, host);
        node
    }

    fn handle(&mut self, event: Event<Packet<A>>, host: &mut impl Host<Packet<A>>) {
        let is_wake_up = matches!(event, Event::Timer(Timer::Batch));
        let now = if is_wake_up { self.clock.wake_up(host.now()) } else { self.clock.read(host.now()) };

        let mut event = (!is_wake_up).then_some(event);
        let sleep = self.runtime.run(now, || {
            if let Some(event) = event.take() {
                self.inbox.take(event);
            }
            self.inbox.dispatch()
        });
        self.end_event(sleep, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.inbox.server.leader()
    }

    fn describe(packet: &Packet<A>) -> MessageFacts {
        packet.facts
    }

    fn set_term(packet: &mut Packet<A>, term: Term) {
        packet.set_term(term);
    }
}

impl<A: Adapter> TokioNode<A> {
    /// Performs the actions of an event. `sleep` is the time until the runtime's next timer.
    fn end_event(&mut self, sleep: Option<Duration>, host: &mut impl Host<Packet<A>>) {
        // First, because blocking storage holds back whatever follows a write.
        if let Some(delay) = self.clock.plan(sleep) {
            host.set_timer(Timer::Batch, delay);
        }
        self.inbox.server.end_event(host);
    }
}

impl<A: Adapter> Drop for TokioNode<A> {
    fn drop(&mut self) {
        self.runtime.shut_down(core::mem::take(&mut self.inbox.adapter));
    }
}

impl<A: Adapter> Inbox<A> {
    /// Wakes the task that waits for an event, or else keeps the event for the adapter.
    fn take(&mut self, event: Event<Packet<A>>) {
        if let Event::Message { from, message } = &event {
            self.server.note_arrival(*from, message);
        }
        match event {
            Event::Durable(write) => self.server.finish_write(write),
            Event::Message { from, message: Packet { body: Body::Reply { call, reply, .. }, .. } } => {
                self.server.finish_call(from, call, reply);
            }
            event => self.waiting.push_back((self.server.event_number(), event)),
        }
    }

    /// Spawns a task for each event that the adapter can take. Returns whether any task has new work.
    fn dispatch(&mut self) -> bool {
        let own_messages = self.server.take_own_messages();
        let mut has_work = !own_messages.is_empty();
        for message in own_messages {
            self.take(Event::Message { from: self.server.id(), message });
        }

        while self.adapter.get().is_some()
            && let Some((number, event)) = self.waiting.pop_front()
        {
            tokio::spawn(pass_on(Arc::clone(&self.adapter), self.server.clone(), number, event));
            has_work = true;
        }
        has_work
    }
}

/// Passes the event with this number to the adapter, and its answer to the server.
async fn pass_on<A: Adapter>(
    adapter: Arc<OnceLock<A>>,
    server: Server<A>,
    number: u64,
    event: Event<Packet<A>>,
) {
    let adapter = adapter.get().expect("events wait for the start");

    match event {
        Event::Message { from, message: Packet { body: Body::Request { call, request }, facts, sender } } => {
            server.note_request(from, facts, sender.led);
            if let Some((call, reply)) = call.zip(adapter.serve(from, request).await) {
                server.transmit(from, Body::Reply { call, request: facts, reply });
            }
        }
        Event::Propose(command) => {
            if let Err(reason) = adapter.propose(command.clone()).await {
                server.refuse_proposal(command, reason);
            }
        }
        event => {
            let event = event.map(|_| unreachable!("a reply goes to its call"));
            let Err(reason) = adapter.handle(event.clone()).await else { return };
            match event {
                Event::Read { id, .. } => server.refuse_read(id),
                Event::Change(_)
                | Event::Transfer { .. }
                | Event::HandOver { .. }
                | Event::SendSnapshot { .. } => {
                    server.refuse_event(number, reason);
                }
                _ => {}
            }
        }
    }
}
