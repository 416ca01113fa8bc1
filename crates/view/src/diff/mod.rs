//! Compares two runs side by side.
//!
//! Runs are the same as long as their records and times are equal. After that, records with the same content
//! are aligned, even at different times; all others appear on their own side.

mod html;
mod text;

pub use html::html;
pub use text::text;

use crate::past::Past;
use crate::records::Records;
use seaworthy_record::record::{ProgramNote, Record};
use seaworthy_record::text::time;
use sim_core::{ProcessId, RecordKind, Stamp};

/// The default number of records of each run to show after the divergence.
pub const SHOWN: u64 = 40;

/// The largest number of records to show.
pub const SHOWN_MAX: usize = 2_000;

/// The number of common records to show before the divergence.
pub const BEFORE: usize = 5;

/// A run to compare.
#[derive(Clone, Copy, Debug)]
pub struct Side<'a> {
    /// Its name: the name of the file.
    pub name: &'a str,
    /// Its number of nodes.
    pub nodes: u16,
    /// Facts about the run and its result, as name and value. Those that differ are shown.
    pub about: &'a [(&'static str, String)],
    /// Its records, or those around the divergence.
    pub lines: &'a [(Stamp, Record)],
    /// The state before the first of these records, if they are not all. Both sides need the same number of
    /// earlier records.
    pub past: Option<&'a Past>,
    /// The number of all records, if these are not all.
    pub length: Option<usize>,
}

impl<'a> Side<'a> {
    /// Returns a whole run.
    #[must_use]
    pub const fn whole(
        name: &'a str,
        nodes: u16,
        about: &'a [(&'static str, String)],
        lines: &'a [(Stamp, Record)],
    ) -> Self {
        Self { name, nodes, about, lines, past: None, length: None }
    }

    /// Returns the number of records before those of this side.
    fn dropped(&self) -> usize {
        self.past.map_or(0, |past| usize::try_from(past.last().number).unwrap_or(usize::MAX))
    }
}

/// A record in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Described {
    /// Its number and time.
    pub stamp: Stamp,
    /// What happens, and on which process.
    pub text: String,
    /// The kind of record and its process.
    kind: (RecordKind, Option<ProcessId>),
}

/// A row of the comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row {
    /// The same record in both runs.
    Same(Described),
    /// The same content at different times.
    Moved(Described, Described),
    /// The same kind of record of the same process, with another content.
    Changed(Described, Described),
    /// Only in the first run.
    Left(Described),
    /// Only in the second run.
    Right(Described),
}

/// The comparison of two runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The names of the runs.
    pub names: [String; 2],
    /// The facts that differ: name, first value, second value.
    pub about: Vec<(&'static str, String, String)>,
    /// The number of common records from the start.
    pub common: usize,
    /// The number of records of each run.
    pub lengths: [usize; 2],
    /// The records around the divergence; empty if all records are equal.
    pub rows: Vec<Row>,
    /// The number of records of each run after those shown.
    pub rest: [usize; 2],
}

impl Difference {
    /// Returns whether all records are equal.
    #[must_use]
    pub const fn is_none(&self) -> bool {
        self.common == self.lengths[0] && self.common == self.lengths[1]
    }

    /// Returns where the runs diverge, as a sentence.
    #[must_use]
    pub fn sentence(&self) -> String {
        let [one, other] = self.lengths;
        if self.is_none() {
            return format!("Every record is the same: {one} of them.");
        }
        let parted =
            |shown: &Described| format!("record {}, at {}", shown.stamp.number, time(shown.stamp.at.nanos()));
        let first = self.rows.iter().find_map(|row| match row {
            Row::Same(_) => None,
            Row::Moved(shown, _) | Row::Changed(shown, _) | Row::Left(shown) | Row::Right(shown) => {
                Some(parted(shown))
            }
        });
        let place = first.unwrap_or_else(|| "their end".to_string());
        format!("They diverge at {place}, after {} common records; they have {one} and {other}.", self.common)
    }
}

/// Returns whether two runs are still the same at these records. Directives only say how a run is checked, so
/// runs with different options do not diverge at their rules.
#[must_use]
pub fn agree(one: &(Stamp, Record), other: &(Stamp, Record)) -> bool {
    if let (Some((_, text)), Some((_, other_text))) = (one.1.mark(), other.1.mark()) {
        // An old trace does not know the kind of every mark.
        return one.0 == other.0 && text == other_text;
    }

    // An old trace does not know what system calls have shown, and their number depends on the host.
    let calls = |(stamp, record): &(Stamp, Record)| match ProgramNote::of(record)? {
        (process, ProgramNote::SystemCalls { hash, .. }) => Some((*stamp, process, *hash)),
        _ => None,
    };
    if let Some(own) = calls(one) {
        return Some(own) == calls(other);
    }

    let are_directives = matches!((&one.1, &other.1), (Record::Declared { .. }, Record::Declared { .. }));
    one == other || (are_directives && one.0 == other.0)
}

