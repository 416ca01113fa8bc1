//! Explains a cluster whose roles, terms and logs are in the records.

use super::decisive::{self, QuorumMessages};
use super::loops::Loop;
use super::obstacles::FailedWait;
use super::sentences::{Sentence, sentences};
use super::{Explainer, NODES_MAX};
use crate::program::clipped;
use crate::program::stalls::Stalled;
use crate::records::Records;
use crate::records::goroutines::Goroutines;
use crate::text::aligned;
use crate::words::Words;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_record::record::{ProgramNote, Role};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Property, Violation};
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, VirtualTime};

/// The most printed lines.
const PRINTED_MAX: usize = 5;

pub(super) struct FromInside;

impl Explainer for FromInside {
    fn as_seen(&self, _: Records<'_>, violation: &Violation) -> Violation {
        violation.clone()
    }

    fn sentences(&self, run: Records<'_>, last: u64, is_verbose: bool) -> (Words, Vec<Sentence>) {
        sentences(run, last, is_verbose)
    }

    fn decisive(
        &self,
        run: Records<'_>,
        violation: &Violation,
        counted: Option<&QuorumMessages>,
    ) -> SmallSet<u64> {
        decisive::records(run, violation, counted)
    }

    fn failed_wait(
        &self,
        run: Records<'_>,
        violation: &Violation,
        sentences: &[Sentence],
    ) -> (Option<Loop>, FailedWait) {
        let repeated = Loop::find(sentences, violation.at);
        let wait = FailedWait::of(run, violation, repeated.as_ref());
        (repeated, wait)
    }

    fn is_explained_by(&self, record: u64, stall: &Stalled) -> bool {
        stall.spans(record)
    }

    /// Counts lines that differ only in their numbers.
    fn printed(
        &self,
        run: Records<'_>,
        violation: &Violation,
        only: Option<ProcessId>,
        last: u64,
        until: &str,
    ) -> Vec<String> {
        // A history is checked long after its calls.
        if violation.property == Property::Linearizability {
            return Vec::new();
        }

        let records = run.up_to(last);
        let mut last: Vec<(VirtualTime, ProcessId, &str, u64)> = Vec::new();
        for (stamp, record) in records.iter().rev() {
            let Some((node, ProgramNote::Printed(line))) = ProgramNote::of(record) else { continue };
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

    /// Chooses those with blocked goroutines. If a wait has failed without any: the leader, and a node that
    /// lags behind it.
    fn stuck_nodes<'a>(
        &self,
        run: Records<'a>,
        violation: &Violation,
        mut nodes: Vec<Goroutines<'a>>,
    ) -> Vec<Goroutines<'a>> {
        let has_waited = violation.property.needs_live_end()
            || matches!(
                violation.facts.as_deref(),
                Some(Facts::UntilTimedOut { .. } | Facts::ClientsNotDone { .. })
            );
        if !has_waited || nodes.iter().any(|it| !it.blocked().is_empty()) {
            return nodes.into_iter().filter(|it| !it.blocked().is_empty()).take(NODES_MAX).collect();
        }

        let mut state = run.state_before(&[]);
        for (stamp, record) in run.lines {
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

/// Returns a line without its digits.
fn letters(line: &str) -> impl Iterator<Item = char> {
    line.chars().filter(|c| !c.is_ascii_digit())
}
