//! Partitions and cuts, with their duration.

use super::values::{Texts, number, process};
use crate::cuts::Cut;
use crate::words::Words;
use seaworthy_record::record::Record;
use sim_core::Fault;

/// The bands so far: first record, last record or -1, text, and the sender and receiver of a single link or
/// else -1.
#[derive(Default)]
pub(super) struct Bands {
    rows: Vec<i64>,
    open: Vec<(Cut, usize)>,
}

impl Bands {
    pub(super) fn take(&mut self, at: usize, record: &Record, words: &Words, texts: &mut Texts) {
        let Record::Injected { fault } = record else { return };
        for (_, row) in self.open.extract_if(.., |(cut, _)| cut.is_ended_by(fault)) {
            self.rows[row + 1] = number(at as u64);
        }
        if let Some(cut) = Cut::by(fault) {
            self.begin(cut, at, fault, words, texts);
        }
    }

    /// Starts the band of a fault.
    pub(super) fn begin(&mut self, cut: Cut, at: usize, fault: &Fault, words: &Words, texts: &mut Texts) {
        self.open.push((cut, self.rows.len()));
        let (from, to) = if let Cut::Link(from, to) = cut { (process(from), process(to)) } else { (-1, -1) };
        self.rows.extend([number(at as u64), -1, texts.index_of(words.fault(fault)), from, to]);
    }

    pub(super) fn finish(self) -> Vec<i64> {
        self.rows
    }
}
