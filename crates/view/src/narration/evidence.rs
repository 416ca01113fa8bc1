//! What the failure of a whole program shows besides its events: source lines, logs, printed lines, the
//! stalls that matter, what crashes did to its files, the goroutines of a stuck node, and its last stack.

use super::decisive::QuorumMessages;
use super::suspects::{self, Suspect};
use super::{ExplainOptions, Explainer, explainer};
use crate::program::crashes::Losses;
use crate::program::files::failures;
use crate::program::stalls::{self, Stalled};
use crate::program::{past_leaders, stack, thread_noun};
use crate::records::Records;
use crate::records::goroutines::Goroutines;
use crate::text::many;
use crate::words::Words;
use core::cmp::Reverse;
use seaworthy_record::record::wording::joined;
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::text::time;
use seaworthy_record::violation::Violation;
use sim_core::ProcessId;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

/// The most stalls that are described: of a minimal reproduction, which probably needs each of them, and of
/// another run.
const STALLS_MINIMAL_MAX: usize = 8;
const STALLS_MAX: usize = 3;

/// The most frames of a stack, unless all are asked for.
const FRAMES_MAX: usize = 12;

/// The evidence for one violation. It is empty unless the nodes are programs.
pub(crate) struct Evidence<'a> {
    run: Records<'a>,
    explainer: &'static dyn Explainer,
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
        decisive: &SmallSet<u64>,
        options: ExplainOptions<'_>,
    ) -> Self {
        let explainer = explainer(run);
        let is_event = |number: &u64| {
            !matches!(run.up_to(*number).last(), Some((_, Record::Marked { .. } | Record::Captioned { .. })))
        };
        let with_spanned = |stall: Stalled| {
            let spans = |record: &u64| explainer.is_explained_by(*record, &stall);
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

        sort_by_key(&mut stalls, |(stall, spanned)| {
            let is_own = violation.node == Some(stall.node);
            Reverse((stall.leads_to(violation), is_own, spanned.len(), stall.begin.number))
        });
        stalls.truncate(if options.is_minimal { STALLS_MINIMAL_MAX } else { STALLS_MAX });
        sort_by_key(&mut stalls, |(stall, _)| stall.begin.number);

        Self {
            run,
            explainer,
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
        let decisive = explainer(run).decisive(run, violation, QuorumMessages::of(run, violation).as_ref());
        Self::new(run, violation, &decisive, ExplainOptions::default())
    }

    /// Returns all but the stack. `number` says which event shows a record.
    pub(super) fn lines(
        &self,
        decisive: &SmallSet<u64>,
        words: &Words,
        number: impl Fn(u64) -> u64,
    ) -> Vec<String> {
        let mut lines = suspects::source_lines(self.run, decisive, &self.suspects, words, &number);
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
            let spanned = Vec::from_iter(spanned.iter().map(|it| number(*it)).collect::<SmallSet<u64>>());
            let spans = match spanned.len() {
                0 => String::new(),
                1 => format!(", which spans the decisive event {}", spanned[0]),
                _ => format!(", which spans the decisive events {}", joined(&spanned)),
            };
            lines.push(format!("The stall in event {}{spans}:", number(stall.begin.number)));
            lines.push(format!("  {}", stall.sentence()));
            lines.extend(stack(&stall.stall.site.frames, usize::MAX, 4));

            let end = stall.end.map(|end| format!("{} (event {})", time(end.at.nanos()), number(end.number)));
            let thread = thread_noun(&stall.stall.site.frames);
            let end = match end {
                None => format!("The {thread} is still stalled at the violation."),
                Some(end) if stall.leads_to(self.violation) => {
                    format!("The {thread} went on at {end}, the instant of the violation.")
                }
                Some(end) if stall.is_cut_short() => format!("The stall was ended early, at {end}."),
                Some(end) if stall.has_gone_on => format!("The {thread} went on at {end}."),
                Some(end) => format!("The {thread} never went on: its node went down at {end}."),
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
        let losses = Losses::before(self.violation, self.run.lines);
        lines.extend(losses.tables(records, self.is_verbose, |restart| format!("event {}", number(restart))));

        lines.extend(self.stuck_nodes().iter().flat_map(|node| node.lines(self.is_verbose)));
        lines
    }

    /// Returns the stack with which the program ended, below a heading.
    pub(crate) fn stack(&self) -> Vec<String> {
        let Some(frames) = self.run.stack_of(self.violation) else { return Vec::new() };
        let most = if self.is_verbose { usize::MAX } else { FRAMES_MAX };
        [vec![format!("Its {}, innermost call first:", thread_noun(frames))], stack(frames, most, 2)].concat()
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
    fn printed(&self, only: Option<ProcessId>, last: u64, until: &str) -> Vec<String> {
        // A verbose explanation has them among its events.
        if self.is_verbose {
            return Vec::new();
        }
        self.explainer.printed(self.run, self.violation, only, last, until)
    }

    /// Returns the nodes whose goroutines are listed.
    fn stuck_nodes(&self) -> Vec<Goroutines<'a>> {
        let nodes = Goroutines::at_failure(self.run, self.violation);
        if self.is_verbose || nodes.is_empty() {
            return nodes;
        }
        self.explainer.stuck_nodes(self.run, self.violation, nodes)
    }
}
