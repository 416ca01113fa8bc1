//! Answers the clients and the other nodes, through the functions of the test.
//!
//! A library need not say who leads, or whether a failed proposal may still be committed. The store executes
//! each command once, so a node can offer it to all libraries in turn. The client gets its answer only from
//! the store of the node that it has asked.

use crate::parts::process;
use crate::parts::wire::{Failure, Json, Reply, encode, to_json};
use crate::request::{Request, Task};
use crate::store::Operation;
use crate::{Member, Node};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

/// A node waits this many heartbeats for a command, before it offers that to the next node.
const HEARTBEATS_PER_OFFER: u32 = 3;

/// A node gives a command up after this many of the shortest election timeouts.
const TIMEOUTS_PER_COMMAND: u32 = 4;

/// The same for a function of the test.
const TIMEOUTS_PER_FUNCTION: u32 = 10;

/// A function of the test. It blocks its thread, and returns `None` at its time limit.
pub(crate) type Function<R, Input, Output> = Box<dyn Fn(&R, Input, Duration) -> Option<Output> + Send + Sync>;

/// A function that returns why it has failed, if it has.
type Attempt<R, Input> = Function<R, Input, Option<String>>;

pub(crate) struct Functions<R> {
    pub(crate) propose: Option<Attempt<R, Vec<u8>>>,
    pub(crate) read: Option<Attempt<R, ()>>,
    pub(crate) join: Option<Attempt<R, Member>>,
    pub(crate) remove: Option<Attempt<R, Member>>,
    pub(crate) leader: Option<Function<R, (), bool>>,
    pub(crate) operations: BTreeMap<String, Attempt<R, ()>>,
    /// By the type of their request.
    pub(crate) answers: BTreeMap<&'static str, Function<R, (u64, Json), Json>>,
}

// A derived trait would demand the same of `R`.
impl<R> Default for Functions<R> {
    fn default() -> Self {
        Self {
            propose: None,
            read: None,
            join: None,
            remove: None,
            leader: None,
            operations: BTreeMap::new(),
            answers: BTreeMap::new(),
        }
    }
}

pub(crate) struct Service<R> {
    node: Node,
    raft: R,
    functions: Functions<R>,
    /// The number of the node that has got the last offer of a command.
    proposer: AtomicUsize,
}

