//! The storage of a program: keys and values, kept in one file as the list of its writes.
//!
//! Each write is atomic. A record is its length, its checksum, its number, and the frame that asked for it. A
//! crash can leave an incomplete end, which no write has been told to be durable.

use crate::host::frames::FromProgram;
use crate::host::inference::ObservedWrite;
use crate::host::value::Value;
use seaworthy_record::record::{Frame, Note};
use seaworthy_runner::adapter::LOG;
use seaworthy_runner::adapter::program::Fx;
use sim_core::{Digest, DiskError, WriteId};
use std::collections::{BTreeMap, VecDeque};

/// The size below which the file is not rewritten.
const SMALL_BYTES: usize = 64 << 10;

/// The size of a record before its frame: three words.
const HEAD_BYTES: usize = 24;

pub(super) type Pairs = BTreeMap<Vec<u8>, Vec<u8>>;

/// A write that the program has asked for.
#[derive(Clone, Debug)]
pub(super) struct Write {
    /// The number by which the program waits for it.
    pub(super) waiter: u64,
    pub(super) meanings: Vec<ObservedWrite>,
    /// The calls that have made it.
    pub(super) origin: Vec<Frame>,
}

/// A write that is not durable yet.
#[derive(Clone, Debug)]
struct PendingWrite {
    sync: WriteId,
    /// Its number in the journal.
    number: u64,
    write: Write,
}

#[derive(Clone, Debug)]
pub(super) struct Journal {
    /// The number of the last write.
    last: u64,
    pending: VecDeque<PendingWrite>,
    /// The size at which the file is rewritten.
    bytes_max: usize,
}

/// What a file holds.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Contents {
    pub(super) pairs: Pairs,
    /// The number and the meaning of each write.
    pub(super) writes: Vec<(u64, Vec<ObservedWrite>)>,
    /// The length of the complete records.
    length: usize,
}

