//! What an implementation says about itself: its name, its features and conventions, and how it differs from
//! the Raft paper.

mod own;
mod program;

pub use own::Setting;
pub use program::{Program, Recognition};

use crate::{Abilities, TimeoutRange, Transition};
#[cfg(doc)]
use crate::{Event, Host, Options, Start};
use seaworthy_record::named_enum;
use seaworthy_record::raft::Difference;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Property;

/// The name of Seaworthy's own node.
pub const BUILTIN: &str = "builtin";

named_enum! {
    /// Something that a node can do besides elections and log replication.
    ///
    /// `run` skips a scenario that needs a feature the node lacks, and `fuzz` draws scenarios without it.
    Feature "feature" {
        /// Follows [`Options::noop_on_election`]. A node without a choice declares [`Difference::AlwaysNoop`]
        /// or nothing.
        OptionalNoop "optional_noop" "an empty entry after an election";
        /// Follows [`Options::pre_vote`].
        PreVote "pre_vote" "PreVote";
        /// Follows [`Options::check_quorum`].
        CheckQuorum "check_quorum" "CheckQuorum";
        /// Follows [`Options::priority`].
        Priority "priority" "election priorities";
        /// Handles [`Event::Transfer`].
        Transfer "transfer" "leadership transfer";
        /// Handles [`Event::ForgetLeader`].
        ForgetLeader "forget_leader" "a request to forget the leader";
        /// Handles [`Event::Unreachable`].
        ReportUnreachable "report_unreachable" "reports of unreachable nodes";
        /// Follows [`Options::forward_proposals`].
        ForwardProposals "forward_proposals" "forwarding of proposals";
        /// Handles [`Event::Read`] as the leader. Without it, clients read through the log.
        Reads "reads" "reads that bypass the log";
        /// Handles [`Event::Read`] as a follower too.
        FollowerReads "follower_reads" "reads at followers";
        /// Follows [`Options::lease_reads`].
        LeaseReads "lease_reads" "lease reads";
        /// Ends its lease when its clock goes back. Reads are then checked after such a jump too.
        ClockGoesBack "clock_goes_back" "leases that end when the clock goes back";
        /// Handles an [`Event::Change`] that adds or removes one voter, and can start outside the
        /// configuration.
        ConfigurationChanges "configuration_changes" "configuration changes";
        /// Handles changes of several voters, through a joint configuration that the leader leaves by itself.
        JointConsensus "joint_consensus" "joint consensus";
        /// Stays in a joint configuration until it is asked to leave, if the change says so.
        ExplicitJoint "explicit_joint" "joint configurations that are left on request";
        /// Has members that receive the log and do not vote.
        Learners "learners" "learners";
        /// Keeps leading after its own removal if [`Options::step_down_on_removal`] is off.
        LeadAfterRemoval "lead_after_removal" "a leader that stays after its removal";
        /// Handles [`Event::SnapshotTaken`] and [`Event::Compact`], and sends snapshots to followers that
        /// need them.
        Snapshots "snapshots" "snapshots";
        /// Handles [`Event::SendSnapshot`].
        SendSnapshot "send_snapshot" "sending a snapshot on request";
        /// Follows [`Options::snapshot_chunk_bytes`].
        SnapshotChunks "snapshot_chunks" "snapshots in chunks";
        /// Follows [`Options::entries_per_append_max`].
        EntriesPerAppend "entries_per_append" "a limit on the entries in one message";
        /// Follows [`Options::bytes_per_append_max`].
        BytesPerAppend "bytes_per_append" "a limit on the bytes in one message";
        /// Follows [`Options::in_flight_messages_max`].
        InFlightMessages "in_flight_messages" "a limit on the messages in flight";
        /// Follows [`Options::in_flight_bytes_max`].
        InFlightBytes "in_flight_bytes" "a limit on the bytes in flight";
        /// Follows [`Options::uncommitted_bytes_max`].
        UncommittedBytes "uncommitted_bytes" "a limit on uncommitted bytes";
        /// Follows [`Options::batch_delay_ns`].
        BatchDelay "batch_delay" "a delay for batching proposals";
        /// Follows [`Options::apply_window`].
        ApplyWindow "apply_window" "a limit on the entries that wait to be applied";
        /// Follows [`Options::catch_up_keep`].
        CatchUpKeep "catch_up_keep" "a limit on the entries kept for a follower that catches up";
        /// Follows [`Options::unapplied_entries_max`].
        UnappliedEntries "unapplied_entries" "back pressure from the state machine";
        /// Repeats data only for a reason, and keeps its declared in-flight limits. Every run checks that.
        FlowControl "flow_control" "checked flow control";
        /// Passes the drills that check service, so `fuzz` may draw them. Drills in a scenario file run on
        /// every node.
        Drills "drills" "drills in random scenarios";
        /// Handles [`Event::HandOver`], and refuses a transfer to a node that is silent or stuck. Without it,
        /// the host chooses the successor by the acknowledgements that the node has received.
        HandOver "hand_over" "choosing its own successor";
        /// Sends the log again to a follower that comes back with a wiped or an older disk.
        Refill "refill" "refilling a follower that has lost its data";
        /// Survives old clusters, large commands and the operations of the manual, so `fuzz` may draw them.
        /// Such steps in a scenario file run on every node.
        Operations "operations" "sizes and operations in random scenarios";
        /// Implements [`Node::set_term`](crate::Node::set_term).
        SetTerm "set_term" "a way to change the term in a message";
        /// Never lets an operation wait for a timer or a needless message. The drill of this name checks it.
        RoundTrips "round_trips" "counted round trips";
    }
}

