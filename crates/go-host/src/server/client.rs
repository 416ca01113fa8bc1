//! The process of a server's client, and how a client describes itself before any run.

use super::frames::{read_description, read_output, write_launch, write_task};
use super::system_call;
use crate::frames::ToProgram;
use crate::program::{Role, RunningProgram, run_steps};
use crate::value::Value;
use seaworthy_program::{Death, Input, Module, Output, Stalls, Thread};
use seaworthy_runner::adapter::program::{ClientStatus, ForeignProcess, Fx};
use seaworthy_runner::adapter::{Message, Request};
use seaworthy_server::{Caller, ClientDescription, Launch, NoDescription};
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, WriteId};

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

/// A process that runs the user's client, with the tasks that its caller decides.
#[derive(Clone, Debug)]
pub(super) struct ClientProcess {
    program: RunningProgram,
    caller: Caller,
}

impl ClientProcess {
    pub(super) fn boot(client: &dyn Module, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Self {
        let instance = client.start(0).unwrap_or_else(|death| Caller::die(death, fx));
        let (mut program, _) = RunningProgram::start(instance, false, life, fx);

        write_launch(fx.id(), caller.node_count(), "client", &Launch::default(), &mut program.frames);
        ToProgram::Founders.write(&mut program.frames, [Value::list(caller.founders().iter().copied())]);

        let mut process = Self { program, caller };
        process.run(fx);
        process
    }

    fn run(&mut self, fx: Fx<'_, '_>) {
        self.program.read_clock(fx);
        if run_steps(self, fx) {
            self.program.set_wake(self.caller.deadline(), fx);
        }
    }
}

impl Role for ClientProcess {
    fn program(&mut self) -> &mut RunningProgram {
        &mut self.program
    }

    fn add_frames(&mut self, fx: Fx<'_, '_>) {
        self.caller.on_time(self.program.now(), fx);
        for (number, task) in self.caller.take_tasks() {
            write_task(number, &task, &mut self.program.frames);
        }
    }

    fn on_frame(&mut self, frame: &[u8], fx: Fx<'_, '_>) {
        let frame = Value::parse(frame).unwrap_or(Value::Nil);
        if let Some(output) = read_output(&frame) {
            self.caller.on_output(output, self.program.now(), fx);
        } else if let Err(death) = system_call(&mut self.program, &frame, fx) {
            Caller::die(death, fx);
        }
    }

    fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        Caller::die(death, fx)
    }
}

impl ForeignProcess for ClientProcess {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        Box::new(self.clone())
    }

    fn client_status(&self) -> Option<ClientStatus> {
        Some(self.caller.status())
    }

    fn threads(&self) -> Vec<Thread> {
        self.program.threads()
    }

    fn on_socket(&mut self, socket: SocketId, event: &Event<Message>, fx: Fx<'_, '_>) {
        if let Some((number, seen)) = self.program.sockets.on_event(socket, event) {
            self.program.add_socket_event(number, seen);
            self.run(fx);
        }
    }

    fn on_wake(&mut self, fx: Fx<'_, '_>) {
        self.program.note_wake();
        self.run(fx);
    }

    fn on_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        let is_handled = self.program.end_sync(sync, result, fx) || result.is_ok();
        if is_handled {
            self.run(fx);
        }
        is_handled
    }

    fn on_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        let now = self.program.read_clock(fx);
        self.caller.on_request(request, now, fx);
        self.run(fx);
    }
}
