//! An engine that follows the script of a [`Fake`]. The first node that runs is the leader.

use super::script::{Act, Answer, Fake, REFUSAL, When};
use super::store::{Started, Store};
use crate::fixtures::{found, refused};
use crate::state::own_state;
use crate::{
    Caller, ClientDescription, ClientOutput, ClientProgram, CommandEnd, Duties, Engine, Job, Launch, Machine,
    NoDescription, NodeProcessKind, NodeProgram, ProcessEnd, Program, Reply, ServerNode, Task,
    client_process, node_process, note_dropped_lines, take_event,
};
use core::fmt;
use seaworthy_linux::{FileCall, FileResult, Handle, SocketEvent, SyncCall, Update};
use seaworthy_record::record::{Assertion, AssertionKind, Bytes, StreamEntry};
use seaworthy_runner::adapter::program::{ForeignProcess, Fx, page};
use sim_core::program::{Death, Thread};
use sim_core::{DeathKind, ProcessId, Span};
use std::sync::{Arc, Mutex, MutexGuard};

const UNSUPPORTED_CALL: &str = "io_uring_setup";

/// What the engine was asked to do in a run.
#[derive(Clone, Default)]
pub(super) struct Journal {
    pub(super) launches: Vec<(ProcessId, Launch)>,
    /// The tasks of all clients, each with the process of its client.
    pub(super) tasks: Vec<(ProcessId, Task)>,
    /// The node and the index of each hook that has started.
    pub(super) hooks: Vec<(u16, usize)>,
    pub(super) signals: u32,
    pub(super) excused_assertions: u32,
    /// Whether a thread could stall at each [`Act::NoteStalls`].
    pub(super) may_stall: Vec<bool>,
}

#[derive(Clone)]
pub(super) struct ScriptedEngine {
    pub(super) fake: Arc<Fake>,
    journal: Arc<Mutex<Journal>>,
}

impl fmt::Debug for ScriptedEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a scripted engine")
    }
}

impl ScriptedEngine {
    pub(super) fn new(fake: Fake) -> Self {
        Self { fake: Arc::new(fake), journal: Arc::default() }
    }

    pub(super) fn journal(&self) -> MutexGuard<'_, Journal> {
        self.journal.lock().expect("nothing panics under this lock")
    }

    fn program(&self, machine: Machine) -> Scripted {
        Scripted {
            engine: self.clone(),
            machine,
            life: Some(Arc::new(())),
            acts: Vec::new(),
            signals: 0,
            has_new_signal: false,
            duties: Duties::default(),
            watch: None,
        }
    }
}

impl Engine for ScriptedEngine {
    fn describe_client(&self) -> Result<ClientDescription, NoDescription> {
        Ok(self.fake.client.clone())
    }

    fn start_node(&self, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let id = fx.id();
        let (machine, is_new_disk) = Machine::start(false, life, fx);
        let launch = node.launch(is_new_disk, fx);
        self.journal().launches.push((id, launch));

        let mut program = self.program(machine);
        program.acts = self.fake.acts_of(id);
        program.acts.retain(|(when, _)| match *when {
            When::Start(number) => number == life,
            When::Restart => life > 1,
            When::At(second) => fx.now().nanos() < nanos(second),
            When::Signal(_) => true,
        });
        page::<Started>(fx).0.extend(program.life.iter().map(|life| (id, Arc::downgrade(life))));

        let now = program.machine.read_clock(fx);
        program.duties.begin(&node, now, fx);
        node_process(program, node, fx)
    }

    fn start_client(&self, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        client_process(self.program(Machine::start(false, life, fx).0), caller, fx)
    }
}

const fn nanos(seconds: u64) -> u64 {
    Span::from_secs(seconds).nanos()
}

fn death(kind: DeathKind) -> Death {
    Death { kind, message: "as scripted".into(), stack: Vec::new() }
}

/// The program of a node or a client.
#[derive(Clone, Debug)]
struct Scripted {
    engine: ScriptedEngine,
    machine: Machine,
    /// `None` after its end.
    life: Option<Arc<()>>,
    /// The acts that are still to come.
    acts: Vec<(When, Act)>,
    signals: u32,
    has_new_signal: bool,
    duties: Duties,
    /// The task and the node of a client's watch, and the number of entries that it has passed.
    watch: Option<(u64, ProcessId, usize)>,
}

