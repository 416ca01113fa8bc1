//! Pipes with `poll`. An exchange costs three system calls, and standard error arrives with the answer that
//! follows it.

use super::{CHUNK, ChildOutput};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout};
use std::time::Duration;

/// The pipes of a child. A closed one is `None`.
pub(crate) struct Pipes {
    input: Option<ChildStdin>,
    output: Option<ChildStdout>,
    errors: Option<ChildStderr>,
    unsent: VecDeque<u8>,
    buffer: Vec<u8>,
}

impl Pipes {
    /// Takes the pipes of a child.
    pub(crate) fn of(child: &mut Child) -> io::Result<Self> {
        let input = child.stdin.take();
        let output = child.stdout.take();
        let errors = child.stderr.take();
        input.iter().try_for_each(|input| rustix::io::ioctl_fionbio(input, true))?;
        Ok(Self { input, output, errors, unsent: VecDeque::new(), buffer: vec![0; CHUNK] })
    }

    /// Begins to write. [`Self::wait`] writes the rest.
    pub(crate) fn send(&mut self, parts: &[&[u8]]) {
        if self.unsent.is_empty() {
            // This moves the start to the front, so that one call writes the whole line.
            self.unsent.clear();
        }
        for part in parts {
            self.unsent.extend(*part);
        }
        self.write();
    }

    /// Closes standard input.
    pub(crate) fn close_input(&mut self) {
        self.input = None;
    }

    /// Waits until a pipe is ready, and serves it. Returns whether one was.
    pub(crate) fn wait(&mut self, limit: Duration, received: &mut ChildOutput) -> bool {
        let mut waiting = Vec::with_capacity(3);
        waiting.extend(self.output.iter().map(|pipe| PollFd::new(pipe, PollFlags::IN)));
        waiting.extend(self.errors.iter().map(|pipe| PollFd::new(pipe, PollFlags::IN)));
        if !self.unsent.is_empty() {
            waiting.extend(self.input.iter().map(|pipe| PollFd::new(pipe, PollFlags::OUT)));
        }

        let limit = Timespec::try_from(limit).expect("a wait is short");
        // A signal ends the wait early, with an error.
        if poll(&mut waiting, Some(&limit)).unwrap_or(0) == 0 {
            return false;
        }

        let mut ready = waiting.iter().map(|pipe| !pipe.revents().is_empty());
        let [has_output, has_errors] = [self.output.is_some(), self.errors.is_some()]
            .map(|is_open| is_open && ready.next() == Some(true));
        if has_output {
            read(&mut self.output, &mut self.buffer, &mut received.output);
            received.is_closed = self.output.is_none();
        }
        if has_errors {
            read(&mut self.errors, &mut self.buffer, &mut received.errors);
        }

        self.write();
        true
    }

    fn write(&mut self) {
        if self.unsent.is_empty() {
            return;
        }
        let Some(input) = self.input.as_mut() else {
            return self.unsent.clear();
        };
        match input.write(self.unsent.as_slices().0) {
            Ok(written) => _ = self.unsent.drain(..written),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
            Err(_) => self.input = None,
        }
    }
}

/// Reads once from a pipe that is ready, and closes it at its end.
fn read(pipe: &mut Option<impl Read>, buffer: &mut [u8], received: &mut Vec<u8>) {
    match pipe.as_mut().map(|pipe| pipe.read(buffer)) {
        Some(Ok(length @ 1..)) => received.extend_from_slice(&buffer[..length]),
        Some(Err(error)) if error.kind() == ErrorKind::Interrupted => {}
        _ => *pipe = None,
    }
}
