//! What the failure of a whole program shows besides its events: source lines, logs, printed lines, the
//! stalls that matter, what crashes did to its files, the goroutines of a stuck node, and its last stack.

use super::decisive::{self, QuorumMessages};
use super::suspects::{self, Suspect};
use super::{ExplainOptions, aligned};
use crate::describe::{Words, many};
use crate::program::files::{LossyCrash, failures};
use crate::program::goroutines::Goroutines;
use crate::program::stalls::{self, Stalled};
use crate::program::{clipped, note_in, output, past_leaders, stack};
use crate::records::Records;
use core::cmp::Reverse;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::record::wording::joined;
use seaworthy_checker::record::{Note, ProgramNote, Record, Role};
use seaworthy_checker::violation::{Facts, Property, Violation};
use seaworthy_text::{escaped, time};
use sim_core::{ProcessId, VirtualTime};
use std::collections::BTreeSet;

/// The most stalls that are described: of a minimal reproduction, which probably needs each of them, and of
/// another run.
const STALLS_MINIMAL_MAX: usize = 8;
const STALLS_MAX: usize = 3;

/// The most printed lines.
const PRINTED_MAX: usize = 5;

/// The most nodes whose goroutines are listed.
const NODES_MAX: usize = 2;

/// The most frames of a stack, unless all are asked for.
const FRAMES_MAX: usize = 12;

/// The evidence for one violation. It is empty unless the nodes are programs.
pub(crate) struct Evidence<'a> {
    run: Records<'a>,
    violation: &'a Violation,
    is_verbose: bool,
    /// The stalls that matter, in order, each with the decisive records that it spans.
    pub(crate) stalls: Vec<(Stalled, Vec<u64>)>,
    /// The number of the others.
    other_stalls: usize,
    drags: Vec<Stalled>,
    suspects: Vec<Suspect>,
}

impl<'a> Evidence<'a> {
    /// Returns the evidence, given the decisive records.
    pub(super) fn new(
        run: Records<'a>,
        violation: &'a Violation,
        decisive: &BTreeSet<u64>,
        options: ExplainOptions<'_>,
    ) -> Self {
        let is_event = |number: &u64| {
            !matches!(run.up_to(*number).last(), Some((_, Record::Marked { .. } | Record::Captioned { .. })))
        };
        let with_spanned = |stall: Stalled| {
            let spans =
                |record: &u64| stall.spans(*record) || (run.is_opaque() && stall.crash() == Some(*record));
            let spanned = decisive.iter().copied().filter(spans).filter(is_event).collect();
            (stall, spanned)
        };
        let (drags, others): (Vec<_>, Vec<_>) =
            stalls::all(run.up_to(violation.record)).into_iter().partition(Stalled::is_drag);
        let mut stalls: Vec<(Stalled, Vec<u64>)> = others.into_iter().map(with_spanned).collect();

        let count = stalls.len();
        if count > STALLS_MAX {
            let is_clear = stalls.iter().any(|(stall, _)| stall.leads_to(violation));
            stalls.retain(|(stall, spanned)| {
                if is_clear { stall.leads_to(violation) } else { options.is_minimal || !spanned.is_empty() }
            });
        }

        stalls.sort_by_key(|(stall, spanned)| {
            let is_own = violation.node == Some(stall.node);
            Reverse((stall.leads_to(violation), is_own, spanned.len(), stall.begin.number))
        });
        stalls.truncate(if options.is_minimal { STALLS_MINIMAL_MAX } else { STALLS_MAX });
        stalls.sort_by_key(|(stall, _)| stall.begin.number);

        Self {
            run,
            violation,
            is_verbose: options.is_verbose,
            other_stalls: count - stalls.len(),
            stalls,
            drags,
            suspects: suspects::nodes(run, violation, decisive),
        }
    }

    /// Returns the evidence of a program for a view that lists no events.
    pub(crate) fn of(run: Records<'a>, violation: &'a Violation) -> Self {
        let decisive = decisive::records(run, violation, QuorumMessages::of(run, violation).as_ref());
        Self::new(run, violation, &decisive, ExplainOptions::default())
    }

