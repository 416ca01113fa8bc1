//! Steps that cut, hold and change links.

use super::marks::mark_kind;
use crate::driver::Halt;
use crate::executor::Executor;
use crate::executor::steps::{Lazy, ProcessNames};
use core::fmt;
use seaworthy_scenario::{
    Clog, Cut, Ends, Held, HeldLinks, Hold, LinkRule, Links, Partition, Step, Target, link_in_words,
};
use sim_core::order::{set_of, sort};
use sim_core::{Fault, InFlight, ProcessId};

/// The links that a step names, in a run with `count` nodes.
pub(super) struct LinkSet {
    from: Vec<ProcessId>,
    to: Vec<ProcessId>,
    shape: Shape,
    count: u16,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    OneWay,
    Between,
    /// Both ways, between some processes and all.
    Of,
}

impl Executor<'_> {
    pub(super) fn cut_links(&mut self, step: &Step, cut: &Cut) -> Result<(), Halt> {
        let links = self.ends(step, &cut.ends)?;
        let in_flight = cut.in_flight;
        self.driver.annotate(mark_kind(step), format_args!("cut {links}{}", in_flight_note(in_flight)));
        self.over(&links, |from, to| Fault::Cut { from, to, in_flight })
    }

    pub(super) fn join(&mut self, step: &Step, links: &Links) -> Result<(), Halt> {
        let links = self.ends(step, &links.ends)?;
        self.driver.annotate(mark_kind(step), format_args!("join {links}"));
        self.over(&links, |from, to| Fault::Restore { from, to })
    }

    pub(super) fn hold(&mut self, step: &Step, hold: &Hold) -> Result<(), Halt> {
        let links = self.held(step, &hold.links)?;
        let capture = hold.capture;
        self.driver.annotate(mark_kind(step), format_args!("hold {links}"));
        self.over(&links, |from, to| Fault::Hold { from, to, capture })
    }

    pub(super) fn release(&mut self, step: &Step, held: &HeldLinks) -> Result<(), Halt> {
        let links = self.held(step, &held.links)?;
        self.driver.annotate(mark_kind(step), format_args!("release {links}"));
        self.over(&links, |from, to| Fault::Release { from, to })
    }

    pub(super) fn clog(&mut self, step: &Step, clog: &Clog) -> Result<(), Halt> {
        let links = self.links(step, &clog.from, &clog.to)?;
        self.driver.annotate(mark_kind(step), format_args!("clog {links} for {}", clog.span));
        self.over(&links, |from, to| Fault::Clog { from, to, span: clog.span })
    }

    pub(super) fn reset_connections(&mut self, step: &Step, links: &Links) -> Result<(), Halt> {
        let links = self.ends(step, &links.ends)?;
        self.driver.annotate(mark_kind(step), format_args!("reset the connections on {links}"));
        self.over(&links, |from, to| Fault::ResetConnections { from, to })?;
        self.catch_up()
    }

    /// Returns the links from some processes to others.
    pub(super) fn links(&mut self, step: &Step, from: &Target, to: &Target) -> Result<LinkSet, Halt> {
        let from = self.nodes(step, from)?;
        let to = self.nodes(step, to)?;
        if from.len() == 1 && from == to {
            self.driver.result.add_effect(false);
        }
        Ok(LinkSet { from, to, shape: Shape::OneWay, count: self.driver.scenario.nodes })
    }

    fn ends(&mut self, step: &Step, ends: &Ends) -> Result<LinkSet, Halt> {
        match ends {
            Ends::OneWay { from, to } => self.links(step, from, to),
            Ends::Between(one, other) => {
                Ok(LinkSet { shape: Shape::Between, ..self.links(step, one, other)? })
            }
        }
    }

    fn held(&mut self, step: &Step, held: &Held) -> Result<LinkSet, Halt> {
        match held {
            Held::OneWay { from, to } => self.links(step, from, to),
            Held::Of(nodes) => {
                let from = self.nodes(step, nodes)?;
                let to = ProcessId::all(self.driver.sim.count()).collect();
                Ok(LinkSet { from, to, shape: Shape::Of, count: self.driver.scenario.nodes })
            }
        }
    }

    fn over(&mut self, links: &LinkSet, fault: impl Fn(ProcessId, ProcessId) -> Fault) -> Result<(), Halt> {
        links.pairs().into_iter().try_for_each(|(from, to)| self.driver.inject(&fault(from, to)))
    }

    pub(super) fn partition(&mut self, step: &Step, partition: &Partition) -> Result<(), Halt> {
        let mut groups: Vec<Vec<ProcessId>> = Vec::new();
        for target in &partition.groups {
            let nodes = self.nodes(step, target)?;
            if let Some(node) = nodes.iter().find(|node| groups.iter().flatten().any(|other| other == *node))
            {
                return Err(self.driver.impossible(format!("node {node} is in two groups of the partition")));
            }
            groups.push(nodes);
        }
        let in_flight = partition.in_flight;
        let count = self.driver.scenario.nodes;
        let side = |group: &Vec<ProcessId>| ProcessNames { processes: group, count }.to_string();
        let is_whole =
            matches!(&groups[..], [all] if all.len() == usize::from(count) && self.is_server(all[0]));
        let sides = Lazy(|| groups.iter().map(side).collect::<Vec<_>>().join(" | "));
        if is_whole {
            self.driver.annotate(mark_kind(step), "partition ends: all nodes are on one side");
        } else {
            let note = in_flight_note(in_flight);
            self.driver.annotate(mark_kind(step), format_args!("partition {sides}{note}"));
        }
        self.driver.inject(&Fault::Partition { groups, in_flight })
    }

    pub(super) fn set_link(&mut self, step: &Step, rule: &LinkRule) -> Result<(), Halt> {
        let links = self.links(step, &rule.from, &rule.to)?;
        let pairs = links.pairs();
        let qualities =
            Vec::from_iter(pairs.iter().map(|(from, to)| rule.over(self.driver.sim.quality(*from, *to))));
        let values = Lazy(|| Vec::from_iter(set_of(qualities.iter().map(link_in_words))).join("; or "));
        let colon = if pairs.is_empty() { "" } else { ": " };
        self.driver.annotate(mark_kind(step), format_args!("set the quality of {links}{colon}{values}"));

        for ((from, to), quality) in pairs.into_iter().zip(qualities.iter().copied()) {
            self.driver.inject(&Fault::SetQuality { from, to, quality })?;
        }
        Ok(())
    }
}

