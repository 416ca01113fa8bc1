//! The liveness check for opaque servers: after healing, the cluster must take a write and every member must
//! serve. Then everything is read back, the replicas are compared, and each watch must report a new write.

use super::{Core, Liveness, not_only_a_quorum};
use crate::Halt;
use crate::adapter::program::Standing;
use crate::adapter::{AnyProcess, ClientStatus};
use crate::servers::{Outage, Service};
use seaworthy_checker::violation::{Facts, Property};
use seaworthy_scenario::Core as Asked;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

impl Liveness<'_, '_> {
    pub(super) fn check_servers(&mut self) -> Result<(), Halt> {
        if let Asked::Quorum(_) = self.live.core {
            self.deviations.healed_instead = Some(not_only_a_quorum("no client sees which servers form one"));
        }
        self.driver.annotate(MarkKind::Liveness, "end: heal everything, then check liveness");

        let members = self.driver.knowledge().nodes(Standing::may_be_member);
        // A server may find damage at any time, and then stop. Its restart waives what rests on its disk.
        for process in members.iter().copied() {
            if self.driver.sim.is_up(process) && !self.driver.damages.of(process).is_empty() {
                self.driver.inject(&Fault::Kill { process })?;
            }
        }

        let down: Vec<ProcessId> =
            members.iter().copied().filter(|node| !self.driver.sim.is_up(*node)).collect();
        let stragglers = self.longest_delay();
        self.heal(&Core::full(members.clone()))?;
        let stragglers = stragglers.plus(self.driver.sim.socket_recovery());
        self.await_clients()?;

        // If convergence is waived, the run goes on only for the remaining properties.
        let divisor = if self.driver.is_waived(Property::Convergence) { 8 } else { 1 };
        let usual = Span::from_nanos(self.driver.patience().nanos() / divisor).plus(stragglers);
        let within = self.live.within.unwrap_or(usual);

        let serving = self.driver.knowledge().serving();
        let has_quorum = serving.len() * 2 > members.len();
        let mut service = Service::new(self.driver, serving, within);
        let written = service.await_write();
        let has_quorum = has_quorum || written.is_ok();
        let read = written.and_then(|probe| service.read_back(&probe));
        match read.and_then(|()| service.find_silent_watch()) {
            Ok(None) => Ok(()),
            Ok(Some(client)) => {
                let watcher = self.driver.knowledge().watchers[&client].clone();
                Err(self
                    .driver
                    .failed(Some(watcher.node), Facts::WatchSilent { within, error: watcher.error }))
            }
            Err(Outage::Halted(halt)) => Err(halt),
            Err(Outage::Unserved { .. }) if !has_quorum => {
                let why = "a quorum may need a node whose `join` or `remove` has an unknown outcome";
                self.driver.annotate(MarkKind::Liveness, format_args!("end: liveness is not checked: {why}"));
                self.deviations.excused = Some(why.into());
                Ok(())
            }
            Err(Outage::Unserved { node: Some(node), error }) if down.contains(&node) => {
                Err(self.driver.failed(Some(node), Facts::NotRestarted { within, error }))
            }
            Err(Outage::Unserved { node, error }) => {
                Err(self.driver.failed(node, Facts::NoService { within, error }))
            }
        }
    }

    /// Waits for the calls that are open or requested. Each ends at its time limit.
    fn await_clients(&mut self) -> Result<(), Halt> {
        let of_workload =
            self.driver.scenario.workload.as_ref().map_or(Span::ZERO, |workload| workload.give_up);
        for client in self.driver.memory.clients.all() {
            let within = of_workload.plus(self.driver.open_calls.longest(client));
            self.driver.await_state(within, |sim| {
                !sim.process(client).and_then(AnyProcess::client_status).is_some_and(ClientStatus::is_busy)
            })?;
        }
        Ok(())
    }
}
