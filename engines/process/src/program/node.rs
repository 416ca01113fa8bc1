//! A node in a child process.
//!
//! A node keeps its events, so that it can be rebuilt in another process. A lost process then takes only the
//! guilty node with it. A hang becomes a finding only if it happens again there, because a busy machine is no
//! bug. An exit always does: a leak or corrupted memory ends a process at any event, and never a new one.

use crate::affinity;
use crate::child::{Child, Fault, is_stopping};
use crate::console::details;
use crate::loss::{Death, LOSSES_MAX};
use crate::program::pipeline::Pipeline;
use crate::program::{Problem, Program, Worker, lock};
use crate::wire::{self, Answer, Message, excerpt};
use seaworthy_node::{Event, Host, MessageFacts, Node, NodeId, Start, Term};
use seaworthy_record::violation::NOT_AGAIN;
use sim_core::{DeathKind, Digest, PanicReport};
use std::sync::{Arc, Mutex};

/// A node with more bytes of events forgets them, and can no longer be rebuilt.
const JOURNAL_MAX: usize = 32 << 20;

/// A node that forwards each event to its slot in a process.
pub(crate) struct ProcessNode {
    program: Arc<Program>,
    worker: Arc<Mutex<Worker>>,
    /// The pipeline that has the worker's process, if any. The node then keeps no events.
    pipeline: Option<Arc<Pipeline>>,
    id: NodeId,
    slot: usize,
    /// The beginning of each line, which names the slot.
    prefix: String,
    /// The generation of the process that holds the node.
    generation: u64,
    /// The answered events, one in each line; `None` if they became too many.
    journal: Option<String>,
    /// The digest of all events.
    history: Digest,
    leader: Option<NodeId>,
}

/// An event without a valid answer.
struct FailedAttempt {
    problem: Problem,
    kind: DeathKind,
    /// Whether something else than this node may be the cause.
    may_have_other_cause: bool,
    has_exited: bool,
}

impl ProcessNode {
    fn step(&mut self, event: &str, host: &mut impl Host<Message>) {
        self.history.text(event);
        let answer = match &self.pipeline {
            // The caller of the pipeline discards a run with this message.
            Some(pipeline) => pipeline.ask(&self.line(event), self.history.value()).ok_or_else(|| Death {
                kind: DeathKind::Disconnected,
                message: "the pipeline failed".into(),
            }),
            None => self.ask_once(event),
        };
        match answer.and_then(|(answer, errors)| self.unless_panicked(answer, event, &errors)) {
            Ok(answer) => self.leader = answer.perform(host),
            Err(Death { kind, message }) => {
                let report = PanicReport { message, place: location(event), kind: Some(kind) };
                std::panic::resume_unwind(Box::new(report))
            }
        }
    }

    /// Asks, unless these events have cost a process before. Keeps the event.
    fn ask_once(&mut self, event: &str) -> Result<(Answer, Vec<u8>), Death> {
        let history = self.history.value();
        let earlier_exit = lock(&self.program.pipeline_exits).remove(&Some(history));
        let known = lock(&self.program.losses).get(&history).cloned();
        let answer = known.map_or_else(|| self.ask(event, earlier_exit), Err)?;
        self.journal.take_if(|journal| journal.len() + event.len() > JOURNAL_MAX);
        if let Some(journal) = &mut self.journal {
            journal.extend([event, "\n"]);
        }
        Ok(answer)
    }

    /// Returns the answer to an event and the standard error, or how the node died. `exit` is that of a
    /// pipeline's process at the same event.
    fn ask(&mut self, event: &str, mut exit: Option<Problem>) -> Result<(Answer, Vec<u8>), Death> {
        let mut result = self.attempt(event);
        if self.journal.is_some()
            && let Err(FailedAttempt { problem, may_have_other_cause: true, has_exited, .. }) = result
        {
            result = self.attempt(event);
            if has_exited {
                exit = Some(problem);
            } else if result.is_ok() {
                let (what, details) = problem;
                let heading =
                    format!("warning: ignored a failure that did not recur in a new process: {what}");
                self.show(&heading, event, &details);
            }
        }

        match (result, exit) {
            (Err(FailedAttempt { problem, kind, .. }), _) => Err(self.die(kind, problem, event)),
            // A service manager that stops this program sends its signal to the child too.
            (Ok(_), Some((what, details))) if !is_stopping() => {
                let death = self.die(DeathKind::Disconnected, (what + NOT_AGAIN, details), event);
                let description = format!("node {}: {} ({})", self.id, death.message, location(event));
                self.program.unrepeated_death.get_or_init(|| description);
                Err(death)
            }
            (Ok(answer), _) => Ok(answer),
        }
    }

    /// Shows and remembers a death at an event.
    fn die(&self, kind: DeathKind, problem: Problem, event: &str) -> Death {
        let (message, details) = problem;
        let death = Death { kind, message };

        // The run ends with the error of the program, so this is no finding.
        if self.program.is_out() {
            return death;
        }

        self.show(&death.message, event, &details);
        let mut losses = lock(&self.program.losses);
        if losses.len() < LOSSES_MAX {
            losses.insert(self.history.value(), death.clone());
        }
        death
    }

    /// Shows the standard error of an event. Returns the answer, or its panic.
    fn unless_panicked(&self, answer: Answer, event: &str, errors: &[u8]) -> Result<Answer, Death> {
        if let Some(message) = answer.panic() {
            if !errors.is_empty() {
                self.show(&format!("panicked: {message}"), event, &details(&[], errors));
            }
            return Err(Death { kind: DeathKind::Panic, message });
        }
        if !errors.is_empty() {
            lock(&self.program.console).ordinary(&format!("node {}", self.id), errors);
        }
        Ok(answer)
    }

