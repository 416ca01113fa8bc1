//! The kinds of call that a healed cluster must serve again. They follow from the table of operations.

use seaworthy_node::ClientOperation;
use seaworthy_node::operations::{Kind, TaskField};

/// A kind of read or write. The admin client tries the kinds of a run in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallKind {
    /// A put, an append to a log, or an enqueue.
    Write,
    /// A get, a read of a log, or a dequeue.
    Read,
    /// The calls of an operation that is a kind of its own.
    Further(ClientOperation, Form),
    Execute,
    Query,
}

/// Which calls of an operation a kind stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Form {
    /// Those that only read, if its row sets them apart.
    Reading,
    /// All others.
    Usual,
}

impl CallKind {
    /// Returns the kind of an operation's usual calls, if it has one.
    pub(crate) const fn of(operation: ClientOperation) -> Option<Self> {
        Some(match operation.row().kind {
            Kind::None => return None,
            Kind::Write => Self::Write,
            Kind::Read => Self::Read,
            Kind::Further | Kind::FurtherWrite | Kind::FurtherReadAndWrite => Self::further(operation),
            Kind::Execute => Self::Execute,
            Kind::Query => Self::Query,
        })
    }

    /// Returns the kind of an operation's calls that only read, if its row sets them apart.
    pub(crate) fn reading(operation: ClientOperation) -> Option<Self> {
        let is_apart = operation.row().kind == Kind::FurtherReadAndWrite;
        is_apart.then_some(Self::Further(operation, Form::Reading))
    }

    /// Returns the kind of the usual calls of an operation that is a kind of its own.
    pub(crate) const fn further(operation: ClientOperation) -> Self {
        Self::Further(operation, Form::Usual)
    }

    /// Returns whether a success shows that the node can write.
    pub(crate) fn always_writes(self) -> bool {
        match self {
            Self::Write | Self::Execute => true,
            Self::Read | Self::Query => false,
            Self::Further(operation, _) => operation.row().kind == Kind::FurtherWrite,
        }
    }

    /// Returns whether it is neither the plain write or read of a store, nor a call of a test's own model.
    pub(crate) const fn is_further(self) -> bool {
        matches!(self, Self::Further(..))
    }

    /// Returns whether a cluster that has served it must serve it again. A command such as `create` need not
    /// succeed twice.
    pub(crate) fn must_succeed_again(self) -> bool {
        self != Self::Execute
    }

    /// Returns whether its calls need the revision or position of a recent write.
    pub(crate) fn needs_position(self) -> bool {
        let Self::Further(operation, _) = self else { return false };
        operation.row().fields.iter().any(|field| matches!(field, TaskField::Revision | TaskField::Position))
    }
}
