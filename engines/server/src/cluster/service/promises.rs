//! Waits for what a healed cluster must do after a while: its watches report, and its leases expire.

use crate::admin_client::{AdminClient, Outage};
use crate::workload::{BrokenPromise, leases, watches};

impl AdminClient<'_, '_> {
    /// Waits for the operations, the watches and the leases. Returns the first that has not come in time.
    pub(super) fn find_breach(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        if let Some(broken) = self.await_operations()? {
            return Ok(Some(broken));
        }

        // The watches come last, so that they must pass the expiry of each lease.
        match leases::await_expiry(self)? {
            None => watches::await_reports(self),
            broken => Ok(broken),
        }
    }
}
