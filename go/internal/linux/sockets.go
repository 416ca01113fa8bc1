//go:build seaworthy_linux

package linux

import (
	"strconv"
	"syscall"
	"unsafe"
)

// socketCall serves the calls for sockets.
func socketCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_SOCKET:
		return openSocket(c.int(0), c.int(1), c.int(2))
	case syscall.SYS_SOCKETPAIR:
		unsupported("a pair of Unix sockets")
	case syscall.SYS_BIND, syscall.SYS_LISTEN, syscall.SYS_ACCEPT, syscall.SYS_ACCEPT4, syscall.SYS_CONNECT, syscall.SYS_SHUTDOWN,
		syscall.SYS_GETSOCKNAME, syscall.SYS_GETPEERNAME, syscall.SYS_SETSOCKOPT, syscall.SYS_GETSOCKOPT,
		syscall.SYS_SENDTO, syscall.SYS_RECVFROM, syscall.SYS_SENDMSG, syscall.SYS_RECVMSG:
	default:
		return 0, unknown
	}

	d := described(c.fd(0))
	if d == nil {
		return 0, syscall.EBADF
	}
	switch s := d.resource.(type) {
	case *socket:
		return s.serve(c, d)
	case *unixSocket:
		return s.serve(c)
	case *routeSocket:
		return s.serve(c)
	}
	return 0, syscall.ENOTSOCK
}

func openSocket(family, flags, protocol int) (int, syscall.Errno) {
	switch kind := flags &^ (syscall.SOCK_NONBLOCK | syscall.SOCK_CLOEXEC); {
	case family == syscall.AF_INET6:
		// Go then uses IPv4, as it does on any machine without IPv6.
		return 0, syscall.EAFNOSUPPORT
	case family == syscall.AF_UNIX:
		return open(&unixSocket{}, socketFlags(flags))
	case family == syscall.AF_NETLINK && protocol == syscall.NETLINK_ROUTE:
		return open(&routeSocket{}, socketFlags(flags))
	case family == syscall.AF_INET && kind == syscall.SOCK_DGRAM:
		unsupported("UDP")
	case family != syscall.AF_INET || kind != syscall.SOCK_STREAM:
		unsupported("a socket of family " + strconv.Itoa(family) + " and type " + strconv.Itoa(kind))
	case protocol != 0 && protocol != syscall.IPPROTO_TCP:
		// Go tries Multipath TCP first.
		return 0, syscall.EPROTONOSUPPORT
	}
	return open(&socket{}, socketFlags(flags))
}

// socketFlags turns the flags of socket or accept4 into those of open.
func socketFlags(flags int) int { return syscall.O_RDWR | flags&syscall.SOCK_NONBLOCK }

func (s *socket) serve(c *call, d *description) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_BIND, syscall.SYS_CONNECT:
		address, errno := parseEndpoint(c.bytes(1))
		if errno != 0 {
			return 0, errno
		}
		if c.number == syscall.SYS_BIND {
			return 0, s.bind(address)
		}
		if errno = s.connect(address); errno != syscall.EINPROGRESS || d.flags&syscall.O_NONBLOCK != 0 {
			return 0, errno
		}
		return d.blocking(s.endConnect)

	case syscall.SYS_LISTEN:
		return 0, s.listen(c.int(1))
	case syscall.SYS_ACCEPT, syscall.SYS_ACCEPT4:
		flags := c.int(3)
		fd, errno := d.blocking(func() (int, syscall.Errno) { return s.accept(flags) })
		if errno == 0 {
			c.fillSized(1, connectionAt(fd).remote.bytes())
		}
		return fd, errno
	case syscall.SYS_SHUTDOWN:
		return 0, s.shutDown(c.int(1))

	case syscall.SYS_GETSOCKNAME:
		c.fillSized(1, s.local.bytes())
	case syscall.SYS_GETPEERNAME:
		if !s.isConnected() {
			return 0, syscall.ENOTCONN
		}
		c.fillSized(1, s.remote.bytes())
	case syscall.SYS_SETSOCKOPT:
		return 0, s.setOption(optionName(c.int(1)<<32|c.int(2)), c.bytes(3))
	case syscall.SYS_GETSOCKOPT:
		c.fillSized(3, s.optionBytes(optionName(c.int(1)<<32|c.int(2))))

	case syscall.SYS_SENDTO:
		return s.withFlags(d, c.int(3)).writeFrom(c.bytes(1))
	case syscall.SYS_RECVFROM:
		c.fillSized(4, nil)
		return s.withFlags(d, c.int(3)).readInto(c.bytes(1))
	case syscall.SYS_SENDMSG:
		header := (*syscall.Msghdr)(c.pointer(1))
		return s.withFlags(d, c.int(2)).writeFrom(joined(unsafe.Slice(header.Iov, header.Iovlen)))
	case syscall.SYS_RECVMSG:
		header := (*syscall.Msghdr)(c.pointer(1))
		header.Namelen, header.Controllen, header.Flags = 0, 0, 0
		return s.withFlags(d, c.int(2)).readParts(unsafe.Slice(header.Iov, header.Iovlen))
	}
	return 0, 0
}

// withFlags returns a description for one call that sends or receives with flags.
func (s *socket) withFlags(d *description, flags int) *description {
	if other := flags &^ (syscall.MSG_DONTWAIT | syscall.MSG_PEEK | syscall.MSG_NOSIGNAL | syscall.MSG_MORE); other != 0 {
		unsupported("the flags 0x" + strconv.FormatInt(int64(other), 16) + " to send or receive")
	}

	changed := *d
	if flags&syscall.MSG_DONTWAIT != 0 {
		changed.flags |= syscall.O_NONBLOCK
	}
	if flags&syscall.MSG_PEEK != 0 {
		changed.resource = peekingSocket{s}
	}
	return &changed
}

// A peekingSocket leaves the bytes that it reads.
type peekingSocket struct{ *socket }

func (s peekingSocket) read(to []byte) (int, syscall.Errno) { return s.peek(to) }

// fillSized copies a value to an argument, unless that is nil. The next argument points to its size, and gets that of the value.
func (c *call) fillSized(position int, value []byte) {
	if to := c.pointer(position); to != nil {
		size := (*uint32)(c.pointer(position + 1))
		copy(unsafe.Slice((*byte)(to), *size), value)
		*size = uint32(len(value))
	}
}
