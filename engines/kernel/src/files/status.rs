//! The calls that describe a file, list a directory, or move a position.

use super::node::{DiskNode, Fixed, Identity, Node, Origin, Source, join};
use super::paths::{PathArgument, Subject};
use crate::Current;
use crate::abi::{Plain, Stat, StatFs, Statx, Time};
use crate::call::{PAGE, Result, TRANSFER_MAX, fail_if, int, size, word};
use crate::calls::system_calls;
use crate::descriptors::FileId;
use crate::identity::Account;
use crate::time::{FIRST_DAY, SECOND};
use seaworthy_linux::{DirectoryEntry, FileAnswer, FileKind, Handle, Query, Whence};
use syscalls::Errno;

/// The unit in which `stat` counts blocks.
const BLOCK: u64 = 512;

/// The major number of `/dev/null` and our other devices.
const MEMORY_DEVICES: u64 = 1;

impl Subject {
    /// Fails if the call has other flags than `AT_SYMLINK_NOFOLLOW`, `AT_EMPTY_PATH` and `others`.
    pub(super) fn check_flags(self, others: i32) -> Result<()> {
        let known = libc::AT_SYMLINK_NOFOLLOW | libc::AT_EMPTY_PATH | others;
        fail_if(matches!(self, Self::Path(_, flags) if flags & !known != 0), Errno::EINVAL)
    }
}

/// What `stat` shows.
pub(super) struct Metadata {
    identity: Identity,
    pub(super) mode: u64,
    links: u64,
    owner: Account,
    /// The minor number of a device, or 0.
    minor: u64,
    pub(super) size: u64,
    /// The bytes that it takes on the disk.
    allocated: u64,
    /// The times of the last access, the last change of the contents, and the last change of anything.
    pub(super) times: [i64; 3],
}

impl Metadata {
    fn of_fixed(identity: Identity, source: &Source, owner: Account) -> Self {
        let kind = source.kind();
        let permissions = match source {
            Source::Real(real) if real.origin == Origin::Image && !real.status.is_public => {
                if real.status.is_executable { 0o700 } else { 0o600 }
            }
            Source::Real(real) if real.status.is_executable => 0o755,
            Source::Text { permissions, .. } => u64::from(*permissions),
            _ => match kind {
                FileKind::Regular => 0o644,
                FileKind::Device | FileKind::Pipe => 0o666,
                FileKind::Directory => 0o755,
                FileKind::SymbolicLink => 0o777,
            },
        };

        let mut metadata = Self {
            identity,
            mode: (kind as u64) << 12 | permissions,
            // For a directory, 1 means that the number of subdirectories is unknown.
            links: 1,
            owner,
            minor: 0,
            size: source.size(),
            allocated: source.size(),
            times: [FIRST_DAY.cast_signed(); 3],
        };
        match source {
            Source::Real(real) if real.origin == Origin::System => {
                metadata.owner = Account::ROOT;
                metadata.times = [real.status.modified; 3];
            }
            // Python checks its compiled modules by these seconds. Other times would only tell copies apart.
            Source::Real(real)
                if real.origin == Origin::Image && real.path.extension().is_some_and(|it| it == "py") =>
            {
                metadata.times = [real.status.modified - real.status.modified % SECOND.cast_signed(); 3];
            }
            Source::Device(device) => metadata.minor = *device as u64,
            Source::Stream { mode, .. } => metadata.mode = (*mode).into(),
            _ => {}
        }
        metadata
    }

    pub(super) const fn is_executable(&self) -> bool {
        self.mode & 0o111 != 0
    }

    const fn major(&self) -> u64 {
        if self.minor == 0 { 0 } else { MEMORY_DEVICES }
    }

    const fn blocks(&self) -> u64 {
        self.allocated.next_multiple_of(PAGE) / BLOCK
    }

    /// Returns a `timespec` for each time.
    fn timespecs(&self) -> [Time; 3] {
        let second = SECOND.cast_signed();
        self.times.map(|time| Time { seconds: time.div_euclid(second), fraction: time.rem_euclid(second) })
    }

