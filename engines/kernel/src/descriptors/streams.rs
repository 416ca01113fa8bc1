//! Standard input, output and error. A program sees them as pipes, and its output never fills.

use super::Resource;
use super::buffers::Source;
use super::pipes::PipeId;
use crate::call::{Incomplete, Result};
use crate::world::{Report, Stream};
use crate::{Current, Kernel};
use sim_core::program::tracing::ThreadEvent;

/// The most bytes of a line. A longer one is reported in pieces. No message of a client is that long.
const LINE_MAX: usize = 4 << 20;

#[derive(Clone, Debug, Default)]
pub(super) struct Streams {
    input: Option<PipeId>,
    /// The line of each stream that has no end yet.
    unfinished: [Vec<u8>; 2],
}

/// Returns the inode of a stream, which is above that of any other pipe.
pub(super) const fn inode(stream: Stream) -> u64 {
    (1 << 31) + stream as u64
}

impl Kernel {
    /// Adds bytes to the standard input of the first program, if it [has one](crate::Setup::has_input).
    pub fn add_input(&mut self, bytes: &[u8]) {
        if let Some(pipe) = self.descriptors.streams.input {
            self.fill_pipe(pipe, bytes);
        }
    }
}

impl Current<'_> {
    /// Gives the first process its descriptors 0 to 2.
    pub(crate) fn open_standard_streams(&mut self) -> Result<()> {
        if self.kernel.setup.has_input {
            let pipe = self.add_pipe(true);
            self.kernel.descriptors.streams.input = Some(pipe);
            let end = self.open_pipe_end(pipe, libc::O_RDONLY);
            self.install(end, 0)?;
        } else {
            let null = self.open_null();
            self.install_file(null, libc::O_RDONLY)?;
        }

        for stream in [Stream::Output, Stream::Error] {
            let id = self.kernel.descriptors.open(Resource::Output(stream), libc::O_WRONLY);
            self.install(id, 0)?;
        }
        Ok(())
    }

    /// Returns whether a descriptor leads to the log of the machine, or to its assertions. The answers to
    /// its input are no log.
    pub(crate) fn is_log(&mut self, descriptor: i32) -> bool {
        let Ok(id) = self.find_description(descriptor) else { return false };
        match self.description(id).resource {
            Resource::Output(stream) => stream == Stream::Error || !self.kernel.setup.has_input,
            Resource::File(file) => self.takes_assertions(file),
            _ => false,
        }
    }

    /// Reports each line that some bytes finish.
    pub(super) fn print(&mut self, stream: Stream, source: Source<'_>) -> Result {
        let bytes = self.fetch(source, usize::MAX)?;
        if let Some(command) = self.command() {
            command.print(stream, &bytes);
            return Ok(bytes.len() as u64);
        }

        // The world stops the machine if its own output has been closed.
        let was_running = !self.world.has_stopped();
        self.world.take_output(stream, &bytes);
        if was_running && self.world.has_stopped() {
            return Err(Incomplete::Leaves);
        }

        let mut line = core::mem::take(&mut self.kernel.descriptors.streams.unfinished[stream as usize]);

        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            let finished = piece.strip_suffix(b"\n");
            line.extend(finished.unwrap_or(piece));
            while line.len() > LINE_MAX {
                self.world.report(Report::Printed(stream, &line[..LINE_MAX]));
                line.drain(..LINE_MAX);
            }
            if finished.is_some() {
                if self.world.needs_stack(&line) {
                    self.world.report(Report::Stack(self.stack()));
                    self.tell_tracer(ThreadEvent::Panic);
                }
                self.world.report(Report::Printed(stream, &line));
                line.clear();
            }
        }

        self.kernel.descriptors.streams.unfinished[stream as usize] = line;
        Ok(bytes.len() as u64)
    }

    pub(super) fn print_unfinished_lines(&mut self) {
        for stream in [Stream::Output, Stream::Error] {
            let line = core::mem::take(&mut self.kernel.descriptors.streams.unfinished[stream as usize]);
            if !line.is_empty() {
                self.world.report(Report::Printed(stream, &line));
            }
        }
    }
}