impl LinkSet {
    /// Returns sender and receiver of each link. No process has a link to itself.
    pub(super) fn pairs(&self) -> Vec<(ProcessId, ProcessId)> {
        let pairs = self.from.iter().flat_map(|from| self.to.iter().map(move |to| (*from, *to)));
        let mut pairs: Vec<_> = pairs.filter(|(from, to)| from != to).collect();
        if self.shape != Shape::OneWay {
            pairs.extend(pairs.clone().into_iter().map(|(from, to)| (to, from)));
            sort(&mut pairs);
            pairs.dedup();
        }
        pairs
    }
}

fn in_flight_note(in_flight: InFlight) -> &'static str {
    match in_flight {
        InFlight::Drop => "",
        InFlight::Keep => ", keeping messages in flight",
    }
}

impl fmt::Display for LinkSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [from, to] =
            [&self.from, &self.to].map(|processes| ProcessNames { processes, count: self.count });
        match self.shape {
            Shape::OneWay if self.from.len() == 1 && self.to.len() == 1 => {
                write!(f, "the link from {from} to {to}")
            }
            Shape::OneWay => write!(f, "the links from {from} to {to}"),
            Shape::Between => write!(f, "the links between {from} and {to}"),
            Shape::Of => write!(f, "the links of {from}"),
        }
    }
}