    /// Returns all but the stack. `number` says which event shows a record.
    pub(super) fn lines(
        &self,
        decisive: &BTreeSet<u64>,
        words: &Words,
        number: impl Fn(u64) -> u64,
    ) -> Vec<String> {
        let mut lines = suspects::source_lines(self.run, (decisive, &self.suspects), words, &number);
        for suspect in &self.suspects {
            let event = number(suspect.record);
            lines.extend(suspect.log(self.run, self.violation, event));
            if self.violation.node != Some(suspect.node) {
                lines.extend(self.printed(
                    Some(suspect.node),
                    suspect.record,
                    &format!(" up to event {event}"),
                ));
            }
        }
        lines.extend(self.printed(self.violation.node, self.violation.record, ""));

        for (stall, spanned) in &self.stalls {
            let spanned = Vec::from_iter(spanned.iter().map(|it| number(*it)).collect::<BTreeSet<u64>>());
            let spans = match spanned.len() {
                0 => String::new(),
                1 => format!(", which spans the decisive event {}", spanned[0]),
                _ => format!(", which spans the decisive events {}", joined(&spanned)),
            };
            lines.push(format!("The stall in event {}{spans}:", number(stall.begin.number)));
            lines.push(format!("  {}", stall.sentence()));
            lines.extend(stack(&stall.stall.site.frames, usize::MAX, 4));

            let end = stall.end.map(|end| format!("{} (event {})", time(end.at.nanos()), number(end.number)));
            let end = match end {
                None => "The goroutine is still stalled at the violation.".to_string(),
                Some(end) if stall.leads_to(self.violation) => {
                    format!("The goroutine went on at {end}, the instant of the violation.")
                }
                Some(end) if stall.is_cut_short() => format!("The stall was ended early, at {end}."),
                Some(end) if stall.has_gone_on => format!("The goroutine went on at {end}."),
                Some(end) => format!("The goroutine never went on: its node went down at {end}."),
            };
            lines.extend(self.meanwhile(stall).into_iter().chain([end]).map(|line| format!("  {line}")));
        }

        lines.extend(match self.other_stalls as u64 {
            0 => None,
            count if self.stalls.is_empty() => {
                Some(format!("None of the {count} stalls of the run spans a decisive event."))
            }
            count => Some(format!("The run has {}.", many(count, "other stall"))),
        });

        lines.extend(stalls::drag_lines(&self.drags, &number));

        let records = self.run.up_to(self.violation.record);
        let failures = failures(self.violation, records);
        lines.extend((!failures.is_empty()).then(|| "File operations that failed:".to_string()));
        lines.extend(failures.iter().map(|line| format!("  {line}")));
        for crash in LossyCrash::before(self.violation, records) {
            lines.extend(crash.table(records, |restart| format!("event {}", number(restart))));
        }

        lines.extend(self.stuck_nodes().iter().flat_map(|node| node.lines(self.is_verbose)));
        lines
    }

    /// Returns the stack with which the program ended, below a heading.
    pub(crate) fn stack(&self) -> Vec<String> {
        let Some(frames) = self.run.stack_of(self.violation) else { return Vec::new() };
        let most = if self.is_verbose { usize::MAX } else { FRAMES_MAX };
        [vec!["Its goroutine, innermost call first:".to_string()], stack(frames, most, 2)].concat()
    }

    /// Returns a sentence about the elections that were won during a stall, if any.
    fn meanwhile(&self, stall: &Stalled) -> Option<String> {
        let lines = self.run.up_to(self.violation.record);
        let past = past_leaders(self.run.lines);
        let during =
            lines.iter().filter(|(stamp, _)| stall.spans(stamp.number) && !past.contains(&stamp.number));
        let leaders = during.filter_map(|(_, record)| match record {
            Record::Noted { process, note: Note::Role { role: Role::Leader, term } } => {
                Some(format!("node {process} became leader in term {term}"))
            }
            _ => None,
        });
        let leaders: Vec<String> = leaders.collect();
        (!leaders.is_empty()).then(|| format!("Meanwhile {}.", joined(&leaders)))
    }

