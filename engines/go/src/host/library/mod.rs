//! A node that is a Raft library, registered with `go/sim`.
//!
//! The program reports no events. This module gives it calls between nodes, a store of keys and a state
//! machine, watches what it does with them, and lets the inference turn that into records. For example, a
//! call of `AppendEntries` in term 3 shows that the node leads term 3.
//!
//! Such records may be late, because a thread can change its state before a call or a write shows it. A guess
//! must never become an accusation, so `connect.rs` switches off each check that late records can break.
//!
//! | module | job |
//! |---|---|
//! | `connect.rs`, `methods/`, `config.rs` | what is recognised in the description; what a node starts with |
//! | `network.rs`, `calls.rs`, `tcp.rs` | calls between nodes, as messages or reported on sockets |
//! | `journal.rs` | the store of keys |
//! | `requests.rs` | what clients and steps ask |
//! | `applying.rs`, `machine.rs`, `states.rs` | the state machine, and the states of the program's own |
//! | `stop.rs`, `watches.rs` | checks that its threads and its calls end |
//! | `origins.rs` | the lines that cause each record |

mod applying;
mod calls;
mod config;
mod connect;
mod journal;
mod machine;
mod methods;
mod network;
mod origins;
mod requests;
mod states;
mod stop;
mod tcp;
mod watches;

pub(crate) use connect::implementation;
pub(crate) use methods::is_answer_field;

use crate::host::frames::{FromProgram, ToProgram};
use crate::host::inference::{ClusterInference, NodeInference};
use crate::host::packet::Packet;
use crate::host::program::{Files, Role, RunningProgram, run_steps, variant};
use crate::host::value::Value;
use calls::Calls;
use config::LibraryConfig;
use core::mem::take;
use journal::{Journal, Pairs, Write};
use machine::StateMachine;
use methods::Inbox;
use requests::OpenRequests;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_kv::Machine;
use seaworthy_record::record::Note;
use seaworthy_runner::adapter::program::{ForeignProcess, Fx, Notebook, die, invalid, page};
use seaworthy_runner::adapter::{Acknowledgements, LOG, Message, Request, RunningNode};
use seaworthy_server::Program;
use sim_core::program::{Death, Frame, Thread};
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, DiskView, ProcessId, VirtualTime, WriteId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The longest election timeouts by which a `campaign` sets the program's clock ahead.
const CAMPAIGN_TIMEOUTS: u64 = 3;

/// A node that runs a Raft library.
#[derive(Clone, Debug)]
struct LibraryProcess {
    program: RunningProgram,
    config: Arc<LibraryConfig>,
    life: u32,

    calls: Calls,
    inbox: Inbox,
    acknowledgements: Acknowledgements,
    journal: Journal,
    machine: StateMachine,
    requests: OpenRequests,
    origins: origins::Origins,

    watches: Vec<watches::Watch>,
    /// The nanoseconds that it has taken without an excuse, since it was told to stop.
    stopping_for: Option<u64>,
    /// The time of its last step, unless that has left a stall or a write in progress.
    undelayed_since: Option<u64>,
    /// The number of requests for votes that it may have sent.
    campaigns: u64,
    /// Whether it was asked to campaign during a write, and does so after it.
    is_to_campaign: bool,
}

/// What the library nodes of a run have shown. It outlasts their crashes.
#[derive(Clone, Debug, Default)]
struct Evidence {
    inference: ClusterInference,
    first_states: states::FirstStates,
    /// The keys of `sim.Wrote`, which are on no disk.
    reported_keys: BTreeMap<ProcessId, Pairs>,
}

fn evidence<'a>(fx: Fx<'a, '_>) -> &'a mut Evidence {
    page(fx)
}

/// Returns what the records say about the node.
fn known<'a>(fx: Fx<'a, '_>) -> &'a NodeState {
    let id = fx.id();
    evidence(fx).inference.node(id)
}

fn reported_keys<'a>(fx: Fx<'a, '_>) -> &'a mut Pairs {
    let id = fx.id();
    evidence(fx).reported_keys.entry(id).or_default()
}

