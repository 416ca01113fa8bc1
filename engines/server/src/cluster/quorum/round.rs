//! Keeps some voters down, and asks the other nodes for service.
//!
//! Many servers notice a missing voter only once it lags by some time or by some entries. A *sustained* round
//! therefore goes on under load, and asks for each kind of call before and after that load.
//!
//! Any node of the quorum may serve a call, and each call gets the whole time limit. The calls of the
//! workload need not succeed.

use super::Unserved;
use crate::admin_client::tasks::{await_clients, clients, layout, state};
use crate::admin_client::{AdminClient, Outage, wait_limit_without};
use crate::server::ConnectedServer;
use crate::state::Past;
use crate::task::CallKind;
use crate::workload::{Demand, Key, Probe};
use seaworthy_record::violation::node_list;
use seaworthy_runner::adapter::Request;
use seaworthy_runner::internals::{Driver, Halt, Liveness, all_nodes};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span, VirtualTime};

/// The load lasts this many of the shortest election timeouts, and at least `LOAD_MIN`.
const LOAD_TIMEOUTS: u64 = 20;
const LOAD_MIN: Span = Span::from_secs(15);

/// The load has this many periods. The workload runs in one of `PERIOD_PARTS` parts of each, which limits its
/// cost.
const PERIODS: u64 = 10;
const PERIOD_PARTS: u64 = 4;

/// The writes of the admin client in each period. They make the missing voters lag by more than 128 entries,
/// also in a run whose workload is slow, used up or absent.
const WRITES_PER_PERIOD: u64 = 13;

/// What a quorum must serve.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Service {
    /// One write and one read.
    Plain,
    /// Each kind of call that the cluster has served before.
    EachKind,
    /// The same, before and after a long series of writes by the admin client.
    UnderWrites,
    /// The same, and the workload runs between those writes.
    UnderWorkload,
}

/// A healed quorum, whose other voters are down.
pub(super) struct Round<'a> {
    server: &'a ConnectedServer,
    down: &'a [ProcessId],
    pub(super) quorum: Vec<ProcessId>,
    /// The time limit of each wait.
    pub(super) within: Span,
}

impl<'a> Round<'a> {
    /// Kills the voters in `down`, and heals the other `nodes`. Raises `stragglers` to the time for which
    /// messages and writes may still be slow.
    pub(super) fn begin(
        liveness: &mut Liveness<'_, '_>,
        server: &'a ConnectedServer,
        nodes: &[ProcessId],
        down: &'a [ProcessId],
        stragglers: &mut Span,
    ) -> Result<Self, Halt> {
        let (killed, quorum): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| down.contains(node));
        state(liveness.driver).past = Past::Faulty;
        for node in killed.iter().copied() {
            state(liveness.driver).node(node).supervised_exit = None;
        }
        *stragglers = liveness.heal_quorum(quorum.clone(), killed)?.max(*stragglers);

        await_clients(liveness.driver)?;
        let usual = wait_limit_without(liveness.driver, server, down).plus(*stragglers);
        let within = liveness.live.within.unwrap_or(usual);
        Ok(Self { server, down, quorum, within })
    }

    /// Returns an admin client that asks the nodes of the quorum.
    pub(super) fn admin_client<'r, 's>(&self, driver: &'r mut Driver<'s>) -> AdminClient<'r, 's>
    where
        'a: 'r,
    {
        AdminClient::new(driver, self.server, self.quorum.clone(), self.within)
    }

    /// Waits until the quorum has given a service. Returns its last write, or else the wait that has run out.
    pub(super) fn ask(
        &self,
        admin: &mut AdminClient<'_, '_>,
        service: Service,
    ) -> Result<Result<Probe, Unserved>, Halt> {
        let written = admin.hurry(AdminClient::await_write);
        let probe = match written.and_then(|probe| self.await_calls(admin, probe, service)) {
            Ok(probe) => probe,
            Err(outage) => return Unserved::of(admin, outage).map(Err),
        };
        admin.driver.note_recovery();
        if matches!(service, Service::Plain | Service::EachKind) {
            return Ok(Ok(probe));
        }

        let written = self.apply_load(admin, service).and_then(|()| admin.write());
        match written.and_then(|probe| self.await_calls(admin, probe, service)) {
            Ok(probe) => Ok(Ok(probe)),
            Err(outage) => Ok(Err(Unserved { has_served: true, ..Unserved::of(admin, outage)? })),
        }
    }

    /// Waits for the calls that follow the write of `probe`. Returns a write that none of them has replaced.
    fn await_calls(
        &self,
        admin: &mut AdminClient<'_, '_>,
        probe: Probe,
        service: Service,
    ) -> Result<Probe, Outage> {
        admin.await_read(&probe)?;
        if service == Service::Plain {
            return Ok(probe);
        }

        for kind in self.further_kinds(admin.driver) {
            let mut demand = Demand::new(kind, Key::probe());
            admin.retry_on_any(|admin, node| admin.try_demand(&mut demand, node))?;
        }
        admin.write()
    }

    /// Returns the kinds of call that the quorum must serve besides a write and a read. Another role or
    /// version may lack a kind, so it counts only if the quorum has a node like one that has served it.
    fn further_kinds(&self, driver: &mut Driver<'_>) -> Vec<CallKind> {
        let layout = layout(driver);
        let type_of = |node| (&layout[node].role.name, driver.current_kind(node).declaration().label());
        let present = Vec::from_iter(self.quorum.iter().copied().map(type_of));
        let alike = Vec::from_iter(all_nodes(&driver.sim).filter(|node| present.contains(&type_of(*node))));

        let served = &clients(driver).served;
        let mut kinds = served.kinds();
        kinds.retain(|kind| kind.is_further() && alike.iter().any(|it| served.has_served_kind(*it, *kind)));
        kinds
    }

    fn apply_load(&self, admin: &mut AdminClient<'_, '_>, service: Service) -> Result<(), Outage> {
        let caption = format!("end: keep the cluster under load without {}", node_list(self.down));
        admin.driver.annotate(MarkKind::Check, caption);
        let length = self.server.election_timeout_min().times(LOAD_TIMEOUTS).max(LOAD_MIN);
        let period = Span::from_nanos(length.nanos() / PERIODS);

        for _ in 0..PERIODS {
            let end = admin.driver.sim.now().after(period);
            if service == Service::UnderWorkload {
                self.run_workload(admin.driver, Span::from_nanos(period.nanos() / PERIOD_PARTS))?;
            }
            for _ in 0..WRITES_PER_PERIOD {
                admin.add_entry()?;
            }
            advance_to(admin.driver, end)?;
        }
        Ok(await_clients(admin.driver)?)
    }

    /// Lets the clients of the workload call the quorum for this long.
    fn run_workload(&self, driver: &mut Driver<'_>, span: Span) -> Result<(), Halt> {
        clients(driver).workload = driver.scenario.workload.clone();
        clients(driver).avoided = self.down.to_vec();
        for client in driver.memory.clients.workers() {
            driver.request(client, Request::Start);
        }

        driver.advance(span)?;

        for client in driver.memory.clients.workers() {
            driver.request(client, Request::Stop);
        }
        clients(driver).workload = None;
        clients(driver).avoided.clear();
        Ok(())
    }
}

fn advance_to(driver: &mut Driver<'_>, time: VirtualTime) -> Result<(), Halt> {
    let now = driver.sim.now();
    driver.advance(time.max(now).since(now))
}
