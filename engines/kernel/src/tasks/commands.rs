//! Runs further commands next to the first program, as `docker exec` does.
//!
//! A command is a process without a parent, and all its descendants. They end together. What they print is
//! kept apart from the log of the machine, and they never stall.
//!
//! A command is not part of the server, so its exit and its unsupported system calls are also reported
//! separately.

use crate::call::{Incomplete, Result};
use crate::signals::{End, Signal};
use crate::world::{Stream, World};
use crate::{Current, Kernel, Process, TaskId, Thread, unsupported};
use sim_core::DeathKind;

/// The bytes that are kept of the end of a command's standard error.
const ERRORS_MAX: usize = 4 << 10;

/// The status of a command that cannot start, as in a shell.
const CANNOT_START: u8 = 127;

/// What a command has done.
#[derive(Clone, Debug, Default)]
pub struct CommandResult {
    /// The status of its exit, if it has exited.
    pub status: Option<u8>,
    /// The name of the signal, if one has ended it.
    pub signal: Option<String>,
    /// The beginning of its standard output.
    pub output: Vec<u8>,
    /// The end of its standard error.
    pub errors: Vec<u8>,
}

#[derive(Clone, Debug)]
pub(crate) struct Command {
    words: Vec<String>,
    output_max: usize,
    /// Its first process, once it has started.
    process: Option<TaskId>,
    result: CommandResult,
}

impl Command {
    const fn has_ended(&self) -> bool {
        self.result.status.is_some() || self.result.signal.is_some()
    }

    pub(crate) fn print(&mut self, stream: Stream, bytes: &[u8]) {
        let CommandResult { output, errors, .. } = &mut self.result;
        match stream {
            Stream::Output => {
                let count = bytes.len().min(self.output_max - output.len());
                output.extend_from_slice(&bytes[..count]);
            }
            Stream::Error => {
                errors.extend_from_slice(&bytes[bytes.len().saturating_sub(ERRORS_MAX)..]);
                let excess = errors.len().saturating_sub(ERRORS_MAX);
                errors.drain(..excess);
            }
        }
    }

    /// Takes the end of one of its processes.
    pub(super) fn note_end(&mut self, process: TaskId, end: End) {
        if self.process == Some(process) {
            match end {
                End::Exited(status) => self.result.status = Some(status),
                End::Killed(signal) => self.result.signal = Some(signal.to_string()),
            }
        }
    }
}

impl Kernel {
    /// Lets the next run start a command, with the environment and the directory of the setup. `number` must
    /// be new. `words` are a path and its arguments, and `output_max` bytes of its output are kept.
    pub fn add_command(&mut self, number: u64, words: Vec<String>, output_max: usize) {
        let result = CommandResult::default();
        self.commands.insert(number, Command { words, output_max, process: None, result });
        self.has_had_commands = true;
    }

    /// Returns the numbers of the commands that have ended.
    #[must_use]
    pub fn ended_commands(&self) -> Vec<u64> {
        self.commands.iter().filter(|(_, command)| command.has_ended()).map(|(number, _)| *number).collect()
    }

    /// Removes a command, and returns what it has done. If it still runs, the next run kills it first.
    pub fn take_command(&mut self, number: u64) -> CommandResult {
        self.commands.remove(&number).map(|command| command.result).unwrap_or_default()
    }

    /// Returns the number of the command to which a thread belongs.
    pub(crate) fn command_of(&self, thread: TaskId) -> Option<u64> {
        self.processes.get(&self.threads.get(&thread)?.process)?.command
    }

    /// Kills what remains of the commands that are over, and starts the new ones.
    pub(crate) fn tend_commands(&mut self, world: &mut dyn World) {
        while self.death.is_none() && !world.has_stopped() {
            if let Some(thread) = self.leftover_thread() {
                world.set_command(self.command_of(thread));
                let ended = self.current(thread, world).end_process(End::Killed(Signal::KILL));
                if let Incomplete::Unsupported(why) = ended {
                    self.death = Some(unsupported(why));
                }
            } else if let Some(number) = self.new_command() {
                world.set_command(Some(number));
                self.start_command(number, world);
            } else {
                break;
            }
        }
        world.set_command(None);
    }

    fn leftover_thread(&self) -> Option<TaskId> {
        let is_over = |number: u64| self.commands.get(&number).is_none_or(Command::has_ended);
        let (process, _) =
            self.processes.iter().find(|(_, it)| it.end.is_none() && it.command.is_some_and(is_over))?;
        self.threads.iter().find(|(_, thread)| thread.process == *process).map(|(id, _)| *id)
    }

    fn new_command(&self) -> Option<u64> {
        self.commands.iter().find(|(_, command)| command.process.is_none()).map(|(number, _)| *number)
    }

    fn start_command(&mut self, number: u64, world: &mut dyn World) {
        let id = TaskId(self.boot.last_task.0 + 1);
        if id >= TaskId::END {
            self.death = Some(unsupported("no process id is left for a command".into()));
            return;
        }

        let command = self.commands.get_mut(&number).expect("the command was added");
        command.process = Some(id);
        let words = core::mem::take(&mut command.words);
        self.boot.last_task = id;
        self.threads.insert(id, Thread::first(id, &self.setup));
        self.processes.insert(id, Process { command: Some(number), ..Process::first(id, self.now) });

        let mut current = self.current(id, world);
        match current.load_command(&words) {
            Ok(()) | Err(Incomplete::Leaves) => {}
            Err(other) => current.die(DeathKind::Unsupported, other.to_string()),
        }
    }
}

impl Current<'_> {
    /// Returns the command to which this process belongs.
    pub(crate) fn command(&mut self) -> Option<&mut Command> {
        let number = self.process().command?;
        self.kernel.commands.get_mut(&number)
    }

    fn load_command(&mut self, words: &[String]) -> Result<()> {
        self.enter_root();
        self.open_standard_streams()?;

        match self.enter_first_directory().and_then(|()| self.prepare_words(words)) {
            Ok(start) => self.replace_program(start),
            // A disk fault may be the cause, so the machine keeps running.
            Err(error) => {
                if let Some(command) = self.command() {
                    command.print(Stream::Error, error.to_string().as_bytes());
                }
                Err(self.end_process(End::Exited(CANNOT_START)))
            }
        }
    }
}
