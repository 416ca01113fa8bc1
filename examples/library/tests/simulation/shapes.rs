//! The template's Raft behind the habits of other libraries.

use crate::template::files;
use crate::template::raft::{self, Config, Entry, Id, Options, Reply, Request};
use crate::{failure, put};
use seaworthy_library::Library;
use seaworthy_library::prelude::*;
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::sync::mpsc;
use std::thread;

/// How many entries a lazy library applies before it saves its position.
const SAVE_EVERY: u64 = 3;

struct Host {
    node: Node,
    /// Leads to the thread that applies entries.
    entries: mpsc::Sender<(u64, Entry)>,
}

impl raft::Transport for Host {
    async fn call(&self, to: Id, request: Request) -> Option<Reply> {
        self.node.call(to.into(), &request).await.ok()?
    }
}

impl raft::StateMachine for Host {
    fn apply(&self, index: u64, entry: &Entry) {
        self.entries.send((index, entry.clone())).expect("the thread runs");
    }
}

/// The snapshot that a library restores at its start.
#[derive(Clone, Copy)]
enum Restores {
    None,
    Empty,
    /// That of its saved position.
    Latest,
}

/// Applies the entries after the saved position.
fn apply_lazily(node: &Node, entries: mpsc::Receiver<(u64, Entry)>, restores: Restores) {
    let path = node.directory().join("position");
    let saved = fs::read(&path).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
    let (position, snapshot): (u64, Vec<u8>) = saved.unwrap_or_default();
    match restores {
        Restores::None => {}
        Restores::Empty => node.restore([]),
        Restores::Latest => node.restore(snapshot),
    }

    for (index, entry) in entries.iter().filter(|(index, _)| *index > position) {
        node.apply(entry.command.unwrap_or_default());
        if index % SAVE_EVERY == 0 {
            let bytes = serde_json::to_vec(&(index, node.snapshot())).expect("it is JSON");
            let saved = File::create(&path).and_then(|mut file| file.write_all(&bytes).and(file.sync_all()));
            saved.and_then(|()| File::open(node.directory())?.sync_all()).expect("the disk works");
        }
    }
}

/// Returns a library that applies entries on a thread, and skips those that it has applied before a restart.
fn lazy(restores: Restores) -> Library<raft::Raft> {
    library(async move |node| {
        let config = Config {
            id: node.id() as Id,
            voters: node.members().map(|member| member.id as Id).collect(),
            heartbeat: node.heartbeat(),
            election_timeout: node.election_timeout(),
            random: || RandomState::new().hash_one(0),
            options: Options::default(),
        };
        let (entries, received) = mpsc::channel();
        let own = node.clone();
        thread::spawn(move || apply_lazily(&own, received, restores));
        files::start(config, node.directory(), Host { node, entries }).expect("the disk works")
    })
    .answer(async |raft, from, request| block_on(raft.receive(from as Id, request)))
}

#[test]
fn resumes() -> TestNode {
    lazy(Restores::None).propose(async |raft, command| raft.write(command).await).resumes().serve()
}

/// It restores a snapshot that is older than the position at which it resumes.
#[test]
fn resumes_after_snapshot() -> TestNode {
    lazy(Restores::Empty).propose(async |raft, command| raft.write(command).await).resumes().serve()
}

#[test]
fn resumes_unannounced() -> TestNode {
    lazy(Restores::None).propose(async |raft, command| raft.write(command).await).serve()
}

/// Its followers drop commands without an error, and its leader commits each twice.
#[test]
fn has_snapshots_and_commits_twice() -> TestNode {
    let propose = async |raft: &raft::Raft, command: Vec<u8>| {
        // Inside a task of tokio, this would panic.
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("it needs no resources");
        _ = runtime.block_on(raft.write(command.clone()));
        _ = block_on(raft.write(command));
    };
    lazy(Restores::Latest).propose(propose).serve()
}

/// Its reads wait for nothing.
#[test]
fn reads_at_once() -> TestNode {
    lazy(Restores::Latest).propose(async |raft, command| raft.write(command).await).read(async |_| ()).serve()
}

/// Returns writes at each node, around restarts of one node and of all.
fn writes_and_restarts() -> String {
    let writes =
        Vec::from_iter(["0", "1", "2", "0", "1"].iter().zip(1..).map(|(to, n)| put(&n.to_string(), to)));
    format!(
        r#"{}, {{ "reboot": 1 }}, {{ "sleep": "5s" }}, {}, {{ "reboot": "all" }}"#,
        writes.join(", "),
        put("last", "2")
    )
}

#[test]
fn a_library_may_resume_after_its_last_command_if_the_test_says_so() {
    assert_eq!(failure(cluster(resumes), 3, &writes_and_restarts()), "");
    assert_eq!(failure(cluster(resumes_after_snapshot), 3, &writes_and_restarts()), "");
    let found = failure(cluster(resumes_unannounced), 3, &writes_and_restarts());
    assert!(found.starts_with("state_machine_safety") && found.contains("call `resumes`"), "{found}");
}

#[test]
fn a_library_may_block_drop_commands_commit_them_twice_and_restore_snapshots() {
    assert_eq!(failure(cluster(has_snapshots_and_commits_twice), 3, &writes_and_restarts()), "");
}

#[test]
fn a_read_that_waits_for_nothing_is_stale() {
    let steps = format!(r#"{}, {{ "call": {{ "get": "x", "to": 1 }} }}"#, put("1", "0"));
    let found = failure(cluster(reads_at_once), 3, &steps);
    assert!(found.contains("stale_read"), "{found}");
}