impl LibraryProcess {
    fn boot(config: Arc<LibraryConfig>, life: u32, disk: &DiskView<'_>, fx: Fx<'_, '_>) -> Self {
        let library = &config.library;
        let instance = library.module.start_on(fx.id().0.into(), variant(life, fx));
        let instance = instance.unwrap_or_else(|death| die(death, fx));
        let (journal, mut contents) = Journal::open(disk.read(LOG), library.shift);
        let (program, is_wiped) = RunningProgram::start(instance, library.has_strict_files, life, fx);

        evidence(fx).inference.begin(config.choices.nodes, || config.initial_members());
        let mut node = Self {
            program,
            life,
            calls: Calls::default(),
            inbox: Inbox::default(),
            acknowledgements: Acknowledgements::default(),
            journal,
            machine: StateMachine::new(config.node.service.machine),
            requests: OpenRequests::default(),
            origins: origins::Origins::default(),
            watches: Vec::new(),
            stopping_for: None,
            undelayed_since: None,
            campaigns: 0,
            is_to_campaign: false,
            config,
        };
        node.observe(fx, |node| {
            node.boot(life, is_wiped, contents.last());
            for (number, meanings) in &contents.writes {
                node.wrote(*number, meanings);
            }
            node.lead_if_alone();
        });
        Files::report_crash(fx);

        let reported = reported_keys(fx);
        if is_wiped {
            reported.clear();
        }
        contents.pairs.extend(reported.clone());

        node.config.start(&contents.pairs, &mut node.program.frames);
        node.run(fx);
        node
    }

    /// Passes observations to the inference, and records what follows from them.
    fn observe(&mut self, fx: Fx<'_, '_>, observations: impl FnOnce(&mut NodeInference<'_>)) {
        let id = fx.id();
        let cluster = &mut evidence(fx).inference;
        let mut inference = cluster.observe(id, self.config.library.shows);
        observations(&mut inference);
        let notes = inference.finish();
        let has_opaque_entries = cluster.has_opaque_entries();
        fx.notebook::<Notebook>().has_opaque_entries = has_opaque_entries;

        for note in notes {
            if let Note::Append { .. } = note {
                fx.notebook::<Notebook>().end_installs(id);
            }
            let accepted = self.requests.accepted(&note, known(fx));
            fx.note(note);
            if let Some(acceptance) = accepted {
                self.requests.accept(acceptance, fx);
            }
        }
    }

    /// Runs the program until it waits, and sets the timer for its next deadline.
    fn run(&mut self, fx: Fx<'_, '_>) {
        let now = self.program.machine.read_clock(fx);
        self.check_watches(now, fx);
        while let Some(number) = self.calls.expire(now) {
            ToProgram::Reply.write(&mut self.program.frames, [number.into(), false.into(), Value::Nil]);
        }

        if !run_steps(self, fx) {
            return;
        }

        self.machine.serve(known(fx).applied, fx);
        self.check_stop(fx);
        self.undelayed_since = (!self.is_delayed()).then_some(now);

        let deadline = self.calls.deadline().into_iter().chain(self.next_watch_check()).min();
        self.program.set_wake(deadline, fx);
    }

    fn is_writing(&self) -> bool {
        self.journal.is_writing() || self.program.machine.files.is_syncing()
    }

    /// Runs the program's clock ahead until it asks for votes. Does nothing if the node leads, is no voter,
    /// or is blocked.
    fn campaign(&mut self, fx: Fx<'_, '_>) {
        self.is_to_campaign = self.is_writing();
        let before = self.campaigns;
        let longest = self.config.election_timeout_max().saturating_mul(CAMPAIGN_TIMEOUTS);
        let end = self.program.machine.read_clock(fx).saturating_add(longest);

        while self.campaigns == before && !known(fx).leads() && !fx.has_stopped() && !self.is_writing() {
            let Some(next) = self.program.timer().filter(|next| *next <= end) else { break };
            self.program.skip_to(next);
            self.run(fx);
        }
    }
}

impl Role for LibraryProcess {
    fn program(&mut self) -> &mut RunningProgram {
        &mut self.program
    }

