//go:build seaworthy_linux

package linux

import (
	"io"
	"syscall"
	"unsafe"
)

// The calls preadv2 and pwritev2, and their flags RWF_HIPRI to RWF_APPEND, which the package syscall lacks.
const (
	sysPreadv2  = 286
	sysPwritev2 = 287

	withPolling  = 0x1
	withDataSync = 0x2
	withSync     = 0x4
	withoutWait  = 0x8
	withAppend   = 0x10
)

// sectorSize is what O_DIRECT demands of offsets, lengths and addresses.
const sectorSize = 512

// A transfer is a read or a write of a file, apart from its buffers.
type transfer struct {
	isWrite, isVector bool
	offset            int
	// flags are those of the description, and those that the call adds.
	flags int
}

// transferOf returns what a call of the families of read and write asks of a description with these flags.
func transferOf(c *call, flags int) (transfer, syscall.Errno) {
	t := transfer{offset: ownPosition, flags: flags}
	switch c.number {
	case syscall.SYS_WRITE, syscall.SYS_WRITEV, syscall.SYS_PWRITE64, syscall.SYS_PWRITEV, sysPwritev2:
		t.isWrite = true
	}
	switch c.number {
	case syscall.SYS_READV, syscall.SYS_WRITEV, syscall.SYS_PREADV, syscall.SYS_PWRITEV, sysPreadv2, sysPwritev2:
		t.isVector = true
	}

	switch c.number {
	case syscall.SYS_PREAD64, syscall.SYS_PWRITE64, syscall.SYS_PREADV, syscall.SYS_PWRITEV:
		if t.offset = c.int(3); t.offset < 0 {
			return t, syscall.EINVAL
		}
	case sysPreadv2, sysPwritev2:
		if t.offset = c.int(3); t.offset < ownPosition {
			return t, syscall.EINVAL
		}
		return t.with(c.int(5))
	}
	return t, 0
}

// with adds the flags of preadv2 or pwritev2.
func (t transfer) with(flags int) (transfer, syscall.Errno) {
	if flags&^(withPolling|withDataSync|withSync|withoutWait|withAppend) != 0 {
		return t, syscall.EOPNOTSUPP
	}

	if flags&withDataSync != 0 {
		t.flags |= syscall.O_DSYNC
	}
	if flags&withSync != 0 {
		t.flags |= syscall.O_SYNC
	}
	if flags&withoutWait != 0 {
		t.flags |= syscall.O_NONBLOCK
	}
	if flags&withAppend != 0 {
		t.flags |= syscall.O_APPEND
	}
	return t, 0
}

// transfer serves the reads and writes of a file.
func (f *file) transfer(c *call) (int, syscall.Errno) {
	t, errno := transferOf(c, f.description.flags)
	switch {
	case errno != 0:
		return 0, errno
	case t.isWrite && !f.canWrite(), !t.isWrite && !f.canRead():
		return 0, syscall.EBADF
	case t.flags&syscall.O_DIRECT != 0 && !f.allowsDirect(t, c):
		return 0, syscall.EINVAL
	}

	switch {
	case t.isWrite && t.isVector:
		return f.writeAt(joined(c.parts(1)), t.offset, t.flags)
	case t.isWrite:
		return f.writeAt(c.bytes(1), t.offset, t.flags)
	case t.isVector:
		return (&description{resource: fileFrom{f, t.offset}}).readParts(c.parts(1))
	}
	return f.readAt(c.bytes(1), t.offset)
}

// allowsDirect reports whether a transfer with O_DIRECT is aligned, or moves no byte.
func (f *file) allowsDirect(t transfer, c *call) bool {
	length, bits := c.int(2), c.int(1)|c.int(2)
	if t.isVector {
		length, bits = 0, 0
		for _, part := range c.parts(1) {
			if part.Len > 0 {
				length += int(part.Len)
				bits |= int(uintptr(unsafe.Pointer(part.Base))) | int(part.Len)
			}
		}
	}

	status, _ := f.status()
	offset := t.offset
	if t.isWrite && t.flags&syscall.O_APPEND != 0 {
		offset = int(status.Size)
	} else if offset == ownPosition {
		offset, _, _ = f.request(diskSeek, 0, io.SeekCurrent, nil, "")
	}

	movesNothing := length == 0 || !t.isWrite && offset >= int(status.Size)
	return movesNothing || (bits|offset)%sectorSize == 0
}

// A fileFrom reads a file at an offset, or at its own position.
type fileFrom struct {
	*file
	offset int
}

func (f fileFrom) read(to []byte) (int, syscall.Errno) { return f.readAt(to, f.offset) }
