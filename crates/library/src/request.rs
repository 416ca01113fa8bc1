//! What clients and other nodes ask of a node.

use crate::parts::wire::Json;
use crate::store::Operation;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    /// Passes an operation through the log, and answers when this node has applied it.
    Execute(Operation),
    /// Gives a task to this node's library, and then to those of the other nodes, until one succeeds.
    Anywhere(Task),
    /// Gives a task only to this node's library.
    Here(Task),
    /// Asks how many commands the node has applied.
    Progress,
    /// A call from the library of the node with the id `from`. `kind` is the name of its type.
    Call { from: u64, kind: String, body: Json },
}

/// Work for one of the test's functions.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Task {
    /// Contains the text of a command.
    Propose(String),
    /// Contains a key.
    Read(String),
    /// Each contains the number of a node.
    Join(usize),
    Remove(usize),
    Leads,
    /// Contains the name of an operation.
    Administer(String),
}