named_enum! {
    /// A way of working to which the host adapts. Checks, scenarios and reports stay the same.
    Convention "convention" {
        /// [`Host::persist`] acts as if it blocked: the host holds the node's later actions and all its
        /// events until the write is durable. The node gets no [`Event::Durable`].
        BlockingStorage "blocking_storage" "blocking storage";
        /// The node counts [`Event::Tick`]s as [`Start::ticks`] says. The host runs the election and
        /// heartbeat timers, and turns them and [`Event::Campaign`] into ticks.
        Ticks "ticks" "ticks";
        /// Ids start at 1 in all that the node gets and does. Its node 1 is node 0 in scenarios and reports.
        IdsFromOne "ids_from_one" "ids from 1";
        /// The node's log begins with an entry of term 0 that holds the founding configuration. The host
        /// supplies it at every start, until it is compacted. The node's index 2 is index 1 in scenarios and
        /// reports.
        FoundingEntry "founding_entry" "a founding entry";
        /// Messages arrive in order and at most once, as over TCP. A loss breaks the connection: see
        /// [`Event::Reconnected`].
        OrderedTransport "ordered_transport" "an ordered transport";
        /// The node need not answer a proposal or a change. It counts as accepted once the node, as the
        /// leader, has it in its log. [`Host::refuse_proposal`] refuses a proposal later.
        LateAnswers "late_answers" "late answers";
    }
}

/// The name, version, features, conventions and differences of an implementation.
///
/// ```
/// use seaworthy_node::{Declaration, Difference, Feature};
///
/// let declaration = Declaration::new("my-raft", "0.3.1")
///     .with_features([Feature::PreVote, Feature::Snapshots])
///     .with_differences([Difference::AlwaysNoop]);
/// assert!(declaration.has(Feature::PreVote) && !declaration.has(Feature::Transfer));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declaration {
    name: String,
    version: String,
    features: Vec<Feature>,
    conventions: Vec<Convention>,
    differences: Vec<Difference>,
    settings: Vec<Setting>,
    operations: Vec<String>,
    drills: Vec<String>,
    abilities: Abilities,
    pub(crate) program: Option<Program>,
    previous: Option<String>,
}

