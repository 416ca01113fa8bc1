//! The operations that a client can offer.

use crate::connections::{Connections, attempt};
use crate::protocol::{Message, Node, Request, Transaction};
use crate::serve::{Handler, Handlers, Offer, Outcome};
use crate::task::Task;
use crate::watcher::Watcher;
use crate::{Result, invariant};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

/// The simulator sets this variable to 1 for every client.
const VARIABLE: &str = "SEAWORTHY_CLIENT";

/// Keys with their values.
pub type Found = BTreeMap<String, String>;

/// The operations of a server, on connections of the type `C`.
///
/// It needs `put` and `get`, or `append` and `read`, or `enqueue` and `dequeue`, or `execute` and `ping`.
/// A connection serves one operation at a time, and is dropped after an unknown outcome.
/// An empty value counts as none.
#[must_use = "a client does nothing until `serve` is awaited"]
pub struct Client<C> {
    offer: Offer<C>,
}

impl<C: 'static> Client<C> {
    /// Creates a client from the function that connects to one node.
    pub fn new(connect: impl AsyncFn(&Node) -> Result<C> + 'static) -> Self {
        let offer = Offer {
            connections: Connections::new(connect),
            operations: Handlers::new(),
            administration: Handlers::new(),
            invariants: Handlers::new(),
            has_stale_reads: false,
            is_consecutive: false,
            redelivers: false,
            is_ordered: false,
            is_cumulative: false,
            detaches: false,
            deduplicates: false,
            value_max: 0,
            settings: Vec::new(),
        };
        Self { offer }
    }

    /// Says whether a read may return an old state, such as that of a follower.
    pub fn stale_reads(mut self, has_stale_reads: bool) -> Self {
        self.offer.has_stale_reads = has_stale_reads;
        self
    }

    /// Says whether positions or revisions rise by one, so that a watch must see every number.
    pub fn consecutive(mut self, is_consecutive: bool) -> Self {
        self.offer.is_consecutive = is_consecutive;
        self
    }

    /// Says whether a watch of the log may report an entry again, and out of order.
    ///
    /// In the end it must report each one. For a queue, it says that a removed message may come again.
    pub fn redelivers(mut self, redelivers: bool) -> Self {
        self.offer.redelivers = redelivers;
        self
    }

    /// Says whether a queue first delivers its messages in the order of their enqueues.
    pub fn ordered(mut self, is_ordered: bool) -> Self {
        self.offer.is_ordered = is_ordered;
        self
    }

    /// Says whether an acknowledgement also removes all earlier messages of the queue.
    pub fn cumulative(mut self, is_cumulative: bool) -> Self {
        self.offer.is_cumulative = is_cumulative;
        self
    }

    /// Says whether a new lease on a key replaces its value, and detaches the key from its earlier lease.
    ///
    /// The workload then gives some keys one lease after another.
    pub fn detaches(mut self, detaches: bool) -> Self {
        self.offer.detaches = detaches;
        self
    }

    /// Says whether the server executes a write only once for each [`write_id`](crate::write_id).
    ///
    /// The simulator then repeats some writes whose outcome is unknown. They must get their first answer.
    pub fn deduplicates(mut self, deduplicates: bool) -> Self {
        self.offer.deduplicates = deduplicates;
        self
    }

    /// Lets some runs write values of up to this many bytes.
    pub fn value_max(mut self, bytes: usize) -> Self {
        self.offer.value_max = bytes;
        self
    }

    /// Declares the configured settings that the client reads with [`setting`](crate::setting).
    pub fn settings<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.offer.settings = names.into_iter().map(String::from).collect();
        self
    }

    /// Prepares a new cluster. It is tried on each node in turn until it succeeds.
    pub fn setup(self, run: impl AsyncFn(&mut C) -> Result<()> + 'static) -> Self {
        self.with("setup", async move |to, _| run(to).await.map(no_fields))
    }

    /// Sets a key to a value.
    pub fn put(self, run: impl AsyncFn(&mut C, &str, &str) -> Result<()> + 'static) -> Self {
        self.with("put", async move |to, request| run(to, request.key(), request.value()).await.map(written))
    }

    /// Returns the value of a key.
    pub fn get(self, run: impl AsyncFn(&mut C, &str) -> Result<Option<String>> + 'static) -> Self {
        self.with("get", async move |to, request| run(to, request.key()).await.map(found))
    }

    /// Takes a key, the expected value and a new one. Returns what it found: the expected value after a swap.
    ///
    /// If the server does not say which other value it found, return [`NoEffect`](crate::NoEffect).
    pub fn compare_and_swap(
        self,
        run: impl AsyncFn(&mut C, &str, Option<&str>, &str) -> Result<Option<String>> + 'static,
    ) -> Self {
        self.with("compare_and_swap", async move |to, request| {
            run(to, request.key(), request.expected(), request.value()).await.map(found)
        })
    }

    /// Removes a key, if it exists.
    pub fn delete(self, run: impl AsyncFn(&mut C, &str) -> Result<()> + 'static) -> Self {
        self.with("delete", async move |to, request| run(to, request.key()).await.map(written))
    }

    /// Returns the keys that begin with a prefix. They must be current, and from one instant.
    pub fn range(self, run: impl AsyncFn(&mut C, &str) -> Result<Found> + 'static) -> Self {
        self.with("range", async move |to, request| run(to, request.key()).await.map(found_keys))
    }

    /// Returns those keys as they were at a revision, or an error if that is compacted or in the future.
    pub fn range_at(self, run: impl AsyncFn(&mut C, &str, u64) -> Result<Found> + 'static) -> Self {
        self.with("range_at", async move |to, request| {
            run(to, request.key(), request.position).await.map(found_keys)
        })
    }

    /// Runs a transaction, and returns the values that it has read.
    ///
    /// If the server aborts it without reading, return [`NoEffect`](crate::NoEffect).
    pub fn transact(self, run: impl AsyncFn(&mut C, Transaction) -> Result<Found> + 'static) -> Self {
        self.with("transact", async move |to, request| run(to, request.transaction()).await.map(found_keys))
    }

    /// Sets a key to a value that is removed after whole seconds. Returns a name for that lease.
    pub fn lease(self, run: impl AsyncFn(&mut C, &str, &str, Duration) -> Result<String> + 'static) -> Self {
        self.with("lease", async move |to, request| {
            let lifetime = Duration::from_millis(request.lifetime_ms);
            Ok(Message::of("lease", run(to, request.key(), request.value(), lifetime).await?))
        })
    }

    /// Renews a lease for its whole lifetime. Returns false if it has ended.
    pub fn renew(self, run: impl AsyncFn(&mut C, &str) -> Result<bool> + 'static) -> Self {
        self.with("renew", async move |to, request| Ok(Message::of("alive", run(to, request.name()).await?)))
    }

    /// Ends a lease, and removes its key.
    pub fn revoke(self, run: impl AsyncFn(&mut C, &str) -> Result<()> + 'static) -> Self {
        self.with("revoke", async move |to, request| run(to, request.name()).await.map(no_fields))
    }

    /// Grants one of the [`users`](crate::users) a permission, or withdraws it.
    pub fn permit(self, run: impl AsyncFn(&mut C, &str, bool) -> Result<()> + 'static) -> Self {
        self.with("permit", async move |to, request| {
            run(to, request.name(), request.allowed).await.map(no_fields)
        })
    }

    /// Does something as a user that needs this permission, and returns whether the server has allowed it.
    ///
    /// It must see every earlier `permit`, and must change no key of other operations.
    pub fn access(self, run: impl AsyncFn(&mut C, &str) -> Result<bool> + 'static) -> Self {
        self.with("access", async move |to, request| {
            Ok(Message::of("allowed", run(to, request.name()).await?))
        })
    }

    /// Takes the place of `append` if the server names no position. Positions must then begin at 1.
    pub fn publish(self, run: impl AsyncFn(&mut C, &str) -> Result<()> + 'static) -> Self {
        self.with("publish", async move |to, request| run(to, request.value()).await.map(no_fields))
    }

    /// Adds a value to the end of the log, and returns its position.
    pub fn append(self, run: impl AsyncFn(&mut C, &str) -> Result<u64> + 'static) -> Self {
        self.with("append", async move |to, request| {
            Ok(Message::of("position", run(to, request.value()).await?))
        })
    }

    /// Returns the value at a position of the log.
    pub fn read(self, run: impl AsyncFn(&mut C, u64) -> Result<Option<String>> + 'static) -> Self {
        self.with("read", async move |to, request| {
            let mut values = Vec::new();
            for &position in &request.positions {
                Task::current().restart_limit();
                values.push(run(to, position).await?);
            }
            Ok(Message::of("values", values))
        })
    }

    /// Adds a message to the queue, and waits until the server confirms it.
    pub fn enqueue(self, run: impl AsyncFn(&mut C, &str) -> Result<()> + 'static) -> Self {
        self.with("enqueue", async move |to, request| run(to, request.value()).await.map(no_fields))
    }

    /// Takes one message from the queue, if one is ready. Without `acknowledge`, this also removes it.
    pub fn dequeue(mut self, run: impl AsyncFn(&mut C) -> Result<Option<String>> + 'static) -> Self {
        let handler = boxed::<C>(async move |connections, request| {
            let mut pooled = connections.take(&request.node).await?;
            let result = attempt(run(&mut pooled.connection)).await;
            pooled.message = result.as_ref().ok().cloned().flatten();
            connections.give_back(&request.node, pooled, result).map(|value| Message::of("value", value))
        });
        self.offer.operations.insert("dequeue".into(), handler);
        self
    }

    /// Removes the message that the last `dequeue` on this connection has returned.
    pub fn acknowledge(mut self, run: impl AsyncFn(&mut C, &str) -> Result<()> + 'static) -> Self {
        let handler = boxed::<C>(async move |connections, request| {
            let mut pooled = connections.take_holder(&request.node, request.value())?;
            let result = attempt(run(&mut pooled.connection, request.value())).await;
            connections.give_back(&request.node, pooled, result).map(no_fields)
        });
        self.offer.operations.insert("acknowledge".into(), handler);
        self
    }

    /// Runs a command of a test's model, and returns its answer.
    ///
    /// Both travel as JSON, which has no infinite floats and no NaN. A command that does not fit the type
    /// `Command` ends the run without a verdict.
    pub fn execute<Command: DeserializeOwned + 'static, Answer: Serialize + 'static>(
        self,
        run: impl AsyncFn(&mut C, Command) -> Result<Answer> + 'static,
    ) -> Self {
        self.with("execute", async move |to, request| run(to, request.command()).await.map(answered))
    }

    /// Answers a query of a test's model, which changes nothing. It travels as in [`Self::execute`].
    pub fn query<Query: DeserializeOwned + 'static, Answer: Serialize + 'static>(
        self,
        run: impl AsyncFn(&mut C, Query) -> Result<Answer> + 'static,
    ) -> Self {
        self.with("query", async move |to, request| run(to, request.command()).await.map(answered))
    }

    /// Succeeds only if the cluster serves through the connection's node, for example a linearizable read.
    ///
    /// Return [`NoEffect`](crate::NoEffect) if the node refuses.
    pub fn ping(self, run: impl AsyncFn(&mut C) -> Result<()> + 'static) -> Self {
        self.with("ping", async move |to, _| run(to).await.map(no_fields))
    }

    /// Reports all changes in order and without gaps.
    ///
    /// It may begin anywhere, and has its own connection and no time limit. If it returns, another begins.
    pub fn watch(mut self, run: impl AsyncFn(&mut C, &Watcher) -> Result<()> + 'static) -> Self {
        let watch = boxed(async move |connections, request| {
            let mut connection = connections.open(&request.node).await?;
            Task::current().remove_limit();
            let watcher = Watcher::new(request);
            let result = attempt(run(&mut connection, &watcher)).await;
            watcher.end();
            result.map(no_fields)
        });
        self.offer.operations.insert("watch".into(), watch);
        self
    }

    /// Reports all changes from a position on, which may be in the future, until it is cancelled.
    ///
    /// It returns an error if the server no longer has that position. Each has its own connection.
    pub fn watch_from(mut self, run: impl AsyncFn(&mut C, u64, &Watcher) -> Result<()> + 'static) -> Self {
        let watch = boxed(async move |connections, request| {
            let mut connection = connections.open(&request.node).await?;
            let watcher = Watcher::new(request);
            let result = attempt(watcher.pace(run(&mut connection, request.position, &watcher))).await;
            watcher.end();
            result.map(no_fields)
        });
        self.offer.operations.insert("watch_from".into(), watch);
        self
    }

    /// Returns the data of the connection's own node, or a hash of them.
    pub fn state(self, run: impl AsyncFn(&mut C) -> Result<String> + 'static) -> Self {
        self.with("state", async move |to, _| Ok(Message::of("value", run(to).await?)))
    }

    /// Returns whether the connection's own node believes that it leads.
    pub fn leader(self, run: impl AsyncFn(&mut C) -> Result<bool> + 'static) -> Self {
        self.with("leader", async move |to, _| Ok(Message::of("leads", run(to).await?)))
    }

    /// Adds a node to the cluster, through a connection to a member.
    pub fn join(self, run: impl AsyncFn(&mut C, &Node) -> Result<()> + 'static) -> Self {
        self.with("join", async move |to, request| run(to, request.member()).await.map(no_fields))
    }

    /// Removes a node from the cluster, through a connection to a member.
    pub fn remove(self, run: impl AsyncFn(&mut C, &Node) -> Result<()> + 'static) -> Self {
        self.with("remove", async move |to, request| run(to, request.member()).await.map(no_fields))
    }

    /// Adds an operation that changes no value, such as `compact`.
    ///
    /// Its name has lower-case letters, digits and `_`.
    pub fn administer(mut self, name: &str, run: impl AsyncFn(&mut C) -> Result<()> + 'static) -> Self {
        let handler = on_one_node(async move |to, _| run(to).await.map(no_fields));
        self.offer.administration.insert(name.into(), handler);
        self
    }

    /// Adds a condition on the answers of all nodes. The run fails if it is false or panics.
    ///
    /// The nodes are asked concurrently, while other operations run. `holds` gets the answers that arrive in
    /// time, at least one, in the order of the nodes. They are not from one instant: "a term has one leader"
    /// is an invariant, but "one node leads" is not.
    ///
    /// # Panics
    /// If another invariant has this name.
    #[track_caller]
    pub fn invariant<Status: Debug + 'static>(
        mut self,
        name: &str,
        ask: impl AsyncFn(&mut C) -> Result<Status> + 'static,
        holds: impl Fn(&[Status]) -> bool + 'static,
    ) -> Self {
        let handler = boxed(async move |connections, request| {
            invariant::check(connections, request, &ask, &holds).await
        });
        let replaced = self.offer.invariants.insert(name.into(), handler);
        assert!(replaced.is_none(), "the client has two invariants with the name `{name}`");
        self
    }

    /// Runs the simulator's tasks concurrently, and ends the process when its standard input ends.
    ///
    /// Outside a simulation it only checks the client, and returns. So it can be the body of a test, which
    /// the simulator starts again as its client. The future is not `Send`: await it in `main` or in the test.
    ///
    /// # Panics
    /// If the client lacks an operation that it needs.
    pub async fn serve(self) {
        self.offer.assert_complete();
        if std::env::var(VARIABLE).is_ok_and(|value| value == "1") {
            self.offer.serve().await;
        } else {
            eprintln!("Seaworthy starts this client, with {VARIABLE}=1. On its own it does nothing.");
        }
    }

    fn with(mut self, name: &str, run: impl AsyncFn(&mut C, &Request) -> Result<Message> + 'static) -> Self {
        self.offer.operations.insert(name.into(), on_one_node(run));
        self
    }
}

fn boxed<C>(run: impl AsyncFn(&Connections<C>, &Request) -> Outcome + 'static) -> Box<dyn Handler<C>> {
    Box::new(run)
}

/// Returns a handler that runs an operation on a connection to the node of its task.
fn on_one_node<C: 'static>(
    run: impl AsyncFn(&mut C, &Request) -> Result<Message> + 'static,
) -> Box<dyn Handler<C>> {
    boxed(async move |connections, request| {
        connections.lend(&request.node, async |to| run(to, request).await).await
    })
}

fn no_fields((): ()) -> Message {
    Message::default()
}

fn written((): ()) -> Message {
    Message::of("revision", Task::current().revision())
}

fn found(value: Option<String>) -> Message {
    written(()).with("value", value)
}

fn found_keys(keys: Found) -> Message {
    written(()).with("found", keys)
}

fn answered(answer: impl Serialize) -> Message {
    Message::of("answer", answer)
}
