//! Tests of one node, driven by hand. `examples/small-tokio-raft` tests whole clusters.

mod calls;
mod fields;
mod reports;
mod runtime;
mod storage;

use crate::adapter::server::Settings;
use crate::adapter::server::{Body, Packet};
use crate::node::TokioNode;
use crate::{Adapter, Server, Status, lock, reply_facts};
use core::convert::Infallible;
use seaworthy_node::{
    Action, Actions, Configuration, Entry, EntryKind, Event, LocalTime, MessageFacts, Node, NodeId, Options,
    Payload, Refusal, Start, Term, Timer,
};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const MS: u64 = 1_000_000;

/// What the task of a test can reach. Clones share it.
#[derive(Clone)]
struct Probe {
    server: Server<Self>,
    log: Log,
    started: Instant,
    status: Arc<Mutex<Option<Status>>>,
}

type Log = Arc<Mutex<Vec<String>>>;
type Script = Box<dyn Fn(Probe) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

struct Setup {
    script: Script,
    log: Log,
    start_delay: Duration,
}

impl Probe {
    /// Logs a text with the time since the start.
    fn log(&self, text: impl core::fmt::Display) {
        lock(&self.log).push(format!("{:?} {text}", self.started.elapsed()));
    }
}

impl Adapter for Probe {
    type Request = MessageFacts;
    /// A term, and whether the request has succeeded.
    type Reply = (u64, bool);
    type Settings = Setup;

    async fn start(setup: &Setup, server: Server<Self>) -> Self {
        let probe =
            Self { server, log: Arc::clone(&setup.log), started: Instant::now(), status: Arc::default() };
        sleep(setup.start_delay).await;
        tokio::spawn((setup.script)(probe.clone()));
        probe
    }

    async fn serve(&self, from: NodeId, request: MessageFacts) -> Option<(u64, bool)> {
        self.log(format!("serves {}", from.0));
        Some((request.term(), true))
    }

    /// Refuses after as many milliseconds as the command has bytes.
    async fn propose(&self, command: Payload) -> Result<(), Refusal> {
        sleep(millis(command.as_slice().len() as u64)).await;
        Err(Refusal::NotLeader { leader: None })
    }

    /// Refuses a transfer after as many milliseconds as the id of its target says, and all else at once.
    async fn handle(&self, event: Event<Infallible>) -> Result<(), Refusal> {
        let Event::Transfer { to } = event else { return Err(Refusal::NoSnapshot) };
        sleep(millis(to.0.into())).await;
        Err(Refusal::NotAMember(to))
    }

    fn status(&self) -> Option<Status> {
        *lock(&self.status)
    }

    fn describe(request: &MessageFacts) -> MessageFacts {
        *request
    }

    fn describe_reply(request: MessageFacts, reply: &(u64, bool)) -> MessageFacts {
        reply_facts(request, reply.0, reply.1)
    }
}

/// A node with a host that only records.
struct Rig {
    node: TokioNode<Probe>,
    host: Actions<Packet<Probe>>,
    log: Log,
    wakes_at: u64,
    /// The actions besides timers, each with its time.
    actions: Vec<(u64, Action<Packet<Probe>>)>,
}

/// Returns the start of node 0 of three. Its calls time out after 300 ms.
fn start(seed: u64) -> Start {
    let voters = Configuration::of_voters(&[0, 1, 2].map(NodeId)).unwrap();
    let options =
        Options { heartbeat_ns: 25 * MS, election_timeout_ns: (150 * MS, 300 * MS), ..Options::default() };
    let mut start = Start::new(NodeId(0), voters, options);
    start.seed = seed;
    start
}

fn setup<F: Future<Output = ()> + Send + 'static>(
    script: impl Fn(Probe) -> F + Send + Sync + 'static,
) -> Setup {
    Setup {
        script: Box::new(move |probe| Box::pin(script(probe))),
        log: Log::default(),
        start_delay: Duration::ZERO,
    }
}

impl Rig {
    fn new<F: Future<Output = ()> + Send + 'static>(
        script: impl Fn(Probe) -> F + Send + Sync + 'static,
    ) -> Self {
        Self::with(&start(0), setup(script), false)
    }

    fn with(start: &Start, setup: Setup, has_blocking_storage: bool) -> Self {
        let log = Arc::clone(&setup.log);
        let mut host = Actions::default();
        let settings = Settings {
            adapter: Arc::new(setup),
            has_blocking_storage,
            hidden: crate::sight::Hidden::default(),
            sight: None,
        };
        let node = TokioNode::start(&settings, start, &mut host);
        let mut rig = Self { node, host, log, wakes_at: u64::MAX, actions: Vec::new() };
        rig.collect();
        rig
    }

    fn collect(&mut self) {
        let now = self.host.now.0;
        for action in self.host.list.drain(..) {
            match action {
                Action::SetTimer(Timer::Batch, range) => self.wakes_at = now + range.max_ns,
                action => self.actions.push((now, action)),
            }
        }
    }

    fn handle(&mut self, event: Event<Packet<Probe>>) {
        self.node.handle(event, &mut self.host);
        self.collect();
    }

    /// Fires the node's timer as a host would, until the clock shows this many nanoseconds.
    fn run_to(&mut self, time: u64) {
        while self.wakes_at <= time {
            self.host.now = LocalTime(core::mem::replace(&mut self.wakes_at, u64::MAX));
            self.handle(Event::Timer(Timer::Batch));
        }
        self.host.now = LocalTime(time);
    }

    fn request(&mut self, from: u16, request: MessageFacts) {
        self.handle(Event::Message {
            from: NodeId(from),
            message: Packet::new(Body::Request { call: Some(7), request }),
        });
    }

    fn log(&self) -> Vec<String> {
        lock(&self.log).clone()
    }

    fn take_actions(&mut self) -> Vec<Action<Packet<Probe>>> {
        self.actions.drain(..).map(|(_, action)| action).collect()
    }
}

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

const fn append(term: u64, commit: u64) -> MessageFacts {
    MessageFacts::AppendEntries { term, prev_index: 0, prev_term: 0, entries: 0, commit }
}

const fn noop(term: u64) -> Entry {
    Entry { term: Term(term), kind: EntryKind::Noop }
}

fn command(term: u64, text: &str) -> Entry {
    Entry { term: Term(term), kind: EntryKind::Command(Payload::new(text.as_bytes())) }
}
