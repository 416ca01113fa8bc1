//! The program of a server.

use super::frames::write_launch;
use super::system_call;
use crate::host::frames::ToProgram;
use crate::host::program::{Role, RunningProgram, run_steps};
use crate::host::value::Value;
use seaworthy_runner::adapter::program::{Fx, die};
use seaworthy_server::{Launch, NodeProgram, ProcessEnd, ServerNode};
use sim_core::program::{Death, Module};
use sim_core::record::Command;

const SIGTERM: u64 = 15;

/// Starts the `main` package of a server.
pub(super) fn start(main: &dyn Module, node: &ServerNode, life: u32, fx: Fx<'_, '_>) -> RunningProgram {
    let instance = main.start(0).unwrap_or_else(|death| die(death, fx));
    let (mut program, is_new_disk) = RunningProgram::start(instance, false, life, fx);

    let launch = node.launch(is_new_disk, fx);
    write_launch(fx.id(), node.node_count(), node.name(), &launch, &mut program.frames);

    let Launch { arguments, environment, files, .. } = &launch;
    let words = [&[node.name().to_string()], arguments.as_slice()].concat();
    node.capture_command(Command { words: &words, environment, files, ..Command::default() }, fx);
    program
}

impl NodeProgram for RunningProgram {
    fn run_node(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        if run_steps(&mut AsNode { program: self, node }, fx) {
            self.set_wake(None, fx);
        }
    }

    fn terminate(&mut self) {
        ToProgram::Signal.write(&mut self.frames, [SIGTERM.into()]);
    }

    fn end_stalls(&mut self) -> bool {
        self.release_stalled_threads()
    }
}

/// A program in the role of a node.
struct AsNode<'a> {
    program: &'a mut RunningProgram,
    node: &'a ServerNode,
}

impl Role for AsNode<'_> {
    fn program(&mut self) -> &mut RunningProgram {
        self.program
    }

    fn on_frame(&mut self, frame: &[u8], fx: Fx<'_, '_>) {
        let frame = Value::parse(frame).unwrap_or(Value::Nil);
        if let Err(death) = system_call(self.program, &frame, fx) {
            die(death, fx);
        }
    }

    fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        self.node.on_end(ProcessEnd::of_server(death), &self.program.machine, fx);
    }
}
