//! The calls that can change a file or a directory.
//!
//! Each checks its arguments in the order of Linux, so that a call with two mistakes returns the same error.
//! It then makes at most one change. A write to a disk that is nearly full stores the part that fits: with
//! room for one page, a write of two pages returns the size of one, and the next write fails with `ENOSPC`.

use super::answers::{FileAnswer, FileKind, FileResult, PIPE_MARK};
use super::calls::{Access, Flags, Handle, Update};
use super::paths::{self, PATH_MAX, ResolvedPath};
use super::{Files, OpenFile, queries};
use crate::errno::Errno;
use crate::host::{Fx, Host};
use crate::memory::{HIDDEN, MOUNTED, MemoryFiles, is_in_memory};
use sim_core::disk::tree::{Attributes, Change, Contents, Entry, Inode};

/// The most open files, with those that only a mapping keeps open.
const OPEN_MAX: usize = 65_536;

/// The largest size of a file, as on ext4.
const SIZE_MAX: u64 = 1 << 44;

impl<H: Host> Files<H> {
    pub(super) fn update(&mut self, handle: Handle, update: Update<'_>, fx: Fx<'_, '_, H>) -> FileResult {
        let &mut OpenFile { inode, flags, .. } = self.open_file(handle)?;
        let tree = self.view(fx.tree());
        let name = |path| ResolvedPath::name_at(tree, inode, path);
        let find = |path, follows| ResolvedPath::at(tree, inode, path, follows)?.existing();

        match update {
            Update::Open { path, flags, mode } => return self.open_path(inode, path, flags, mode, fx),
            Update::Write { offset, flags, bytes } => {
                self.stall_before_write(inode, flags, bytes, fx)?;
                return self.write(handle, offset, flags, bytes, fx);
            }
            Update::Store { offset, bytes } if is_in_memory(inode) => {
                return self.write(handle, Some(offset), flags, bytes, fx);
            }
            Update::Store { offset, bytes } => {
                fx.spare_next_change();
                let needed =
                    self.open[&handle].file(self.view(fx.tree()))?.room_needed(offset, bytes.len() as u64);
                if needed <= fx.room() {
                    return self.write(handle, Some(offset), flags, bytes, fx);
                }
                // The disk refuses this. No part may stay: the program may have stored it last.
                self.change(inode, Change::Write { offset, bytes: bytes.to_vec() }, fx)?;
            }
            Update::Resize(length) => {
                Errno::Invalid.when(length < 0 || !flags.access.writes())?;
                Errno::Invalid.when(queries::kind(tree, inode) == FileKind::Pipe)?;
                let length = length.cast_unsigned();
                Errno::TooLarge.when(length > SIZE_MAX)?;
                self.change(inode, Change::Resize(length), fx)?;
            }
            Update::Allocate { end, keeps_size } => {
                Errno::BadDescriptor.when(!flags.access.writes())?;
                Errno::TooLarge.when(end > SIZE_MAX)?;
                self.change(inode, Change::Allocate { end, keeps_size }, fx)?;
            }

            Update::MakeDirectory { path, mode } => {
                self.create(name(path)?, true, Attributes::new(mode, self.time), fx)?;
            }
            Update::ProvideDirectory(path) => {
                let entry = name(path)?.vacant(tree, true)?;
                if is_in_memory(entry.directory) {
                    self.create(name(path)?, true, Attributes::new(0o755, self.time), fx)?;
                } else {
                    fx.provide_directory(entry);
                }
            }
            Update::Provide { path, attributes, size } => {
                let entry = name(path)?.vacant(tree, size.is_none())?;
                let inode = fx.tree().next_inode();
                fx.set_attributes(inode, attributes.clone());
                fx.provide(inode, &Change::Create { entry, is_directory: size.is_none() });
                if let Some(size) = size {
                    fx.provide(inode, &Change::Resize(size));
                }
            }
            Update::Fill { offset, bytes } => {
                self.make_room(inode, offset, bytes.len() as u64, fx)?;
                fx.provide(inode, &Change::Write { offset, bytes: bytes.to_vec() });
            }
            Update::WriteBack(path) => {
                let inode = find(path, false)?;
                fx.write_back_file(inode);
            }
            Update::KeepInMemory(path) => {
                let directory = find(path, true)?;
                Errno::NotDirectory.when(!paths::is_directory(tree, directory))?;
                if !is_in_memory(directory) {
                    let attributes = Attributes { is_in_memory: true, ..tree.attributes(directory).clone() };
                    fx.set_attributes(directory, attributes);
                }
            }
            Update::MountMemory(path) => {
                let directory = find(path, true)?;
                if directory != MOUNTED {
                    Errno::Busy.when(self.mount_point.is_some())?;
                    self.update(handle, Update::KeepInMemory(path), fx)?;
                    self.mount_memory(directory, fx);
                }
            }
            Update::OpenHidden => {
                Errno::NotFound.when(self.mount_point.is_none())?;
                return Ok(self.add_handle(HIDDEN, Flags::default(), fx));
            }
            Update::OpenUnnamed(label) => {
                Errno::NotFound.when(self.mount_point.is_none())?;
                Errno::TooManyOpen.when(self.open.len() >= OPEN_MAX)?;
                let inode = self.memory.add(false, Attributes::new(0o777, self.time));
                self.memory.node(inode).label = Some(label.to_vec());
                let flags = Flags { access: Access::ReadWrite, ..Flags::default() };
                let opened = self.add_handle(inode, flags, fx);
                self.note_lost_name(inode, fx);
                return Ok(opened);
            }
            Update::MakePipe { path, mode } => {
                self.create(name(path)?, false, Attributes::new(mode | PIPE_MARK, self.time), fx)?;
            }
            Update::SymbolicLink { path, target } => {
                Errno::NotFound.when(target.is_empty())?;
                Errno::NameTooLong.when(target.len() > PATH_MAX)?;
                let attributes =
                    Attributes { target: Some(target.to_vec()), ..Attributes::new(0o777, self.time) };
                self.create(name(path)?, false, attributes, fx)?;
            }
            Update::Remove { path, is_directory } => self.remove(name(path)?, is_directory, fx)?,
            Update::Rename { from, base, to, replaces } => {
                let base = self.inode_of(base)?;
                self.rename(name(from)?, ResolvedPath::name_at(tree, base, to)?, replaces, fx)?;
            }
            Update::Link { from, base, to, follows } => {
                let linked = find(from, follows)?;
                let to = ResolvedPath::name_at(tree, self.inode_of(base)?, to)?.vacant(tree, false)?;
                Errno::CrossDevice.when(is_in_memory(linked) != is_in_memory(to.directory))?;
                Errno::NotPermitted.when(paths::is_directory(tree, linked))?;
                self.change(linked, Change::Move { from: None, to: Some(to) }, fx)?;
            }

            Update::StampNames => self.stamps_names = true,
            Update::SetMode { path, mode } => {
                self.touch(find(path, true)?, fx, |it| it.mode = it.mode & PIPE_MARK | mode);
            }
            Update::SetTimes { path, accessed, modified, follows } => {
                self.touch(find(path, follows)?, fx, |it| {
                    it.accessed = accessed.unwrap_or(it.accessed);
                    it.modified = modified.unwrap_or(it.modified);
                })
            }
        }
        Ok(FileAnswer::Done)
    }

