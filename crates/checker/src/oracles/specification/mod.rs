//! **Conformance**: each step of a node follows Raft's rules, given what the node has received.
//!
//! The other oracles wait for harm. These rules find the wrong decision itself.
//!
//! | module in `rules/` | rules | source |
//! |---|---|---|
//! | `terms.rs` | all nodes | Raft Figure 2, §5.1 |
//! | `votes.rs` | the receiver of RequestVote and PreVote | Raft §5.2, §5.4.1 |
//! | `candidates.rs` | candidates | Raft §5.2 |
//! | `timers.rs` | the election timer | Raft §5.2 |
//! | `followers.rs` | the receiver of AppendEntries and InstallSnapshot | Raft §5.3, §7 |
//! | `leaders.rs` | leaders, with their learners and new members | Raft §5.2, §5.3, §6 |
//! | `pre_votes.rs` | PreVote | thesis §9.6 |
//! | `check_quorum.rs` | CheckQuorum | thesis §4.2.3, §6.2 |
//! | `transfers.rs` | leadership transfer | thesis §3.10 |
//! | `reads.rs` | reads that bypass the log | thesis §6.4 |
//! | `limits.rs` | the window, and uncommitted bytes | the node's options |
//!
//! `records.rs` passes each record to its rules. A step fails only if no legal design explains it:
//!
//! - A **permission** says what a node may do. It credits the node with everything that was delivered, and
//!   takes an undescribed message for whatever would allow the step.
//! - A **duty** says what a node must do. A node may queue or drop any single message, so it must have
//!   ignored several, and a deadline must have passed on its [`Clock`](clock::Clock).
//! - A quorum is counted only in a committed configuration. Before that, designs differ.
//! - An operation of the implementation may change any option, so it ends the node's duties and most rules of
//!   its features until it restarts.
//! - A rule that needs exact logs or roles is off for a program whose records are inferred.
//!
//! A broken rule [does not end the run](Violations::defer).
//!
//! To add a rule, add its row and its words to `violation/conformance*.rs` of `seaworthy-record`, its runs to
//! `tests/`, and its row to `docs/checks.md`. Then run the example libraries and `designs`.

mod clock;
mod links;
mod rules;
#[cfg(test)]
mod tests;

use super::Violations;
use crate::cluster_state::ClusterState;
use core::hash::{Hash, Hasher};
use rules::{Knowledge, NodeStep, Shared};
use seaworthy_record::raft::{Protocol, Shown};
use seaworthy_record::record::{Directive, Intervention, MessageFacts, NodeRules, Note, Record};
use sim_core::{Fault, Interest, MessageId, ProcessId, RecordKind, Span, Stamp, VirtualTime};

/// The oracle for [`Property::Conformance`](seaworthy_record::violation::Property::Conformance), and for the
/// rules of declared features.
#[derive(Clone, Debug)]
pub(super) struct Specification {
    /// By node.
    nodes: Vec<Knowledge>,
    /// By node: the rules from its next start on.
    protocols: Vec<Protocol>,
    shared: Shared,
    /// When the deadlines are checked next.
    next_audit: VirtualTime,
}

/// Hashes nothing: the exhaustive search has no time, so it switches these rules off.
impl Hash for Specification {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Specification {
    /// The kinds of record that it needs besides those of the cluster state.
    pub(super) const INTEREST: Interest = Interest::of(&[
        RecordKind::Sent,
        RecordKind::Delivered,
        RecordKind::TimerSet,
        RecordKind::TimerFired,
        RecordKind::WriteIssued,
        RecordKind::Injected,
    ]);

    /// Returns the specification for nodes with these rules, unless a node has no protocol.
    pub(super) fn new(rules: &[NodeRules]) -> Option<Self> {
        let protocols: Vec<Protocol> = rules.iter().map(|rules| rules.protocol).collect::<Option<_>>()?;
        Some(Self {
            nodes: protocols.iter().map(|protocol| Knowledge::new(*protocol)).collect(),
            shared: Shared::new(&protocols),
            protocols,
            next_audit: VirtualTime::ZERO,
        })
    }

