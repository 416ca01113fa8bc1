//! Takes what an engine reports about the processes of a node, and carries out the [ruling](rule) on it.

use super::ServerNode;
use crate::machine::{Machine, incident_of};
use crate::state::{Phase, Standing, own_state, state};
use crate::verdict::{Exemption, Incident, NoVerdictReason, Ruling, Status, rule};
use seaworthy_outcome::{RunWarning, WarningFacts, WarningKind};
use seaworthy_record::record::{Assertion, ProgramNote};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Facts;
use seaworthy_runner::adapter::program::{Fx, Notebook, die, leave_without_verdict, panic_report};
use sim_core::DeathKind;
use sim_core::program::Death;

/// The most frames in the warning about a panic.
const FRAMES_MAX: usize = 8;

const SERVED_AFTER_ASSERTION: &str = "its disk fault is no excuse, because it went on to serve a write";

/// The status with which a shell reports SIGBUS.
const BUS_ERROR: u8 = 135;

/// Which process of a node has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeProcessKind {
    /// The first process of the server, with which the node stops.
    Server,
    /// Another process of the server. An engine reports only its crash: its exit concerns only its parent.
    Child,
    /// A `before` command. An engine reports only its failure.
    Preparation {
        /// Its program.
        program: String,
        /// Whether it made an unsupported system call, and did not work around it.
        has_unsupported_call: bool,
    },
}

/// The facts about the end of a process.
#[derive(Clone, Debug)]
pub struct ProcessEnd {
    /// Which process it is.
    pub process: NodeProcessKind,
    /// How it has ended.
    pub death: Death,
    /// The status that a shell would report, if the engine knows it.
    pub shell_status: Option<u8>,
    /// The end of the node's log, which a run without a verdict quotes.
    pub last_words: String,
}

impl ProcessEnd {
    /// Returns the end of the server's first process, without a status or a log.
    #[must_use]
    pub const fn of_server(death: Death) -> Self {
        Self { process: NodeProcessKind::Server, death, shell_status: None, last_words: String::new() }
    }

    fn incident(&self) -> Incident {
        match incident_of(self.death.kind) {
            Incident::Limit => Incident::Limit,
            _ if matches!(self.process, NodeProcessKind::Preparation { .. }) => Incident::FailedPreparation,
            Incident::Crash if self.shell_status == Some(BUS_ERROR) => Incident::BusError,
            other => other,
        }
    }

    /// Returns whether the server configuration must be the cause: a command exits by itself during
    /// bootstrap, before any step.
    fn is_mistake(&self, fx: Fx<'_, '_>) -> bool {
        matches!(self.process, NodeProcessKind::Preparation { has_unsupported_call: false, .. })
            && self.death.kind == DeathKind::Exit
            && state(fx).phase == Phase::Starting
    }

    /// Explains why the run has no verdict, unless the death's own message does that.
    fn reason(&self, kind: NoVerdictReason, fx: Fx<'_, '_>) -> Option<String> {
        if let NodeProcessKind::Preparation { program, .. } = &self.process {
            return Some(format!("`{program}` of `before` has failed"));
        }
        match kind {
            NoVerdictReason::Limit | NoVerdictReason::FailedCommand => None,
            NoVerdictReason::UnsupportedCall => {
                Some(format!("it ended after Seaworthy had refused `{}`", unsupported_call(fx)?))
            }
            NoVerdictReason::FalseStart | NoVerdictReason::NoMajority => {
                // The call may be one of the harmless probes with which most servers start.
                let hint = match unsupported_call(fx) {
                    _ if self.shell_status == Some(0) => "as a daemon does".into(),
                    Some(call) => format!(
                        "and after Seaworthy had refused `{call}`; if it can do without that call, check its \
                         `arguments`"
                    ),
                    None => "so check its `arguments` first".into(),
                };
                Some(format!("it ended before the cluster had served, {hint}"))
            }
        }
    }
}

impl ServerNode {
    /// Takes the end of a process. Unless that is a child, the node stops. The run may end too.
    pub fn on_end<T>(&self, mut end: ProcessEnd, machine: &Machine<T>, fx: Fx<'_, '_>) {
        let is_child = end.process == NodeProcessKind::Child;
        let mut status = Self::status_of_machine(machine, fx);
        if !is_child {
            self.add_status_of_node(&mut status, fx);
        }

        let ruling = rule(end.incident(), state(fx).phase, &status);
        let own_message = end.death.message.clone();
        if is_child {
            end.death.message += ", in a child process";
        }

        if matches!(ruling, Ruling::Fail | Ruling::Defer) {
            forget_survived_panic(&own_message, fx);
        }
        match ruling {
            Ruling::Fail => die(end.death, fx),
            Ruling::Inconclusive(kind) => {
                if let Some(reason) = end.reason(kind, fx) {
                    let message = format!("{reason}: {}{}", end.death.message, end.last_words);
                    if end.is_mistake(fx) {
                        fx.notebook::<Notebook>().blame_config(self.id, message.clone());
                    }
                    leave_without_verdict(&Death { message, ..end.death.clone() }, fx);
                }
                die(end.death, fx)
            }
            Ruling::Defer => defer_death(&end.death, fx),
            _ => {}
        }

        match ruling {
            _ if is_child => warn_of_child(&own_message, ruling, fx),
            Ruling::Warn(WarningKind::AfterDiskFault) => stop_after_disk_fault(&end.death, machine, fx),
            _ => self.stop(&end.death, ruling, fx),
        }
    }

