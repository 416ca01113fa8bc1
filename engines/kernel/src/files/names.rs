//! The calls that create, move and remove names, and those that set attributes. Only the disk allows them.

use super::node::{DiskNode, DiskPath, Fixed, Node, Source};
use super::open::{SOCKET_MARK, permissions};
use super::paths::{Found, PathArgument, Subject};
use crate::Current;
use crate::abi::Time;
use crate::call::{Result, fail_if, int};
use crate::calls::system_calls;
use crate::time::{MICROSECOND, SECOND};
use seaworthy_linux::{FileKind, Update};
use syscalls::Errno;

/// The form in which a call has the times of the last access and the last change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TimeForm {
    Seconds,
    Microseconds,
    Nanoseconds,
}

system_calls! {
    |this|
    mkdir(path: Text, mode: Mode) => this.make_directory(PathArgument::plain(path), mode);
    mkdirat(directory: Descriptor, path: Text, mode: Mode) =>
        this.make_directory(PathArgument::at(directory, path), mode);
    unlink(path: Text) => this.remove_name(PathArgument::plain(path), 0);
    rmdir(path: Text) => this.remove_name(PathArgument::plain(path), libc::AT_REMOVEDIR);
    unlinkat(directory: Descriptor, path: Text, flags: Flags) =>
        this.remove_name(PathArgument::at(directory, path), flags);
    rename(from: Text, to: Text) => this.move_name(PathArgument::plain(from), PathArgument::plain(to), 0);
    renameat(from_directory: Descriptor, from: Text, to_directory: Descriptor, to: Text) =>
        this.move_name(PathArgument::at(from_directory, from), PathArgument::at(to_directory, to), 0);
    renameat2(
        from_directory: Descriptor, from: Text, to_directory: Descriptor, to: Text, flags: Unsigned,
    ) => this.move_name(PathArgument::at(from_directory, from), PathArgument::at(to_directory, to), flags);
    link(from: Text, to: Text) => this.add_name(PathArgument::plain(from), PathArgument::plain(to), 0);
    linkat(from_directory: Descriptor, from: Text, to_directory: Descriptor, to: Text, flags: Flags) =>
        this.add_name(PathArgument::at(from_directory, from), PathArgument::at(to_directory, to), flags);
    symlink(target: Text, path: Text) => this.make_link(target, PathArgument::plain(path));
    symlinkat(target: Text, directory: Descriptor, path: Text) =>
        this.make_link(target, PathArgument::at(directory, path));

    chmod(path: Text, mode: Mode) => this.set_mode(Subject::followed(path), mode);
    fchmod(descriptor: Descriptor, mode: Mode) => this.set_mode(Subject::Descriptor(descriptor), mode);
    fchmodat(directory: Descriptor, path: Text, mode: Mode) =>
        this.set_mode(Subject::at(directory, path, 0), mode);
    chown(path: Text, user: Int, group: Int) => this.set_owner(Subject::followed(path), user, group);
    lchown(path: Text, user: Int, group: Int) => this.set_owner(Subject::unfollowed(path), user, group);
    fchown(descriptor: Descriptor, user: Int, group: Int) =>
        this.set_owner(Subject::Descriptor(descriptor), user, group);
    fchownat(directory: Descriptor, path: Text, user: Int, group: Int, flags: Flags) =>
        this.set_owner(Subject::at(directory, path, flags), user, group);
    utime(path: Text, times: Address) => this.set_times(Subject::followed(path), times, TimeForm::Seconds);
    utimes(path: Text, times: Address) =>
        this.set_times(Subject::followed(path), times, TimeForm::Microseconds);
    futimesat(directory: Descriptor, path: Text, times: Address) =>
        this.set_times(Subject::at_or_itself(directory, path, 0), times, TimeForm::Microseconds);
    utimensat(directory: Descriptor, path: Text, times: Address, flags: Flags) =>
        this.set_times(Subject::at_or_itself(directory, path, flags), times, TimeForm::Nanoseconds);
}

