//! Runs one node in the simulator: opens the stores, starts Raft on them, and answers requests.
//!
//! An error of the stores becomes a panic, and a panic ends the process. Seaworthy expects that after a disk
//! fault, and otherwise fails the run. An ordinary exit is only a warning, and the node starts again.

pub(crate) mod machine;
pub(crate) mod timing;

pub(crate) use process::or_stop;

use crate::facts::{LogId, Names, Position, StoredLog, next_index, to_value};
use crate::monitor::{ComparedOrder, Monitor};
use crate::snapshots::Codec;
use crate::wire::{Failure, Json, Reply, Request, encode};
use crate::{LocalFuture, Result};
use machine::{Readers, SharedMachine};
use seaworthy_library::parts::launch::Launch;
use seaworthy_library::parts::process::{self, DIRECTORY};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Mutex;

/// openraft 0.9.26 stops with this error if it wants to send a snapshot to a follower that has just shown a
/// higher vote. No store can prevent that.
const OWN_BUG_OF_OPENRAFT: &str = "replication channel closed";

/// Both versions stop with this error if they must send a snapshot, and the state machine has none.
const NO_SNAPSHOT: &str = "snapshot not found";

/// Long enough for a few requests under load.
const BUILD_DELAY: Duration = Duration::from_millis(300);

/// The types of an application. The module of each version of openraft implements this.
pub trait Application: Sized + 'static {
    /// Its type configuration.
    type Config;
    /// Its log store.
    type Log;
    /// Its state machine.
    type Machine: Send + 'static;
    /// The id of a node.
    type NodeId: Clone + Ord + Send + Sync + Serialize + DeserializeOwned;
    /// The description of a node.
    type Node: Clone + Send + Sync;
    /// The data of a snapshot.
    type SnapshotData: Send + 'static;
}

/// What differs between the versions of openraft.
pub(crate) trait Version: Application {
    type Raft: Replica<Self>;

    /// Returns a description that suits any node, if the type has one.
    fn usual_node() -> Option<Self::Node>;

    /// Returns whether openraft's own transport hands over snapshot data that are positioned at their end.
    fn leaves_snapshots_at_end() -> bool;

    /// Checks the stores, and starts Raft on them.
    async fn start(log: Self::Log, context: Arc<Context<Self>>) -> Self::Raft;
}

/// A running Raft.
pub(crate) trait Replica<A: Application>: Send + Sync + 'static {
    /// Returns the node that it takes for the leader.
    fn leader(&self) -> Option<A::NodeId>;

    /// Returns the number of entries that it has applied.
    fn progress(&self) -> u64;

    /// Waits until the state machine has all entries that were committed before the call.
    fn read_barrier(&self) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Passes a request to openraft.
    fn handle(
        &self,
        request: Request,
        bytes: Vec<u8>,
        context: &Context<A>,
    ) -> impl Future<Output = Reply> + Send;

    /// Waits until Raft stops, and returns why.
    async fn stopped(&self) -> String;
}

type Open<Stores> = Box<dyn FnOnce(PathBuf) -> LocalFuture<'static, Result<Stores>>>;
type Member<A> = (<A as Application>::NodeId, <A as Application>::Node);

/// What the test supplies.
pub(crate) struct Setup<A: Application> {
    pub(crate) open: Open<(A::Log, A::Machine)>,
    pub(crate) member: Box<dyn Fn(u64) -> Member<A>>,
    pub(crate) codec: Option<Codec<A::SnapshotData>>,
    pub(crate) readers: Readers<A::Machine>,
    pub(crate) compared_order: ComparedOrder,
}

/// What the tasks of a node share.
pub(crate) struct Context<A: Application> {
    pub(crate) launch: Launch,
    /// All nodes by their numbers, whether they are members or not.
    pub(crate) nodes: Vec<Member<A>>,
    pub(crate) codec: Option<Codec<A::SnapshotData>>,
    pub(crate) machine: SharedMachine<A::Machine>,
    pub(crate) monitor: Monitor,
    /// Lets the node receive one snapshot at a time, because a store may have only one file for that.
    receiving: Mutex<()>,
    /// Whether the next build of a snapshot waits before it begins.
    delays_build: AtomicBool,
}

impl<A: Application> Context<A> {
    pub(crate) fn own(&self) -> &Member<A> {
        &self.nodes[self.launch.number]
    }

    /// Returns the members with which this node initialises Raft. All initial members name the same ones.
    pub(crate) fn initial_members(&self) -> Option<BTreeMap<A::NodeId, A::Node>> {
        let members = self.launch.members().into_iter().map(|number| self.nodes[number].clone());
        (!self.launch.joining).then(|| members.collect())
    }

