//go:build seaworthy_linux

package linux

import (
	"encoding/binary"
	"syscall"
	"time"

	"seaworthy/internal/host"
)

// printsFiles is set by the linker for a program whose files hold only its debugging log. What it writes to them is printed.
var printsFiles string

// The calls of the disk. The simulator's file files/calls.rs has their arguments. Those from diskOpen on can change a file.
const (
	diskClose = iota
	diskRead
	diskLoad
	diskSeek
	diskStatus
	diskSpace
	diskList
	diskPath
	diskReadLink
	diskOpen
	diskWrite
	diskResize
	diskAllocate
	diskMakeDirectory
	diskRemove
	diskRename
	diskLink
	diskSymbolicLink
	diskSetMode
	diskSetTimes
	diskSync
	diskSyncData
	diskSyncFileSystem
	diskSyncMachine
)

const (
	// pageSize is the size of a page of memory, and of a block of the disk.
	pageSize = 4096
	// ownPosition is the offset of a read or a write that uses the position of its file.
	ownPosition = -1
	// endOfFile is the end of a sync that covers all bytes.
	endOfFile = -1
	// beyondLimit is the disk's error for more data than the simulator holds.
	beyondLimit = 4096
)

// A file is an open file or directory of the disk.
type file struct {
	// handle is the simulator's number for it. The root directory is always open, as 0.
	handle      int64
	inode       int64
	isDirectory bool
	description *description
	// listed counts the configuration files that the listing of a directory has passed.
	listed int
}

// request makes a call for the file, or for paths that begin at it.
func (f *file) request(call, first, second int, text []byte, other string) (int, []byte, syscall.Errno) {
	switch {
	case printsFiles != "" && call > diskOpen:
		return 0, nil, 0
	case printsFiles != "":
		return 0, nil, syscall.ENOENT
	case ask == nil && (call < diskOpen || call == diskOpen && first&syscall.O_CREAT == 0):
		// Libraries look for optional settings in their init functions.
		return 0, nil, syscall.ENOENT
	case ask == nil:
		return 0, nil, syscall.ENODEV
	}

	var stamped []byte
	if call >= diskOpen && call < diskSync {
		stamped = append(binary.LittleEndian.AppendUint64(nil, uint64(time.Now().UnixNano())), other...)
	}
	numbers := [3]int64{f.handle, int64(first), int64(second)}
	answer := ask(Request{Call: call, Numbers: numbers, Text: text, Other: stamped})
	if answer.Errno == beyondLimit {
		unsupported("more data on one disk than its limit (`disk` in the table of a server)")
	}
	return int(answer.Result), answer.Data, syscall.Errno(answer.Errno)
}

// beforeChange lets the simulator stall the goroutine before a storage operation.
func beforeChange() {
	if printsFiles == "" && ask != nil {
		host.Point()
	}
}

// change makes a call that is a storage operation and has no result.
func (f *file) change(call, first, second int, path, other string) syscall.Errno {
	beforeChange()
	_, _, errno := f.request(call, first, second, []byte(path), other)
	return errno
}

// wordAt returns one of the numbers in an answer of the disk.
func wordAt(data []byte, index int) int64 { return int64(binary.LittleEndian.Uint64(data[8*index:])) }

func (f *file) canRead() bool  { return f.description.flags&syscall.O_ACCMODE != syscall.O_WRONLY }
func (f *file) canWrite() bool { return f.description.flags&syscall.O_ACCMODE != syscall.O_RDONLY }

func (f *file) read(to []byte) (int, syscall.Errno) { return f.readAt(to, ownPosition) }
func (f *file) write(from []byte) (int, syscall.Errno) {
	return f.writeAt(from, ownPosition, f.description.flags)
}
func (f *file) status() (syscall.Stat_t, syscall.Errno) { return f.statusAt("", 0) }

func (f *file) close() {
	f.releaseLocks()
	f.request(diskClose, 0, 0, nil, "")
}

func (f *file) readAt(to []byte, offset int) (int, syscall.Errno) {
	_, data, errno := f.request(diskRead, offset, len(to), nil, "")
	return copy(to, data), errno
}

func (f *file) writeAt(from []byte, offset, flags int) (int, syscall.Errno) {
	beforeChange()
	mapped := holdMappings(f.inode)
	defer mapped.release()

	count, data, errno := f.request(diskWrite, offset, flags, from, "")
	if errno == 0 {
		mapped.write(int(wordAt(data, 0)), from[:count])
	} else {
		// With O_SYNC, it may be only the sync that has failed.
		mapped.load()
	}
	return count, errno
}

// resize makes a call that can change the size of the file.
func (f *file) resize(call, size, mode int) syscall.Errno {
	errno := f.change(call, size, mode, "", "")
	reloadMappings(f.inode)
	return errno
}

func (f *file) allocate(mode, offset, length int) syscall.Errno {
	const keepSize = 1

	switch {
	case offset < 0 || length <= 0:
		return syscall.EINVAL
	case mode&^keepSize != 0:
		return syscall.EOPNOTSUPP
	case offset+length < 0:
		return syscall.EFBIG
	}
	return f.resize(diskAllocate, offset+length, mode)
}

// sync makes one of the calls from diskSync on. Only diskSyncData looks at the offsets.
func (f *file) sync(call, start, end int) syscall.Errno {
	errno := f.change(call, start, end, "", "")
	host.PointAfter()
	return errno
}

