//! Configuration changes, through each of openraft's calls and each form of `ChangeMembers`.

use crate::node::OpenRaft;
use crate::node::requests::refusal;
use crate::server::Raft;
use crate::types::{Content, Membership, NO_NODE, Types, membership};
use openraft::errors::ClientWriteError;
use openraft::raft::{ChangeMembershipRequest, Precondition};
use openraft::rt::WatchReceiver;
use seaworthy::node::{
    BadChange, Change, ChangeRequest, Configuration, EntryKind, Host, Node, NodeId, Refusal, Role, Transition,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

type ChangeMembers = openraft::ChangeMembers<u16, ()>;

enum ChangeCall {
    Append(Membership, Content),
    AddLearner {
        node: u16,
        blocks: bool,
    },
    Plain(ChangeMembers),
    Conditional(ChangeMembers),
    /// The payload is the joint configuration, which says whether the outgoing voters become learners.
    WithPayload(ChangeMembers, Configuration),
}

impl ChangeCall {
    fn append(configuration: Configuration) -> Self {
        Self::Append(membership(&configuration), Content::of(configuration))
    }

    /// Returns the configuration at the end of the call. The error is `None` if openraft has stopped.
    async fn make(
        self,
        raft: &Raft,
        conditions: Vec<Precondition<Types>>,
    ) -> Result<Option<Membership>, Option<ClientWriteError<Types>>> {
        let result = match self {
            Self::Append(members, content) => raft.append_membership(members, content, conditions).await,
            Self::AddLearner { node, blocks } => raft.add_learner(node, (), blocks).await,
            Self::Plain(change) => raft.change_membership(change, false).await,
            Self::Conditional(change) => raft.change_membership_if(change, false, conditions).await,
            Self::WithPayload(change, joint) => {
                let request = ChangeMembershipRequest::new(change, !joint.learners_next().is_empty())
                    .with_payload(Content::of(joint), Content(EntryKind::Noop))
                    .with_preconditions(conditions);
                raft.change_membership_with_payload(request).await.map(|outcome| outcome.uniform)
            }
        };
        result.map(|response| response.membership).map_err(|error| error.into_api_error())
    }
}

impl OpenRaft {
    pub(super) fn change(&mut self, request: &ChangeRequest) {
        let current = self.configuration();
        let reason = match current.changed(request) {
            Ok(next) => match self.draw_call(&current, request) {
                Some(call) => self.start_change(call, Some(&next.left())),
                None => self.start_change(ChangeCall::append(next.clone()), Some(&next)),
            },
            Err(BadChange::NoVoters) => {
                let change = ChangeMembers::RemoveVoters(ids(current.voters()));
                self.start_change(ChangeCall::Conditional(change), None)
            }
            // openraft takes this request, and appends the same configuration again.
            Err(BadChange::NotJoint) if self.choices.passes_invalid_calls => {
                let change = ChangeMembers::AddVoterIds([].into());
                self.start_change(ChangeCall::Conditional(change), Some(&current))
            }
            Err(bad) => self.try_second_change(&current, request).or_else(|| Some(self.own_refusal(bad))),
        };

        if let Some(reason) = reason {
            self.server.lock().host.refuse(reason);
        }
    }

    fn own_refusal(&self, bad: BadChange) -> Refusal {
        let leads = self.server.lock().role == Role::Leader;
        if leads { Refusal::BadChange(bad) } else { Refusal::NotLeader { leader: self.leader() } }
    }

    /// Passes on a change during a joint configuration, if openraft must refuse it. A leader that has
    /// committed the first would enter a second joint configuration, which the checks do not allow.
    fn try_second_change(&mut self, current: &Configuration, request: &ChangeRequest) -> Option<Refusal> {
        if !(self.choices.passes_invalid_calls && current.is_joint() && self.is_idle()) {
            return None;
        }
        let request = ChangeRequest { transition: Transition::Implicit, ..request.clone() };
        let next = current.left().changed(&request).ok()?;

        let server = self.server.lock();
        let must_refuse = server.role != Role::Leader || server.configuration.0 > server.commit;
        drop(server);
        if must_refuse { self.start_change(ChangeCall::append(next), None) } else { None }
    }

    /// Leaves a committed joint configuration that no call is about to leave. After a refusal, the next event
    /// retries.
    pub(super) fn leave_joint(&mut self) {
        let server = self.server.lock();
        let (index, configuration) = &server.configuration;
        if !configuration.auto_leave()
            || server.role != Role::Leader
            || *index > server.commit
            || server.changes > 0
        {
            return;
        }

        let left = configuration.left();
        let call = if self.choices.varies_changes && configuration.learners_next().is_empty() {
            ChangeCall::Plain(ids(left.voters()).into())
        } else {
            ChangeCall::append(left.clone())
        };
        drop(server);
        if self.is_idle() {
            self.start_change(call, Some(&left));
        }
    }

    /// Appends the current configuration again.
    pub(super) fn repeat_configuration(&mut self) {
        let current = self.configuration();
        if current.is_joint() {
            return;
        }

        if self.coin() && self.is_idle() {
            let node = self.pick(&Vec::from_iter(current.members())).0;
            self.start_change(ChangeCall::AddLearner { node, blocks: true }, Some(&current));
        } else {
            let members = nodes(current.members().map(|node| node.0));
            let change = self.pick(&[
                ChangeMembers::AddNodes(members.clone()),
                ChangeMembers::SetNodes(members),
                ChangeMembers::RemoveVoters([NO_NODE].into()),
                ChangeMembers::Batch(Vec::new()),
            ]);
            self.start_change(ChangeCall::Conditional(change), Some(&current));
        }
    }

    /// Asks for changes that openraft must refuse.
    pub(super) fn request_invalid_changes(&self) {
        let current = self.configuration();
        let strangers = Configuration::of_voters(&[NodeId(NO_NODE)]).expect("one voter is enough");
        let mut calls = vec![
            (ChangeCall::Plain(ChangeMembers::AddVoterIds([NO_NODE].into())), None),
            (ChangeCall::Plain(ChangeMembers::ReplaceAllVoters([].into())), None),
            (ChangeCall::Plain(ChangeMembers::ReplaceAllNodes([].into())), None),
            (ChangeCall::append(strangers), None),
            (ChangeCall::append(Configuration::default()), None),
        ];
        for unmet in [
            Precondition::CommittedLeaderId { committed_leader_id: 0.into() },
            Precondition::LastLogId { last_log_id: None },
            Precondition::LastMembershipLogId { last_membership_log_id: None },
        ] {
            calls.push((ChangeCall::Conditional(ids(current.voters()).into()), Some(unmet)));
        }

        self.spawn(|raft| async move {
            for (call, condition) in calls {
                let result = call.make(&raft, Vec::from_iter(condition)).await;
                let was_appended =
                    matches!(result, Ok(_) | Err(Some(ClientWriteError::LogEntryDiscarded(_))));
                assert!(!was_appended, "openraft refuses an invalid change");
            }
        });
    }

    fn configuration(&self) -> Arc<Configuration> {
        Arc::clone(&self.server.lock().configuration.1)
    }

    /// Starts a call that must end in `goal`, or fail. Returns the refusal, if it comes at once.
    fn start_change(&mut self, call: ChangeCall, goal: Option<&Configuration>) -> Option<Refusal> {
        // The call may wait in openraft's queue, and fits only the configuration that it was made for.
        let known = Arc::clone(&self.metrics.borrow_watched().membership_config);
        if known.log_id().is_some() && *known.membership() != membership(&self.configuration()) {
            return Some(Refusal::Busy);
        }
        let mut conditions =
            vec![Precondition::LastMembershipLogId { last_membership_log_id: *known.log_id() }];
        if matches!(call, ChangeCall::Conditional(_)) {
            let server = self.server.lock();
            conditions.push(Precondition::CommittedLeaderId {
                committed_leader_id: server.disk.hard.term.0.into(),
            });
            conditions.push(Precondition::LastLogId { last_log_id: Some(server.last_log_id()) });
        }

        let goal = goal.map(membership);
        let server = self.server.clone();
        let leaves_joint = !matches!(call, ChangeCall::Append(..) | ChangeCall::AddLearner { .. });
        let mut task = self.spawn(|raft| async move {
            server.lock().changes += u32::from(leaves_joint);
            let result = call.make(&raft, conditions).await;
            server.lock().changes -= u32::from(leaves_joint);
            match result {
                Ok(reached) => assert!(reached == goal, "a change ends in the requested configuration"),
                Err(error) => return refusal(&error?),
            }
            None
        });
        self.runtime.run_until_idle();
        task.try_join().flatten()
    }

    /// Draws a call in which openraft computes the configurations, if one can express the request.
    fn draw_call(&mut self, current: &Configuration, request: &ChangeRequest) -> Option<ChangeCall> {
        if !self.choices.varies_changes || request.transition == Transition::Explicit || current.is_joint() {
            return None;
        }
        let joint =
            current.changed(&ChangeRequest { transition: Transition::Implicit, ..request.clone() }).ok()?;
        let leaving = ids(current.voters()).difference(&ids(joint.voters())).count();
        let retained = joint.learners_next().len();
        if retained > 0 && retained < leaving {
            return None;
        }

        let change = self.draw_form(current, &joint);
        Some(match request.changes[..] {
            _ if retained > 0 || !self.is_idle() => ChangeCall::WithPayload(change, joint),
            [Change::AddLearner(node)] if self.coin() => {
                ChangeCall::AddLearner { node: node.0, blocks: self.coin() }
            }
            _ if self.coin() => ChangeCall::Plain(change),
            _ => ChangeCall::Conditional(change),
        })
    }

    /// Draws one of the ways to describe the step to a joint configuration.
    fn draw_form(&self, current: &Configuration, joint: &Configuration) -> ChangeMembers {
        let [old, new] = [current, joint].map(|one| BTreeSet::from_iter(one.members().map(|node| node.0)));
        let voters = ids(joint.voters());
        let added = &voters - &ids(current.voters());
        let removed = ChangeMembers::RemoveVoters(&ids(current.voters()) - &voters);
        let gone = ChangeMembers::RemoveNodes(&old - &new);
        let joined = &new - &old;

        ChangeMembers::Batch(self.pick(&[
            vec![ChangeMembers::ReplaceAllNodes(nodes(new)), ChangeMembers::ReplaceAllVoters(voters)],
            vec![
                ChangeMembers::SetNodes(nodes(&joined - &added)),
                removed.clone(),
                ChangeMembers::AddVoters(nodes(added.clone())),
                gone.clone(),
            ],
            vec![gone, ChangeMembers::AddNodes(nodes(joined)), ChangeMembers::AddVoterIds(added), removed],
        ]))
    }
}

fn ids(nodes: &[NodeId]) -> BTreeSet<u16> {
    nodes.iter().map(|node| node.0).collect()
}

fn nodes(ids: impl IntoIterator<Item = u16>) -> BTreeMap<u16, ()> {
    ids.into_iter().map(|id| (id, ())).collect()
}
