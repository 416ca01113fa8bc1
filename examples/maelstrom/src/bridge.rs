//! Carries the lines of one program to the other nodes, and turns the requests of clients into such lines.
//!
//! Node 0 is `n0`. Each request has a client of its own, such as `c7`, whose number modulo the number of
//! nodes is the node that waits for the reply. So any node can answer a request that was forwarded to it.

use crate::numbers::Numbers;
use seaworthy_library::parts::process::{self, or_stop};
use seaworthy_library::parts::wire::{Failure, Peer, Reply, encode};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::Ipv4Addr;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, mpsc};
use std::thread;
use std::time::{Duration, SystemTime};
use tokio::sync::oneshot;

/// How long a message may take to another node, and how long a request waits for its reply.
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// The error for a node or a service that does not exist, and that for such a key.
const NODE_NOT_FOUND: u64 = 1;
const KEY_NOT_FOUND: u64 = 20;

/// The errors after which an operation has certainly had no effect.
const DEFINITE_ERRORS: [u64; 9] = [NODE_NOT_FOUND, 10, 11, 12, 14, KEY_NOT_FOUND, 21, 22, 30];

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    Read {
        key: String,
    },
    Write {
        key: String,
        value: String,
    },
    Cas {
        key: String,
        from: String,
        to: String,
    },
    /// A line that the program of another node has printed.
    Line(String),
}

/// The parts of a message that decide where it goes.
#[derive(Deserialize)]
struct Message {
    dest: String,
    body: Value,
}

pub(crate) struct Bridge {
    index: usize,
    peers: Vec<Peer>,
    to_program: mpsc::Sender<String>,
    numbers: Mutex<Numbers>,
    /// Counts the requests. It begins at the time, so that a reply from before a restart fits none.
    requests: AtomicU64,
    /// The requests that wait for their reply, by the name of their client.
    waiting: Mutex<BTreeMap<String, oneshot::Sender<Value>>>,
}

impl Bridge {
    /// Runs the program as the node with this index, and returns its exit status.
    pub(crate) async fn run(index: usize, ips: &[Ipv4Addr], mut program: Command) -> ExitCode {
        let spawned = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = or_stop(&format!("starting {}", program.get_program().display()), spawned);
        let mut input = child.stdin.take().expect("it is piped");
        let output = child.stdout.take().expect("it is piped");

        // A program that does not read must not block the runtime.
        let (to_program, lines) = mpsc::channel::<String>();
        thread::spawn(move || lines.iter().try_for_each(|line| input.write_all((line + "\n").as_bytes())));

        let millis = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() % 100_000_000;
        let bridge = Arc::new(Self {
            index,
            peers: ips.iter().map(|ip| Peer::new(*ip, TIME_LIMIT)).collect(),
            to_program,
            numbers: Mutex::new(Numbers::open(index)),
            requests: AtomicU64::new(millis as u64),
            waiting: Mutex::default(),
        });
        tokio::spawn(Arc::clone(&bridge).serve());

        // This thread runs no tasks, so it may block.
        for line in BufReader::new(output).lines() {
            bridge.route(or_stop("reading the program's output", line));
        }
        let status = or_stop("waiting for the program", child.wait());
        ExitCode::from(status.code().or(status.signal().map(|signal| 128 + signal)).unwrap_or(1) as u8)
    }

    /// Initialises the program, and then passes all requests to it.
    async fn serve(self: Arc<Self>) {
        let nodes = Vec::from_iter((0..self.peers.len()).map(|index| format!("n{index}")));
        _ = self.ask(json!({ "type": "init", "node_id": nodes[self.index], "node_ids": nodes })).1.await;
        process::listen(move |request, _| Arc::clone(&self).answer(request)).await;
    }

    async fn answer(self: Arc<Self>, request: Request) -> Reply {
        let number = |text| lock(&self.numbers).number_of(text);
        let body = match &request {
            Request::Line(line) => {
                self.route(line.clone());
                return Ok(encode(&()));
            }
            Request::Read { key } => json!({ "type": "read", "key": number(key) }),
            Request::Write { key, value } => {
                json!({ "type": "write", "key": number(key), "value": number(value) })
            }
            Request::Cas { key, from, to } => {
                json!({ "type": "cas", "key": number(key), "from": number(from), "to": number(to) })
            }
        };

        let success = format!("{}_ok", body["type"].as_str().unwrap_or_default());
        let (client, reply) = self.ask(body);
        let reply = tokio::time::timeout(TIME_LIMIT, reply).await;
        lock(&self.waiting).remove(&client);
        let reply = reply.map_err(Failure::unknown)?.map_err(Failure::unknown)?;

        let code = reply["code"].as_u64();
        if reply["type"] == success {
            let value = reply.get("value").filter(|value| !value.is_null());
            Ok(encode(&value.map(|value| lock(&self.numbers).text_of(value))))
        } else if code == Some(KEY_NOT_FOUND) && matches!(request, Request::Read { .. }) {
            Ok(encode(&None::<String>))
        } else if code.is_some_and(|code| DEFINITE_ERRORS.contains(&code)) {
            Err(Failure::Refused(reply.to_string()))
        } else {
            Err(Failure::unknown(reply))
        }
    }

    /// Gives the program a request. Returns the name of its client, and the receiver of the reply's body.
    fn ask(&self, mut body: Value) -> (String, oneshot::Receiver<Value>) {
        let count = self.requests.fetch_add(1, Ordering::Relaxed);
        let client = format!("c{}", count * self.peers.len() as u64 + self.index as u64);
        let (sender, reply) = oneshot::channel();
        lock(&self.waiting).insert(client.clone(), sender);

        body["msg_id"] = 1.into();
        self.tell_program(&client, body);
        (client, reply)
    }

    fn tell_program(&self, from: &str, body: Value) {
        let message = json!({ "src": from, "dest": format!("n{}", self.index), "body": body });
        _ = self.to_program.send(message.to_string());
    }

    /// Passes a line of any program on to its receiver.
    fn route(self: &Arc<Self>, line: String) {
        let Message { dest, body } = serde_json::from_str(&line).unwrap_or_else(|error| {
            panic!("the program must print only messages, and log to standard error: {error}: {line:.200}")
        });

        match self.node_of(&dest) {
            None => {
                let text = format!("Seaworthy has no `{dest}`");
                let error = json!({
                    "type": "error", "in_reply_to": body["msg_id"], "code": NODE_NOT_FOUND, "text": text
                });
                self.tell_program(&dest, error);
            }
            Some(node) if node != self.index => {
                let bridge = Arc::clone(self);
                tokio::spawn(
                    async move { bridge.peers[node].call::<IgnoredAny>(Request::Line(line), &[]).await },
                );
            }
            Some(_) if dest.starts_with('n') => _ = self.to_program.send(line),
            Some(_) => {
                if let Some(client) = lock(&self.waiting).remove(&dest) {
                    _ = client.send(body);
                }
            }
        }
    }

    /// Returns the index of the node that takes the messages for a node or a client.
    fn node_of(&self, name: &str) -> Option<usize> {
        let (kind, number) = name.split_at_checked(1)?;
        let number: usize = number.parse().ok()?;
        match kind {
            "n" if number < self.peers.len() => Some(number),
            "c" => Some(number % self.peers.len()),
            _ => None,
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a panic ends the process")
}