impl Declaration {
    /// Declares a node that elects leaders and replicates a log as in the Raft paper, with no other feature.
    ///
    /// # Panics
    ///
    /// If [`Declaration::try_new`] fails.
    #[must_use]
    pub fn new(name: &str, version: &str) -> Self {
        Self::try_new(name, version).unwrap_or_else(|error| panic!("{error}"))
    }

    /// Does the same as [`Declaration::new`], for a name and a version from outside the program.
    ///
    /// # Errors
    ///
    /// Unless both have 1 to 64 ASCII letters, digits and `.`, `_`, `+`, `-`, and begin with a letter or
    /// digit.
    pub fn try_new(name: &str, version: &str) -> Result<Self, String> {
        for (what, word) in [("name", name), ("version", version)] {
            let is_plain = word.chars().all(|c| c.is_ascii_alphanumeric() || "._+-".contains(c));
            if !is_plain || word.len() > 64 || !word.starts_with(|c: char| c.is_ascii_alphanumeric()) {
                let word = escaped(&word.chars().take(70).collect::<String>());
                return Err(format!(
                    "the {what} `{word}` is invalid: expected 1 to 64 letters, digits and . _ + -, first a \
                     letter or digit"
                ));
            }
        }

        Ok(Self {
            name: name.into(),
            version: version.into(),
            features: Vec::new(),
            conventions: Vec::new(),
            differences: Vec::new(),
            settings: Vec::new(),
            operations: Vec::new(),
            drills: Vec::new(),
            abilities: Abilities::default(),
            program: None,
            previous: None,
        })
    }

    /// Adds features.
    #[must_use]
    pub fn with_features(mut self, features: impl IntoIterator<Item = Feature>) -> Self {
        self.features.extend(features);
        self
    }

    /// Adds conventions.
    #[must_use]
    pub fn with_conventions(mut self, conventions: impl IntoIterator<Item = Convention>) -> Self {
        self.conventions.extend(conventions);
        self
    }

    /// Adds differences.
    #[must_use]
    pub fn with_differences(mut self, differences: impl IntoIterator<Item = Difference>) -> Self {
        self.differences.extend(differences);
        self.abilities.owns_timers |= self.differs(Difference::OwnTimers);
        self
    }

    /// Returns whether the host can make the node's time pass only by putting its clock forward.
    #[doc(hidden)]
    #[must_use]
    pub fn keeps_own_timers(&self) -> bool {
        self.differs(Difference::OwnTimers) && !self.follows(Convention::Ticks)
    }

    /// Adds what a whole program declares, and sets the abilities that follow from it.
    #[doc(hidden)]
    #[must_use]
    pub fn with_program(self, program: Program) -> Self {
        Self {
            settings: program.settings.clone(),
            operations: program.operations.clone(),
            drills: program.drills.clone(),
            abilities: program.abilities(),
            program: Some(program),
            ..self
        }
    }

    /// Changes the abilities.
    #[doc(hidden)]
    #[must_use]
    pub fn with_abilities(mut self, change: impl FnOnce(&mut Abilities)) -> Self {
        change(&mut self.abilities);
        self
    }

    /// Adds the previous version, and leaves only the features, operations and drills that both have.
    pub(crate) fn with_previous(mut self, previous: &Self) -> Self {
        if self.has(Feature::Drills) {
            self.drills.clone_from(&previous.drills);
        }
        self.features.retain(|feature| previous.has(*feature));
        self.operations.retain(|name| previous.operations.contains(name));
        self.drills.retain(|name| previous.has(Feature::Drills) || previous.drills.contains(name));
        // It may run on another engine.
        self.abilities.may_diverge |= previous.abilities.may_diverge;
        Self { previous: Some(previous.label()), ..self }
    }

    /// Returns the label of the [previous version](crate::Implementation::with_previous), if there is one.
    #[must_use]
    pub fn previous(&self) -> Option<&str> {
        self.previous.as_deref()
    }

