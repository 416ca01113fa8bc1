//! What a library gets from its node: the configuration, the store, and calls to the other nodes.

use crate::parts::launch::Launch;
use crate::parts::process::DIRECTORY;
use crate::parts::wire::{Peer, encode};
use crate::replica::Replica;
use crate::request::Request;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::type_name;
use std::io;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::runtime::Handle;

/// The port for the library's own transport.
const LIBRARY_PORT: u16 = 8000;

/// A failed call lasts at least this part of a heartbeat, so that a library which retries at once does not
/// flood the run.
const FAILURES_PER_HEARTBEAT: u32 = 10;

/// A node of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Member {
    /// Its id, from 1. Reports and scenarios count from 0, so they call the member with the id 1 node 0.
    pub id: u64,
    /// The address for the library's own transport. All ports of that machine are free, except 7000.
    pub address: SocketAddr,
}

/// The node on which a library runs. Clones share it, and work on any thread and any runtime.
#[derive(Clone)]
pub struct Node(Arc<Shared>);

struct Shared {
    launch: Launch,
    replica: Mutex<Replica>,
    /// The links to all nodes, by their numbers.
    links: Vec<Peer>,
    runtime: Handle,
}

impl std::fmt::Debug for Node {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Node").field("id", &self.id()).finish_non_exhaustive()
    }
}

/// # Configuration
impl Node {
    /// Returns the id of this node, from 1.
    #[must_use]
    pub fn id(&self) -> u64 {
        self.member(self.number()).id
    }

    /// Returns the address on which the library's own transport should listen.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.member(self.number()).address
    }

    /// Returns the initial members, including this node. A node that joins gets the current ones and itself.
    pub fn members(&self) -> impl Iterator<Item = Member> + use<> {
        Vec::from_iter(self.0.launch.members().into_iter().map(|number| self.member(number))).into_iter()
    }

    /// Returns those members without this node.
    pub fn peers(&self) -> impl Iterator<Item = Member> + use<> {
        let own = self.id();
        self.members().filter(move |member| member.id != own)
    }

    /// Returns whether this node joins a running cluster, and so must not create one.
    #[must_use]
    pub fn is_joining(&self) -> bool {
        self.0.launch.joining
    }

    /// Returns the directory for the library's files. It exists, and is empty at the first start.
    #[must_use]
    pub fn directory(&self) -> &'static Path {
        Path::new(DIRECTORY)
    }

    /// Returns the interval at which a leader should send heartbeats.
    #[must_use]
    pub fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.0.launch.heartbeat_ms)
    }

    /// Returns the election timeouts: from the server's shortest one to twice that.
    #[must_use]
    pub fn election_timeout(&self) -> RangeInclusive<Duration> {
        election_timeout(&self.0.launch)
    }

    /// Returns the value that one of the server's `settings` has in this run.
    ///
    /// # Panics
    ///
    /// If the server has no such setting, or its value has another type.
    #[must_use]
    #[track_caller]
    pub fn setting<T: DeserializeOwned>(&self, name: &str) -> T {
        self.0.launch.setting(name)
    }

    /// Returns whether the test has switched on one of the server's `bugs`.
    #[must_use]
    pub fn has_bug(&self, name: &str) -> bool {
        self.0.launch.has_bug(name)
    }
}

/// # The store
impl Node {
    /// Hands over a committed command. Call it on every node for every command, in the order of the log.
    ///
    /// An empty command is ignored. A command that is in the log twice takes effect once.
    pub fn apply(&self, command: impl AsRef<[u8]>) {
        self.replica().apply(command.as_ref());
    }

    /// Returns a snapshot of all commands that were handed over so far. It is UTF-8.
    #[must_use]
    pub fn snapshot(&self) -> Vec<u8> {
        self.replica().snapshot()
    }

    /// Replaces the store with a snapshot of this node or of another one. No bytes stand for an empty store.
    pub fn restore(&self, snapshot: impl AsRef<[u8]>) {
        self.replica().restore(snapshot.as_ref());
    }
}

/// # Calls, for a library without a transport
impl Node {
    /// Sends a request to the node with this id at once, and returns the reply of its function
    /// [`answer`](crate::Library::answer). Await it on any runtime, or pass it to `block_on`.
    ///
    /// Both travel as JSON. A request arrives at most once, and may overtake an earlier one.
    ///
    /// # Errors
    ///
    /// If no reply comes within the longest election timeout. The request may still arrive.
    ///
    /// # Panics
    ///
    /// If no node has this id.
    #[track_caller]
    pub fn call<Q: Serialize, A: DeserializeOwned + Send + 'static>(
        &self,
        to: u64,
        request: &Q,
    ) -> impl Future<Output = io::Result<A>> + Send + use<Q, A> {
        let count = self.0.links.len();
        let Some(number) = (0..count).find(|number| self.member(*number).id == to) else {
            panic!("the library calls the node with the id {to}: expected 1 to {count}")
        };

        let request = Request::Call { from: self.id(), kind: kind_of::<Q>().into(), body: encode(request) };
        let node = self.clone();
        let call = self.0.runtime.spawn(async move {
            let reply = node.link(number).call(request, &[]).await;
            if reply.is_err() {
                tokio::time::sleep(node.heartbeat() / FAILURES_PER_HEARTBEAT).await;
            }
            reply.map_err(io::Error::other)
        });
        async { call.await? }
    }

    /// Does the same for a message that needs no reply.
    #[track_caller]
    pub fn send(&self, to: u64, message: &impl Serialize) {
        drop(self.call::<_, serde::de::IgnoredAny>(to, message));
    }
}

impl Node {
    /// Creates the node on the current runtime.
    pub(crate) fn new(launch: Launch, resumes: bool) -> Self {
        let replica = Mutex::new(Replica::open(launch.number, resumes));
        let limit = *election_timeout(&launch).end();
        let links = launch.ips.iter().map(|ip| Peer::new(*ip, limit)).collect();
        Self(Arc::new(Shared { launch, replica, links, runtime: Handle::current() }))
    }

    pub(crate) fn number(&self) -> usize {
        self.0.launch.number
    }

    /// Returns the number of all nodes, whether they are members or not.
    pub(crate) fn count(&self) -> usize {
        self.0.links.len()
    }

    pub(crate) fn member(&self, number: usize) -> Member {
        Member { id: number as u64 + 1, address: (self.0.launch.ips[number], LIBRARY_PORT).into() }
    }

    pub(crate) fn link(&self, number: usize) -> &Peer {
        &self.0.links[number]
    }

    pub(crate) fn replica(&self) -> MutexGuard<'_, Replica> {
        self.0.replica.lock().expect("a panic ends the process")
    }
}

fn election_timeout(launch: &Launch) -> RangeInclusive<Duration> {
    let shortest = Duration::from_millis(launch.election_timeout_ms);
    shortest..=2 * shortest
}

/// Returns the name by which a request finds the function that answers it.
pub(crate) fn kind_of<Q>() -> &'static str {
    type_name::<Q>().trim_start_matches('&')
}
