//! Waits for what a healed cluster must do after a while: its watches report, and its leases expire.

use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Outage, PAUSE_MAX, PAUSE_MIN, longer};
use crate::client_state::Watcher;
use crate::workload::{BrokenPromise, leases};
use seaworthy_checker::violation::Facts;
use sim_core::small_map::SmallSet;

impl AdminClient<'_, '_> {
    /// Waits for the operations, the watches and the leases. Returns the first that has not come in time.
    pub(super) fn find_breach(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        if let Some(broken) = self.await_operations()? {
            return Ok(Some(broken));
        }

        // The watches come last, so that they must pass the expiry of each lease.
        match leases::await_expiry(self)? {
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
}