    /// Takes the rules that hold for each node from its next start on.
    pub(super) fn change_rules(&mut self, rules: &[NodeRules]) {
        for (protocol, rules) in self.protocols.iter_mut().zip(rules) {
            *protocol = rules.protocol.unwrap_or(*protocol);
        }
        self.shared.add_options(&self.protocols);
    }

    /// Returns why some rules are off, if the nodes show too little.
    pub(super) fn gap(&self, cluster: &ClusterState) -> Option<&'static str> {
        let has_replicated =
            self.shared.has_acknowledgements && cluster.those(|node| node.commit > 1).count() > 1;
        let shows = |shown| self.protocols.iter().any(|protocol| protocol.shown == shown);
        if shows(Shown::Messages) {
            Some("the nodes do not show their roles")
        } else if shows(Shown::Roles) {
            Some("the program does not show its exact log")
        } else if self.shared.has_undescribed_messages {
            Some("some messages are undescribed")
        } else if has_replicated && !self.shared.shows_match_index {
            Some("no response is described with a match index")
        } else {
            None
        }
    }

    #[inline(always)]
    fn step<'a>(
        &'a mut self,
        stamp: Stamp,
        id: ProcessId,
        cluster: &'a ClusterState,
        violations: &'a mut Violations,
    ) -> Option<NodeStep<'a>> {
        let node = cluster.node(id).filter(|node| node.up)?;
        let own = self.nodes.get_mut(id.index())?;
        let now = own.clock.read(stamp.at);
        Some(NodeStep { stamp, now, id, node, own, shared: &mut self.shared, cluster, violations })
    }

    /// Checks a message that arrives.
    #[inline(never)]
    pub(super) fn delivered(
        &mut self,
        stamp: Stamp,
        id: &MessageId,
        facts: &MessageFacts,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        self.audit_if_due(stamp, cluster, violations);
        if id.from.index() < self.nodes.len()
            && let Some(mut step) = self.step(stamp, id.to, cluster, violations)
        {
            step.receive(id, facts);
        }
    }

    /// Checks a message that leaves.
    #[inline(never)]
    pub(super) fn sent(
        &mut self,
        stamp: Stamp,
        id: &MessageId,
        facts: &MessageFacts,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        if id.to.index() < self.nodes.len()
            && let Some(mut step) = self.step(stamp, id.from, cluster, violations)
        {
            step.send(id, facts);
        }
    }

    /// Checks a note before the cluster state takes it in.
    #[inline(never)]
    pub(super) fn noted(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        note: &Note,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        if let Some(mut step) = self.step(stamp, process, cluster, violations) {
            step.note(note);
        }
    }

    /// Returns whether an entry that is appended at the end of a log concerns a rule.
    #[inline]
    pub(super) fn watches_appends(&self) -> bool {
        self.shared.commands.are_known()
    }

    /// Follows a record that is neither a message nor a note, before the cluster state takes it in.
    #[inline(never)]
    pub(super) fn observe(
        &mut self,
        stamp: Stamp,
        record: &Record,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        match *record {
            Record::WriteIssued { process, write } => {
                self.change(process, |own| own.clock.begin_write(stamp.at, write));
            }
            Record::WriteDurable { process, write } | Record::WriteFailed { process, write, .. } => {
                self.change(process, |own| own.clock.end_write(stamp.at, write));
            }
            Record::TimerSet { process, timer, due } => {
                if let Some(mut step) = self.step(stamp, process, cluster, violations) {
                    step.set_timer(timer, due);
                }
            }
            Record::TimerFired { process, .. } => {
                self.audit_if_due(stamp, cluster, violations);
                if let Some(mut step) = self.step(stamp, process, cluster, violations) {
                    step.fire_timer();
                }
            }
            _ => self.observe_rare(stamp, record, cluster, violations),
        }
    }

    #[cold]
    fn observe_rare(
        &mut self,
        stamp: Stamp,
        record: &Record,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        // A cluster that does nothing has no other records.
        self.audit_if_due(stamp, cluster, violations);

        let at = stamp.at;
        match *record {
            Record::Booted { process, .. } => {
                let count = self.nodes.len();
                if let Some(own) = self.nodes.get_mut(process.index()) {
                    own.restart(self.protocols[process.index()], count, at);
                }
            }
            Record::Crashed { process, .. } => self.confirm_suspicion(stamp, process, cluster, violations),
            Record::Paused { process } => self.change(process, |own| own.clock.set_paused(at, true)),
            Record::Resumed { process } => self.change(process, |own| own.clock.set_paused(at, false)),
            Record::Injected { fault: Fault::SetDisk { process, ref quality } } => {
                self.change(process, |own| own.clock.allow_notice(quality.notice.longest()));
            }
            Record::Injected { fault: Fault::SetClock { process, clock } } => self.change(process, |own| {
                own.clock.change(at, clock);
                own.prompt(own.clock.read(at));
            }),
            // Its messages no longer show what it means to send to each node.
            Record::Injected { fault: Fault::Redirect { from, .. } } => {
                self.intervene(at, from, Intervention::Operation, cluster);
            }
            _ => match Directive::of(record) {
                Some(&Directive::Intervention { node, kind }) => self.intervene(at, node, kind, cluster),
                Some(&Directive::CommandSize { command, bytes }) => self.shared.commands.add(command, bytes),
                Some(Directive::End { .. }) => {
                    for id in cluster.those(|node| node.up) {
                        self.confirm_suspicion(stamp, id, cluster, violations);
                    }
                }
                _ => {}
            },
        }
    }

    /// Reports a step that the node has had time to explain, before its records end.
    fn confirm_suspicion(
        &mut self,
        stamp: Stamp,
        id: ProcessId,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        if let Some(mut step) = self.step(stamp, id, cluster, violations) {
            step.confirm_suspicion();
        }
    }

    fn intervene(&mut self, at: VirtualTime, node: ProcessId, kind: Intervention, cluster: &ClusterState) {
        let Some((own, state)) = self.nodes.get_mut(node.index()).zip(cluster.node(node)) else { return };
        own.prompt(own.clock.read(at));
        self.shared.transfers.excuse(node);
        match kind {
            Intervention::Prompt => {}
            Intervention::Transfer => self.shared.transfers.allow(state.term),
            Intervention::Operation => {
                own.is_administered = true;
                self.shared.is_administered = true;
            }
            Intervention::HoldTimers => own.clock.set_held(at, true),
            Intervention::ReleaseTimers => own.clock.set_held(at, false),
            Intervention::Shutdown => {
                own.is_administered = true;
                own.clock.stop(at);
            }
        }
    }

    #[inline(always)]
    fn change(&mut self, process: ProcessId, change: impl FnOnce(&mut Knowledge)) {
        if let Some(own) = self.nodes.get_mut(process.index()) {
            change(own);
        }
    }

    #[inline(always)]
    fn audit_if_due(&mut self, stamp: Stamp, cluster: &ClusterState, violations: &mut Violations) {
        if stamp.at >= self.next_audit {
            self.audit(stamp, cluster, violations);
        }
    }

    /// Checks the duties that no message reminds a node of, once in each longest election timeout.
    #[cold]
    fn audit(&mut self, stamp: Stamp, cluster: &ClusterState, violations: &mut Violations) {
        let timeouts = self.protocols.iter().map(|protocol| protocol.election_timeout.1);
        self.next_audit = stamp.at.after(timeouts.min().unwrap_or(Span::ZERO));
        for id in cluster.those(|node| node.up) {
            if let Some(mut step) = self.step(stamp, id, cluster, violations) {
                step.audit();
            }
        }
    }
}
