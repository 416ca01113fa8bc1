//! Runs the process of a node: its runtime, its directory and its listener.
//!
//! A panic ends the process, which would otherwise outlive the task that matters. Seaworthy expects that
//! after a disk fault, and otherwise fails the run.

use super::wire::{Connection, PORT, Reply};
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::{io, panic, process};
use tokio::net::TcpListener;
use tokio::runtime::Builder;

/// The directory of the node's files.
pub const DIRECTORY: &str = "/data";

/// Returns the value of a result, or ends the process with a panic that names the failed `call`.
pub fn or_stop<T>(call: &str, result: Result<T, impl Display>) -> T {
    result.unwrap_or_else(|error| panic!("{call} failed: {error}"))
}

/// Runs a node on tokio with this many workers, or else with one for each core.
pub fn run<T>(workers: Option<usize>, node: impl Future<Output = T>) -> T {
    let print_panic = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        print_panic(panic);
        process::exit(101);
    }));

    // A library may call `block_in_place`, which needs this kind of runtime.
    let mut builder = Builder::new_multi_thread();
    if let Some(workers) = workers {
        builder.worker_threads(workers);
    }
    or_stop("starting tokio", builder.enable_all().build()).block_on(node)
}

/// Returns whether no earlier start has created the directory.
#[must_use]
pub fn has_new_disk() -> bool {
    !or_stop("looking for the directory", fs::exists(DIRECTORY))
}

/// Creates the directory, so that no crash can lose it.
pub fn create_directory() {
    let created = fs::create_dir_all(DIRECTORY).and_then(|()| File::open("/")?.sync_all());
    or_stop("creating the directory", created);
}

/// Answers all requests to this node from now on. `answer` gets each with its bytes.
pub async fn listen<Request, Answer>(answer: impl Fn(Request, Vec<u8>) -> Answer + Clone + Send + 'static)
where
    Request: DeserializeOwned + Send + 'static,
    Answer: Future<Output = Reply> + Send + 'static,
{
    let listener = or_stop("listening", TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await);
    tokio::spawn(async move {
        loop {
            if let Ok(connection) = listener.accept().await.and_then(|(stream, _)| Connection::new(stream)) {
                tokio::spawn(answer_all(connection, answer.clone()));
            }
        }
    });
}

async fn answer_all<Request: DeserializeOwned, Answer: Future<Output = Reply>>(
    mut connection: Connection,
    answer: impl Fn(Request, Vec<u8>) -> Answer,
) -> io::Result<()> {
    loop {
        let (request, bytes) = connection.receive().await?;
        let reply = answer(request, bytes).await;
        connection.send(&reply, &[]).await?;
    }
}
