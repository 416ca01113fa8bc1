//! Which links are open: cuts, isolation and partitions.

use super::{ALL_GROUPS, Link, Network, all_ends, are_separated};
use crate::{ProcessId, VirtualTime};

impl Network {
    pub(crate) fn is_cut(&self, from: ProcessId, to: ProcessId) -> bool {
        self.link(from, to).cut
    }

    /// Returns whether [`Self::reconnect`] has something to undo.
    pub(crate) fn is_disconnected(&self, process: ProcessId) -> bool {
        let is_cut = |other| self.is_cut(process, other) || self.is_cut(other, process);
        self.is_isolated(process)
            || self.send_limit(process).is_some()
            || ProcessId::all(self.count).any(is_cut)
    }

    /// Returns whether these groups separate other processes than the current partition does.
    pub(crate) fn differs_from_partition(&self, groups: &[Vec<ProcessId>]) -> bool {
        let new = self.group_numbers(groups);
        all_ends(self.count).any(|(from, to)| {
            let separates = |numbers: &[u16]| are_separated(numbers[from.index()], numbers[to.index()]);
            separates(&self.group) != separates(&new)
        })
    }

    /// Returns the group of each process. Those that are not named form one more group, except bystanders.
    pub(super) fn group_numbers(&self, groups: &[Vec<ProcessId>]) -> Vec<u16> {
        let mut numbers = vec![0; usize::from(self.count - self.bystanders)];
        numbers.resize(usize::from(self.count), ALL_GROUPS);

        for (number, group) in (1..).zip(groups) {
            for process in group {
                numbers[process.index()] = number;
            }
        }
        numbers
    }

    /// Returns whether any link is closed, held, clogged, redirected or limited, or makes new messages wait
    /// for bandwidth.
    pub(crate) fn is_impaired(&self, now: VirtualTime) -> bool {
        let is_impaired = |link: &Link| {
            !link.open || link.holds_messages() || link.clogged_until > now || link.busy_until > now
        };
        !self.send_limits.is_empty() || !self.redirects.is_empty() || self.links.iter().any(is_impaired)
    }

    /// Returns whether a link is open, and neither held nor clogged, and its sender has no limit.
    pub(crate) fn is_clear(&self, from: ProcessId, to: ProcessId, now: VirtualTime) -> bool {
        let link = self.link(from, to);
        link.open && !link.held && link.clogged_until <= now && self.send_limit(from).is_none()
    }

    pub(crate) fn is_isolated(&self, process: ProcessId) -> bool {
        self.isolated[process.index()]
    }

    /// Returns which links are open, in the order of the links.
    pub(crate) fn open_links(&self) -> Vec<bool> {
        self.links.iter().map(|link| link.open).collect()
    }

    pub(crate) fn set_cut(&mut self, from: ProcessId, to: ProcessId, cut: bool) {
        self.link_mut(from, to).cut = cut;
        self.refresh_link(from, to);
    }

    pub(crate) fn set_isolated(&mut self, process: ProcessId, isolated: bool) {
        self.isolated[process.index()] = isolated;
        for other in ProcessId::all(self.count) {
            self.refresh_link(process, other);
            self.refresh_link(other, process);
        }
    }

    /// Ends the isolation of a process, the cuts of its links, and the limit on its messages.
    pub(crate) fn reconnect(&mut self, process: ProcessId) {
        self.limit_sends(process, None);
        for other in ProcessId::all(self.count) {
            self.link_mut(process, other).cut = false;
            self.link_mut(other, process).cut = false;
        }
        self.set_isolated(process, false);
    }

    /// Replaces the current partition.
    pub(crate) fn partition(&mut self, groups: &[Vec<ProcessId>]) {
        self.group = self.group_numbers(groups);
        self.refresh();
    }

    /// Undoes all cuts, clogs, redirects and limits, given the current number of records. Held messages stay
    /// held.
    pub(crate) fn heal(&mut self, records: u64) {
        self.send_limits.clear();
        self.redirects.clear();
        self.isolated.fill(false);
        self.group = self.group_numbers(&[]);
        for link in &mut self.links {
            link.cut = false;
            link.clogged_until = VirtualTime::ZERO;
            link.begin_stream(records);
        }
        self.refresh();
    }

    /// Returns the links that are held or have held messages, ordered by sender and receiver.
    pub(crate) fn held(&self) -> Vec<(ProcessId, ProcessId)> {
        all_ends(self.count)
            .zip(&self.links)
            .filter(|(_, link)| link.holds_messages())
            .map(|(ends, _)| ends)
            .collect()
    }

    fn refresh(&mut self) {
        for (from, to) in all_ends(self.count) {
            self.refresh_link(from, to);
        }
    }

    /// Updates whether a link is open.
    fn refresh_link(&mut self, from: ProcessId, to: ProcessId) {
        let apart = self.isolated[from.index()]
            || self.isolated[to.index()]
            || are_separated(self.group[from.index()], self.group[to.index()]);
        let link = self.link_mut(from, to);
        link.open = !link.cut && !apart;
    }
}