impl Scripted {
    fn take_due_acts(&mut self, now: u64) -> Vec<Act> {
        let is_due = |(when, _): &mut (When, Act)| match *when {
            When::Start(_) | When::Restart => true,
            When::At(second) => nanos(second) <= now,
            When::Signal(number) => number == self.signals,
        };
        let mut due = Vec::from_iter(self.acts.extract_if(.., is_due).map(|(_, act)| act));
        if core::mem::take(&mut self.has_new_signal) && due.is_empty() {
            due.push(Act::Exit);
        }
        due
    }

    fn act(&mut self, act: Act, node: &ServerNode, fx: Fx<'_, '_>) {
        let of_server = |kind| ProcessEnd::of_server(death(kind));
        let of_before = |has_unsupported_call| ProcessEnd {
            process: NodeProcessKind::Preparation { program: "format".into(), has_unsupported_call },
            ..of_server(DeathKind::Exit)
        };

        match act {
            Act::Nothing => {}
            Act::Exit => self.end(of_server(DeathKind::Exit), node, fx),
            Act::Panic => self.end(of_server(DeathKind::Panic), node, fx),
            Act::Crash => self.end(of_server(DeathKind::Fatal), node, fx),
            Act::BusError => {
                self.end(ProcessEnd { shell_status: Some(135), ..of_server(DeathKind::Fatal) }, node, fx);
            }
            Act::ExceedLimit => self.end(of_server(DeathKind::Unsupported), node, fx),
            Act::ChildCrash => {
                let end = ProcessEnd { process: NodeProcessKind::Child, ..of_server(DeathKind::Panic) };
                node.on_end(end, &self.machine, fx);
            }
            Act::FailBefore => self.end(of_before(false), node, fx),
            Act::FailBeforeAfterUnsupportedCall => self.end(of_before(true), node, fx),
            Act::SurvivePanic | Act::CatchPanic => {
                node.on_survived_panic(&death(DeathKind::Panic), act == Act::CatchPanic, &self.machine, fx);
            }
            Act::FailAssertion | Act::FailStrictAssertion => {
                let assertion = Assertion {
                    kind: AssertionKind::Always,
                    message: "holds".into(),
                    holds: false,
                    location: "".into(),
                    details: "".into(),
                    is_excused: false,
                };
                let is_strict = act == Act::FailStrictAssertion;
                if ServerNode::excuses_assertion(&assertion, is_strict, &self.machine, fx) {
                    self.engine.journal().excused_assertions += 1;
                }
            }
            Act::NoteStalls => self.engine.journal().may_stall.push(!crate::machine::stalls(fx).is_idle()),
            Act::UnsupportedCall => ServerNode::note_refusal(UNSUPPORTED_CALL.into(), fx),
            Act::WorkAround => ServerNode::note_workaround(UNSUPPORTED_CALL, fx),
            Act::Sync => {
                let path = fx.now().nanos().to_string();
                let update = Update::MakeDirectory { path: path.as_bytes(), mode: 0o755 };
                for call in [FileCall::Update(update, 0), FileCall::Sync(SyncCall::File)] {
                    self.machine.files.call(0, Handle::ROOT, call, 0, fx);
                }
            }
            Act::CountDiskError => own_state(fx).disk_errors += 1,
            Act::StopExpiry => page::<Store>(fx).keeps_leases = true,
            Act::Forget => *page(fx) = Store::default(),
            Act::Print(line) => drop(take_event(line, fx)),
            Act::DropLines => note_dropped_lines(fx),
        }
    }

    fn end(&mut self, end: ProcessEnd, node: &ServerNode, fx: Fx<'_, '_>) {
        self.life = None;
        node.on_end(end, &self.machine, fx);
    }

    fn run_hooks(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        let id = fx.id();
        let now = self.machine.now();
        let killed =
            CommandEnd { status: None, signal: None, output: vec![], errors: vec![], refusals: vec![] };
        for number in self.duties.overdue(now) {
            self.duties.on_end(number, &killed, node, now, fx);
        }

        for start in self.duties.take_starts(node, now, fx) {
            self.engine.journal().hooks.push((id.0, start.index));
            let name = node.rules()[start.index].occasion.to_string();
            let failed = CommandEnd { status: Some(1), ..killed.clone() };
            let printed = |text: &str| CommandEnd { status: Some(0), output: text.into(), ..killed.clone() };

            let end = match self.engine.fake.answer(id, &name, fx.now()) {
                None => printed(""),
                Some(Answer::Value(text)) => printed(text),
                Some(Answer::Silent) => continue,
                Some(Answer::Refused) => CommandEnd { errors: REFUSAL.into(), ..failed },
                Some(Answer::Unknown | Answer::Applied | Answer::Assertion) => failed,
                Some(Answer::Unsupported) => CommandEnd { refusals: vec![UNSUPPORTED_CALL.into()], ..failed },
                Some(Answer::Killed) => CommandEnd { signal: Some("SIGSEGV".into()), ..killed.clone() },
            };
            self.duties.on_end(start.number, &end, node, now, fx);
        }
    }

