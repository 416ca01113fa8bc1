//! Embeds hiqlite, and offers its SQL over HTTP. hiqlite's own `HQL_` variables configure it.
//!
//! The body of a request is one statement. The response has the column `line` of each row.

use std::env;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use hiqlite::{Client, Error, LogSync, NodeConfig, Row};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

type Fatal = Box<dyn std::error::Error>;

#[tokio::main]
async fn main() {
    if let Err(error) = serve().await {
        // A return would first wait for the blocking tasks of the runtime.
        eprintln!("{error}");
        std::process::exit(1);
    }
}

async fn serve() -> Result<(), Fatal> {
    tracing_subscriber::fmt().with_env_filter(env::var("RUST_LOG")?).with_ansi(false).init();

    let mut config = NodeConfig::from_env();
    // Version 0.14.0 does not read these two variables.
    config.wal_sync = LogSync::try_from(env::var("HQL_LOG_SYNC")?.as_str())?;
    config.wal_size = env::var("HQL_WAL_SIZE")?.parse()?;
    let client = hiqlite::start_node(config).await?;

    let routes = Router::new()
        .route("/execute", post(execute))
        .route("/query", post(query))
        .route("/query-local", post(query_local))
        .route("/role", post(role))
        .route("/voters", post(voters))
        .with_state(client.clone());
    let listener = TcpListener::bind("0.0.0.0:8000").await?;
    let mut terminate = signal(SignalKind::terminate())?;

    tokio::select! {
        result = axum::serve(listener, routes) => result?,
        result = watch_raft(&client) => result?,
        _ = terminate.recv() => client.shutdown().await?,
    }
    Ok(())
}

/// Fails once Raft has stopped, for example after a disk error. Only a restart recovers from that.
async fn watch_raft(client: &Client) -> Result<(), Fatal> {
    loop {
        tokio::time::sleep(Duration::from_secs(2)).await;
        client.metrics_db().await?.running_state?;
    }
}

async fn execute(State(client): State<Client>, statement: String) -> Result<String, Error> {
    let rows = client.execute_returning(statement, Vec::new()).await?;
    rows.into_iter().map(|row| line(row?)).collect()
}

async fn query(State(client): State<Client>, statement: String) -> Result<String, Error> {
    client.query_consistent(statement, Vec::new()).await?.into_iter().map(line).collect()
}

async fn query_local(State(client): State<Client>, statement: String) -> Result<String, Error> {
    client.query_raw(statement, Vec::new()).await?.into_iter().map(line).collect()
}

async fn role(State(client): State<Client>) -> Result<String, Error> {
    Ok(format!("{:?}", client.metrics_db().await?.state))
}

async fn voters(State(client): State<Client>) -> Result<String, Error> {
    Ok(client.metrics_db().await?.membership_config.voter_ids().count().to_string())
}

fn line(mut row: Row<'_>) -> Result<String, Error> {
    Ok(row.try_get::<String>("line")? + "\n")
}
