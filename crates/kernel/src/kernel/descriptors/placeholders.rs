//! What the module `files` is to define.

use super::super::Current;
use super::super::call::{Call, Result};
use super::FileId;
use syscalls::Errno;

impl Current<'_> {
    pub(super) fn read_file(&mut self, _: FileId, _: i32, _: u64) -> Result<Vec<u8>> {
        Ok(Vec::new())
    }

    pub(super) fn write_file(&mut self, _: FileId, _: i32, bytes: &[u8]) -> Result {
        Ok(bytes.len() as u64)
    }

    pub(super) fn on_file_closed(&mut self, _: FileId) {}

    pub(super) fn release_file(&mut self, _: FileId) {}

    pub(super) fn control_file(&mut self, _: FileId, _: i32, _: &Call) -> Result {
        Err(Errno::EINVAL.into())
    }

    pub(super) fn file_ioctl(&mut self, _: FileId, _: &Call) -> Result {
        Err(Errno::ENOTTY.into())
    }

    pub(super) fn open_null(&mut self) -> Result<FileId> {
        Ok(FileId(0))
    }

    pub(super) fn create_socket_file(&mut self, _: &[u8]) -> Result {
        Err(Errno::EROFS.into())
    }

    pub(super) fn find_socket_file(&mut self, _: &[u8]) -> Result {
        Err(Errno::ENOENT.into())
    }
}
