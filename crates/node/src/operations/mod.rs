//! Describes the operations of a server's client. `table.rs` has one row for each, and this file has the
//! columns.
//!
//! The rows are only data, because every build optimises this crate. The engines encode tasks from them.
//! The search and `check-node` take their workloads from them, and the liveness check its kinds of call. A
//! test generates `docs/client-operations.md`. The documentation of `seaworthy-server` lists what else a new
//! operation needs.

pub mod recorded;
mod table;

pub use table::ClientOperation;

/// The row of one operation.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// Its name in reports, in the Go library and in the frames of the Go engine.
    pub name: &'static str,
    /// Its name in JSON lines, and in the libraries for Python and Rust.
    pub protocol_name: &'static str,
    /// What a client must do for it, in Markdown. Each line begins with a space.
    pub meaning: &'static str,
    /// What it acts on.
    pub group: Group,
    /// The fields of its task, in the order in which they are encoded.
    pub fields: &'static [TaskField],
    /// Further fields in a frame of the Go engine. No client uses them, but its input decides a run.
    pub frame_fields: &'static [TaskField],
    /// What it returns if it succeeds.
    pub returns: Returns,
    /// An operation that its client must also have, besides those that the whole group needs.
    pub requires: Option<ClientOperation>,
    /// Whether reports suggest it to a client that could have it.
    pub is_suggested: bool,
    /// Whether its task runs next to the other tasks of a client.
    pub is_concurrent: bool,
    /// Whether a correct client may answer every call with "no effect". `check-node` then accepts that.
    pub may_refuse: bool,
    /// The kind of call that a healed cluster must serve again.
    pub kind: Kind,
    /// Where the statistics of a search count its calls.
    pub counted: Counted,
    /// How a workload asks for it, unless that is through `mix` or another operation.
    pub work: Option<Work>,
}

/// What an operation acts on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    /// A store of keys.
    Keys,
    /// A log.
    Log,
    /// A queue.
    Queue,
    /// The changes of keys or of a log.
    Watches,
    /// The model of a Rust test. Only the library for Rust has these operations.
    Model,
    /// The cluster, whatever it stores.
    Cluster,
}

/// The kind of call as which the liveness check counts an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// None: the admin client never demands it.
    None,
    /// The plain write of its store.
    Write,
    /// The plain read of its store.
    Read,
    /// A kind of its own. It may succeed without a change, as a failed comparison does.
    Further,
    /// A kind of its own, whose success shows that the node can write.
    FurtherWrite,
    /// Two kinds of its own: the calls that only read, and the others.
    FurtherReadAndWrite,
    /// A command of a test's model.
    Execute,
    /// A query of a test's model.
    Query,
}

/// Where the statistics of a search count the calls of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counted {
    /// With the reads and writes of clients.
    AsCall,
    /// With the administrative operations.
    AsAdministration,
    /// Nowhere, so no report may say that it was never called.
    Never,
}

/// The part of a scenario's `workload.server` that asks for an operation.
#[derive(Clone, Copy, Debug)]
pub struct Work {
    /// Its key there.
    pub key: &'static str,
    /// The value that `check-node` gives that key.
    pub in_check: u32,
    /// The share of the starts in which the search sets that key.
    pub share: Share,
    /// The values that the search gives it then. Each is equally likely.
    pub in_search: &'static [u32],
}

/// The share of a search's starts that have a kind of work.
#[derive(Clone, Copy, Debug)]
pub enum Share {
    /// One of four.
    Quarter,
    /// One of three.
    Third,
    /// One of two.
    Half,
}

/// A field of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskField {
    /// The key to read or write.
    Key,
    /// The value that a swap expects.
    Expected,
    /// The value to write.
    Value,
    /// The positions of the log to read.
    Positions,
    /// A command of a test's model.
    Command,
    /// A query of a test's model.
    Query,
    /// The first position of a watch.
    Position,
    /// How long a watch waits after each event.
    Pause,
    /// How the keys of a range begin.
    Prefix,
    /// The revision to read.
    Revision,
    /// The keys that a transaction reads.
    Reads,
    /// The values that a transaction expects.
    Conditions,
    /// The values that a transaction writes.
    Writes,
    /// How long a lease lasts.
    Lifetime,
    /// The server's name for a lease.
    Lease,
    /// The name of a user.
    User,
    /// Whether that user gets the permission.
    Allowed,
}

impl TaskField {
    /// Returns its name in a JSON line, and its type in the words of the manual.
    #[inline]
    #[must_use]
    pub const fn in_json(self) -> (&'static str, &'static str) {
        match self {
            Self::Key => ("key", "a string"),
            Self::Expected => ("expected", "a string or `null`"),
            Self::Value => ("value", "a string"),
            Self::Positions => ("positions", "a list of numbers"),
            Self::Command => ("command", "any JSON"),
            Self::Query => ("query", "any JSON"),
            Self::Position => ("position", "a number"),
            Self::Pause => ("pause_ms", "a number"),
            Self::Prefix => ("prefix", "a string"),
            Self::Revision => ("revision", "a number"),
            Self::Reads => ("reads", "a list of keys"),
            Self::Conditions => ("conditions", "an object of keys and values"),
            Self::Writes => ("writes", "an object of keys and values"),
            Self::Lifetime => ("lifetime_ms", "a number"),
            Self::Lease => ("lease", "a string"),
            Self::User => ("user", "a string"),
            Self::Allowed => ("allowed", "true or false"),
        }
    }
}

/// What a task returns if it succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Returns {
    /// Only that it has succeeded.
    Nothing,
    /// Nothing, but events come before its result.
    Events,
    /// A revision, if the store has one.
    Revision,
    /// A value or none.
    Value,
    /// A value or none, and a revision if the store has one.
    ValueAndRevision,
    /// A position of the log.
    Position,
    /// A value or none for each position of the task.
    Values,
    /// Keys with their values, and a revision if the store has one.
    PairsAndRevision,
    /// The string in this field.
    Text(&'static str),
    /// True or false in this field.
    Flag(&'static str),
    /// Any JSON.
    Answer,
}

impl ClientOperation {
    /// The operations that only a store of keys has.
    pub const OF_KEYS: [Self; Group::Keys.size()] = Group::Keys.operations();

    /// The operations that only a log has.
    pub const OF_LOG: [Self; Group::Log.size()] = Group::Log.operations();

    /// Returns its name in reports, which is that of its field in Go.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.row().name
    }

    /// Returns its row of the table.
    #[must_use]
    pub const fn row(self) -> &'static Row {
        &table::ROWS[self as usize]
    }
}

// These run in the compiler, which has neither iterators nor `==` for enums.
impl Group {
    const fn has(self, index: usize) -> bool {
        table::ROWS[index].group as u8 == self as u8
    }

    const fn size(self) -> usize {
        let mut size = 0;
        let mut index = 0;
        while index < table::ROWS.len() {
            size += self.has(index) as usize;
            index += 1;
        }
        size
    }

    const fn operations<const SIZE: usize>(self) -> [ClientOperation; SIZE] {
        let mut operations = [ClientOperation::Setup; SIZE];
        let mut found = 0;
        let mut index = 0;
        while found < SIZE {
            if self.has(index) {
                operations[found] = ClientOperation::ALL[index];
                found += 1;
            }
            index += 1;
        }
        operations
    }
}
