//! Steps that cut, hold and change links.

use crate::steps::listed;
use crate::{Halt, Runner};
use core::fmt;
use seaworthy_scenario::{Clog, Cut, Ends, Held, HeldLinks, Hold, LinkRule, Links, Partition, Step, Target};
use sim_core::{Fault, InFlight, ProcessId};

/// Links as pairs of sender and receiver.
type Pairs = Vec<(ProcessId, ProcessId)>;

impl Runner<'_> {
    pub(super) fn cut_links(&mut self, step: &Step, cut: &Cut) -> Result<(), Halt> {
        let (pairs, in_flight) = (self.ends(step, &cut.ends)?, cut.in_flight);
        self.annotate(format_args!("cut {}{}", Arrows(&pairs), in_flight_note(in_flight)));
        self.over(&pairs, |from, to| Fault::Cut { from, to, in_flight })
    }

    pub(super) fn join(&mut self, step: &Step, links: &Links) -> Result<(), Halt> {
        let pairs = self.ends(step, &links.ends)?;
        self.annotate(format_args!("join {}", Arrows(&pairs)));
        self.over(&pairs, |from, to| Fault::Restore { from, to })
    }

    pub(super) fn hold(&mut self, step: &Step, hold: &Hold) -> Result<(), Halt> {
        let (pairs, capture) = (self.held(step, &hold.links)?, hold.capture);
        self.annotate(format_args!("hold {}", Arrows(&pairs)));
        self.over(&pairs, |from, to| Fault::Hold { from, to, capture })
    }

    pub(super) fn release(&mut self, step: &Step, held: &HeldLinks) -> Result<(), Halt> {
        let pairs = self.held(step, &held.links)?;
        self.annotate(format_args!("release {}", Arrows(&pairs)));
        self.over(&pairs, |from, to| Fault::Release { from, to })
    }

    pub(super) fn clog(&mut self, step: &Step, clog: &Clog) -> Result<(), Halt> {
        let pairs = self.pairs(step, &clog.from, &clog.to)?;
        self.annotate(format_args!("clog {} for {}", Arrows(&pairs), clog.span));
        self.over(&pairs, |from, to| Fault::Clog { from, to, span: clog.span })
    }

    /// Returns the links from some processes to others. No process has a link to itself.
    pub(super) fn pairs(&mut self, step: &Step, from: &Target, to: &Target) -> Result<Pairs, Halt> {
        let (from, to) = (self.nodes(step, from)?, self.nodes(step, to)?);
        let pairs = from.iter().flat_map(|from| to.iter().map(move |to| (*from, *to)));
        Ok(pairs.filter(|(from, to)| from != to).collect())
    }

    fn ends(&mut self, step: &Step, ends: &Ends) -> Result<Pairs, Halt> {
        match ends {
            Ends::OneWay { from, to } => self.pairs(step, from, to),
            Ends::Between(one, other) => {
                let pairs = self.pairs(step, one, other)?;
                Ok(both_ways(pairs))
            }
        }
    }

    fn held(&mut self, step: &Step, held: &Held) -> Result<Pairs, Halt> {
        match held {
            Held::OneWay { from, to } => self.pairs(step, from, to),
            Held::Of(nodes) => {
                let nodes = self.nodes(step, nodes)?;
                let count = self.sim.count();
                let pairs = nodes.iter().flat_map(|node| ProcessId::all(count).map(move |to| (*node, to)));
                Ok(both_ways(pairs.filter(|(from, to)| from != to).collect()))
            }
        }
    }

    fn over(&mut self, pairs: &Pairs, fault: impl Fn(ProcessId, ProcessId) -> Fault) -> Result<(), Halt> {
        pairs.iter().try_for_each(|(from, to)| self.inject(&fault(*from, *to)))
    }

    pub(super) fn partition(&mut self, step: &Step, partition: &Partition) -> Result<(), Halt> {
        let mut groups: Vec<Vec<ProcessId>> = Vec::new();
        for target in &partition.groups {
            let nodes = self.nodes(step, target)?;
            if let Some(node) = nodes.iter().find(|node| groups.iter().flatten().any(|other| other == *node))
            {
                return Err(self.impossible(format!("node {node} is in two groups of the partition")));
            }
            groups.push(nodes);
        }
        let named: Vec<String> = groups.iter().map(|group| listed(group)).collect();
        let in_flight = partition.in_flight;
        self.annotate(format_args!("partition {}{}", named.join(" | "), in_flight_note(in_flight)));
        self.inject(&Fault::Partition { groups, in_flight })
    }

    pub(super) fn set_link(&mut self, step: &Step, rule: &LinkRule) -> Result<(), Halt> {
        let pairs = self.pairs(step, &rule.from, &rule.to)?;
        self.annotate(format_args!("set link {}", Arrows(&pairs)));
        for (from, to) in pairs {
            let quality = rule.over(self.sim.quality(from, to));
            self.inject(&Fault::SetQuality { from, to, quality })?;
        }
        Ok(())
    }
}

fn both_ways(mut pairs: Pairs) -> Pairs {
    pairs.extend(pairs.clone().into_iter().map(|(from, to)| (to, from)));
    pairs.sort_unstable();
    pairs.dedup();
    pairs
}

fn in_flight_note(in_flight: InFlight) -> &'static str {
    match in_flight {
        InFlight::Drop => "",
        InFlight::Keep => ", keeping messages in flight",
    }
}

/// A list of links, to be formatted.
struct Arrows<'a>(&'a Pairs);

impl fmt::Display for Arrows<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(((from, to), rest)) = self.0.split_first() else { return f.write_str("no link") };
        let (shown, more) = rest.split_at(rest.len().min(5));
        write!(f, "{from}→{to}")?;
        shown.iter().try_for_each(|(from, to)| write!(f, " {from}→{to}"))?;
        if more.is_empty() { Ok(()) } else { write!(f, " and {} more", more.len()) }
    }
}
