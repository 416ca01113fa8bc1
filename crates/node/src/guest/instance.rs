//! A running node that can be cloned even if its type cannot.

use crate::implementation::AnyNode;
use crate::watchdog::{self, Call, Inside, Occasion};
use crate::{Actions, Envelope, Event, Implementation, LocalTime, MessageFacts, NodeId, Start};
use core::fmt;
use std::sync::{Arc, Mutex, PoisonError};

/// A running node of any implementation.
pub(super) struct Instance {
    /// `None` in a clone that has not been rebuilt yet. The mutex only makes a simulation `Sync`.
    node: Mutex<Option<Box<dyn AnyNode>>>,
    leader: Option<NodeId>,
    journal: Option<Journal>,
    guard: Guard,
}

/// Shows each call into a node to the watchdog.
#[derive(Clone, Copy)]
struct Guard {
    /// The id that the host has for the node.
    id: NodeId,
    /// The node's own id for the host's node 0.
    first_id: u16,
    /// The most entries that the node may hold: those of its disk and its messages, and one for each event.
    entries: u64,
    is_watched: bool,
}

impl Guard {
    #[inline]
    fn enter(self, occasion: Occasion) -> Inside {
        let Self { id: node, entries, is_watched, .. } = self;
        Call { node, occasion, entries, is_watched, may_sleep: false }.enter()
    }

    #[inline]
    fn enter_for(self, event: &Event<Envelope>) -> Inside {
        self.enter(Occasion::of(event, self.first_id, |message| message.facts.kind()))
    }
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

    fn replay(&self, guard: Guard) -> Box<dyn AnyNode> {
        let mut actions = Actions::default();
        actions.now = self.start.0;
        let starting = guard.enter(Occasion::START);
        let mut node = self.implementation.start(&self.start.1, &mut actions);
        drop(starting);

        for (now, event) in self.pages.iter().flat_map(|page| page.iter()).chain(&self.last_page) {
            actions.list.clear();
            actions.now = *now;
            let _inside = guard.enter_for(event);
            node.step(event.clone(), &mut actions);
        }
        node
    }
}

impl Instance {
    /// Starts a node. With `may_be_cloned`, a node without [`duplicate`](crate::Node::duplicate) keeps all
    /// its events. `id` is the host's id for it.
    pub(super) fn start(
        implementation: &Implementation,
        id: NodeId,
        start: &Start,
        may_be_cloned: bool,
        actions: &mut Actions<Envelope>,
    ) -> Self {
        let guard = Guard {
            id,
            first_id: start.id.0 - id.0,
            entries: start.durable.log.len() as u64,
            is_watched: !implementation.is_in_child_process(),
        };
        let _inside = guard.enter(Occasion::START);
        let node = implementation.start(start, actions);
        watchdog::check_host_calls();

        let journal = (may_be_cloned && node.copy().is_none()).then(|| Journal {
            implementation: implementation.clone(),
            start: Arc::new((actions.now, start.clone())),
            pages: Vec::new(),
            last_page: Vec::new(),
        });
        Self { leader: node.known_leader(), node: Mutex::new(Some(node)), journal, guard }
    }

    /// Handles an event.
    ///
    /// # Panics
    ///
    /// If the node panics, or if this is a clone that was not announced at the start.
    #[inline]
    pub(super) fn handle(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>) {
        let node = self.node.get_mut().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(|| {
            self.journal.as_ref().expect("a run that clones its nodes keeps their events").replay(self.guard)
        });
        if let Some(journal) = &mut self.journal {
            journal.push((actions.now, event.clone()));
        }

        self.guard.entries += 1;
        if let Event::Message { message, .. } = &event
            && let MessageFacts::AppendEntries { entries, .. } = message.facts
        {
            self.guard.entries += u64::from(entries);
        }

        let _inside = self.guard.enter_for(&event);
        node.step(event, actions);
        watchdog::check_host_calls();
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
        let _inside = self.guard.enter(Occasion::COPY);
        let node = Mutex::new(node.as_ref().and_then(|node| node.copy()));
        Self { node, leader: self.leader, journal: self.journal.clone(), guard: self.guard }
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        let _inside = self.guard.enter(Occasion::DROP);
        *self.node.get_mut().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Instance").field("leader", &self.leader).finish_non_exhaustive()
    }
}
