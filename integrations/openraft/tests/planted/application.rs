//! A set of named queues, with its type configuration and the requests that a test sends to it.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Cursor};
use std::path::Path;

use proptest::prelude::*;
use serde::{Deserialize, Serialize};

use crate::log::LogStore;
use crate::machine::StateMachine;

openraft_0_9::declare_raft_types!(
    pub(crate) Types: D = Request, R = Response, SnapshotData = Cursor<Vec<u8>>
);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Request {
    Push { queue: u8, item: u16 },
    Pop { queue: u8 },
    Delete { queue: u8 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Response {
    /// The answer to an entry that contains no request.
    Nothing,
    /// The length of the queue after the push.
    Pushed(usize),
    /// The oldest item of the queue, if there was one.
    Popped(Option<u16>),
    /// The number of items that the queue contained.
    Deleted(usize),
}

/// All application data. A queue exists only while it contains items.
pub(crate) type Queues = BTreeMap<u8, VecDeque<u16>>;

impl Request {
    pub(crate) fn execute(self, queues: &mut Queues) -> Response {
        match self {
            Self::Push { queue, item } => {
                let items = queues.entry(queue).or_default();
                items.push_back(item);
                Response::Pushed(items.len())
            }
            Self::Pop { queue } => {
                let mut items = queues.remove(&queue).unwrap_or_default();
                let oldest = items.pop_front();
                if !items.is_empty() {
                    queues.insert(queue, items);
                }
                Response::Popped(oldest)
            }
            Self::Delete { queue } => Response::Deleted(queues.remove(&queue).map_or(0, |items| items.len())),
        }
    }
}

/// Opens both stores in an existing directory, and recovers their contents.
pub(crate) fn open_stores(directory: &Path) -> io::Result<(LogStore, StateMachine)> {
    let machine = StateMachine::open(directory)?;
    let log = LogStore::open(directory, machine.watch_snapshots()?)?;
    Ok((log, machine))
}

pub(crate) fn requests() -> impl Strategy<Value = Request> {
    prop_oneof![
        3 => (0..4_u8, any::<u16>()).prop_map(|(queue, item)| Request::Push { queue, item }),
        2 => (0..4_u8).prop_map(|queue| Request::Pop { queue }),
        1 => (0..4_u8).prop_map(|queue| Request::Delete { queue }),
    ]
}
