//! A boxed observer, so that the simulator is not compiled again for every observer type.

use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::record::{Capture, Packet};
use sim_core::{Interest, Observer, Stamp};

/// Records with their positions in a run.
#[derive(Default)]
pub(crate) struct Records {
    lines: Vec<(Stamp, Record)>,
    /// The packets among them, if the run has captured those.
    packets: Option<Vec<(Stamp, Packet)>>,
}

impl Records {
    /// Returns about how much memory they take.
    pub(crate) fn bytes(&self) -> usize {
        let packets = self.packets.iter().flatten().map(|it| size_of_val(it) + it.1.bytes.len());
        size_of_val(self.lines.as_slice()) + packets.sum::<usize>()
    }

    /// Returns whether messages were sent whose packets are not kept.
    fn lack_packets(&self) -> bool {
        self.packets.is_none() && self.lines.iter().any(|(_, record)| matches!(record, Record::Sent { .. }))
    }
}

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
        let records = Records { lines: Vec::new(), packets: self.interest.has_captures().then(Vec::new) };
        self.kept = Some((records, self.interest));
        self.interest = self.interest.union(Interest::ALL);
    }

    /// Returns the kept records, and keeps no more.
    pub(crate) fn take_records(&mut self) -> Records {
        let Some((records, interest)) = self.kept.take() else { return Records::default() };
        self.interest = interest;
        records
    }

    /// Returns whether these records have the packets that the observer wants.
    pub(crate) fn can_use(&self, records: &Records) -> bool {
        !(self.interest.has_captures() && records.lack_packets())
    }

    /// Shows the observer the packets and the records that it wants.
    pub(crate) fn show(&mut self, records: &Records) {
        if self.interest.has_captures() {
            for (stamp, packet) in records.packets.iter().flatten() {
                self.observer.capture(*stamp, Capture::Packet(packet));
            }
        }
        for (stamp, record) in records.lines.iter().filter(|(_, record)| self.interest.has(record.kind())) {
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
            records.lines.push((stamp, record.clone()));
            if !interest.has(record.kind()) {
                return;
            }
        }
        self.observer.observe(stamp, record);
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        if let Some((Records { packets: Some(packets), .. }, _)) = &mut self.kept
            && let Capture::Packet(packet) = capture
        {
            packets.push((stamp, packet.clone()));
        }
        self.observer.capture(stamp, capture);
    }
}