/// Applies the changes of a write: each is a key with a value, or with `Nil` to remove it.
pub(super) fn change(pairs: &mut Pairs, changes: &[Value<'_>]) {
    for pair in changes {
        match (pair.at(&[0]).bytes(), pair.at(&[1])) {
            (key, Value::Nil) => pairs.remove(key),
            (key, value) => pairs.insert(key.to_vec(), value.bytes().to_vec()),
        };
    }
}

fn checksum(number: u64, frame: &[u8]) -> u64 {
    let mut digest = Digest::new();
    digest.word(number);
    digest.bytes(frame);
    digest.value()
}

fn record(number: u64, frame: &[u8]) -> Vec<u8> {
    let head = [frame.len() as u64, checksum(number, frame), number].map(u64::to_le_bytes);
    [head.as_flattened(), frame].concat()
}

impl Contents {
    /// Reads records up to the first that is incomplete, or that follows a lost one.
    fn of(file: &[u8], shift: i64) -> Self {
        let mut contents = Self::default();
        while contents.read_record(&file[contents.length..], shift).is_some() {}
        contents
    }

    fn read_record(&mut self, mut rest: &[u8], shift: i64) -> Option<()> {
        let mut word = || Some(u64::from_le_bytes(rest.split_off(..8)?.try_into().ok()?));
        let length = word()?;
        let sum = word()?;
        let number = word()?;
        let frame =
            rest.get(..usize::try_from(length).ok()?).filter(|frame| checksum(number, frame) == sum)?;

        let value = Value::parse(frame)?;
        let FromProgram::Write { number: waiter, pairs, meanings } = FromProgram::read(&value, shift)? else {
            return None;
        };
        // No program waits for the record of a rewritten file, which stands for all writes up to its number.
        if waiter != 0 && number != self.last() + 1 {
            return None;
        }

        change(&mut self.pairs, pairs);
        self.writes.push((number, meanings));
        self.length += HEAD_BYTES + frame.len();
        Some(())
    }

    pub(super) fn last(&self) -> u64 {
        self.writes.last().map_or(0, |(number, _)| *number)
    }

    /// Returns a file with the same pairs in one record.
    fn rewritten(&self) -> Vec<u8> {
        let pairs = Value::list(self.pairs.iter().map(|(key, value)| Value::list([&key[..], &value[..]])));
        let mut frame = Vec::new();
        Value::list([Value::from(3), Value::from(0), pairs]).write(&mut frame);
        record(self.last(), &frame)
    }
}

/// Stops the node if an operation has failed, as our own server does.
fn check(result: Result<(), DiskError>, fx: Fx<'_, '_>) {
    if let Err(error) = result {
        fx.note(Note::StorageFailed { what: format!("a write failed: {error}").into() });
        fx.stop();
    }
}

impl Journal {
    /// Reads the file. An incomplete end stays until the next write, which rewrites the file.
    pub(super) fn open(file: &[u8], shift: i64) -> (Self, Contents) {
        let contents = Contents::of(file, shift);
        let bytes_max = if contents.length < file.len() { 0 } else { SMALL_BYTES.max(2 * file.len()) };
        (Self { last: contents.last(), pending: VecDeque::new(), bytes_max }, contents)
    }

    /// Begins the write that `frame` asks for.
    pub(super) fn begin(&mut self, write: Write, frame: &[u8], epoch: u64, fx: Fx<'_, '_>) {
        // A rewritten file has no meanings, so all of them must have been reported.
        if fx.read(LOG).len() > self.bytes_max && self.pending.is_empty() {
            let file = Contents::of(fx.read(LOG), 0).rewritten();
            self.bytes_max = SMALL_BYTES.max(4 * file.len());
            check(fx.replace(LOG, &file), fx);
        }

        self.last += 1;
        check(fx.append(LOG, &record(self.last, frame)), fx);
        let sync = fx.sync(epoch);
        self.pending.push_back(PendingWrite { sync, number: self.last, write });
    }

    pub(super) fn is_writing(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Returns the oldest write with its number in the journal, if `sync` has made it durable.
    pub(super) fn take_durable(&mut self, sync: WriteId) -> Option<(u64, Write)> {
        self.pending.front().filter(|oldest| oldest.sync <= sync)?;
        self.pending.pop_front().map(|oldest| (oldest.number, oldest.write))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(number: u64, key: &str, value: Option<&str>) -> Vec<u8> {
        let pair = Value::list([key.into(), value.map_or(Value::Nil, Value::from)]);
        let mut frame = Vec::new();
        Value::list([Value::from(3), Value::from(9), Value::list([pair])]).write(&mut frame);
        record(number, &frame)
    }

    #[test]
    fn a_file_that_is_cut_anywhere_holds_whole_writes_in_order() {
        let records = [write(1, "a", Some("1")), write(2, "b", Some("")), write(3, "a", None)];
        let file = records.concat();
        for cut in 0..=file.len() {
            let whole = (0..=3).rfind(|count| records[..*count].concat().len() <= cut).unwrap();
            let keys: Vec<u8> = Contents::of(&file[..cut], 0).pairs.into_keys().flatten().collect();
            assert_eq!(keys, [&b""[..], b"a", b"ab", b"b"][whole]);
        }
        for after_a_gap in
            [[&records[0][..], &records[2]].concat(), [&records[0][..], &[0; 40], &records[1]].concat()]
        {
            assert_eq!(Contents::of(&after_a_gap, 0).last(), 1);
        }
        assert_eq!(Contents::of(&records[1], 0), Contents::default());
    }

    #[test]
    fn a_rewritten_file_has_the_same_pairs_and_goes_on() {
        let contents = Contents::of(&[write(1, "a", Some("1")), write(2, "a", Some("2"))].concat(), 0);
        let again = Contents::of(&[contents.rewritten(), write(3, "b", None)].concat(), 0);
        assert_eq!(again.last(), 3);
        assert_eq!(again.pairs, contents.pairs);
    }
}
