//! Pairs the beginning of each stall with its end.

use super::{length, stall_in_words};
use crate::text::many;
use core::cmp::Reverse;
use seaworthy_record::record::{ProgramNote, Record, Stall, StallKind};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Violation;
use sim_core::order::{sort_by_cached_key, sort_by_key};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The most sites of drags that are listed.
const SITES_MAX: usize = 6;

/// A stall in a run.
#[derive(Clone, Debug)]
pub(crate) struct Stalled {
    pub(crate) node: ProcessId,
    pub(crate) stall: Stall,
    pub(crate) begin: Stamp,
    /// The record at which the goroutine goes on, or its node goes down.
    pub(crate) end: Option<Stamp>,
    pub(crate) has_gone_on: bool,
}

impl Stalled {
    /// Returns ``node 1: stalled for 420 ms before `Lock` at raft.go:312``.
    pub(crate) fn sentence(&self) -> String {
        escaped(&format!("node {}: {}", self.node, stall_in_words(&self.stall)))
    }

    pub(crate) fn is_drag(&self) -> bool {
        self.stall.kind == StallKind::Drag
    }

    /// Returns the record at which its node goes down, if that ends the stall.
    pub(crate) fn crash(&self) -> Option<u64> {
        if self.has_gone_on { None } else { self.end.map(|end| end.number) }
    }

    /// Returns whether the goroutine went on well before its time, because the faults have ended. Less than
    /// that may be the drift of its clock.
    pub(crate) fn is_cut_short(&self) -> bool {
        let is_early = |end: Stamp| end.at.since(self.begin.at).nanos() < self.stall.span.nanos() / 10 * 9;
        self.has_gone_on && !self.stall.is_open_ended() && self.end.is_some_and(is_early)
    }

    /// Returns whether a record comes during the stall.
    pub(crate) fn spans(&self, record: u64) -> bool {
        self.begin.number < record && self.end.is_none_or(|end| record < end.number)
    }

    /// Returns whether the goroutine goes on at the instant in which its node violates a property.
    pub(crate) fn leads_to(&self, violation: &Violation) -> bool {
        let is_then = self.end.is_some_and(|end| end.at == violation.at);
        self.has_gone_on && is_then && violation.node == Some(self.node)
    }
}

/// The stalls in progress.
#[derive(Default)]
pub(crate) struct OpenStalls(pub(crate) Vec<Stalled>);

impl OpenStalls {
    /// Reads the next record, and returns the stalls that it ends.
    pub(crate) fn take(&mut self, stamp: Stamp, record: &Record) -> Vec<Stalled> {
        let ended = |has_gone_on| move |stall| Stalled { end: Some(stamp), has_gone_on, ..stall };

        match (record, ProgramNote::of(record)) {
            (Record::Crashed { process, .. } | Record::Panicked { process, .. }, _) => {
                return self.0.extract_if(.., |stall| stall.node == *process).map(ended(false)).collect();
            }
            (_, Some((node, ProgramNote::Stalled(stall)))) => {
                self.0.push(Stalled {
                    node,
                    stall: stall.clone(),
                    begin: stamp,
                    end: None,
                    has_gone_on: false,
                });
            }
            (_, Some((node, ProgramNote::Continued(site)))) => {
                // Several goroutines can stall at one site.
                let there =
                    self.0.iter().enumerate().filter(|(_, it)| it.node == node && it.stall.site == *site);
                let due =
                    there.min_by_key(|(_, it)| it.begin.at.nanos().saturating_add(it.stall.span.nanos()));
                let index = due.map(|(index, _)| index);
                return index.map(|index| self.0.remove(index)).map(ended(true)).into_iter().collect();
            }
            _ => {}
        }

        Vec::new()
    }
}

/// Returns the stalls that begin in these records, in order.
pub(crate) fn all(lines: &[(Stamp, Record)]) -> Vec<Stalled> {
    let mut open = OpenStalls::default();
    let mut all: Vec<Stalled> = lines.iter().flat_map(|(stamp, record)| open.take(*stamp, record)).collect();
    all.append(&mut open.0);
    sort_by_key(&mut all, |stall| stall.begin.number);
    all
}

/// Returns a heading and a line for each site of drags: first those that a crash has hit, then the busiest.
/// `number` says which event shows a record.
pub(crate) fn drag_lines(drags: &[Stalled], number: impl Fn(u64) -> u64) -> Vec<String> {
    let mut sites: SmallMap<String, Vec<&Stalled>> = SmallMap::new();
    for drag in drags {
        sites.get_or_default(drag.stall.site.to_string()).push(drag);
    }
    let hit = |all: &[&Stalled]| all.iter().rev().find_map(|drag| Some((drag.crash()?, drag.node)));
    let mut sites = Vec::from_iter(sites);
    sort_by_cached_key(&mut sites, |(_, all)| Reverse((hit(all), all.len())));

    let mut lines = Vec::from_iter(
        (!drags.is_empty()).then(|| "Drags, short stalls at every visit of a site:".to_string()),
    );
    for (site, all) in sites.iter().take(SITES_MAX) {
        let longest = all.iter().map(|drag| drag.stall.span).max().map(length).unwrap_or_default();
        let crash = hit(all)
            .map(|(record, node)| format!("; node {node} went down in one (event {})", number(record)));
        let count = many(all.len() as u64, "drag");
        lines.push(format!("  {}: {count} of up to {longest}{}", escaped(site), crash.unwrap_or_default()));
    }

    let more = sites.len().saturating_sub(SITES_MAX) as u64;
    lines.extend((more > 0).then(|| format!("  and {}", many(more, "more site"))));
    lines
}
