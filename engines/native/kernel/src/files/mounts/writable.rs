//! Copies files to the disk, so that programs can change them: the writable files of the setup at the first
//! start, and a file of the image or a generated setting at its first change.
//!
//! A copy is durable at once and takes no storage operation, as if the disk had always had it. Its path is
//! then *covered*: it shows only what the disk has there. So the change itself is an ordinary one, which a
//! crash can undo.
//!
//! The copy of a real file is *hollow* until a program opens it for writing: its bytes stay in the image. So
//! `chmod -R` or `rm -r` takes no room on the disk, and a program that was renamed keeps its symbols.
//!
//! Entry scripts do not sync the settings that they edit. So until the machine listens for TCP, a file at
//! the path of such a copy is durable when a program closes it after writing, or renames it to that path.

use super::image::REPLACED;
use crate::Current;
use crate::call::{Incomplete, Result, fail_if, int, short};
use crate::files::node::{DiskNode, DiskPath, Fixed, Node, Source, join};
use crate::files::paths::Found;
use crate::setup::Setup;
use seaworthy_linux::{FileKind, Update, Whence, is_in_memory};
use sim_core::disk::tree::{Attributes, Inode};
use sim_core::small_map::{SmallMap, SmallSet};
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

    /// Lets a path show only what the disk has there. A new disk gets the text of the setup.
    pub(super) fn add_writable_file(&mut self, setup: &Setup, path: &str) -> Result<()> {
        let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
        let name = name.as_bytes();
        let directory = self.provide_directory(directory.as_bytes())?;
        let parent = match self.walk(Node::ROOT, &directory, true, &mut 0)? {
            Found::Node(Node::Disk(parent)) if !is_in_memory(parent.inode) => parent,
            _ => return Err(Incomplete::Unsupported("a writable file needs a directory of the disk".into())),
        };

        let whole = join(&directory, name);
        if self.kernel.boot.has_new_disk {
            let old = self.step_on_disk(&parent, name)?;
            fail_if(matches!(old, Found::Node(old) if old.is_directory()), Errno::EISDIR)?;
            self.cover(&whole);
            if let Some((_, text)) = setup.files.iter().find(|(other, _)| other == path) {
                let source = Source::Text { bytes: text.as_bytes().into(), permissions: setup.mode_of(path) };
                self.copy_to_disk(&parent.at.join(name), &Fixed { path: whole, source })?;
            }
        }
        self.mounts_mut().by_directory.get_or_default(directory).remove(name);
        Ok(())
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
        if self.kernel.setup.root.is_none() || is_of_kernel(path) {
            return Errno::EROFS.into();
        }
        Incomplete::Unsupported(format!(
            "the program changes `{}`, but the table's `files` and `folders` are read-only; set \
             `writable = true` for the file in `files`, or put it into the image",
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

        let handle = self.open_on_disk(&copy.at, libc::O_RDONLY, 0)?.at.base;
        for offset in (0..original.source.size()).step_by(PORTION) {
            let bytes = self.read_source(&original.source, offset, PORTION as u64)?;
            self.update(handle, Update::Fill { offset, bytes: &bytes })?;
        }
        self.close_on_disk(handle);
        self.copies().hollow.remove(&copy.inode);
        Ok(())
    }

    /// Makes a file durable, if an entry script leaves it at a place where the image has one.
    pub(in crate::files) fn keep_edit(&mut self, file: &DiskPath, place: &DiskPath) {
        if self.kernel.files.has_listened || self.kernel.boot.copies.edited.is_empty() {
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