    /// Sends an event, to a new process if the last one was lost. Returns the answer and the standard error.
    fn attempt(&mut self, event: &str) -> Result<(Answer, Vec<u8>), FailedAttempt> {
        let mut worker = lock(&self.worker);
        let mut child = match worker.child.take() {
            Some(child) => child,
            None => self.program.spawn().map_err(|problem| FailedAttempt {
                problem,
                kind: DeathKind::Disconnected,
                may_have_other_cause: false,
                has_exited: false,
            })?,
        };

        let is_there = self.generation == worker.generation;
        self.generation = worker.generation;
        let rebuilt = if is_there { Ok(()) } else { self.rebuild(&mut child) };
        let answer = rebuilt.and_then(|()| self.exchange(&mut child, event));
        let errors = child.take_errors();

        match answer {
            Ok(answer) => {
                worker.child = Some(child);
                worker.has_panicked = answer.panic().is_some();
                Ok((answer, errors))
            }
            Err(fault) => {
                let has_panicked = core::mem::take(&mut worker.has_panicked);
                worker.lose();
                self.program.count_loss(&fault);
                let (output, may_have_other_cause) = match &fault {
                    Fault::Hang | Fault::Exit(_) => (child.unread(), true),
                    Fault::Abandoned => (child.unread(), false),
                    // The first line of a run may be left over from the previous run.
                    Fault::Invalid(_, line) => {
                        (line.as_slice(), self.slot == 0 && self.journal.as_deref() == Some(""))
                    }
                };
                let kind =
                    if matches!(fault, Fault::Hang) { DeathKind::NoAnswer } else { DeathKind::Disconnected };
                Err(FailedAttempt {
                    problem: (fault.message(), details(output, &errors)),
                    kind,
                    may_have_other_cause,
                    has_exited: matches!(fault, Fault::Exit(_)) && !has_panicked,
                })
            }
        }
    }

    fn rebuild(&self, child: &mut Child) -> Result<(), Fault> {
        let too_many =
            || Fault::Invalid("was replaced, and this node has too many events to repeat".into(), Vec::new());
        for event in self.journal.as_ref().ok_or_else(too_many)?.lines() {
            self.exchange(child, event)?;
            child.take_errors();
        }
        Ok(())
    }

    fn exchange(&self, child: &mut Child, event: &str) -> Result<Answer, Fault> {
        let answer = child.ask(&self.line(event), self.program.timeout)?;
        // A further line would be taken for the answer to the next event.
        if child.unread().contains(&b'\n') {
            let what = "wrote more than one line for an event: write debug output to standard error";
            return Err(Fault::Invalid(what.into(), child.unread().to_vec()));
        }
        Ok(answer)
    }

    /// Returns the parts of the line for an event.
    fn line<'a>(&'a self, event: &'a str) -> [&'a [u8]; 3] {
        let fields = event.strip_prefix('{').expect("an event is an object");
        [self.prefix.as_bytes(), fields.as_bytes(), b"\n"]
    }

    fn show(&self, what: &str, event: &str, details: &str) {
        let heading = format!("node {}: {what} ({})", self.id, location(event));
        lock(&self.program.console).failure(&heading, &format!("\n  event  | {}{details}", excerpt(event)));
    }
}

/// Names an event. It stands where a panic in Rust has its file and line.
fn location(event: &str) -> String {
    let event: serde_json::Value = serde_json::from_str(event).unwrap_or_default();
    match (event["message"]["type"].as_str(), event["timer"].as_str()) {
        (Some(kind), _) => format!("on {kind}"),
        (_, Some(timer)) => format!("on the {timer} timer"),
        // Only a message can be nested too deeply to be read.
        _ => format!("on the event {}", event["event"].as_str().unwrap_or("message")),
    }
}

impl Node for ProcessNode {
    type Message = Message;
    type Settings = Arc<Program>;

    fn start(program: &Arc<Program>, start: &Start, host: &mut impl Host<Message>) -> Self {
        let pipeline = Pipeline::current(program);
        let worker = pipeline.as_ref().map_or_else(|| program.worker(), |shared| Arc::clone(&shared.worker));
        let (slot, generation) = {
            let Worker { slots, generation, .. } = &mut *lock(&worker);
            let slot = slots.iter().position(|is_used| !is_used).unwrap_or(slots.len());
            slots.resize(slots.len().max(slot + 1), false);
            slots[slot] = true;
            (slot, *generation)
        };

        let mut node = Self {
            program: Arc::clone(program),
            worker,
            pipeline,
            id: start.id,
            slot,
            prefix: format!("{{\"slot\":{slot},"),
            generation,
            journal: Some(String::new()),
            history: Digest::new(),
            leader: None,
        };
        node.step(&wire::start(host.now(), start), host);
        node
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        self.step(&wire::event(host.now(), &event), host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn describe(message: &Message) -> MessageFacts {
        message.facts
    }

    fn size(message: &Message) -> u32 {
        message.bytes
    }

    fn set_term(message: &mut Message, term: Term) {
        *message = message.with_term(term);
    }
}

impl Drop for ProcessNode {
    fn drop(&mut self) {
        let slots = &mut lock(&self.worker).slots;
        slots[self.slot] = false;
        if !slots.contains(&true) {
            affinity::release_thread();
        }
    }
}
