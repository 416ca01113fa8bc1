//! The machine of a client: passes tasks to its standard input, and results from its standard output.

use crate::installation::{Installation, Position, command_of};
use crate::protocol::{Conversation, Line, SILENT};
use crate::python::{CompiledModules, packages};
use crate::running::{RunningKernel, State};
use crate::trial::Trial;
use crate::unsupported_calls::{Change, hinders_client};
use core::fmt::Display;
use seaworthy_kernel::Setup;
use seaworthy_outcome::LoadedFiles;
use seaworthy_record::record::Observation;
use seaworthy_record::text::escaped;
use seaworthy_runner::adapter::program::{Fx, Notebook};
use seaworthy_server::{
    Caller, ClientDescription, ClientProgram, Launch, Layout, Machine, NamedTexts, NoDescription, ServerNode,
};
use sim_core::DeathKind;
use sim_core::program::Death;
use sim_core::record::{Capture, CommandKind};

/// How many of its last lines an error shows of a client that has not described itself.
const LAST_LINES: usize = 12;

/// The variable by which a program knows that it runs as a client. A test program also runs as a test.
const MARK: &str = "SEAWORTHY_CLIENT";

/// What the clients of a server run. The paths are those on their machines.
#[derive(Debug)]
pub(crate) struct NativeClient {
    pub(crate) installation: Installation,
    pub(crate) program: String,
    pub(crate) arguments: Vec<String>,
    pub(crate) modules: CompiledModules,
}

impl NativeClient {
    fn setup(&self, at: Position<'_>) -> Setup {
        let launch = Launch { environment: vec![(MARK.into(), "1".into())], ..Launch::default() };
        let setup = self.installation.setup(&self.program, &self.arguments, &launch, at);
        Setup { has_input: true, data_files: self.modules.files.clone(), ..setup }
    }

    /// Runs the client until it has answered the greeting. Also returns the real files that it has used.
    pub(crate) fn describe(&self) -> Result<(ClientDescription, LoadedFiles), NoDescription> {
        let mut conversation = Conversation::begin(Layout::default(), &[], &[], &NamedTexts::new());
        let mut trial = Trial::start(self.setup(Position::ALONE), conversation.take_input());
        let mut log = Vec::new();
        while let Some(output) = trial.next_output() {
            let lines = conversation.receive(&output);
            for line in lines.map_err(|mistake| NoDescription::Invalid(mistake.to_string()))? {
                match line {
                    Line::Description(description) => return Ok((description, trial.used_files())),
                    Line::Log(line) => log.push(line),
                    Line::Output(_) => {}
                }
            }
        }

        let mut error = match trial.death() {
            Some(Death { kind: DeathKind::Unsupported, message, .. }) => {
                format!("cannot be simulated: {}", escaped(message))
            }
            Some(Death { message, .. }) => format!(
                "ends before it describes itself: {}\n\
                 it sees only the system, the files in `client`, and `client_folders`\n{}",
                escaped(message),
                packages::advice(&self.installation)
            ),
            None => SILENT.to_string(),
        };
        log.extend(trial.log());
        for line in &log[log.len().saturating_sub(LAST_LINES)..] {
            error += &format!("\n| {}", escaped(line));
        }
        Err(NoDescription::Invalid(error))
    }

    pub(crate) fn start(&self, caller: &Caller, life: u32, fx: Fx<'_, '_>) -> RunningKernel<Conversation> {
        let (machine, _) = Machine::start(false, life, fx);
        Caller::set_loading(true, fx);
        fx.notebook::<Notebook>().files.extend(self.modules.sources.iter().cloned());

        let layout = Caller::layout(fx);
        let initial_members = caller.initial_members(fx);
        let conversation =
            Conversation::begin(layout.clone(), &initial_members, caller.users(), Caller::settings(fx));
        let mut program = RunningKernel::new(machine, conversation);
        let setup = self.setup(Position { machine: fx.id().0, cluster: Some(&layout) });
        fx.capture(Capture::Command(fx.id(), &command_of(&setup, CommandKind::Main)));
        program.begin(setup.into());
        program
    }
}

impl ClientProgram for RunningKernel<Conversation> {
    fn run_client(&mut self, caller: &mut Caller, fx: Fx<'_, '_>) {
        let mut input = self.due_input(caller, fx);

        // This ends: a result takes a call, and the kernel makes only a few of those at one time.
        loop {
            let (state, seen) = self.step_without_record(&input, fx);
            let lines = self.role.receive(&seen.output);
            self.record_calls(claims(lines.as_deref().unwrap_or_default(), caller), fx);
            if fx.has_stopped() {
                return;
            }

            for change in seen.unsupported_calls {
                match change {
                    Change::Unsupported(call) if hinders_client(&call) => ServerNode::note_refusal(call, fx),
                    Change::Unsupported(_) => {}
                    Change::WorkedAround(call) => ServerNode::note_workaround(&call, fx),
                }
            }
            let lines = lines.unwrap_or_else(|mistake| end_for_mistake(mistake, fx));
            self.take_output(lines, caller, fx);

            let timer = match state {
                State::Waits(timer) => timer,
                State::Ended { death, .. } => {
                    let message = death.message + &self.log.last_words();
                    Caller::die(Death { message, ..death }, fx)
                }
            };
            input = self.due_input(caller, fx);
            if input.is_empty() {
                return self.machine.set_wake(timer.into_iter().chain(caller.deadline()).min(), fx);
            }
        }
    }
}

impl RunningKernel<Conversation> {
    /// Returns the lines for all tasks that are due.
    fn due_input(&mut self, caller: &mut Caller, fx: Fx<'_, '_>) -> Vec<u8> {
        caller.on_time(self.machine.now(), fx);
        for (number, task) in caller.take_tasks() {
            self.role.set_outputs(Caller::outputs(fx));
            self.role.send(number, &task);
        }
        if let Err(mistake) = self.role.check_silence() {
            end_for_mistake(format_args!("{mistake}{}", self.log.last_words()), fx);
        }
        self.role.take_input()
    }

    fn take_output(&mut self, lines: Vec<Line>, caller: &mut Caller, fx: Fx<'_, '_>) {
        for line in lines {
            match line {
                Line::Output(output) => caller.on_output(output, self.machine.now(), fx),
                Line::Log(line) => self.log.add(line.as_bytes(), self.machine.now(), fx),
                Line::Description(_) => Caller::set_loading(false, fx),
            }
        }
    }
}

/// Returns what the lines of a client say about leaders.
fn claims(lines: &[Line], caller: &Caller) -> Vec<Observation> {
    let claim = |line: &Line| match line {
        Line::Output(output) => caller.claim_in(output),
        Line::Log(_) | Line::Description(_) => None,
    };
    lines.iter().filter_map(claim).collect()
}

/// Ends a client that has broken the protocol. `mistake` continues "the client …".
fn end_for_mistake(mistake: impl Display, fx: Fx<'_, '_>) -> ! {
    let message = format!("it {mistake}");
    Caller::die(Death { kind: DeathKind::InvalidAction, message, stack: Vec::new() }, fx)
}
