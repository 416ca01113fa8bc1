//! The replicated state machine: keys with values, and sessions that make each command take effect once.
//!
//! A client opens a session, whose id is the index of that log entry, and numbers its commands in it. The
//! session remembers its last number and response. If that number is 4:
//!
//! - a command with a higher number is executed;
//! - command 4 is a retry: it gets the same response, and is not executed;
//! - a command with a lower number is stale, and is not executed.
//!
//! The number of sessions is limited. Opening one more expires the least recently active one, whose commands
//! are refused from then on. An entry that is no command only changes the machine's hash.
//!
//! Must not know how the log is replicated. The sessions are those of Ongaro, "Consensus: bridging theory and
//! practice", §6.3.

#[cfg(feature = "mutations")]
mod mutations;

#[cfg(feature = "mutations")]
pub use mutations::MachineBug;

use crate::command::{Command, Key, Operation, SessionId};
use crate::effect::{Applied, Effect};
use crate::response::Response;
use crate::session::{Freshness, Session, Sessions};
use crate::store::Store;
use crate::value::Value;
use core::fmt;
use sim_core::Digest;

/// The default for the maximum number of open sessions.
pub const SESSIONS_MAX_DEFAULT: u32 = 256;
/// The upper limit for the maximum of sessions. Opening a session beyond the maximum scans all sessions.
pub const SESSIONS_MAX_LIMIT: u32 = 65_536;

/// Answers the operations of a state machine that the host runs beside the store.
pub type Application<'a> = &'a mut dyn FnMut(&Operation) -> Option<Value>;

/// Settings that all machines of a cluster must share. They are part of the state, so snapshots contain them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    sessions_max: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self { sessions_max: SESSIONS_MAX_DEFAULT }
    }
}

/// A maximum number of sessions outside 1 to [`SESSIONS_MAX_LIMIT`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConfigError(pub u32);

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} sessions: expected 1 to {SESSIONS_MAX_LIMIT}", self.0)
    }
}

impl core::error::Error for ConfigError {}

impl Config {
    /// Creates settings with at most `sessions_max` open sessions.
    ///
    /// # Errors
    ///
    /// If `sessions_max` is outside 1 to [`SESSIONS_MAX_LIMIT`].
    pub const fn new(sessions_max: u32) -> Result<Self, ConfigError> {
        if sessions_max == 0 || sessions_max > SESSIONS_MAX_LIMIT {
            return Err(ConfigError(sessions_max));
        }
        Ok(Self { sessions_max })
    }

    /// Returns the maximum number of open sessions. Opening one more expires the least recently active one.
    #[must_use]
    pub const fn sessions_max(self) -> u32 {
        self.sessions_max
    }
}

/// The state machine. Machines with the same [`Config`] that applied the same entries are equal.
///
/// Its size is bounded by the size of the entries that it applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Machine {
    pub(crate) config: Config,
    pub(crate) applied: u64,
    /// A hash of all opaque entries and their indexes. They have no other effect, but machines that applied
    /// different ones must have different hashes.
    pub(crate) carried: u64,
    pub(crate) store: Store,
    pub(crate) sessions: Sessions,
    /// Whether it has the injected bug of [`Self::repeating`].
    #[cfg(feature = "mutations")]
    pub(crate) repeats: bool,
    /// Whether it has the injected bug of [`Self::reopening`].
    #[cfg(feature = "mutations")]
    pub(crate) reopens: bool,
    /// Whether it has the injected bug of [`Self::executing_stale`].
    #[cfg(feature = "mutations")]
    pub(crate) executes_stale: bool,
    /// The injected bug of [`Self::with_bug`].
    #[cfg(feature = "mutations")]
    pub(crate) bug: Option<MachineBug>,
}

/// Injected bugs.
#[cfg(feature = "mutations")]
impl Machine {
    /// Returns the machine with an injected bug: it executes a repeated command again.
    #[must_use]
    pub fn repeating(self) -> Self {
        Self { repeats: true, ..self }
    }

    /// Returns the machine with an injected bug: it opens an expired session again.
    #[must_use]
    pub fn reopening(self) -> Self {
        Self { reopens: true, ..self }
    }

    /// Returns the machine with an injected bug: it executes a command older than its session's last one.
    #[must_use]
    pub fn executing_stale(self) -> Self {
        Self { executes_stale: true, ..self }
    }

    /// Returns a copy of the machine without its sessions, an injected bug.
    #[must_use]
    pub fn without_sessions(&self) -> Self {
        Self { sessions: Sessions::default(), ..self.clone() }
    }
}

impl Machine {
    /// Creates a machine that has applied nothing.
    #[must_use]
    pub fn new(config: Config) -> Self {
        Self { config, ..Self::default() }
    }

    /// Returns the settings that all machines of the cluster share.
    #[must_use]
    pub const fn config(&self) -> Config {
        self.config
    }

    /// Returns the index of the last applied entry; 0 before the first.
    #[must_use]
    pub const fn applied(&self) -> u64 {
        self.applied
    }

    /// Returns the number of open sessions.
    #[must_use]
    pub fn sessions(&self) -> usize {
        self.sessions.iter().len()
    }

