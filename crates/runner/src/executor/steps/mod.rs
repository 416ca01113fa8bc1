//! Executes the steps of a scenario. `execute.rs` has one arm for each step, and each family of steps has a
//! module.
//!
//! Owns what these modules share.
//!
//! # To add a step
//!
//! 1. In `seaworthy-scenario`: its row in `steps/mod.rs`, its value and checks in the module for its kind,
//!    and an example in `read/advice/examples.rs`. Call its nodes `nodes`. If it needs only one field, give
//!    it a `shorthand!` and a case in `shortest.rs`.
//! 2. Here: its arm in `execute.rs`, its caption in `before_nodes`, and its kind in `marks.rs` if it injects
//!    one kind of fault. It waits with `driver.advance`. Faults and requests give it its result. Other
//!    effects call `result.add_effect`, and one that comes later needs a `Trigger` in `observers/idle/`.
//!    A fault that needs time is an `Impairment` there.
//! 3. In `scenario::adapt`, if some nodes cannot do it.
//! 4. In `seaworthy-fuzz`: its arm in `fault_kinds/`. Draw it, with its durations in `timing.rs`, or list it
//!    in `NOT_DRAWN` of `swarm/tests.rs`.
//! 5. In `tests/it/steps/`, an example that fails without it.

mod clients;
mod commands;
mod disks;
mod elect;
mod execute;
mod flow;
mod links;
mod marks;
mod members;
mod messages;
mod operations;
mod processes;
mod programs;
mod reads;
pub(crate) mod replace;
mod snapshots;
mod stalls;

use crate::adapter::Request;
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use crate::kind::{RunningNode, running};
use crate::observers::Cluster;
use crate::observers::replies::{AssumedRefusal, NodeReply};
use core::fmt;
use seaworthy_node::Difference;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::wording::named_processes;
use seaworthy_record::record::{Directive, Refusal, StepRefusal};
use seaworthy_record::violation::{self, Facts};
use seaworthy_scenario::{Answer, Client, FileSite, Nodes, Step, Target};
use sim_core::{Fault, ProcessId, Span};

/// The immediate response of a node to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Response {
    /// The node is down.
    Down,
    /// The node is paused, and handles the request when it resumes.
    Paused,
    /// The node did not reply at once.
    Silent,
    /// The node answers late, and its silence so far counts as the expected refusal.
    Unanswered,
    /// The node gave an answer that fits both this request and another one.
    Ambiguous,
    /// The node replied.
    Replied(NodeReply),
}

impl Response {
    /// Returns why the node has not taken the request, if that is known.
    const fn refusal(self) -> Option<StepRefusal> {
        match self {
            Self::Down => Some(StepRefusal::Down),
            Self::Replied(NodeReply::Refused(why)) => Some(StepRefusal::Answered(why)),
            Self::Unanswered => Some(StepRefusal::Unanswered),
            Self::Paused
            | Self::Silent
            | Self::Ambiguous
            | Self::Replied(NodeReply::Accepted | NodeReply::Forwarded) => None,
        }
    }
}

impl<'s> Executor<'s> {
    /// Executes all events that are due now.
    fn catch_up(&mut self) -> Result<(), Halt> {
        self.driver.run_to(self.driver.sim.now(), |_| false).map(|_| ())
    }

    /// Returns the nodes of a step, and marks the step in the record.
    fn annotate_step(&mut self, step: &Step, target: &Target, rest: &str) -> Result<Vec<ProcessId>, Halt> {
        let nodes = self.nodes(step, target)?;
        let kind = marks::mark_kind(step);
        let verb = Lazy(|| before_nodes(step));
        let list = self.listed(&nodes);
        match target {
            Target::Node(_) | Target::List(_) | Target::Client(Client::Number(_)) => {
                let roles = self.driver.scenario.role_note(&nodes);
                self.driver.annotate(kind, format_args!("{verb} {list}{roles}{rest}"))
            }
            target => self.driver.annotate(kind, format_args!("{verb} {list} ({target}){rest}")),
        }
        Ok(nodes)
    }

