//! Turns the calls for files into the events of `inotify`. A machine without a watch does none of this work.
//!
//! An event goes to the watches of its file, and with the file's name to those of its directory. A mount
//! never changes, so it has no events.

use super::node::{DiskPath, Node};
use super::paths::Subject;
use crate::Current;
use crate::abi;
use crate::call::{Result, fail_if};
use crate::descriptors::{FileEvent, FileId};
use seaworthy_linux::{FileKind, Handle, Query, Status};
use sim_core::disk::tree::Inode;
use syscalls::Errno;

/// Returns the flag that marks the events of a directory.
fn mark_of(status: &Status) -> u32 {
    if status.kind == FileKind::Directory { libc::IN_ISDIR } else { 0 }
}

impl Current<'_> {
    /// Returns the file that `inotify_add_watch` names, and whether that is on the disk.
    pub(crate) fn find_watched(&mut self, path: u64, mask: u32) -> Result<(Inode, bool)> {
        let follows = mask & libc::IN_DONT_FOLLOW == 0;
        let node =
            self.find_subject(if follows { Subject::followed(path) } else { Subject::unfollowed(path) })?;
        fail_if(mask & libc::IN_ONLYDIR != 0 && !node.is_directory(), Errno::ENOTDIR)?;
        if let Node::Disk(node) = &node {
            self.check_permissions(&node.at, libc::R_OK)?;
        }
        Ok((node.identity().inode, matches!(node, Node::Disk(_))))
    }

    /// Returns the status of a file, if it exists and the machine has a watch.
    pub(super) fn status_for_events(&mut self, at: &DiskPath) -> Option<Status> {
        if self.has_watches() { self.status_on_disk(at).ok() } else { None }
    }

    /// Announces an event of a file, such as `IN_MODIFY`.
    pub(super) fn announce(&mut self, at: &DiskPath, kind: u32) {
        let Some(status) = self.status_for_events(at) else { return };
        let mask = kind | mark_of(&status);
        if at.split().is_some() {
            self.announce_name(at, mask, 0);
        } else if let Some(path) = self.present_path(at) {
            self.announce_name(&path, mask, 0);
        }
        self.announce_itself(status.inode, mask);
    }

    /// Announces an event of an open file.
    pub(super) fn announce_use(&mut self, file: FileId, kind: u32) {
        if self.has_watches()
            && let Node::Disk(node) = self.open_file(file).node.clone()
        {
            self.announce(&node.at, kind);
        }
    }

    /// Announces that the last descriptor of an open file is gone.
    pub(crate) fn announce_closing(&mut self, file: FileId, flags: i32) {
        if flags & libc::O_PATH == 0 {
            let writes = flags & abi::O_ACCMODE != libc::O_RDONLY;
            if writes && let Node::Disk(node) = self.open_file(file).node.clone() {
                self.keep_edit(&node.at, &node.at);
            }
            self.announce_use(file, if writes { libc::IN_CLOSE_WRITE } else { libc::IN_CLOSE_NOWRITE });
        }
    }

    pub(super) fn announce_creation(&mut self, at: &DiskPath) {
        if let Some(status) = self.status_for_events(at) {
            self.announce_name(at, libc::IN_CREATE | mark_of(&status), 0);
        }
    }

    /// Announces that a name is gone. `before` is the status that its file had.
    pub(super) fn announce_removal(&mut self, at: &DiskPath, before: &Status) {
        if before.kind != FileKind::Directory {
            self.announce_itself(before.inode, libc::IN_ATTRIB);
        }
        self.announce_lost_name(before);
        self.announce_name(at, libc::IN_DELETE | mark_of(before), 0);
    }

    /// Announces a rename, with the earlier status of the file and of the one that it has replaced.
    pub(super) fn announce_move(&mut self, paths: [&DiskPath; 2], moved: &Status, replaced: Option<&Status>) {
        if replaced.is_some_and(|replaced| replaced.inode == moved.inode) {
            return;
        }

        let cookie = self.next_cookie();
        self.announce_name(paths[0], libc::IN_MOVED_FROM | mark_of(moved), cookie);
        self.announce_name(paths[1], libc::IN_MOVED_TO | mark_of(moved), cookie);
        if let Some(replaced) = replaced {
            self.announce_itself(replaced.inode, libc::IN_ATTRIB | mark_of(replaced));
        }
        self.announce_itself(moved.inode, libc::IN_MOVE_SELF);
        if let Some(replaced) = replaced {
            self.announce_lost_name(replaced);
        }
    }

    fn announce_lost_name(&mut self, before: &Status) {
        if before.kind == FileKind::Directory || before.links == 1 {
            self.announce_last_use(before.inode);
        }
    }

    /// Ends the watches of a file without a name, unless it is still open.
    pub(super) fn announce_last_use(&mut self, inode: Inode) {
        if self.is_watched(inode) && !self.kernel.files.openings.contains_key(&inode) {
            self.announce_itself(inode, libc::IN_DELETE_SELF);
            self.end_watches(inode);
        }
    }

    pub(super) fn announce_itself(&mut self, inode: Inode, mask: u32) {
        self.queue_event(inode, &FileEvent { mask, cookie: 0, name: Vec::new() });
    }

    fn announce_name(&mut self, at: &DiskPath, mask: u32, cookie: u32) {
        if let Some((directory, name)) = at.split()
            && let Ok((directory, _)) = self.find_on_disk(&directory)
        {
            self.queue_event(directory.inode, &FileEvent { mask, cookie, name: name.to_vec() });
        }
    }

    /// Returns the path from the root of an open file, unless that has been removed.
    pub(super) fn present_path(&mut self, at: &DiskPath) -> Option<DiskPath> {
        let handle = self.open_on_disk(at, libc::O_RDONLY, 0).ok()?.at.base;
        let path = self.query_bytes(handle, Query::Path);
        self.close_on_disk(handle);
        Some(DiskPath { base: Handle::ROOT, path: path.ok()?.strip_prefix(b"/")?.to_vec() })
    }
}
