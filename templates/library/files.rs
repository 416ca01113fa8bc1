//! The storage of the stand-in for your Raft library: one file with a line for each change. It knows nothing
//! of Seaworthy.

use super::raft::{Config, Entry, Id, Raft, Reply, Request, StateMachine, Storage, Transport};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

#[derive(Serialize, Deserialize)]
enum Change {
    Vote { term: u64, vote: Option<Id> },
    Entries { first: u64, entries: Vec<Entry> },
}

/// The term, the vote and the log.
type State = (u64, Option<Id>, Vec<Entry>);

/// Starts a node that keeps its state in a directory.
pub(crate) fn start(
    config: Config,
    directory: &Path,
    host: impl Transport + StateMachine,
) -> io::Result<Raft> {
    let path = directory.join("log");
    let found = if path.try_exists()? { read(&fs::read(&path)?) } else { State::default() };

    // Write the file again: it may end in half a line, and what a failed sync has left is not durable.
    let next = directory.join("log.next");
    let stored = Stored { file: File::create(&next)?, found, host };
    let (term, vote, entries) = stored.found.clone();
    stored.write(&Change::Vote { term, vote })?;
    stored.write(&Change::Entries { first: 1, entries })?;
    fs::rename(next, path)?;
    File::open(directory)?.sync_all()?;
    Ok(Raft::spawn(config, stored))
}

fn read(bytes: &[u8]) -> State {
    let (mut term, mut vote, mut log) = State::default();
    for change in bytes.split(|byte| *byte == b'\n').map_while(|line| serde_json::from_slice(line).ok()) {
        match change {
            Change::Vote { term: saved_term, vote: saved_vote } => {
                term = saved_term;
                vote = saved_vote;
            }
            Change::Entries { first, entries } => {
                log.truncate(first as usize - 1);
                log.extend(entries);
            }
        }
    }
    (term, vote, log)
}

/// Adds the storage to a transport and a state machine.
struct Stored<H> {
    file: File,
    found: State,
    host: H,
}

impl<H> Stored<H> {
    fn write(&self, change: &Change) -> io::Result<()> {
        let line = serde_json::to_string(change)? + "\n";
        (&self.file).write_all(line.as_bytes())?;
        self.file.sync_data()
    }
}

impl<H: Sync> Storage for Stored<H> {
    async fn load(&self) -> State {
        self.found.clone()
    }

    async fn save_vote(&self, term: u64, vote: Option<Id>) {
        self.write(&Change::Vote { term, vote }).expect("the disk works");
    }

    async fn replace_log(&self, first: u64, entries: &[Entry]) {
        self.write(&Change::Entries { first, entries: entries.to_vec() }).expect("the disk works");
    }
}

impl<H: Transport> Transport for Stored<H> {
    fn call(&self, to: Id, request: Request) -> impl Future<Output = Option<Reply>> + Send {
        self.host.call(to, request)
    }
}

impl<H: StateMachine> StateMachine for Stored<H> {
    fn apply(&self, index: u64, entry: &Entry) {
        self.host.apply(index, entry);
    }
}