impl<R: Send + Sync + 'static> Service<R> {
    /// Answers all requests from now on.
    pub(crate) async fn listen(node: Node, raft: R, functions: Functions<R>) {
        let proposer = AtomicUsize::new(node.number());
        let service = Arc::new(Self { node, raft, functions, proposer });
        process::listen(move |request, _| Arc::clone(&service).answer(request)).await;
    }

    async fn answer(self: Arc<Self>, request: Request) -> Reply {
        match request {
            Request::Execute(operation) => self.execute(operation).await,
            Request::Anywhere(task) => self.perform_anywhere(task).await,
            Request::Here(task) => self.perform_at(self.node.number(), task).await,
            Request::Progress => Ok(encode(&self.node.replica().progress())),
            Request::Call { from, kind, body } => {
                self.on_thread(move |service| service.answer_call(from, &kind, body)).await
            }
        }
    }

    async fn execute(self: &Arc<Self>, operation: Operation) -> Reply {
        let (command, answer) = self.node.replica().create(operation);
        let mut refusal = String::new();
        let limit = *self.node.election_timeout().start() * TIMEOUTS_PER_COMMAND;
        tokio::select! {
            biased;
            Ok(answer) = answer => return Ok(encode(&answer)),
            () = sleep(limit) => {}
            () = self.offer(to_json(&command), &mut refusal) => {}
        }
        Err(Failure::Unknown(format!("the node has not applied the command in time{refusal}")))
    }

    /// Offers a command to the nodes in turn, for ever. Keeps the last refusal of this node's library.
    async fn offer(self: &Arc<Self>, command: String, refusal: &mut String) {
        let heartbeat = self.node.heartbeat();
        loop {
            for number in self.all_from(self.proposer.load(Ordering::Relaxed)) {
                self.proposer.store(number, Ordering::Relaxed);
                let deadline = Instant::now() + heartbeat * HEARTBEATS_PER_OFFER;
                match timeout_at(deadline, self.perform_at(number, Task::Propose(command.clone()))).await {
                    Ok(Err(failure)) if number == self.node.number() => *refusal = format!("; {failure}"),
                    Ok(Err(_)) => {}
                    Ok(Ok(_)) | Err(_) => sleep_until(deadline).await,
                }
            }
            sleep(heartbeat).await;
        }
    }

    /// Returns the first success of any node, or else the failure of this one.
    async fn perform_anywhere(self: &Arc<Self>, task: Task) -> Reply {
        let own = self.perform_at(self.node.number(), task.clone()).await;
        if own.is_ok() {
            return own;
        }

        for number in self.all_from(self.node.number()).skip(1) {
            if let Ok(answer) = self.perform_at(number, task.clone()).await {
                return Ok(answer);
            }
        }
        own
    }

    /// Returns the numbers of all nodes, beginning with this one.
    fn all_from(&self, first: usize) -> impl Iterator<Item = usize> + use<R> {
        (first..self.node.count()).chain(0..first)
    }

    async fn perform_at(self: &Arc<Self>, number: usize, task: Task) -> Reply {
        if number == self.node.number() {
            self.on_thread(|service| service.perform(task)).await
        } else {
            self.node.link(number).call(Request::Here(task), &[]).await
        }
    }

    async fn on_thread(self: &Arc<Self>, work: impl FnOnce(&Self) -> Reply + Send + 'static) -> Reply {
        let service = Arc::clone(self);
        tokio::task::spawn_blocking(move || work(&service)).await.expect("a panic ends the process")
    }

    fn perform(&self, task: Task) -> Reply {
        let Functions { propose, read, join, remove, leader, operations, .. } = &self.functions;
        match task {
            Task::Propose(command) => self.attempt("propose", propose.as_ref(), command.into_bytes()),
            Task::Read(key) => {
                // A read changes nothing, whatever has happened to it.
                self.attempt("read", read.as_ref(), ()).map_err(|why| Failure::Refused(why.to_string()))?;
                Ok(encode(&self.node.replica().read(&key)))
            }
            Task::Join(number) => self.attempt("join", join.as_ref(), self.node.member(number)),
            Task::Remove(number) => self.attempt("remove", remove.as_ref(), self.node.member(number)),
            Task::Leads => Ok(encode(&self.call("leader", leader.as_ref(), ())?)),
            Task::Administer(name) => self.attempt(&name, operations.get(&name), ()),
        }
    }

    fn answer_call(&self, from: u64, kind: &str, body: Json) -> Reply {
        let Some(answer) = self.functions.answers.get(kind) else {
            panic!("the test answers no request of the type `{kind}`: add `.answer(FUNCTION)` for it")
        };
        self.call("answer", Some(answer), (from, body))
    }

    fn attempt<Input>(&self, name: &str, function: Option<&Attempt<R, Input>>, input: Input) -> Reply {
        match self.call(name, function, input)? {
            None => Ok(encode(&())),
            Some(why) => Err(Failure::Unknown(format!("`{name}` has returned {why}"))),
        }
    }

    fn call<Input, Output>(
        &self,
        name: &str,
        function: Option<&Function<R, Input, Output>>,
        input: Input,
    ) -> Result<Output, Failure> {
        let function = function.expect("a client asks only for what the test has");
        let limit = *self.node.election_timeout().start() * TIMEOUTS_PER_FUNCTION;
        let output = function(&self.raft, input, limit);
        output.ok_or_else(|| Failure::Unknown(format!("`{name}` has not returned in time")))
    }
}
