//! Describes a cluster that a check has waited for in vain: the state of its nodes, and what keeps failing
//! between them.

use super::loops::Loop;
use super::votes::Votes;
use crate::cluster::{Cluster, Reach};
use crate::marks::begins_check;
use crate::records::Records;
use crate::text::many;
use crate::words::notes::configuration;
use indexmap::IndexMap;
use seaworthy_checker::cluster_state::{ClusterState, NodeState};
use seaworthy_record::record::{Members, MessageFacts, Note, Record, Role};
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::{Property, Violation, node_list};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Fault, ProcessId};

/// The most nodes, and the most obstacles, that are listed.
const LINES_MAX: usize = 7;

/// The most refusals that are decisive.
const REFUSALS_MAX: usize = 2;

/// What a node refuses, the most suspicious first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Refused {
    Entries,
    AllowedVote,
    OtherVote,
}

/// What a node has asked of another one, and how that one answered.
#[derive(Default)]
struct Link {
    sent: u64,
    arrived: u64,
    /// Requests for votes and pre-votes that arrived.
    requests: u64,
    /// How many of them were for pre-votes.
    pre_votes: u64,
    grants: u64,
    refusals: u64,
    /// The reason of the last refusal.
    reason: Option<String>,
    /// AppendEntries that arrived, and those of them with entries.
    appends: u64,
    with_entries: u64,
    acknowledgements: u64,
    rejections: u64,
    /// The index of the last rejection.
    rejected: u64,
    chunks: u64,
    installs: u64,
    /// Calls to a program that it has answered with an error.
    errors: u64,
    /// The messages that are not recognised, and may be answers.
    unknown: u64,
}

/// What happened in the loop.
#[derive(Default)]
struct Traffic {
    links: SmallMap<(ProcessId, ProcessId), Link>,
    campaigns: u64,
    leaders: u64,
    /// The voters whose votes have reached each candidate in time, by its term.
    votes: SmallMap<ProcessId, SmallMap<u64, SmallSet<ProcessId>>>,
    /// In which record nodes have stopped by themselves, at any time, and why.
    stopped: SmallMap<ProcessId, (u64, String)>,
    /// The record and the index of the last snapshot that each program has acknowledged since its start.
    snapshots: SmallMap<ProcessId, (u64, u64)>,
    /// The first record of the loop with each kind of refusal, by the link of the request.
    first_refusals: SmallMap<(Refused, (ProcessId, ProcessId)), u64>,
}

/// The state of a cluster when a wait failed.
#[derive(Default)]
pub(crate) struct FailedWait {
    /// Which nodes the liveness check has healed.
    pub(crate) healing: Option<String>,
    /// A heading, and the state of the nodes. Empty if the initial disks are not known.
    pub(crate) nodes: Vec<String>,
    /// A heading, and what keeps failing.
    pub(crate) obstacles: Vec<String>,
    /// The first record in which a healed node has stopped for good.
    pub(crate) stop: Option<u64>,
    /// The records that show the refusals among the obstacles, and snapshots that are not used.
    pub(super) refusals: Vec<u64>,
}

