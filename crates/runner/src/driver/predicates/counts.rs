//! Predicates about counts: nodes, messages, time, calls and reads.

use super::{Evaluation, Evaluator, Unmet, no};
use crate::driver::MarkedState;
use crate::observers::stats::MessageGroup;
use seaworthy_record::record::{self, MESSAGE_KINDS};
use seaworthy_record::violation::duration;
use seaworthy_scenario::{
    CallOutcome, Calls, Count, Elapsed, LeadersElected, MessageBytes, MessageKind, Messages, Name,
    PredicateError, ReadKind, Reads, Target, WithoutService,
};
use sim_core::{Span, Traffic};

/// The messages that a predicate counts.
struct Selection<'a> {
    kind: &'a Option<MessageKind>,
    from: &'a Option<Target>,
    to: &'a Option<Target>,
    with_entries: &'a Option<bool>,
    since: &'a Option<Name>,
}

/// Holds if `span` is within the bounds. `what` follows the span in the reason.
fn lasts(span: Span, at_least: Option<Span>, at_most: Option<Span>, what: &str, explain: bool) -> Evaluation {
    if at_least.unwrap_or(Span::ZERO) <= span && span <= at_most.unwrap_or(Span::MAX) {
        return Ok(None);
    }
    let least = at_least.map(|span| format!("at least {span}"));
    let most = at_most.map(|span| format!("at most {span}"));
    let expected: Vec<String> = least.into_iter().chain(most).collect();
    let is_too_long = at_most.is_some_and(|most| span > most);
    no!(explain, "{} {what}, expected {}", duration(span), expected.join(" and "); too_high(is_too_long))
}

/// Whether a call with the result `found` counts as `asked`.
fn counts_as(found: CallOutcome, asked: CallOutcome) -> bool {
    let is_served = matches!(found, CallOutcome::Ok | CallOutcome::Mismatch | CallOutcome::NotFound);
    found == asked || asked == CallOutcome::Served && is_served
}

