//! Replaces the program of a process: finds what runs a path, and drops what `execve` does not keep.

use crate::call::{Event, Incomplete, OnSignal, Result, Wait, fail_if};
use crate::image::Image;
use crate::memory::Start;
use crate::scheduler::Startup;
use crate::time::MILLISECOND;
use crate::{Current, State};
use std::sync::Arc;
use syscalls::Errno;

/// The most bytes of a path, of one argument, and of all arguments with the environment.
const PATH_MAX: usize = 4_095;
const ARGUMENT_MAX: usize = 128 << 10;
const ARGUMENTS_MAX: usize = 2 << 20;

/// The most scripts that may name each other as their interpreters.
const SCRIPTS_MAX: usize = 4;

/// The most bytes of the name of a thread.
const NAME_MAX: usize = 15;

/// Why a path cannot run: the error of `execve`, and what a user must know about the first program.
struct NotRunnable {
    error: Incomplete,
    path: Vec<u8>,
    why: String,
}

impl Current<'_> {
    /// Starts the command of the setup in the first process.
    pub(crate) fn start_first_program(&mut self) -> Result<()> {
        self.start_files()?;
        self.open_standard_streams()?;

        let setup = self.kernel.setup.clone();
        let start = self.prepare_words(&setup.command)?;
        self.replace_program(start)
    }

    /// Finds what runs a path with its arguments, in the environment of the setup.
    pub(super) fn prepare_words(&mut self, words: &[String]) -> Result<Start> {
        let setup = self.kernel.setup.clone();
        let arguments: Vec<Vec<u8>> = words.iter().map(|it| it.clone().into_bytes()).collect();
        let environment =
            setup.environment.iter().map(|(name, value)| format!("{name}={value}").into_bytes());
        let path = arguments.first().cloned().unwrap_or_default();

        let prepared = self.prepare(path, arguments, environment.collect());
        let start = prepared.map_err(|NotRunnable { path, why, .. }| {
            Incomplete::Unsupported(format!("`{}` {why}", String::from_utf8_lossy(&path).escape_debug()))
        })?;

        // Reports look a program up by the path in its command.
        if start.name != start.program.0 {
            self.report_use_as(&start.name)?;
        }
        Ok(start)
    }

    pub(super) fn execute(&mut self, path: u64, arguments: u64, environment: u64) -> Result {
        let path = self.read_string(path, PATH_MAX)?;
        let arguments = self.read_strings(arguments)?;
        let environment = self.read_strings(environment)?;

        let start = self.prepare(path, arguments, environment).map_err(|problem| problem.error)?;
        if self.thread != self.process {
            self.await_sync_of_first_thread()?;
        }
        self.replace_program(start).and(Err(Incomplete::Leaves))
    }

    /// Waits while the first thread of the process syncs. This thread is about to take its id, and would
    /// mistake the end of that sync for the end of its own.
    fn await_sync_of_first_thread(&mut self) -> Result<()> {
        let until = self.kernel.now + MILLISECOND;
        let Some(first) = self.kernel.threads.get_mut(&self.process) else { return Ok(()) };
        let State::Waits(wait @ Wait { event: Event::Wake, on_signal: OnSignal::Continues, .. }) =
            first.state
        else {
            return Ok(());
        };

        // It must not begin another sync before we look again.
        first.paused_until = until + MILLISECOND;
        self.kernel.rouse(self.process);
        Err(Incomplete::Waits(Wait { until: Some(until), ..wait }))
    }

    /// Reads the auxiliary vector from the stack of a program that has not begun.
    fn read_auxiliary(&mut self, top: u64, start: &Start) -> Result<Vec<u8>> {
        const END: [u8; 16] = [0; 16];
        // It follows the number of arguments, and two lists that each end with a null pointer.
        let address = top + 8 * (start.arguments.len() + start.environment.len() + 3) as u64;
        let mut bytes = Vec::new();
        while !bytes.ends_with(&END) {
            bytes.extend(self.read_bytes(address + bytes.len() as u64, END.len() as u64)?);
        }
        Ok(bytes)
    }

    /// Reads a list of strings that ends with a null pointer. The list itself may be null.
    fn read_strings(&mut self, address: u64) -> Result<Vec<Vec<u8>>> {
        let mut strings = Vec::new();
        if address == 0 {
            return Ok(strings);
        }

        let mut total = 0;
        loop {
            let pointer: u64 = self.read(address.wrapping_add(8 * strings.len() as u64))?;
            if pointer == 0 {
                return Ok(strings);
            }

            let string = self.read_string(pointer, ARGUMENT_MAX).map_err(|error| match error {
                Incomplete::Failed(Errno::ENAMETOOLONG) => Errno::E2BIG.into(),
                other => other,
            })?;
            total += string.len() + 1 + size_of::<u64>();
            fail_if(total > ARGUMENTS_MAX, Errno::E2BIG)?;
            strings.push(string);
        }
    }

    /// Finds the binary that runs a path, and its dynamic loader.
    fn prepare(
        &mut self,
        name: Vec<u8>,
        mut arguments: Vec<Vec<u8>>,
        mut environment: Vec<Vec<u8>>,
    ) -> core::result::Result<Start, NotRunnable> {
        self.add_assertion_variables(&mut environment);
        let mut path = name.clone();
        for _ in 0..=SCRIPTS_MAX {
            let program = self.find_runnable(&path)?;
            if let Some(mut line) = interpreter_line(program.1.bytes()) {
                line.push(core::mem::replace(&mut path, line[0].clone()));
                line.extend(arguments.into_iter().skip(1));
                arguments = line;
                continue;
            }

            let loader = match binary_of(&program.1, &path)?.layout().interpreter.clone() {
                Some(path) => {
                    let loader = self.find_runnable(&path)?;
                    binary_of(&loader.1, &path)?;
                    Some(loader)
                }
                None => None,
            };
            return Ok(Start { name, program, loader, arguments, environment });
        }
        Err(NotRunnable { error: Errno::ELOOP.into(), path: name, why: "has too many interpreters".into() })
    }

    fn find_runnable(&mut self, path: &[u8]) -> core::result::Result<(Vec<u8>, Arc<Image>), NotRunnable> {
        self.open_program(path).map_err(|error| {
            let why = if path.ends_with(b"\r") {
                "cannot run: the script that names it has Windows line ends".to_string()
            } else {
                format!("cannot run: {error}")
            };
            NotRunnable { error, path: path.to_vec(), why }
        })
    }

    pub(super) fn replace_program(&mut self, start: Start) -> Result<()> {
        self.abandon_all_mutexes()?;
        self.kernel.threads.retain(|id, other| other.process != self.process || *id == self.thread);
        self.kernel.forget_ended_waiters();
        self.leave_space()?;
        self.close_descriptors_on_exec();

        // The thread that remains becomes the first of its process.
        let thread = self.kernel.threads.remove(&self.thread).expect("the current thread exists");
        self.kernel.threads.insert(self.process, thread);
        self.thread = self.process;
        self.kernel.rouse(self.thread);

        let context = self.load(&start)?;
        let auxiliary = self.read_auxiliary(context.registers.rsp, &start)?;
        let name = start.name.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        let startup = Startup::new(self.kernel.random.bits());
        let thread = self.thread();
        thread.context = context;
        thread.startup = Some(startup);
        thread.name = name.iter().copied().take(NAME_MAX).collect();
        thread.exit_futex = 0;
        thread.priorities.core_address = 0;
        thread.signals.forget_handlers();

        let process = self.process();
        process.program = start.program.0;
        process.arguments = start.arguments;
        process.environment = start.environment;
        process.auxiliary = auxiliary;
        process.controls.reset_on_exec();
        process.signals.forget_handlers();
        process.timers.remove_created();
        process.holds_parent = false;
        self.kernel.note_change();
        Ok(())
    }
}

