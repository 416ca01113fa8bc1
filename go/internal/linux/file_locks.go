//go:build seaworthy_linux

package linux

import (
	"io"
	"math"
	"slices"
	"syscall"
)

// A fileLock covers the bytes from start to before end. A machine has one process, so the simulator need not know of it.
type fileLock struct {
	inode int64
	// owner is nil for a lock that belongs to the process.
	owner *file
	// isFlock tells the locks of flock from those of fcntl. The two kinds never conflict.
	isFlock bool
	// kind is F_RDLCK, F_WRLCK or F_UNLCK.
	kind       int16
	start, end int64
}

var (
	fileLocks []fileLock
	// locksChanged wakes those who wait for a lock.
	locksChanged chan struct{}
)

func (l fileLock) overlaps(other fileLock) bool {
	return l.inode == other.inode && l.isFlock == other.isFlock && l.start < other.end && other.start < l.end
}

func (l fileLock) conflicts(held fileLock) bool {
	excludes := l.kind == syscall.F_WRLCK || l.kind == syscall.F_RDLCK && held.kind == syscall.F_WRLCK
	return excludes && l.owner != held.owner && l.overlaps(held)
}

// set replaces what the lock's owner holds in its range.
func (l fileLock) set(waits bool) syscall.Errno {
	for slices.ContainsFunc(fileLocks, l.conflicts) {
		if !waits {
			return syscall.EAGAIN
		}
		if locksChanged == nil {
			locksChanged = make(chan struct{})
		}
		<-locksChanged
	}

	var kept []fileLock
	for _, held := range fileLocks {
		if held.owner != l.owner || !held.overlaps(l) {
			kept = append(kept, held)
			continue
		}
		before, after := held, held
		before.end, after.start = l.start, l.end
		kept = append(kept, before, after)
	}
	isEmpty := func(l fileLock) bool { return l.start >= l.end || l.kind == syscall.F_UNLCK }
	fileLocks = slices.DeleteFunc(append(kept, l), isEmpty)

	if locksChanged != nil {
		close(locksChanged)
		locksChanged = nil
	}
	return 0
}

// releaseLocks releases the file's locks, and as POSIX demands those that the process has on its inode.
func (f *file) releaseLocks() {
	for _, held := range fileLocks {
		if held.inode == f.inode && (held.owner == f || held.owner == nil) {
			held.kind = syscall.F_UNLCK
			held.set(false)
		}
	}
}

// lockWhole serves flock.
func (f *file) lockWhole(operation int) syscall.Errno {
	none := fileLock{inode: f.inode, owner: f, isFlock: true, kind: syscall.F_UNLCK, end: math.MaxInt64}
	wanted := none
	switch operation &^ syscall.LOCK_NB {
	case syscall.LOCK_SH:
		wanted.kind = syscall.F_RDLCK
	case syscall.LOCK_EX:
		wanted.kind = syscall.F_WRLCK
	case syscall.LOCK_UN:
	default:
		return syscall.EINVAL
	}

	// Linux gives up the old lock even if it cannot get the new one.
	none.set(false)
	return wanted.set(operation&syscall.LOCK_NB == 0)
}

// lockRange serves the commands of fcntl for locks.
func (f *file) lockRange(command int, request *syscall.Flock_t) syscall.Errno {
	wanted, errno := f.requestedLock(request)
	if command >= getOwnLock {
		wanted.owner = f
	}

	switch {
	case errno != 0:
		return errno
	case command == syscall.F_GETLK || command == getOwnLock:
		wanted.describeConflict(request)
		return 0
	case wanted.kind == syscall.F_RDLCK && !f.canRead(), wanted.kind == syscall.F_WRLCK && !f.canWrite():
		return syscall.EBADF
	}
	return wanted.set(command == syscall.F_SETLKW || command == awaitOwnLock)
}

func (f *file) requestedLock(request *syscall.Flock_t) (fileLock, syscall.Errno) {
	start := request.Start
	switch request.Whence {
	case io.SeekStart:
	case io.SeekCurrent:
		position, _, _ := f.request(diskSeek, 0, io.SeekCurrent, nil, "")
		start += int64(position)
	case io.SeekEnd:
		status, _ := f.status()
		start += status.Size
	default:
		return fileLock{}, syscall.EINVAL
	}

	end := start + request.Len
	if request.Len == 0 {
		end = math.MaxInt64
	}
	if min(start, end) < 0 || uint16(request.Type) > syscall.F_UNLCK {
		return fileLock{}, syscall.EINVAL
	}
	return fileLock{inode: f.inode, kind: request.Type, start: min(start, end), end: max(start, end)}, 0
}

func (l fileLock) describeConflict(to *syscall.Flock_t) {
	index := slices.IndexFunc(fileLocks, l.conflicts)
	if index < 0 {
		to.Type = syscall.F_UNLCK
		return
	}

	held := fileLocks[index]
	*to = syscall.Flock_t{Type: held.kind, Start: held.start, Pid: -1}
	if held.end != math.MaxInt64 {
		to.Len = held.end - held.start
	}
	if held.owner == nil {
		to.Pid = int32(ownProcess())
	}
}