impl FailedWait {
    /// Describes the nodes at the violation, and the obstacles in the second half of a loop.
    pub(super) fn of(run: Records<'_>, violation: &Violation, repeated: Option<&Loop>) -> Self {
        let mut votes = Votes::new(run);
        let mut cluster = run.cluster();
        let mut traffic = Traffic::default();
        let mut began = None;
        for (stamp, record) in run.up_to(violation.record) {
            let reason = votes.observe(*stamp, record);
            cluster.apply(record);
            traffic.note_stops(stamp.number, record);
            if run.has_inferred_records() {
                traffic.note_snapshots(stamp.number, record);
            }
            if repeated.is_some_and(|repeated| stamp.number >= repeated.begin) {
                traffic.note_refusal(stamp.number, record, &votes);
            }
            if repeated.is_some_and(|repeated| stamp.number >= repeated.second_half) {
                began.get_or_insert(stamp.at);
                traffic.count(record, reason, &votes.state);
            }
        }

        let healed = healed(run, violation);
        let is_relied_on = |node: &ProcessId| healed.is_empty() || healed.contains(node);
        let stop = traffic
            .stopped
            .iter()
            .filter(|(node, _)| is_relied_on(node))
            .map(|(_, (record, _))| *record)
            .min();
        let mut wait = Self { healing: healing(run.nodes, &healed), stop, ..Self::default() };

        if !votes.unknown_logs.is_empty() {
            return wait;
        }
        let is_unused =
            |node: &ProcessId, index| votes.state.node(*node).is_some_and(|it| it.applied < index);
        traffic.snapshots.retain(|node, (_, index)| is_unused(node, *index));
        wait.refusals.extend(traffic.snapshots.values().map(|(record, _)| *record).take(REFUSALS_MAX));

        wait.nodes = nodes(run, &votes.state, &cluster);
        wait.nodes.extend(traffic.snapshots.iter().map(|(node, (_, index))| {
            format!(
                "  node {node} has acknowledged a snapshot up to index {index}, which has not reached its \
                 state machine"
            )
        }));
        let Some(began) = began else { return wait };

        let is_stuck = violation.property == Property::Convergence;
        if is_stuck {
            // The liveness check cuts off the nodes that it does not heal.
            let is_healed =
                |node: &ProcessId| node.0 >= run.nodes || cluster.mark(*node).reach != Reach::Isolated;
            traffic.links.retain(|(from, to), _| is_healed(from) && is_healed(to));
        }

        // A scenario may wait for anything, so its obstacle may be another one.
        let what = if is_stuck { "Why the cluster is stuck" } else { "What keeps failing" };
        let heading = format!("{what} (counted from {} on):", time(began.nanos()));
        let lasting = traffic.lasting_refusals();
        // A diagram labels a message if its arrival is decisive.
        let arrival = lasting.first().and_then(|sent| delivery(run, violation, *sent));
        wait.refusals.extend(lasting.into_iter().chain(arrival));
        wait.obstacles = listed(&heading, traffic.obstacles(&votes.state, run.shows_disks()));
        wait
    }

    pub(super) fn lines(&self) -> Vec<String> {
        self.healing.iter().chain(&self.nodes).chain(&self.obstacles).cloned().collect()
    }
}

/// Returns the record that delivers the message which the record `sent` sends.
fn delivery(run: Records<'_>, violation: &Violation, sent: u64) -> Option<u64> {
    let (_, Record::Sent { id: message, .. }) = run.up_to(sent).last()? else { return None };
    let delivers = |record: &Record| matches!(record, Record::Delivered { id, .. } if id == message);
    run.up_to(violation.record).iter().find(|(_, record)| delivers(record)).map(|(stamp, _)| stamp.number)
}

/// Returns the nodes that the liveness check has healed, in order.
fn healed(run: Records<'_>, violation: &Violation) -> Vec<ProcessId> {
    let records = run.up_to(violation.record).iter().map(|(_, record)| record);
    let check = records.skip_while(|record| !begins_check(record));
    let healed = check.filter_map(|record| match record {
        Record::Injected { fault: Fault::HealDisk { process } } => Some(*process),
        _ => None,
    });
    Vec::from_iter(healed.collect::<SmallSet<_>>())
}

fn healing(nodes: u16, healed: &[ProcessId]) -> Option<String> {
    let others: Vec<ProcessId> = ProcessId::all(nodes).filter(|node| !healed.contains(node)).collect();
    match (healed, &others[..]) {
        ([], _) => None,
        (_, []) => Some("The liveness check healed all nodes.".to_string()),
        _ => Some(format!(
            "The liveness check healed {}, a quorum, and left {} broken on purpose.",
            node_list(healed),
            node_list(&others)
        )),
    }
}