    fn on_frame(&mut self, bytes: &[u8], fx: Fx<'_, '_>) {
        let value = Value::parse(bytes);
        let shift = self.config.library.shift;
        let Some(frame) = value.as_ref().and_then(|value| FromProgram::read(value, shift)) else {
            invalid("a frame cannot be read, or names a node that cannot exist", fx)
        };

        let origin = self.origins.of(&frame);
        self.note_origin(origin, fx);

        match frame {
            FromProgram::Description(_) => {}
            FromProgram::Call { number, to, method, after, arguments } => {
                self.call(number, to, method, after, arguments, fx);
            }
            FromProgram::Reply { number, is_ok, reply } => self.reply(number, is_ok, reply, fx),
            FromProgram::Socket(socket, call) => self.call_socket(socket, call, fx),
            FromProgram::Write { number, meanings, .. } => {
                let write = Write { waiter: number, meanings, origin: take(&mut self.origins.next) };
                self.journal.begin(write, bytes, known(fx).term, fx);
            }
            FromProgram::Wrote { pairs, meanings } => {
                journal::change(reported_keys(fx), pairs);
                self.observe(fx, |node| node.stored(&meanings));
            }
            FromProgram::Watch { number, name, limit } => self.watch(number, &name, limit, fx),
            FromProgram::Applied { index, command, state } => self.apply(index, command, state, fx),
            FromProgram::WantsSnapshot { number } => self.take_snapshot(number, fx),
            FromProgram::Restored { index, snapshot, state } => self.restore(index, snapshot, state, fx),
            FromProgram::Refused { number, is_not_leader } => self.on_refusal(number, is_not_leader, fx),
            FromProgram::ReadReady { number, index } => self.on_read_ready(number, index, fx),
            FromProgram::Ended { number, error } => self.requests.end(number, error),
            FromProgram::Status(status) => {
                let state = self.machine.state();
                self.observe(fx, |node| node.reports_status(status, state));
            }
            FromProgram::File { number, handle, call } => {
                self.program.call_file(number, handle, call, known(fx).term, fx);
            }
        }
    }

    fn on_origin(&mut self, frames: Vec<Frame>) {
        self.origins.next = frames;
    }

    fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        self.program.machine.on_death(death, fx);
    }
}

impl ForeignProcess for LibraryProcess {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        Box::new(self.clone())
    }

    fn node(&self) -> Option<&dyn RunningNode> {
        Some(self)
    }

    fn threads(&self) -> Vec<Thread> {
        self.program.threads()
    }

    fn on_message(&mut self, from: ProcessId, message: Message, fx: Fx<'_, '_>) {
        match message {
            Message::Program(packet) => self.on_packet(from, &Packet::of(packet), fx),
            Message::Asked(request) => self.on_client(from, &request, fx),
            _ => {}
        }
    }

    fn on_socket(&mut self, socket: SocketId, event: &Event<Message>, fx: Fx<'_, '_>) {
        if let Some((number, seen)) = self.program.machine.sockets.on_event(socket, event) {
            self.observe_socket(number, socket.peer(), event, fx);
            self.program.add_socket_event(number, seen);
            self.run(fx);
        }
    }

    fn on_wake(&mut self, fx: Fx<'_, '_>) {
        self.program.machine.note_wake(fx);
        self.run(fx);
        self.program.machine.discount_idle_wake_up(fx);
    }

    fn on_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        let is_of_file = self.program.end_sync(sync, result, fx);
        if !is_of_file {
            // The store of keys has no error for the program.
            if result.is_err() {
                return false;
            }
            while let Some((number, write)) = self.journal.take_durable(sync) {
                self.note_origin(write.origin, fx);
                self.observe(fx, |node| node.wrote(number, &write.meanings));
                self.program.done(write.waiter, &[]);
            }
        }

        self.run(fx);
        if self.is_to_campaign {
            self.campaign(fx);
        }
        true
    }

    fn on_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        self.serve_request(request, fx);
    }
}

impl RunningNode for LibraryProcess {
    fn store(&self) -> Option<&Machine> {
        Some(self.machine.store())
    }

    fn has_disk_error(&self) -> bool {
        self.program.machine.files.has_failed()
    }

    fn watched_call(&self) -> Option<(&str, VirtualTime)> {
        self.oldest_watch()
    }

    fn running_request(&self) -> Option<(&str, VirtualTime)> {
        self.requests.oldest_running()
    }

    fn operation_result(&self) -> Option<Result<(), &str>> {
        self.requests.operation_result()
    }

    fn waiting_reads(&self) -> usize {
        self.requests.reads()
    }

    fn heard(&self) -> Option<&Acknowledgements> {
        Some(&self.acknowledgements)
    }
}
