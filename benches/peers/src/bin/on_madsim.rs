//! The workloads on madsim. Messages are passed as values, without encoding.
//!
//! Each send and receive of madsim waits up to a millisecond, so one task handles only about one message in
//! that time. W2 needs more: there each message is sent by a task of its own, and each node has 16 tasks that
//! receive.

use madsim::net::{Endpoint, NetSim};
use madsim::runtime::Runtime;
use madsim::task::spawn;
use madsim::time::{Instant, sleep_until};
use peers::{LATENCY, Message, NODES, Node, PARTITION, PROPOSAL_INTERVAL, Run, TICK, Workload, index};
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

/// The tag that madsim matches sends and receives by.
const TAG: u64 = 1;

/// Returns the address of a node in the simulated network.
fn address(id: u64) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, id as u8], 9000))
}

struct Server {
    node: Mutex<Node>,
    endpoint: Endpoint,
    is_parallel: bool,
}

impl Server {
    /// Gives the node an input, and sends what follows from it.
    async fn handle<T>(self: &Arc<Self>, outbox: &mut Vec<Message>, input: impl FnOnce(&mut Node) -> T) -> T {
        let result = {
            let mut node = self.node.lock().expect("no task panics");
            let result = input(&mut node);
            node.flush(|message| outbox.push(message));
            result
        };
        for message in outbox.drain(..) {
            if self.is_parallel {
                spawn(self.clone().send(message));
            } else {
                self.clone().send(message).await;
            }
        }
        result
    }

    async fn send(self: Arc<Self>, message: Message) {
        let to = address(message.to);
        self.endpoint.send_to_raw(to, TAG, Box::new(message)).await.expect("the address is valid");
    }

    async fn receive(self: Arc<Self>) {
        let mut outbox = Vec::new();
        while let Ok((payload, _)) = self.endpoint.recv_from_raw(TAG).await {
            let message = *payload.downcast().expect("nodes send only messages");
            self.handle(&mut outbox, |node| node.receive(message)).await;
        }
    }

    async fn propose(self: Arc<Self>) {
        let mut outbox = Vec::new();
        let mut next = Instant::now();
        loop {
            sleep_until(next).await;
            let propose = |node: &mut Node| {
                node.propose();
                node.leads()
            };
            // A follower looks less often.
            next += if self.handle(&mut outbox, propose).await { PROPOSAL_INTERVAL } else { TICK };
        }
    }
}

async fn serve(id: u64, workload: Workload) {
    let endpoint = Endpoint::bind(address(id)).await.expect("the address is free");
    let has_commands = workload == Workload::Commands;
    let server = Arc::new(Server { node: Mutex::new(Node::new(id)), endpoint, is_parallel: has_commands });
    for _ in 0..if has_commands { 16 } else { 1 } {
        spawn(server.clone().receive());
    }
    if has_commands {
        spawn(server.clone().propose());
    }
    let mut outbox = Vec::new();
    let mut next = Instant::now();
    loop {
        next += TICK;
        sleep_until(next).await;
        server.handle(&mut outbox, Node::tick).await;
    }
}

fn simulate(run: Run) {
    let mut config = madsim::Config::default();
    config.net.send_latency = LATENCY;
    let runtime = Runtime::with_seed_and_config(run.seed, config);

    let start = |id| {
        let host = runtime.create_node().ip(address(id).ip()).build();
        host.spawn(serve(id, run.workload));
        host.id()
    };
    let hosts: Vec<_> = NODES.map(start).collect();

    runtime.block_on(async move {
        let begin = Instant::now();
        if run.workload == Workload::Partition {
            let network = NetSim::current();
            let links = || peers::cut_links().map(|(from, to)| (hosts[index(from)], hosts[index(to)]));
            sleep_until(begin + PARTITION.start).await;
            for (from, to) in links() {
                network.clog_link(from, to);
            }
            sleep_until(begin + PARTITION.end).await;
            for (from, to) in links() {
                network.unclog_link(from, to);
            }
        }
        sleep_until(begin + run.length).await;
    });
}

fn main() -> ExitCode {
    peers::measure(simulate)
}