    fn to_stat(&self) -> Stat {
        let [accessed, modified, changed] = self.timespecs();
        Stat {
            device: self.identity.device,
            inode: self.identity.inode.0,
            mode: int(self.mode),
            user: int(self.owner.user),
            group: int(self.owner.group),
            size: self.size,
            blocks: self.blocks(),
            accessed,
            modified,
            changed,
            links: self.links,
            special_device: self.major() << 8 | self.minor,
            block_size: PAGE,
            ..Stat::ZERO
        }
    }

    /// Returns a `statx` without a time of birth.
    fn to_statx(&self) -> Statx {
        const BASIC_FIELDS: i32 = 0x7ff;
        let [accessed, modified, changed] = self.timespecs();
        Statx {
            fields: BASIC_FIELDS,
            device_minor: int(self.identity.device),
            inode: self.identity.inode.0,
            mode: int(self.mode),
            user: int(self.owner.user),
            group: int(self.owner.group),
            size: self.size,
            blocks: self.blocks(),
            accessed,
            modified,
            changed,
            links: int(self.links),
            special_major: int(self.major()),
            special_minor: int(self.minor),
            block_size: int(PAGE),
            ..Statx::ZERO
        }
    }
}

system_calls! {
    |this|
    newfstatat(directory: Descriptor, path: Text, status: Out<Stat>, flags: Flags) =>
        this.describe(Subject::at(directory, path, flags), status, Metadata::to_stat);
    stat(path: Text, status: Out<Stat>) => this.describe(Subject::followed(path), status, Metadata::to_stat);
    lstat(path: Text, status: Out<Stat>) =>
        this.describe(Subject::unfollowed(path), status, Metadata::to_stat);
    fstat(descriptor: Descriptor, status: Out<Stat>) =>
        this.describe(Subject::Descriptor(descriptor), status, Metadata::to_stat);
    statx(directory: Descriptor, path: Text, flags: Flags, fields: Flags, status: Out<Statx>) => {
        // The highest bit of the fields is reserved, and the two ways to sync exclude each other.
        fail_if(fields < 0 || flags & libc::AT_STATX_SYNC_TYPE == libc::AT_STATX_SYNC_TYPE, Errno::EINVAL)?;
        this.describe(Subject::at(directory, path, flags), status, Metadata::to_statx)
    };
    statfs(path: Text, status: Out<StatFs>) => this.describe_space(Subject::followed(path), status);
    fstatfs(descriptor: Descriptor, status: Out<StatFs>) =>
        this.describe_space(Subject::Descriptor(descriptor), status);

    access(path: Text, wanted: Flags) => this.check_access(Subject::followed(path), wanted);
    faccessat(directory: Descriptor, path: Text, wanted: Flags) =>
        this.check_access(Subject::at(directory, path, 0), wanted);
    faccessat2(directory: Descriptor, path: Text, wanted: Flags, flags: Flags) =>
        this.check_access(Subject::at(directory, path, flags), wanted);
    readlink(path: Text, buffer: OutBytes, capacity: Int) =>
        this.read_link(PathArgument::plain(path), buffer, capacity);
    readlinkat(directory: Descriptor, path: Text, buffer: OutBytes, capacity: Int) =>
        this.read_link(PathArgument::at(directory, path), buffer, capacity);

    getdents64(descriptor: Descriptor, entries: Address, capacity: Unsigned) =>
        this.list(descriptor, entries, capacity.into());
    lseek(descriptor: Descriptor, offset: Long, whence: Int) => {
        let file = this.file_of(descriptor, Errno::ESPIPE)?.file;
        this.seek(file, offset, Whence::from_number(word(whence)))
    };
}

