//go:build seaworthy_linux

package linux

import (
	"math"
	"syscall"
	"time"
)

// The numbers that the package syscall does not export.
const (
	atWorkingDirectory = -100
	atNoFollow         = 0x100
	atRemoveDirectory  = 0x200
	atFollow           = 0x400
	atEmptyPath        = 0x1000
	openUnnamed        = 0x400000
	renameNoReplace    = 1
)

var (
	workingDirectory file
	// creationMask is the umask.
	creationMask = 0o022
)

// path returns an argument as a directory, and the next one as a path that begins there.
func (c *call) path(position int, mayBeEmpty bool) (*file, string, syscall.Errno) {
	path := c.text(position + 1)
	if path == "" && !mayBeEmpty {
		return nil, "", syscall.ENOENT
	}
	if c.fd(position) == atWorkingDirectory || path != "" && path[0] == '/' {
		return &workingDirectory, path, 0
	}

	d := described(c.fd(position))
	if d == nil {
		return nil, "", syscall.EBADF
	}
	if base, ok := d.resource.(*file); ok {
		return base, path, 0
	}
	return nil, "", syscall.ENOTDIR
}

// pathCall serves the calls that name a file by its path.
func pathCall(c *call) (int, syscall.Errno) {
	position, mayBeEmpty := 0, false
	switch c.number {
	case syscall.SYS_OPENAT, syscall.SYS_MKDIRAT, syscall.SYS_UNLINKAT, syscall.SYS_RENAMEAT, syscall.SYS_RENAMEAT2,
		syscall.SYS_LINKAT, syscall.SYS_READLINKAT, syscall.SYS_FACCESSAT, syscall.SYS_FCHMODAT, syscall.SYS_FCHOWNAT:
	case syscall.SYS_SYMLINKAT:
		position = 1
	case syscall.SYS_FSTATAT:
		mayBeEmpty = c.int(3)&atEmptyPath != 0
	case syscall.SYS_UTIMENSAT:
		mayBeEmpty = c.int(1) == 0
	default:
		return workingDirectoryCall(c)
	}

	base, path, errno := c.path(position, mayBeEmpty)
	if errno != 0 {
		return 0, errno
	}
	return base.serveAt(path, c)
}

// workingDirectoryCall serves the calls that take no descriptor of a directory.
func workingDirectoryCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_GETCWD:
		return readWorkingDirectory(c.bytes(0))
	case syscall.SYS_UMASK:
		old := creationMask
		creationMask = c.int(0) & 0o777
		return old, 0
	case syscall.SYS_SYNC:
		workingDirectory.sync(diskSyncMachine, 0, 0)
		return 0, 0
	case syscall.SYS_CHDIR, syscall.SYS_STATFS, syscall.SYS_TRUNCATE:
	default:
		if syscall.SYS_SETXATTR <= c.number && c.number <= syscall.SYS_FREMOVEXATTR {
			return 0, syscall.EOPNOTSUPP
		}
		return 0, unknown
	}

	switch path := c.text(0); {
	case path == "":
		return 0, syscall.ENOENT
	case c.number == syscall.SYS_CHDIR:
		return 0, workingDirectory.changeDirectory(path)
	case c.number == syscall.SYS_STATFS:
		return 0, workingDirectory.space(path, (*syscall.Statfs_t)(c.pointer(1)))
	default:
		return 0, truncate(path, c.int(1))
	}
}

// serveAt serves a call for a path that begins at the directory.
func (f *file) serveAt(path string, c *call) (_ int, errno syscall.Errno) {
	switch c.number {
	case syscall.SYS_OPENAT:
		return f.openDescriptor(path, c.int(2), c.int(3))
	case syscall.SYS_FSTATAT:
		status, errno := f.statusAt(path, c.int(3))
		*(*syscall.Stat_t)(c.pointer(2)) = status
		return 0, errno
	case syscall.SYS_READLINKAT:
		_, target, errno := f.request(diskReadLink, 0, 0, []byte(path), "")
		return copy(c.bytes(2), target), errno
	case syscall.SYS_FACCESSAT:
		errno = f.checkAccess(path, c.int(2))

	case syscall.SYS_MKDIRAT:
		errno = f.change(diskMakeDirectory, c.int(2)&0o1777&^creationMask, 0, path, "")
	case syscall.SYS_UNLINKAT:
		errno = f.change(diskRemove, c.int(2)&atRemoveDirectory, 0, path, "")
	case syscall.SYS_SYMLINKAT:
		errno = f.change(diskSymbolicLink, 0, 0, path, c.text(0))
	case syscall.SYS_RENAMEAT:
		errno = f.move(diskRename, path, 0, c)
	case syscall.SYS_RENAMEAT2:
		if c.int(4)&^renameNoReplace != 0 {
			unsupported("an exchange of two files")
		}
		errno = f.move(diskRename, path, c.int(4), c)
	case syscall.SYS_LINKAT:
		errno = f.move(diskLink, path, c.int(4)&atFollow, c)

	case syscall.SYS_FCHMODAT:
		errno = f.setMode(path, c.int(2))
	case syscall.SYS_FCHOWNAT:
		_, errno = f.statusAt(path, c.int(4))
	case syscall.SYS_UTIMENSAT:
		errno = f.setTimes(path, (*[2]syscall.Timespec)(c.pointer(2)), c.int(3))
	}
	return 0, errno
}

