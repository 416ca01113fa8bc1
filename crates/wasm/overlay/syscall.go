// Seaworthy adds this file to Go's package syscall. The patches of src/overlay.rs send the calls for files here.
//
// A call for a file may wait for the disk while other goroutines run. A call of WebAssembly's host could not do that.

package syscall

import "unsafe"

// The calls. The simulator's file files/calls.rs has their arguments.
const (
	simClose = iota
	simRead
	simSeek
	simStatus
	simList
	simOpen
	simWrite
	simResize
	SimMakeDirectory
	SimRemoveFile
	SimRemoveDirectory
	SimRename
	SimLink
	simSync
)

// simRoot is the descriptor of the root directory. The lower ones belong to the engine.
const simRoot = 3

// simFiles makes a call. The package seaworthy/internal/host sets it when the node starts.
//
//go:linkname simFiles
var simFiles func(call int, numbers [3]int64, text, other string, changes, syncs bool) (errno int, result int64, data []byte)

// simPrints is set by the linker for a program whose files hold only its debugging log. What it writes to them is printed.
var simPrints string

func simCall(call int, fd int32, first, second int64, text, other string) (int64, []byte, Errno) {
	switch {
	case simPrints != "" && call == simOpen && first&(OFLAG_CREATE|simWrites) != 0:
		return 2, nil, 0
	case simPrints != "" && (fd < simRoot || call >= simResize):
		return 0, nil, 0
	case simPrints != "":
		return 0, nil, ENOENT
	case fd < simRoot:
		return 0, nil, EBADF
	case simFiles == nil:
		return 0, nil, ENODEV
	}
	changes := call > simOpen || call == simOpen && first&(OFLAG_CREATE|OFLAG_TRUNC) != 0
	errno, result, data := simFiles(call, [3]int64{int64(fd), first, second}, text, other, changes, call == simSync)
	return result, data, Errno(errno)
}

func simDo(call int, fd int32, number int64) Errno {
	_, _, errno := simCall(call, fd, number, 0, "", "")
	return errno
}

// The flags of simOpen, after the four of WASI.
const (
	simReads = 16 << iota
	simWrites
	simAppends
	simSyncs
)

func simOpenAt(directory int32, path *byte, length size, flags oflags, allowed rights, more fdflags, fd *int32) Errno {
	for i, set := range [...]rights{
		allowed & RIGHT_FD_READ, allowed & RIGHT_FD_WRITE, rights(more & FDFLAG_APPEND), rights(more & FDFLAG_SYNC),
	} {
		if set != 0 {
			flags |= simReads << i
		}
	}
	result, _, errno := simCall(simOpen, directory, int64(flags), 0, unsafe.String(path, length), "")
	*fd = int32(result)
	return errno
}

// simReadAt and simWriteAt take the position of the descriptor if offset is negative.
func simReadAt(fd int, to []byte, offset int64) (int, error) {
	_, data, errno := simCall(simRead, int32(fd), offset, int64(len(to)), "", "")
	return copy(to, data), errnoErr(errno)
}

func simWriteAt(fd int, from []byte, offset int64) (int, error) {
	count, _, errno := simCall(simWrite, int32(fd), offset, 0, string(from), "")
	return int(count), errnoErr(errno)
}

func simSeekTo(fd int32, offset filedelta, whence uint32, position *filesize) Errno {
	result, _, errno := simCall(simSeek, fd, offset, int64(whence), "", "")
	*position = filesize(result)
	return errno
}

func simListAt(fd int32, to *byte, length size, cookie dircookie, count *size) Errno {
	_, data, errno := simCall(simList, fd, int64(cookie), int64(length), "", "")
	*count = size(copy(unsafe.Slice(to, length), data))
	return errno
}

// SimStatus fills a Stat_t for a path, or without one for the descriptor.
func SimStatus(fd int32, path *byte, length size, to unsafe.Pointer) Errno {
	_, data, errno := simCall(simStatus, fd, 0, 0, unsafe.String(path, length), "")
	copy(unsafe.Slice((*byte)(to), len(data)), data)
	return errno
}

// SimAt makes a call for one path.
func SimAt(call int, fd int32, path *byte, length size) Errno {
	_, _, errno := simCall(call, fd, 0, 0, unsafe.String(path, length), "")
	return errno
}

// SimBetween makes a call for two paths.
func SimBetween(call int, oldFd int32, old *byte, oldLength size, newFd int32, new *byte, newLength size) Errno {
	_, _, errno := simCall(call, oldFd, int64(newFd), 0, unsafe.String(old, oldLength), unsafe.String(new, newLength))
	return errno
}
