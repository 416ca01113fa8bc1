//! Injected bugs of the state machine. Only with the feature `mutations`.
//!
//! Must not know where the bugs were reported: the host's catalogue says that.

use crate::command::SessionId;
use crate::effect::{Applied, Effect};
use crate::machine::Machine;
use crate::response::Response;
use crate::session::{Session, Sessions};
use crate::value::Value;

/// An injected bug in the execution of commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MachineBug {
    /// A session does not remember a compare-and-set that changed nothing.
    FailedCasNotRemembered,
    /// The id of a new session reaches the client as a signed 32-bit integer.
    SessionId31Bits,
    /// A compare-and-set takes an absent key and an empty value for the same.
    CasConfusesEmptyAndAbsent,
    /// A full table of sessions expires the one that was opened first.
    SessionsExpireByAge,
}

impl Machine {
    /// Returns the machine with an injected bug.
    #[must_use]
    pub fn with_bug(self, bug: MachineBug) -> Self {
        Self { bug: Some(bug), ..self }
    }

    /// Returns the machine as if no session had been used since it was opened, an injected bug.
    #[must_use]
    pub fn without_session_order(self) -> Self {
        let mut sessions = Sessions::default();
        for (id, session) in self.sessions.iter() {
            sessions.put(id, Session { active: id.0, ..session.clone() });
        }
        Self { sessions, ..self }
    }

    /// Returns the machine with the keys that only `old` has, an injected bug.
    #[must_use]
    pub fn with_keys_of(mut self, old: &Self) -> Self {
        for (key, value) in old.store.iter() {
            if self.store.get(key).is_none() {
                self.store.set(key, value.clone());
            }
        }
        self
    }

    /// Opens a session, if the injected bug does that in its own way.
    pub(crate) fn open_wrongly(&mut self, session: SessionId, most: usize) -> Option<Applied> {
        let (expired, told) = match self.bug? {
            MachineBug::SessionId31Bits => {
                let cut = (session.0 << 32).cast_signed() >> 32;
                (self.sessions.expire_oldest(most), SessionId(cut.cast_unsigned()))
            }
            MachineBug::SessionsExpireByAge if self.sessions() >= most => {
                let (first, _) = self.sessions.iter().next()?;
                self.sessions.take(first);
                (Some(first), session)
            }
            _ => return None,
        };
        self.sessions.put(session, Session::new(session.0));
        Some(Applied {
            effect: Effect::Opened { session, expired },
            response: Response::Opened { session: told },
        })
    }

    /// Returns the value that a compare-and-set expects, as the injected bug sees it.
    pub(crate) fn expected_wrongly(&self, current: Option<&Value>, expected: Option<Value>) -> Option<Value> {
        let confuses = self.bug == Some(MachineBug::CasConfusesEmptyAndAbsent);
        if confuses && current.is_none_or(Value::is_empty) && expected.as_ref().is_none_or(Value::is_empty) {
            current.cloned()
        } else {
            expected
        }
    }

    /// Returns whether the injected bug keeps a session from remembering this response.
    pub(crate) fn forgets(&self, response: &Response) -> bool {
        self.bug == Some(MachineBug::FailedCasNotRemembered) && matches!(response, Response::Unswapped(_))
    }
}
