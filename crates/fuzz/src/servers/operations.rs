//! What an operator does to a server during the faults.

use super::steps::{administer, plain_operations};
use super::victims::one_of;
use super::{Drawing, EXCLUSIVE};
use crate::shares::Percent;
use crate::stream_for;
use seaworthy_node::{Declaration, ServerOffer};
use seaworthy_scenario::{RestartWith, Step, Target, Version};
use sim_core::Span;

/// Which administrative operations a run repeats.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Administration {
    None,
    One,
    All,
}

impl Administration {
    const CARDS: [Self; 4] = [Self::None, Self::None, Self::One, Self::All];
}

impl Drawing<'_> {
    /// Begins with the previous version, and upgrades all nodes or some, one after the other. No node goes
    /// back, because few servers promise to read the files of a later version.
    pub(super) fn upgrade(&mut self, previous: &Declaration, voters: u16) {
        if previous.server().is_none_or(|server| !server.sizes.contains(&voters)) {
            return;
        }
        // If the previous version lacks a value, each version has its own default.
        self.scenario.program.settings.retain(|name, value| {
            previous.settings().iter().any(|setting| setting.name == *name && setting.values.contains(value))
        });

        let restart = |nodes, version| {
            Step::RestartWith(RestartWith { nodes, raft: None, settings: None, version: Some(version) })
        };
        self.timeline.at(Span::ZERO, restart(Target::All, Version::Previous));

        let mut order = self.victims.all.clone();
        self.stream.shuffle(&mut order);
        if self.stream.one_in(3) {
            order.truncate(1 + self.stream.index(order.len()));
        }

        let mut at = Span::ZERO;
        for node in order {
            at = at.plus(self.share_of_timeout(Percent(50)..=Percent(250)));
            self.timeline.at(at, restart(Target::node(node), Version::Current));
        }
    }

    /// Returns whether the run was dealt administrative operations or a replacement.
    pub(super) fn has_operations(&self) -> bool {
        let is_offered = !plain_operations(self.server).is_empty();
        (is_offered && self.dealt_administration() != Administration::None) || self.has_replacement()
    }

    fn dealt_administration(&self) -> Administration {
        self.dealer.deal_to_run("administration", Administration::CARDS)
    }

    /// Repeats one administrative operation or all, in half of the runs. Crashes interrupt some of them.
    pub(super) fn administration(&mut self, first: Span) {
        let mut names = plain_operations(self.server);
        if names.is_empty() {
            return;
        }
        self.stream.shuffle(&mut names);
        match self.dealt_administration() {
            Administration::None => return,
            Administration::One => names.truncate(1),
            Administration::All => {}
        }

        let mut times = self.times(first, Percent(150));
        while times.len() < names.len() {
            times.push(self.stream.span(first, self.horizon.max(first)));
        }

        let crash = self.faults.iter().copied().find(|kind| kind.is_crash());
        for (round, at) in times.into_iter().enumerate() {
            let mut node = one_of(&self.victims.all, &mut self.stream);
            // Each operation comes once, and then they come in any order.
            let name = names.get(round).copied().unwrap_or_else(|| *self.stream.pick(&names));
            let able = self.victims.of_operation(name);
            if !able.contains(&node) {
                node = one_of(&able, &mut self.stream);
            }

            self.administer(at, name, Target::node(node));
            if let Some(kind) = crash
                && self.victims.all.contains(&node)
                && self.stream.one_in(3)
            {
                self.crash_in_write(at, kind, Target::node(node));
            }
        }
    }

    /// Returns whether the run replaces a voter. One of the first four runs from a start does, and one in
    /// eight of the later ones.
    pub(super) fn has_replacement(&self) -> bool {
        let can_remove = self.victims.has_minority() && self.server.administers(ServerOffer::REMOVE);
        can_remove
            && self.dealer.deal_to_run(EXCLUSIVE, [true, false, false, false])
            && (self.dealer.is_early() || stream_for(self.dealer.seed, "late replacement").coin())
    }

    /// Removes a voter and lets it join again, in some runs. In half of those, one fault begins just before
    /// each change, and one hits that node just after it.
    pub(super) fn replacement(&mut self, first: Span) {
        if !self.has_replacement() {
            return;
        }

        let node = self.any_voter();
        let has_faults = self.stream.coin();
        let mut at = first;
        for name in ServerOffer::MEMBERSHIP.into_iter().filter(|name| self.server.administers(name)) {
            at = at.plus(self.share_of_timeout(Percent(10)..=Percent(550)));
            if has_faults {
                self.add_any_fault(at);
            }
            self.administer(at, name, node.clone());

            if has_faults {
                let after = at.plus(self.share_of_timeout(Percent(0)..=Percent(30)));
                self.only = Some(node.clone());
                self.add_any_fault(after);
                self.only = None;
            }
        }
    }

    fn administer(&mut self, at: Span, name: &str, node: Target) {
        self.timeline.at(at, administer(name, node, &self.scenario));
    }
}
