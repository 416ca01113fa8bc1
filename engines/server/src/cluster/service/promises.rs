//! Waits for what a healed cluster must do after a while: its watches report, and its leases expire.

use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Outage, PAUSE_MAX, PAUSE_MIN, longer};
use crate::client_state::Watcher;
use crate::task::Job;
use seaworthy_checker::record::{Bytes, LeaseAction};
use seaworthy_checker::violation::{Facts, Property};
use sim_core::ProcessId;
use sim_core::small_map::SmallSet;

/// The maximum number of leases that the admin client reads back and waits to see expire. It takes the newest
/// ones.
const LEASES_MAX: usize = 64;

/// What a cluster has not done in time.
pub(in crate::cluster) struct BrokenPromise {
    pub(in crate::cluster) node: Option<ProcessId>,
    pub(in crate::cluster) facts: Facts,
    /// The last error of the client.
    pub(in crate::cluster) error: String,
}

impl AdminClient<'_, '_> {
    /// Waits for the operations, the watches and the leases. Returns the first that has not come in time.
    pub(super) fn find_breach(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        if let Some(broken) = self.await_operations()? {
            return Ok(Some(broken));
        }

        // The watches come last, so that they must pass the expiry of each lease.
        match self.await_expiry()? {
            None => self.await_watches(),
            broken => Ok(broken),
        }
    }

    /// Writes until the watch of each client has reported one of these writes, and all before it. A watch
    /// whose node need not serve is exempt.
    fn await_watches(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        let mut waiting = Vec::from_iter(clients(self.driver).watchers.keys().copied());
        let mut probes = SmallSet::new();
        let mut pause = PAUSE_MIN;
        // The time of the writes does not count, and a client may have to end its back-off first.
        let mut left = self.wait_limit.plus(PAUSE_MAX).nanos();

        // A watch may begin after any of the writes. Only the entries before them must all have come.
        let due = self.knowledge().log.positions.clone();
        let redelivers = self.server.redelivers;
        let missing = |watcher: &Watcher| if redelivers { watcher.first_missing(&due) } else { None };
        while !waiting.is_empty() && left > 0 {
            probes.insert(self.write()?.value);
            self.driver.advance(pause)?;
            left = left.saturating_sub(pause.nanos());
            pause = longer(pause);

            // No server can reach a client that waits on a dead connection. With gRPC, that lasts two hours.
            waiting.retain(|client| !self.driver.sim.has_half_open_connection(*client));
            let watchers = &clients(self.driver).watchers;
            waiting.retain(|client| {
                let watcher = &watchers[client];
                let is_behind = !watcher.has_seen_any(&probes) || missing(watcher).is_some();
                is_behind && self.nodes.contains(&watcher.node)
            });
        }

        let Some(client) = waiting.first() else { return Ok(None) };
        let within = self.wait_limit;
        let watcher = &clients(self.driver).watchers[client];
        let facts = match missing(watcher) {
            Some(position) if watcher.has_seen_any(&probes) => Facts::NeverDelivered { position, within },
            _ => Facts::WatchSilent { within, error: watcher.error.clone() },
        };
        Ok(Some(BrokenPromise { node: Some(watcher.node), facts, error: watcher.error.clone() }))
    }

    /// Reads the keys with leases until they are gone. A new leader may renew each lease.
    fn await_expiry(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        let within = self.wait_limit.plus(self.server.lease_lifetime());
        let deadline = self.driver.sim.now().after(within);
        for key in self.checked_leases() {
            let mut pause = PAUSE_MIN;
            loop {
                let is_last = self.driver.sim.now() >= deadline;
                if self.read_lease(&key)?.is_none() {
                    break;
                }
                if is_last {
                    let facts = Facts::LeaseNeverEnds { key: key.quoted(), within };
                    return Ok(Some(BrokenPromise { node: None, facts, error: String::new() }));
                }

                self.driver.advance(pause)?;
                pause = longer(pause);
            }
        }
        Ok(None)
    }

    /// Returns the keys of the leases to check, the newest first.
    pub(super) fn checked_leases(&mut self) -> Vec<Bytes> {
        if self.driver.is_waived(Property::LeaseConsistency) {
            return Vec::new();
        }
        clients(self.driver).leases.iter().rev().take(LEASES_MAX).cloned().collect()
    }

    /// Reads the key of a lease from any node, and returns its value.
    pub(super) fn read_lease(&mut self, key: &Bytes) -> Result<Option<Bytes>, Outage> {
        let read = Job::Lease { key: key.clone(), action: LeaseAction::Read, lease: Bytes::default() };
        Ok(self.retry_on_any(|admin, node| admin.attempt(read.clone(), node))?.value())
    }
}
