//! Client calls on a timeline: their start, end, and effect.
//!
//! They are ordered by their effect: a command takes effect when the first node applies it, a read that
//! bypasses the log at the index that answered it. In a linearizable history (Herlihy and Wing 1990), each
//! effect is between the start and the end of its call.

use crate::records::Records;
use core::ops::RangeInclusive;
use seaworthy_record::record::{Effect, Hash64, Note, Record};
use seaworthy_record::text::{columns as columns_of, pad, time, width};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The width of the description of a call.
const WORDS_WIDTH: usize = 44;

/// A client call.
struct Call {
    client: ProcessId,
    called: Stamp,
    returned: Option<Stamp>,
    asked: String,
    answered: String,
    /// The index in the log, and when the first node applied it; a read outside the log has only an index.
    effect: Option<(u64, Option<VirtualTime>)>,
}

/// Returns the calls made within the window, in `columns` columns (80 if that is less).
#[must_use]
pub fn timeline(
    nodes: u16,
    lines: &[(Stamp, Record)],
    window: Option<&RangeInclusive<u64>>,
    columns: usize,
    ascii: bool,
) -> String {
    Records::whole(nodes, lines).timeline(window, columns, ascii)
}

impl Records<'_> {
    /// See [`timeline`].
    #[must_use]
    pub fn timeline(self, window: Option<&RangeInclusive<u64>>, columns: usize, ascii: bool) -> String {
        let Self { nodes, lines, .. } = self;
        let mut calls = calls(self, ascii);
        calls.retain(|call| window.is_none_or(|window| window.contains(&call.called.number)));
        if calls.is_empty() {
            return "No client calls.\n".to_string();
        }

        let answered = calls.iter().filter(|call| call.returned.is_some()).count();
        let begin = calls.iter().map(|call| call.called.at).min().unwrap_or(VirtualTime::ZERO);
        let last = lines.last().map_or(begin, |(stamp, _)| stamp.at);
        let end = calls.iter().map(|call| call.returned.map_or(last, |stamp| stamp.at)).max().unwrap_or(last);

        let columns = columns.max(40);
        let words = WORDS_WIDTH.min((columns - 13) * 2 / 3);
        let room = columns - words - 13;
        let column = |at: VirtualTime| {
            let behind = u128::from(at.since(begin).nanos());
            let whole = u128::from(end.since(begin).nanos().max(1));
            usize::try_from(behind * (room as u128 - 1) / whole).unwrap_or(room - 1).min(room - 1)
        };

        let mut order: Vec<&Call> = calls.iter().collect();
        sort_by_key(&mut order, |call| {
            (call.effect.map_or(call.called.at, |(_, at)| at.unwrap_or(call.called.at)), call.called)
        });

        let from = time(begin.nanos());
        let to = time(end.nanos());
        let mut text = format!("{} calls, {answered} answered; from {from} to {to}\n", calls.len());
        for call in order {
            let mut line = format!("client {:<4} ", call.client.0.saturating_sub(nodes));
            let mut label = call.asked.clone();
            if !call.answered.is_empty() {
                label.push_str(&format!(" {}", call.answered));
            }

            let mut used = 0;
            let fits = |c: &char| {
                used += columns_of(*c);
                used < words
            };
            let label: String = label.chars().take_while(fits).collect();
            line.push_str(&label);
            pad(&mut line, 12 + width(&label), 12 + words);
            line.push_str(&bar(call, room, column, ascii));
            text.push_str(line.trim_end());
            text.push('\n');
        }

        let signs = if ascii { "o" } else { "●" };
        text.push_str(&format!("{signs} where it first took effect; without one: no effect, or unknown.\n"));
        text
    }
}

