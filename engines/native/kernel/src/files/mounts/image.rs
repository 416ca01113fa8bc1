//! Shows the image of a machine below its disk.
//!
//! A name is looked up among the mounts, then on the disk, and then in the image. A directory that both the
//! disk and the image have shows the names of both. For example, `/etc` has our `hosts`, the files that the
//! server has written there, and the `ld.so.cache` of the image.
//!
//! The image cannot change. A container would allow that, so an attempt counts as a refused call.

use crate::Current;
use crate::call::{Incomplete, Result};
use crate::files::node::{DiskNode, Fixed, Origin, Real, Source, join, unreadable};
use crate::files::paths::names;
use crate::root::{REPLACED, Root};
use crate::world::Report;
use seaworthy_linux::{FileKind, Handle, Update};
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;
use syscalls::Errno;

/// Returns whether a node is a directory of the image.
pub(super) fn is_directory(node: &Fixed) -> bool {
    matches!(node.source, Source::Real(Real { origin: Origin::Image, .. }))
        && node.source.kind() == FileKind::Directory
}

impl Current<'_> {
    pub(super) fn mount_image(&mut self, root: &Root) -> Result<()> {
        let source = self.real_source(root.real.clone(), Origin::Image)?;
        let source = source.ok_or_else(|| unreadable(&root.real, &ErrorKind::NotFound.into()))?;
        self.note_image(Inode::ROOT, Fixed { path: b"/".to_vec(), source });
        for name in REPLACED {
            self.mounts_mut().covered.insert(join(b"/", name.as_bytes()));
        }

        for directory in &root.directories {
            self.put_on_disk(directory.as_os_str().as_bytes())?;
        }
        Ok(())
    }

    /// Gives the disk a directory of the image, and those above it. The path passes no link.
    pub(super) fn put_on_disk(&mut self, path: &[u8]) -> Result<()> {
        let mut reached = Vec::new();
        for name in names(path) {
            reached = join(&reached, name);
            match self.update(Handle::ROOT, Update::ProvideDirectory(&reached)) {
                Ok(_) | Err(Incomplete::Failed(Errno::EEXIST)) => {}
                Err(other) => return Err(other),
            }
        }
        Ok(())
    }

    fn note_image(&mut self, on_disk: Inode, directory: Fixed) {
        let mounts = self.mounts_mut();
        mounts.parents.insert(on_disk, directory.path.clone());
        mounts.image.insert(on_disk, directory);
    }

    /// Notes it if the image too has a directory that a lookup has found on the disk.
    pub(in crate::files) fn join_with_image(
        &mut self,
        parent: Inode,
        name: &[u8],
        found: &DiskNode,
    ) -> Result<()> {
        if found.kind == FileKind::Directory
            && self.kernel.files.mounts.image_at(found.inode).is_none()
            && let Some(directory) = self.in_image(parent, name)?.filter(is_directory)
        {
            self.note_image(found.inode, directory);
        }
        Ok(())
    }

    /// Returns what the image has for a name in a directory of the disk.
    pub(in crate::files) fn in_image(&self, directory: Inode, name: &[u8]) -> Result<Option<Fixed>> {
        let mounts = &self.kernel.files.mounts;
        let Some(Fixed { path, source: Source::Real(real) }) = mounts.image_at(directory) else {
            return Ok(None);
        };
        let path = join(path, name);
        if matches!(name, b"." | b"..") || mounts.covered.contains(&path) {
            return Ok(None);
        }
        Ok(self.real_source_in(real, name)?.map(|source| Fixed { path, source }))
    }

    /// Returns the entries of the image below a directory of the disk, with the mounts on them.
    pub(in crate::files) fn image_sources(&mut self, directory: Inode) -> Result<SmallMap<Vec<u8>, Source>> {
        let Some(below) = self.kernel.files.mounts.image_at(directory).cloned() else {
            return Ok(SmallMap::new());
        };
        let mut sources = self.sources_in(&below)?;
        sources.retain(|name, _| !self.kernel.files.mounts.covered.contains(&join(&below.path, name)));
        Ok(sources)
    }

    /// Reports that a program cannot change a node, if that belongs to the image.
    pub(in crate::files) fn report_change_of_image(&mut self, node: &Fixed) {
        let is_in_image = match &node.source {
            Source::Real(real) => real.origin == Origin::Image,
            // A link does not know its origin, and a needless report is better than an accusation.
            Source::Link(_) => self.kernel.setup.root.is_some(),
            _ => false,
        };
        if is_in_image {
            self.world
                .report(Report::Refused(&format!("changing {} of the image", node.path.escape_ascii())));
        }
    }
}
