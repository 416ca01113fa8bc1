//! A second, simple version of the state machine, to compare the first with. They share only the encoding of
//! commands.

use crate::{Applied, Command, Effect, Key, Machine, Operation, Response, SessionId, Value};
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// What the keys and the sessions must be after some commands.
#[derive(Clone, Debug, Default)]
pub struct Model {
    sessions_max: usize,
    values: BTreeMap<Key, Vec<u8>>,
    sessions: SmallMap<SessionId, ModelSession>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct ModelSession {
    /// The index of the last command that named the session.
    active: u64,
    /// The number and the response of the last command that took effect.
    last: Option<(u64, Response)>,
}

/// Where a machine differs from the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// Whether it is about sessions, not about keys.
    pub is_of_sessions: bool,
    /// The difference, as a clause about the machine.
    pub what: String,
}

fn same(is_same: bool, is_of_sessions: bool, what: impl FnOnce() -> String) -> Result<(), Mismatch> {
    if is_same { Ok(()) } else { Err(Mismatch { is_of_sessions, what: what() }) }
}

impl Model {
    /// Creates a model that begins with the state of a machine.
    #[must_use]
    pub fn like(machine: &Machine) -> Self {
        let sessions = machine.sessions.iter();
        Self {
            sessions_max: usize::try_from(machine.config.sessions_max()).unwrap_or(usize::MAX),
            values: machine.store.iter().map(|(key, value)| (key, value.as_slice().to_vec())).collect(),
            sessions: sessions
                .map(|(id, it)| (id, ModelSession { active: it.active, last: it.last.clone() }))
                .collect(),
        }
    }

    /// Returns the value of a key.
    #[must_use]
    pub fn read(&self, key: Key) -> Option<Value> {
        self.values.get(&key).map(|bytes| Value::new(bytes))
    }

    /// Applies the entry that `machine` has just applied with this result.
    ///
    /// # Errors
    ///
    /// If the model has another result, or another number of keys or sessions.
    pub fn follow(&mut self, bytes: &[u8], result: &Applied, machine: &Machine) -> Result<(), Mismatch> {
        let Applied { effect, response } = self.apply_with(machine.applied(), bytes, &result.response);
        same(effect == result.effect, true, || {
            format!("its result is \"{}\", not \"{effect}\"", result.effect)
        })?;
        let is_remembered = matches!(effect, Effect::Duplicate { .. });
        same(response == result.response, is_remembered, || {
            format!("it gives another response to \"{effect}\"")
        })?;
        self.compare_sizes(machine)
    }

    fn compare_sizes(&self, machine: &Machine) -> Result<(), Mismatch> {
        let sessions = machine.sessions();
        let keys = machine.store.iter().len();
        same(sessions == self.sessions.len(), true, || {
            format!("it has {sessions} sessions, not {}", self.sessions.len())
        })?;
        same(keys == self.values.len(), false, || format!("it has {keys} keys, not {}", self.values.len()))
    }

    /// Compares every key and session with those of a machine that has applied the same commands.
    ///
    /// # Errors
    ///
    /// With the first difference.
    pub fn compare(&self, machine: &Machine) -> Result<(), Mismatch> {
        self.compare_sizes(machine)?;
        for (id, session) in machine.sessions.iter() {
            let is_same = self
                .sessions
                .get(&id)
                .is_some_and(|it| (it.active, &it.last) == (session.active, &session.last));
            same(is_same, true, || format!("it remembers something else of session {id}"))?;
        }
        machine.store.iter().try_for_each(|(key, value)| {
            let is_same = self.values.get(&key).is_some_and(|bytes| bytes == value.as_slice());
            same(is_same, false, || format!("it has another value for {key}"))
        })
    }

    #[cfg(test)]
    pub(crate) fn apply(&mut self, index: u64, bytes: &[u8]) -> Applied {
        self.apply_with(index, bytes, &Response::Value(None))
    }

    /// Applies an entry. An operation of the host's application gets the response `given`: that has a model
    /// of its own.
    fn apply_with(&mut self, index: u64, bytes: &[u8], given: &Response) -> Applied {
        let Some(Command { session, number, operation }) = Command::decode(bytes) else {
            return Applied { effect: Effect::Opaque, response: Response::Opaque };
        };

        if operation == Operation::OpenSession {
            let session = SessionId(index);
            let mut expired = None;
            if self.sessions.len() >= self.sessions_max {
                expired = self.sessions.iter().min_by_key(|(_, it)| it.active).map(|(id, _)| *id);
                if let Some(id) = expired {
                    self.sessions.remove(&id);
                }
            }
            self.sessions.insert(session, ModelSession { active: index, last: None });
            return Applied {
                effect: Effect::Opened { session, expired },
                response: Response::Opened { session },
            };
        }

        let Some(remembered) = self.sessions.get_mut(&session) else {
            return Applied {
                effect: Effect::Expired { session, number },
                response: Response::SessionExpired,
            };
        };
        remembered.active = index;

        let executed = Effect::Executed { session, number };
        let (effect, response) = match &remembered.last {
            Some((later, _)) if *later > number => (Effect::Stale { session, number }, Response::Stale),
            Some((last, response)) if *last == number => {
                (Effect::Duplicate { session, number }, response.clone())
            }
            _ if operation == Operation::CloseSession => {
                self.sessions.remove(&session);
                (executed, Response::Closed)
            }
            _ => {
                let response = execute(&mut self.values, operation, given);
                remembered.last = Some((number, response.clone()));
                (executed, response)
            }
        };
        Applied { effect, response }
    }
}

fn execute(values: &mut BTreeMap<Key, Vec<u8>>, operation: Operation, given: &Response) -> Response {
    let read = |key| values.get(&key).map(|bytes| Value::new(bytes));

    match operation {
        Operation::OpenSession | Operation::CloseSession => unreachable!("`apply` handles sessions"),
        Operation::Get { key } => Response::Value(read(key)),
        Operation::Cas { key, expected, .. } if expected != read(key) => Response::Unswapped(read(key)),
        Operation::Cas { key, value, .. } => {
            values.insert(key, value.as_slice().to_vec());
            Response::Swapped
        }
        Operation::Put { key, value } => {
            values.insert(key, value.as_slice().to_vec());
            Response::Written
        }
        Operation::Append { key, value } => {
            let bytes = values.entry(key).or_default();
            bytes.extend_from_slice(value.as_slice());
            Response::Length(bytes.len() as u64)
        }
        Operation::Delete { key } => Response::Deleted { existed: values.remove(&key).is_some() },
        Operation::Execute { .. } | Operation::Query { .. } => given.clone(),
    }
}
