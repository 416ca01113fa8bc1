//! Waives properties after a fault that Raft does not promise to survive.
//!
//! Owns which faults are outside the fault model, and which properties depend on what they break.

use crate::all_nodes;
use crate::{Halt, Runner};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::record::Directive;
use seaworthy_checker::violation::Property;
use seaworthy_node::{Difference, Feature};
use seaworthy_scenario::Scenario;
use sim_core::{ClockChange, ProcessId, Span, VirtualTime};

/// The properties that depend on disks that keep durable data (Raft §5: "persistent state"). A node that loses such data
/// may break its promises although it follows the protocol:
///
/// - `durable_vote`, `election_safety`: it may vote for two candidates in one term.
/// - `monotonic_durable_term`: it restarts in an earlier term.
/// - `log_matching`: two leaders of one term may write different entries at the same index.
/// - `leader_completeness`: a quorum may lack a committed entry, and elect a leader that lacks it.
/// - `commit_legality`: a leader counts an acknowledgement of data that is lost.
/// - `state_machine_safety`, `no_truncation_below_commit`: such a leader replaces entries that others have committed and
///   applied.
/// - `config_safety`: the lost data may be a configuration, and the next one then follows another.
/// - `snapshot_consistency`, `state_order`: a snapshot may cover entries that were replaced later, and an empty disk does
///   not show in which order the state changed.
/// - `exactly_once`, `read_safety`, `linearizability`: an answer to a client may depend on the lost data.
/// - `durability`: this is the broken promise itself.
/// - `message_sanity`: it compares messages with the data that the disk reported as durable.
/// - `convergence`: a leader does not resend entries that were acknowledged, and may wait for them forever.
/// - The properties about service: they presume convergence, and one leader a term.
///
/// `leader_append_only`, `commit_monotonic`, `candidate_is_voter` and `no_panic` are still checked: they hold between two
/// restarts.
pub(super) const NEEDS_DISKS: [Property; 24] = [
    Property::DurableVote,
    Property::ElectionSafety,
    Property::MonotonicDurableTerm,
    Property::LogMatching,
    Property::LeaderCompleteness,
    Property::CommitLegality,
    Property::StateMachineSafety,
    Property::NoTruncationBelowCommit,
    Property::ConfigSafety,
    Property::SnapshotConsistency,
    Property::StateOrder,
    Property::ExactlyOnce,
    Property::ReadSafety,
    Property::Linearizability,
    Property::Durability,
    Property::MessageSanity,
    Property::Convergence,
    Property::Availability,
    Property::LeaderStability,
    Property::CatchUp,
    Property::PlannedChange,
    Property::BoundedState,
    Property::ResendLimit,
    Property::InFlightLimit,
];

/// The properties that depend on clocks within `clock_drift_max` if reads use leases (thesis §6.4.1): a leader that trusts an
/// expired lease serves stale reads. Nothing else can go wrong.
pub(super) const NEEDS_LEASES: [Property; 2] = [Property::ReadSafety, Property::Linearizability];

/// Whether a clock change exceeds the drift that the leases of the scenario allow.
fn breaks_leases(scenario: &Scenario, clock: ClockChange) -> bool {
    let all = ProcessId::all(scenario.nodes).map(|node| scenario.options_of(node.0));
    let bounds = all.filter(|raft| raft.lease_reads).map(|raft| raft.clock_drift_max.ppm());
    let Some(bound) = bounds.min() else { return false };
    match clock {
        ClockChange::Drift { ppm } => ppm.unsigned_abs() > bound,
        ClockChange::Wander { ppm, .. } => ppm > bound,
        // A jump exceeds every rate.
        ClockChange::Ahead { .. } | ClockChange::Back { .. } | ClockChange::Right => true,
    }
}

/// Returns two nodes with lease reads if the minimum election timeout of the first is longer than that of the second. A leader
/// trusts its lease for that time, and followers only honour it for theirs.
fn uneven_leases(scenario: &Scenario) -> Option<[u16; 2]> {
    let all = (0..scenario.nodes).map(|node| (node, scenario.options_of(node)));
    let shortest =
        all.filter(|(_, raft)| raft.lease_reads).map(|(node, raft)| (raft.election_timeout.0, node));
    let (least, most) = (shortest.clone().min()?, shortest.max()?);
    (least.0 < most.0).then_some([most.1, least.1])
}

/// Whether the disk of a node holds anything that other nodes may rely on.
fn has_durable_state(node: &NodeState) -> bool {
    let disk = &node.durable;
    disk.term > 0 || disk.vote.is_some() || disk.log.last_index() > 0 || disk.snapshot.is_some()
}

