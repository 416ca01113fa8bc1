//! Chooses the calls of a picture and places them, in pixels. Events keep their order, and each text has
//! room.

use super::CheckedHistory;
use seaworthy_checker::linear::{Order, OrderEnd, Verdict};
use seaworthy_record::history::{Action, Operation, OperationId, Outcome, Value};
use seaworthy_record::text::{shortened, time, width};
use sim_core::VirtualTime;
use sim_core::order::sort;
use sim_core::small_map::{SmallMap, SmallSet};

/// The calls that a picture shows, unless a conflict spans more; and the most that it shows even then.
const CALLS_USUAL: usize = 80;
const CALLS_MAX: usize = 1_000;

/// With more processes than this, calls share rows.
const PROCESSES_MAX: usize = 10;

/// The most characters of a value, and of the faults between two calls.
const VALUE_MAX: usize = 22;
const FAULTS_MAX: usize = 56;

/// The faults before the first call of a picture that it shows.
const EARLIER_FAULTS: usize = 2;

/// The least distance between two events.
const GAP: usize = 9;

/// A call.
pub(super) struct Bar<'a> {
    pub(super) id: OperationId,
    pub(super) call: &'a Operation,
    pub(super) label: String,
    /// Whether it is one of the calls that contradict each other.
    pub(super) conflicts: bool,
    pub(super) row: usize,
    pub(super) left: usize,
    pub(super) right: usize,
}

/// Everything in a picture.
#[derive(Default)]
pub(super) struct Layout<'a> {
    pub(super) bars: Vec<Bar<'a>>,
    /// The names of the rows; empty if calls share them.
    pub(super) rows: Vec<String>,
    /// Where the calls take effect, in order, each with its bar.
    pub(super) points: Vec<(usize, usize)>,
    /// The values of the key, each with its start.
    pub(super) values: Vec<(usize, String)>,
    /// The faults between two calls: where, a label, and all of them.
    pub(super) faults: Vec<(usize, String, String)>,
    pub(super) times: Vec<(usize, String)>,
    pub(super) width: usize,
    /// The number of calls on the key.
    pub(super) calls: usize,
}

/// What takes room in a picture. Those at one event come in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stop {
    Call(usize),
    Point(usize),
    Return(usize),
    Fault(usize),
}

/// Returns the width of a text with its margins, in a font whose characters are at most 7.5 pixels wide.
pub(super) fn room(text: &str) -> usize {
    width(text) * 15 / 2 + 14
}

/// Returns a text without its middle if it is long: appended values differ at their end.
pub(super) fn clipped(text: &str, most: usize) -> String {
    let length = text.chars().count();
    if length <= most {
        return text.to_string();
    }
    let end: String = text.chars().skip(length - most * 2 / 3).collect();
    format!("{}{end}", shortened(text, most / 3, "…"))
}

pub(super) fn value(value: Option<&Value>) -> String {
    let quoted = |value: &Value| {
        let bytes = value.bytes();
        if bytes.len() <= VALUE_MAX {
            return value.to_string();
        }
        let edn = value.edn();
        let whole = edn.as_ref().map_or(bytes, String::as_bytes);
        let ends = if whole.len() > 8 * VALUE_MAX {
            [&whole[..2 * VALUE_MAX], &whole[whole.len() - 4 * VALUE_MAX..]].concat()
        } else {
            whole.to_vec()
        };
        // Values that differ only in their middle must not look alike.
        let mut digest = sim_core::Digest::new();
        digest.bytes(bytes);
        let text = clipped(&seaworthy_record::text::escaped(&String::from_utf8_lossy(&ends)), VALUE_MAX);
        let quote = if edn.is_some() { "" } else { "\"" };
        format!("{quote}{text}{quote} ({:04x})", digest.value() >> 48)
    };
    value.map_or_else(|| "nothing".to_string(), quoted)
}

