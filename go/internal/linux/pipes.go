//go:build seaworthy_linux

package linux

import "syscall"

const (
	// pipeSize is the number of bytes that a pipe holds.
	pipeSize = 64 << 10
	// atomicWriteMax is the longest write that a pipe never splits.
	atomicWriteMax = 4 << 10
)

// A pipeEnd is one of the two ends of a pipe.
type pipeEnd struct {
	waiters
	other    *pipeEnd
	unread   []byte
	isClosed bool
}

func openPipe(fds *[2]int32, flags int) syscall.Errno {
	reader := &pipeEnd{}
	reader.other = &pipeEnd{other: reader}

	first, _ := open(reader, flags|syscall.O_RDONLY)
	second, _ := open(reader.other, flags|syscall.O_WRONLY)
	*fds = [2]int32{int32(first), int32(second)}
	return 0
}

func (p *pipeEnd) read(to []byte) (int, syscall.Errno) {
	if len(p.unread) == 0 && len(to) > 0 && !p.other.isClosed {
		return 0, syscall.EAGAIN
	}

	count := copy(to, p.unread)
	p.unread = p.unread[count:]
	p.other.wake(false, true)
	return count, 0
}

func (p *pipeEnd) write(from []byte) (int, syscall.Errno) {
	if p.other.isClosed {
		return 0, syscall.EPIPE
	}
	count := min(len(from), pipeSize-len(p.other.unread))
	if count < min(len(from), atomicWriteMax) {
		return 0, syscall.EAGAIN
	}

	p.other.unread = append(p.other.unread, from[:count]...)
	p.other.wake(true, false)
	return count, 0
}

func (p *pipeEnd) close() {
	p.isClosed = true
	p.other.wake(true, true)
}

func (*pipeEnd) status() (syscall.Stat_t, syscall.Errno) { return pipeStatus(), 0 }

func pipeStatus() syscall.Stat_t { return syscall.Stat_t{Mode: syscall.S_IFIFO | 0o600, Nlink: 1} }
