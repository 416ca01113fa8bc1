//! A log for ShiViz and its default pattern: the event, and below it the host and its vector clock.
//!
//! ShiViz (Beschastnikh et al., "Visualizing distributed system executions", TOSEM 2020) draws the
//! happened-before relation, filters by cause and compares two runs.

use crate::records::Records;
use crate::selection::{Class, is_timer_of_node};
use core::ops::RangeInclusive;
use seaworthy_record::record::Record;
use seaworthy_record::text::{inert, time};
use sim_core::small_map::SmallMap;
use sim_core::{MessageId, ProcessId, Stamp};
use std::collections::BTreeMap;

/// The vector clocks of the processes.
type Clock = SmallMap<ProcessId, u64>;

/// Returns the records within the window as a log for ShiViz, with two lines per event. Steps, faults and
/// losses, which no process does, are left out. Words use records before the window; clocks start in it,
/// because ShiViz requires that.
#[must_use]
pub fn shiviz(nodes: u16, lines: &[(Stamp, Record)], window: Option<&RangeInclusive<u64>>) -> String {
    Records::whole(nodes, lines).shiviz(window)
}

impl Records<'_> {
    /// See [`shiviz`].
    #[must_use]
    pub fn shiviz(self, window: Option<&RangeInclusive<u64>>) -> String {
        let Self { nodes, lines, .. } = self;
        let name = |process: &ProcessId| {
            if process.0 < nodes { format!("node{process}") } else { format!("client{}", process.0 - nodes) }
        };

        let mut words = self.words(false, true);
        let mut clocks: SmallMap<ProcessId, Clock> = SmallMap::new();
        let mut sent: BTreeMap<MessageId, Clock> = BTreeMap::new();
        // ShiViz takes the first two lines of an uploaded file as its pattern and delimiter. Empty ones mean
        // the defaults.
        let mut text = String::from("\n\n");

        for (stamp, record) in lines {
            words.learn(record);
            if window.is_some_and(|window| !window.contains(&stamp.number)) {
                continue;
            }
            if !Class::of(record).is_action() {
                continue;
            }
            let Some(process) = record.process() else { continue };
            if words.owns_timers && is_timer_of_node(record, nodes) {
                continue;
            }

            let clock = clocks.get_or_default(process);
            *clock.get_or_default(process) += 1;
            match record {
                // A duplicate has the same sending.
                Record::Sent { id, .. } => {
                    sent.insert(id.original(), clock.clone());
                }
                Record::Delivered { id, .. } => {
                    for (process, known) in sent.get(&id.original()).into_iter().flatten() {
                        let own = clock.get_or_default(*process);
                        *own = (*own).max(*known);
                    }
                }
                _ => {}
            }

            let what = inert(&words.phrase(*stamp, record).spell(&words), true);
            let known: Vec<String> =
                clock.iter().map(|(process, count)| format!("\"{}\":{count}", name(process))).collect();
            text.push_str(&format!(
                "{} {what}\n{} {{{}}}\n",
                time(stamp.at.nanos()),
                name(&process),
                known.join(",")
            ));
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::trace::{Trace, heartbeat};
    use std::collections::BTreeSet;

    /// Splits a log like the default pattern of ShiViz: event, host, clock.
    fn read(text: &str) -> Vec<(String, String, BTreeMap<String, u64>)> {
        let lines: Vec<&str> = text.lines().skip(2).collect();
        assert_eq!(lines.len() % 2, 0);
        let one = |pair: &[&str]| {
            let (host, clock) = pair[1].split_once(' ').expect("who, and a clock");
            let clock = serde_json::from_str(clock).expect("a clock is JSON");
            (pair[0].to_string(), host.to_string(), clock)
        };
        lines.chunks(2).map(one).collect()
    }

    #[test]
    fn clocks_show_what_happened_before_what() {
        let mut trace = Trace::elected();
        trace.beat(200_000, 1, 1);
        let events = read(&shiviz(3, &trace.lines, None));
        let hosts: BTreeSet<&str> = events.iter().map(|(_, host, _)| host.as_str()).collect();
        assert_eq!(hosts.into_iter().collect::<Vec<_>>(), ["node0", "node1", "node2"]);
        // ShiViz requires that the host's own entry grows by one.
        let mut own: BTreeMap<&str, u64> = BTreeMap::new();
        for (_, host, clock) in &events {
            let count = own.entry(host).or_default();
            *count += 1;
            assert_eq!(clock[host.as_str()], *count);
        }
        let index = |what: &str| events.iter().position(|(event, ..)| event.contains(what)).expect(what);
        let asked = &events[index("-> node 0: RequestVote")].2;
        let heard = &events[index("<- node 1: RequestVote")].2;
        assert!(asked.iter().all(|(host, count)| heard.get(host).is_some_and(|known| known >= count)));
        let led = &events[index("becomes leader")].2;
        assert!(heard.iter().all(|(host, count)| led.get(host).is_some_and(|known| known >= count)));
        assert!(!led.contains_key("node2"), "its vote came later");
    }

    #[test]
    fn clocks_begin_with_the_window() {
        let trace = Trace::elected();
        let first = trace.lines.iter().position(|(_, record)| matches!(record, Record::Delivered { .. }));
        let first = first.expect("a vote is asked for") as u64 + 1;
        let events = read(&shiviz(3, &trace.lines, Some(&(first..=u64::MAX))));
        let whole = read(&shiviz(3, &trace.lines, None));
        assert!(events.len() < whole.len());
        let words = |events: &[(String, String, BTreeMap<String, u64>)]| -> Vec<String> {
            events.iter().map(|(what, ..)| what.clone()).collect()
        };
        assert_eq!(words(&events), words(&whole)[whole.len() - events.len()..]);
        let (_, host, clock) = &events[0];
        assert_eq!(clock.iter().collect::<Vec<_>>(), [(host, &1)], "no message has arrived yet");
    }

    #[test]
    fn two_copies_come_from_one_sending_and_no_text_breaks_a_line() {
        let mut trace = Trace::new(2);
        trace.boot_all().panic(0, "a\nnode1 {\"node1\":99}\u{1b}[31m");
        let id = trace.send(1, 0, heartbeat(1));
        // The copy comes first, so that the original cannot give the node its clock.
        trace.deliver(MessageId { copy: 1, ..id }, heartbeat(1)).deliver(id, heartbeat(1));
        let events = read(&shiviz(2, &trace.lines, None));
        let heard: Vec<u64> = events
            .iter()
            .filter(|(what, ..)| what.contains("<- node 1"))
            .map(|(.., clock)| clock["node1"])
            .collect();
        assert_eq!(heard, [3, 3]);
        assert!(events.iter().all(|(what, ..)| !what.contains('\u{1b}')));
    }
}
