//go:build seaworthy_linux

package linux

import (
	"strings"
	"syscall"

	"seaworthy/internal/host"
)

// deviceCall serves the calls for paths that are not on the disk.
func deviceCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_PIPE2:
		return 0, openPipe((*[2]int32)(c.pointer(0)), c.int(1))
	case syscall.SYS_OPENAT, syscall.SYS_FSTATAT, syscall.SYS_READLINKAT, syscall.SYS_FACCESSAT:
	default:
		if movesProvided(c) {
			return 0, syscall.EBUSY
		}
		return 0, unknown
	}

	path := c.text(1)
	if path == "/proc/self/exe" && c.number == syscall.SYS_READLINKAT {
		return copy(c.bytes(2), "/node"), 0
	}
	found, errno := deviceAt(path)
	if file := providedAt(c, 0); file != nil {
		if c.number == syscall.SYS_OPENAT && c.int(2)&(syscall.O_ACCMODE|syscall.O_TRUNC) != 0 {
			return 0, syscall.EROFS
		}
		found, errno = file, 0
	}

	switch {
	case errno != 0:
		return 0, errno
	case c.number == syscall.SYS_OPENAT:
		return open(found, c.int(2))
	case c.number == syscall.SYS_FSTATAT:
		status, _ := found.status()
		*(*syscall.Stat_t)(c.pointer(2)) = status
	case c.number == syscall.SYS_READLINKAT:
		return 0, syscall.EINVAL
	}
	return 0, 0
}

// deviceAt returns the device or the system's file at a path. For a path on the disk, the error is [unknown].
func deviceAt(path string) (resource, syscall.Errno) {
	switch path {
	case "/dev/null", "/dev/stdin":
		return null{}, 0
	case "/dev/stdout":
		return console(1), 0
	case "/dev/stderr":
		return console(2), 0
	case "/dev/zero":
		return zeros{}, 0
	case "/dev/random", "/dev/urandom":
		return randomBytes{}, 0
	}
	if text, ok := networkFile(path); ok {
		return &systemFile{text: text}, 0
	}

	// Go looks into these, also in init functions.
	for _, absent := range [...]string{"/proc/", "/sys/", "/usr/share/", "/usr/lib/locale/", "/etc/localtime", "/etc/zoneinfo"} {
		if strings.HasPrefix(path, absent) {
			return nil, syscall.ENOENT
		}
	}
	return nil, unknown
}

// null is /dev/null.
type null struct{}

func (null) read([]byte) (int, syscall.Errno)       { return 0, 0 }
func (null) write(from []byte) (int, syscall.Errno) { return len(from), 0 }
func (null) close()                                 {}

func (null) status() (syscall.Stat_t, syscall.Errno) {
	return syscall.Stat_t{Mode: syscall.S_IFCHR | 0o666, Nlink: 1}, 0
}

// zeros is /dev/zero.
type zeros struct{ null }

func (zeros) read(to []byte) (int, syscall.Errno) {
	clear(to)
	return len(to), 0
}

// randomBytes is /dev/urandom.
type randomBytes struct{ null }

func (randomBytes) read(to []byte) (int, syscall.Errno) {
	host.Random(to)
	return len(to), 0
}

// A console is the standard output (1) or the standard error (2). It looks like a pipe, so that loggers use no colours.
type console int

func (console) read([]byte) (int, syscall.Errno)        { return 0, 0 }
func (console) status() (syscall.Stat_t, syscall.Errno) { return pipeStatus(), 0 }
func (console) close()                                  {}

func (stream console) write(from []byte) (int, syscall.Errno) {
	host.Print(int(stream), from)
	return len(from), 0
}

// A systemFile is a fixed text, such as /etc/hosts.
type systemFile struct {
	text     string
	position int
}

func (*systemFile) write([]byte) (int, syscall.Errno) { return 0, syscall.EROFS }
func (*systemFile) close()                            {}

func (f *systemFile) read(to []byte) (int, syscall.Errno) {
	count := copy(to, f.from(f.position))
	f.position += count
	return count, 0
}

func (f *systemFile) from(offset int) string { return f.text[min(offset, len(f.text)):] }

func (f *systemFile) readAt(to []byte, offset int) (int, syscall.Errno) {
	if offset < 0 {
		return 0, syscall.EINVAL
	}
	return copy(to, f.from(offset)), 0
}

func (f *systemFile) seek(offset, whence int) (int, syscall.Errno) {
	bases := [...]int{0, f.position, len(f.text)}
	if whence < 0 || whence >= len(bases) || bases[whence]+offset < 0 {
		return 0, syscall.EINVAL
	}
	f.position = bases[whence] + offset
	return f.position, 0
}

func (f *systemFile) status() (syscall.Stat_t, syscall.Errno) {
	return syscall.Stat_t{Mode: syscall.S_IFREG | 0o444, Nlink: 1, Size: int64(len(f.text))}, 0
}
