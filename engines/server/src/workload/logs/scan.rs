//! Finds the position of a value that the admin client has published.
//!
//! A value that never shows may have been lost in a failover. So the search publishes further values until it
//! finds one, and then looks for the newest: the final read must find every acknowledged entry.

use super::{PUBLISHED_MAX, UNKNOWN_MAX, read};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::workload::{BEHIND, Probe, needs_new_probe};
use seaworthy_record::record::Bytes;

/// Finds a value that was published, or a later one that replaces it as the probe.
pub(crate) fn locate(admin: &mut AdminClient<'_, '_>, value: Bytes, expected: u64) -> Result<Probe, Outage> {
    let mut values = vec![value];
    let found = find_any(admin, &mut values, expected, true)?;
    match values.pop() {
        Some(newest) if newest != found.value => find_any(admin, &mut vec![newest], expected, false),
        _ => Ok(found),
    }
}

fn find_any(
    admin: &mut AdminClient<'_, '_>,
    values: &mut Vec<Bytes>,
    expected: u64,
    may_write: bool,
) -> Result<Probe, Outage> {
    let mut attempts = 0;
    let mut scan = Scan::around(expected);
    admin.retry_on_any(|admin, node| {
        attempts += 1;
        if may_write && needs_new_probe(attempts) {
            values.push(admin.write_new_value()?.0);
        }

        for position in scan.widen()..=PUBLISHED_MAX {
            let read = read(position);
            match admin.read(&read, node)?.map(|served| served.value()) {
                Attempt::Served(Some(value)) if values.contains(&value) => {
                    return Ok(Attempt::Served(Probe { value, read }));
                }
                Attempt::Served(other) if scan.continues_after(position, other.is_some()) => {}
                Attempt::Served(_) => break,
                Attempt::Failed(error) => return Ok(Attempt::Failed(error)),
            }
        }
        Ok(Attempt::Failed(BEHIND.into()))
    })
}

/// Decides which positions each attempt reads.
pub(super) struct Scan {
    expected: u64,
    /// How far the attempt reads back, and how many empty positions in a row end it.
    gap: u64,
    /// The number of empty positions since the last entry. Those before `expected` do not count.
    empty: u64,
}

impl Scan {
    pub(super) const fn around(expected: u64) -> Self {
        Self { expected, gap: 0, empty: 0 }
    }

    /// Begins an attempt that reads twice as far as the previous one, and returns its first position. That
    /// may be before the expected one, because the log may have lost its end.
    pub(super) fn widen(&mut self) -> u64 {
        self.gap = (self.gap * 2).clamp(1, UNKNOWN_MAX);
        self.empty = 0;
        self.expected.saturating_sub(self.gap) + 1
    }

    /// Notes whether a position has an entry, and returns whether the attempt reads the next one.
    pub(super) const fn continues_after(&mut self, position: u64, has_entry: bool) -> bool {
        if has_entry {
            self.empty = 0;
        } else if position >= self.expected {
            self.empty += 1;
        }
        self.empty < self.gap
    }
}
