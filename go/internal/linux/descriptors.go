//go:build seaworthy_linux

package linux

import (
	"slices"
	"strconv"
	"syscall"
	"unsafe"

	"seaworthy/internal/host"
)

// descriptorsMax is the limit RLIMIT_NOFILE.
const descriptorsMax = 4096

// A resource is what a descriptor leads to: a file, a socket, a pipe or a device.
type resource interface {
	// read and write return EAGAIN instead of waiting for the other end.
	read(to []byte) (int, syscall.Errno)
	write(from []byte) (int, syscall.Errno)
	status() (syscall.Stat_t, syscall.Errno)
	// close is called when the last descriptor is closed.
	close()
}

// A pollable is a resource that can return EAGAIN. It embeds [waiters].
type pollable interface{ waiting() *waiters }

// A description is an open resource. Duplicates of a descriptor share it.
type description struct {
	resource
	// flags are those of open, such as O_RDWR and O_NONBLOCK.
	flags      int
	references int
}

var descriptors = []*description{
	{null{}, syscall.O_RDONLY, 1},
	{console(1), syscall.O_WRONLY, 1},
	{console(2), syscall.O_WRONLY, 1},
}

// described returns what a descriptor leads to, or nil.
func described(fd int) *description {
	if fd < 0 || fd >= len(descriptors) {
		return nil
	}
	return descriptors[fd]
}

// open gives a resource the lowest free descriptor.
func open(opened resource, flags int) (int, syscall.Errno) {
	return duplicate(&description{resource: opened, flags: flags &^ syscall.O_CLOEXEC}, 0)
}

// duplicate gives a description the first free descriptor from fd on.
func duplicate(d *description, fd int) (int, syscall.Errno) {
	for described(fd) != nil {
		fd++
	}
	if fd < 0 {
		return 0, syscall.EINVAL
	}
	if fd >= descriptorsMax {
		unsupported("more than " + strconv.Itoa(descriptorsMax) + " open descriptors")
	}

	for len(descriptors) <= fd {
		descriptors = append(descriptors, nil)
	}
	descriptors[fd] = d
	d.references++
	return fd, 0
}

// replace makes an open descriptor lead to another description, or to none.
func replace(fd int, d *description) {
	old := descriptors[fd]
	descriptors[fd] = d
	if d != nil {
		d.references++
	}

	if polled, ok := old.resource.(pollable); ok {
		w := polled.waiting()
		w.polled = slices.DeleteFunc(w.polled, func(other int) bool { return other == fd })
	}
	if old.references--; old.references == 0 {
		old.close()
	}
}

// waiters are those who wait for a resource.
type waiters struct {
	// polled has its descriptors that Go's poller watches.
	polled []int
	// changed wakes the goroutines that use a blocking descriptor.
	changed chan struct{}
}

func (w *waiters) waiting() *waiters { return w }

// wake lets those try again who wait to read, to write, or both. It does not block.
func (w *waiters) wake(readers, writers bool) {
	for _, fd := range w.polled {
		host.Ready(fd, readers, writers)
	}
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}

// watch adds a descriptor to those of Go's poller. As with epoll, a file cannot be watched.
//
//go:linkname watch
func watch(fd int) syscall.Errno {
	d := described(fd)
	if d == nil {
		return syscall.EBADF
	}
	polled, ok := d.resource.(pollable)
	if !ok {
		return syscall.EPERM
	}

	polled.waiting().polled = append(polled.waiting().polled, fd)
	return 0
}

// blocking repeats an attempt while it returns EAGAIN, unless the description has O_NONBLOCK.
func (d *description) blocking(attempt func() (int, syscall.Errno)) (int, syscall.Errno) {
	if d.flags&syscall.O_NONBLOCK != 0 {
		return attempt()
	}
	polled, ok := d.resource.(pollable)
	if !ok {
		return attempt()
	}

	for w := polled.waiting(); ; {
		if w.changed == nil {
			w.changed = make(chan struct{})
		}
		changed := w.changed
		if result, errno := attempt(); errno != syscall.EAGAIN {
			return result, errno
		}
		<-changed
	}
}

func (d *description) readInto(to []byte) (int, syscall.Errno) {
	if d.flags&syscall.O_ACCMODE == syscall.O_WRONLY {
		return 0, syscall.EBADF
	}
	return d.blocking(func() (int, syscall.Errno) { return d.read(to) })
}

