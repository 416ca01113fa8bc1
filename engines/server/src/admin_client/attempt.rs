//! The result of asking a node once.

use crate::task::{Reply, Served};
use core::ops::ControlFlow;

/// How one attempt has ended. Unlike an outage, a failed attempt lets the admin client continue.
#[must_use]
pub(crate) enum Attempt<T> {
    Served(T),
    /// The client got this error. A later attempt, or one at another node, may succeed.
    Failed(String),
}

impl<T> Attempt<T> {
    pub(crate) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Attempt<U> {
        match self {
            Self::Served(value) => Attempt::Served(convert(value)),
            Self::Failed(error) => Attempt::Failed(error),
        }
    }

    pub(crate) fn error(self) -> Option<String> {
        match self {
            Self::Served(_) => None,
            Self::Failed(error) => Some(error),
        }
    }

    /// Ends a series of attempts only if this one was served.
    pub(crate) fn or_try_again(self) -> ControlFlow<T, String> {
        match self {
            Self::Served(value) => ControlFlow::Break(value),
            Self::Failed(error) => ControlFlow::Continue(error),
        }
    }
}

impl From<Reply> for Attempt<Served> {
    fn from(reply: Reply) -> Self {
        match reply {
            Reply::Served(served) => Self::Served(served),
            Reply::NoEffect(error) | Reply::Unconnected(error) | Reply::Unknown(error) => Self::Failed(error),
        }
    }
}
