//! Passes on what a watch sees, and slows the watch down if the simulator asks for that.

use crate::Result;
use crate::protocol::{Message, Request};
use crate::task::{Task, time_left};
use serde::Serialize;
use serde_json::json;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::{Duration, Instant};

/// Takes the changes that a watch sees.
#[derive(Clone, Debug)]
pub struct Watcher {
    task: u64,
    /// How long the watch waits for each event.
    pause: Duration,
    /// The number of events for which it has not waited yet.
    events: Arc<AtomicU32>,
    /// Whether its task has ended. A clone may outlast that, and nothing may follow the result.
    has_ended: Arc<Mutex<bool>>,
}

impl Watcher {
    pub(crate) fn new(request: &Request) -> Self {
        let pause = Duration::from_millis(request.pause_ms);
        Self { task: request.task, pause, events: Arc::default(), has_ended: Arc::default() }
    }

    /// Ignores all later reports.
    pub(crate) fn end(&self) {
        *self.has_ended.lock().unwrap_or_else(PoisonError::into_inner) = true;
    }

    fn emit(&self, field: &str, value: impl Serialize) {
        let has_ended = self.has_ended.lock().unwrap_or_else(PoisonError::into_inner);
        if !*has_ended {
            Message::of("task", self.task).with(field, value).emit();
        }
    }

    /// Reports the value at a position of the log, whose key is empty, or a change with its revision.
    pub fn report(&self, position: u64, key: &str, value: Option<&str>) {
        let event = json!({ "position": position, "key": key, "value": value });
        self.emit("event", event);
        self.events.fetch_add(1, Ordering::Relaxed);
    }

    /// Reports that the server claims to have sent all changes up to a position.
    pub fn progress(&self, position: u64) {
        self.emit("progress", position);
    }

    /// Runs a watch, but not during its pauses. It succeeds when its time is up.
    pub(crate) async fn pace(&self, watch: impl Future<Output = Result<()>>) -> Result<()> {
        let mut watch = pin!(watch);
        let mut resumes = Instant::now();
        poll_fn(|context| {
            if time_left().is_err() {
                return Poll::Ready(Ok(()));
            }

            if resumes <= Instant::now() {
                let poll = watch.as_mut().poll(context);
                let pause = self.pause.saturating_mul(self.events.swap(0, Ordering::Relaxed));
                if poll.is_ready() || pause.is_zero() {
                    return poll;
                }
                resumes = Instant::now() + pause;
            }
            Task::current().wake_by(resumes);
            Poll::Pending
        })
        .await
    }
}