/// Returns a call with its result.
pub(super) fn label(call: &Operation) -> String {
    let asked = match &call.action {
        Action::Get | Action::Delete => call.action.name().to_string(),
        Action::Put(new) | Action::Append(new) => format!("{} {}", call.action.name(), value(Some(new))),
        Action::Cas { expected, new } => format!("cas {} to {}", value(expected.as_ref()), value(Some(new))),
        Action::DeleteIf { expected } => format!("cas {} to {}", value(expected.as_ref()), value(None)),
    };
    match &call.outcome {
        Outcome::Done => format!("{asked} → ok"),
        Outcome::Unknown => format!("{asked} → ?"),
        Outcome::Failed => format!("{asked} → failed"),
        Outcome::Read(read) => format!("{asked} → {}", value(read.as_ref())),
        Outcome::Mismatch(seen) => format!("{asked} → found {}", value(seen.as_ref())),
    }
}

impl<'a> Layout<'a> {
    pub(super) fn of(drawn: &CheckedHistory<'a>, order: &Order) -> Self {
        let operations = drawn.history.operations();
        let conflict: &[OperationId] = match &drawn.checked.verdict {
            Verdict::Violation(explanation) => &explanation.operations,
            Verdict::Linearizable | Verdict::Undecided { .. } => &[],
        };

        let has_key = |id: &OperationId| order.key.as_ref().is_none_or(|key| *key == operations[id.0].key);
        let all: Vec<OperationId> = (0..operations.len()).map(OperationId).filter(has_key).collect();
        let mut shown = window(operations, &all, order, conflict);
        shown.extend(drawn.fits_nowhere(order));
        // The line has no gaps.
        let first = order.calls.iter().position(|id| shown.contains(id)).unwrap_or(order.calls.len());
        let end = order
            .calls
            .iter()
            .rposition(|id| shown.contains(id))
            .map_or(first, |last| last + 1)
            .min(first + 2 * if order.end == OrderEnd::Complete { CALLS_USUAL } else { CALLS_MAX });
        shown.extend(order.calls[first..end].iter().copied());

        let mut values = vec![value(order.initial.as_ref())];
        let mut position = 0;
        order.execute(drawn.history, |_, after| {
            position += 1;
            if position == first {
                values[0] = value(after);
            } else if (first..=end).contains(&position) {
                values.push(value(after));
            }
        });

        let processes = SmallSet::from_iter(shown.iter().map(|id| operations[id.0].process));
        let rows = SmallSet::from_iter(processes.into_iter().map(drawn.name).map(|name| (name.len(), name)));
        let rows: Vec<String> =
            if rows.len() > PROCESSES_MAX { Vec::new() } else { rows.into_iter().map(|row| row.1).collect() };

        let bar = |id: &OperationId| {
            let call = &operations[id.0];
            let conflicts = conflict.contains(id) || drawn.fits_nowhere(order) == Some(*id);
            let number = if conflicts { format!("#{} ", call.call.number) } else { String::new() };
            let name = (drawn.name)(call.process);
            let row = rows.iter().position(|row| *row == name).unwrap_or(0);
            Bar { id: *id, call, label: number + &label(call), conflicts, row, left: 0, right: 0 }
        };

        let mut layout =
            Self { bars: shown.iter().map(bar).collect(), rows, calls: all.len(), ..Self::default() };
        layout.place(&order.calls[first..end], &values, drawn.faults);
        if layout.rows.is_empty() {
            layout.pack();
        }
        layout
    }

