//! The options of a scenario that belong to each feature and difference.

use crate::adapt::blocks::for_each_block;
use crate::{InitialEntry, InitialState, NodeKey, RaftChange, RaftOptions, RestartWith, Scenario, Step};
use core::mem::take;
use seaworthy_node::{Declaration, Difference, Feature, ServerOffer};
use sim_core::order::{retain_values, sort};

/// Makes the built-in node behave like another one.
type Imitate = fn(&mut Scenario);

/// The differences that the built-in node can imitate, to see whether a scenario holds with them.
pub(crate) const IMITATIONS: [(Difference, Imitate); 4] = [
    (Difference::AlwaysChecksQuorum, |scenario| {
        scenario.raft.check_quorum = true;
        for own in scenario.node_options.values_mut() {
            own.check_quorum = None;
        }
    }),
    (Difference::AlwaysPreVotes, |scenario| {
        scenario.raft.pre_vote = true;
        for own in scenario.node_options.values_mut() {
            own.pre_vote = None;
        }
    }),
    (Difference::Bootstraps, |scenario| {
        let members =
            scenario.members.as_ref().map(|members| [&members.voters[..], &members.learners].concat());
        for node in members.unwrap_or_else(|| (0..scenario.nodes).collect()) {
            let log = vec![InitialEntry { term: 1, command: None }];
            scenario
                .initial
                .entry(NodeKey(node))
                .or_insert_with(|| InitialState { log, ..InitialState::default() });
        }
    }),
    (Difference::StickyUntilTimeout, |scenario| waste_terms(&mut scenario.steps, &mut false)),
];

/// Lets each `elect` that may meet a leader cost one more term: that in which the followers time out.
fn waste_terms(steps: &mut Vec<Step>, may_have_leader: &mut bool) {
    for mut step in take(steps) {
        match &step {
            Step::Elect(node) if *may_have_leader => steps.push(Step::Campaign(node.clone())),
            Step::Elect(_) | Step::Campaign(_) | Step::Tick(_) => *may_have_leader = true,
            other => *may_have_leader |= other.predicate().is_some() || !other.blocks().is_empty(),
        }
        for_each_block(&mut step, |steps| waste_terms(steps, may_have_leader));
        steps.push(step);
    }
}

/// How much an option means to a scenario that sets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Weight {
    /// The scenario is about it.
    Essential,
    /// The scenario is usually about something else, and trials decide.
    Tuning,
}

/// Returns the weight of the options of a feature.
pub(crate) const fn weight(feature: Feature) -> Weight {
    match feature {
        Feature::OptionalNoop
        | Feature::SnapshotChunks
        | Feature::EntriesPerAppend
        | Feature::BytesPerAppend
        | Feature::InFlightMessages
        | Feature::InFlightBytes
        | Feature::UncommittedBytes
        | Feature::BatchDelay
        | Feature::ApplyWindow
        | Feature::CatchUpKeep
        | Feature::UnappliedEntries
        | Feature::Transfer => Weight::Tuning,
        _ => Weight::Essential,
    }
}

/// Visits the options of every `restart_with`.
fn for_each_change(steps: &mut [Step], visit: &mut dyn FnMut(&mut RaftChange)) {
    for step in steps {
        if let Step::RestartWith(RestartWith { raft: Some(change), .. }) = step {
            visit(change);
        }
        for_each_block(step, |steps| for_each_change(steps, visit));
    }
}

/// Sets the options of a feature to what a node without it does.
pub(crate) fn remove(scenario: &mut Scenario, feature: Feature, node: &Declaration) {
    let without =
        RaftOptions { noop_on_election: node.differs(Difference::AlwaysNoop), ..RaftOptions::default() };
    macro_rules! reset {
        ($($option:ident),+) => {{
            $(scenario.raft.$option = without.$option;)+
            retain_values(&mut scenario.node_options, &|own| {
                let was_set = $(own.$option.take().is_some())|+;
                !was_set || *own != RaftChange::default()
            });
            for_each_change(&mut scenario.steps, &mut |own| {
                $(own.$option = None;)+
            });
        }};
    }

    match feature {
        Feature::OptionalNoop => reset!(noop_on_election),
        Feature::PreVote => reset!(pre_vote),
        Feature::CheckQuorum => reset!(check_quorum, lease_reads),
        Feature::Priority => reset!(priority),
        Feature::ForwardProposals => reset!(forward_proposals),
        Feature::LeaseReads => reset!(lease_reads),
        Feature::LeadAfterRemoval => reset!(step_down_on_removal),
        Feature::SnapshotChunks => reset!(snapshot_chunk),
        Feature::EntriesPerAppend => reset!(entries_per_append),
        Feature::BytesPerAppend => reset!(bytes_per_append),
        Feature::InFlightMessages => reset!(in_flight_messages),
        Feature::InFlightBytes => reset!(in_flight_bytes),
        Feature::UncommittedBytes => reset!(uncommitted_bytes),
        Feature::BatchDelay => reset!(batch_delay),
        Feature::ApplyWindow => reset!(apply_window),
        Feature::CatchUpKeep => reset!(catch_up_keep),
        Feature::UnappliedEntries => reset!(unapplied_entries),
        Feature::Transfer => reset!(transfer_on_shutdown),
        Feature::Snapshots => {
            reset!(snapshot_after);
            retain_values(&mut scenario.initial, &|disk| disk.snapshot.is_none());
            scenario.past.take_if(|past| past.index > past.entries.into());
        }
        Feature::ConfigurationChanges
            if !node.server().is_some_and(|it| it.administers(ServerOffer::JOIN)) =>
        {
            let nodes = usize::from(scenario.nodes);
            scenario.members.take_if(|members| members.voters.len() + members.learners.len() < nodes);
        }
        Feature::Learners => {
            if let Some(members) = scenario.members.as_mut().filter(|members| !members.learners.is_empty()) {
                members.voters.append(&mut members.learners);
                sort(&mut members.voters);
            }
        }
        Feature::Reads | Feature::FollowerReads => {
            if let Some(reads) = scenario.workload.as_mut().map(|workload| &mut workload.reads) {
                reads.log += take(&mut reads.follower);
                if feature == Feature::Reads {
                    reads.log += take(&mut reads.read_index) + take(&mut reads.lease);
                }
            }
        }
        _ => {}
    }
}