func (d *description) writeFrom(from []byte) (int, syscall.Errno) {
	if d.flags&syscall.O_ACCMODE == syscall.O_RDONLY {
		return 0, syscall.EBADF
	}

	// A blocking write to a pipe or a socket returns only when all is written.
	_, waits := d.resource.(pollable)
	for written := 0; ; {
		count, errno := d.blocking(func() (int, syscall.Errno) { return d.write(from[written:]) })
		if errno != 0 && written == 0 {
			return 0, errno
		}
		if written += count; errno != 0 || written == len(from) || !waits || d.flags&syscall.O_NONBLOCK != 0 {
			return written, 0
		}
	}
}

// descriptorCall serves the calls that work on every descriptor.
func descriptorCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_READ, syscall.SYS_READV, syscall.SYS_WRITE, syscall.SYS_WRITEV, syscall.SYS_FSTAT, syscall.SYS_CLOSE,
		syscall.SYS_DUP, syscall.SYS_DUP3, syscall.SYS_FCNTL, syscall.SYS_IOCTL, sysPreadv2, sysPwritev2:
	default:
		return 0, unknown
	}
	d := described(c.fd(0))
	if d == nil {
		return 0, syscall.EBADF
	}

	switch c.number {
	case syscall.SYS_READ, syscall.SYS_READV, syscall.SYS_WRITE, syscall.SYS_WRITEV, sysPreadv2, sysPwritev2:
		if f, ok := d.resource.(*file); ok {
			return f.transfer(c)
		}
		return d.stream(c)
	case syscall.SYS_FSTAT:
		status, errno := d.status()
		*(*syscall.Stat_t)(c.pointer(1)) = status
		return 0, errno
	case syscall.SYS_CLOSE:
		replace(c.fd(0), nil)
		return 0, 0
	case syscall.SYS_DUP:
		return duplicate(d, 0)
	case syscall.SYS_DUP3:
		if described(c.fd(1)) == nil {
			return duplicate(d, c.fd(1))
		}
		replace(c.fd(1), d)
		return c.fd(1), 0
	case syscall.SYS_FCNTL:
		return d.control(c.int(1), c.int(2))
	}
	// No descriptor is a terminal, or takes any other ioctl.
	return 0, syscall.ENOTTY
}

// stream serves the reads and writes of all that is not on the disk.
func (d *description) stream(c *call) (int, syscall.Errno) {
	t, errno := transferOf(c, d.flags)
	switch {
	case errno != 0:
		return 0, errno
	case t.offset != ownPosition:
		return 0, syscall.ESPIPE
	case t.flags&syscall.O_NONBLOCK != d.flags&syscall.O_NONBLOCK:
		d = &description{resource: d.resource, flags: t.flags}
	}

	switch {
	case t.isWrite && t.isVector:
		return d.writeFrom(joined(c.parts(1)))
	case t.isWrite:
		return d.writeFrom(c.bytes(1))
	case t.isVector:
		return d.readParts(c.parts(1))
	}
	return d.readInto(c.bytes(1))
}

// parts returns an argument as a list of buffers, whose length is the next argument.
func (c *call) parts(position int) []syscall.Iovec {
	return unsafe.Slice((*syscall.Iovec)(c.pointer(position)), c.int(position+1))
}

func joined(parts []syscall.Iovec) (all []byte) {
	for _, part := range parts {
		all = append(all, unsafe.Slice(part.Base, part.Len)...)
	}
	return all
}

func (d *description) readParts(parts []syscall.Iovec) (int, syscall.Errno) {
	all := joined(parts)
	count, errno := d.readInto(all)

	rest := all[:count]
	for _, part := range parts {
		rest = rest[copy(unsafe.Slice(part.Base, part.Len), rest):]
	}
	return count, errno
}

// The commands of fcntl for the locks of a description, which the package syscall lacks.
const (
	getOwnLock = 36 + iota
	setOwnLock
	awaitOwnLock
)

// control serves fcntl, except for the locks of files.
func (d *description) control(command, argument int) (int, syscall.Errno) {
	const changeable = syscall.O_APPEND | syscall.O_NONBLOCK | syscall.O_DIRECT

	switch command {
	case syscall.F_GETFL:
		return d.flags, 0
	case syscall.F_SETFL:
		d.flags = d.flags&^changeable | argument&changeable
	case syscall.F_DUPFD, syscall.F_DUPFD_CLOEXEC:
		return duplicate(d, argument)
	case syscall.F_GETFD:
		return syscall.FD_CLOEXEC, 0
	case syscall.F_SETFD:
	case syscall.F_GETPIPE_SZ, syscall.F_SETPIPE_SZ:
		return pipeSize, 0
	case syscall.F_GETLK, syscall.F_SETLK, syscall.F_SETLKW, getOwnLock, setOwnLock, awaitOwnLock:
		return 0, unknown
	default:
		unsupported("the command " + strconv.Itoa(command) + " of fcntl")
	}
	return 0, 0
}
