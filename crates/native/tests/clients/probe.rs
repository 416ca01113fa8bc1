//! A client with every operation and no server. `probe.py` is its twin.

#[path = "../../../../templates/server/seaworthy_client.rs"]
mod seaworthy_client;

use seaworthy_client::{Client, NoEffect, expect, founders};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

static NUMBER: AtomicU64 = AtomicU64::new(1);
static APPENDED: OnceLock<()> = OnceLock::new();

fn main() {
    let keys = Client::new(|node, _| match node.index {
        2 => Err("refused".into()),
        _ => Ok(NUMBER.fetch_add(1, Ordering::SeqCst)),
    })
    .setup(|_, _| {
        print!("half a line");
        Ok(())
    })
    .put(|_, task, key, value| match key {
        "slow" => loop {
            std::thread::sleep(task.time_left()?);
        },
        "follower" => Err(NoEffect(value.into()).into()),
        _ => {
            task.revision(7);
            Ok(())
        }
    })
    .get(|_, _, key| Ok(Some(key.into())))
    .compare_and_swap(|_, _, key, old, new| Ok(Some(format!("{key} {} {new}", old.unwrap_or("none")))))
    .delete(|_, _, key| panic!("{key}"));

    keys.append(|_, _, value| {
        APPENDED.get_or_init(|| ());
        Ok(value.len().try_into()?)
    })
    .read(|_, _, position| Ok(Some("ab"[..position.try_into()?].into())))
    .watch(|_, watcher| {
        watcher.report(1, "k", None);
        APPENDED.wait();
        Ok(())
    })
    .state(|number, _| Ok(format!("connection {number} of {}", founders()[0].host)))
    .leader(|_, _| Ok(true))
    .join(|_, _, node| Err(NoEffect(node.ip.to_string()).into()))
    .remove(|_, _, node| Err(NoEffect(node.host.clone()).into()))
    .administer("compact", |_, _| {
        expect(true, "holds", "");
        expect(false, "sorted", 21);
        Ok(())
    })
    .stale_reads(true)
    .serve();
}
