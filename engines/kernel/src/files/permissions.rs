//! Checks the permissions of the files on the disk. The caller owns them all, so only the owner's count.

use super::node::{DiskNode, DiskPath};
use crate::Current;
use crate::abi;
use crate::call::{Result, fail_if};
use crate::identity::Account;
use seaworthy_linux::FileKind;
use syscalls::Errno;

/// The position of the owner's bits in a mode.
const OWNER_SHIFT: u32 = 6;

/// Returns the permissions that the flags of `open` need.
pub(super) const fn needed_to_open(flags: i32) -> i32 {
    let truncation = if flags & libc::O_TRUNC == 0 { 0 } else { libc::W_OK };
    match flags & abi::O_ACCMODE {
        _ if flags & libc::O_PATH != 0 => libc::F_OK,
        libc::O_RDONLY => libc::R_OK | truncation,
        libc::O_WRONLY => libc::W_OK,
        _ => libc::R_OK | libc::W_OK,
    }
}

impl Current<'_> {
    /// Fails unless a file has all the permissions in `wanted`, such as `W_OK`.
    pub(super) fn check_permissions(&mut self, at: &DiskPath, wanted: i32) -> Result<()> {
        let (node, permissions) = self.find_on_disk(at)?;
        let mut granted = i32::from(permissions >> OWNER_SHIFT);
        if self.process().account.user == Account::ROOT.user {
            granted |=
                libc::R_OK | libc::W_OK | if node.kind == FileKind::Directory { libc::X_OK } else { 0 };
        }
        fail_if(wanted & !granted != 0, Errno::EACCES)
    }

    /// Fails unless the program may create or remove the last name of a path.
    pub(super) fn check_parent(&mut self, at: &DiskPath) -> Result<()> {
        // The disk has its own errors for a path that ends with `.` or `..`.
        at.split().map_or(Ok(()), |(directory, _)| self.check_permissions(&directory, libc::W_OK))
    }

    /// Fails unless the program may move a file to a path. A directory must be able to change its `..`.
    pub(super) fn check_move(&mut self, from: &DiskNode, to: &DiskPath) -> Result<()> {
        self.check_parent(&from.at)?;
        self.check_parent(to)?;
        if from.kind == FileKind::Directory
            && let (Some((old, _)), Some((new, _))) = (from.at.split(), to.split())
            && self.find_on_disk(&old)?.0.inode != self.find_on_disk(&new)?.0.inode
        {
            self.check_permissions(&from.at, libc::W_OK)?;
        }
        Ok(())
    }
}