    /// Mounts the files in memory that a kill has left, or else none.
    fn mount_memory(&mut self, directory: Inode, fx: Fx<'_, '_, H>) {
        let id = fx.id();
        let mut kept = H::notebook(fx).memory.remove(&id);

        let marker = Entry { directory, name: b"mounted".into() };
        let tree = fx.tree();
        if !matches!(tree.contents(directory), Contents::Directory(names) if names.contains_key(&marker.name))
        {
            fx.provide_directory(marker);
            kept = None;
        }

        self.memory = kept.unwrap_or_else(|| MemoryFiles::new(self.time));
        // The kill has closed all handles.
        self.memory.free_all_unnamed();
        self.mount_point = Some(directory);
    }

    fn write(
        &mut self,
        handle: Handle,
        offset: Option<u64>,
        flags: Flags,
        bytes: &[u8],
        fx: Fx<'_, '_, H>,
    ) -> FileResult {
        let OpenFile { inode, position, .. } = *self.open_file(handle)?;
        Errno::BadDescriptor.when(!flags.access.writes())?;
        let size = self.view(fx.tree()).size(inode).ok_or(Errno::IsDirectory)?;
        let start = if flags.appends { size } else { offset.unwrap_or(position) };
        if bytes.is_empty() {
            return Ok(FileAnswer::Written { offset: start, count: 0 });
        }
        Errno::TooLarge.when(start.saturating_add(bytes.len() as u64) > SIZE_MAX)?;

        let bytes =
            if is_in_memory(inode) { bytes } else { self.prepare_write(inode, start, flags, bytes, fx)? };
        let count = bytes.len() as u64;
        self.change(inode, Change::Write { offset: start, bytes: bytes.to_vec() }, fx)?;
        if offset.is_none() {
            self.open_file(handle)?.position = start + count;
        }
        Ok(FileAnswer::Written { offset: start, count })
    }

