//! Records what nodes get and answer, in their own terms: before the host validates or adapts anything.

use crate::implementation::AnyNode;
use crate::{Action, Actions, Envelope, Event, Implementation, LocalTime, NodeId, Start, Term};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What a node did with its start or with an event.
#[derive(Clone, Debug)]
pub struct Answer {
    /// Its calls of the host.
    pub actions: Vec<Action<Envelope>>,
    /// The leader that it knew of afterwards.
    pub leader: Option<NodeId>,
}

/// An event with its answer.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// The node's clock.
    pub now: LocalTime,
    /// The event; `None` for the start.
    pub event: Option<Event<Envelope>>,
    /// The answer; `None` if the node panicked.
    pub answer: Option<Answer>,
}

/// A node from its start to its crash.
#[derive(Clone, Debug)]
pub struct Life {
    /// The number of the node in the simulator.
    pub node: u16,
    /// What it started from.
    pub start: Start,
    /// The start and all events.
    pub exchanges: Vec<Exchange>,
}

impl Life {
    /// Returns all actions, oldest first.
    pub fn actions(&self) -> impl DoubleEndedIterator<Item = &Action<Envelope>> {
        self.exchanges.iter().flat_map(Exchange::actions)
    }

    /// Gives the same events to a new node. A panic of the node passes through.
    pub fn replay(&self, implementation: &Implementation) {
        let mut actions = Actions::default();
        let mut node = None::<Box<dyn AnyNode>>;
        for Exchange { now, event, .. } in &self.exchanges {
            actions.now = *now;
            actions.list.clear();
            match (&mut node, event) {
                (Some(node), Some(event)) => node.step(event.clone(), &mut actions),
                _ => node = Some(implementation.start(&self.start, &mut actions)),
            }
        }
    }
}

impl Exchange {
    /// Returns the actions of the answer.
    #[must_use]
    pub fn actions(&self) -> &[Action<Envelope>] {
        self.answer.as_ref().map_or(&[], |answer| &answer.actions)
    }

    /// Changes the term of the message that arrives, with [`Node::set_term`](crate::Node::set_term).
    pub fn set_term(&mut self, term: Term, implementation: &Implementation) {
        self.event =
            self.event.take().map(|event| event.map(|message| implementation.with_term(message, term)));
    }
}

/// The lives of the nodes that it watches, in the order of their starts.
#[derive(Clone, Debug, Default)]
pub struct Transcript(Arc<Mutex<Vec<Life>>>);

impl Transcript {
    /// Returns an implementation that acts like `inner`, and is recorded here as `node`.
    #[must_use]
    pub fn watch(&self, inner: &Implementation, node: u16) -> Implementation {
        let transcript = self.clone();
        let original = inner.clone();
        inner.clone().with_start(move |start, actions| {
            let life = transcript.lives().len();
            transcript.lives().push(Life { node, start: start.clone(), exchanges: Vec::new() });
            let first = transcript.begin(life, None, actions);
            let inner = original.start(start, actions);
            let watched = TranscribedNode { inner, transcript: transcript.clone(), life };
            watched.end(&actions.list[first..]);
            Box::new(watched)
        })
    }

    /// Returns what was recorded. Call it when the nodes have ended.
    #[must_use]
    pub fn finish(self) -> Vec<Life> {
        core::mem::take(&mut self.lives())
    }

    fn lives(&self) -> MutexGuard<'_, Vec<Life>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records an event. Returns the position that its first action will have.
    fn begin(&self, life: usize, event: Option<Event<Envelope>>, actions: &Actions<Envelope>) -> usize {
        self.lives()[life].exchanges.push(Exchange { now: actions.now, event, answer: None });
        actions.list.len()
    }
}

struct TranscribedNode {
    inner: Box<dyn AnyNode>,
    transcript: Transcript,
    life: usize,
}

impl TranscribedNode {
    fn end(&self, actions: &[Action<Envelope>]) {
        let answer = Answer { actions: actions.to_vec(), leader: self.inner.known_leader() };
        let mut lives = self.transcript.lives();
        lives[self.life].exchanges.last_mut().expect("the event is recorded first").answer = Some(answer);
    }
}

impl AnyNode for TranscribedNode {
    fn step(&mut self, event: Event<Envelope>, actions: &mut Actions<Envelope>) {
        let first = self.transcript.begin(self.life, Some(event.clone()), actions);
        self.inner.step(event, actions);
        self.end(&actions.list[first..]);
    }

    fn known_leader(&self) -> Option<NodeId> {
        self.inner.known_leader()
    }

    fn copy(&self) -> Option<Box<dyn AnyNode>> {
        None
    }
}