impl Current<'_> {
    pub(super) fn metadata(&mut self, node: &Node) -> Result<Metadata> {
        let identity = node.identity();
        let owner = self.process().account;
        let status = match node {
            Node::Disk(node) => self.status_on_disk(&node.at)?,
            Node::Fixed(fixed) => return Ok(Metadata::of_fixed(identity, &fixed.source, owner)),
        };
        // The disk does not know all subdirectories of one that belongs to the image.
        let is_merged = self.kernel.files.mounts.image_at(identity.inode).is_some();
        Ok(Metadata {
            identity,
            mode: status.mode(),
            links: if is_merged { status.links.min(1) } else { status.links },
            owner,
            minor: 0,
            size: self.original_of(identity.inode).map_or(status.size, |file| file.source.size()),
            allocated: status.allocated,
            times: [status.accessed, status.modified, status.changed],
        })
    }

    pub(super) fn size_of_file(&mut self, file: FileId) -> Result {
        let node = self.open_file(file).node.clone();
        match self.with_bytes(node) {
            Node::Disk(node) => Ok(self.status_on_disk(&node.at)?.size),
            Node::Fixed(fixed) => Ok(fixed.source.size()),
        }
    }

    fn describe<T: Plain>(&mut self, subject: Subject, address: u64, encode: fn(&Metadata) -> T) -> Result {
        subject.check_flags(libc::AT_NO_AUTOMOUNT | libc::AT_STATX_SYNC_TYPE)?;
        let node = self.find_subject(subject)?;
        let metadata = self.metadata(&node)?;
        self.write(address, encode(&metadata))?;
        Ok(0)
    }

    fn describe_space(&mut self, subject: Subject, address: u64) -> Result {
        const EXT4: u64 = 0xef53;
        const PROC: u64 = 0x9fa0;
        const TMPFS: u64 = 0x0102_1994;
        const INODES: u64 = 1 << 24;
        const NAME_MAX: u64 = 255;
        const HAS_FLAGS: u64 = 0x20;

        let (kind, blocks, free, flags) = match self.find_subject(subject)? {
            Node::Disk(node) => {
                let handle = self.open_on_disk(&node.at, libc::O_RDONLY, 0)?.at.base;
                let answer = self.query(handle, Query::Space(b""));
                self.close_on_disk(handle);
                let FileAnswer::Space { size, free } = answer? else {
                    unreachable!("`Space` returns the space")
                };
                (
                    if seaworthy_linux::is_in_memory(node.inode) { TMPFS } else { EXT4 },
                    size / PAGE + 1,
                    free / PAGE,
                    HAS_FLAGS,
                )
            }
            Node::Fixed(fixed) => {
                let is_in_proc = join(&fixed.path, b"").starts_with(b"/proc/");
                (if is_in_proc { PROC } else { EXT4 }, 1, 0, HAS_FLAGS | libc::ST_RDONLY)
            }
        };
        let status = StatFs {
            kind,
            block_size: PAGE,
            blocks,
            free_blocks: free,
            available_blocks: free,
            inodes: INODES,
            free_inodes: INODES,
            name_max: NAME_MAX,
            fragment_size: PAGE,
            flags,
            ..StatFs::ZERO
        };
        self.write(address, status)?;
        Ok(0)
    }

    fn check_access(&mut self, subject: Subject, wanted: i32) -> Result {
        subject.check_flags(libc::AT_EACCESS)?;
        fail_if(wanted & !(libc::R_OK | libc::W_OK | libc::X_OK) != 0, Errno::EINVAL)?;
        let node = self.find_subject(subject)?;
        if let Node::Fixed(file) = &node
            && wanted & libc::W_OK != 0
            && node.kind() != FileKind::Device
        {
            self.place_of_copy(file)?.ok_or(Errno::EROFS)?;
        }

        if let Node::Disk(node) = &node {
            self.check_permissions(&node.at, wanted)?;
        } else if wanted & libc::X_OK != 0 && !node.is_directory() {
            fail_if(!self.metadata(&node)?.is_executable(), Errno::EACCES)?;
        }
        Ok(0)
    }

    fn read_link(&mut self, argument: PathArgument, address: u64, capacity: i32) -> Result {
        fail_if(capacity <= 0, Errno::EINVAL)?;
        let link = self.find_subject(Subject::Path(argument, libc::AT_SYMLINK_NOFOLLOW))?;
        let mut target = self.target_of(&link)?;
        target.truncate(size(word(capacity)));
        self.write_bytes(address, &target)?;
        Ok(target.len() as u64)
    }

    /// Returns the handle of a file whose position and entries the disk keeps: one without mounts in it.
    fn handle_without_mounts(&mut self, file: FileId) -> Option<Handle> {
        let Node::Disk(DiskNode { at, inode, .. }) = &self.kernel.files.open[&file].node else { return None };
        let mounts = &self.kernel.files.mounts;
        (mounts.parent(*inode).is_none() && mounts.image_at(*inode).is_none()).then_some(at.base)
    }

    pub(super) fn seek(&mut self, file: FileId, by: i64, whence: Option<Whence>) -> Result {
        if let Some(handle) = self.handle_without_mounts(file) {
            return self.seek_in_file(file, handle, by, whence);
        }

        let whence = whence.ok_or(Errno::EINVAL)?;
        let size = self.size_of_file(file)?;
        let open = self.open_file(file);
        let position = match whence {
            _ if open.node.kind() == FileKind::Device => Some(0),
            Whence::Data | Whence::Hole if by.cast_unsigned() >= size => return Err(Errno::ENXIO.into()),
            Whence::Start | Whence::Data => by.try_into().ok(),
            Whence::Current => open.position.checked_add_signed(by),
            Whence::End => size.checked_add_signed(by),
            Whence::Hole => Some(size),
        };
        open.position = position.filter(|position| position.cast_signed() >= 0).ok_or(Errno::EINVAL)?;
        Ok(open.position)
    }

    fn list(&mut self, number: i32, address: u64, capacity: u64) -> Result {
        let file = self.file_of(number, Errno::ENOTDIR)?.file;
        let capacity = capacity.min(TRANSFER_MAX);

        let mut bytes = Vec::new();
        if let Some(handle) = self.handle_without_mounts(file) {
            for entry in self.list_on_disk(handle, capacity)? {
                entry.write(&mut bytes);
            }
        } else {
            bytes = self.list_with_mounts(file, capacity)?;
        }
        self.announce_use(file, libc::IN_ACCESS);
        self.write_bytes(address, &bytes)?;
        Ok(bytes.len() as u64)
    }

    pub(super) fn list_on_disk(&mut self, handle: Handle, capacity: u64) -> Result<Vec<DirectoryEntry>> {
        let FileAnswer::Entries(entries) = self.query(handle, Query::List(capacity))? else {
            unreachable!("`List` returns entries")
        };
        Ok(entries)
    }

    fn list_with_mounts(&mut self, file: FileId, capacity: u64) -> Result<Vec<u8>> {
        let open = self.open_file(file);
        fail_if(!open.node.is_directory(), Errno::ENOTDIR)?;
        if open.position == 0 || open.listing.is_empty() {
            let directory = open.node.clone();
            self.open_file(file).listing = self.all_entries(&directory)?;
        }

        let open = self.open_file(file);
        let mut bytes = Vec::new();
        while let Some(entry) = open.listing.get(size(open.position)) {
            let length = bytes.len();
            entry.write(&mut bytes);
            if bytes.len() > size(capacity) {
                fail_if(length == 0, Errno::EINVAL)?;
                bytes.truncate(length);
                break;
            }
            open.position += 1;
        }
        Ok(bytes)
    }

    /// Returns the entries of an open directory: those of the disk in drawn order, then the others by name.
    fn all_entries(&mut self, directory: &Node) -> Result<Vec<DirectoryEntry>> {
        let entry = |name: &[u8], node: &Node| DirectoryEntry {
            name: name.to_vec(),
            inode: node.identity().inode,
            kind: node.kind(),
            next: 0,
        };

        let path = self.path_of(directory)?;
        let (mut entries, sources) = match directory {
            Node::Disk(node) => {
                self.seek_on_disk(node.at.base, 0, Some(Whence::Start))?;
                let entries = self.list_on_disk(node.at.base, u64::MAX)?;
                let mut sources = self.sources_below(node.inode)?;
                for on_disk in &entries {
                    sources.remove(&on_disk.name);
                }
                sources.extend(self.kernel.files.mounts.within(&path));
                (entries, sources)
            }
            Node::Fixed(fixed) => {
                let parent = self.walk(directory.clone(), b"..", true, &mut 0)?.existing()?;
                (vec![entry(b".", directory), entry(b"..", &parent)], self.sources_in(fixed)?)
            }
        };

        entries.retain(|entry| !sources.contains_key(&entry.name));
        for (name, source) in sources {
            entries.push(entry(&name, &Node::Fixed(Fixed { path: join(&path, &name), source })));
        }
        for (next, entry) in (1..).zip(&mut entries) {
            entry.next = next;
        }
        Ok(entries)
    }
}