/// Returns the bar of a call from its start to its end, or to the edge if it has none.
fn bar(call: &Call, room: usize, column: impl Fn(VirtualTime) -> usize, ascii: bool) -> String {
    let [first, within, last, effect] =
        if ascii { ['|', '-', '|', 'o'] } else { ['├', '─', '┤', '●'] };
    let begin = column(call.called.at);
    let end = call.returned.map_or(room, |stamp| column(stamp.at));
    let at = call.effect.and_then(|(_, at)| at).map(column);
    let cell = |column: usize| match column {
        column if Some(column) == at => effect,
        column if column == begin => first,
        column if column == end => last,
        column if column > begin && column < end => within,
        _ => ' ',
    };
    (0..room).map(cell).collect()
}

fn calls(run: Records<'_>, ascii: bool) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    let mut open: SmallMap<ProcessId, usize> = SmallMap::new();
    let mut commands: BTreeMap<Hash64, usize> = BTreeMap::new();

    for (stamp, record) in run.lines {
        let Record::Noted { process, note } = record else { continue };
        match note {
            Note::Call(call) => {
                open.insert(*process, calls.len());
                calls.push(Call {
                    client: *process,
                    called: *stamp,
                    returned: None,
                    asked: call.describe(ascii),
                    answered: String::new(),
                    effect: None,
                });
            }
            Note::Submitted { command, .. } => {
                if let Some(call) = open.get(process) {
                    commands.insert(*command, *call);
                }
            }
            Note::Return(back) => {
                if let Some(call) = open.remove(process).and_then(|call| calls.get_mut(call)) {
                    call.returned = Some(*stamp);
                    call.answered = back.outcome.describe(ascii);
                    let index = back.index.map(|index| (index, None));
                    call.effect = call.effect.or(index);
                }
            }
            Note::Apply { index, command, effect: Effect::Done, .. } => {
                if let Some(call) = commands.get(command).and_then(|call| calls.get_mut(*call)) {
                    call.effect =
                        call.effect.filter(|(_, at)| at.is_some()).or(Some((*index, Some(stamp.at))));
                }
            }
            _ => {}
        }
    }

    calls
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_runner::Limits;
    use seaworthy_scenario::Scenario;

    fn run(text: &str) -> (u16, Vec<(Stamp, Record)>) {
        let scenario = Scenario::parse("calls", text).unwrap_or_else(|error| panic!("{error:?}"));
        let mut lines = Vec::new();
        let outcome = seaworthy_runner::Run::new(&scenario)
            .seed(1)
            .limits(Limits::default())
            .observer(&mut lines)
            .run()
            .expect("no bug is named");
        assert!(outcome.violations.is_empty());
        (scenario.nodes, lines)
    }

    #[test]
    fn each_call_has_its_effect_between_its_ends() {
        let (nodes, lines) =
            run(r#"{ "name": "calls", "nodes": 3, "workload": { "clients": 3, "operations": 8, "keys": 2 },
                "steps": [{ "await_clients": { "within": "60s" } }] }"#);
        let calls = calls(Records::whole(nodes, &lines), true);
        assert_eq!(calls.len(), 24);
        let mut effects = 0;
        for call in &calls {
            let Some((_, Some(at))) = call.effect else { continue };
            let end = call.returned.map_or(VirtualTime::MAX, |stamp| stamp.at);
            assert!(call.called.at <= at && at <= end, "{}", call.asked);
            effects += 1;
        }
        assert!(effects > 12, "{effects}");
        let drawn = timeline(nodes, &lines, None, 120, false);
        assert_eq!(drawn, timeline(nodes, &lines, None, 120, false));
        assert!(drawn.starts_with("24 calls, 24 answered; from "), "{drawn}");
        assert!(drawn.lines().all(|line| line.chars().count() <= 120), "{drawn}");
        assert_eq!(drawn.matches('●').count(), effects + 1);
        assert!(timeline(nodes, &lines, None, 40, true).is_ascii());
        let third = calls[2].called.number;
        let few = timeline(nodes, &lines, Some(&(1..=third)), 120, false);
        assert!(few.starts_with("3 calls, 3 answered; "), "{few}");
    }

    #[test]
    fn a_run_without_clients_says_so() {
        let (nodes, lines) = run(r#"{ "name": "none", "nodes": 3 }"#);
        assert_eq!(timeline(nodes, &lines, None, 80, false), "No client calls.\n");
    }
}
