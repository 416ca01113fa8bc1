//! Waives properties after a fault that Raft does not promise to survive.
//!
//! Owns which faults are outside the fault model, and which properties depend on what they break.
//!
//! Raft survives crashes, pauses and any behaviour of the network. It assumes that a disk keeps what it has
//! synced and, for lease reads, that clocks drift no more than `clock_drift_max`. For example, a node votes,
//! its disk is wiped, and it votes again in the same term: two leaders are then no bug of the node. So its
//! restart waives `election_safety` with the rest of `NEEDS_DISKS`. A waived property is still watched, and
//! its breach becomes a warning.
//!
//! A node that declares `clock_goes_back` must end its lease when it sees its clock go back, but the clock
//! may catch up before the node reads it. A backward jump of more than twice the run's duration leaves no
//! time for that, so it waives nothing.

use crate::driver::cluster_kind::Confinement;
use crate::driver::{Driver, Halt};
use crate::observers::all_nodes;
use seaworthy_node::{Difference, Feature};
use seaworthy_record::record::{Cause, Directive, MessageFacts};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{RaftOptions, Scenario};
use sim_core::record::MarkKind;
use sim_core::{ClockChange, EventKind, ProcessId, Span, VirtualTime};

/// The properties that depend on disks that keep durable data (Raft §5: "persistent state"). A node that
/// loses such data may break its promises although it follows the protocol:
///
/// - `durable_vote`, `election_safety`: it may vote for two candidates in one term.
/// - `monotonic_durable_term`: it restarts in an earlier term.
/// - `log_matching`: two leaders of one term may write different entries at the same index.
/// - `leader_completeness`: a quorum may lack a committed entry, and elect a leader that lacks it.
/// - `commit_legality`: a leader counts an acknowledgement of data that is lost.
/// - `state_machine_safety`, `no_truncation_below_commit`: such a leader replaces entries that others have
///   committed and applied.
/// - `config_safety`: the lost data may be a configuration, and the next one then follows another.
/// - `snapshot_consistency`, `state_order`: a snapshot may cover entries that were replaced later, and an
///   empty disk does not show in which order the state changed.
/// - `exactly_once`, `read_safety`, `linearizability`: an answer to a client may depend on the lost data.
/// - `stream_consistency`, `replica_consistency`, `lease_consistency`: so may all that the clients of a
///   server see.
/// - `durability`: this is the broken promise itself.
/// - `message_sanity`: it compares messages with the data that the disk reported as durable.
/// - `convergence`: a leader does not resend entries that were acknowledged, and may wait for them forever.
/// - `conformance` and the properties about service: they presume convergence, and one leader a term.
///
/// `leader_append_only`, `commit_monotonic`, `candidate_is_voter` and `no_panic` are still checked: they hold
/// between two restarts.
const NEEDS_DISKS: [Property; 28] = [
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
    Property::StreamConsistency,
    Property::ReplicaConsistency,
    Property::LeaseConsistency,
    Property::Conformance,
];

/// The properties that depend on clocks within `clock_drift_max` if reads use leases (thesis §6.4.1): a
/// leader that trusts an expired lease serves stale reads. Nothing else can go wrong.
pub const NEEDS_LEASES: [Property; 2] = [Property::ReadSafety, Property::Linearizability];

/// Whether a clock change exceeds the drift that the leases of the scenario allow.
fn breaks_leases(driver: &Driver<'_>, clock: ClockChange) -> bool {
    let all = all_nodes(&driver.sim).map(|node| driver.options_of(node.0));
    let bounds = all.filter(|raft| raft.lease_reads).map(|raft| raft.clock_drift_max.ppm());
    let Some(bound) = bounds.min() else { return false };
    match clock {
        ClockChange::Drift { ppm } => ppm.unsigned_abs() > bound,
        ClockChange::Wander { ppm, .. } => ppm > bound,
        // A jump exceeds every rate.
        ClockChange::Ahead { .. } | ClockChange::Back { .. } | ClockChange::Right => true,
    }
}

/// Returns two nodes with lease reads if the minimum election timeout of the first is longer than that of the
/// second. A leader trusts its lease for that time, and followers only honour it for theirs.
fn uneven_leases(scenario: &Scenario) -> Option<[u16; 2]> {
    let all = (0..scenario.nodes).map(|node| (node, scenario.options_of(node)));
    let shortest =
        all.filter(|(_, raft)| raft.lease_reads).map(|(node, raft)| (raft.election_timeout.0, node));
    let least = shortest.clone().min()?;
    let most = shortest.max()?;
    (least.0 < most.0).then_some([most.1, least.1])
}

