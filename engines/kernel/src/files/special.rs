//! Creates the files that `open` cannot: named pipes, and files in memory without a name.

use super::node::Node;
use super::open::SOCKET_MARK;
use super::paths::PathArgument;
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::calls::system_calls;
use seaworthy_linux::{Handle, Update};
use syscalls::Errno;

/// The most bytes of the name in `memfd_create`.
const LABEL_MAX: usize = 249;

system_calls! {
    |this|
    memfd_create(name: Text, flags: Flags) => this.open_unnamed(name, flags.cast_unsigned());
    mknod(path: Text, mode: Mode, device: Unsigned) => this.make_node(PathArgument::plain(path), mode);
    mknodat(directory: Descriptor, path: Text, mode: Mode, device: Unsigned) =>
        this.make_node(PathArgument::at(directory, path), mode);
}

impl Current<'_> {
    fn open_unnamed(&mut self, name: u64, flags: u32) -> Result {
        if flags & libc::MFD_HUGETLB != 0 {
            return Err(self.refuse("memfd_create(MFD_HUGETLB)", Errno::EINVAL));
        }
        // The seals themselves are unsupported in `fcntl`.
        let execution = libc::MFD_EXEC | libc::MFD_NOEXEC_SEAL;
        let known = libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING | execution;
        fail_if(flags & !known != 0 || flags & execution == execution, Errno::EINVAL)?;
        let name = self.read_string(name, LABEL_MAX).map_err(|error| match error {
            Incomplete::Failed(Errno::ENAMETOOLONG) => Errno::EINVAL.into(),
            other => other,
        })?;

        let label = [b"/memfd:", &name[..], b" (deleted)"].concat();
        let node = self.open_with(Handle::ROOT, Update::OpenUnnamed(&label))?;
        if flags & libc::MFD_NOEXEC_SEAL != 0 {
            self.update(node.at.base, Update::SetMode { path: b"", mode: 0o666 })?;
        }
        let file = self.add_file(Node::Disk(node));
        let on_exec = if flags & libc::MFD_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC };
        self.install_file(file, libc::O_RDWR | on_exec)
    }

    fn make_node(&mut self, argument: PathArgument, mode: i32) -> Result {
        let kind = mode.cast_unsigned() & libc::S_IFMT;
        match kind {
            0 | libc::S_IFREG | libc::S_IFSOCK | libc::S_IFIFO => {}
            libc::S_IFCHR | libc::S_IFBLK => return Err(self.refuse("mknod of a device", Errno::EPERM)),
            libc::S_IFDIR => return Err(Errno::EPERM.into()),
            _ => return Err(Errno::EINVAL.into()),
        }

        let at = self.find_vacant(argument)?;
        fail_if(at.path.ends_with(b"/"), Errno::ENOENT)?;
        let mode = self.masked(mode);
        if kind == libc::S_IFIFO {
            return self.create_name(&at, Update::MakePipe { path: &at.path, mode });
        }

        let mark = if kind == libc::S_IFSOCK { SOCKET_MARK } else { 0 };
        let created = self.create_file(&at, libc::O_CREAT | libc::O_EXCL, mode | mark)?;
        self.close_on_disk(created.at.base);
        Ok(0)
    }
}