    /// Places the bars, the points of `order`, and the faults. `values` has the value before each point, and
    /// after the last.
    fn place(&mut self, order: &[OperationId], values: &[String], faults: &[(u64, String)]) {
        let bar_of = SmallMap::from_iter(self.bars.iter().enumerate().map(|(index, bar)| (bar.id, index)));
        let mut stops = Vec::new();
        for (index, bar) in self.bars.iter().enumerate() {
            stops.push((bar.call.call.number, Stop::Call(index)));
            stops.extend(bar.call.end.map(|end| (end.number, Stop::Return(index))));
        }
        // A call takes effect as early as it can: once it and all before it in the order have begun.
        let mut begun = 0;
        for (position, id) in order.iter().enumerate() {
            begun = begun.max(self.bars[bar_of[id]].call.call.number);
            stops.push((begun, Stop::Point(position)));
        }
        let numbers = || stops.iter().map(|(number, _)| *number);
        let span = numbers().min().unwrap_or(0)..numbers().max().unwrap_or(0);
        // The last faults before the picture may still be in force.
        let earlier =
            faults.partition_point(|(number, _)| *number < span.start).saturating_sub(EARLIER_FAULTS);
        let during =
            faults.iter().enumerate().skip(earlier).take_while(|(_, (number, _))| *number < span.end);
        stops.extend(during.map(|(index, (number, _))| (*number, Stop::Fault(index))));
        sort(&mut stops);

        self.values.push((0, values[0].clone()));
        let mut x = 0;
        let mut row_ends = vec![0; self.rows.len()];
        for group in
            stops.chunk_by(|(_, one), (_, next)| matches!((one, next), (Stop::Fault(_), Stop::Fault(_))))
        {
            x += GAP;
            match group[0].1 {
                Stop::Call(index) => {
                    let bar = &mut self.bars[index];
                    // A call without a result may be followed by another one of the same client.
                    x = x.max(row_ends.get(bar.row).map_or(0, |end| end + GAP));
                    bar.left = x;
                    bar.right = x + room(&bar.label);
                    if let Some(end) = row_ends.get_mut(bar.row) {
                        *end = bar.right;
                    }
                    let at = bar.call.call.at;
                    if at != VirtualTime::ZERO
                        && self.times.last().is_none_or(|(left, text)| left + room(text) + 40 < x)
                    {
                        self.times.push((x, time(at.nanos())));
                    }
                }
                Stop::Point(position) => {
                    let index = bar_of[&order[position]];
                    if values[position + 1] != values[position] {
                        x = x.max(self.values.last().map_or(0, |(left, text)| left + room(text)));
                        self.values.push((x, values[position + 1].clone()));
                    }
                    self.points.push((x, index));
                }
                Stop::Return(index) => {
                    x = x.max(self.bars[index].right);
                    self.bars[index].right = x;
                }
                Stop::Fault(_) => {
                    let text = |(_, stop): &(u64, Stop)| {
                        if let Stop::Fault(index) = stop { Some(&*faults[*index].1) } else { None }
                    };
                    let all = seaworthy_record::text::escaped(
                        &group.iter().filter_map(text).collect::<Vec<_>>().join("; "),
                    );
                    x = x.max(self.faults.last().map_or(0, |(left, label, _)| left + room(label)));
                    self.faults.push((x, clipped(&all, FAULTS_MAX), clipped(&all, 20 * FAULTS_MAX)));
                }
            }
        }
        let texts =
            self.values.last().into_iter().chain(self.times.last()).map(|(left, text)| left + room(text));
        let faults = self.faults.last().map(|(left, label, _)| left + room(label));
        self.width =
            self.bars.iter().map(|bar| bar.right).chain(texts).chain(faults).fold(x, usize::max) + GAP;
    }

    /// Puts each bar into the first row that has room.
    fn pack(&mut self) {
        let mut ends: Vec<usize> = Vec::new();
        for bar in &mut self.bars {
            bar.row = ends.iter().position(|end| *end < bar.left).unwrap_or(ends.len());
            ends.resize(ends.len().max(bar.row + 1), 0);
            ends[bar.row] = bar.right;
        }
    }
}

/// Returns the calls to show: the first ones, or those up to the end of an order that is not complete.
fn window(
    operations: &[Operation],
    all: &[OperationId],
    order: &Order,
    conflict: &[OperationId],
) -> SmallSet<OperationId> {
    let last = match order.end {
        OrderEnd::Complete => return all.iter().copied().take(CALLS_USUAL).collect(),
        OrderEnd::Blocked(id) => operations[id.0].end.map(|end| end.number),
        OrderEnd::Undecided => {
            order.calls.iter().chain(conflict).map(|id| operations[id.0].call.number).max()
        }
    };
    let end = all.partition_point(|id| operations[id.0].call.number <= last.unwrap_or(0));
    let earliest = conflict.first().map_or(end, |first| all.partition_point(|id| id < first));
    let begin = earliest.min(end.saturating_sub(CALLS_USUAL)).max(end.saturating_sub(CALLS_MAX));
    let later = conflict.iter().copied().filter(|id| all.get(end).is_some_and(|next| id >= next));
    all[begin..end].iter().copied().chain(later.take(CALLS_USUAL)).collect()
}
