//! Shares a state machine between openraft and the test's functions that read it.
//!
//! Their futures need not be `Send`, so they run on the thread that has started the node.

use super::or_stop;
use crate::facts::{LogId, Sample};
use crate::monitor::{Monitor, Occasion};
use crate::wire::{Json, encode};
use crate::{LocalFuture, Result};
use std::sync::Arc;
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};

/// Takes a query, and returns the JSON of its answer.
pub(crate) type Reader<M> = Box<dyn for<'a> Fn(&'a mut M, Json) -> LocalFuture<'a, Result<String>>>;

pub(crate) struct Readers<M> {
    pub(crate) state: Option<Reader<M>>,
    pub(crate) query: Option<Reader<M>>,
}

/// A query, or `None` for the whole state, with the sender of its answer.
type Job = (Option<Json>, oneshot::Sender<String>);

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
            while let Some((query, answer)) = queue.recv().await {
                let (name, reader) =
                    if query.is_some() { ("query", &readers.query) } else { ("state", &readers.state) };
                let read = reader.as_ref().expect("only a test with this function asks for it");
                let result = read(&mut *machine.lock().await, query.unwrap_or_else(|| encode(&()))).await;
                _ = answer.send(or_stop(&format!("the test's function `{name}`"), result));
            }
        };
        (shared, serve)
    }

    pub(crate) async fn lock(&self) -> MutexGuard<'_, M> {
        self.machine.lock().await
    }

    pub(super) async fn read(&self, query: Option<Json>) -> String {
        let (sender, answer) = oneshot::channel();
        _ = self.jobs.send((query, sender));
        answer.await.expect("the readers run until the process ends")
    }

    /// Compares the state with that of other replicas. The caller must keep it at the entry `last`.
    pub(crate) async fn compare(&self, last: Option<LogId>, occasion: Occasion, monitor: &Monitor) {
        if self.reads_state {
            monitor.has_state(last, &Sample::of_json(&self.read(None).await), occasion);
        }
    }
}
