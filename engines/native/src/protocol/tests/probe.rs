//! A client with every operation and no server. `tests/clients/probe.py` is its twin.

use seaworthy_client::{
    Blocking, Client, Found, NoEffect, Node, block_on, expect, founders, output, revision, setting, users,
    write_id,
};
use std::future::{pending, poll_fn};
use std::io::{Write, stdout};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Barrier, Mutex, OnceLock};
use std::task::{Poll, Waker};

/// The name of the test that is the client.
pub(super) const TEST: &str = "protocol::tests::probe::the_probe_is_a_complete_client";

static NUMBER: AtomicU64 = AtomicU64::new(1);
static APPENDED: OnceLock<()> = OnceLock::new();
static WATCH: Mutex<Option<Waker>> = Mutex::new(None);

async fn wait_for_append() {
    poll_fn(|context| {
        *WATCH.lock().unwrap() = Some(context.waker().clone());
        if APPENDED.get().is_some() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

fn with_keys() -> Client<u64> {
    Client::new(async |node: &Node| match node.index {
        2 => Err("refused".into()),
        _ => Ok(NUMBER.fetch_add(1, Ordering::SeqCst)),
    })
    .setup(async |_| Ok(stdout().write_all(b"half a line")?))
    .put(async |_, key, value| match key {
        "slow" => pending().await,
        "stuck" => {
            let barrier = Blocking::connect(|| Ok(Barrier::new(2))).await?;
            barrier.call(|barrier| Ok(barrier.wait())).await.map(drop)
        }
        "follower" => Err(NoEffect(value.into()).into()),
        _ => {
            revision(7);
            Ok(())
        }
    })
    .get(async |_, key| {
        let key = if key == "table" {
            format!("{} {}", setting("mode"), output("token")?)
        } else {
            key.to_string()
        };

        let echo = Blocking::connect(move || Ok(key)).await?;
        echo.call(|key| Ok(Some(key.clone()))).await
    })
    .compare_and_swap(async |_, key, old, new| Ok(Some(format!("{key} {} {new}", old.unwrap_or("none")))))
    .delete(async |_, key| panic!("{key}"))
}

fn with_further_operations(client: Client<u64>) -> Client<u64> {
    let client = client
        .range(async |_, prefix| {
            revision(7);
            Ok(Found::from([(prefix.into(), "now".into())]))
        })
        .range_at(async |_, prefix, at| Ok(Found::from([(prefix.into(), at.to_string())])))
        .transact(async |_, it| {
            let expected = it.conditions["a"].as_deref().unwrap_or("none");
            Ok(Found::from([(it.reads[0].clone(), format!("{expected} {} {}", it.writes["b"], write_id()))]))
        })
        .lease(async |_, key, value, lifetime| Ok(format!("{key} {value} {}", lifetime.as_secs())))
        .renew(async |_, lease| Ok(lease == "five"))
        .revoke(async |_, lease| Err(NoEffect(lease.into()).into()))
        .permit(
            async |_, user, is_allowed| if is_allowed { Ok(()) } else { Err(NoEffect(user.into()).into()) },
        )
        .access(async |_, user| Ok(users() == [user]));

    client
        .publish(async |_, _| Ok(()))
        .enqueue(async |_, _| Ok(()))
        .dequeue(async |_| Ok(Some("job".into())))
        .acknowledge(async |_, _| Ok(()))
        .ordered(true)
        .cumulative(true)
        .detaches(true)
        .watch_from(async |_, position, watcher| {
            watcher.progress(position - 1);
            watcher.report(position, "k", None);
            pending().await
        })
}

#[test]
fn the_probe_is_a_complete_client() {
    let with_log = with_keys()
        .append(async |_, value| {
            APPENDED.get_or_init(|| ());
            if let Some(watch) = WATCH.lock().unwrap().take() {
                watch.wake();
            }
            Ok(value.len().try_into()?)
        })
        .read(async |_, position| Ok(Some("ab"[..position.try_into()?].into())))
        .watch(async |_, watcher| {
            watcher.report(1, "k", None);
            wait_for_append().await;
            Ok(())
        });

    let client = with_further_operations(with_log)
        .state(async |number| Ok(format!("connection {number} of {}", founders()[0].host)))
        .leader(async |_| Ok(true))
        .join(async |_, node| Err(NoEffect(node.ip.to_string()).into()))
        .remove(async |_, node| Err(NoEffect(node.host.clone()).into()))
        .administer("compact", async |_| {
            expect(true, "holds", "");
            expect(false, "sorted", 21);
            Ok(())
        });
    block_on(client.stale_reads(true).deduplicates(true).value_max(500).settings(["mode"]).serve());
}
