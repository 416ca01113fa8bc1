//! Asks the host whether a thread must stall before a call that changes or syncs a file.
//!
//! The question comes before the call has any effect, so that the engine can make the call again. A write
//! that syncs is one call, so its thread stalls before both operations. No thread stalls before a store to a
//! mapping, which the program has made already.

use super::calls::Flags;
use super::{Files, describe, paths};
use crate::errno::Errno;
use crate::host::{Fx, Host};
use crate::memory::is_in_memory;
use sim_core::disk::tree::{Change, Inode};
use sim_core::program::{FileAction, FileOperation};

impl<H: Host> Files<H> {
    pub(super) fn stall_before_change(
        &self,
        inode: Inode,
        change: &Change,
        fx: Fx<'_, '_, H>,
    ) -> Result<(), Errno> {
        // A write has asked before it prepared the disk.
        if matches!(change, Change::Write { .. }) || is_in_memory(inode) || !H::awaits_stall_site(fx) {
            return Ok(());
        }
        let (action, path) = describe(self.view(fx.tree()), inode, change);
        self.stall_before(vec![action], &path, fx)
    }

    pub(super) fn stall_before_write(
        &self,
        inode: Inode,
        flags: Flags,
        bytes: &[u8],
        fx: Fx<'_, '_, H>,
    ) -> Result<(), Errno> {
        if bytes.is_empty() || !flags.access.writes() || is_in_memory(inode) || !H::awaits_stall_site(fx) {
            return Ok(());
        }
        // No site depends on the offset.
        let mut actions = vec![FileAction::Write { offset: 0, bytes: bytes.len() as u64 }];
        actions.extend(flags.sync.map(|_| FileAction::Sync));
        self.stall_before(actions, &paths::of_inode(self.view(fx.tree()), inode), fx)
    }

    pub(super) fn stall_before_sync(&self, inode: Inode, fx: Fx<'_, '_, H>) -> Result<(), Errno> {
        if !H::awaits_stall_site(fx) {
            return Ok(());
        }
        self.stall_before(vec![FileAction::Sync], &paths::of_inode(self.view(fx.tree()), inode), fx)
    }

    fn stall_before(&self, actions: Vec<FileAction>, path: &str, fx: Fx<'_, '_, H>) -> Result<(), Errno> {
        let number = fx.next_operation();
        let operation =
            |action| FileOperation { at: self.at.clone(), ..FileOperation::new(number, action, path) };
        let operations = Vec::from_iter(actions.into_iter().map(operation));
        Errno::Stalls.when(H::stalls_before(&operations, fx))
    }
}
