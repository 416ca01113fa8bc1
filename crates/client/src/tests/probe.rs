//! A client with every operation and no server. Keys and nodes select what it does.

use crate::{Client, NoEffect, Node, Result, block_on, expect, founders, revision, time_left};
use serde::{Deserialize, Serialize};
use std::future::{pending, poll_fn};
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::time::{Duration, Instant};
use std::{error, fmt, thread};

/// The name of the test that is the client.
pub(super) const TEST: &str = "tests::probe::a_complete_client_passes_as_an_ordinary_test";

/// The nodes that refuse a connection, never accept one, and never answer an invariant.
pub(super) const REFUSING: u64 = 7;
pub(super) const UNREACHABLE: u64 = 8;
pub(super) const SILENT: u64 = 9;

/// The time limit of tasks that must not reach it.
pub(super) const AMPLE: Duration = Duration::from_secs(3600);

static OPENED: AtomicU64 = AtomicU64::new(0);
static CLOSED: AtomicU64 = AtomicU64::new(0);

struct Api {
    node: u64,
    number: u64,
    last_read: Option<Instant>,
}

impl Drop for Api {
    fn drop(&mut self) {
        CLOSED.fetch_add(1, Ordering::SeqCst);
    }
}

impl Api {
    async fn connect(node: &Node) -> Result<Self> {
        match node.index {
            REFUSING => Err("refused".into()),
            UNREACHABLE => pending().await,
            node => Ok(Self { node, number: OPENED.fetch_add(1, Ordering::SeqCst) + 1, last_read: None }),
        }
    }

    async fn put(&mut self, key: &str, value: &str) -> Result<()> {
        match key {
            "hang" => pending().await,
            "block" => loop {
                thread::sleep(time_left()?);
            },
            "panic" => panic!("a bug"),
            "fail" => Err(value.into()),
            "follower" => Err(Wrapper(NoEffect(value.into())).into()),
            _ => {
                revision(value.parse()?);
                pause().await;
                Ok(())
            }
        }
    }

    /// Returns whether the time limit has begun after the previous read.
    async fn read(&mut self, position: u64) -> Result<Option<String>> {
        let left = time_left()?;
        let value = self.last_read.map(|last| format!("{position} {}", left + last.elapsed() >= AMPLE));
        pause().await;
        self.last_read = Some(Instant::now());
        Ok(value)
    }

    async fn index(&mut self) -> Result<u64> {
        match self.node {
            0 => pause().await,
            SILENT => pending().await,
            _ => {}
        }
        Ok(self.node)
    }
}

/// Waits for 20 ms, until another thread wakes the client, as a runtime does.
async fn pause() {
    let end = Instant::now() + Duration::from_millis(20);
    poll_fn(|context| {
        let Some(left) = end.checked_duration_since(Instant::now()) else { return Poll::Ready(()) };
        let waker = context.waker().clone();
        thread::spawn(move || {
            thread::sleep(left);
            waker.wake();
        });
        Poll::Pending
    })
    .await;
}

#[derive(Debug)]
struct Wrapper(NoEffect);

impl fmt::Display for Wrapper {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("rejected")
    }
}

impl error::Error for Wrapper {
    fn source(&self) -> Option<&(dyn error::Error + 'static)> {
        Some(&self.0)
    }
}

#[derive(Serialize, Deserialize)]
struct Numbers(u128, i128, f64);

fn with_data() -> Client<Api> {
    Client::new(Api::connect)
        .put(Api::put)
        .get(async |_, key| Ok((key != "missing").then(|| key.into())))
        .compare_and_swap(async |_, key, old, new| Ok(Some(format!("{key} {old:?} {new}"))))
        .delete(async |_, key| key.parse().map(revision).map_err(Into::into))
        .append(async |_, value| Ok(value.len().try_into()?))
        .read(Api::read)
        .execute(async |_, command: Option<Numbers>| -> Result<Option<Numbers>> { Ok(command) })
        .query(async |api, offset: u64| Ok(api.node + offset))
        .watch(async |api, watcher| {
            watcher.report(api.number, "k", None);
            pause().await;
            watcher.report(9, "", Some("v"));
            Ok(time_left().map(drop)?)
        })
}

#[test]
fn a_complete_client_passes_as_an_ordinary_test() {
    let client = with_data()
        .setup(async |_| Err(NoEffect(founders()[1].host.clone()).into()))
        .ping(async |_| Ok(()))
        .state(async |api| Ok(format!("connection {}, {} closed", api.number, CLOSED.load(Ordering::SeqCst))))
        .leader(async |api| Ok(api.node == 0))
        .join(async |_, node| Err(NoEffect(node.ip.to_string()).into()))
        .remove(async |_, node| Err(NoEffect(node.id.to_string()).into()))
        .administer("compact", async |_| {
            expect(true, "holds", "");
            expect(false, "sorted", 21);
            Ok(())
        })
        .invariant("rising", Api::index, |indexes| indexes.is_sorted())
        .invariant("panics", async |api| Ok(Some(api.node)), |answers: &[Option<u64>]| answers[5].is_some());
    block_on(client.consecutive(true).serve());
}
