//! A boxed observer, so that the simulator is not compiled again for every observer type.

use seaworthy_checker::record::{MessageFacts, Note, Record};
use sim_core::{Interest, Observer, Stamp};

/// Records with their positions in a run.
pub(crate) type Records = Vec<(Stamp, Record)>;

/// A boxed observer. Its interest is read once, so that an observer of nothing costs nothing.
pub struct DynObserver<'w> {
    interest: Interest,
    observer: Box<dyn Observer<MessageFacts, Note> + 'w>,
    /// The records so far, and the interest of the observer itself, while all records are kept.
    kept: Option<(Records, Interest)>,
}

impl<'w> DynObserver<'w> {
    /// Boxes an observer.
    pub fn new(observer: impl Observer<MessageFacts, Note> + 'w) -> Self {
        Self { interest: observer.interest(), observer: Box::new(observer), kept: None }
    }

    /// Wants all records from now on, and keeps them.
    pub(crate) fn keep_records(&mut self) {
        self.kept = Some((Records::new(), core::mem::replace(&mut self.interest, Interest::ALL)));
    }

    /// Returns the kept records, and keeps no more.
    pub(crate) fn take_records(&mut self) -> Records {
        let Some((records, interest)) = self.kept.take() else { return Records::new() };
        self.interest = interest;
        records
    }

    /// Shows the observer the records that it wants.
    pub(crate) fn show(&mut self, records: &Records) {
        for (stamp, record) in records.iter().filter(|(_, record)| self.interest.has(record.kind())) {
            self.observer.observe(*stamp, record);
        }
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
        if let Some((records, interest)) = &mut self.kept {
            records.push((stamp, record.clone()));
            if !interest.has(record.kind()) {
                return;
            }
        }
        self.observer.observe(stamp, record);
    }
}
