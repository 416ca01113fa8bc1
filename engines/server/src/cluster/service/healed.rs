//! Puts the checks of a healed cluster in order, and waits until it has settled.
//!
//! The first reads come at once and on the old connections, because those answers are the likeliest to be
//! stale. But they may reach a deposed leader, which has writes that the cluster has lost, and lacks others.
//! So only the reads of the settled cluster, on new connections, say which writes are lost.

use crate::admin_client::tasks::{
    clients, layout, poll, reconnect, state, state_in, supervise_with_new_members,
};
use crate::admin_client::{AdminClient, Outage, PAUSE_MIN, longer};
use crate::state::Past;
use crate::task::Reply;
use crate::workload::{BrokenPromise, Probe};
use seaworthy_node::ClientOperation;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::Directive;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Goal, node_list};
use seaworthy_runner::internals::Halt;
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Span};

/// If no answer shows that a cluster has settled, it gets this many of its longest election timeouts. A fixed
/// time would be dear for a server with short ones, whose idle nodes talk all the more.
const SETTLING_TIMEOUTS: u64 = 15;

impl AdminClient<'_, '_> {
    /// Checks the nodes of a healed cluster, which has taken the write of `probe`.
    pub(in crate::cluster) fn check_healed(
        &mut self,
        probe: &Probe,
    ) -> Result<Option<BrokenPromise>, Outage> {
        // A proxy or a worker must be ready before it is checked. A replica that serves is read before that.
        let nodes = self.required_nodes();
        let mut first = nodes.clone();
        first.retain(|node| self.inner_nodes.contains(node) || !self.replicas.contains(node));
        self.await_after_start(&first)?;
        self.read_back(probe, false)?;

        self.await_after_start(&nodes)?;
        let leaders = self.settle()?;
        let found = self.check_settled(&nodes);
        if leaders.len() < 2 {
            return found;
        }

        // What several leaders have done to the data says more than their claims. The voters of different
        // roles may also form different groups.
        let what = format!("{} still claim to lead", node_list(&leaders));
        let layout = layout(self.driver);
        let roles = SmallSet::from_iter(leaders.iter().map(|node| layout[*node].role_index));
        if matches!(found, Ok(None)) && roles.len() < leaders.len() {
            let facts = Facts::NoProgress { goal: Goal::Elect, within: self.wait_limit, obstacle: what };
            return Ok(Some(BrokenPromise { node: None, facts, error: String::new() }));
        }

        let warning = RunWarning::of_server(WarningKind::SeveralLeaders, leaders[0], what);
        self.driver.warn(warning.with_detail(" at the end of the run"));
        found
    }

    /// Checks the data and the service of the `nodes` of a cluster that has settled.
    fn check_settled(&mut self, nodes: &[ProcessId]) -> Result<Option<BrokenPromise>, Outage> {
        // A node with `may_exit` may have started again meanwhile.
        self.await_after_start(nodes)?;

        let probe = self.await_write()?;
        let reads_began = self.driver.sim.now();
        self.reads.clear();
        self.read_back(&probe, true)?;

        // A node may have exited meanwhile.
        if self.has_after_start_run_since(reads_began) {
            self.await_after_start(nodes)?;
            self.await_nodes(&probe)?;
        }

        // These checks come last, because their writes replace the values of the run.
        if let Some(broken) = self.await_operations()? {
            return Ok(Some(broken));
        }
        if let Some(broken) = self.await_promises()? {
            return Ok(Some(broken));
        }

        self.warn_of_refused_reads();
        self.warn_of_overdue(reads_began);
        Ok(self.await_invariants()?)
    }

    /// Waits for one more check of the invariants, and until each has had an answer in this run.
    fn await_invariants(&mut self) -> Result<Option<BrokenPromise>, Halt> {
        if self.server.invariants.is_empty() {
            return Ok(None);
        }

        self.driver.advance(self.server.election_timeout_min().times(2))?;
        let within = self.wait_limit;
        self.driver.await_state(within, &|sim| {
            state_in(sim).is_none_or(|cluster| cluster.clients.unchecked_invariants.is_empty())
        })?;

        let Some((name, error)) = clients(self.driver).unchecked_invariants.iter().next() else {
            return Ok(None);
        };
        let operation = format!("the invariant `{}`", escaped(name));
        let facts = Facts::OperationFails { operation, key: None, within, error: error.clone() };
        Ok(Some(BrokenPromise { node: None, facts, error: error.clone() }))
    }

    /// Waits until the cluster has one leader, and gives the admin client new connections. Returns the
    /// voters that claim to lead in the end.
    fn settle(&mut self) -> Result<Vec<ProcessId>, Halt> {
        let may_fail_over = state(self.driver).past == Past::Faulty && self.driver.scenario.nodes > 1;
        let usual = self.server.election_timeout_max().times(SETTLING_TIMEOUTS);
        let wait = if may_fail_over { usual } else { Span::ZERO };

        let claimants = self.await_one_leader(wait)?;
        if may_fail_over {
            self.driver.annotate(MarkKind::Check, "end: read the settled cluster on new connections");
            reconnect(self.driver);
        }
        self.driver.direct(Directive::Settled(true));
        Ok(claimants)
    }

    /// Returns the voters that claim to lead, if the client can ask them.
    pub(crate) fn claimants(&mut self) -> Result<Vec<ProcessId>, Halt> {
        let voters = self.voters_to_poll();
        Ok(claimants(&voters, &poll(self.driver, &voters, self.limit)?))
    }

    fn voters_to_poll(&mut self) -> Vec<ProcessId> {
        let can_poll = self.server.offer.offers(ClientOperation::Leader);
        if can_poll { layout(self.driver).voters(&self.required_nodes()) } else { Vec::new() }
    }

    /// Waits until all voters answer and one of them leads, for at most `wait`. While several claim to lead,
    /// it waits for the full time limit. Returns those that claim to lead in the end.
    fn await_one_leader(&mut self, wait: Span) -> Result<Vec<ProcessId>, Halt> {
        let voters = self.voters_to_poll();
        let began = self.driver.sim.now();
        let mut pause = PAUSE_MIN;

        loop {
            let replies = poll(self.driver, &voters, self.limit)?;
            let claimants = claimants(&voters, &replies);
            let limit = match settling(&voters, &replies) {
                Settling::Done => Span::ZERO,
                Settling::Unknown => wait,
                Settling::SeveralLeaders => self.wait_limit,
            };

            let waited = self.driver.sim.now().since(began);
            if waited >= limit {
                return Ok(claimants);
            }

            self.driver.advance(pause.min(Span::from_nanos(limit.nanos() - waited.nanos())))?;
            pause = longer(pause);
            supervise_with_new_members(self.driver)?;
        }
    }
}

/// What one poll shows about a healed cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Settling {
    Done,
    Unknown,
    SeveralLeaders,
}

fn claimants(voters: &[ProcessId], replies: &SmallMap<ProcessId, Reply>) -> Vec<ProcessId> {
    voters.iter().copied().filter(|node| replies.get(node).is_some_and(Reply::is_yes)).collect()
}

pub(super) fn settling(voters: &[ProcessId], replies: &SmallMap<ProcessId, Reply>) -> Settling {
    let has_answered = |node| matches!(replies.get(node), Some(Reply::Served(_) | Reply::NoEffect(_)));
    match claimants(voters, replies).len() {
        1 if voters.iter().all(has_answered) => Settling::Done,
        // A silent voter may be a second leader.
        0 | 1 => Settling::Unknown,
        _ => Settling::SeveralLeaders,
    }
}
