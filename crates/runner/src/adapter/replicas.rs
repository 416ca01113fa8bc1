//! Runs the state machine of a Rust test inside our server, beside the key-value store, which keeps the
//! sessions of its clients.
//!
//! The replicas of all nodes are in the run state, so that they can be compared. Must not know their types.
//!
//! Their snapshots and answers stay there too, and files and messages hold only a [`Handle`]. The search
//! draws chunks of a few bytes and slow links for our small store, and a large state would make a correct
//! cluster miss its time limits.

use core::any::Any;
use core::fmt;
use seaworthy_kv::{Applied, Command, Effect, Machine, Operation, Value};
use seaworthy_record::record::Outcome;
use seaworthy_record::violation::Facts;
use sim_core::ProcessId;

/// A node, and the last index that it has applied.
#[derive(Clone, Copy, Debug)]
pub struct AppliedAt {
    /// The node.
    pub node: ProcessId,
    /// The index.
    pub index: u64,
}

/// Stands for an answer or a snapshot that the replicas keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Handle(pub u64);

impl Handle {
    /// Reads the handle in the response to a call.
    pub(super) fn of(response: &Value) -> Option<Self> {
        response.as_slice().try_into().ok().map(u64::from_le_bytes).map(Self)
    }

    fn to_value(self) -> Value {
        Value::new(&self.0.to_le_bytes())
    }
}

/// When a replica gets the state in a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// The node starts from its disk.
    Start,
    /// The node is running, and has received the snapshot.
    Transfer,
}

/// A command for the test's state machine, as a client has sent it.
#[derive(Clone, Copy, Debug)]
pub struct ClientCommand<'a> {
    /// The session of the client.
    pub client: u64,
    /// The number of the call in that session.
    pub sequence: u64,
    /// The command.
    pub json: &'a [u8],
}

/// The replicas of a test's state machine on all nodes. Commands and queries are JSON.
pub trait Replicas: Any + Send + Sync {
    /// Gives a node a new replica in the initial state.
    fn start(&mut self, node: ProcessId);

    /// Notes which client of the run has a session, for reports. Must not affect the run.
    fn introduce(&mut self, session: u64, client: u16);

    /// Executes a command.
    fn execute(&mut self, at: AppliedAt, command: ClientCommand<'_>) -> Handle;

    /// Takes a command that the store has not executed, because its session has seen it or a later one.
    fn retry(&mut self, at: AppliedAt, command: ClientCommand<'_>);

    /// Answers a query.
    fn query(&mut self, at: AppliedAt, query: &[u8]) -> Handle;

    /// Returns an answer that has reached its client, as the client records it.
    fn receive(&mut self, answer: Handle) -> Option<Outcome>;

    /// Returns a snapshot of a replica.
    fn snapshot(&mut self, at: AppliedAt) -> Handle;

    /// Gives a replica the state in a snapshot.
    fn restore(&mut self, at: AppliedAt, snapshot: Handle, occasion: Occasion);

    /// Returns the first rule that a replica has broken since the last call.
    fn take_failure(&mut self) -> Option<Facts>;

    /// Returns the sum of the bytes that each checked snapshot has more than the first.
    fn growth_checked(&self) -> u64;

    /// Returns a copy of all replicas.
    fn duplicate(&self) -> Box<dyn Replicas>;
}

impl Clone for Box<dyn Replicas> {
    fn clone(&self) -> Self {
        self.duplicate()
    }
}

impl fmt::Debug for dyn Replicas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Replicas")
    }
}

impl dyn Replicas {
    /// Applies an entry to the `store`, and to the replica if the entry is for that.
    pub(super) fn apply(&mut self, at: AppliedAt, store: &mut Machine, entry: &[u8]) -> Applied {
        let Some(Command { session, number, operation: Operation::Execute { command } }) =
            Command::decode(entry)
        else {
            return store.apply_with(at.index, entry, &mut |operation| self.answer(at, operation));
        };

        let command = ClientCommand { client: session.0, sequence: number, json: command.as_slice() };
        let applied = store.apply_with(at.index, entry, &mut |_| Some(self.execute(at, command).to_value()));
        if matches!(applied.effect, Effect::Duplicate { .. } | Effect::Stale { .. }) {
            self.retry(at, command);
        }
        applied
    }

    /// Answers a query for the test's machine, with the handle of the answer.
    pub(super) fn answer(&mut self, at: AppliedAt, operation: &Operation) -> Option<Value> {
        let Operation::Query { query } = operation else { return None };
        Some(self.query(at, query.as_slice()).to_value())
    }

    /// Restores a replica. A snapshot from before the run has no part for it, and means the initial state.
    pub(super) fn install(&mut self, at: AppliedAt, part: Option<Handle>, occasion: Occasion) {
        match part {
            Some(snapshot) => self.restore(at, snapshot, occasion),
            None => self.start(at.node),
        }
    }
}

/// The last bytes of a snapshot that has a part for a replica.
const MARK: &[u8] = b"\xff\xfereplica";

/// Appends the part for a replica to a snapshot. The handle stands twice, so that damage shows.
pub(super) fn join(snapshot: &[u8], Handle(handle): Handle) -> Vec<u8> {
    [snapshot, &handle.to_le_bytes(), &(!handle).to_le_bytes(), MARK].concat()
}

/// Undoes [`join`]. Returns `None` if the snapshot has no intact part for a replica.
pub(super) fn split(snapshot: &[u8]) -> Option<(&[u8], Handle)> {
    let (rest, inverse) = snapshot.strip_suffix(MARK)?.split_last_chunk()?;
    let (rest, handle) = rest.split_last_chunk()?;
    let handle = u64::from_le_bytes(*handle);
    (!handle == u64::from_le_bytes(*inverse)).then_some((rest, Handle(handle)))
}

#[cfg(test)]
mod tests {
    use super::{Handle, join, split};

    #[test]
    fn the_part_for_a_replica_is_found_only_if_it_is_intact() {
        let whole = join(b"store", Handle(7));
        assert_eq!(split(&whole), Some((&b"store"[..], Handle(7))));
        assert_eq!(split(b"store"), None);
        for index in b"store".len()..whole.len() {
            let mut damaged = whole.clone();
            damaged[index] ^= 1;
            assert_eq!(split(&damaged), None, "byte {index}");
        }
    }
}