    /// Returns the name, which `--node` takes.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the version.
    #[must_use]
    pub fn version(&self) -> &str {
        &self.version
    }

    /// Returns `name@version`, as it stands in replay lines, capsules and reports.
    #[must_use]
    pub fn label(&self) -> String {
        format!("{}@{}", self.name, self.version)
    }

    /// Returns the `implementation` field of a file for this node: its label, or none for the built-in node.
    #[must_use]
    pub fn label_in_files(&self) -> Option<String> {
        (self.name() != BUILTIN).then(|| self.label())
    }

    /// Returns the first feature that the node lacks to change `count` members at once. A change of no member
    /// leaves a joint configuration.
    #[must_use]
    pub fn lacks_for_change(
        &self,
        count: usize,
        transition: Transition,
        adds_learner: bool,
    ) -> Option<Feature> {
        let needs = [
            (Feature::ConfigurationChanges, true),
            (Feature::JointConsensus, count != 1 || transition != Transition::Auto),
            (Feature::ExplicitJoint, count == 0 || transition == Transition::Explicit),
            (Feature::Learners, adds_learner),
        ];
        needs
            .into_iter()
            .find_map(|(feature, is_needed)| (is_needed && !self.has(feature)).then_some(feature))
    }

    /// Returns whether the node has a feature.
    #[must_use]
    pub fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// Returns whether the node follows a convention.
    #[must_use]
    pub fn follows(&self, convention: Convention) -> bool {
        self.conventions.contains(&convention)
    }

    /// Returns whether the node differs in this way.
    #[must_use]
    pub fn differs(&self, difference: Difference) -> bool {
        self.differences.contains(&difference)
    }
}

/// What the runner and the searches ask. Each question has an answer for every node.
#[doc(hidden)]
impl Declaration {
    /// Returns how the node is run.
    #[must_use]
    pub const fn abilities(&self) -> Abilities {
        self.abilities
    }

    /// Returns what the checks can know about the node, if its records are inferred.
    #[must_use]
    pub fn recognition(&self) -> Option<&Recognition> {
        static EMPTY: Recognition =
            Recognition { recognised: Vec::new(), unchecked: Vec::new(), events: None };
        let declared = self.program.as_ref().map_or(&EMPTY, |program| &program.recognition);
        self.abilities.has_inferred_records.then_some(declared)
    }

    /// Returns whether the node shows enough for a property to be checked.
    #[must_use]
    pub fn checks(&self, property: Property) -> bool {
        !self.abilities.has_inferred_records
            || self.program.as_ref().is_none_or(|program| program.checks(property))
    }

    /// Returns the name and description of each of [its own injected bugs](Abilities::owns_bugs).
    #[must_use]
    pub fn bugs(&self) -> &[(String, String)] {
        self.program.as_ref().map_or(&[], |program| &program.bugs)
    }

    /// Returns its heartbeat interval in nanoseconds and its election timeouts, if no scenario can set them.
    #[must_use]
    pub fn fixed_timing(&self) -> Option<(u64, TimeoutRange)> {
        self.program.as_ref()?.timing
    }

    /// Returns whether it only elects leaders.
    #[must_use]
    pub fn lacks_commands(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.lacks_commands)
    }

    /// Returns whether it loses its state in a crash.
    #[must_use]
    pub fn lacks_persistence(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.lacks_persistence)
    }

    /// Returns whether it need only survive [the faults that courses assume](Program::has_course_faults).
    #[must_use]
    pub fn has_course_faults(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.has_course_faults)
    }

    /// Returns whether the expectations of scenarios wait as long as a course's tester does.
    #[must_use]
    pub fn is_lab(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.is_lab)
    }
}

#[cfg(test)]
mod tests {
    use super::Declaration;

    #[test]
    fn a_node_may_diverge_if_its_previous_version_may() {
        let native = Declaration::new("store", "1").with_abilities(|it| it.may_diverge = true);
        assert!(Declaration::new("store", "2").with_previous(&native).abilities().may_diverge);
    }
}
