//! Opens and closes files, and keeps the working directory and the umask of each process.

use super::node::{Device, DiskNode, DiskPath, Fixed, Node, Source};
use super::paths::{Found, PathArgument, Subject};
use super::permissions::needed_to_open;
use crate::abi;
use crate::call::{Incomplete, Result, fail_if, short, size};
use crate::calls::system_calls;
use crate::descriptors::FileId;
use crate::{Current, TaskId};
use seaworthy_linux::{DirectoryEntry, FileKind, Handle, Update};
use sim_core::disk::tree::Inode;
use syscalls::Errno;

/// The flags that count next to `O_PATH`.
const PATH_FLAGS: i32 = libc::O_PATH | libc::O_CLOEXEC | libc::O_DIRECTORY | libc::O_NOFOLLOW;

/// The flags of `creat`.
const CREATE_FLAGS: i32 = libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC;

/// The disk has no type for a socket. This bit of the permissions turns `S_IFREG` into `S_IFSOCK`.
pub(super) const SOCKET_MARK: u16 = 0o4_0000;

/// What Linux calls an open description.
#[derive(Clone, Debug)]
pub(super) struct OpenFile {
    /// On the disk, its base is a handle of its own, and its path is empty.
    pub(super) node: Node,
    /// The position and the entries, unless the disk keeps them.
    pub(super) position: u64,
    pub(super) listing: Vec<DirectoryEntry>,
    /// The text that is being read, if it is one that changes.
    pub(super) text: Vec<u8>,
    /// Whether it is a file of the disk to which an SDK has begun to write assertions.
    pub(super) has_assertions: bool,
}

/// An open file with the flags that a call uses.
#[derive(Clone, Copy)]
pub(super) struct Description {
    pub(super) file: FileId,
    pub(super) flags: i32,
}

impl Description {
    pub(super) const fn reads(self) -> bool {
        matches!(self.flags & abi::O_ACCMODE, libc::O_RDONLY | libc::O_RDWR)
    }

    pub(super) const fn writes(self) -> bool {
        matches!(self.flags & abi::O_ACCMODE, libc::O_WRONLY | libc::O_RDWR)
    }
}

#[derive(Clone, Debug)]
pub(super) struct ProcessFiles {
    /// The working directory, in the form of [`OpenFile::node`].
    pub(super) directory: Node,
    umask: u16,
}

/// Returns the permissions in a mode.
pub(super) const fn permissions(mode: i32) -> u16 {
    short(mode) & 0o7777
}

/// Returns whether `open` needs a file on the disk in place of this one.
fn is_changed_by(file: &Fixed, flags: i32) -> bool {
    let changes = flags & (abi::O_ACCMODE | libc::O_TRUNC) != 0 && flags & libc::O_DIRECTORY == 0;
    changes && file.source.kind() == FileKind::Regular && file.named_thread().is_none()
}

system_calls! {
    |this|
    openat(directory: Descriptor, path: Text, flags: Flags, mode: Mode) =>
        this.open_path(PathArgument::at(directory, path), flags, mode);
    open(path: Text, flags: Flags, mode: Mode) => this.open_path(PathArgument::plain(path), flags, mode);
    creat(path: Text, mode: Mode) => this.open_path(PathArgument::plain(path), CREATE_FLAGS, mode);
    flock(descriptor: Descriptor, operation: Flags) => this.lock_whole(descriptor, operation);

    chdir(path: Text) => this.change_directory(Subject::followed(path));
    fchdir(descriptor: Descriptor) => this.change_directory(Subject::Descriptor(descriptor));
    getcwd(buffer: OutBytes, capacity: Size) => this.name_directory(buffer, capacity);
    umask(mode: Mode) -> Mode =>
        Ok(core::mem::replace(&mut this.own_files().umask, permissions(mode) & 0o777).into());
}

