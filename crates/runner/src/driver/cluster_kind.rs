//! The two kinds of cluster, and all in which they differ.
//!
//! | | seen from inside | seen through its clients |
//! |---|---|---|
//! | nodes | a Raft whose terms, logs and roles are in the records | servers, whose Raft state is not recorded |
//! | the leader | the records name it at every event | a client polls the nodes, when a step needs it |
//! | liveness | a core must elect, commit and become quiet | the cluster must serve, and return all that was written |
//!
//! A run chooses its kind once. Each difference in how a cluster is operated is a method here. A rule about a
//! single node may check the ability `is_opaque` instead.

use crate::adapter::program::KeptStarts;
use crate::adapter::{ClientConfig, ProcessConfig};
use crate::driver::liveness::{Core, Liveness};
use crate::driver::predicates::Evaluator;
use crate::driver::{Driver, Halt};
use crate::observers::Cluster;
use seaworthy_outcome::{Activity, RunWarning, WarningKind};
use seaworthy_record::record::{Members, Role};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_scenario::{Administer, Predicate, RestartWith, Step};
use sim_core::{ProcessId, VirtualTime};
use std::borrow::Cow;

/// How the runner sees and operates a cluster.
pub trait ClusterKind: Send + Sync {
    // Before the steps.

    /// Returns the processes that follow the nodes: one for each client, then the admin client if there is
    /// one.
    fn clients(
        &self,
        nodes: u16,
        initial_members: &Members,
        clients: Vec<ClientConfig>,
    ) -> Vec<ProcessConfig>;

    /// Returns the part of a first step that must take effect before the nodes first start.
    fn restart_before_start<'a>(&self, _first: &'a Step) -> Option<&'a RestartWith> {
        None
    }

    /// Starts the processes.
    fn start(&self, driver: &mut Driver<'_>) -> Result<(), Halt>;

    /// Returns where the result of that is kept for other runs, unless the next run must make its own start.
    /// Of the workload, a kept start must depend only on `clients`, and on `server` but not its `hold` and
    /// `purge`.
    fn kept_starts(&self) -> Option<&KeptStarts> {
        None
    }

    /// Starts the workload, if [`start`](Self::start) has not. The run has its own seed by now.
    fn start_workload(&self, _: &mut Driver<'_>) -> Result<(), Halt> {
        Ok(())
    }

    // What predicates and targets see.

    /// Returns whether a node leads.
    fn leads(&self, sim: &Cluster<'_>, node: ProcessId) -> bool;

    /// Returns the latest leader.
    fn leader(&self, sim: &Cluster<'_>) -> Option<ProcessId>;

    /// Removes the nodes that count as replaced leaders although no term shows it.
    fn drop_replaced_leaders(&self, _: &Cluster<'_>, _nodes: &mut Vec<ProcessId>) {}

    /// Returns the term of a node, if terms can be seen.
    fn term(&self, sim: &Cluster<'_>, node: ProcessId) -> Option<u64>;

    /// Returns whether a node is up and has a role.
    fn has_role(&self, sim: &Cluster<'_>, node: ProcessId, role: Role) -> bool;

    /// Returns the configuration in force.
    fn in_force<'a>(&self, sim: &'a Cluster<'_>) -> Cow<'a, Members>;

    /// Returns whether the refusal of a client's call counts as the answer `not_leader` without naming it.
    fn may_mean_not_leader(&self, _: &Cluster<'_>, _client: ProcessId, _call: u64) -> bool {
        false
    }

    // Steps.

    /// Refuses a step that the cluster cannot do, and finds out what its execution needs to know.
    fn prepare_step(&self, _: &mut Driver<'_>, _: &Step) -> Result<(), Halt> {
        Ok(())
    }

    /// Advances time until `is_over` or until `deadline`. Calls `is_over` at both ends of the wait, and
    /// whenever the result of `predicate` may have changed.
    fn await_predicate(
        &self,
        driver: &mut Driver<'_>,
        predicate: &Predicate,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt>;

    /// Prepares the start of a node that is down. Returns whether it may start.
    fn prepare_start(&self, _: &mut Driver<'_>, _node: ProcessId) -> bool {
        true
    }

    /// Asks nodes that stop by themselves to do so, and kills those that do not exit.
    fn terminate(&self, driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt>;

    /// Stops the nodes of a `restart_with` cleanly, if the cluster is operated that way. The step crashes
    /// those that still run.
    fn stop_for_restart(&self, _: &mut Driver<'_>, _nodes: &[ProcessId]) -> Result<(), Halt> {
        Ok(())
    }

    /// Runs an administrative operation that the node offers.
    fn administer(&self, driver: &mut Driver<'_>, node: ProcessId, step: &Administer) -> Result<(), Halt>;

    /// Waits until these nodes serve their clients, unless a fault could keep them from that.
    fn await_service(&self, driver: &mut Driver<'_>, _nodes: &[ProcessId]) -> Result<(), Halt> {
        Err(driver.impossible("only the nodes of a server can be asked for service"))
    }

    // The fault model.

    /// Returns whether a property applies to such a cluster.
    fn has_property(&self, property: Property) -> bool;

    /// Returns whether the disk of a node may hold durable data.
    fn may_have_data(&self, sim: &Cluster<'_>, node: ProcessId) -> bool;

    /// Returns whether the cluster relies on nothing that a node which is down has promised.
    fn may_forget(&self, driver: &Driver<'_>, node: ProcessId) -> bool;

    /// Prepares the start of a node whose disk is damaged or has lost data. Time may pass.
    fn confine_damage(&self, _: &mut Driver<'_>, _node: ProcessId) -> Result<Confinement, Halt> {
        Ok(Confinement::Impossible)
    }

    // After the steps.

    /// Heals the cluster, and checks that it makes progress. Returns the core on which drills can follow.
    fn check_liveness(&self, liveness: &mut Liveness<'_, '_>) -> Result<Option<Core>, Halt>;

    /// Reports a failure that the run has gone on after, so that accepting it hides no later one.
    fn check_last(&self, _: &mut Driver<'_>) -> Result<(), Halt> {
        Ok(())
    }

    /// Returns all failures that the run has gone on after, so that accepting another one does not hide them.
    fn deferred_violations(&self, _: &mut Driver<'_>) -> Vec<Violation> {
        Vec::new()
    }

    /// Returns why a drill has not run, if the liveness check has returned no core.
    fn why_drills_are_skipped(&self) -> &'static str;

    /// Describes what the clients of the run have not tested.
    fn untested(&self, _: &Cluster<'_>) -> Vec<RunWarning> {
        Vec::new()
    }

    /// Returns whether the project has turned a kind of warning into a failure.
    fn fails_on(&self, _: WarningKind) -> bool {
        false
    }

    /// Counts the calls of servers' clients, by operation.
    fn calls(&self, _: &Cluster<'_>) -> Activity {
        Activity::default()
    }
}

/// Whether the other nodes hold all that a damaged node has promised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confinement {
    /// They do, so its start waives nothing.
    Confined,
    /// They have not shown that yet, so it stays down.
    NotYet,
    /// They cannot show that, so its start waives what rests on disks.
    Impossible,
}