fn binary_of<'a>(
    image: &'a Image,
    path: &[u8],
) -> core::result::Result<&'a crate::binary::Binary, NotRunnable> {
    let problem = |invalid: &crate::binary::InvalidBinary| NotRunnable {
        error: Errno::ENOEXEC.into(),
        path: path.to_vec(),
        why: invalid.to_string(),
    };
    image.binary.as_ref().map_err(problem)
}

/// Returns the interpreter that the first line of a script names, and its argument if it has one.
fn interpreter_line(bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    let is_blank = |byte: &u8| b" \t".contains(byte);
    let trimmed = |text: &[u8]| {
        let start = text.iter().position(|byte| !is_blank(byte))?;
        let end = text.iter().rposition(|byte| !is_blank(byte))?;
        Some(text[start..=end].to_vec())
    };

    let line = trimmed(bytes.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?)?;
    Some(line.splitn(2, is_blank).filter_map(trimmed).collect())
}

#[cfg(test)]
mod tests {
    use super::interpreter_line;

    #[test]
    fn the_first_line_of_a_script_has_at_most_one_argument() {
        let words = |text: &str| interpreter_line(text.as_bytes()).map(|words| words.join(&b'|'));
        assert_eq!(words("#!/bin/sh\nexit").unwrap(), b"/bin/sh");
        assert_eq!(words("#! /usr/bin/env \t python3 -u \n").unwrap(), b"/usr/bin/env|python3 -u");
        assert_eq!(words("#!  \n/bin/sh"), None);
        assert_eq!(words("exit"), None);
    }
}