    /// Takes the death of a thread or a task, which its process may survive. `is_caught` says whether the
    /// server configuration has `panics = "warn"`.
    pub fn on_survived_panic<T>(&self, death: &Death, is_caught: bool, machine: &Machine<T>, fx: Fx<'_, '_>) {
        let mut status = Self::status_of_machine(machine, fx);
        if is_caught && !self.server.server.fail_on.contains(&WarningKind::SurvivedPanic) {
            status.exemptions.push(Exemption::CatchesPanics);
        }

        match rule(Incident::SurvivedPanic, state(fx).phase, &status) {
            Ruling::Warn(kind) => warn_of_panic(kind, death, fx),
            Ruling::Inconclusive(_) => {
                let call = unsupported_call(fx).unwrap_or_default();
                let message =
                    format!("a thread died after Seaworthy had refused `{call}`: {}", death.message);
                leave_without_verdict(&Death { message, ..death.clone() }, fx);
            }
            _ => {
                defer_death(death, fx);
                fx.note(
                    ProgramNote::Printed(format!("(a thread has died: {})", death.message).into()).into(),
                );
            }
        }
    }

    /// Returns whether a failed assertion of the server is excused, and warns of it if so. A disk error
    /// excuses only a process that then stops, so the assertion still fails the run if it serves a write.
    pub fn excuses_assertion<T>(
        Assertion { message, location, details, .. }: &Assertion,
        is_strict: bool,
        machine: &Machine<T>,
        fx: Fx<'_, '_>,
    ) -> bool {
        let status = Self::status_of_machine(machine, fx);
        let incident = if is_strict { Incident::FailedStrictAssertion } else { Incident::FailedAssertion };
        let Ruling::Warn(kind) = rule(incident, state(fx).phase, &status) else {
            return false;
        };

        // A node with damaged files may notice that, and then get its data from the others.
        if !status.exemptions.contains(&Exemption::Damaged) {
            let separator = if details.is_empty() { "" } else { "; " };
            let details = format!("{details}{separator}{SERVED_AFTER_ASSERTION}");
            let facts = Facts::ServerAssertion {
                message: message.to_string(),
                location: location.to_string(),
                details,
            };
            let now = fx.now();
            own_state(fx).excused_assertion.get_or_insert((now, facts));
        }

        let what = format!("the assertion `{message}` failed on node {} after a disk fault", fx.id());
        warn(RunWarning::of_server(kind, fx.id(), escaped(&what)), fx);
        true
    }

    /// Takes one that is not excused. The checker fails the run for its record, unless that has no verdict.
    pub fn on_failed_assertion(message: &str, fx: Fx<'_, '_>) {
        let status = Status { exemptions: Vec::new(), no_verdict_reasons: no_verdict_reasons(fx) };
        if let Ruling::Inconclusive(_) = rule(Incident::FailedAssertion, state(fx).phase, &status) {
            let node = fx.id();
            let call = unsupported_call(fx).unwrap_or_default();
            let why = format!("the assertion `{message}` failed after Seaworthy had refused `{call}`");
            fx.notebook::<Notebook>().leave_without_verdict(node, why);
        }
    }

    /// Returns what holds for each process of the current node.
    fn status_of_machine<T>(machine: &Machine<T>, fx: Fx<'_, '_>) -> Status {
        Status { exemptions: machine.exemptions(fx), no_verdict_reasons: no_verdict_reasons(fx) }
    }

    /// Adds what holds for the node as a whole, which is about to stop.
    fn add_status_of_node(&self, status: &mut Status, fx: Fx<'_, '_>) {
        let cluster = state(fx);
        let is_supervised = self.identity().role.may_exit && cluster.serving().contains(&self.id);
        let is_member = cluster.node(self.id).standing == Standing::Member;
        status.exemptions.extend(self.is_terminating.then_some(Exemption::AskedToStop));
        status.exemptions.extend(is_supervised.then_some(Exemption::Supervised));
        status.exemptions.extend((!is_member).then_some(Exemption::NotMember));

        let mut running = self.initial_members.clone();
        running.retain(|node| *node != self.id && !cluster.node(*node).has_crashed_at_start);
        let can_write = self.layout.is_majority(&running, &self.initial_members);
        let has_written = !cluster.clients.served.kinds().is_empty();
        if cluster.phase == Phase::Starting && !can_write && !has_written {
            status.no_verdict_reasons.push(NoVerdictReason::NoMajority);
        }
    }