// statusAt returns the status of a path, or without one that of the file itself.
func (f *file) statusAt(path string, flags int) (syscall.Stat_t, syscall.Errno) {
	_, data, errno := f.request(diskStatus, flags&atNoFollow, 0, []byte(path), "")
	if errno != 0 {
		return syscall.Stat_t{}, errno
	}

	return syscall.Stat_t{
		Dev: 1, Ino: uint64(wordAt(data, 0)), Mode: uint32(wordAt(data, 1)), Nlink: uint32(wordAt(data, 2)),
		Size: wordAt(data, 3), Blksize: pageSize, Blocks: wholePages(wordAt(data, 4)) / 512,
		Atim: syscall.NsecToTimespec(wordAt(data, 5)),
		Mtim: syscall.NsecToTimespec(wordAt(data, 6)),
		Ctim: syscall.NsecToTimespec(wordAt(data, 7)),
	}, 0
}

// wholePages rounds a size up.
func wholePages[T int | int64](size T) T { return (size + pageSize - 1) &^ (pageSize - 1) }

// space serves statfs.
func (f *file) space(path string, to *syscall.Statfs_t) syscall.Errno {
	const ext4, inodes = 0xef53, 1 << 24

	_, data, errno := f.request(diskSpace, 0, 0, []byte(path), "")
	if errno == 0 {
		free := uint64(wordAt(data, 1) / pageSize)
		*to = syscall.Statfs_t{
			Type: ext4, Bsize: pageSize, Frsize: pageSize, Namelen: 255, Files: inodes, Ffree: inodes,
			Blocks: uint64(wordAt(data, 0)/pageSize + 1), Bfree: free, Bavail: free,
		}
	}
	return errno
}

// fileCall serves the calls for files on the disk, and for mappings.
func fileCall(c *call) (int, syscall.Errno) {
	// The error for a descriptor that is not of the disk.
	var otherwise syscall.Errno
	switch c.number {
	case syscall.SYS_LSEEK, syscall.SYS_PREAD64, syscall.SYS_PWRITE64, syscall.SYS_PREADV, syscall.SYS_PWRITEV,
		syscall.SYS_FALLOCATE, syscall.SYS_FADVISE64, syscall.SYS_SYNC_FILE_RANGE:
		otherwise = syscall.ESPIPE
	case syscall.SYS_FSYNC, syscall.SYS_FDATASYNC, syscall.SYS_FTRUNCATE, syscall.SYS_READAHEAD, syscall.SYS_FSTATFS:
		otherwise = syscall.EINVAL
	case syscall.SYS_GETDENTS64, syscall.SYS_FCHDIR:
		otherwise = syscall.ENOTDIR
	case syscall.SYS_FLOCK, syscall.SYS_FCNTL, syscall.SYS_FCHMOD, syscall.SYS_FCHOWN, syscall.SYS_SYNCFS:
	default:
		if result, errno := pathCall(c); errno != unknown {
			return result, errno
		}
		return mappingCall(c)
	}

	d := described(c.fd(0))
	if d == nil {
		return 0, syscall.EBADF
	}
	if f, ok := d.resource.(*file); ok {
		return f.serve(c)
	}
	if f, ok := d.resource.(*systemFile); ok && c.number == syscall.SYS_LSEEK {
		return f.seek(c.int(1), c.int(2))
	} else if ok && c.number == syscall.SYS_PREAD64 {
		return f.readAt(c.bytes(1), c.int(3))
	}

	if _, isPrinted := d.resource.(console); !isPrinted || printsFiles == "" {
		return 0, otherwise
	}
	if c.number == syscall.SYS_PWRITE64 {
		return d.write(c.bytes(1))
	}
	return 0, 0
}

// serve serves a call whose first argument is a descriptor of the file.
func (f *file) serve(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_PREAD64, syscall.SYS_PWRITE64, syscall.SYS_PREADV, syscall.SYS_PWRITEV:
		return f.transfer(c)
	case syscall.SYS_LSEEK:
		f.listed = 0
		position, _, errno := f.request(diskSeek, c.int(1), c.int(2), nil, "")
		return position, errno
	case syscall.SYS_GETDENTS64:
		_, data, errno := f.request(diskList, c.int(2), 0, nil, "")
		if errno == 0 && len(data) == 0 {
			data = f.listProvided()
		}
		return copy(c.bytes(1), data), errno
	case syscall.SYS_FSTATFS:
		return 0, f.space("", (*syscall.Statfs_t)(c.pointer(1)))
	case syscall.SYS_FCHDIR:
		return 0, f.changeDirectory(".")

	case syscall.SYS_FSYNC:
		return 0, f.sync(diskSync, 0, 0)
	case syscall.SYS_FDATASYNC:
		return 0, f.sync(diskSyncData, 0, endOfFile)
	case syscall.SYS_SYNCFS:
		return 0, f.sync(diskSyncFileSystem, 0, 0)
	case syscall.SYS_FTRUNCATE:
		return 0, f.resize(diskResize, c.int(1), 0)
	case syscall.SYS_FALLOCATE:
		return 0, f.allocate(c.int(1), c.int(2), c.int(3))
	case syscall.SYS_FCHMOD:
		return 0, f.setMode("", c.int(1))

	case syscall.SYS_FLOCK:
		return 0, f.lockWhole(c.int(1))
	case syscall.SYS_FCNTL:
		return 0, f.lockRange(c.int(1), (*syscall.Flock_t)(c.pointer(2)))
	}
	// The rest is advice. Also sync_file_range promises nothing about a loss of power.
	return 0, 0
}