/// Describes the nodes. Those in the same state share a line.
fn nodes(run: Records<'_>, state: &ClusterState, cluster: &Cluster) -> Vec<String> {
    let mut groups: IndexMap<String, Vec<ProcessId>> = IndexMap::new();
    for (id, node) in ProcessId::all(run.nodes).zip(&state.nodes) {
        groups.entry(node_line(id, node, cluster, run.nodes, run.shows_disks())).or_default().push(id);
    }
    let nodes = groups.iter().map(|(line, nodes)| format!("{}: {line}", node_list(nodes)));
    let source = if run.has_inferred_records() { ", as they have last shown themselves" } else { "" };
    listed(&format!("The nodes at the end{source}:"), nodes.collect())
}

fn listed(heading: &str, mut lines: Vec<String>) -> Vec<String> {
    if lines.len() > LINES_MAX {
        let more = lines.drain(LINES_MAX - 1..).count();
        lines.push(format!("and {more} more lines"));
    }
    let heading = (!lines.is_empty()).then(|| heading.to_string());
    heading.into_iter().chain(lines.iter().map(|line| format!("  {line}"))).collect()
}

fn node_line(id: ProcessId, node: &NodeState, cluster: &Cluster, nodes: u16, is_log_known: bool) -> String {
    let mark = cluster.mark(id);
    let mut line = mark.standing.name().to_string();
    if node.up {
        let NodeState { term, commit, applied, .. } = node;
        line += &format!(" in term {term}");
        if is_log_known {
            line += &format!(", last index {}, commit index {commit}", node.log.last_index());
        }
        if applied != commit || !is_log_known {
            line += &format!(", applied index {applied}");
        }
        if *node.members != Members::voters(nodes) {
            line += &format!(", with {}", configuration(&node.members));
        }
    }

    line + match mark.reach {
        Reach::Everybody => "",
        Reach::Side(_) => ", on one side of a partition",
        Reach::Partly => ", some links cut",
        Reach::Isolated => ", cut off",
    }
}

impl Traffic {
    fn note_stops(&mut self, number: u64, record: &Record) {
        match record {
            Record::Noted { process, note: Note::StorageFailed { what } | Note::StorageCorrupt { what } } => {
                self.stopped.insert(*process, (number, escaped(what)));
            }
            Record::Noted { process, note: Note::InvalidSnapshot { what } } => {
                self.stopped.insert(
                    *process,
                    (number, format!("it received an invalid snapshot: {}", escaped(what))),
                );
            }
            Record::Booted { process, .. } => {
                self.stopped.remove(process);
            }
            _ => {}
        }
    }