    /// Names nodes and clients, when the result is formatted.
    fn listed<'a>(&self, processes: &'a [ProcessId]) -> ProcessNames<'a> {
        ProcessNames { processes, count: self.driver.scenario.nodes }
    }

    /// Injects a fault into each node of a step.
    fn each(
        &mut self,
        step: &Step,
        target: &Target,
        rest: &str,
        fault: impl Fn(ProcessId) -> Fault,
    ) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, target, rest)?;
        nodes.into_iter().try_for_each(|node| self.driver.inject(&fault(node)))
    }

    /// Does something that cannot fail for each node of a step.
    fn for_each_node(
        &mut self,
        step: &Step,
        nodes: &Nodes,
        action: fn(&mut Driver<'s>, ProcessId),
    ) -> Result<(), Halt> {
        for node in self.annotate_step(step, &nodes.nodes, "")? {
            action(&mut self.driver, node);
        }
        Ok(())
    }

    /// Sends a request to a node and returns its immediate response.
    fn ask(&mut self, node: ProcessId, request: Request) -> Response {
        self.driver.track_request(node, &request);
        if let Request::Unreachable { node: follower } | Request::SendSnapshot { to: follower } = request {
            self.driver.direct(Directive::RepeatAllowed { follower });
        }
        if !self.driver.request(node, request) {
            return Response::Down;
        }
        if self.driver.sim.is_paused(node) {
            return Response::Paused;
        }
        self.driver.received().reply.map_or(Response::Silent, Response::Replied)
    }

    /// Sends a request that needs the leader. If it must be accepted, a leader with [`Difference::SlowStart`]
    /// is asked again each millisecond, for at most one election timeout.
    fn ask_leader(
        &mut self,
        node: ProcessId,
        request: impl Fn() -> Request,
        expected: Answer,
    ) -> Result<Response, Halt> {
        let began = self.driver.sim.now();
        loop {
            self.await_unblocked(node, expected)?;
            let mut response = self.ask(node, request());
            if expected != Answer::Any && self.driver.received().is_ambiguous {
                response = Response::Ambiguous;
            }
            if response == Response::Silent && expected != Answer::Any && self.driver.answers_late(node) {
                response = self.await_answer(node, expected)?;
            }

            let is_too_early = matches!(
                response,
                Response::Replied(NodeReply::Refused(
                    Refusal::NotLeader | Refusal::NoCommitInTerm | Refusal::Busy
                ))
            );
            let retries = expected == Answer::Accepted
                && is_too_early
                && self.driver.kinds[node].declaration().differs(Difference::SlowStart)
                && self.driver.evaluator().node(node).leads()
                && self.driver.sim.now() < began.after(self.driver.options_of(node.0).election_timeout.1);
            if !retries {
                return Ok(response);
            }
            self.driver.advance(Span::from_millis(1))?;
        }
    }

    /// Waits until a node with blocking storage takes requests, if its answer matters.
    fn await_unblocked(&mut self, node: ProcessId, expected: Answer) -> Result<(), Halt> {
        self.await_node(node, |sim| {
            expected == Answer::Any || !running(sim, node).is_some_and(RunningNode::is_blocked)
        })
    }

    /// Waits for the late answer to a proposal or change, and decides what silence means.
    fn await_answer(&mut self, node: ProcessId, expected: Answer) -> Result<Response, Halt> {
        let leads = self.driver.evaluator().node(node).leads();
        let is_implied = match expected {
            Answer::Refused => true,
            Answer::NotLeader => !leads,
            _ => leads && expected.is_refusal(),
        };

        // A follower may drop requests without a word. Waiting for it would only delay the next steps.
        if is_implied && !leads {
            return Ok(Response::Unanswered);
        }

        let response = self.await_reply(node)?;
        Ok(if response == Response::Silent && is_implied { Response::Unanswered } else { response })
    }

    /// Waits for the reply of a node to the latest request.
    fn await_reply(&mut self, node: ProcessId) -> Result<Response, Halt> {
        self.await_node(node, |sim| sim.observer().requests.replies.latest.reply.is_some())?;

        let received = self.driver.received();
        Ok(match received.reply {
            _ if received.is_ambiguous => Response::Ambiguous,
            Some(reply) => Response::Replied(reply),
            None => Response::Silent,
        })
    }

    /// Waits until `is_done`, at most for the shortest election timeout of `node`.
    fn await_node(&mut self, node: ProcessId, is_done: impl Fn(&Cluster<'_>) -> bool) -> Result<(), Halt> {
        if !is_done(&self.driver.sim) {
            let deadline = self.driver.sim.now().after(self.driver.options_of(node.0).election_timeout.0);
            self.driver.run_to(deadline, is_done)?;
        }
        Ok(())
    }

    /// Sends a request to each node of a step. Fails if one of them is down.
    fn request_each(
        &mut self,
        step: &Step,
        target: &Target,
        rest: &str,
        request: impl Fn(ProcessId) -> Request,
    ) -> Result<(), Halt> {
        for node in self.annotate_step(step, target, rest)? {
            let records = self.driver.own_records();
            let response = self.ask(node, request(node));
            if response == Response::Silent && self.is_ignored(step, node, records) {
                self.driver.result.add_effect(false);
                continue;
            }

            self.driver.result.add_request(node, response.refusal());
            match response {
                Response::Paused => self.driver.idle().await_answer(),
                Response::Silent => self.driver.idle().meet_expectation(),
                Response::Down | Response::Unanswered | Response::Ambiguous | Response::Replied(_) => {}
            }
            if response == Response::Down {
                let what = format!("node {node} is down and cannot {}: `restart` it first", step.verb());
                return Err(self.driver.impossible(what));
            }
        }
        Ok(())
    }

    /// Returns whether a node has ignored the request of a step, before which the run had this many records.
    fn is_ignored(&self, step: &Step, node: ProcessId, records: u64) -> bool {
        let state = self.driver.evaluator().node(node);
        let may_act_later = self.driver.answers_late(node)
            || running(&self.driver.sim, node).is_some_and(RunningNode::is_blocked);

        match step {
            // These two change only what a node remembers.
            Step::ForgetLeader(_) => state.leads(),
            Step::ReportUnreachable(_) => !state.leads(),
            // The entries go once the snapshot is durable.
            Step::Compact(compact)
                if state
                    .snapshot
                    .as_ref()
                    .is_some_and(|it| it.index.saturating_sub(compact.keep) > state.log.base()) =>
            {
                false
            }
            _ => !may_act_later && self.driver.own_records() == records,
        }
    }

    /// Adds the response of a node to `what` to the result of the step. Fails unless it is the expected one.
    fn expect(
        &mut self,
        node: ProcessId,
        what: impl fmt::Display,
        response: Response,
        expected: Answer,
    ) -> Result<(), Halt> {
        self.driver.result.add_request(node, response.refusal());

        let unexpected = match response {
            Response::Unanswered => {
                let path = self.driver.path.text();
                let refusal = AssumedRefusal { path, node, request: what.to_string(), expected };
                self.driver.sim.observer_mut().requests.replies.assume(refusal);
                None
            }
            Response::Ambiguous => {
                self.driver.idle().refuse(IdleReason::AmbiguousAnswer(node));
                None
            }
            _ if expected == Answer::Any => None,
            Response::Replied(reply) => (!reply.meets(expected)).then(|| reply.into()),
            Response::Down => Some(violation::Response::Down),
            Response::Paused => Some(violation::Response::Paused),
            Response::Silent => Some(violation::Response::Silent),
        };
        if let Some(response) = unexpected {
            let facts = Facts::UnexpectedResponse { request: what.to_string(), response };
            return Err(self.driver.failed(Some(node), facts));
        }

        if response.refusal().is_none() {
            self.driver.idle().await_answer();
        } else if expected != Answer::Any {
            self.driver.idle().meet_expectation();
        }
        Ok(())
    }
}

/// Formats the verb of a step as words.
fn verb(step: &Step) -> impl fmt::Display {
    Lazy(|| step.verb().replace('_', " "))
}

/// Returns the words of a step that its nodes follow.
fn before_nodes(step: &Step) -> String {
    let verb = verb(step);
    match step {
        Step::Isolate(_)
        | Step::Reconnect(_)
        | Step::Crash(_)
        | Step::Kill(_)
        | Step::Restart(_)
        | Step::Reboot(_)
        | Step::Replace(_)
        | Step::Pause(_)
        | Step::Resume(_)
        | Step::Disarm(_)
        | Step::Unpin(_)
        | Step::Tick(_) => verb.to_string(),
        Step::Shutdown(_) => "shut down".to_string(),
        Step::Campaign(_) => "start an election on".to_string(),
        Step::Transfer(_) => "transfer the leadership from".to_string(),
        Step::HandOver(_) => "hand the leadership over from".to_string(),
        Step::RestartWith(_) => "restart".to_string(),
        Step::Backup(_) => "back up the disk of".to_string(),
        Step::Restore(_) => "restore the backup of".to_string(),
        Step::ForceNewCluster(_) => "force a new cluster with".to_string(),
        Step::Change(_) => "change the configuration on".to_string(),
        Step::LeaveJoint(_) => "leave the joint configuration on".to_string(),
        Step::Snapshot(_) => "take a snapshot on".to_string(),
        Step::Compact(_) => "compact the log of".to_string(),
        Step::SendSnapshot(_) => "send a snapshot from".to_string(),
        Step::DropAfter(_) => "drop the messages of".to_string(),
        Step::SlowDisk(_) => "set the speed of the disk of".to_string(),
        Step::ReleaseThreads(_) => "release the threads of".to_string(),
        Step::Wipe(_) => "wipe the disk of".to_string(),
        Step::Rot(_) => "rot a byte on the disk of".to_string(),
        _ => format!("{verb} on"),
    }
}

/// Describes the operation at a site that comes `after` this many others.
fn at_site(site: &FileSite, after: u64) -> String {
    match after {
        0 => format!("the next {site}"),
        _ => format!("the {site} (match {} from now)", after.saturating_add(1)),
    }
}

/// A text that is built only when it is formatted.
struct Lazy<F: Fn() -> String>(F);

impl<F: Fn() -> String> fmt::Display for Lazy<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0())
    }
}

/// Nodes and clients of a run with `count` nodes, to be formatted.
#[derive(Clone, Copy)]
struct ProcessNames<'a> {
    processes: &'a [ProcessId],
    count: u16,
}

impl fmt::Display for ProcessNames<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&named_processes(self.processes, self.count))
    }
}
