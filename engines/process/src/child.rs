//! One child process: exchanges lines with it, within limits of time and size.

use crate::affinity::{self, Affinity};
use crate::group::Group;
use crate::pipes::{ChildOutput, Pipes};
use crate::wire::Answer;
use std::io;
use std::path::Path;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The longest answer, in bytes.
const LINE_MAX: usize = 64 << 20;

/// Of standard error during one event, only this many bytes are kept: the last ones.
const ERRORS_MAX: usize = 64 << 10;

/// The longest single wait. In between, an exit is noticed even if another process keeps the pipes open.
const SLICE: Duration = Duration::from_millis(50);

/// How long an answer may still take once the user has asked to stop.
const STOP_TIME_LIMIT: Duration = Duration::from_secs(2);

static STOP: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// Names the flag that is set when the user asks to stop. From then on, a program that does not answer within
/// two seconds is given up, whatever its time limit is: its runs end with an error, not with a finding. Only
/// the first call counts.
pub fn stop_waiting_when(flag: Arc<AtomicBool>) {
    STOP.get_or_init(|| flag);
}

/// Returns whether the user has asked to stop.
pub(crate) fn is_stopping() -> bool {
    STOP.get().is_some_and(|flag| flag.load(Ordering::Relaxed))
}

/// Why there is no valid answer. The process is of no use afterwards.
#[derive(Debug)]
pub(crate) enum Fault {
    Hang,
    /// The user did not want to wait for the time limit.
    Abandoned,
    Exit(ExitStatus),
    /// What the program did, and the line that shows it.
    Invalid(String, Vec<u8>),
}

impl Fault {
    /// Returns the finding. It enters the digest, so it must not depend on the machine or the time limit.
    pub(crate) fn message(&self) -> String {
        let what = match self {
            Self::Hang => {
                "did not answer within --node-timeout: it hangs, or does not end its line and flush it"
                    .to_string()
            }
            Self::Abandoned => "had not answered when the command was interrupted".to_string(),
            Self::Invalid(what, _) => what.clone(),
            // Some shells wait for the program, and report its signal as a code above 128.
            Self::Exit(status) => match status.code() {
                None | Some(129..=192) => "was killed by a signal".to_string(),
                Some(code) => format!("exited with code {code}"),
            },
        };
        format!("the program {what}")
    }
}

/// A running child process.
pub(crate) struct Child {
    group: Group,
    pipes: Pipes,
    received: ChildOutput,
    /// The last line that was read.
    answer: Vec<u8>,
    affinity: Affinity,
}

impl Child {
    /// Starts a shell command.
    pub(crate) fn spawn(command: &str, directory: Option<&Path>) -> io::Result<Self> {
        affinity::release_thread();
        let mut group = Group::spawn(command, directory)?;
        let pipes = Pipes::of(&mut group.shell)?;
        let affinity = Affinity::of(&group.shell);
        Ok(Self { group, pipes, received: ChildOutput::default(), answer: Vec::new(), affinity })
    }

    /// Writes the parts of a line, and reads the next one. The time limit covers both.
    pub(crate) fn exchange(&mut self, line: &[&[u8]], mut left: Duration) -> Result<&[u8], Fault> {
        self.affinity.before_exchange();
        self.pipes.send(line);

        let mut searched = 0;
        let mut exit = None;
        let mut left_at_stop = None;
        loop {
            let output = &mut self.received.output;
            let end = memchr::memchr(b'\n', &output[searched..]).map(|index| searched + index);
            searched = output.len();
            if end.unwrap_or(searched) > LINE_MAX {
                let what = format!("wrote a line of more than {} MiB", LINE_MAX >> 20);
                return Err(Fault::Invalid(what, core::mem::take(output)));
            }
            if let Some(end) = end {
                core::mem::swap(output, &mut self.answer);
                output.clear();
                output.extend(self.answer.drain(end + 1..));
                return Ok(&self.answer);
            }

            if left.is_zero() {
                return Err(exit.map_or(Fault::Hang, Fault::Exit));
            }
            if is_stopping() && *left_at_stop.get_or_insert(left) - left >= STOP_TIME_LIMIT {
                return Err(Fault::Abandoned);
            }

            if !self.wait(&mut left) {
                // An exit counts after one more wait, which reads the last output.
                if let Some(status) = exit {
                    return Err(Fault::Exit(status));
                }
                exit = self.exit();
            }
        }
    }

    /// Exchanges a line, and parses the answer.
    pub(crate) fn ask(&mut self, line: &[&[u8]], limit: Duration) -> Result<Answer, Fault> {
        let line = self.exchange(line, limit)?;
        Answer::parse(line).map_err(|what| Fault::Invalid(what, line.to_vec()))
    }

    /// Closes the input, and waits until the program ends or the time is over.
    pub(crate) fn finish(&mut self, mut left: Duration) {
        self.pipes.close_input();
        while !left.is_zero()
            && self.unread().len() <= LINE_MAX
            && (self.wait(&mut left) || self.exit().is_none())
        {}
    }

    /// Returns the core for the threads that talk to the process.
    pub(crate) fn core(&self) -> Option<usize> {
        self.affinity.core()
    }

    /// Returns the id of the shell that has started the program.
    pub(crate) fn shell_id(&self) -> u32 {
        self.group.shell.id()
    }

    /// Returns the output after the last line that was read.
    pub(crate) fn unread(&self) -> &[u8] {
        &self.received.output
    }

    /// Takes what the program has written to standard error.
    pub(crate) fn take_errors(&mut self) -> Vec<u8> {
        core::mem::take(&mut self.received.errors)
    }

    fn exit(&mut self) -> Option<ExitStatus> {
        self.group.shell.try_wait().ok().flatten()
    }

    /// Serves the pipes once, and subtracts the time. Returns whether one was ready.
    #[expect(clippy::disallowed_types, reason = "only the wall clock can tell that a process hangs")]
    fn wait(&mut self, left: &mut Duration) -> bool {
        let slice = if self.received.is_closed { Duration::from_millis(1) } else { SLICE }.min(*left);
        let began = std::time::Instant::now();
        let was_ready = self.pipes.wait(slice, &mut self.received);
        // More time passes only if Seaworthy itself was suspended.
        let waited = began.elapsed().min(slice);
        *left -= waited;
        self.affinity.waited(waited);
        let errors = &mut self.received.errors;
        errors.drain(..errors.len().saturating_sub(ERRORS_MAX));
        was_ready
    }
}