/// Compares two runs. Shows at most `shown` records of each after the divergence, and never more than
/// [`SHOWN_MAX`].
#[must_use]
pub fn diff(one: &Side<'_>, other: &Side<'_>, shown: usize) -> Difference {
    let shown = shown.min(SHOWN_MAX);
    let common = one.lines.iter().zip(other.lines).take_while(|(left, right)| agree(left, right)).count();
    let all = one.dropped() + common;
    let lengths = [one, other].map(|side| side.length.unwrap_or(side.lines.len()));

    let about = one
        .about
        .iter()
        .zip(other.about)
        .filter(|(left, right)| left.1 != right.1)
        .map(|(left, right)| (left.0, left.1.clone(), right.1.clone()))
        .collect();
    let names = [one.name, other.name].map(ToString::to_string);
    if lengths == [all, all] {
        return Difference { names, about, common: all, lengths, rows: Vec::new(), rest: [0, 0] };
    }

    let first = common.saturating_sub(BEFORE);
    let mut rows: Vec<Row> = words(one, first..common).into_iter().map(Row::Same).collect();
    let sides = [one, other].map(|side| {
        let last = (common + shown).min(side.lines.len());
        let length = side.length.unwrap_or(side.lines.len());
        (words(side, common..last), &side.lines[common..last], length - side.dropped() - last)
    });
    let [(left, left_lines, left_rest), (right, right_lines, right_rest)] = sides;
    rows.extend(paired(aligned(left, left_lines, right, right_lines)));
    Difference { names, about, common: all, lengths, rows, rest: [left_rest, right_rest] }
}

/// Describes records of a run in full.
pub fn words(side: &Side<'_>, indexes: core::ops::Range<usize>) -> Vec<Described> {
    let records = match side.past {
        Some(past) => Records::since(past, side.lines),
        None => Records::whole(side.nodes, side.lines),
    };
    let mut words = records.words(true, false);
    let mut shown = Vec::new();
    for (index, (stamp, record)) in side.lines[..indexes.end].iter().enumerate() {
        words.learn(record);
        if index >= indexes.start {
            let text = words.sentence(*stamp, record);
            shown.push(Described { stamp: *stamp, text, kind: (record.kind(), record.process()) });
        }
    }
    shown
}

/// Aligns records with the same content, in order and as many as possible: a longest common subsequence.
fn aligned(
    left: Vec<Described>,
    left_lines: &[(Stamp, Record)],
    right: Vec<Described>,
    right_lines: &[(Stamp, Record)],
) -> Vec<Row> {
    let width = right.len() + 1;
    // The length of the longest common subsequence from each pair of indexes on.
    let mut common = vec![0_u32; (left.len() + 1) * width];
    for i in (0..left.len()).rev() {
        for j in (0..right.len()).rev() {
            common[i * width + j] = if left_lines[i].1 == right_lines[j].1 {
                common[(i + 1) * width + j + 1] + 1
            } else {
                common[(i + 1) * width + j].max(common[i * width + j + 1])
            };
        }
    }

    let mut i = 0;
    let mut j = 0;
    let mut rows = Vec::new();
    let mut lefts = left.into_iter();
    let mut rights = right.into_iter();
    let rows_left = left_lines.len();
    let rows_right = right_lines.len();

    while i < rows_left || j < rows_right {
        let is_pair = i < rows_left && j < rows_right && left_lines[i].1 == right_lines[j].1;
        let goes_left =
            i < rows_left && (j == rows_right || common[(i + 1) * width + j] >= common[i * width + j + 1]);
        if is_pair {
            let pair = lefts.next().zip(rights.next());
            rows.extend(pair.map(|(one, other)| match one == other {
                true => Row::Same(one),
                false => Row::Moved(one, other),
            }));
            i += 1;
            j += 1;
        } else if goes_left {
            rows.extend(lefts.next().map(Row::Left));
            i += 1;
        } else {
            rows.extend(rights.next().map(Row::Right));
            j += 1;
        }
    }

    rows
}

/// Aligns records that are only on one side and then only on the other, if they are of the same kind.
fn paired(rows: Vec<Row>) -> Vec<Row> {
    let mut paired: Vec<Row> = Vec::with_capacity(rows.len());
    for row in rows {
        let last = paired.last();
        match (last, row) {
            (Some(Row::Left(one)), Row::Right(other)) if one.kind == other.kind => {
                let one = one.clone();
                paired.pop();
                paired.push(Row::Changed(one, other));
            }
            (_, row) => paired.push(row),
        }
    }
    paired
}

#[cfg(test)]
mod tests;