    /// Returns the last lines that one node or all have printed up to the record `last`, which `until` names.
    /// Lines that differ only in their numbers are counted.
    fn printed(&self, only: Option<ProcessId>, last: u64, until: &str) -> Vec<String> {
        if self.run.is_opaque() && !self.is_verbose {
            let lane = |node| output::lane(self.run, node, last);
            return ProcessId::all(self.run.nodes).flat_map(lane).collect();
        }

        // A verbose explanation has them among its events, and a history is checked long after its calls.
        if self.is_verbose || self.violation.property == Property::Linearizability {
            return Vec::new();
        }

        let letters = |line: &'a str| line.chars().filter(|c| !c.is_ascii_digit());
        let records = self.run.up_to(last);
        let mut last: Vec<(VirtualTime, ProcessId, &str, u64)> = Vec::new();
        for (stamp, record) in records.iter().rev() {
            let Some((node, ProgramNote::Printed(line))) = note_in(record) else { continue };
            if only.is_some_and(|own| own != node) {
                continue;
            }
            match last.iter().position(|(_, its, later, _)| *its == node && letters(later).eq(letters(line)))
            {
                Some(index) => last[index].3 += 1,
                None if last.len() == PRINTED_MAX => break,
                None => last.push((stamp.at, node, line, 0)),
            }
        }
        last.reverse();

        let lines =
            last.iter().zip(aligned(last.iter().map(|it| it.0))).map(|((_, node, line, more), at)| {
                let more = if *more > 0 { format!(" (after {more} like it)") } else { String::new() };
                format!("  {at}  node {node}: {}{more}", escaped(&clipped(line)))
            });
        let who = only.map_or_else(|| "the nodes".to_string(), |node| format!("node {node}"));
        let heading = (!last.is_empty()).then(|| format!("The last lines that {who} printed{until}:"));
        heading.into_iter().chain(lines).collect()
    }

    /// Returns the nodes with blocked goroutines. If a wait has failed without any: the leader, and a node
    /// that lags behind it.
    fn stuck_nodes(&self) -> Vec<Goroutines<'a>> {
        let mut nodes = Goroutines::at_end(self.run);
        if self.is_verbose || nodes.is_empty() {
            return nodes;
        }

        if self.run.is_opaque() {
            // Nothing shows which of the many goroutines of a server should not wait.
            nodes.retain(|it| self.violation.property == Property::Convergence && !it.blocked().is_empty());
            nodes.truncate(NODES_MAX);
            return nodes;
        }

        let has_waited = self.violation.property.needs_live_end()
            || matches!(
                self.violation.facts.as_deref(),
                Some(Facts::UntilTimedOut { .. } | Facts::ClientsNotDone { .. })
            );
        if !has_waited || nodes.iter().any(|it| !it.blocked().is_empty()) {
            return nodes.into_iter().filter(|it| !it.blocked().is_empty()).take(NODES_MAX).collect();
        }

        let mut state = self.run.state_before(&[]);
        for (stamp, record) in self.run.lines {
            state.apply(*stamp, record);
        }
        let known = || nodes.iter().filter_map(|it| Some((it.node, state.node(it.node)?)));
        let rank = |node: &NodeState| (node.leads(), node.term, node.role == Role::Candidate, node.applied);
        let Some((leader, ahead)) = known().max_by_key(|(_, node)| rank(node)) else {
            return Vec::new();
        };
        let lagging =
            known().filter(|(id, node)| node.applied < ahead.applied && ahead.members.contains(*id));
        let last = lagging.min_by_key(|(_, node)| node.applied).map(|(id, _)| id);

        nodes.retain(|it| it.node == leader || Some(it.node) == last);
        nodes
    }
}
