//! A running node that can be cloned even if its type cannot.

use crate::implementation::AnyNode;
use crate::{Actions, Envelope, Event, Implementation, LocalTime, NodeId, Start};
use core::fmt;
use std::sync::{Arc, Mutex, PoisonError};

/// A running node of any implementation.
pub(super) struct Instance {
    /// `None` in a clone that has not been rebuilt yet. The mutex only makes a simulation `Sync`.
    node: Mutex<Option<Box<dyn AnyNode>>>,
    leader: Option<NodeId>,
    journal: Option<Journal>,
}

type TimedEvent = (LocalTime, Event<Envelope>);

/// Everything that went into a node.
#[derive(Clone)]
struct Journal {
    implementation: Implementation,
    start: Arc<(LocalTime, Start)>,
    /// Clones share the full pages.
    pages: Vec<Arc<[TimedEvent]>>,
    last_page: Vec<TimedEvent>,
}

impl Journal {
    const PAGE: usize = 64;

    fn push(&mut self, event: TimedEvent) {
        self.last_page.push(event);
        if self.last_page.len() == Self::PAGE {
            self.pages.push(self.last_page.drain(..).collect());
        }
    }

    fn replay(&self) -> Box<dyn AnyNode> {
        let mut actions = Actions::default();
        actions.now = self.start.0;
        let mut node = self.implementation.start(&self.start.1, &mut actions);
        for (now, event) in self.pages.iter().flat_map(|page| page.iter()).chain(&self.last_page) {
            actions.list.clear();
            actions.now = *now;
            node.step(event.clone(), &mut actions);
        }
        node
    }
}

impl Instance {
    /// Starts a node. With `may_be_cloned`, a node without [`duplicate`](crate::Node::duplicate) keeps all
    /// its events.
    pub(super) fn start(
        implementation: &Implementation,
        start: &Start,
        may_be_cloned: bool,
        actions: &mut Actions<Envelope>,
    ) -> Self {
        let node = implementation.start(start, actions);
        let journal = (may_be_cloned && node.copy().is_none()).then(|| Journal {
            implementation: implementation.clone(),
            start: Arc::new((actions.now, start.clone())),
            pages: Vec::new(),
            last_page: Vec::new(),
        });
        Self { leader: node.known_leader(), node: Mutex::new(Some(node)), journal }
    }

    /// Handles an event.
    ///
    /// # Panics
    ///
    /// If the node panics, or if this is a clone that was not announced at the start.
    #[inline]
    pub(super) fn handle(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>) {
        let node = self.node.get_mut().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(|| {
            self.journal.as_ref().expect("a run that clones its nodes keeps their events").replay()
        });
        if let Some(journal) = &mut self.journal {
            journal.push((actions.now, event.clone()));
        }
        node.step(event, actions);
        self.leader = node.known_leader();
    }

    /// Returns the leader that the node knows of.
    pub(super) const fn leader(&self) -> Option<NodeId> {
        self.leader
    }
}

impl Clone for Instance {
    fn clone(&self) -> Self {
        let node = self.node.lock().unwrap_or_else(PoisonError::into_inner);
        let node = Mutex::new(node.as_ref().and_then(|node| node.copy()));
        Self { node, leader: self.leader, journal: self.journal.clone() }
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Instance").field("leader", &self.leader).finish_non_exhaustive()
    }
}