    /// Applies the log entry `bytes` at `index`, which must be at least 1 and higher than all before. Entries
    /// without a command, such as a leader's no-op, may be skipped.
    ///
    /// Bytes that are not a [`Command`] are opaque: they change [`Self::applied`] and [`Self::hash`], and
    /// nothing else.
    #[inline]
    pub fn apply(&mut self, index: u64, bytes: &[u8]) -> Applied {
        self.apply_with(index, bytes, &mut |_| None)
    }

    /// Applies an entry as [`Self::apply`] does. `application` answers an [`Operation::Execute`] or
    /// [`Operation::Query`]. It is not called for a retry, which gets the first answer again.
    #[inline]
    pub fn apply_with(&mut self, index: u64, bytes: &[u8], application: Application<'_>) -> Applied {
        self.applied = index;
        if Command::may_be(bytes)
            && let Some(command) = Command::decode(bytes)
        {
            return self.command(index, command, application);
        }
        let mut digest = Digest::new();
        digest.pair(self.carried, index);
        digest.bytes(bytes);
        self.carried = digest.value();
        Applied { effect: Effect::Opaque, response: Response::Opaque }
    }

    fn command(&mut self, index: u64, command: Command, application: Application<'_>) -> Applied {
        let Command { session: id, number, operation } = command;
        if operation == Operation::OpenSession {
            return self.open(SessionId(index));
        }

        let Some(mut session) = self.sessions.take(id) else {
            #[cfg(feature = "mutations")]
            if self.reopens {
                self.open(id);
                return self.command(index, Command { session: id, number, operation }, application);
            }
            let effect = Effect::Expired { session: id, number };
            return Applied { effect, response: Response::SessionExpired };
        };
        session.active = index;
        #[cfg(feature = "mutations")]
        if self.repeats {
            session.last = None;
        }

        let applied = match session.freshness(number) {
            Freshness::Next => {
                let closes = operation == Operation::CloseSession;
                let response = self.execute(operation, application);
                let effect = Effect::Executed { session: id, number };
                if closes {
                    return Applied { effect, response };
                }
                #[cfg(feature = "mutations")]
                if self.forgets(&response) {
                    self.sessions.put(id, session);
                    return Applied { effect, response };
                }
                session.last = Some((number, response.clone()));
                Applied { effect, response }
            }
            Freshness::Duplicate(response) => {
                Applied { effect: Effect::Duplicate { session: id, number }, response }
            }
            #[cfg(feature = "mutations")]
            Freshness::Stale if self.executes_stale => Applied {
                effect: Effect::Executed { session: id, number },
                response: self.execute(operation, application),
            },
            Freshness::Stale => {
                Applied { effect: Effect::Stale { session: id, number }, response: Response::Stale }
            }
        };

        self.sessions.put(id, session);
        applied
    }

    fn open(&mut self, session: SessionId) -> Applied {
        let most = usize::try_from(self.config.sessions_max).unwrap_or(usize::MAX);
        #[cfg(feature = "mutations")]
        if let Some(applied) = self.open_wrongly(session, most) {
            return applied;
        }
        let expired = self.sessions.expire_oldest(most);
        self.sessions.put(session, Session::new(session.0));
        Applied { effect: Effect::Opened { session, expired }, response: Response::Opened { session } }
    }

    fn execute(&mut self, operation: Operation, application: Application<'_>) -> Response {
        match operation {
            Operation::OpenSession => unreachable!("sessions are opened before an operation is executed"),
            Operation::CloseSession => Response::Closed,

            Operation::Get { key } => Response::Value(self.store.get(key).cloned()),
            Operation::Put { key, value } => {
                self.store.set(key, value);
                Response::Written
            }
            Operation::Cas { key, expected, value } => {
                let current = self.store.get(key);
                #[cfg(feature = "mutations")]
                let expected = self.expected_wrongly(current, expected);
                if current != expected.as_ref() {
                    return Response::Unswapped(current.cloned());
                }
                self.store.set(key, value);
                Response::Swapped
            }
            Operation::Append { key, value } => Response::Length(self.store.append(key, value)),
            Operation::Delete { key } => Response::Deleted { existed: self.store.remove(key) },

            Operation::Execute { .. } | Operation::Query { .. } => Response::Value(application(&operation)),
        }
    }

    /// Returns the value of `key`, for reads outside the log. The host must keep the machine up to date.
    #[must_use]
    pub fn read(&self, key: Key) -> Option<&Value> {
        self.store.get(key)
    }

    /// Iterates over the keys that have a value, in order.
    pub fn values(&self) -> impl Iterator<Item = (Key, &Value)> {
        self.store.iter()
    }

    /// Returns a hash of the whole state, the same for equal machines. Each change updates it, so reading it
    /// is cheap.
    #[inline]
    #[must_use]
    pub const fn hash(&self) -> u64 {
        self.combine(self.store.hash(), self.sessions.hash())
    }

    /// Computes [`Self::hash`] from the whole state, for comparison.
    #[must_use]
    pub fn hash_from_scratch(&self) -> u64 {
        self.combine(self.store.hash_from_scratch(), self.sessions.hash_from_scratch())
    }

    #[inline]
    const fn combine(&self, store: u64, sessions: u64) -> u64 {
        let mut digest = Digest::new();
        digest.pair(self.applied, self.carried);
        digest.pair(store, sessions);
        digest.word(self.config.sessions_max as u64);
        digest.value()
    }
}
