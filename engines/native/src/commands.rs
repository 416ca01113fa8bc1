//! Runs hooks in the kernel of a node. Its [`Duties`] decide which, and when.

use seaworthy_kernel::{CommandResult, Kernel};
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::{CommandEnd, CommandStart, Duties, Machine, ServerNode};
use sim_core::small_map::SmallMap;

/// The maximum number of unsupported system calls kept for one attempt.
const UNSUPPORTED_CALLS_MAX: usize = 64;

/// The commands of one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Commands {
    pub(crate) duties: Duties,
    /// The program of each hook.
    programs: Vec<String>,
    /// The unsupported system calls of each running attempt.
    unsupported_calls: SmallMap<u64, Vec<String>>,
}

impl Commands {
    pub(crate) fn new(programs: Vec<String>) -> Self {
        Self { programs, ..Self::default() }
    }

    /// Lets the next step kill the commands whose time is up, and start those that are due.
    pub(crate) fn before_step(
        &mut self,
        kernel: &mut Kernel,
        machine: &mut Machine,
        node: &ServerNode,
        fx: Fx<'_, '_>,
    ) {
        let now = machine.now();
        if self.duties.deadline().is_none_or(|deadline| deadline > now) {
            return;
        }

        machine.show_wake_up(fx);
        for number in self.duties.overdue(now) {
            let end = self.take(number, kernel);
            self.duties.on_end(number, &end, node, now, fx);
        }
        for CommandStart { number, index, mut arguments } in self.duties.take_starts(node, now, fx) {
            arguments.insert(0, self.programs[index].clone());
            node.capture_hook(index, &arguments, fx);
            kernel.add_command(number, arguments, CommandEnd::OUTPUT_MAX + 1);
            self.unsupported_calls.insert(number, Vec::new());
        }
    }

    pub(crate) fn note_unsupported_call(&mut self, number: u64, call: String) {
        if let Some(calls) = self.unsupported_calls.get_mut(&number)
            && calls.len() < UNSUPPORTED_CALLS_MAX
            && !calls.contains(&call)
        {
            calls.push(call);
        }
    }

    /// Passes on the ends of commands in the last step.
    pub(crate) fn after_step(
        &mut self,
        kernel: &mut Kernel,
        machine: &mut Machine,
        node: &ServerNode,
        fx: Fx<'_, '_>,
    ) {
        for number in kernel.ended_commands() {
            machine.show_wake_up(fx);
            machine.note_activity();
            let end = self.take(number, kernel);
            self.duties.on_end(number, &end, node, machine.now(), fx);
        }
    }

    fn take(&mut self, number: u64, kernel: &mut Kernel) -> CommandEnd {
        let CommandResult { status, signal, output, errors } = kernel.take_command(number);
        let unsupported_calls = self.unsupported_calls.remove(&number).unwrap_or_default();
        CommandEnd { status, signal, output, errors, refusals: unsupported_calls }
    }
}
