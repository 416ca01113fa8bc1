//! The workloads on turmoil, over UDP and with its tick of 1 ms.

use peers::{LATENCY, Message, NODES, Node, PARTITION, PROPOSAL_INTERVAL, Run, TICK, Workload, index};
use prost::Message as _;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use turmoil::net::UdpSocket;

const PORT: u16 = 9000;

fn host(id: u64) -> String {
    format!("n{id}")
}

async fn serve(id: u64, workload: Workload) -> turmoil::Result {
    let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
    let addresses: Vec<_> = NODES.map(|id| SocketAddr::new(turmoil::lookup(host(id)), PORT)).collect();
    let mut node = Node::new(id);
    let mut next_tick = Instant::now() + TICK;
    let mut next_proposal = Instant::now();
    let mut buffer = vec![0; 1 << 16];
    let mut outbox = Vec::new();
    let has_commands = workload == Workload::Commands;

    loop {
        tokio::select! {
            biased;
            received = socket.recv_from(&mut buffer) => {
                let (length, _) = received?;
                node.receive(Message::decode(&buffer[..length])?);
            }
            () = sleep_until(next_tick) => {
                node.tick();
                next_tick += TICK;
            }
            () = sleep_until(next_proposal), if has_commands && node.leads() => {
                let now = Instant::now();
                while next_proposal <= now {
                    node.propose();
                    next_proposal += PROPOSAL_INTERVAL;
                }
            }
        }

        if has_commands && !node.leads() {
            next_proposal = Instant::now() + PROPOSAL_INTERVAL;
        }

        node.flush(|message| outbox.push(message));
        for message in outbox.drain(..) {
            socket.send_to(&message.encode_to_vec(), addresses[index(message.to)]).await?;
        }
    }
}

fn step_until(simulation: &mut turmoil::Sim<'_>, end: Duration) {
    while simulation.elapsed() < end {
        simulation.step().expect("no host fails");
    }
}

fn simulate(run: Run) {
    let mut simulation = turmoil::Builder::new()
        .simulation_duration(run.length + Duration::from_secs(1))
        .tick_duration(Duration::from_millis(1))
        .min_message_latency(LATENCY.start)
        .max_message_latency(LATENCY.end)
        .udp_capacity(4096)
        .rng_seed(run.seed)
        .build();
    for id in NODES {
        simulation.host(host(id), move || serve(id, run.workload));
    }

    if run.workload == Workload::Partition {
        step_until(&mut simulation, PARTITION.start);
        for (from, to) in peers::cut_links() {
            simulation.partition(host(from), host(to));
        }
        step_until(&mut simulation, PARTITION.end);
        for (from, to) in peers::cut_links() {
            simulation.repair(host(from), host(to));
        }
    }
    step_until(&mut simulation, run.length);
}

fn main() -> ExitCode {
    peers::measure(simulate)
}
