//! Shares a state machine between openraft and the test's functions that read it.
//!
//! Their futures need not be `Send`, so they run on the thread that has started the node.

use super::or_stop;
use crate::facts::LogId;
use crate::monitor::{Monitor, Occasion};
use crate::sample::Sample;
use crate::wire::Json;
use crate::{LocalFuture, Result};
use std::sync::Arc;
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};

/// A function of the test that reads the state machine.
pub(crate) type Reader<M, Input, Output> =
    Box<dyn for<'a> Fn(&'a mut M, Input) -> LocalFuture<'a, Result<Output>>>;

pub(crate) struct Readers<M> {
    pub(crate) state: Option<Reader<M, (), Sample>>,
    pub(crate) query: Option<Reader<M, Json, Json>>,
}

/// What to read, with the sender of the result.
enum Job {
    State(oneshot::Sender<Sample>),
    Query(Json, oneshot::Sender<Json>),
}

impl<M> Readers<M> {
    async fn read(&self, machine: &mut M, job: Job) {
        const EXISTS: &str = "only a test with this function asks for it";
        match job {
            Job::State(sender) => {
                let state = self.state.as_ref().expect(EXISTS)(machine, ()).await;
                _ = sender.send(or_stop("the test's function `state`", state));
            }
            Job::Query(query, sender) => {
                let answer = self.query.as_ref().expect(EXISTS)(machine, query).await;
                _ = sender.send(or_stop("the test's function `query`", answer));
            }
        }
    }
}

pub(crate) struct SharedMachine<M> {
    machine: Arc<Mutex<M>>,
    jobs: mpsc::UnboundedSender<Job>,
    reads_state: bool,
}

impl<M> SharedMachine<M> {
    /// Returns it with the future that runs the readers, and never ends while it exists.
    pub(super) fn new(machine: M, readers: Readers<M>) -> (Self, impl Future<Output = ()>) {
        let (jobs, mut queue) = mpsc::unbounded_channel::<Job>();
        let shared =
            Self { machine: Arc::new(Mutex::new(machine)), jobs, reads_state: readers.state.is_some() };

        let machine = Arc::clone(&shared.machine);
        let serve = async move {
            while let Some(job) = queue.recv().await {
                readers.read(&mut *machine.lock().await, job).await;
            }
        };
        (shared, serve)
    }

    pub(crate) async fn lock(&self) -> MutexGuard<'_, M> {
        self.machine.lock().await
    }

    pub(super) async fn query(&self, query: Json) -> Json {
        self.read(|sender| Job::Query(query, sender)).await
    }

    /// Compares the state with that of other replicas. The caller must keep it at the entry `last`.
    pub(crate) async fn compare(&self, last: Option<LogId>, occasion: Occasion, monitor: &Monitor) {
        if self.reads_state {
            monitor.has_state(last, &self.read(Job::State).await, occasion);
        }
    }

    async fn read<T>(&self, job: impl FnOnce(oneshot::Sender<T>) -> Job) -> T {
        let (sender, result) = oneshot::channel();
        _ = self.jobs.send(job(sender));
        result.await.expect("the readers run until the process ends")
    }
}
