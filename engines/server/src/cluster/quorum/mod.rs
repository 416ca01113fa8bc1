//! Checks that a bare quorum serves, and that no node is stuck before a restart could hide it.
//!
//! The liveness check can begin with two rounds. Each keeps as many voters down as the server tolerates,
//! heals everything else, and asks for a write and a read. The second round takes other voters than the
//! first. `choice/` says which voters, and when the check is left out. In some runs, the first round goes on
//! under load (`round.rs`).
//!
//! An outage of a bare quorum fails the run only at its end. A cluster that does not serve with all its nodes
//! either is thus reported as that, and not as one without fault tolerance. `diagnosis.rs` then asks the
//! healed cluster what the outage shows.

mod choice;
mod diagnosis;
mod round;
mod stuck;

pub(super) use diagnosis::diagnose;
pub(super) use stuck::ask_if_healthy;

use super::leaders;
use super::outage::rule_on;
use super::service::NodeService;
use crate::admin_client::tasks::{clients, layout, obstacles, state, with_obstacle};
use crate::admin_client::{AdminClient, Outage};
use crate::commands::Occasion;
use crate::server::ConnectedServer;
use crate::state::Past;
use crate::tallies::last_error;
use crate::verdict::{Exemption, Incident, Ruling, Status, rule};
use choice::{LeftOut, NodeFacts, Survey};
use round::{Round, Service};
use seaworthy_node::FaultTolerance;
use seaworthy_outcome::RunWarning;
use seaworthy_record::violation::{Facts, Property, Violation, node_list};
use seaworthy_runner::internals::{Driver, Halt, Liveness, all_nodes};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, RandomStream, Span};

/// The first round takes the leader in one of this many runs, and the second spares it in as many.
const LEADER_ODDS: u64 = 3;

/// What the rounds leave for the check of the healed cluster.
pub(super) struct Checked {
    /// The nodes that were down in a round.
    pub(super) killed: Vec<ProcessId>,
    /// How long messages and writes from before the healing may still be slow.
    pub(super) stragglers: Span,
}

/// Lets two bare quorums of the `healed` nodes serve in turn, if the cluster promises that.
pub(super) fn check(
    liveness: &mut Liveness<'_, '_>,
    server: &ConnectedServer,
    healed: &[ProcessId],
    stragglers: Span,
) -> Result<Checked, Halt> {
    let stream = liveness.driver.draws_for(&"bare quorums");
    let checked = Checked { killed: Vec::new(), stragglers };
    let mut rounds = Rounds { liveness, server, healed, stream, checked };
    if let Some(why) = rounds.run()? {
        rounds.liveness.note_all_healed(why);
    }
    Ok(rounds.checked)
}

/// Fails the run if a bare quorum has not served.
pub(super) fn report_outage(driver: &mut Driver<'_>) -> Result<(), Halt> {
    state(driver).quorum_outage.take().map_or(Ok(()), |violation| Err(Halt::Failed(violation.into())))
}

/// Forgets that a bare quorum has not served, because the whole cluster does not serve either.
pub(super) fn forget_outage(driver: &mut Driver<'_>) {
    state(driver).quorum_outage = None;
}

/// The rounds of one liveness check.
struct Rounds<'a, 'r, 's> {
    liveness: &'a mut Liveness<'r, 's>,
    server: &'a ConnectedServer,
    /// The members, except the damaged ones that stay down until the end.
    healed: &'a [ProcessId],
    stream: RandomStream,
    checked: Checked,
}

impl Rounds<'_, '_, '_> {
    /// Runs both rounds. Returns the reason if it runs none.
    fn run(&mut self) -> Result<Option<&'static str>, Halt> {
        if let Some(why) = why_not_asked(self.liveness.driver) {
            return Ok(Some(why));
        }

        let takes_leader = self.stream.one_in(LEADER_ODDS);
        let first = match self.draw(takes_leader, &[])? {
            Ok(down) => down,
            Err(left_out) => return Ok(Some(left_out.reason())),
        };

        // A fault that was only armed may happen while these nodes are asked.
        ask_if_healthy(self.liveness.driver, self.server, &first, self.liveness.live.within)?;
        let failed = self.liveness.nodes_with_failed_disks();
        self.liveness.crash_after_disk_errors(&failed)?;
        if !survey(self.liveness.driver, self.server).tolerates(&first) {
            return Ok(Some(LeftOut::Damage.reason()));
        }

        state(self.liveness.driver).has_quorum_check = true;
        let service = if self.liveness.live.sustained { Service::UnderWorkload } else { Service::Plain };
        let Some(mut spared) = self.round(&first, service)? else { return Ok(None) };

        // A restart would hide that a node is stuck, so those that have not served stay up.
        spared.extend(first);
        let takes_leader = !self.stream.one_in(LEADER_ODDS);
        if let Ok(second) = self.draw(takes_leader, &spared)? {
            self.round(&second, Service::Plain)?;
        }
        Ok(None)
    }

    fn draw(
        &mut self,
        takes_leader: bool,
        spared: &[ProcessId],
    ) -> Result<Result<Vec<ProcessId>, LeftOut>, Halt> {
        let driver = &mut *self.liveness.driver;
        let mut leader = None;
        if takes_leader && self.server.offer.names_leader() {
            leaders::find_leaders(driver, self.server)?;
            leader = leaders::current(&driver.sim, self.server).first().copied();
        }
        Ok(survey(driver, self.server).draw(leader, spared, &mut self.stream))
    }

    /// Keeps some voters down, and asks the other nodes. Returns those of them that have not served, or
    /// `None` if none has.
    fn round(&mut self, down: &[ProcessId], service: Service) -> Result<Option<Vec<ProcessId>>, Halt> {
        let caption = format!("end: the cluster must serve without {}", node_list(down));
        self.liveness.driver.annotate(MarkKind::Liveness, caption);
        self.checked.killed.extend(self.healed.iter().filter(|node| down.contains(node)));
        let round =
            Round::begin(self.liveness, self.server, self.healed, down, &mut self.checked.stragglers)?;

        let mut admin = round.admin_client(self.liveness.driver);
        let probe = match round.ask(&mut admin, service)? {
            Ok(probe) => probe,
            Err(unserved) => {
                note_outage(admin.driver, unserved, down)?;
                return Ok(None);
            }
        };

        let mut unserving = Vec::new();
        for node in round.quorum.iter().copied() {
            if let NodeService::Refuses(_, error) | NodeService::Silent(error) =
                admin.ask_node(node, &probe)?
            {
                note_partial_outage(&mut admin, node, down, error);
                unserving.push(node);
            }
        }
        Ok(Some(unserving))
    }
}

