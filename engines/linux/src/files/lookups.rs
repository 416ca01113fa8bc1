//! Notices when a program reads or looks for a file that a crash has lost, damaged or brought back.
//!
//! The engine must resolve each path name by name, with [`Query::Find`]. It does so also for a call that
//! replaces the file, so a miss counts only if no such change follows it.

use super::Files;
use super::answers::FileResult;
use super::calls::{FileCall, Handle, Query, Update};
use super::paths::{self, ResolvedPath};
use crate::errno::Errno;
use crate::host::{Fx, Host};
use crate::losses::{Losses, changed_name};
use crate::memory::{MemoryFiles, View};
use sim_core::disk::tree::{Inode, Survival};
use sim_core::program::{FileAction, FileOperation, UnsyncedOperation, WantedFile};

impl<H: Host> Files<H> {
    /// Makes the machines of this run remember their losses, for [`Self::take_wanted`]. Call it before
    /// [`Self::report_crash`].
    pub fn track_losses(fx: Fx<'_, '_, H>) {
        H::notebook(fx).tracks_losses = true;
    }

    /// Returns the lost or damaged files that the program has wanted since the last call, in order.
    pub fn take_wanted(fx: Fx<'_, '_, H>) -> Vec<WantedFile> {
        Self::losses(fx).map(Losses::take_wanted).unwrap_or_default()
    }

    fn losses<'a>(fx: Fx<'a, '_, H>) -> Option<&'a mut Losses> {
        let id = fx.id();
        H::notebook(fx).losses.get_mut(&id)
    }

    /// Remembers what a crash has done to these operations, each with its file.
    pub(super) fn remember_losses(unsynced: &[(Inode, UnsyncedOperation)], fx: Fx<'_, '_, H>) {
        if !H::notebook(fx).tracks_losses {
            return;
        }

        let id = fx.id();
        let mut losses = H::notebook(fx).losses.remove(&id).unwrap_or_default();
        losses.note_crash();

        let memory = MemoryFiles::default();
        let tree = View { disk: fx.tree(), memory: &memory, mount_point: None };
        let find = |path: &str| ResolvedPath::name_at(tree, Inode::ROOT, path.as_bytes()).ok()?.inode;
        for (inode, loss) in unsynced {
            if loss.survival != Survival::Kept && !matches!(loss.operation.action, FileAction::Allocate(_)) {
                losses.add(loss, changed_name(loss).map_or(Some(*inode), find));
                if loss.operation.takes_name_away() && find(&loss.operation.path) == Some(*inode) {
                    losses.add_leftover(loss);
                }
            }
        }
        H::notebook(fx).losses.insert(id, losses);
    }

    /// Takes note of a call that is about to be served.
    pub(super) fn before_call(call: FileCall<'_>, fx: Fx<'_, '_, H>) {
        if let FileCall::Update(Update::Open { flags, .. }, _) = call
            && flags.access.reads()
            && !flags.truncates
            && let Some(losses) = Self::losses(fx)
        {
            losses.note_open();
        }
    }

    /// Records a change to the disk.
    pub(super) fn on_change(inode: Inode, operation: &FileOperation, fx: Fx<'_, '_, H>) {
        let Some(losses) = Self::losses(fx) else { return };
        losses.note_change(&operation.path);
        match &operation.action {
            FileAction::Create | FileAction::MakeDirectory => {
                losses.note_new_name(&operation.path);
                losses.note_rewrite(inode);
            }
            FileAction::Rename(to) | FileAction::Link(to) => losses.note_new_name(to),
            FileAction::Resize(0) => losses.note_rewrite(inode),
            _ => {}
        }
    }

    /// Takes note of a call that was served.
    pub(super) fn after_call(
        &self,
        handle: Handle,
        call: FileCall<'_>,
        result: &FileResult,
        fx: Fx<'_, '_, H>,
    ) {
        let FileCall::Query(query) = call else { return };
        let Ok(inode) = self.inode_of(handle) else { return };
        let Some(mut losses) = Self::losses(fx).map(core::mem::take) else { return };

        let tree = self.view(fx.tree());
        match (query, result) {
            (Query::Read { .. } | Query::Load { .. }, Ok(_)) if losses.is_damaged(inode) => {
                losses.note_read(inode, paths::of_inode(tree, inode));
            }
            (Query::List(_), Ok(_)) if losses.has_missing_files() || losses.has_leftovers() => {
                losses.note_listing(&paths::of_inode(tree, inode));
            }
            (Query::Find(path), Ok(_)) if losses.has_leftovers() => {
                if let Ok(ResolvedPath { entry: Some(entry), .. }) = ResolvedPath::name_at(tree, inode, path)
                {
                    losses.note_find(paths::of_entry(tree, &entry));
                }
            }
            (Query::Find(path), Err(Errno::NotFound)) => {
                losses.confirm_miss();
                if losses.has_missing_files()
                    && let Ok(ResolvedPath { entry: Some(entry), .. }) =
                        ResolvedPath::name_at(tree, inode, path)
                {
                    losses.note_miss(paths::of_entry(tree, &entry));
                }
            }
            _ => {}
        }

        let id = fx.id();
        H::notebook(fx).losses.insert(id, losses);
    }
}
