//! Waits until reads that may lag show the latest writes.
//!
//! A write that never shows may have been lost in a failover. The checker reports that as a loss only if the
//! last reads take place. So these waits write further probes until one of them shows. In a log, they then
//! wait for the newest probe too, because the last read must find every acknowledged entry.

use super::dispatch::{misses_write, without_lag};
use super::{ATTEMPTS_PER_PROBE, BEHIND, Probe, needs_new_probe};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::Job;
use core::ops::ControlFlow::{Break, Continue};
use seaworthy_node::ServerOffer;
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
            if may_write && needs_new_probe(attempts) {
                probes.push(admin.write_elsewhere(node)?);
            }

            for Probe { read, .. } in with_own_reads(probes, &admin.server.offer) {
                match admin.read(read, node)?.map(|served| served.value()) {
                    Attempt::Served(Some(value)) if probes.iter().any(|probe| probe.value == value) => {
                        return Ok(Break(Attempt::Served(())));
                    }
                    Attempt::Served(_) => {}
                    Attempt::Failed(refusal) => return Ok(Break(Attempt::Failed(refusal))),
                }
            }

            let waits = keeps_waiting(admin.nodes.contains(&node), attempts);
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
                    // After a whole round without an error, an error is no refusal to serve reads.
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

/// Returns the probes whose reads together can find any of them. Those of a store of keys share their key.
fn with_own_reads<'a>(probes: &'a [Probe], offer: &ServerOffer) -> &'a [Probe] {
    if offer.is_log() { probes } else { &probes[..1] }
}

/// Returns whether a node that is behind is asked again. One that need not serve may stay behind forever.
const fn keeps_waiting(must_serve: bool, attempts: u32) -> bool {
    must_serve || attempts < ATTEMPTS_PER_PROBE
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::offer;
    use seaworthy_node::ClientOperation::{Append, Put};

    #[test]
    fn every_eighth_attempt_gets_a_new_probe_and_only_a_node_that_must_serve_gets_more_attempts() {
        for (attempts, has_new_probe, waits_for_any_node) in
            [(1, false, true), (7, false, true), (8, true, false), (9, false, false), (16, true, false)]
        {
            assert_eq!(needs_new_probe(attempts), has_new_probe);
            assert_eq!(keeps_waiting(false, attempts), waits_for_any_node);
            assert!(keeps_waiting(true, attempts));
        }
    }

    #[test]
    fn each_probe_of_a_log_needs_its_own_read() {
        let probes = [(); 3].map(|()| Probe { value: Default::default(), read: Job::Ping });
        assert_eq!([Append, Put].map(|it| with_own_reads(&probes, &offer(&[it])).len()), [3, 1]);
    }
}