/// A wait that has run out.
struct Unserved {
    within: Span,
    /// The last error of the client.
    error: String,
    /// The operation of its last task.
    operation: Option<String>,
    /// Whether the same nodes had served all that was asked of them before.
    has_served: bool,
}

impl Unserved {
    /// Describes the wait in which the admin client has met an outage, unless the run has ended.
    fn of(admin: &AdminClient<'_, '_>, outage: Outage) -> Result<Self, Halt> {
        match outage {
            Outage::Halted(halt) => Err(halt),
            Outage::Unserved { error, .. } => Ok(Self::last(admin, error)),
        }
    }

    /// Describes the last wait of the admin client, which has ended with this error.
    fn last(admin: &AdminClient<'_, '_>, error: String) -> Self {
        Self { within: admin.wait_limit, error, operation: admin.last_operation.clone(), has_served: false }
    }
}

/// Returns why an outage would show nothing now, whichever nodes are down.
fn why_not_asked(driver: &mut Driver<'_>) -> Option<&'static str> {
    if driver.is_waived(Property::Convergence) {
        return Some("a fault has waived `convergence`");
    }
    let cluster = state(driver);
    let is_set_up = cluster.has_served() && cluster.commands.open_setups.is_empty();
    (!is_set_up).then_some("the cluster has not finished its bootstrap")
}

fn survey(driver: &mut Driver<'_>, server: &ConnectedServer) -> Survey {
    let layout = layout(driver);
    let mut nodes = Vec::new();
    for node in Vec::from_iter(all_nodes(&driver.sim)) {
        let role = &layout[node].role;
        let is_up = driver.sim.is_up(node);
        let has_new_damage = driver.damages.affects(node);
        let has_served = clients(driver).served.has_served(node);
        let has_hook = server.server.has_command_on(&layout[node], &Occasion::AfterStart);
        let own = state(driver).node(node);
        nodes.push(NodeFacts {
            standing: own.standing,
            has_joined: own.has_joined,
            is_established: (own.has_answered || has_served) && (own.was_ready || !has_hook),
            votes: role.votes,
            serves_clients: role.serves_clients,
            suffers_faults: role.suffers_faults,
            is_up,
            is_damaged: own.is_damaged || has_new_damage,
        });
    }

    let tolerance = match (server.offer.fault_tolerance, driver.scenario.program.fault_tolerance) {
        (FaultTolerance::Undeclared, Some(count)) => FaultTolerance::Voters(count),
        (declared, _) => declared,
    };
    Survey { nodes, tolerance }
}

/// Notes that no node has served while the voters in `down` were away. The run goes on, unless the outage
/// leaves it without a verdict.
fn note_outage(driver: &mut Driver<'_>, unserved: Unserved, down: &[ProcessId]) -> Result<(), Halt> {
    let Unserved { within, error, operation, has_served } = unserved;
    let ruling = rule_on(driver, Incident::Outage, Vec::new(), Past::Faulty, &error);
    let error = with_obstacle(driver, error);
    let facts = Facts::NoQuorumService {
        down: down.to_vec(),
        within,
        error,
        operation,
        has_served: has_served.then_some(true),
        survives_one: None,
    };
    if ruling != Ruling::Fail {
        return Err(driver.failed(None, facts));
    }

    if state(driver).quorum_outage.is_none() {
        let violation = Violation::of(facts, driver.now(), None).in_step(&driver.path.text());
        state(driver).quorum_outage = Some(violation);
        driver.annotate(MarkKind::Check, format!("no node has served without {}", node_list(down)));
        driver.show_threads();
    }
    Ok(())
}

/// Notes that a node has not served while the voters in `down` were away, although another node has. That is
/// a warning until the healed cluster shows that the node serves as a follower.
fn note_partial_outage(admin: &mut AdminClient<'_, '_>, node: ProcessId, down: &[ProcessId], error: String) {
    let Unserved { within, error, operation, .. } = Unserved::last(admin, error);
    let driver = &mut *admin.driver;
    let status = Status { exemptions: vec![Exemption::Follower], ..Status::default() };
    if let Ruling::Warn(kind) = rule(Incident::PartialOutage, state(driver).phase, &status) {
        let what = format!("node {node} did not serve in a bare quorum, although another node did");
        let detail = format!(", without {}{}", node_list(down), last_error(&error));
        driver.warn(RunWarning::of_server(kind, node, what).with_detail(&detail));
    }

    // A hook may wait for the missing voters, and the node may need a system call that the simulator lacks.
    if obstacles(driver).is_empty() && state(driver).unsupported_calls.open.is_empty() {
        let facts = Facts::PartialQuorumService { down: down.to_vec(), within, error, operation };
        let violation = Violation::of(facts, driver.now(), Some(node)).in_step(&driver.path.text());
        state(driver).partial_outages.get_or_insert(node, violation);
    }
}
