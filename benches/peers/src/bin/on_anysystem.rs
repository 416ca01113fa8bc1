//! The workloads on anysystem. Its messages are text, so ours travel in hexadecimal.

use anysystem::{Context, Process, System};
use peers::{LATENCY, Message, NODES, Node, PARTITION, PROPOSAL_INTERVAL, Run, TICK, Workload, index};
use prost::Message as _;
use std::process::ExitCode;

/// The names of the hosts.
const NAMES: [&str; 5] = ["n1", "n2", "n3", "n4", "n5"];
/// The name of the process on each.
const PROCESSES: [&str; 5] = ["p1", "p2", "p3", "p4", "p5"];

fn encode(message: &Message) -> String {
    let digit = |value: u8| char::from(b"0123456789abcdef"[usize::from(value)]);
    let bytes = message.encode_to_vec();
    let mut text = String::with_capacity(2 * bytes.len());
    for byte in &bytes {
        text.extend([digit(byte >> 4), digit(byte & 15)]);
    }
    text
}

fn decode(text: &str) -> Result<Message, String> {
    let value = |digit: u8| if digit <= b'9' { digit - b'0' } else { digit - b'a' + 10 };
    let bytes: Vec<u8> =
        text.as_bytes().chunks_exact(2).map(|pair| value(pair[0]) << 4 | value(pair[1])).collect();
    Message::decode(&bytes[..]).map_err(|error| error.to_string())
}

struct Server {
    node: Node,
    workload: Workload,
    has_proposal_timer: bool,
}

/// anysystem needs the trait for its model checker, which does not run here.
impl Clone for Server {
    fn clone(&self) -> Self {
        panic!("a node of the `raft` crate cannot be cloned")
    }
}

impl Server {
    fn flush(&mut self, context: &mut Context) {
        self.node.flush(|message| {
            let text = anysystem::Message::new("raft".to_string(), encode(&message));
            context.send(text, PROCESSES[index(message.to)].to_string());
        });
        if self.workload == Workload::Commands && !self.has_proposal_timer && self.node.leads() {
            self.has_proposal_timer = true;
            context.set_timer("propose", PROPOSAL_INTERVAL.as_secs_f64());
        }
    }
}

impl Process for Server {
    fn on_start(&mut self, context: &mut Context) -> Result<(), String> {
        context.set_timer("tick", TICK.as_secs_f64());
        Ok(())
    }

    fn on_message(
        &mut self,
        message: anysystem::Message,
        _: String,
        context: &mut Context,
    ) -> Result<(), String> {
        self.node.receive(decode(&message.data)?);
        self.flush(context);
        Ok(())
    }

    fn on_local_message(&mut self, _: anysystem::Message, _: &mut Context) -> Result<(), String> {
        Err("no workload has local messages".to_string())
    }

    fn on_timer(&mut self, timer: String, context: &mut Context) -> Result<(), String> {
        if timer == "tick" {
            context.set_timer("tick", TICK.as_secs_f64());
            self.node.tick();
        } else {
            self.has_proposal_timer = false;
            self.node.propose();
        }
        self.flush(context);
        Ok(())
    }
}

fn simulate(run: Run) {
    let mut system = System::new(run.seed);
    let set_latency =
        |system: &System| system.network().set_delays(LATENCY.start.as_secs_f64(), LATENCY.end.as_secs_f64());
    set_latency(&system);

    for id in NODES {
        let server = Server { node: Node::new(id), workload: run.workload, has_proposal_timer: false };
        system.add_node(NAMES[index(id)]);
        system.add_process(PROCESSES[index(id)], Box::new(server), NAMES[index(id)]);
    }

    let mut rest = run.length;
    if run.workload == Workload::Partition {
        system.step_for_duration(PARTITION.start.as_secs_f64());
        system.network().make_partition(&NAMES[..2], &NAMES[2..]);
        system.step_for_duration((PARTITION.end - PARTITION.start).as_secs_f64());
        system.network().reset();
        set_latency(&system);
        rest -= PARTITION.end;
    }
    system.step_for_duration(rest.as_secs_f64());
}

fn main() -> ExitCode {
    peers::measure(simulate)
}
