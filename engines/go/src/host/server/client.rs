//! The program of a server's client, and how a client describes itself before any run.

use super::frames::{read_description, read_output, write_launch, write_task};
use super::system_call;
use crate::host::frames::ToProgram;
use crate::host::program::{Role, RunningProgram, run_steps};
use crate::host::value::Value;
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::{Caller, ClientDescription, ClientProgram, Launch, NoDescription};
use sim_core::program::{Death, Input, Module, Output, Stalls};

/// The most steps that the initialisers of a client may take.
const STEPS_MAX: u32 = 10_000;

/// Runs the initialisers of a client until it has described itself.
pub(super) fn describe(client: &dyn Module) -> Result<ClientDescription, NoDescription> {
    let mut instance = client.start(0).map_err(NoDescription::Died)?;
    let mut frames = Vec::new();
    ToProgram::Describe.write(&mut frames, []);

    let mut now = 0;
    for _ in 0..STEPS_MAX {
        let mut outputs = Vec::new();
        let input = Input { now, wall_offset: 0, random: 0, frames: &frames };
        let timer =
            instance.step(input, &mut Stalls::default(), &mut outputs).map_err(NoDescription::Died)?;
        frames.clear();

        for output in &outputs {
            if let Output::Frame(frame) = output
                && let Some(frame) = Value::parse(frame)
                && let Some(description) = read_description(&frame)
            {
                return Ok(description);
            }
        }
        let Some(timer) = timer else { break };
        now = now.max(timer);
    }
    Err(NoDescription::Invalid("is not registered: call `client.Register` in an `init`".into()))
}

/// Starts the user's client.
pub(super) fn start(client: &dyn Module, caller: &Caller, life: u32, fx: Fx<'_, '_>) -> RunningProgram {
    let instance = client.start(0).unwrap_or_else(|death| Caller::die(death, fx));
    let (mut program, _) = RunningProgram::start(instance, false, life, fx);

    write_launch(fx.id(), caller.node_count(), "client", &Launch::default(), &mut program.frames);
    let initial_members = Value::list(caller.initial_members(fx));
    ToProgram::InitialMembers
        .write(&mut program.frames, [initial_members, Value::list(caller.users().iter().copied())]);
    program
}

impl ClientProgram for RunningProgram {
    fn run_client(&mut self, caller: &mut Caller, fx: Fx<'_, '_>) {
        if run_steps(&mut AsClient { program: self, caller }, fx) {
            self.set_wake(caller.deadline(), fx);
        }
    }
}

/// A program in the role of a client, with the tasks that its caller decides.
struct AsClient<'a> {
    program: &'a mut RunningProgram,
    caller: &'a mut Caller,
}

impl Role for AsClient<'_> {
    fn program(&mut self) -> &mut RunningProgram {
        self.program
    }

    fn add_frames(&mut self, fx: Fx<'_, '_>) {
        self.caller.on_time(self.program.machine.now(), fx);
        for (number, task) in self.caller.take_tasks() {
            write_task(number, &task, &mut self.program.frames);
        }
    }

    fn on_frame(&mut self, frame: &[u8], fx: Fx<'_, '_>) {
        let frame = Value::parse(frame).unwrap_or(Value::Nil);
        if let Some(output) = read_output(&frame) {
            self.caller.on_output(output, self.program.machine.now(), fx);
        } else if let Err(death) = system_call(self.program, &frame, fx) {
            Caller::die(death, fx);
        }
    }

    fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        Caller::die(death, fx)
    }
}
