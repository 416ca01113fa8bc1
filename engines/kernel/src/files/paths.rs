//! Finds what a path names, name by name as Linux does, across the disk and the mounts.

use super::node::{DiskNode, DiskPath, Fixed, Node, Source, join};
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use seaworthy_linux::{FileKind, Query};
use syscalls::Errno;

/// The most bytes of a path, and of a name in it.
pub(super) const PATH_MAX: usize = 4_095;
const NAME_MAX: usize = 255;

/// The most symbolic links on the way to a file.
const LINKS_MAX: u32 = 40;

/// A path in the memory of a program, and the descriptor of the directory at which it begins.
#[derive(Clone, Copy)]
pub(super) struct PathArgument {
    pub(super) directory: i32,
    pub(super) address: u64,
}

impl PathArgument {
    /// Returns a path from the working directory.
    pub(super) const fn plain(address: u64) -> Self {
        Self::at(libc::AT_FDCWD, address)
    }

    pub(super) const fn at(directory: i32, address: u64) -> Self {
        Self { directory, address }
    }
}

/// How a call names a file that must exist.
#[derive(Clone, Copy)]
pub(super) enum Subject {
    /// The flags can have `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
    Path(PathArgument, i32),
    Descriptor(i32),
}

impl Subject {
    /// Names a file by its path from the working directory.
    pub(super) const fn followed(path: u64) -> Self {
        Self::Path(PathArgument::plain(path), 0)
    }

    /// Does the same, but does not follow a symbolic link at the end of the path.
    pub(super) const fn unfollowed(path: u64) -> Self {
        Self::Path(PathArgument::plain(path), libc::AT_SYMLINK_NOFOLLOW)
    }

    /// Names a file by its path from a directory.
    pub(super) const fn at(directory: i32, path: u64, flags: i32) -> Self {
        Self::Path(PathArgument::at(directory, path), flags)
    }

    /// Does the same, but a null path means the descriptor itself.
    pub(super) const fn at_or_itself(directory: i32, path: u64, flags: i32) -> Self {
        if path == 0 { Self::Descriptor(directory) } else { Self::at(directory, path, flags) }
    }
}

/// The end of a path whose directory exists.
pub(super) enum Found {
    Node(Node),
    /// The name is free, and on the disk.
    Vacant(DiskPath),
    /// The name is free, and in a directory that is not on the disk.
    Absent,
}

impl Found {
    pub(super) fn existing(self) -> Result<Node> {
        match self {
            Self::Node(node) => Ok(node),
            Self::Vacant(_) | Self::Absent => Err(Errno::ENOENT.into()),
        }
    }

    /// Returns the place for something new.
    pub(super) fn vacant(self) -> Result<DiskPath> {
        match self {
            Self::Node(_) => Err(Errno::EEXIST.into()),
            Self::Vacant(at) => Ok(at),
            Self::Absent => Err(Errno::EROFS.into()),
        }
    }
}

/// Returns the names in a path.
pub(super) fn names(path: &[u8]) -> impl Iterator<Item = &[u8]> {
    path.split(|byte| *byte == b'/').filter(|name| !name.is_empty())
}

