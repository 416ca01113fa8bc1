//! A replicated store of keys and locks: openraft on multi-threaded tokio, with HTTP as its transport and
//! redb as its database. It is an ordinary server, except that it can print its Raft events.
//!
//! The members are fixed. One port serves clients ([`api`]) and other nodes ([`peers`]), without
//! authentication.

mod api;
mod bugs;
mod peers;
mod storage;
mod types;

use anyhow::{Context, Result, bail};
use axum::serve::ListenerExt;
use bugs::Bug;
use clap::Parser;
use openraft::errors::{InitializeError, RaftError};
use openraft::{BasicNode, Config, SnapshotPolicy};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use storage::{Events, StateMachine};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use types::Types;

type Raft = openraft::Raft<Types, StateMachine>;

/// Runs one node of a replicated store of keys and locks.
#[derive(Parser)]
struct Options {
    /// This node's position in --members, from 1
    #[arg(long)]
    id: u64,
    /// HOST:PORT of each node, in the same order on all of them
    #[arg(long, required = true, value_delimiter = ',')]
    members: Vec<String>,
    /// The address for clients and other nodes
    #[arg(long)]
    listen: SocketAddr,
    /// The directory of the databases. Its parent must exist
    #[arg(long)]
    data: PathBuf,
    /// The number of log entries between two snapshots
    #[arg(long, default_value_t = 5000, value_parser = clap::value_parser!(u64).range(1..))]
    snapshot_every: u64,
    /// Prints Raft's events, for tests
    #[arg(long)]
    events: bool,
    /// Switches on a bug, for tests
    #[arg(long)]
    bug: Option<Bug>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let options = Options::parse();
    tracing_subscriber::fmt().with_max_level(tracing::Level::WARN).with_writer(std::io::stderr).init();
    let mut terminate = signal(SignalKind::terminate())?;

    let events = Events { id: options.id, is_on: options.events };
    let (mut log, state_machine) =
        storage::open(&options.data, events, options.bug).context("cannot open the databases")?;
    log.report_boot().await?;
    let config = Arc::new(config(&options).validate()?);
    let raft = Raft::new(options.id, config, peers::Network::new(), log, state_machine.clone()).await?;
    initialize(&raft, &options.members).await?;

    let routes = api::routes(raft.clone(), state_machine, options.bug).merge(peers::routes(raft.clone()));
    let listener = TcpListener::bind(options.listen).await.context("cannot listen")?;
    let listener = listener.tap_io(|connection| _ = connection.set_nodelay(true));

    tokio::select! {
        result = axum::serve(listener, routes) => Ok(result?),
        reason = stopped(&raft) => bail!("Raft has stopped: {reason}"),
        _ = terminate.recv() => Ok(raft.shutdown().await?),
    }
}

fn config(options: &Options) -> Config {
    Config {
        heartbeat_interval: 100,
        election_timeout_min: 500,
        election_timeout_max: 1000,
        // A node that returns from a partition does not depose the leader.
        enable_pre_vote: Some(true),
        // A leader that can send but not receive pauses, so that the others can replace it.
        quorum_loss_probe_interval: Some(3000),
        max_payload_entries: 64,
        install_snapshot_timeout: 10_000,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(options.snapshot_every),
        // A follower that is only a little behind needs no snapshot.
        max_in_snapshot_log_to_keep: options.snapshot_every / 5,
        ..Config::default()
    }
}

/// Writes the members to a new log. Every node may do that, because all write the same entry.
async fn initialize(raft: &Raft, addresses: &[String]) -> Result<()> {
    let members: BTreeMap<u64, BasicNode> = (1..).zip(addresses.iter().map(BasicNode::new)).collect();
    match raft.initialize(members).await {
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Waits until Raft stops, as it does after a disk error. Returns the reason.
async fn stopped(raft: &Raft) -> String {
    match raft.wait(None).metrics(|metrics| metrics.running_state.is_err(), "a fatal error").await {
        Ok(metrics) => format!("{:?}", metrics.running_state),
        Err(error) => error.to_string(),
    }
}
