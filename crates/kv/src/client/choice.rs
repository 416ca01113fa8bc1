//! Draws a client's next operation.
//!
//! Must not know how the operation is performed.

use crate::client::last_seen::LastSeen;
use crate::command::{Key, Operation};
use crate::draws::{Decision, Draws, Purpose, weighted};
use crate::value::Value;
use crate::wire::{Asked, ReadKind};
use crate::workload::Workload;

/// Draws operation `of.operation` of client `of.client`. The other fields of `of` are ignored.
pub fn choose(workload: &Workload, last_seen: &LastSeen, of: Decision, draws: &mut impl Draws) -> Asked {
    let about = |purpose| Decision { purpose, ordinal: 0, ..of };
    let key = draws.below(about(Purpose::Key), u64::from(workload.keys));
    let key = Key(u32::try_from(key).expect("a draw is below its bound"));
    // Every operation writes a different value, and omitting an operation does not change the values of the
    // others.
    let value = Value::from(format!("{}.{};", of.client, of.operation).as_str());

    match weighted(draws, about(Purpose::Operation), &workload.mix.weights()) {
        0 => {
            let by = match weighted(draws, about(Purpose::ReadKind), &workload.reads.weights()) {
                0 => ReadKind::Log,
                1 => ReadKind::ReadIndex,
                2 => ReadKind::Lease,
                3 => ReadKind::Follower,
                _ => ReadKind::Local,
            };
            Asked::Read { key, by }
        }
        1 => Asked::Write(Operation::Put { key, value }),
        2 => Asked::Write(Operation::Cas { key, expected: last_seen.at(key).cloned(), value }),
        3 => Asked::Write(Operation::Append { key, value }),
        4 => Asked::Write(Operation::Delete { key }),
        _ => Asked::Write(Operation::Put { key, value: Value::from("") }),
    }
}
