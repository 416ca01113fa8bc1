//! Waits until reads that may lag show the latest writes.
//!
//! A write that never shows may have been lost in a failover. The checker reports that as a loss only if the
//! last reads take place. So these waits write further probes until one of them shows. In a log, they then
//! wait for the newest probe too, because the last read must find every acknowledged entry.

use super::dispatch::{misses_write, without_lag};
use super::{ATTEMPTS_PER_PROBE, BEHIND, Probe};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::Job;
use core::ops::ControlFlow::{Break, Continue};
use sim_core::ProcessId;

impl AdminClient<'_, '_> {
    /// Waits until a node shows a new write, and so all earlier ones.
    pub(crate) fn await_caught_up(&mut self, node: ProcessId) -> Result<Attempt<()>, Outage> {
        let mut probes = vec![self.write_elsewhere(node)?];
        match self.await_any_probe(&mut probes, node, true)? {
            Attempt::Served(()) if self.server.offer.is_log() && probes.len() > 1 => {
                let mut newest = Vec::from_iter(probes.pop());
                self.await_any_probe(&mut newest, node, false)
            }
            attempt => Ok(attempt),
        }
    }

    fn await_any_probe(
        &mut self,
        probes: &mut Vec<Probe>,
        node: ProcessId,
        may_write: bool,
    ) -> Result<Attempt<()>, Outage> {
        let mut attempts = 0;
        self.repeat(Some(node), &mut |admin| {
            // A late write of an earlier probe may also have replaced the value of a key.
            attempts += 1;
            if may_write && attempts % ATTEMPTS_PER_PROBE == 0 {
                probes.push(admin.write_elsewhere(node)?);
            }

            // The probes of a store share their key.
            let reads = if admin.server.offer.is_log() { probes.len() } else { 1 };
            for Probe { read, .. } in &probes[..reads] {
                match admin.read(read, node)?.map(|served| served.value()) {
                    Attempt::Served(Some(value)) if probes.iter().any(|probe| probe.value == value) => {
                        return Ok(Break(Attempt::Served(())));
                    }
                    Attempt::Served(_) => {}
                    Attempt::Failed(refusal) => return Ok(Break(Attempt::Failed(refusal))),
                }
            }

            // A node that need not serve may stay behind forever.
            let waits = admin.nodes.contains(&node) || attempts < ATTEMPTS_PER_PROBE;
            Ok(if waits { Continue(BEHIND.into()) } else { Break(Attempt::Failed(BEHIND.into())) })
        })
    }

    /// Repeats each of these stale reads until it shows the latest write. A probe is not enough for a proxy,
    /// which may pass each read to another replica.
    ///
    /// Returns the reads that are still stale at the time limit, converted to strict reads.
    pub(super) fn await_latest_writes(
        &mut self,
        mut reads: Vec<Job>,
        node: ProcessId,
    ) -> Result<Attempt<Vec<Job>>, Outage> {
        let mut has_served = false;
        let waited = self.repeat(None, &mut |admin| {
            for read in core::mem::take(&mut reads) {
                match admin.read(&read, node)? {
                    Attempt::Served(served) if misses_write(&admin.driver.sim, &read, &served) => {
                        reads.push(read)
                    }
                    Attempt::Served(_) => {}
                    Attempt::Failed(_) if has_served => reads.push(read),
                    Attempt::Failed(refusal) => return Ok(Break(Attempt::Failed(refusal))),
                }
            }
            has_served = true;
            Ok(if reads.is_empty() { Break(Attempt::Served(Vec::new())) } else { Continue(BEHIND.into()) })
        });

        let Err(Outage::Unserved { node: None, .. }) = waited else { return waited };
        Ok(Attempt::Served(reads.into_iter().map(without_lag).collect()))
    }
}
