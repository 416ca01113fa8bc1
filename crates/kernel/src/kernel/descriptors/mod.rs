//! Descriptors.

use super::call::{Call, Result};
use super::{Current, Kernel, TaskId};
use crate::world::{Report, Stream};
use seaworthy_linux::SocketEvent;
use syscalls::Sysno;

#[derive(Clone, Debug, Default)]
pub(super) struct Descriptors {}

impl Kernel {
    /// Takes an event of the socket with this number.
    pub fn on_socket(&mut self, _number: u64, _: SocketEvent<'_>) {}

    /// Adds bytes to the standard input of the first program.
    pub fn add_input(&mut self, _: &[u8]) {}
}

impl Current<'_> {
    pub(super) fn descriptor_call(&mut self, call: &Call) -> Option<Result> {
        (call.number == Sysno::write).then(|| {
            let bytes = self.read_bytes(call.word(1), call.word(2))?;
            self.world.report(Report::Printed(Stream::Output, bytes.trim_ascii_end()));
            Ok(call.word(2))
        })
    }

    /// Gives the first process its descriptors 0 to 2.
    pub(super) fn open_standard_streams(&mut self) {}

    /// Gives a new child the descriptors of this process.
    pub(super) fn pass_on_descriptors(&mut self, _child: TaskId) {}

    pub(super) fn close_descriptors_on_exec(&mut self) {}

    pub(super) fn close_all_descriptors(&mut self) {}
}
