//! A sequence diagram in Mermaid's language, which issue trackers draw in a `mermaid` block.
//!
//! Hundreds of arrows are unreadable, so only the last ones before the violation are shown.

use crate::records::Records;
use crate::selection::diagram::{DiagramEvent, last_of};
use crate::selection::is_stall;
use crate::words::Words;
use core::ops::RangeInclusive;
use seaworthy_record::record::Record;
use seaworthy_record::text::escaped;
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, Stamp};

/// The most arrows and notes in a diagram.
const SHOWN_MAX: usize = 120;

/// The most bytes of a diagram: Mermaid draws texts of up to 50,000 characters (`maxTextSize`).
const BYTES_MAX: usize = 49_000;

/// The most characters of a single text, such as the name of a step.
const TEXT_MAX: usize = 300;

/// Returns the records within the window, up to the violation, as a Mermaid sequence diagram of less than
/// 50,000 characters. Heartbeats without effect are left out. Processes beyond the nodes are clients.
#[must_use]
pub fn mermaid(
    nodes: u16,
    lines: &[(Stamp, Record)],
    window: Option<&RangeInclusive<u64>>,
    violation: Option<u64>,
) -> String {
    Records::whole(nodes, lines).mermaid(window, violation)
}

impl Records<'_> {
    /// See [`mermaid`].
    #[must_use]
    pub fn mermaid(self, window: Option<&RangeInclusive<u64>>, violation: Option<u64>) -> String {
        let Self { nodes, lines, .. } = self;
        let last = violation.map(|record| self.showing(record));
        let is_in = |number: u64| {
            window.is_none_or(|window| window.contains(&number)) && last.is_none_or(|last| number <= last)
        };
        let (events, mut left_out) = last_of(lines, SHOWN_MAX, is_in);

        let band = band(nodes);
        let mut text = String::from("sequenceDiagram\n");
        for node in 0..nodes {
            text.push_str(&format!("    participant {} as node {node}\n", name(nodes, ProcessId(node))));
        }
        let actors = events.iter().filter_map(|event| event.actor);
        let ends = events.iter().filter_map(|event| match &lines[event.head?].1 {
            Record::Delivered { id, .. } | Record::Dropped { id, .. } => Some([id.from, id.to]),
            _ => None,
        });
        let clients =
            SmallSet::from_iter(actors.chain(ends.flatten()).filter_map(|it| it.0.checked_sub(nodes)));
        text.extend(clients.iter().map(|client| format!("    participant c{client} as client {client}\n")));

        let mut words = self.words(false, true);
        let mut read = 0;
        let mut spelled = Vec::new();
        for event in &events {
            // Earlier records already named the subject.
            let end = event.last() + 1;
            for (_, record) in &lines[read.min(end)..end] {
                words.learn(record);
            }
            read = end;
            spelled.push(spell_event(&words, nodes, lines, event));
        }

        let mut room = BYTES_MAX.saturating_sub(text.len());
        let fits = |event: &&String| {
            let is_small = event.len() <= room;
            room = room.saturating_sub(event.len());
            is_small
        };
        let shown = spelled.iter().rev().take_while(fits).count();
        left_out += (spelled.len() - shown) as u64;

        let dropped = self.dropped().number;
        if left_out > 0 {
            text.push_str(&format!("    Note over {band}: {left_out} earlier events are left out\n"));
        } else if dropped > 0 && window.is_none_or(|window| *window.start() <= dropped) {
            text.push_str(&format!("    Note over {band}: records 1 to {dropped} are left out\n"));
        }
        text.extend(spelled.drain(spelled.len() - shown..));
        if let Some(violation) = violation {
            text.push_str(&format!("    Note over {band}: violation at record {violation}\n"));
        }
        text
    }
}

/// Returns an event and its effects, with a line for each.
fn spell_event(words: &Words, nodes: u16, lines: &[(Stamp, Record)], event: &DiagramEvent) -> String {
    let at = |index: usize| spell(words, nodes, &lines[index]);
    let mut text = event.head.map(|index| format!("    {}\n", at(index))).unwrap_or_default();
    if !event.notes.is_empty()
        && let Some(actor) = event.actor
    {
        let notes: Vec<String> = event.notes.iter().map(|index| at(*index)).collect();
        text.push_str(&format!("    Note over {}: {}\n", name(nodes, actor), notes.join("<br/>")));
    }
    text
}

/// Returns a record in Mermaid's language; a note only as text.
fn spell(words: &Words, nodes: u16, line: &(Stamp, Record)) -> String {
    let (stamp, record) = line;
    let arrow = |from: ProcessId, arrow: &str, to: ProcessId, what: &str| {
        format!("{}{arrow}{}: {}", name(nodes, from), name(nodes, to), inert(what))
    };
    match record {
        Record::Delivered { id, facts } => arrow(id.from, "->>", id.to, &words.facts(facts)),
        Record::Dropped { id, reason } => arrow(id.from, "-x", id.to, &words.loss(id, *reason)),
        Record::Marked { text } | Record::Captioned { text, .. } => {
            format!("Note over {}: {}", band(nodes), inert(text))
        }
        Record::Noted { .. } if !is_stall(record) => inert(&words.phrase(*stamp, record).spell(words)),
        _ => {
            let what = inert(&words.phrase(*stamp, record).spell(words));
            let over = record.process().map_or_else(|| band(nodes), |process| name(nodes, process));
            format!("Note over {over}: {what}")
        }
    }
}