    fn note_snapshots(&mut self, number: u64, record: &Record) {
        match record {
            Record::Sent {
                id,
                facts: MessageFacts::InstallSnapshotResponse { index, installed: true, .. },
                ..
            } => {
                self.snapshots.insert(id.from, (number, *index));
            }
            Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                self.snapshots.remove(process);
            }
            _ => {}
        }
    }

    fn note_refusal(&mut self, number: u64, record: &Record, votes: &Votes) {
        let Record::Sent { id, facts, .. } = record else { return };
        let refused = match facts {
            _ if votes.unexplained == Some(number) => Refused::AllowedVote,
            MessageFacts::RequestVoteResponse { granted: false, .. }
            | MessageFacts::PreVoteResponse { granted: false, .. } => Refused::OtherVote,
            MessageFacts::AppendEntriesRefused { .. } => Refused::Entries,
            _ => return,
        };
        self.first_refusals.get_or_insert((refused, (id.to, id.from)), number);
    }

    /// Returns the first refusals of the most suspicious kind, from nodes that never agree.
    fn lasting_refusals(&self) -> Vec<u64> {
        let lasts = |refused: Refused, link: &Link| match refused {
            Refused::Entries => link.rejects_all_entries(),
            Refused::AllowedVote | Refused::OtherVote => link.refuses_all_votes(),
        };
        let lasting = SmallSet::from_iter(
            self.first_refusals
                .iter()
                .filter(|((refused, link), _)| self.links.get(link).is_some_and(|link| lasts(*refused, link)))
                .map(|((refused, _), number)| (*refused, *number)),
        );

        let worst = lasting.first().map(|(refused, _)| refused);
        let alike = lasting.iter().filter(|(refused, _)| Some(refused) == worst);
        alike.take(REFUSALS_MAX).map(|(_, number)| *number).collect()
    }

    fn count(&mut self, record: &Record, reason: Option<String>, state: &ClusterState) {
        match record {
            Record::Noted { note: Note::Role { role: Role::Leader, .. }, .. } => self.leaders += 1,
            Record::Noted { note: Note::Role { role: Role::Candidate, .. }, .. } => self.campaigns += 1,
            Record::Delivered { id, facts } => {
                let link = self.links.get_or_default((id.from, id.to));
                link.arrived += 1;
                match facts {
                    MessageFacts::RequestVote { .. } | MessageFacts::PreVote { .. } => {
                        link.requests += 1;
                        link.pre_votes += u64::from(matches!(facts, MessageFacts::PreVote { .. }));
                    }
                    MessageFacts::AppendEntries { entries, .. } => {
                        link.appends += 1;
                        link.with_entries += u64::from(*entries > 0);
                    }
                    MessageFacts::InstallSnapshot { .. } => link.chunks += 1,
                    MessageFacts::RequestVoteResponse { term, granted: true }
                        if state
                            .node(id.to)
                            .is_some_and(|it| (it.role, it.term) == (Role::Candidate, *term)) =>
                    {
                        self.votes.get_or_default(id.to).get_or_default(*term).insert(id.from);
                    }
                    _ => {}
                }
            }

            Record::Sent { id, facts, .. } => {
                self.links.get_or_default((id.from, id.to)).sent += 1;
                let link = self.links.get_or_default((id.to, id.from));
                match *facts {
                    MessageFacts::RequestVote { .. } | MessageFacts::PreVote { .. } => self.campaigns += 1,
                    MessageFacts::RequestVoteResponse { granted, .. }
                    | MessageFacts::PreVoteResponse { granted, .. } => {
                        link.grants += u64::from(granted);
                        link.refusals += u64::from(!granted);
                        link.reason = reason;
                    }
                    MessageFacts::AppendEntriesAccepted { .. } => link.acknowledgements += 1,
                    MessageFacts::AppendEntriesRefused { prev_index, .. } => {
                        link.rejections += 1;
                        link.rejected = prev_index;
                    }
                    MessageFacts::InstallSnapshotResponse { installed, .. } => {
                        link.installs += u64::from(installed)
                    }
                    other if other == MessageFacts::other("Error", 0) => link.errors += 1,
                    MessageFacts::Other { .. } | MessageFacts::Tcp(_) => link.unknown += 1,
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Describes a node that keeps getting enough votes while no node begins to lead.
    fn unused_wins(&self, node: ProcessId, state: &ClusterState) -> Option<String> {
        let members = &state.node(node)?.members;
        let are_enough = |voters: &&SmallSet<_>| members.is_quorum(|it| it == node || voters.contains(&it));
        let wins = self.votes[&node].values().filter(are_enough).count();
        (self.leaders == 0 && wins > 1).then(|| {
            format!("node {node} receives the votes of a quorum in {wins} terms, but acts as leader in none")
        })
    }

    fn obstacles(&self, state: &ClusterState, are_logs_known: bool) -> Vec<String> {
        let mut found: Vec<_> =
            self.stopped.iter().map(|(node, (_, why))| format!("node {node} has stopped: {why}")).collect();
        let is_up = |id| state.node(id).is_some_and(|node| node.up);
        if !state.nodes.iter().any(|node| node.up && node.members.is_quorum(is_up)) {
            found.push("too few nodes are up for a quorum".to_string());
        }
        if self.leaders > 1 {
            found.push(format!("no leader stays: {} elections were won", self.leaders));
        } else if self.campaigns == 0 && !state.nodes.iter().any(NodeState::leads) {
            found.push("no node leads, and none starts an election".to_string());
        }
        found.extend(self.votes.keys().filter_map(|node| self.unused_wins(*node, state)));

        let mut refusals = Vec::new();
        for ((from, to), link) in &self.links {
            if let Some(sender) = state.node(*from)
                && let Some(receiver) = state.node(*to).filter(|node| node.up)
            {
                if sender.leads() && receiver.term > sender.term && self.leaders == 0 {
                    found.push(format!(
                        "node {from} still leads term {}, but node {to} is in term {}",
                        sender.term, receiver.term
                    ));
                }

                let lacks_entries = are_logs_known
                    && sender.leads()
                    && receiver.term == sender.term
                    && receiver.log.last_index() < sender.log.last_index();
                found.extend(link.unreachable(*from, *to));
                if let Some(refusal) = link.refusals(*from, *to) {
                    refusals.push(found.len());
                    found.push(refusal);
                }
                found.extend(link.obstacles(*from, *to, lacks_entries));
            }
        }

        // A node that lags asks for votes in vain. Why it lags matters more, if there is no room for both.
        if found.len() > LINES_MAX {
            let refusals: Vec<String> = refusals.into_iter().rev().map(|index| found.remove(index)).collect();
            found.extend(refusals.into_iter().rev());
        }
        found
    }
}

/// A single message proves nothing: it or its answer may still be on its way.
impl Link {
    const fn refuses_all_votes(&self) -> bool {
        self.grants == 0 && self.refusals > 1
    }

    const fn rejects_all_entries(&self) -> bool {
        self.acknowledgements == 0 && self.rejections > 1
    }

    fn unreachable(&self, from: ProcessId, to: ProcessId) -> Option<String> {
        let sent = self.sent;
        (self.arrived == 0 && sent > 1)
            .then(|| format!("none of {sent} messages from node {from} reaches node {to}"))
    }

    fn refusals(&self, from: ProcessId, to: ProcessId) -> Option<String> {
        let Self { requests, refusals, .. } = *self;
        let vote = match self.pre_votes {
            0 => "vote",
            all if all == requests => "pre-vote",
            _ => "vote or pre-vote",
        };
        if self.refuses_all_votes() {
            let reason =
                self.reason.as_ref().map(|reason| format!(", the last time {reason}")).unwrap_or_default();
            return Some(format!("node {to} refuses node {from} its {vote} {refusals} times{reason}"));
        }
        (self.grants + refusals + self.errors + self.unknown == 0 && requests > 1)
            .then(|| format!("node {to} answers none of {requests} requests of node {from} for a {vote}"))
    }

    fn obstacles(&self, from: ProcessId, to: ProcessId, lacks_entries: bool) -> Vec<String> {
        let Self { appends, rejections, rejected, chunks, .. } = *self;
        let mut found = Vec::new();
        if self.rejects_all_entries() {
            found.push(format!(
                "node {to} rejects {rejections} AppendEntries of node {from} and accepts none (last at \
                 prevLogIndex {rejected})"
            ));
        } else if self.acknowledgements + rejections + self.errors + self.unknown == 0 && appends > 1 {
            found.push(format!("node {to} answers none of {appends} AppendEntries of node {from}"));
        }

        if self.errors > 1 {
            found.push(format!("node {to} answers {} calls of node {from} with an error", self.errors));
        }
        if chunks > 1 && chunks.abs_diff(self.installs) <= 1 {
            found.push(format!(
                "node {to} gets {chunks} snapshots from node {from}, and acknowledges {}",
                self.installs
            ));
        } else if chunks > 1 {
            let complete = many(self.installs, "snapshot");
            found.push(format!(
                "node {to} gets {chunks} snapshot chunks from node {from}, and reports {complete} as \
                 installed"
            ));
        } else if lacks_entries && appends > 1 && self.with_entries + chunks == 0 {
            found.push(format!(
                "node {to} lacks entries, but gets only heartbeats from its leader, node {from}"
            ));
        }
        found
    }
}