impl Current<'_> {
    /// Prepares the files of the machine, and gives the first process the directory `/`.
    pub(crate) fn start_files(&mut self) -> Result<()> {
        self.enter_root();
        self.update(Handle::ROOT, Update::StampNames)?;
        self.add_mounts()?;
        self.enter_first_directory()
    }

    /// Gives a process without a parent its user, its directory and its umask.
    pub(crate) fn enter_root(&mut self) {
        self.process().account = self.kernel.setup.account();
        self.kernel
            .files
            .processes
            .insert(self.process, ProcessFiles { directory: Node::ROOT, umask: 0o022 });
    }

    /// Moves it on to the directory of the setup.
    pub(crate) fn enter_first_directory(&mut self) -> Result<()> {
        let Some(path) = self.kernel.setup.directory.clone() else { return Ok(()) };
        let found = self.find(libc::AT_FDCWD, path.as_bytes(), true).and_then(|found| found.existing());
        found.and_then(|node| self.enter_directory(node)).map(drop).map_err(|error| {
            let message = format!("`{path}` on the machine cannot be the working directory: {error}");
            Incomplete::Unsupported(message)
        })
    }

    /// Gives a new child the directory and the umask of this process.
    pub(crate) fn pass_on_files(&mut self, child: TaskId) -> Result<()> {
        let ProcessFiles { directory, umask } = self.own_files().clone();
        let directory = self.hold(directory)?;
        self.kernel.files.processes.insert(child, ProcessFiles { directory, umask });
        Ok(())
    }

    /// Releases the directory, the requests and the semaphores of this process, which ends.
    pub(crate) fn end_files(&mut self) {
        self.kernel.files.requests.end_process(self.process);
        self.undo_semaphores();
        if let Some(files) = self.kernel.files.processes.remove(&self.process) {
            self.let_go(&files.directory);
        }
    }

    pub(super) fn own_files(&mut self) -> &mut ProcessFiles {
        self.kernel.files.processes.get_mut(&self.process).expect("a process that runs has a directory")
    }

    /// Returns the permissions of a new file or directory.
    pub(super) fn masked(&mut self, mode: i32) -> u16 {
        permissions(mode) & !self.own_files().umask
    }

    /// Opens a node, so that the result still names it after a rename or a removal.
    fn hold(&mut self, node: Node) -> Result<Node> {
        match node {
            Node::Disk(node) => self.open_on_disk(&node.at, libc::O_RDONLY, 0).map(Node::Disk),
            Node::Fixed(_) => Ok(node),
        }
    }

    fn let_go(&mut self, held: &Node) {
        if let Node::Disk(node) = held {
            self.close_on_disk(node.at.base);
        }
    }

    fn change_directory(&mut self, subject: Subject) -> Result {
        let node = self.find_subject(subject)?;
        self.enter_directory(node)
    }

    fn enter_directory(&mut self, node: Node) -> Result {
        fail_if(!node.is_directory(), Errno::ENOTDIR)?;
        if let Node::Disk(node) = &node {
            self.check_permissions(&node.at, libc::X_OK)?;
        }
        let new = self.hold(node)?;
        let old = core::mem::replace(&mut self.own_files().directory, new);
        self.let_go(&old);
        Ok(0)
    }

    fn name_directory(&mut self, address: u64, capacity: u64) -> Result {
        let directory = self.own_files().directory.clone();
        let mut path = self.path_of(&directory)?;
        path.push(0);
        fail_if(path.len() > size(capacity), Errno::ERANGE)?;
        self.write_bytes(address, &path)?;
        Ok(path.len() as u64)
    }

    fn open_path(&mut self, argument: PathArgument, flags: i32, mode: i32) -> Result {
        // Only the opening of a named pipe waits.
        if let Some(result) = self.resume_opening(flags) {
            return result;
        }

        let flags = if flags & libc::O_PATH == 0 { flags } else { flags & PATH_FLAGS };
        if flags & libc::O_TMPFILE == libc::O_TMPFILE {
            return Err(self.refuse("open(O_TMPFILE)", Errno::EOPNOTSUPP));
        }
        let creates = flags & libc::O_CREAT != 0;
        let must_create = creates && flags & libc::O_EXCL != 0;
        fail_if(creates && flags & libc::O_DIRECTORY != 0, Errno::EINVAL)?;

        let path = self.read_path(argument.address)?;
        self.free_descriptor()?;
        if self.opens_assertions(&path, flags) {
            if creates {
                self.create_placeholder(argument.directory, &path, mode)?;
            }
            let file = self.add_file(Node::Fixed(Fixed::assertions()));
            return self.install_file(file, flags);
        }
        if let Some(ledger) = Fixed::ledger_at(&path) {
            let file = self.add_file(Node::Fixed(ledger));
            return self.install_file(file, flags);
        }

        let found = self.find(argument.directory, &path, !must_create && flags & libc::O_NOFOLLOW == 0)?;
        fail_if(creates && path.ends_with(b"/"), Errno::EISDIR)?;

        let node = if must_create || (creates && !matches!(found, Found::Node(_))) {
            let mode = self.masked(mode);
            let at = found.vacant()?;
            let created = self.create_file(&at, flags, mode)?;
            self.announce(&created.at, libc::IN_OPEN);
            Node::Disk(created)
        } else {
            match self.with_own_library(found.existing()?, &path, flags)? {
                Node::Fixed(file) if is_changed_by(&file, flags) => {
                    self.report_read_only(&file.path);
                    let copy = self.for_change(Node::Fixed(file))?;
                    Node::Disk(self.open_existing(&copy, flags)?)
                }
                Node::Disk(node) => Node::Disk(self.open_existing(&node, flags)?),
                Node::Fixed(Fixed { source: Source::Stream { number, .. }, .. }) => {
                    return self.reopen_descriptor(number, flags);
                }
                Node::Fixed(fixed) => Node::Fixed(self.open_fixed(fixed, flags)?),
            }
        };
        let is_pipe = node.kind() == FileKind::Pipe && flags & libc::O_PATH == 0;
        let inode = node.identity().inode;
        if matches!(node, Node::Disk(_)) && !node.is_directory() {
            self.thread().end_startup();
        }
        let file = self.add_file(node);
        if is_pipe {
            return self.open_named_pipe(inode, file, flags);
        }
        self.install_file(file, flags)
    }

    /// Creates a file, and opens it whatever its permissions are.
    pub(super) fn create_file(&mut self, at: &DiskPath, flags: i32, mode: u16) -> Result<DiskNode> {
        self.check_parent(at)?;
        let created = self.open_on_disk(at, flags, mode)?;
        self.announce_creation(at);
        Ok(created)
    }

    fn open_existing(&mut self, node: &DiskNode, flags: i32) -> Result<DiskNode> {
        if node.kind == FileKind::SymbolicLink && flags & (libc::O_PATH | libc::O_DIRECTORY) == libc::O_PATH {
            return Err(self.refuse("open(O_PATH) of a symbolic link", Errno::ELOOP));
        }

        // The disk has its own error for a file of the wrong kind.
        let wanted = needed_to_open(flags);
        let is_wrong_kind = match node.kind {
            FileKind::Directory => wanted & libc::W_OK != 0,
            _ => flags & libc::O_DIRECTORY != 0,
        };
        if !is_wrong_kind {
            self.check_permissions(&node.at, wanted)?;
        }
        if wanted & libc::W_OK != 0 {
            self.fill(node)?;
        } else if let Some(original) = self.original_of(node.inode) {
            self.report_use(&original)?;
        }

        let opened = self.open_on_disk(&node.at, flags, 0)?;
        if flags & libc::O_PATH == 0 {
            self.announce(&node.at, libc::IN_OPEN);
        }
        if flags & libc::O_TRUNC != 0 {
            self.show_in_mappings(opened.inode, 0..0)?;
            self.announce(&node.at, libc::IN_MODIFY);
        }
        Ok(DiskNode { kind: node.kind, ..opened })
    }

    fn open_fixed(&mut self, fixed: Fixed, flags: i32) -> Result<Fixed> {
        let kind = fixed.source.kind();
        let changes = flags & (abi::O_ACCMODE | libc::O_TRUNC) != 0;
        fail_if(kind != FileKind::Directory && flags & libc::O_DIRECTORY != 0, Errno::ENOTDIR)?;
        fail_if(kind == FileKind::SymbolicLink && flags & libc::O_PATH == 0, Errno::ELOOP)?;
        fail_if(kind == FileKind::Directory && (changes || flags & libc::O_CREAT != 0), Errno::EISDIR)?;
        if flags & libc::O_PATH == 0 {
            self.report_use(&fixed)?;
        }
        Ok(fixed)
    }

    pub(super) fn add_file(&mut self, node: Node) -> FileId {
        let files = &mut self.kernel.files;
        files.opened += 1;
        if let Node::Disk(node) = &node {
            *files.openings.entry(node.inode).or_default() += 1;
        }
        files.open.insert(
            FileId(files.opened),
            OpenFile { node, position: 0, listing: Vec::new(), text: Vec::new(), has_assertions: false },
        );
        FileId(files.opened)
    }

    /// Opens `/dev/null`, without a descriptor.
    pub(crate) fn open_null(&mut self) -> FileId {
        self.add_file(Node::Fixed(Fixed { path: b"/dev/null".into(), source: Source::Device(Device::Null) }))
    }

    pub(super) fn open_file(&mut self, file: FileId) -> &mut OpenFile {
        self.kernel.files.open.get_mut(&file).expect("a file with a descriptor is open")
    }

    /// Returns the file of a descriptor without `O_PATH`. Fails with `otherwise` if it is no file.
    pub(super) fn file_of(&mut self, number: i32, otherwise: Errno) -> Result<Description> {
        let entry = self.entry(number)?;
        fail_if(entry.flags & libc::O_PATH != 0, Errno::EBADF)?;
        Ok(Description { file: entry.file.ok_or(otherwise)?, flags: entry.flags })
    }

    /// Closes a file whose last descriptor is gone.
    pub(crate) fn release_file(&mut self, file: FileId) {
        if let Some(open) = self.kernel.files.open.remove(&file) {
            if let Node::Disk(node) = &open.node {
                self.forget_opening(node.inode);
                if self.status_for_events(&node.at).is_some_and(|status| status.links == 0) {
                    self.announce_last_use(node.inode);
                }
            }
            self.let_go(&open.node);
            self.release_orphaned_locks(open.node.identity());
        }
    }

    fn forget_opening(&mut self, inode: Inode) {
        let openings = &mut self.kernel.files.openings;
        let count = openings.get_mut(&inode).expect("each open file is counted");
        *count -= 1;
        if *count == 0 {
            openings.remove(&inode);
        }
    }

    /// Creates the name of a Unix socket, and returns a number that no other one has.
    pub(crate) fn create_socket_file(&mut self, path: &[u8]) -> Result {
        let found = self.find(libc::AT_FDCWD, path, false)?;
        let at = found.vacant()?;
        let mode = self.masked(0o777) | SOCKET_MARK;
        let created = self.create_file(&at, libc::O_CREAT | libc::O_EXCL, mode)?;
        self.close_on_disk(created.at.base);
        Ok(created.inode.0)
    }

    /// Returns the number that [`Self::create_socket_file`] gave the socket at a path.
    pub(crate) fn find_socket_file(&mut self, path: &[u8]) -> Result {
        match self.find(libc::AT_FDCWD, path, true)?.existing()? {
            Node::Disk(node) => self.check_permissions(&node.at, libc::W_OK).map(|()| node.inode.0),
            Node::Fixed(_) => Err(Incomplete::Failed(Errno::ECONNREFUSED)),
        }
    }
}