impl Runner<'_> {
    pub(super) fn is_waived(&self, property: Property) -> bool {
        self.sim.observer().judge.is_waived(property)
    }

    fn waive(&mut self, properties: &[Property], because: &str) {
        self.direct(Directive::Waiver { properties: properties.to_vec(), because: because.to_string() });
        self.annotate(format_args!("outside the fault model: {because}"));
    }

    fn waive_for_disks(&mut self, because: &str) {
        let may_panic = self.kinds.any_differs(Difference::PanicsAfterDataLoss);
        let properties: Vec<Property> =
            NEEDS_DISKS.into_iter().chain(may_panic.then_some(Property::NoPanic)).collect();
        self.waive(&properties, because);
    }

    /// Waives what depends on disks if one has lost durable data.
    #[inline]
    pub(super) fn waive_for_lost_data(&mut self) {
        self.follow_damage();
        for node in self.sim.observer_mut().judge.take_data_losses() {
            let what = format!("both copies of durable data on the disk of node {node} were damaged");
            self.waive_for_disks(&what);
        }
        if self.sim.observer().requests.lost.is_empty() {
            return;
        }
        for (node, operations) in core::mem::take(&mut self.sim.observer_mut().requests.lost) {
            let what = format!(
                "the disk of node {node} lost {operations} operations that it had reported as durable"
            );
            self.waive_for_disks(&what);
        }
    }

    /// Waives what depends on disks before one is wiped, unless it holds nothing that matters.
    pub(super) fn waive_for_wipe(&mut self, node: ProcessId) {
        let has_begun = self.evaluator().node(node).life > 0;
        let initial = self.scenario.initial.contains_key(&seaworthy_scenario::NodeKey(node.0));
        if has_durable_state(self.evaluator().node(node)) || (!has_begun && initial) {
            self.waive_for_disks(&format!("the disk of node {node} was wiped"));
        }
    }

    /// Waives what depends on leases before a clock changes by more than they allow.
    pub(super) fn waive_for_clock(&mut self, node: ProcessId, clock: ClockChange) {
        if !breaks_leases(self.scenario, clock) {
            return;
        }
        if let ClockChange::Back { by } = clock
            && let Some(until) = self.noticed_until(node, by)
        {
            self.jumps_show_until = Some(self.jumps_show_until.map_or(until, |earlier| earlier.min(until)));
        } else {
            let what = format!("the clock of node {node} exceeds the drift that leases allow");
            self.waive(&NEEDS_LEASES, &what);
        }
    }

    /// Returns the time until which a node must notice that its clock is now set back. No clock runs at double speed. So
    /// until the run has lasted half of `by`, the clock shows less than the node has ever seen.
    pub(crate) fn noticed_until(&self, node: ProcessId, by: Span) -> Option<VirtualTime> {
        let until = VirtualTime::from_nanos(by.nanos() / 2);
        let shows = self.sim.now() < until && self.sim.clock(node).0 >= by.nanos();
        (shows && self.kinds[node].declaration().has(Feature::ClockGoesBack)).then_some(until)
    }

    /// Waives what depends on leases if a clock that was set back may catch up by `time`. A node can sleep through that.
    pub(super) fn waive_for_hidden_jumps(&mut self, time: VirtualTime) {
        if self.jumps_show_until.take_if(|until| time >= *until).is_some() {
            self.waive(&NEEDS_LEASES, "a clock that was set back may catch up before its node notices");
        }
    }

    /// Waives what depends on leases if the options of the nodes do not fit together.
    pub(super) fn waive_for_uneven_leases(&mut self) {
        let Some([longer, shorter]) = uneven_leases(self.scenario) else { return };
        let what = format!("the lease of node {longer} outlasts the election timeout of node {shorter}");
        self.waive(&NEEDS_LEASES, &what);
    }

    /// Waives what depends on leases if a clock exceeds their bound from the beginning.
    pub(super) fn waive_for_initial_clocks(&mut self) {
        for node in all_nodes(&self.sim) {
            let Some(clock) = self.scenario.clocks.get(&seaworthy_scenario::NodeKey(node.0)) else {
                continue;
            };
            if let Some(rate) = crate::build::clocks::rate(clock.drift, clock.periodic) {
                self.waive_for_clock(node, rate);
            }
        }
    }

    /// Runs the end of the scenario. If liveness is waived, a failure is only noted in the record.
    pub(super) fn end_unless_waived(&mut self) -> Result<(), Halt> {
        match self.end() {
            Err(Halt::Failed(violation)) if self.is_waived(violation.property) => {
                self.annotate(format_args!("waived: {}", violation.what));
                Ok(())
            }
            ended => ended,
        }
    }
}