impl Evaluator<'_> {
    pub(super) fn counted(&self, target: &Target, bounds: &Count, explain: bool) -> Evaluation {
        let is_one = matches!(target, Target::Leader | Target::LeaderOfTerm(_) | Target::Follower(_));
        let count = match self.nodes_of(target) {
            Err(Unmet::False(_)) if is_one && bounds.holds(0) => return Ok(None),
            nodes => nodes?.len() as u64,
        };
        if bounds.holds(count) {
            return Ok(None);
        }
        no!(explain, "{count} nodes match `{target}`, expected {bounds}"; outside(bounds, count))
    }

    pub(super) fn mark(&self, since: Option<&Name>) -> Result<Option<&MarkedState>, PredicateError> {
        let find =
            |name: &Name| self.memory.marks.get(name).ok_or_else(|| PredicateError::UnsetMark(name.clone()));
        since.map(find).transpose()
    }

    /// Returns the traffic since a mark, or since the beginning.
    fn sent(&self, asked: &Selection<'_>) -> Result<Traffic, Unmet> {
        let from = self.nodes_of(asked.from.as_ref().unwrap_or(&Target::All))?;
        let mark = self.mark(asked.since.as_ref())?;
        let kind = asked.kind.map(|kind| kind.index());

        if asked.to.is_some() || asked.with_entries.is_some() {
            let to = asked.to.as_ref().map(|target| self.nodes_of(target)).transpose()?;
            let matches = |group: &MessageGroup| {
                from.contains(&group.from)
                    && to.as_ref().is_none_or(|to| to.contains(&group.to))
                    && kind.is_none_or(|kind| kind == group.kind)
                    && asked.with_entries.is_none_or(|with_entries| with_entries == group.has_entries)
            };
            let links = self.sim.observer().stats.links.as_ref();
            let now = links.expect("links are counted if a step or an inspector can ask").sum(matches);
            let then = mark.map(|mark| mark.links.sum(matches)).unwrap_or_default();
            return Ok(Traffic { messages: now.messages - then.messages, bytes: now.bytes - then.bytes });
        }

        let kinds = MESSAGE_KINDS.len();
        let mut total = Traffic::default();
        for node in &from {
            for (index, _) in
                (0u8..).zip(MESSAGE_KINDS).filter(|(index, _)| kind.is_none_or(|kind| kind == *index))
            {
                let now = self.sim.stats().traffic(Some(*node), Some(index));
                let then = mark
                    .map(|mark| mark.traffic[node.index() * kinds + usize::from(index)])
                    .unwrap_or_default();
                total.messages += now.messages - then.messages;
                total.bytes += now.bytes - then.bytes;
            }
        }
        Ok(total)
    }

    pub(super) fn messages(&self, asked: &Messages, explain: bool) -> Evaluation {
        let Messages { kind, from, to, with_entries, since, .. } = asked;
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        let sent = self.sent(&Selection { kind, from, to, with_entries, since })?.messages;
        if bounds.holds(sent) {
            return Ok(None);
        }
        no!(explain, "{sent} messages were sent, expected {bounds}"; outside(&bounds, sent);
            worded(format!("that number is {sent}")))
    }

    pub(super) fn bytes(&self, asked: &MessageBytes, explain: bool) -> Evaluation {
        let MessageBytes { kind, from, to, with_entries, since, .. } = asked;
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        let sent = self.sent(&Selection { kind, from, to, with_entries, since })?.bytes;
        if bounds.holds(sent) {
            return Ok(None);
        }
        no!(explain, "{sent} bytes were sent, expected {bounds}"; outside(&bounds, sent))
    }

    pub(super) fn elapsed(&self, asked: &Elapsed, explain: bool) -> Evaluation {
        let mark = self.mark(asked.since.as_ref())?;
        let elapsed = self.sim.now().since(mark.map(|mark| mark.at).unwrap_or_default());
        lasts(elapsed, asked.at_least, asked.at_most, "have passed", explain)
    }

    pub(super) fn without_service(&self, asked: &WithoutService, explain: bool) -> Evaluation {
        self.mark(asked.since.as_ref())?;
        let gap = self.sim.observer().stats.calls.longest_gap(asked.since.as_ref(), self.sim.now());
        lasts(gap, asked.at_least, asked.at_most, "was the longest time without service", explain)
    }

    pub(super) fn leaders_elected(&self, asked: &LeadersElected, explain: bool) -> Evaluation {
        let before = self.mark(asked.since.as_ref())?.map_or(0, |mark| mark.elections);
        let count = self.sim.observer().stats.elections() - before;
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        if bounds.holds(count) {
            return Ok(None);
        }
        no!(explain, "the number of elected leaders is {count}, expected {bounds}"; outside(&bounds, count))
    }

    /// Returns the number of marks when this one was set, or 0 without a mark.
    fn era(&self, since: Option<&Name>) -> Result<u32, PredicateError> {
        Ok(self.mark(since)?.map_or(0, |mark| mark.era))
    }

    pub(super) fn calls(&self, asked: &Calls, explain: bool) -> Evaluation {
        let by = asked.by.as_ref().map(|target| self.nodes_of(target)).transpose()?;
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        let era = self.era(asked.since.as_ref())?;
        let count = self.sim.observer().requests.calls(|sort| {
            sort.era >= era
                && by.as_ref().is_none_or(|by| by.contains(&sort.client))
                && asked.op.is_none_or(|op| op == sort.kind)
                && asked.outcome.is_none_or(|asked| sort.outcome.is_some_and(|found| counts_as(found, asked)))
        });
        if bounds.holds(count) {
            return Ok(None);
        }
        no!(explain, "{count} calls match, expected {bounds}"; outside(&bounds, count))
    }

    pub(super) fn reads(&self, asked: &Reads, explain: bool) -> Evaluation {
        let at = asked.at.as_ref().map(|target| self.nodes_of(target)).transpose()?;
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        let era = self.era(asked.since.as_ref())?;
        let kind = asked.kind.map(read_kind);
        let count = self.sim.observer().requests.reads(|sort| {
            sort.era >= era
                && at.as_ref().is_none_or(|at| at.contains(&sort.node))
                && kind.is_none_or(|kind| kind == sort.kind)
                && asked.outcome.is_none_or(|outcome| outcome == sort.outcome)
        });
        if bounds.holds(count) {
            return Ok(None);
        }
        no!(explain, "{count} reads match, expected {bounds}"; outside(&bounds, count))
    }
}

/// Converts the kind of a read to the type that records use.
pub(crate) const fn read_kind(kind: ReadKind) -> record::ReadKind {
    match kind {
        ReadKind::ReadIndex => record::ReadKind::ReadIndex,
        ReadKind::Lease => record::ReadKind::Lease,
        ReadKind::Follower => record::ReadKind::Follower,
        ReadKind::Local => record::ReadKind::Local,
    }
}
