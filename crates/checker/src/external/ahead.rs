//! Events that are read before they are checked.

use seaworthy_record::events::{Event, EventError};
use std::collections::VecDeque;

/// Reads events, and can look ahead.
#[derive(Debug)]
pub(super) struct Lookahead<I> {
    source: I,
    events: VecDeque<(u64, Event)>,
    /// The error after `events`.
    error: Option<EventError>,
    ended: bool,
}

impl<I: Iterator<Item = Result<(u64, Event), EventError>>> Lookahead<I> {
    pub(super) const fn new(source: I) -> Self {
        Self { source, events: VecDeque::new(), error: None, ended: false }
    }

    /// Reads ahead until `count` events wait. Returns whether there may be more.
    pub(super) fn fill(&mut self, count: usize) -> bool {
        while self.events.len() < count && !self.ended {
            match self.source.next() {
                Some(Ok(event)) => self.events.push_back(event),
                Some(Err(error)) => {
                    self.error = Some(error);
                    self.ended = true;
                }
                None => self.ended = true,
            }
        }
        !self.ended
    }

    /// Returns the events that wait.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &Event> + Clone {
        self.events.iter().map(|(_, event)| event)
    }

    /// Takes the next event.
    pub(super) fn next(&mut self) -> Result<Option<(u64, Event)>, EventError> {
        self.fill(1);
        match self.events.pop_front() {
            None => self.error.take().map_or(Ok(None), Err),
            event => Ok(event),
        }
    }
}
