//! Copies files to the disk, so that programs can change them: the writable files of the setup at the first
//! start, and a file of the image or a generated setting at its first change.
//!
//! A copy is durable at once and takes no storage operation, as if the disk had always had it. Its path is
//! then *covered*: it shows only what the disk has there. So the change itself is an ordinary one, which a
//! crash can undo. Copying makes no other change durable.
//!
//! The copy of a real file is *hollow* until a program opens it for writing: its bytes stay in the image. So
//! `chmod -R` or `rm -r` takes no room on the disk, and a program that was renamed keeps its symbols. A start
//! can give a hollow copy another original, so its size on the disk does not count either. The debugger saves
//! a hollow copy as a hole.
//!
//! Entry scripts do not sync the settings that they edit. So until the server has started, a file at the path
//! of such a copy is durable when a program closes it after writing, or renames it to that path. A crash
//! between a truncation and the next write can still leave the file empty.

use super::image::REPLACED;
use crate::Current;
use crate::call::{Incomplete, Result, fail_if, int, short};
use crate::files::node::{DiskNode, DiskPath, Fixed, Node, Source, join};
use crate::files::paths::{Found, names};
use crate::inventory::RealKind;
use crate::setup::Setup;
use seaworthy_linux::{FileKind, Handle, Update, Whence, is_in_memory};
use sim_core::disk::tree::{Attributes, Inode};
use sim_core::small_map::{SmallMap, SmallSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use syscalls::Errno;

/// The bytes that are copied at once.
const PORTION: usize = 1 << 20;

/// What a machine knows about the copies on its disk. It lasts as long as that disk.
#[derive(Clone, Debug, Default)]
pub(crate) struct Copies {
    covered: SmallSet<Vec<u8>>,
    /// The original of each hollow copy.
    hollow: SmallMap<Inode, Fixed>,
    /// The paths, without their first slash, of the files that were copied for a change.
    edited: SmallSet<Vec<u8>>,
    /// The paths of the writable files of all setups that have started on the disk.
    written: SmallSet<Vec<u8>>,
}

impl Current<'_> {
    fn copies(&mut self) -> &mut Copies {
        Arc::make_mut(&mut self.kernel.boot.copies)
    }

    pub(super) fn is_covered(&self, path: &[u8]) -> bool {
        self.kernel.boot.copies.covered.contains(path)
    }

    pub(super) fn cover(&mut self, path: &[u8]) {
        if !self.is_covered(path) {
            self.copies().covered.insert(path.to_vec());
        }
    }

    /// Lets a path show only what the disk has there. A disk gets the text of the setup once, if it lacks it.
    pub(super) fn add_writable_file(&mut self, setup: &Setup, path: &str) -> Result<()> {
        let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
        let name = name.as_bytes();
        let directory = self.provide_directory(directory.as_bytes())?;
        let parent = match self.walk(Node::ROOT, &directory, true, &mut 0)? {
            Found::Node(Node::Disk(parent)) if !is_in_memory(parent.inode) => parent,
            _ => return Err(Incomplete::Unsupported("a writable file needs a directory of the disk".into())),
        };

        let whole = join(&directory, name);
        self.mounts_mut().by_directory.get_or_default(directory).remove(name);
        if !self.kernel.boot.copies.written.contains(&whole) {
            let old = self.step_on_disk(&parent, name)?;
            fail_if(matches!(&old, Found::Node(old) if old.is_directory()), Errno::EISDIR)?;
            self.cover(&whole);
            self.copies().written.insert(whole.clone());
            if let Some((_, text)) = setup.files.iter().find(|(other, _)| other == path) {
                let source = Source::Text { bytes: text.as_bytes().into(), permissions: setup.mode_of(path) };
                let file = Fixed { path: whole, source };
                let Found::Node(Node::Disk(old)) = old else {
                    return self.copy_to_disk(&parent.at.join(name), &file).map(drop);
                };
                // No program has written to a hollow copy.
                if let Some(original) = self.copies().hollow.get_mut(&old.inode) {
                    *original = file;
                }
            }
        }
        Ok(())
    }

    /// Lets a path show a generated file again, unless it is a writable file of the setup.
    pub(super) fn renew(&mut self, file: Fixed) -> Result<()> {
        if !self.is_covered(&file.path) || self.kernel.boot.copies.written.contains(&file.path) {
            return Ok(());
        }
        match self.walk(Node::ROOT, &file.path, false, &mut 0)? {
            Found::Node(Node::Disk(copy)) if copy.kind == FileKind::Regular => {
                self.copies().hollow.insert(copy.inode, file);
            }
            Found::Vacant(_) => {
                self.copies().covered.remove(&file.path);
            }
            _ => {}
        }
        Ok(())
    }

    /// Binds the hollow copies from another image to the files that this one has at their paths.
    pub(super) fn bind_copies(&mut self, image: &Source) -> Result<()> {
        let Source::Real(root) = image else { return Ok(()) };
        let copies = self.kernel.boot.copies.clone();
        for (inode, Fixed { path, source }) in copies.hollow.iter() {
            if let Source::Real(old) = source
                && old.path != root.path.join(OsStr::from_bytes(&path[1..]))
                && let Some(source) = self.real_file_below(image, path)?
            {
                self.copies().hollow.insert(*inode, Fixed { path: path.clone(), source });
            }
        }
        Ok(())
    }

    /// Returns the regular file at a path from a real directory, if no link is on the way.
    fn real_file_below(&self, top: &Source, path: &[u8]) -> Result<Option<Source>> {
        let mut found = Some(top.clone());
        for name in names(path) {
            found = match &found {
                Some(Source::Real(real)) if real.status.kind == RealKind::Directory => {
                    self.real_source_in(real, name)?
                }
                _ => None,
            };
        }
        Ok(found.filter(|source| source.kind() == FileKind::Regular))
    }

    /// Returns the place on the disk for the copy of a file, unless that belongs to a mount.
    pub(in crate::files) fn place_of_copy(&mut self, file: &Fixed) -> Result<Option<DiskPath>> {
        if is_of_kernel(&file.path) {
            return Ok(None);
        }
        let slash = file.path.iter().rposition(|byte| *byte == b'/').expect("the path is absolute");
        let (directory, name) = file.path.split_at(slash + 1);

        let Node::Disk(parent) = self.walk(Node::ROOT, directory, true, &mut 0)?.existing()? else {
            return Ok(None);
        };
        let is_mount = self.kernel.files.mounts.on_disk(parent.inode, name).is_some();
        Ok((!is_mount).then(|| parent.at.join(name)))
    }

    /// Returns the node of the disk for one that a call has found and wants to change.
    pub(in crate::files) fn for_change(&mut self, node: Node) -> Result<DiskNode> {
        let file = match node {
            Node::Disk(node) => return Ok(node),
            Node::Fixed(file) => file,
        };
        let Some(at) = self.place_of_copy(&file)? else { return Err(self.refuse_change(&file.path)) };
        self.copies().edited.insert(file.path[1..].to_vec());
        self.copy_to_disk(&at, &file)
    }

    /// Returns the error for the change of a mount. In an image, a script may ignore that error and start the
    /// server with wrong settings, so the run ends without a verdict.
    pub(in crate::files) fn refuse_change(&self, path: &[u8]) -> Incomplete {
        let is_client = self.kernel.setup.has_input;
        if self.kernel.setup.root.is_none() || is_client || is_of_kernel(path) {
            return Errno::EROFS.into();
        }
        Incomplete::Unsupported(format!(
            "the program changes `{}`, but `files` and `folders` of the server configuration are \
             read-only; set `writable = true` for the file in `files`, or put it into the image",
            path.escape_ascii()
        ))
    }

    /// Copies a file, a link or a directory without its entries to a free place on the disk.
    pub(in crate::files) fn copy_to_disk(&mut self, at: &DiskPath, original: &Fixed) -> Result<DiskNode> {
        let node = Node::Fixed(original.clone());
        let status = self.metadata(&node)?;
        let mut attributes = Attributes::new(short(int(status.mode)) & 0o777, status.times[1]);
        let size = match &original.source {
            Source::Link(target) => {
                attributes.target = Some(target.clone());
                Some(0)
            }
            other => (other.kind() != FileKind::Directory).then(|| other.size()),
        };
        self.update(at.base, Update::Provide { path: &at.path, attributes: &attributes, size })?;
        self.cover(&original.path);

        let (copy, _) = self.find_on_disk(at)?;
        if copy.kind == FileKind::Regular {
            self.copies().hollow.insert(copy.inode, original.clone());
            if !matches!(original.source, Source::Real(_)) {
                self.fill(&copy)?;
            }
            self.reopen_on_disk(&node, &copy)?;
        }
        Ok(copy)
    }

    /// Lets the descriptors and the locks of a file name its copy.
    fn reopen_on_disk(&mut self, original: &Node, copy: &DiskNode) -> Result<()> {
        let old = original.identity();
        let open = self.kernel.files.open.iter().filter(|(_, open)| open.node.identity() == old);
        for (file, position) in Vec::from_iter(open.map(|(file, open)| (*file, open.position))) {
            let opened = self.open_on_disk(&copy.at, libc::O_RDONLY, 0)?;
            self.seek_on_disk(opened.at.base, position.cast_signed(), Some(Whence::Start))?;
            self.open_file(file).node = Node::Disk(opened);
            *self.kernel.files.openings.entry(copy.inode).or_default() += 1;
        }
        self.kernel.files.locks.move_to(old, Node::Disk(copy.clone()).identity());
        Ok(())
    }

    /// Returns the file that has the bytes of a hollow copy.
    pub(in crate::files) fn original_of(&self, copy: Inode) -> Option<Fixed> {
        self.kernel.boot.copies.hollow.get(&copy).cloned()
    }

    /// Returns that file for a hollow copy, and any other node as it is.
    pub(in crate::files) fn with_bytes(&self, node: Node) -> Node {
        let Node::Disk(copy) = &node else { return node };
        self.original_of(copy.inode).map_or(node, Node::Fixed)
    }

    /// Gives a file its bytes, if it is a hollow copy.
    pub(in crate::files) fn fill(&mut self, copy: &DiskNode) -> Result<()> {
        let Some(original) = self.original_of(copy.inode) else { return Ok(()) };
        self.report_use(&original)?;

        let handle = self.open_on_disk(&copy.at, libc::O_WRONLY, 0)?.at.base;
        let result = self.write_original(handle, &original.source);
        self.close_on_disk(handle);
        result?;
        self.copies().hollow.remove(&copy.inode);
        Ok(())
    }

    fn write_original(&mut self, copy: Handle, original: &Source) -> Result<()> {
        let size = original.size();
        let old_size = self.status_on_disk(&DiskPath::of(copy))?.size;
        if old_size > size {
            self.update(copy, Update::Resize(size.cast_signed()))?;
        }
        // An earlier change that is still pending must not overwrite these bytes.
        if old_size != size || !matches!(original, Source::Real(_)) {
            self.update(copy, Update::WriteBack(b""))?;
        }

        for offset in (0..size).step_by(PORTION) {
            let bytes = self.read_source(original, offset, PORTION as u64)?;
            self.update(copy, Update::Fill { offset, bytes: &bytes })?;
        }
        Ok(())
    }

    /// Makes a file durable, if an entry script leaves it at a place where the image has one.
    pub(in crate::files) fn keep_edit(&mut self, file: &DiskPath, place: &DiskPath) {
        if self.kernel.files.has_server_started || self.kernel.boot.copies.edited.is_empty() {
            return;
        }
        let path = match place.split() {
            Some((directory, name)) => self.present_path(&directory).map(|directory| directory.join(name)),
            None => self.present_path(place),
        };
        if path.is_some_and(|at| self.kernel.boot.copies.edited.contains(&at.path)) {
            // It fails only on a machine that has stopped.
            let _ = self.update(file.base, Update::WriteBack(&file.path));
        }
    }
}

/// Returns whether a path names a pipe or the like, or is in a directory that a container cannot change.
fn is_of_kernel(path: &[u8]) -> bool {
    !path.starts_with(b"/") || REPLACED.iter().any(|top| join(path, b"").starts_with(&join(top, b"")))
}
