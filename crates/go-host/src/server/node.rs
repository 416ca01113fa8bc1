//! The process of a whole server.

use super::frames::write_launch;
use super::system_call;
use crate::frames::ToProgram;
use crate::program::{Files, Role, RunningProgram, run_steps};
use crate::value::Value;
use seaworthy_program::{Death, Module, Thread};
use seaworthy_runner::adapter::program::{ForeignProcess, Fx, die};
use seaworthy_runner::adapter::{Message, Request, RunningNode};
use seaworthy_server::ServerNode;
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, WriteId};

const SIGTERM: u64 = 15;

/// A node that runs the `main` package of a server.
#[derive(Clone, Debug)]
pub(super) struct ServerProcess {
    program: RunningProgram,
    node: ServerNode,
}

impl ServerProcess {
    pub(super) fn boot(main: &dyn Module, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Self {
        let instance = main.start(0).unwrap_or_else(|death| die(death, fx));
        let (mut program, is_new_disk) = RunningProgram::start(instance, false, life, fx);
        fx.write_back_after(ServerNode::WRITE_BACK);
        Files::report_crash(fx);

        let launch = node.launch(is_new_disk, fx);
        write_launch(fx.id(), node.node_count(), node.name(), &launch, &mut program.frames);

        let mut process = Self { program, node };
        process.run(fx);
        process
    }

    fn run(&mut self, fx: Fx<'_, '_>) {
        self.program.read_clock(fx);
        if run_steps(self, fx) {
            self.program.set_wake(None, fx);
        }
    }
}

impl Role for ServerProcess {
    fn program(&mut self) -> &mut RunningProgram {
        &mut self.program
    }

    fn on_frame(&mut self, frame: &[u8], fx: Fx<'_, '_>) {
        let frame = Value::parse(frame).unwrap_or(Value::Nil);
        if let Err(death) = system_call(&mut self.program, &frame, fx) {
            die(death, fx);
        }
    }

    fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        if !self.node.accept_end(&death, fx) {
            self.program.on_death(death, fx);
        }
    }
}

impl ForeignProcess for ServerProcess {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        Box::new(self.clone())
    }

    fn node(&self) -> Option<&dyn RunningNode> {
        Some(self)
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
        match request {
            Request::EndStalls => {
                let had_stalls = self.program.end_stalls();
                if had_stalls {
                    self.run(fx);
                }
            }
            Request::ShowThreads => self.program.show_threads(fx),
            Request::Terminate => {
                self.node.note_sigterm();
                ToProgram::Signal.write(&mut self.program.frames, [SIGTERM.into()]);
                self.run(fx);
            }
            // A server takes all other requests from its clients. Its clock still sees the time.
            _ => {
                self.program.read_clock(fx);
            }
        }
    }
}

impl RunningNode for ServerProcess {
    fn has_disk_error(&self) -> bool {
        self.program.files.has_failed()
    }
}
