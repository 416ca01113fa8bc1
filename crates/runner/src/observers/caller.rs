//! A boxed observer, so that the simulator is not compiled again for every observer type.

use seaworthy_checker::record::{MessageFacts, Note, Record};
use sim_core::{Interest, Observer, Stamp};

/// A boxed observer. Its interest is read once, so that an observer of nothing costs nothing.
pub struct DynObserver<'w> {
    interest: Interest,
    observer: Box<dyn Observer<MessageFacts, Note> + 'w>,
}

impl<'w> DynObserver<'w> {
    /// Boxes an observer.
    pub fn new(observer: impl Observer<MessageFacts, Note> + 'w) -> Self {
        Self { interest: observer.interest(), observer: Box::new(observer) }
    }
}

/// A clone observes nothing: the caller's observer follows the original run.
impl Clone for DynObserver<'_> {
    fn clone(&self) -> Self {
        Self::new(())
    }
}

impl Observer<MessageFacts, Note> for DynObserver<'_> {
    #[inline]
    fn interest(&self) -> Interest {
        self.interest
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        self.observer.observe(stamp, record);
    }
}