    /// Frees removed files, so that the disk can hold a write.
    fn make_room(&mut self, inode: Inode, start: u64, count: u64, fx: Fx<'_, '_, H>) -> Result<(), Errno> {
        self.free_on_disk(fx);
        if fx.tree().can_hold(inode, start, count) {
            return Ok(());
        }

        // A removed file takes memory until its removal is durable.
        let before = fx.tree().write_backs();
        fx.write_back_removals();
        self.report_write_back(before, Inode::ROOT, fx);
        self.free_on_disk(fx);
        Errno::BeyondLimit.when(!fx.tree().can_hold(inode, start, count))
    }

    /// Prepares the disk for a write, and returns the bytes to offer it.
    fn prepare_write<'a>(
        &mut self,
        inode: Inode,
        start: u64,
        flags: Flags,
        bytes: &'a [u8],
        fx: Fx<'_, '_, H>,
    ) -> Result<&'a [u8], Errno> {
        let file = fx.tree().contents(inode).file().ok_or(Errno::IsDirectory)?;
        // A disk that is nearly full takes a part. One without any room refuses the whole write.
        let fitting = match file.room_needed(start, bytes.len() as u64) {
            0 => bytes.len(),
            _ => file.fitting(start, bytes.len(), fx.room()),
        };
        if fitting < bytes.len() {
            self.note_error();
        }
        let bytes = if fitting == 0 { bytes } else { &bytes[..fitting] };
        let count = bytes.len() as u64;
        if fitting > 0 && !fx.tree().can_hold(inode, start, count) {
            self.make_room(inode, start, count, fx)?;
        }

        if let Some(sync) = flags.sync {
            fx.bind_sync(self.coverage_of_write(inode, sync, start..start + count));
        }
        Ok(bytes)
    }

    fn create(
        &mut self,
        found: ResolvedPath,
        is_directory: bool,
        attributes: Attributes,
        fx: Fx<'_, '_, H>,
    ) -> Result<Inode, Errno> {
        let entry = found.vacant(self.view(fx.tree()), is_directory)?;
        let inode = if is_in_memory(entry.directory) {
            self.memory.add(is_directory, attributes)
        } else {
            let inode = fx.tree().next_inode();
            // The attributes come first, because the process can end as soon as the file exists.
            fx.set_attributes(inode, attributes);
            inode
        };
        self.change(inode, Change::Create { entry, is_directory }, fx).map(|()| inode)
    }

    fn open_path(
        &mut self,
        base: Inode,
        path: &[u8],
        flags: Flags,
        mode: u16,
        fx: Fx<'_, '_, H>,
    ) -> FileResult {
        let must_create = flags.creates && flags.is_exclusive;
        Errno::TooManyOpen.when(self.open.len() >= OPEN_MAX)?;
        Errno::IsDirectory.when(flags.creates && path.ends_with(b"/"))?;

        let tree = self.view(fx.tree());
        let found = ResolvedPath::at(tree, base, path, !must_create && !flags.refuses_link)?;
        let is_directory = found.inode.is_some_and(|inode| paths::is_directory(tree, inode));
        let inode = if must_create || (flags.creates && found.inode.is_none()) {
            self.create(found, false, Attributes::new(mode, self.time), fx)?
        } else {
            let inode = found.existing()?;
            let may_change = flags.access.writes() || flags.creates || flags.truncates;
            Errno::IsDirectory.when(is_directory && may_change)?;
            Errno::NotDirectory.when(!is_directory && flags.needs_directory)?;
            Errno::TooManyLinks.when(tree.attributes(inode).target.is_some())?;
            if flags.truncates && tree.size(inode).is_some_and(|size| size > 0) {
                self.change(inode, Change::Resize(0), fx)?;
            }
            inode
        };
        Ok(self.add_handle(inode, flags, fx))
    }

    fn add_handle(&mut self, inode: Inode, flags: Flags, fx: Fx<'_, '_, H>) -> FileAnswer {
        let is_directory = paths::is_directory(self.view(fx.tree()), inode);
        let handle = self.open.last_key_value().map_or(Handle::ROOT, |(last, _)| Handle(last.0 + 1));
        self.open.insert(handle, OpenFile::new(inode, flags, fx.tree()));
        self.holders.add(inode);
        FileAnswer::Opened { handle, inode, is_directory }
    }

    fn remove(&mut self, found: ResolvedPath, is_directory: bool, fx: Fx<'_, '_, H>) -> Result<(), Errno> {
        let inode = found.existing()?;
        let entry = found.entry.ok_or(if is_directory { Errno::Invalid } else { Errno::IsDirectory })?;
        Errno::Busy.when(is_directory && inode == MOUNTED)?;
        check_removable(self.view(fx.tree()).contents(inode), is_directory)?;
        Errno::NotDirectory.when(found.has_slash && !is_directory)?;

        self.change(inode, Change::Move { from: Some(entry), to: None }, fx)?;
        self.note_lost_name(inode, fx);
        Ok(())
    }

    fn rename(
        &mut self,
        from: ResolvedPath,
        to: ResolvedPath,
        replaces: bool,
        fx: Fx<'_, '_, H>,
    ) -> Result<(), Errno> {
        let tree = self.view(fx.tree());
        let inode = from.existing()?;
        let is_directory = paths::is_directory(tree, inode);
        let (old, new) = from.entry.zip(to.entry).ok_or(Errno::Busy)?;
        Errno::CrossDevice.when(is_in_memory(old.directory) != is_in_memory(new.directory))?;
        Errno::Busy.when(inode == MOUNTED || (is_directory && to.inode == Some(MOUNTED)))?;
        Errno::NotDirectory.when(!is_directory && (from.has_slash || to.has_slash))?;
        Errno::Invalid.when(paths::leads_to(tree, inode, new.directory))?;

        match to.inode {
            Some(_) if !replaces => return Err(Errno::Exists),
            Some(other) if other == inode => return Ok(()),
            Some(other) if paths::leads_to(tree, other, old.directory) => return Err(Errno::NotEmpty),
            Some(other) => {
                check_removable(tree.contents(other), is_directory)?;
                self.stamp_name(other, fx);
            }
            None => Errno::NotFound.when(paths::is_removed(tree, new.directory))?,
        }
        self.change(inode, Change::Move { from: Some(old), to: Some(new) }, fx)?;
        if let Some(replaced) = to.inode {
            self.note_lost_name(replaced, fx);
        }
        Ok(())
    }
}

/// Checks that something may be removed or replaced by a call for a directory, or for a file.
fn check_removable(contents: &Contents, is_directory: bool) -> Result<(), Errno> {
    match (contents, is_directory) {
        (Contents::File(_), true) => Err(Errno::NotDirectory),
        (Contents::Directory(_), false) => Err(Errno::IsDirectory),
        (Contents::Directory(names), true) if !names.is_empty() => Err(Errno::NotEmpty),
        _ => Ok(()),
    }
}