    /// Gives the open watch the new entries of the log, unless the script changes its answers.
    fn report_entries(&mut self, caller: &mut Caller, fx: Fx<'_, '_>) {
        let Some((number, node, passed)) = &mut self.watch else { return };
        if self.engine.fake.answer(*node, Job::Watch.name(), fx.now()).is_some() {
            return;
        }

        let log = page::<Store>(fx).log.clone();
        for value in log.into_iter().skip(*passed) {
            *passed += 1;
            let entry = StreamEntry { position: *passed as u64, key: Bytes::default(), value: Some(value) };
            caller.on_output(ClientOutput::Event(*number, entry), self.machine.now(), fx);
        }
    }

    fn execute(&self, number: u64, task: &Task, fx: Fx<'_, '_>) -> Option<ClientOutput> {
        let fake = &self.engine.fake;
        let now = fx.now();
        let running = page::<Started>(fx).running();
        let leads = running.first() == Some(&task.node);

        let reply = match fake.answer(task.node, task.job.name(), now) {
            _ if !running.contains(&task.node) => Reply::Unconnected("down".into()),
            _ if running.len() < fake.quorum => refused(),
            None => Reply::Served(page::<Store>(fx).serve(&task.job, leads, now)),
            Some(Answer::Silent) => return None,
            Some(Answer::Refused) => refused(),
            Some(Answer::Unknown) => Reply::Unknown("reset".into()),
            Some(Answer::Applied) => {
                page::<Store>(fx).serve(&task.job, leads, now);
                Reply::Unknown("reset".into())
            }
            Some(Answer::Value(text)) => found(text),
            Some(Answer::Unsupported) => {
                ServerNode::note_refusal(UNSUPPORTED_CALL.into(), fx);
                refused()
            }
            Some(Answer::Killed) => Caller::die(death(DeathKind::Fatal), fx),
            Some(Answer::Assertion) => {
                return Some(ClientOutput::Assertion { name: "holds".into(), details: String::new() });
            }
        };
        Some(ClientOutput::Result(number, reply))
    }
}

impl Program for Scripted {
    type SocketData = ();

    fn machine(&self) -> &Machine {
        &self.machine
    }

    fn machine_mut(&mut self) -> &mut Machine {
        &mut self.machine
    }

    /// A copy would keep its node alive.
    fn can_copy(&self) -> bool {
        false
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }

    fn add_socket_event(&mut self, _: u64, _: SocketEvent<'_>) {}

    fn add_file_result(&mut self, _: u64, _: FileResult) {}
}

impl NodeProgram for Scripted {
    fn run_node(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        let now = fx.now().nanos();
        for act in self.take_due_acts(now) {
            self.act(act, node, fx);
        }
        if self.life.is_none() {
            return;
        }
        self.run_hooks(node, fx);

        let next_acts = self.acts.iter().filter_map(|(when, _)| match *when {
            When::At(second) => Some(self.machine.now() + nanos(second) - now),
            _ => None,
        });
        let next = next_acts.chain(self.duties.deadline()).min();
        self.machine.set_wake(next, fx);
    }

    fn terminate(&mut self) {
        self.signals += 1;
        self.has_new_signal = true;
        self.engine.journal().signals += 1;
        self.duties.close();
    }

    fn end_stalls(&mut self) -> bool {
        false
    }

    fn duties(&mut self) -> Option<&mut Duties> {
        Some(&mut self.duties)
    }
}

impl ClientProgram for Scripted {
    fn run_client(&mut self, caller: &mut Caller, fx: Fx<'_, '_>) {
        let now = self.machine.now();
        caller.on_time(now, fx);
        for (number, task) in caller.take_tasks() {
            if let Job::Watch = task.job {
                self.watch = Some((number, task.node, page::<Store>(fx).log.len()));
            } else if let Some(output) = self.execute(number, &task, fx) {
                caller.on_output(output, now, fx);
            }
            self.engine.journal().tasks.push((fx.id(), task));
        }
        self.report_entries(caller, fx);

        let next_look = self.watch.map(|_| now + nanos(1));
        self.machine.set_wake(caller.deadline().into_iter().chain(next_look).min(), fx);
    }
}