impl Driver<'_> {
    /// Returns whether a fault outside the model has waived a property.
    pub fn is_waived(&self, property: Property) -> bool {
        self.sim.observer().judge.is_waived(property)
    }

    /// Returns those of these properties that the scenario allows to waive.
    pub(crate) fn waivable(&self, properties: &[Property]) -> Vec<Property> {
        let all = properties.iter().copied().filter(|property| self.kinds.cluster.has_property(*property));
        all.filter(|property| !self.scenario.check_anyway.contains(property)).collect()
    }

    /// Returns the properties that are waived when a node restarts without durable data.
    pub(crate) fn needs_disks(&self) -> Vec<Property> {
        let may_panic = self.kinds.any_differs(Difference::PanicsAfterDataLoss);
        self.waivable(&[&NEEDS_DISKS[..], may_panic.then_some(Property::NoPanic).as_slice()].concat())
    }

    pub(crate) fn waive(&mut self, properties: Vec<Property>, cause: Cause, because: String) {
        self.direct(Directive::Waiver { properties, cause, because: because.clone() });
        self.annotate(MarkKind::Waiver, format_args!("outside the fault model: {because}"));
    }

    /// Waives the properties that `check_only` leaves out.
    pub(crate) fn waive_unlisted(&mut self) {
        let listed = &self.scenario.check_only;
        if !listed.is_empty() {
            let mut properties = self.waivable(Property::ALL);
            properties.retain(|property| *property != Property::Expectation && !listed.contains(property));
            let because = "the scenario has `check_only`".to_string();
            self.direct(Directive::Waiver { properties, cause: Cause::CheckOnly, because });
        }
    }

    /// Waives the leases of a server's keys because the clock of a node is changed. A server may measure them
    /// with any of its clocks.
    pub(super) fn waive_leases_of_keys(&mut self, node: ProcessId) {
        let has_leases = self.scenario.workload.as_ref().is_some_and(|workload| workload.server.lease > 0);
        if has_leases && !self.is_waived(Property::LeaseConsistency) {
            let because = format!("the clock of node {node} is wrong, and leases depend on it");
            self.waive(self.waivable(&[Property::LeaseConsistency]), Cause::Leases, because);
        }
    }

    fn waive_for_leases(&mut self, cause: Cause, because: String) {
        self.waive(self.waivable(&NEEDS_LEASES), cause, because);
    }

    /// Prepares the checks for the restart of a node. Returns false if it must stay down.
    pub(crate) fn admit_restart(&mut self, node: ProcessId) -> Result<bool, Halt> {
        self.follow_disks();
        self.declare_contents(node);

        let is_damaged = self.damages.affects(node);
        match is_damaged.then(|| self.cluster_kind().confine_damage(self, node)).transpose()? {
            Some(Confinement::NotYet) => return Ok(false),
            Some(Confinement::Confined) => {
                self.damages.losses.remove(&node);
            }
            Some(Confinement::Impossible) | None => self.waive_for_restart(node),
        }
        Ok(true)
    }

    /// Waives what depends on disks if a node is about to restart from one that has lost durable data, and
    /// the cluster still relies on that data. Until then the node is only down, which Raft must survive.
    fn waive_for_restart(&mut self, node: ProcessId) {
        // No inferred record shows what a node recovers, so it may have lost anything.
        if self.kinds[node].abilities().has_inferred_records && !self.damages.of(node).is_empty() {
            self.waive_for_damage(node);
        }

        let has_late_promises = self.damages.late_promises.remove(&node);
        let Some(cause) = self.damages.losses.remove(&node) else { return };
        if !has_late_promises && self.may_forget(node) {
            self.direct(Directive::Replaced { node });
            return;
        }

        let because = match cause {
            Cause::WipedDisk => format!("the disk of node {node} was wiped"),
            Cause::OldBackup => format!("node {node} restarted from a backup"),
            _ => format!("the disk of node {node} lost writes that it had reported as durable"),
        };
        self.waive(self.needs_disks(), cause, because);
    }

    /// Waives what depends on disks, because a node with damaged files may have lost anything.
    pub fn waive_for_damage(&mut self, node: ProcessId) {
        let because = format!("the files of node {node} were damaged");
        self.waive(self.needs_disks(), Cause::DamagedFiles, because);
    }

    /// Returns whether the cluster relies on nothing that a node which is down has promised.
    pub(crate) fn may_forget(&self, node: ProcessId) -> bool {
        self.kinds.cluster.may_forget(self, node)
    }

    /// Returns whether the last commit may rest on a removed node. A Raft that uses a configuration only once
    /// it is applied commits the removal with the old voters.
    pub(crate) fn counts_for_last_commit(&self, node: ProcessId) -> bool {
        self.kinds.any_differs(Difference::ConfigurationOnApply)
            && self.sim.observer().judge.committed_log().committed_under().is_voter(node)
    }

    /// Waives `durability` at the end of a run if wiped disks held the only copies of a committed entry.
    pub(crate) fn waive_for_missing_entries(&mut self) {
        if !self.is_waived(Property::Durability) && self.sim.observer().judge.missing_entry().is_some() {
            let because = "every disk that held a committed entry was wiped".to_string();
            self.waive(self.waivable(&[Property::Durability]), Cause::WipedDisk, because);
        }
    }

    /// Remembers if a node that is about to be added is down and still has promises in flight. The leader
    /// takes them for new ones.
    pub(crate) fn note_late_promises(&mut self, node: ProcessId) {
        if !self.sim.is_up(node) && self.has_promises_in_flight(node) {
            self.damages.late_promises.insert(node);
        }
    }

    /// Whether a vote or an acknowledgement of a node, or a vote for it, may still arrive.
    pub(crate) fn has_promises_in_flight(&self, node: ProcessId) -> bool {
        if self.sim.has_outstanding_segments(node) {
            return true;
        }
        self.sim.pending_events().iter().any(|event| {
            let EventKind::Message { id, facts } = &event.what else { return false };
            match facts {
                // A message of the node's own kind may be either.
                MessageFacts::RequestVoteResponse { granted: true, .. }
                | MessageFacts::Other { .. }
                | MessageFacts::Tcp(_) => id.from == node || id.to == node,
                MessageFacts::RequestVote { .. }
                | MessageFacts::AppendEntriesAccepted { .. }
                | MessageFacts::InstallSnapshotResponse { .. } => id.from == node,
                _ => false,
            }
        })
    }

    /// Waives what depends on leases before a clock changes by more than they allow.
    pub(crate) fn waive_for_clock(&mut self, node: ProcessId, clock: ClockChange) {
        self.waive_leases_of_keys(node);
        if !breaks_leases(self, clock) {
            return;
        }
        if let ClockChange::Back { by } = clock
            && let Some(until) = self.noticed_until(node, by)
        {
            self.jumps_show_until = Some(self.jumps_show_until.map_or(until, |earlier| earlier.min(until)));
        } else {
            self.waive_for_leases(
                Cause::Leases,
                format!("the clock of node {node} exceeds the drift that leases allow"),
            );
        }
    }

    /// Returns the time until which a node must notice that its clock is now set back. No clock runs at
    /// double speed. So until the run has lasted half of `by`, the clock shows less than the node has ever
    /// seen.
    pub(crate) fn noticed_until(&self, node: ProcessId, by: Span) -> Option<VirtualTime> {
        let until = VirtualTime::from_nanos(by.nanos() / 2);
        let shows = self.sim.now() < until && self.sim.clock(node).0 >= by.nanos();
        (shows && self.kinds[node].declaration().has(Feature::ClockGoesBack)).then_some(until)
    }

    /// Waives what depends on leases if a clock that was set back may catch up by `time`. A node can sleep
    /// through that.
    pub(crate) fn waive_for_hidden_jumps(&mut self, time: VirtualTime) {
        if self.jumps_show_until.take_if(|until| time >= *until).is_some() {
            self.waive_for_leases(
                Cause::Leases,
                "a clock that was set back may catch up before its node notices".to_string(),
            );
        }
    }

    /// Waives what depends on leases if the options of the nodes do not fit together.
    pub(crate) fn waive_for_uneven_leases(&mut self) {
        let Some([longer, shorter]) = uneven_leases(&self.scenario) else { return };
        self.waive_for_leases(
            Cause::UnevenLeases,
            format!("the lease of node {longer} outlasts the election timeout of node {shorter}"),
        );
    }

    /// Waives what depends on leases before a node changes an option that they rest on. It forgets what it
    /// has promised.
    pub(crate) fn waive_for_options(&mut self, node: ProcessId, new: &RaftOptions) {
        let basis =
            |raft: &RaftOptions| raft.lease_reads.then_some((raft.election_timeout.0, raft.clock_drift_max));
        if basis(&self.options_of(node.0)) != basis(new) {
            self.waive_for_leases(
                Cause::LeaseOptions,
                format!("node {node} restarted with other options for leases"),
            );
        }
    }

    /// Waives what depends on leases if the leader may ask a node to campaign that, unlike the one it means,
    /// does not wait for the end of its lease.
    pub(crate) fn waive_for_redirect(&mut self, meant: ProcessId, receiver: ProcessId) {
        if self.options_of(meant.0).lease_reads && !self.options_of(receiver.0).lease_reads {
            self.waive_for_leases(
                Cause::UnevenLeases,
                format!("node {receiver} has no leases, and gets the requests for node {meant}"),
            );
        }
    }

    /// Waives what depends on leases if a clock exceeds their bound from the beginning.
    pub(crate) fn waive_for_initial_clocks(&mut self) {
        for node in all_nodes(&self.sim) {
            let Some(clock) = self.scenario.clocks.get(&seaworthy_scenario::NodeKey(node.0)) else {
                continue;
            };
            let rate = crate::setup::clocks::rate(clock.drift, clock.periodic);
            self.waive_leases_of_keys(node);
            if let Some(rate) = rate {
                self.waive_for_clock(node, rate);
            }
        }
    }

    /// Turns a failure that the runner has found into a record if its property is waived.
    pub(crate) fn tolerate(&mut self, result: Result<(), Halt>) -> Result<(), Halt> {
        match result {
            Err(Halt::Failed(violation)) if self.is_waived(violation.property) => {
                self.annotate(MarkKind::Waiver, format_args!("waived: {}", violation.what));
                self.direct(Directive::Tolerated(*violation));
                Ok(())
            }
            result => result,
        }
    }
}
