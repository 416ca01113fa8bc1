//! `Transact`. Transactions have keys of their own, which no other call writes.

use crate::task::{Job, Reply, bytes};
use crate::workload::turn::{Draw, Turn};
use seaworthy_record::record::{Bytes, Transaction};
use sim_core::small_map::SmallMap;

const KEYS: [&str; 4] = ["t0", "t1", "t2", "t3"];

/// How those keys begin.
pub(super) const PREFIX: &str = "t";

/// The most conditions of a transaction. All conditions together would seldom hold.
const CONDITIONS_MAX: usize = 2;

/// The values that one client has last seen under the keys of transactions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transactor {
    last_seen: SmallMap<Bytes, Bytes>,
}

impl Transactor {
    /// Draws a transaction that only reads, one that writes whatever it reads, or one that has conditions.
    pub(crate) fn draw(&self, turn: &Turn<'_>) -> Job {
        let writes = Vec::from_iter(draw_keys(turn, Draw::First).into_iter().map(|key| (key, turn.value())));
        let reads = draw_keys(turn, Draw::Second);
        let style = turn.below(Draw::Third, 4);
        if writes.is_empty() || style == 0 {
            return read_all();
        }

        let compared = reads.iter().take(if style == 1 { 0 } else { CONDITIONS_MAX });
        let expected = compared.map(|key| (key.clone(), self.last_seen.get(key).cloned())).collect();
        Job::Transact(Transaction { reads, expected, writes })
    }

    /// Remembers the result of a call.
    pub(crate) fn learn(&mut self, job: &Job, reply: &Reply) {
        let (Job::Transact(transaction), Reply::Served(served)) = (job, reply) else { return };
        let found = served.found();
        let commits = transaction.commits(&found);
        self.last_seen.extend(found.pairs);
        if commits {
            self.last_seen.extend(transaction.writes.iter().cloned());
        }
    }
}

/// Draws some of the keys, and perhaps none.
fn draw_keys(turn: &Turn<'_>, purpose: Draw) -> Vec<Bytes> {
    let chosen = turn.below(purpose, 1 << KEYS.len());
    let keys = KEYS.iter().enumerate().filter(|(index, _)| chosen >> index & 1 == 1);
    keys.map(|(_, key)| bytes(key)).collect()
}

/// Returns the transaction that only reads all keys.
pub(crate) fn read_all() -> Job {
    Job::Transact(Transaction { reads: KEYS.map(bytes).into(), ..Transaction::default() })
}

/// Returns a transaction that writes `first` to all keys, and one that replaces this value with `second`.
pub(crate) fn demand(first: &Bytes, second: &Bytes) -> Vec<Job> {
    let write = |value: &Bytes, expected| {
        let writes = KEYS.map(|key| (bytes(key), value.clone())).into();
        Job::Transact(Transaction { reads: KEYS.map(bytes).into(), expected, writes })
    };
    vec![write(first, Vec::new()), write(second, vec![(bytes(KEYS[0]), Some(first.clone()))])]
}

pub(crate) fn is_reserved(key: &str) -> bool {
    KEYS.contains(&key)
}