    /// Delays every second build of a snapshot, as a busy runtime may. The state machine applies further
    /// entries meanwhile, but the snapshot's data must match its last log id.
    pub(crate) async fn before_build(&self) {
        if self.delays_build.fetch_not(Ordering::Relaxed) {
            tokio::time::sleep(BUILD_DELAY).await;
        }
    }

    pub(crate) fn ip_of(&self, id: &A::NodeId) -> Ipv4Addr {
        self.launch.ips[self.nodes.iter().position(|(other, _)| other == id).expect("only our nodes join")]
    }
}

/// Names the call `Raft::new`. openraft applies the entries up to the `committed` one in it, and fails if
/// that lies beyond both the log and the state machine.
pub(crate) fn name_of_start(committed: Option<LogId>, log: &StoredLog, machine: &Position) -> String {
    let end = next_index(log.last).max(next_index(machine.last));
    match committed.filter(|id| id.index >= end) {
        Some(id) => {
            format!("RaftLogStorage::read_committed returned {id}, which the log lacks, so Raft::new")
        }
        None => "Raft::new".into(),
    }
}

/// Runs the node until the process ends.
pub(crate) fn run<A: Version>(setup: Setup<A>, launch: Launch) -> ! {
    let threads = launch.setting("threads");
    assert!(threads > 0, "the setting `threads` must be at least 1");
    let reason = process::run(Some(threads), start_and_serve(setup, launch));
    assert!(
        !reason.contains(NO_SNAPSHOT),
        "RaftStateMachine::get_current_snapshot returned `None`, but a follower needs a snapshot: {reason}"
    );
    assert!(reason.contains(OWN_BUG_OF_OPENRAFT), "Raft has stopped: {reason}");
    eprintln!("Error: a bug of openraft, not of the stores, has stopped Raft: {reason}");
    std::process::exit(1)
}

/// Returns why Raft has stopped.
async fn start_and_serve<A: Version>(setup: Setup<A>, launch: Launch) -> String {
    let nodes = Vec::from_iter((0..launch.ips.len() as u64).map(setup.member));
    let names = Names(nodes.iter().map(|(id, _)| to_value(id)).collect());
    let monitor = Monitor::open(launch.number, names, process::has_new_disk(), setup.compared_order);

    process::create_directory();
    let (log, machine) = or_stop("opening the stores", (setup.open)(DIRECTORY.into()).await);
    let (machine, readers) = SharedMachine::new(machine, setup.readers);
    let context = Arc::new(Context::<A> {
        launch,
        nodes,
        codec: setup.codec,
        machine,
        monitor,
        receiving: Mutex::new(()),
        delays_build: AtomicBool::new(false),
    });

    let serve = async {
        let raft = Arc::new(A::start(log, Arc::clone(&context)).await);
        let shared = (Arc::clone(&raft), Arc::clone(&context));
        process::listen(move |request, bytes| {
            let (raft, context) = shared.clone();
            async move { answer(request, bytes, &*raft, &context).await }
        })
        .await;
        raft.stopped().await
    };
    tokio::select! {
        reason = serve => reason,
        () = readers => unreachable!("the context keeps the readers running"),
    }
}

async fn answer<A: Version>(request: Request, bytes: Vec<u8>, raft: &A::Raft, context: &Context<A>) -> Reply {
    use Request::{InstallSnapshot, Join, Ping, Progress, Query, Reconfigure, Remove, Write};
    if let Write(_) | Query(_) | Ping | Reconfigure | Join(_) | Remove(_) = request {
        // Only this refusal is certain. openraft 0.9 gives the same error for an entry that may yet commit.
        let leader = raft.leader();
        if leader.as_ref() != Some(&context.own().0) {
            return Err(Failure::NotLeader(leader.map(|id| context.ip_of(&id))));
        }
    }

    match request {
        Query(query) => {
            raft.read_barrier().await?;
            Ok(context.machine.query(query).await)
        }
        Ping => raft.read_barrier().await.map(done),
        Progress => Ok(encode(&raft.progress())),
        InstallSnapshot(_) => {
            let _only_one = context.receiving.lock().await;
            raft.handle(request, bytes, context).await
        }
        other => raft.handle(other, bytes, context).await,
    }
}

/// Returns the reply to a request that has no answer.
pub(crate) fn done<T>(_: T) -> Json {
    encode(&())
}

/// Returns the reply with one of openraft's results.
pub(crate) fn reply(result: Result<impl Serialize, impl Display>) -> Reply {
    result.map(|value| encode(&value)).map_err(Failure::unknown)
}
