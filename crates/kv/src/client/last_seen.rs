//! The value that a client last saw for each key.
//!
//! Derived only from the client's own answers, so it may be outdated. With it, some compare-and-sets succeed.

use crate::command::{Key, Operation};
use crate::response::Response;
use crate::value::Value;
use crate::wire::Asked;
use std::collections::BTreeMap;

/// The last seen values. A key that was never seen counts as absent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastSeen(BTreeMap<Key, Value>);

impl LastSeen {
    pub(super) fn at(&self, key: Key) -> Option<&Value> {
        self.0.get(&key)
    }

    /// Updates the value of a key from the response to an operation.
    pub(super) fn learn(&mut self, asked: &Asked, response: &Response) {
        let (key, written) = match asked {
            Asked::Read { key, .. } | Asked::Write(Operation::Get { key } | Operation::Delete { key }) => {
                (*key, None)
            }
            Asked::Write(
                Operation::Put { key, value }
                | Operation::Cas { key, value, .. }
                | Operation::Append { key, value },
            ) => (*key, Some(value)),
            Asked::Write(
                Operation::OpenSession
                | Operation::CloseSession
                | Operation::Execute { .. }
                | Operation::Query { .. },
            )
            | Asked::Query { .. } => return,
        };

        let now = match response {
            Response::Value(value) | Response::Unswapped(value) => value.clone(),
            Response::Written | Response::Swapped => written.cloned(),
            // The response has only the length. If it fits the last seen value, the result is most likely
            // right.
            Response::Length(length) => {
                let mut value = self.0.remove(&key).unwrap_or_else(|| Value::new(&[]));
                value.append(written.map_or(&[], Value::as_slice));
                Some(value).filter(|value| value.len() == *length)
            }
            Response::Deleted { .. }
            | Response::Opaque
            | Response::Opened { .. }
            | Response::Closed
            | Response::Stale
            | Response::SessionExpired => None,
        };

        self.set(key, now);
    }

    /// Remembers the value of a key, or that it is absent.
    pub fn set(&mut self, key: Key, value: Option<Value>) {
        match value {
            Some(value) => self.0.insert(key, value),
            None => self.0.remove(&key),
        };
    }
}
