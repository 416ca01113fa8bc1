//! Tests [`Node::duplicate`](crate::Node::duplicate): what happens to a copy must not change the node.

use super::{AnyNode, Envelope, Implementation};
use crate::{Actions, Event, NodeId};

/// The most copies of a node after each start. A copy takes time in proportion to the log.
const COPIES_MAX: u32 = 200;

impl Implementation {
    /// Returns an implementation that first gives each event to a copy of the node, and drops that copy.
    /// It acts like this one, unless copies share state.
    #[doc(hidden)]
    #[must_use]
    pub fn with_dropped_copies(&self) -> Self {
        let original = self.clone();
        self.clone().with_start(move |start, actions| {
            Box::new(CopiedNode { inner: original.start(start, actions), copies: 0 })
        })
    }
}

struct CopiedNode {
    inner: Box<dyn AnyNode>,
    copies: u32,
}

impl AnyNode for CopiedNode {
    fn step(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>) {
        if self.copies < COPIES_MAX
            && let Some(mut copy) = self.inner.copy()
        {
            self.copies += 1;
            copy.step(event.clone(), &mut actions.fork());
        }
        self.inner.step(event, actions);
    }

    fn known_leader(&self) -> Option<NodeId> {
        self.inner.known_leader()
    }

    fn copy(&self) -> Option<Box<dyn AnyNode>> {
        self.inner.copy()
    }
}