// openAt opens a file without giving it a descriptor.
func (f *file) openAt(path string, flags, mode int) (*file, syscall.Errno) {
	handle, data, errno := f.request(diskOpen, flags, mode&^creationMask, []byte(path), "")
	if errno != 0 {
		return nil, errno
	}
	return &file{handle: int64(handle), inode: wordAt(data, 0), isDirectory: wordAt(data, 1) != 0}, 0
}

func (f *file) openDescriptor(path string, flags, mode int) (int, syscall.Errno) {
	switch {
	case printsFiles != "" && flags&(syscall.O_CREAT|syscall.O_ACCMODE) != 0:
		return open(console(2), syscall.O_RDWR)
	case flags&openUnnamed != 0:
		return 0, syscall.EOPNOTSUPP
	case flags&(syscall.O_CREAT|syscall.O_TRUNC) != 0:
		beforeChange()
	}

	opened, errno := f.openAt(path, flags, mode)
	if errno != 0 {
		return 0, errno
	}
	if flags&syscall.O_TRUNC != 0 {
		reloadMappings(opened.inode)
	}

	fd, errno := open(opened, flags&^(syscall.O_CREAT|syscall.O_EXCL|syscall.O_TRUNC))
	opened.description = described(fd)
	return fd, errno
}

func truncate(path string, size int) syscall.Errno {
	if printsFiles != "" {
		return 0
	}
	opened, errno := workingDirectory.openAt(path, syscall.O_WRONLY, 0)
	if errno != 0 {
		return errno
	}

	defer opened.request(diskClose, 0, 0, nil, "")
	return opened.resize(diskResize, size, 0)
}

// move serves a rename or a link, whose new path is in the third and fourth argument.
func (f *file) move(kind int, from string, flags int, c *call) syscall.Errno {
	beforeChange()
	base, to, errno := c.path(2, false)
	if errno == 0 {
		_, _, errno = f.request(kind, int(base.handle), flags, []byte(from), to)
	}
	return errno
}

// checkAccess answers as for the user root, who may read and write everything.
func (f *file) checkAccess(path string, wanted int) syscall.Errno {
	const execute = 1

	status, errno := f.statusAt(path, 0)
	if errno == 0 && wanted&execute != 0 && status.Mode&(syscall.S_IFDIR|0o111) == 0 {
		return syscall.EACCES
	}
	return errno
}

func (f *file) setMode(path string, mode int) syscall.Errno {
	_, _, errno := f.request(diskSetMode, mode, 0, []byte(path), "")
	return errno
}

func (f *file) setTimes(path string, times *[2]syscall.Timespec, flags int) syscall.Errno {
	const now, omitted = 1<<30 - 1, 1<<30 - 2

	if flags&atNoFollow != 0 {
		// A symbolic link keeps its times.
		if status, errno := f.statusAt(path, flags); errno != 0 || status.Mode&syscall.S_IFMT == syscall.S_IFLNK {
			return errno
		}
	}

	var nanoseconds [2]int
	for i := range nanoseconds {
		switch {
		case times == nil || times[i].Nsec == now:
			nanoseconds[i] = int(time.Now().UnixNano())
		case times[i].Nsec == omitted:
			nanoseconds[i] = math.MaxInt64
		default:
			nanoseconds[i] = int(times[i].Nano())
		}
	}
	_, _, errno := f.request(diskSetTimes, nanoseconds[0], nanoseconds[1], []byte(path), "")
	return errno
}

func (f *file) changeDirectory(path string) syscall.Errno {
	opened, errno := f.openAt(path, syscall.O_DIRECTORY, 0)
	if errno != 0 {
		return errno
	}

	old := workingDirectory
	workingDirectory = *opened
	if old.handle != 0 {
		old.request(diskClose, 0, 0, nil, "")
	}
	return 0
}

func readWorkingDirectory(to []byte) (_ int, errno syscall.Errno) {
	path := []byte("/")
	if workingDirectory.handle != 0 {
		_, path, errno = workingDirectory.request(diskPath, 0, 0, nil, "")
	}
	if len(path) >= len(to) {
		return 0, syscall.ERANGE
	}
	return copy(to, append(path, 0)), errno
}
