//! Answers the hello, and runs all tasks concurrently in one future.

use crate::Result;
use crate::connections::{Connections, Failure};
use crate::events::Events;
use crate::executor::BoxFuture;
use crate::protocol::{BUG_STATUS, Hello, Message, Node, Request, VERSION, give_up, parse};
use crate::task::Task;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::task::{Context, Poll};

/// A client needs both operations of one of these pairs.
const PAIRS: [[&str; 2]; 5] =
    [["put", "get"], ["append", "read"], ["publish", "read"], ["enqueue", "dequeue"], ["execute", "ping"]];

static HELLO: OnceLock<Hello> = OnceLock::new();
static OUTPUTS: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Returns the nodes with which the cluster begins.
///
/// # Panics
/// Before the first operation.
#[track_caller]
pub fn founders() -> &'static [Node] {
    &HELLO.get().expect("only operations ask for the initial members").initial_members
}

/// Returns the users that `setup` must create, without their permission. Only a run with `permit` has any.
///
/// # Panics
/// Before the first operation.
#[track_caller]
pub fn users() -> &'static [String] {
    &HELLO.get().expect("only operations ask for the users").users
}

/// Returns the value of a setting at the beginning of the run, as a text such as `"false"` or `"64"`.
///
/// # Panics
/// Before the first operation, or unless the client [declares](crate::Client::settings) the setting.
#[track_caller]
pub fn setting(name: &str) -> &'static str {
    let Some(value) = HELLO.get().expect("only operations ask for settings").settings.get(name) else {
        panic!("the client reads the setting `{name}`: declare it with `Client::settings`")
    };
    value
}

/// Returns what a hook has printed, or an error if none has so far.
pub fn output(name: &str) -> Result<String> {
    let outputs = OUTPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    outputs.get(name).cloned().ok_or_else(|| format!("there is no output `{name}` so far").into())
}

/// The further fields of a success, or a failure.
pub(crate) type Outcome = Result<Message, Failure>;

/// Erases the type of the function that runs a task.
pub(crate) trait Handler<C> {
    fn handle<'a>(&'a self, connections: &'a Connections<C>, request: &'a Request) -> BoxFuture<'a, Outcome>;
}

impl<C, F: AsyncFn(&Connections<C>, &Request) -> Outcome> Handler<C> for F {
    fn handle<'a>(&'a self, connections: &'a Connections<C>, request: &'a Request) -> BoxFuture<'a, Outcome> {
        Box::pin(self(connections, request))
    }
}

pub(crate) type Handlers<C> = BTreeMap<String, Box<dyn Handler<C>>>;

/// All that a client can do and promises.
pub(crate) struct Offer<C> {
    pub(crate) connections: Connections<C>,
    pub(crate) operations: Handlers<C>,
    pub(crate) administration: Handlers<C>,
    pub(crate) invariants: Handlers<C>,
    pub(crate) has_stale_reads: bool,
    pub(crate) is_consecutive: bool,
    pub(crate) redelivers: bool,
    pub(crate) is_ordered: bool,
    pub(crate) is_cumulative: bool,
    pub(crate) detaches: bool,
    pub(crate) deduplicates: bool,
    pub(crate) value_max: usize,
    pub(crate) settings: Vec<String>,
}

impl<C> Offer<C> {
    /// Panics unless the operations are enough for a run.
    pub(crate) fn assert_complete(&self) {
        let has = |name: &str| self.operations.contains_key(name);
        if PAIRS.iter().any(|[first, second]| has(first) && has(second)) {
            return;
        }

        for [first, second] in PAIRS {
            assert!(!has(first), "the client has `{first}`, so it also needs `{second}`");
            assert!(!has(second), "the client has `{second}`, so it also needs `{first}`");
        }
        panic!(
            "a client needs `put` and `get`, or `append` and `read`, or `enqueue` and `dequeue`, or \
             `execute` and `ping`"
        );
    }

    /// Runs tasks until the process ends.
    pub(crate) async fn serve(&self) {
        let events = Events::start();
        let mut tasks = Vec::new();
        poll_fn(|context| {
            if catch_unwind(AssertUnwindSafe(|| self.poll(&events, &mut tasks, context))).is_err() {
                process::exit(BUG_STATUS);
            }
            Poll::Pending
        })
        .await
    }

    fn poll<'a>(
        &'a self,
        events: &Arc<Events>,
        tasks: &mut Vec<BoxFuture<'a, ()>>,
        context: &mut Context<'_>,
    ) {
        let input = events.take_input(context.waker());
        for line in input.lines {
            if HELLO.get().is_some() {
                let mut request: Request = parse(&line);
                if let Some(outputs) = request.outputs.take() {
                    *OUTPUTS.lock().unwrap_or_else(PoisonError::into_inner) = outputs;
                }
                tasks.push(Box::pin(self.run(Arc::clone(events), request)));
            } else {
                HELLO.get_or_init(|| parse(&line));
                self.description().emit();
            }
        }

        // There are few tasks, so they share one waker. Each renews its alarm when it is polled.
        tasks.retain_mut(|task| task.as_mut().poll(context).is_pending());
        if input.has_ended {
            process::exit(0);
        }
    }

    fn description(&self) -> Message {
        let names = |handlers: &Handlers<C>| handlers.keys().cloned().collect::<Vec<_>>();
        let mut message = Message::of("protocol", VERSION)
            .with("operations", names(&self.operations))
            .with("administer", names(&self.administration))
            .with("stale_reads", self.has_stale_reads)
            .with("consecutive", self.is_consecutive)
            .with("redelivers", self.redelivers)
            .with("deduplicates", self.deduplicates)
            .with("value_max", self.value_max);
        if self.is_ordered {
            message = message.with("ordered", true);
        }
        if self.is_cumulative {
            message = message.with("cumulative", true);
        }
        if self.detaches {
            message = message.with("detaches", true);
        }
        if !self.settings.is_empty() {
            message = message.with("settings", &self.settings);
        }
        if self.invariants.is_empty() { message } else { message.with("invariants", names(&self.invariants)) }
    }

    /// Runs a task, and prints its result.
    async fn run(&self, events: Arc<Events>, request: Request) {
        let (handlers, name) = match request.operation.as_str() {
            "administer" => (&self.administration, request.name()),
            "invariant" => (&self.invariants, request.name()),
            operation => (&self.operations, operation),
        };
        let Some(handler) = handlers.get(name) else { give_up(format_args!("does not offer `{name}`")) };

        let outcome = Task::run(events, &request, handler.handle(&self.connections, &request)).await;

        let message = Message::of("task", request.task);
        match outcome {
            Ok(fields) => message.with("result", "ok").and(&fields).emit(),
            Err(failure) => message.with("result", failure.kind).with_text("error", &failure.error).emit(),
        }
    }
}
