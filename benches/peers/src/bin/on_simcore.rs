//! The workloads on simcore. It has no network, so the sender draws the latency.

use peers::{LATENCY, Message, NODES, Node, PROPOSAL_INTERVAL, Run, TICK, Workload, index};
use serde::Serialize;
use simcore::{Event, EventHandler, Id, Simulation, SimulationContext};
use std::cell::RefCell;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

/// simcore serializes events only to log them.
#[derive(Clone, Serialize)]
struct Delivery {
    #[serde(skip)]
    message: Message,
}

#[derive(Clone, Serialize)]
struct Tick;

#[derive(Clone, Serialize)]
struct Propose;

struct Server {
    node: Node,
    context: SimulationContext,
    addresses: Vec<Id>,
    run: Run,
}

impl EventHandler for Server {
    fn on(&mut self, event: Event) {
        match event.data.downcast::<Delivery>() {
            Ok(delivery) => self.node.receive(delivery.message),
            Err(other) if other.is::<Tick>() => {
                self.node.tick();
                self.context.emit_self(Tick, TICK.as_secs_f64());
            }
            Err(_) => self.node.propose(),
        }
        let now = Duration::from_micros((event.time * 1e6) as u64);
        self.node.flush(|message| {
            if !self.run.loses(&message, now) {
                let latency = self.context.gen_range(LATENCY.start.as_secs_f64()..=LATENCY.end.as_secs_f64());
                let to = self.addresses[index(message.to)];
                self.context.emit(Delivery { message }, to, latency);
            }
        });
    }
}

/// Proposes a command to the leader every millisecond.
struct Client {
    context: SimulationContext,
    servers: Vec<Rc<RefCell<Server>>>,
}

impl EventHandler for Client {
    fn on(&mut self, _: Event) {
        self.context.emit_self(Propose, PROPOSAL_INTERVAL.as_secs_f64());
        let mut servers = self.servers.iter().map(|server| server.borrow());
        if let Some(leader) = servers.find(|server| server.node.leads()) {
            self.context.emit_now(Propose, leader.context.id());
        }
    }
}

fn simulate(run: Run) {
    let mut simulation = Simulation::new(run.seed);
    let contexts: Vec<_> = NODES.map(|id| simulation.create_context(format!("n{id}"))).collect();
    let addresses: Vec<Id> = contexts.iter().map(SimulationContext::id).collect();
    let mut servers = Vec::new();
    for (id, context) in NODES.zip(contexts) {
        context.emit_self(Tick, TICK.as_secs_f64());
        let server = Server { node: Node::new(id), context, addresses: addresses.clone(), run };
        let server = Rc::new(RefCell::new(server));
        simulation.add_handler(format!("n{id}"), server.clone());
        servers.push(server);
    }
    if run.workload == Workload::Commands {
        let context = simulation.create_context("client");
        context.emit_self(Propose, PROPOSAL_INTERVAL.as_secs_f64());
        simulation.add_handler("client", Rc::new(RefCell::new(Client { context, servers })));
    }
    simulation.step_until_time(run.length.as_secs_f64());
}

fn main() -> ExitCode {
    peers::measure(simulate)
}
