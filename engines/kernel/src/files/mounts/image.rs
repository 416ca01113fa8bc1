//! Shows the image of a machine, and the generated settings, below its disk.
//!
//! A name is looked up among the mounts, then on the disk, then among the generated settings, and then in the
//! image. A directory shows the names of all four. For example, `/etc` has our `hosts`, the files that the
//! server has written there, and the `ld.so.cache` of the image.
//!
//! A directory of the image is copied to the disk, without its entries, when a lookup first finds it. So it
//! has one inode number, on which `rm -r` relies. `writable.rs` copies a file when a program changes it.
//!
//! A run must not depend on where or when the image was unpacked, so `files/status.rs` normalizes the modes
//! and times of its files. The real system must never follow a symbolic link in an image, because the link
//! could lead out of it. Paths are therefore resolved one name at a time.

use crate::Current;
use crate::call::Result;
use crate::files::generated;
use crate::files::node::{DiskNode, Fixed, Node, Origin, Source, join, unreadable};
use crate::files::paths::Found;
use crate::root::Root;
use seaworthy_linux::FileKind;
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::io::ErrorKind;

/// The directories of an image that no machine shows, because it has its own.
pub(super) const REPLACED: [&[u8]; 3] = [b"/dev", b"/proc", b"/sys"];

/// The most bytes that are read of the image's users or groups.
const ACCOUNTS_MAX: u64 = 16 << 20;

impl Current<'_> {
    pub(super) fn mount_image(&mut self, root: &Root) -> Result<()> {
        let source = self.real_source(root.real.clone(), Origin::Image)?;
        let source = source.ok_or_else(|| unreadable(&root.real, &ErrorKind::NotFound.into()))?;
        self.bind_copies(&source)?;
        self.mounts_mut().image.insert(Inode::ROOT, Fixed { path: b"/".to_vec(), source });
        Ok(())
    }

    /// Puts generated settings into a directory. As in a container, most give way to those of the image.
    pub(super) fn add_settings(&mut self, directory: &[u8], sources: Vec<(&str, Source)>) -> Result<()> {
        let directory = self.provide_directory(directory)?;
        let inode = self.walk(Node::ROOT, &directory, true, &mut 0)?.existing()?.identity().inode;

        for (name, mut source) in sources {
            let own = self.in_image(inode, name.as_bytes())?;
            let own = own.filter(|own| own.source.size() > 0 || own.source.kind() == FileKind::Directory);
            match (name, own) {
                ("hosts" | "hostname" | "resolv.conf", _) if self.kernel.setup.renews_host_files => {
                    self.renew(Fixed { path: join(&directory, name.as_bytes()), source: source.clone() })?;
                }
                ("hosts" | "hostname" | "resolv.conf" | "mtab", _) | (_, None) => {}
                ("passwd" | "group", Some(own)) => {
                    let Some(own) = self.regular_target(own) else { continue };
                    self.report_use(&own)?;
                    let text = self.read_source(&own.source, 0, ACCOUNTS_MAX)?;
                    source = generated::accounts(name, &text, self.process().account);
                }
                _ => continue,
            }
            self.mounts_mut().settings.get_or_default(directory.clone()).insert(name.into(), source);
        }
        Ok(())
    }

    /// Returns the regular file of the image that a node of the image is, or links to.
    fn regular_target(&mut self, mut node: Fixed) -> Option<Fixed> {
        if node.source.kind() == FileKind::SymbolicLink {
            let target = self.walk(Node::ROOT, &node.path, true, &mut 0).and_then(Found::existing).ok()?;
            let Node::Fixed(target) = self.with_bytes(target) else { return None };
            node = target;
        }
        (node.source.kind() == FileKind::Regular).then_some(node)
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
            && let Some(directory) = self.in_image(parent, name)?
            && directory.source.kind() == FileKind::Directory
        {
            self.cover(&directory.path);
            self.mounts_mut().image.insert(found.inode, directory);
        }
        Ok(())
    }

    /// Returns what the image has for a name in a directory of the disk.
    fn in_image(&self, directory: Inode, name: &[u8]) -> Result<Option<Fixed>> {
        let mounts = &self.kernel.files.mounts;
        let Some(Fixed { path, source: Source::Real(real) }) = mounts.image_at(directory) else {
            return Ok(None);
        };
        let path = join(path, name);
        if matches!(name, b"." | b"..") || REPLACED.contains(&path.as_slice()) {
            return Ok(None);
        }
        Ok(self.real_source_in(real, name)?.map(|source| Fixed { path, source }))
    }

    /// Returns the setting, or the node of the image, that shows if a directory of the disk lacks a name.
    pub(in crate::files) fn below_disk(&self, directory: Inode, name: &[u8]) -> Result<Option<Fixed>> {
        let mounts = &self.kernel.files.mounts;
        let setting = mounts.parent(directory).and_then(|parent| {
            let source = mounts.settings.get(parent)?.get(name)?.clone();
            Some(Fixed { path: join(parent, name), source })
        });
        let found = if setting.is_some() { setting } else { self.in_image(directory, name)? };
        Ok(found.filter(|found| !self.is_covered(&found.path)))
    }

    /// Returns all those entries of a directory.
    pub(in crate::files) fn sources_below(&mut self, directory: Inode) -> Result<SmallMap<Vec<u8>, Source>> {
        let mut sources = SmallMap::new();
        for name in self.names_below(directory)? {
            sources.extend(self.below_disk(directory, &name)?.map(|found| (name, found.source)));
        }
        Ok(sources)
    }

    /// Returns the names of the settings and of the image in a directory, also those that are covered.
    fn names_below(&mut self, directory: Inode) -> Result<Vec<Vec<u8>>> {
        let mounts = self.kernel.files.mounts.clone();
        let settings = mounts.parent(directory).and_then(|parent| mounts.settings.get(parent));
        let mut names = Vec::from_iter(settings.into_iter().flat_map(SmallMap::keys).cloned());
        if let Some(image) = mounts.image_at(directory) {
            names.extend(self.sources_in(image)?.into_keys());
        }
        Ok(names)
    }

    /// Copies all that lies below a directory and its subdirectories, so that it can move with them.
    pub(in crate::files) fn copy_tree(&mut self, top: &DiskNode) -> Result<()> {
        let mut waiting = vec![top.clone()];
        while let Some(directory) = waiting.pop() {
            for name in self.names_below(directory.inode)? {
                match self.step_on_disk(&directory, &name)? {
                    Found::Node(Node::Fixed(file)) => {
                        self.copy_to_disk(&directory.at.join(&name), &file)?;
                    }
                    Found::Node(Node::Disk(inner)) => waiting.push(inner),
                    Found::Vacant(_) | Found::Absent => {}
                }
            }
        }
        Ok(())
    }
}