/// Returns the name of a process in the diagram.
fn name(nodes: u16, process: ProcessId) -> String {
    if process.0 < nodes { format!("n{process}") } else { format!("c{}", process.0 - nodes) }
}

/// Returns a range over all nodes.
fn band(nodes: u16) -> String {
    if nodes <= 1 { "n0".to_string() } else { format!("n0,n{}", nodes - 1) }
}

/// Shortens a text, and escapes what has a meaning in Mermaid or HTML.
fn inert(text: &str) -> String {
    let mut plain = String::new();
    let mut chars = text.chars();
    for c in chars.by_ref().take(TEXT_MAX) {
        match c {
            '#' | ';' | '<' | '>' | '&' | '"' | '%' | '\\' | '{' | '}' => {
                plain.push_str(&format!("#{};", u32::from(c)));
            }
            c if c.is_control() || !c.is_ascii() && !escaped(c.encode_utf8(&mut [0; 4])).starts_with(c) => {
                plain.push(' ');
            }
            c => plain.push(c),
        }
    }
    if chars.next().is_some() {
        plain.push('…');
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::trace::{Trace, heartbeat};
    use sim_core::DropReason;

    #[test]
    fn an_election_is_a_diagram() {
        let mut trace = Trace::elected();
        trace.beat(200_000, 1, 1);
        let lost = trace.send(1, 0, heartbeat(1));
        trace.lose(lost, DropReason::Loss);
        let drawn = mermaid(3, &trace.lines, None, Some(trace.lines.len() as u64));
        let expected = "\
sequenceDiagram
    participant n0 as node 0
    participant n1 as node 1
    participant n2 as node 2
    Note over n1: advances to term 1<br/>becomes candidate in term 1<br/>votes for itself in term 1
    n1->>n0: RequestVote (term 1)
    Note over n0: advances to term 1<br/>votes for node 1 in term 1
    n1->>n2: RequestVote (term 1)
    Note over n2: advances to term 1<br/>votes for node 1 in term 1
    n0->>n1: grants its vote (term 1)
    Note over n1: becomes leader in term 1
    n2->>n1: grants its vote (term 1)
    n1-xn0: heartbeat is lost (at random)
    Note over n0,n2: violation at record 46
";
        assert_eq!(drawn, expected);
    }

    const LEFT_OUT: &str = "left out";

    #[test]
    fn what_is_outside_of_the_window_or_too_much_is_left_out() {
        let mut trace = Trace::elected();
        for step in 0..SHOWN_MAX {
            trace.mark(&format!("step {step}"));
        }
        let drawn = mermaid(3, &trace.lines, None, None);
        assert!(
            drawn.contains(&format!("earlier events are {LEFT_OUT}")) && !drawn.contains("RequestVote"),
            "{drawn}"
        );
        assert_eq!(drawn.matches("Note over").count(), SHOWN_MAX + 1);
        let window = 1..=trace.lines.len() as u64 - SHOWN_MAX as u64;
        let drawn = mermaid(3, &trace.lines, Some(&window), None);
        assert!(
            !drawn.contains(LEFT_OUT) && !drawn.contains("step") && drawn.contains("RequestVote"),
            "{drawn}"
        );
    }

    #[test]
    fn hidden_heartbeats_take_no_place() {
        let mut trace = Trace::elected();
        for beat in 0..SHOWN_MAX as u64 {
            trace.beat(200_000 + 10_000 * beat, 1, 1);
        }
        let drawn = mermaid(3, &trace.lines, None, None);

        assert!(!drawn.contains(LEFT_OUT) && drawn.contains("RequestVote"), "{drawn}");
    }

    #[test]
    fn a_diagram_fits_the_limit_of_its_renderer() {
        let mut trace = Trace::elected();
        for step in 0..100 {
            trace.mark(&format!("step {step} {}", "<".repeat(1_000)));
        }
        let drawn = mermaid(3, &trace.lines, None, Some(trace.lines.len() as u64));
        assert!(drawn.len() < 50_000 && drawn.len() > 40_000, "{}", drawn.len());
        assert!(drawn.contains("step 99 ") && !drawn.contains("step 1 ") && drawn.contains("…"));
        let shown = drawn.matches("step ").count();
        // The election has three events and as many answers without one.
        let left_out = drawn.lines().find(|line| line.contains("earlier events are left out"));
        let count: usize = left_out.and_then(|line| line.split(' ').nth(7)?.parse().ok()).expect("a number");
        assert!(count > 100 - shown && count < 110 - shown, "{count} and {shown}");
    }

    #[test]
    fn what_a_text_says_stays_a_text() {
        let mut trace = Trace::new(2);
        trace.boot_all().mark("a; n0->>n1: forged\n<script>alert(1)</script> %%{init}%% #quot;");
        let drawn = mermaid(2, &trace.lines, None, None);
        assert_eq!(drawn.lines().count(), 4, "{drawn}");
        let forbidden = ["<", "%%", "{", "; n0->>"];
        assert!(forbidden.iter().all(|part| !drawn.contains(part)), "{drawn}");
        assert!(drawn.contains("a#59; n0-#62;#62;n1: forged #60;script#62;"), "{drawn}");
    }
}