impl Current<'_> {
    pub(super) fn read_path(&mut self, address: u64) -> Result<Vec<u8>> {
        self.read_string(address, PATH_MAX)
    }

    /// Finds the place for the last name of a path, which a call creates.
    pub(super) fn find_vacant(&mut self, argument: PathArgument) -> Result<DiskPath> {
        self.find_name(argument)?.vacant()
    }

    pub(super) fn find_subject(&mut self, subject: Subject) -> Result<Node> {
        let (argument, flags) = match subject {
            Subject::Path(argument, flags) => (argument, flags),
            Subject::Descriptor(number) => return self.node_of(number),
        };

        let path = self.read_path(argument.address)?;
        if path.is_empty() && flags & libc::AT_EMPTY_PATH != 0 {
            return self.base_of(argument.directory);
        }
        self.find(argument.directory, &path, flags & libc::AT_SYMLINK_NOFOLLOW == 0)?.existing()
    }

    /// Finds a path. A symbolic link at its end is followed if `follows` says so, or a slash comes after it.
    pub(super) fn find(&mut self, directory: i32, path: &[u8], follows: bool) -> Result<Found> {
        let start = self.start_of(directory, path)?;
        self.walk(start, path, follows || path.ends_with(b"/"), &mut 0)
    }

    /// Finds the last name of a path, for a call that creates or removes it.
    pub(super) fn find_name(&mut self, argument: PathArgument) -> Result<Found> {
        let path = self.read_path(argument.address)?;
        let start = self.start_of(argument.directory, &path)?;
        let mut found = self.walk(start, &path, false, &mut 0)?;

        // The disk knows what a final slash means to each call.
        if let Found::Vacant(at) | Found::Node(Node::Disk(DiskNode { at, .. })) = &mut found
            && path.ends_with(b"/")
        {
            at.path.push(b'/');
        }
        Ok(found)
    }

    fn start_of(&mut self, directory: i32, path: &[u8]) -> Result<Node> {
        fail_if(path.is_empty(), Errno::ENOENT)?;
        if path.starts_with(b"/") { Ok(Node::ROOT) } else { self.base_of(directory) }
    }

    fn base_of(&mut self, directory: i32) -> Result<Node> {
        if directory == libc::AT_FDCWD {
            Ok(self.own_files().directory.clone())
        } else {
            self.node_of(directory)
        }
    }

    /// Returns what a descriptor names.
    pub(super) fn node_of(&mut self, number: i32) -> Result<Node> {
        match self.entry(number)?.file.or_else(|| self.file_of_pipe(number)) {
            Some(file) => Ok(self.open_file(file).node.clone()),
            None => Ok(Node::of_stream(number, self.pseudo_status(number)?)),
        }
    }

    /// Finds a path from a node. `links` counts the symbolic links on the way.
    pub(super) fn walk(&mut self, start: Node, path: &[u8], follows: bool, links: &mut u32) -> Result<Found> {
        let mut found = Found::Node(if path.starts_with(b"/") { Node::ROOT } else { start });
        let mut names = names(path).peekable();
        while let Some(name) = names.next() {
            let directory = found.existing()?;
            fail_if(!directory.is_directory(), Errno::ENOTDIR)?;
            fail_if(name.len() > NAME_MAX, Errno::ENAMETOOLONG)?;
            found = match &directory {
                Node::Disk(directory) => self.step_on_disk(directory, name)?,
                Node::Fixed(directory) => self.step_in_mount(directory, name)?,
            };

            if let Found::Node(link) = &found
                && link.kind() == FileKind::SymbolicLink
                && (follows || names.peek().is_some())
            {
                found = self.follow(directory, link, links)?;
            }
        }

        let is_other = matches!(&found, Found::Node(node) if !node.is_directory());
        fail_if(is_other && follows && path.ends_with(b"/"), Errno::ENOTDIR)?;
        Ok(found)
    }

    fn follow(&mut self, directory: Node, link: &Node, links: &mut u32) -> Result<Found> {
        *links += 1;
        fail_if(*links > LINKS_MAX, Errno::ELOOP)?;

        // Such a link also leads to a file that has no name.
        if let Node::Fixed(Fixed { source: Source::Descriptor(number), .. }) = link {
            return self.node_of(*number).map(Found::Node);
        }
        let target = self.target_of(link)?;
        let mut found = self.walk(directory, &target, true, links)?;

        // Such a target can only be a directory, so the disk must not create a file there.
        if let Found::Vacant(at) = &mut found
            && target.ends_with(b"/")
        {
            at.path.push(b'/');
        }
        Ok(found)
    }

    pub(super) fn step_on_disk(&mut self, directory: &DiskNode, name: &[u8]) -> Result<Found> {
        self.check_permissions(&directory.at, libc::X_OK)?;
        if let Some(mount) = self.kernel.files.mounts.on_disk(directory.inode, name) {
            return Ok(Found::Node(Node::Fixed(mount)));
        }

        let at = directory.at.join(name);
        match self.find_on_disk(&at) {
            Ok((node, _)) => {
                self.join_with_image(directory.inode, name, &node)?;
                Ok(Found::Node(Node::Disk(node)))
            }
            Err(Incomplete::Failed(Errno::ENOENT)) => {
                if let Some(fixed) = self.below_disk(directory.inode, name)? {
                    if fixed.source.kind() != FileKind::Directory {
                        return Ok(Found::Node(Node::Fixed(fixed)));
                    }
                    let copy = self.copy_to_disk(&at, &fixed)?;
                    self.join_with_image(directory.inode, name, &copy)?;
                    return Ok(Found::Node(Node::Disk(copy)));
                }
                if let Some(b"/dev") = self.kernel.files.mounts.parent(directory.inode) {
                    self.report_miss(b"/dev", name);
                }
                Ok(Found::Vacant(at))
            }
            Err(other) => Err(other),
        }
    }

    fn step_in_mount(&mut self, directory: &Fixed, name: &[u8]) -> Result<Found> {
        match name {
            b"." => Ok(Found::Node(Node::Fixed(directory.clone()))),
            b".." => {
                let last_slash = directory.path.iter().rposition(|byte| *byte == b'/').unwrap_or(0);
                self.walk(Node::ROOT, &directory.path[..last_slash], true, &mut 0)
            }
            _ => Ok(match self.source_in(directory, name)? {
                Some(source) => Found::Node(Node::Fixed(Fixed { path: join(&directory.path, name), source })),
                None => Found::Absent,
            }),
        }
    }

    /// Returns the text of a symbolic link.
    pub(super) fn target_of(&mut self, link: &Node) -> Result<Vec<u8>> {
        match link {
            Node::Disk(DiskNode { at, .. }) => self.query_bytes(at.base, Query::ReadLink(&at.path)),
            Node::Fixed(Fixed { source: Source::Link(target), .. }) => Ok(target.clone()),
            Node::Fixed(Fixed { source: Source::Descriptor(number), .. }) => {
                let node = self.node_of(*number)?;
                self.shown_path(&node)
            }
            Node::Fixed(_) => Err(Errno::EINVAL.into()),
        }
    }

    /// Returns the absolute path of a node that is no link. Fails if it has been removed.
    pub(super) fn path_of(&mut self, node: &Node) -> Result<Vec<u8>> {
        match node {
            Node::Fixed(fixed) => Ok(fixed.path.clone()),
            Node::Disk(DiskNode { at, .. }) if at.path.is_empty() => self.query_bytes(at.base, Query::Path),
            Node::Disk(DiskNode { at, .. }) => {
                let handle = self.open_on_disk(at, libc::O_RDONLY, 0)?.at.base;
                let path = self.query_bytes(handle, Query::Path);
                self.close_on_disk(handle);
                path
            }
        }
    }

    /// Returns the path that `/proc` shows for a node, which may have been removed.
    pub(super) fn shown_path(&mut self, node: &Node) -> Result<Vec<u8>> {
        match self.path_of(node) {
            Err(Incomplete::Failed(Errno::ENOENT)) => Ok(b"/ (deleted)".to_vec()),
            other => other,
        }
    }
}