    /// Stops the node after an end that fails nothing, or not yet.
    fn stop(&self, death: &Death, ruling: Ruling, fx: Fx<'_, '_>) {
        let node = self.id;
        let role = &self.identity().role;
        let is_asked = self.is_terminating && death.kind == DeathKind::Exit;

        let cluster = state(fx);
        if !is_asked && !cluster.has_served() && cluster.node(node).restarted_at.is_none() {
            cluster.false_start.get_or_insert_with(|| (node, death.message.clone()));
        }
        if !is_asked && role.may_exit && death.kind == DeathKind::Exit {
            cluster.node(node).supervised_exit = Some(death.message.clone());
        }
        if ruling == Ruling::Defer && cluster.phase == Phase::Starting {
            cluster.node(node).has_crashed_at_start = true;
        }

        let warning = match ruling {
            Ruling::Warn(kind @ WarningKind::SupervisedExit) => Some((
                kind,
                format!("node {node} of the role {} ended by itself, as `may_exit` allows", role.name),
            )),
            Ruling::Warn(_) | Ruling::Defer => {
                Some((WarningKind::EarlyExit, format!("node {node} ended during bootstrap")))
            }
            _ => None,
        };
        if let Some((kind, what)) = warning {
            warn(with_reason(kind, what, &death.message, fx), fx);
        }

        own_state(fx).ready_since = None;
        fx.note(ProgramNote::Exited(death.message.as_str().into()).into());
        fx.keep_machine_running();
        fx.stop();
    }
}

fn stop_after_disk_fault<T>(death: &Death, machine: &Machine<T>, fx: Fx<'_, '_>) {
    let node = fx.id();
    let what = format!("node {node} ended after {}", machine.disk_fault());
    let mut warning = with_reason(WarningKind::AfterDiskFault, what, &death.message, fx);
    warning.facts = WarningFacts::ExcusedExit { what: warning.to_string() };
    warn(warning, fx);

    own_state(fx).ready_since = None;
    machine.stop_after_disk_fault(death, fx);
}

/// Notes a death that fails the run at its end. The next record must describe that death.
fn defer_death(death: &Death, fx: Fx<'_, '_>) {
    let node = fx.id();
    state(fx).defer(node, Facts::from(&panic_report(death)));
    fx.note(ProgramNote::Stack(death.stack.clone()).into());
}

/// Forgets a panic that the process has not survived after all. Its end is reported instead.
fn forget_survived_panic(own_message: &str, fx: Fx<'_, '_>) {
    let own = fx.id();
    state(fx).deferred.retain(|(node, facts)| {
        *node != own || !matches!(facts, Facts::Panicked { message, .. } if message == own_message)
    });
}

fn warn_of_panic(kind: WarningKind, Death { message, stack, .. }: &Death, fx: Fx<'_, '_>) {
    let reason = message.strip_prefix("panic: ").unwrap_or(message);
    let when = if kind == WarningKind::AfterDiskFault { " after a disk fault" } else { "" };
    let mut what = format!("a thread of node {} panicked{when}: {reason}", fx.id());
    for (index, frame) in stack.iter().take(FRAMES_MAX).enumerate() {
        what += &format!("{}{frame}", if index == 0 { "; at " } else { RunWarning::CALLER });
    }

    // The message may quote other data each time.
    let subject = stack.first().map_or_else(|| reason.replace(char::is_numeric, ""), ToString::to_string);
    warn(RunWarning::of_server(kind, fx.id(), escaped(&what)).with_subject(subject), fx);
}

fn warn_of_child(message: &str, ruling: Ruling, fx: Fx<'_, '_>) {
    let (kind, when) = match ruling {
        Ruling::Warn(kind) => (kind, "after a fault of its disk"),
        _ => (WarningKind::EarlyExit, "while the cluster formed"),
    };
    let what = format!("a child process of node {} crashed {when}", fx.id());
    fx.note(ProgramNote::Printed(format!("({what}: {message})").into()).into());
    warn(with_reason(kind, what, message, fx), fx);
}

/// Returns a warning about the current node. Reasons that differ only in their numbers share it.
fn with_reason(kind: WarningKind, what: String, reason: &str, fx: Fx<'_, '_>) -> RunWarning {
    let reason = escaped(reason);
    let subject = format!("{what}: {}", reason.replace(char::is_numeric, ""));
    RunWarning::of_server(kind, fx.id(), what).with_detail(&format!(": {reason}")).with_subject(subject)
}

fn warn(warning: RunWarning, fx: Fx<'_, '_>) {
    fx.notebook::<Notebook>().warn(warning);
}

fn no_verdict_reasons(fx: Fx<'_, '_>) -> Vec<NoVerdictReason> {
    Vec::from_iter(unsupported_call(fx).is_some().then_some(NoVerdictReason::UnsupportedCall))
}

fn unsupported_call(fx: Fx<'_, '_>) -> Option<String> {
    let node = fx.id();
    state(fx).unsupported_calls.last_of(node)
}