impl Current<'_> {
    /// Makes an update that creates the last name of a path.
    pub(super) fn create_name(&mut self, at: &DiskPath, update: Update<'_>) -> Result {
        self.check_parent(at)?;
        self.update(at.base, update)?;
        self.announce_creation(at);
        Ok(0)
    }

    fn make_directory(&mut self, argument: PathArgument, mode: i32) -> Result {
        let at = self.find_vacant(argument)?;
        let mode = self.masked(mode & 0o1777);
        self.create_name(&at, Update::MakeDirectory { path: &at.path, mode })
    }

    fn make_link(&mut self, target: u64, argument: PathArgument) -> Result {
        let target = self.read_path(target)?;
        let at = self.find_vacant(argument)?;
        self.create_name(&at, Update::SymbolicLink { path: &at.path, target: &target })
    }

    /// Returns the path of a directory that must keep its name, because it is above a mount.
    fn pinned(&self, node: &DiskNode) -> Option<&[u8]> {
        let mounts = &self.kernel.files.mounts;
        // As in a container, a script may remove the working directory of an image, or its `/run`.
        mounts.parent(node.inode).filter(|path| self.kernel.setup.root.is_none() || mounts.has_mount_in(path))
    }

    /// Fails if a directory has entries that the disk does not know.
    fn check_empty(&mut self, node: &DiskNode) -> Result<()> {
        fail_if(self.pinned(node).is_some() || !self.sources_below(node.inode)?.is_empty(), Errno::ENOTEMPTY)
    }

    fn remove_name(&mut self, argument: PathArgument, flags: i32) -> Result {
        fail_if(flags & !libc::AT_REMOVEDIR != 0, Errno::EINVAL)?;
        let is_directory = flags != 0;
        let node = self.find_name(argument)?.existing()?;
        let node = self.for_change(node)?;
        if is_directory {
            self.check_empty(&node)?;
        }
        self.check_parent(&node.at)?;

        let before = self.status_for_events(&node.at);
        self.update(node.at.base, Update::Remove { path: &node.at.path, is_directory })?;
        if let Some(before) = before {
            self.announce_removal(&node.at, &before);
        }
        Ok(0)
    }

    fn move_name(&mut self, from: PathArgument, to: PathArgument, flags: u32) -> Result {
        fail_if(![0, libc::RENAME_NOREPLACE, libc::RENAME_EXCHANGE].contains(&flags), Errno::EINVAL)?;

        let from = self.find_name(from)?;
        let to = self.find_name(to)?;
        let from = self.for_change(from.existing()?)?;
        if let Some(path) = self.pinned(&from) {
            fail_if(self.kernel.setup.root.is_none(), Errno::EBUSY)?;
            return Err(self.refuse_change(path));
        }
        if flags == libc::RENAME_EXCHANGE {
            to.existing()?;
            return Err(self.refuse("renameat2(RENAME_EXCHANGE)", Errno::EINVAL));
        }

        let to = match to {
            Found::Node(node) => {
                let replaced = self.for_change(node)?;
                if from.kind == FileKind::Directory {
                    self.check_empty(&replaced)?;
                }
                replaced.at
            }
            free => free.vacant()?,
        };
        self.check_move(&from, &to)?;
        self.copy_tree(&from)?;
        self.keep_edit(&from.at, &to);

        let moved = self.status_for_events(&from.at);
        let replaced = self.status_for_events(&to);
        let rename =
            Update::Rename { from: &from.at.path, base: to.base, to: &to.path, replaces: flags == 0 };
        self.update(from.at.base, rename)?;
        self.keep_edit(&to, &to);
        if let Some(moved) = moved {
            self.announce_move([&from.at, &to], &moved, replaced.as_ref());
        }
        Ok(0)
    }

    fn add_name(&mut self, from: PathArgument, to: PathArgument, flags: i32) -> Result {
        fail_if(flags & !(libc::AT_SYMLINK_FOLLOW | libc::AT_EMPTY_PATH) != 0, Errno::EINVAL)?;
        let unfollowed = if flags & libc::AT_SYMLINK_FOLLOW == 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
        let from = self.find_subject(Subject::Path(from, flags | unfollowed))?;
        let to = self.find_vacant(to)?;

        if let Node::Fixed(file) = &from {
            self.place_of_copy(file)?.ok_or(Errno::EXDEV)?;
        }
        let DiskNode { at, inode, .. } = self.for_change(from)?;
        // A descriptor can name a file that has been removed.
        fail_if(self.status_on_disk(&at)?.links == 0, Errno::ENOENT)?;
        self.check_parent(&to)?;

        self.update(at.base, Update::Link { from: &at.path, base: to.base, to: &to.path, follows: false })?;
        self.announce_itself(inode, libc::IN_ATTRIB);
        self.announce_creation(&to);
        Ok(0)
    }

    /// Finds the file whose attributes a call sets. Returns `None` if the call succeeds without effect.
    fn find_changeable(&mut self, subject: Subject) -> Result<Option<DiskPath>> {
        subject.check_flags(0)?;
        match self.find_subject(subject)? {
            Node::Fixed(Fixed { source: Source::Stream { .. } | Source::Device(_), .. }) => Ok(None),
            other => Ok(Some(self.for_change(other)?.at)),
        }
    }

    fn set_mode(&mut self, subject: Subject, mode: i32) -> Result {
        subject.check_flags(0)?;
        if let node @ Node::Fixed(_) = self.find_subject(subject)?
            && self.kernel.setup.root.is_some()
            && permissions(int(self.metadata(&node)?.mode)) == permissions(mode)
        {
            return Ok(0);
        }

        let Some(at) = self.find_changeable(subject)? else { return Ok(0) };
        let mode = permissions(mode) | self.status_on_disk(&at)?.permissions & SOCKET_MARK;
        self.update(at.base, Update::SetMode { path: &at.path, mode })?;
        self.announce(&at, libc::IN_ATTRIB);
        Ok(0)
    }

    fn set_owner(&mut self, subject: Subject, user: i32, group: i32) -> Result {
        // No file has an owner of its own, so nothing needs a copy.
        subject.check_flags(0)?;
        let has_image = self.kernel.setup.root.is_some();
        let at = match self.find_subject(subject)? {
            Node::Fixed(_) if has_image => None,
            _ => self.find_changeable(subject)?,
        };
        let own = self.process().account;
        let is_own = [-1, int(own.user)].contains(&user) && [-1, int(own.group)].contains(&group);
        fail_if(!is_own && !has_image && !own.may_switch, Errno::EPERM)?;
        if let Some(at) = at
            && [user, group] != [-1; 2]
        {
            self.announce(&at, libc::IN_ATTRIB);
        }
        Ok(0)
    }

    fn set_times(&mut self, subject: Subject, address: u64, form: TimeForm) -> Result {
        let times = match form {
            _ if address == 0 => [Time { seconds: 0, fraction: libc::UTIME_NOW }; 2],
            TimeForm::Seconds => self.read::<[i64; 2]>(address)?.map(|seconds| Time { seconds, fraction: 0 }),
            TimeForm::Microseconds => self.read::<[Time; 2]>(address)?.map(|time| Time {
                fraction: time.fraction.saturating_mul(MICROSECOND.cast_signed()),
                ..time
            }),
            TimeForm::Nanoseconds => self.read(address)?,
        };
        let accessed = self.file_time(times[0])?;
        let modified = self.file_time(times[1])?;

        let Some(at) = self.find_changeable(subject)? else { return Ok(0) };
        let kind = match (accessed, modified) {
            (None, None) => return Ok(0),
            (Some(_), None) => libc::IN_ACCESS,
            (None, Some(_)) => libc::IN_MODIFY,
            (Some(_), Some(_)) => libc::IN_ATTRIB,
        };
        self.update(at.base, Update::SetTimes { path: &at.path, accessed, modified, follows: false })?;
        self.announce(&at, kind);
        Ok(0)
    }

    /// Returns the time that a `timespec` of `utimensat` sets, if any.
    fn file_time(&self, time: Time) -> Result<Option<i64>> {
        let second = SECOND.cast_signed();
        match time.fraction {
            libc::UTIME_OMIT => Ok(None),
            libc::UTIME_NOW => Ok(Some(self.wall_time().cast_signed())),
            nanos if (0..second).contains(&nanos) => {
                Ok(Some(time.seconds.saturating_mul(second).saturating_add(nanos)))
            }
            _ => Err(Errno::EINVAL.into()),
        }
    }
}
