//! Paths and files.

use super::call::{Call, Incomplete, Result};
use super::{Current, Kernel, TaskId};
use crate::image::Image;
use core::ops::Range;
use seaworthy_linux::FileResult;
use std::sync::Arc;
use syscalls::Errno;

#[derive(Clone, Debug, Default)]
pub(super) struct Files {}

impl Kernel {
    /// Takes the result of a call for a file that has waited for a sync.
    pub fn on_sync(&mut self, waiter: u64, result: FileResult) {
        if let Some(thread) = self.threads.get_mut(&TaskId(super::call::int(waiter))) {
            thread.attempt.synced = Some(result);
            thread.wake();
        }
    }
}

impl Current<'_> {
    pub(super) fn file_call(&mut self, call: &Call) -> Option<Result> {
        use syscalls::Sysno::*;
        matches!(call.number, readlink | readlinkat | newfstatat).then(|| Err(Errno::ENOENT.into()))
    }

    /// Prepares the files of the machine, and gives the first process the directory `/`.
    pub(super) fn start_files(&mut self) -> Result<()> {
        Ok(())
    }

    /// Gives a new child the directory and the umask of this process.
    pub(super) fn pass_on_files(&mut self, _child: TaskId) {}

    /// Stores what this process has written to mapped files, before it ends.
    pub(super) fn before_exit(&mut self) -> Result<()> {
        Ok(())
    }

    /// Releases the directory and the locks of this process, which ends.
    pub(super) fn end_files(&mut self) {}

    /// Returns the absolute path without links, and the contents, of a file that may be executed.
    pub(super) fn open_program(&mut self, path: &[u8]) -> Result<(Vec<u8>, Arc<Image>)> {
        let mut real = String::from_utf8_lossy(path).into_owned();
        for mount in &self.kernel.setup.mounts {
            real = real.replace(&mount.path, &mount.real.to_string_lossy());
        }
        Ok((path.to_vec(), self.kernel.setup.library.image(real.as_ref()).or(Err(Errno::ENOENT))?))
    }

    /// Maps the file of a descriptor at a range, in place of what that had.
    pub(super) fn map_file(
        &mut self,
        _: i32,
        _: Range<u64>,
        _protection: i32,
        _is_shared: bool,
        _offset: u64,
    ) -> Result<()> {
        Err(Incomplete::lacks("maps a file"))
    }
}
