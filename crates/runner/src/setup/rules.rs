//! Translates what a node declares, and its options, into the rules by which the oracles check it.

use super::disks;
use crate::kind::NodeKind;
use seaworthy_checker::cluster_state::Differences;
use seaworthy_node::{BUILTIN, Declaration, Difference, Feature};
use seaworthy_record::raft::{MessageLimits, Protocol, SendLimits, Shown, WithoutQuorum};
use seaworthy_record::record::NodeRules;
use seaworthy_scenario::{RaftOptions, Scenario};
use sim_core::{ProcessId, Span};

/// The longest election timeouts, and the calls without a reply, after which a thread has noticed that its
/// heartbeats have no purpose.
const NOTICE_TIMEOUTS: u64 = 3;
const LOST_CALLS: u64 = 4;

/// Returns how a node is checked.
pub(crate) fn rules(
    scenario: &Scenario,
    id: ProcessId,
    kind: &dyn NodeKind,
    raft: &RaftOptions,
) -> NodeRules {
    let node = kind.declaration();
    NodeRules {
        is_lenient: (!scenario.strict && node.name() != BUILTIN) || node.abilities().has_inferred_records,
        program: node.recognition().cloned(),
        unreported: kind.unreported().to_vec(),
        differences: Differences::of(|difference| node.differs(difference)),
        send_limits: send_limits(node, raft),
        protocol: (!node.abilities().is_opaque).then(|| protocol(scenario, id, node, raft)),
    }
}

/// Returns how much a leader may send. An option limits only a node that has its feature.
fn send_limits(node: &Declaration, raft: &RaftOptions) -> Option<SendLimits> {
    let limit = |feature, option: Option<u64>| match option {
        Some(most) if node.has(feature) => most,
        _ => u64::MAX,
    };

    // Only a node that survives large commands must state the true size of its messages.
    let bytes = if node.has(Feature::Operations) { raft.bytes_per_append } else { None };
    let message = Some(MessageLimits {
        entries: if node.has(Feature::EntriesPerAppend) { raft.entries_per_append } else { u32::MAX },
        bytes: limit(Feature::BytesPerAppend, bytes),
        chunk: if node.has(Feature::SnapshotChunks) { raft.snapshot_chunk } else { u32::MAX },
    });

    if node.has(Feature::FlowControl) {
        Some(SendLimits {
            messages: limit(Feature::InFlightMessages, Some(raft.in_flight_messages.into())),
            bytes: limit(Feature::InFlightBytes, raft.in_flight_bytes),
            overdue: raft.election_timeout.1,
            message,
        })
    } else if node.has(Feature::EntriesPerAppend) || node.has(Feature::SnapshotChunks) {
        Some(SendLimits { messages: u64::MAX, bytes: u64::MAX, overdue: Span::ZERO, message })
    } else {
        None
    }
}

/// Returns the variant of Raft that a node follows.
fn protocol(scenario: &Scenario, id: ProcessId, node: &Declaration, raft: &RaftOptions) -> Protocol {
    let checks_quorum = node.has(Feature::CheckQuorum) && raft.check_quorum;
    let without_quorum = if node.differs(Difference::PausesWithoutQuorum) {
        WithoutQuorum::Unknown
    } else if checks_quorum || node.differs(Difference::AlwaysChecksQuorum) {
        WithoutQuorum::StepsDown
    } else if node.has(Feature::CheckQuorum) {
        WithoutQuorum::Leads
    } else {
        WithoutQuorum::Unknown
    };

    let shown = match (node.abilities().has_inferred_records, node.shows_status()) {
        (false, _) if node.abilities().hides_roles => Shown::Messages,
        (false, _) => Shown::State,
        (true, true) => Shown::Roles,
        (true, false) => Shown::Messages,
    };

    let (shortest, longest) = raft.election_timeout;
    let lost_calls = scenario.program.call_timeout.unwrap_or(shortest).times(LOST_CALLS);
    Protocol {
        shown,
        heartbeat: raft.heartbeat,
        election_timeout: raft.election_timeout,
        write_notice: disks::quality(&scenario.storage.of(id.0)).notice.longest(),
        pre_vote: (node.has(Feature::PreVote) && raft.pre_vote) || node.differs(Difference::AlwaysPreVotes),
        without_quorum,
        is_sticky: checks_quorum,
        lease_reads: raft.lease_reads,
        has_priority: node.has(Feature::Priority) && raft.priority != 0,
        uncommitted_bytes: if node.has(Feature::UncommittedBytes) { raft.uncommitted_bytes } else { None },
        in_flight_messages: (node.has(Feature::InFlightMessages) && !node.has(Feature::FlowControl))
            .then_some(raft.in_flight_messages),
        starts_elections: node.starts_elections(),
        heartbeats_end: node.ends_heartbeats().then(|| longest.times(NOTICE_TIMEOUTS).plus(lost_calls)),
    }
}
