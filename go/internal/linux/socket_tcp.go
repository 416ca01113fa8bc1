//go:build seaworthy_linux

package linux

import (
	"slices"
	"syscall"
)

const (
	// The range of ports that Linux chooses from.
	firstFreePort, freePorts = 32768, 28232
	// backlogLimit is net.core.somaxconn.
	backlogLimit = 4096
)

type socketPhase int

const (
	unconnected socketPhase = iota
	listening
	connecting
	connected
	broken
)

// A socket is a listener of TCP, or one end of a connection.
type socket struct {
	waiters
	// number names its connection to the simulator. It is 0 without one.
	number        int
	phase         socketPhase
	local, remote endpoint
	options       []socketOption

	// backlog has the connections that wait for accept.
	backlog    []*socket
	backlogMax int

	unread []byte
	// room is the number of bytes that it may still write.
	room int
	// failure is returned once, by the next call that can.
	failure                               syscall.Errno
	hasPeerEnded, isReadShut, isWriteShut bool
	// hasMissedWake says that connect ended before Go's poller watched the socket.
	hasMissedWake bool
	unanswered    []reportedRequest
}

var (
	// boundSockets are those that hold a port.
	boundSockets []*socket
	// openedConnections counts the calls of connect that have begun one.
	openedConnections int
)

// waiting also repeats a wake that came too early, as epoll does for a descriptor that is ready when it is added.
func (s *socket) waiting() *waiters {
	if s.hasMissedWake {
		s.hasMissedWake = false
		go s.wake(true, true)
	}
	return &s.waiters
}

func (*socket) status() (syscall.Stat_t, syscall.Errno) {
	return syscall.Stat_t{Mode: syscall.S_IFSOCK | 0o777, Nlink: 1}, 0
}

func (s *socket) bind(address endpoint) syscall.Errno {
	if s.local.port != 0 {
		return syscall.EINVAL
	}
	if address.ip != anyIP && !isOwnIP(address.ip) {
		return syscall.EADDRNOTAVAIL
	}

	// There are more ports than descriptors, so one is free.
	for address.port == 0 {
		port := firstFreePort + triedPorts%freePorts
		triedPorts++
		if !slices.ContainsFunc(boundSockets, func(other *socket) bool { return other.local.port == port }) {
			address.port = port
		}
	}
	if s.conflictsAt(address) {
		return syscall.EADDRINUSE
	}

	s.local = address
	boundSockets = append(boundSockets, s)
	return 0
}

// conflictsAt reports whether another socket keeps this one from an address.
func (s *socket) conflictsAt(address endpoint) bool {
	for _, other := range boundSockets {
		if other == s || !other.local.overlaps(address) {
			continue
		}
		if s.option(reusePort) != 0 && other.option(reusePort) != 0 {
			unsupported("two sockets on one port (SO_REUSEPORT)")
		}
		if other.phase == listening || s.option(reuseAddress) == 0 || other.option(reuseAddress) == 0 {
			return true
		}
	}
	return false
}

func (s *socket) listen(backlog int) syscall.Errno {
	switch {
	case s.number != 0:
		return syscall.EINVAL
	case s.local.port == 0:
		s.bind(endpoint{})
	case s.conflictsAt(s.local):
		return syscall.EADDRINUSE
	}

	s.phase = listening
	// Linux takes one more than it is asked to.
	s.backlogMax = int(min(uint32(backlog), backlogLimit)) + 1
	s.notify(tcpListen, s.local.number(), s.backlogMax)
	return 0
}

// accept returns the descriptor of the oldest connection in the backlog.
func (s *socket) accept(flags int) (int, syscall.Errno) {
	if s.phase != listening {
		return 0, syscall.EINVAL
	}
	if len(s.backlog) == 0 {
		return 0, syscall.EAGAIN
	}

	next := s.backlog[0]
	fd, errno := duplicate(&description{resource: next, flags: socketFlags(flags)}, 0)
	if errno == 0 {
		s.backlog = slices.Delete(s.backlog, 0, 1)
		next.notify(tcpAccept)
	}
	return fd, errno
}

// connect begins a connection.
func (s *socket) connect(server endpoint) syscall.Errno {
	switch {
	case s.phase == connecting:
		return syscall.EALREADY
	case s.failure != 0:
		return s.takeFailure()
	case s.phase != unconnected:
		return syscall.EISCONN
	case toNetwork == nil:
		unsupported("a connection before the node has started")
	}

	if server.ip == anyIP {
		server.ip = loopbackIP
	}
	if isLoopback(s.local.ip) && !isOwnIP(server.ip) {
		return syscall.EINVAL
	}
	if s.local.port == 0 {
		s.bind(endpoint{})
	}
	if s.local.ip == anyIP {
		s.local.ip = sourceIP(server.ip)
	}
	// With SO_REUSEADDR, two sockets can have one port, but not to the same server.
	isEqual := func(other *socket) bool {
		return other.local == s.local && other.remote == server && other.phase != broken
	}
	if slices.ContainsFunc(boundSockets, isEqual) {
		return syscall.EADDRNOTAVAIL
	}

	s.phase = connecting
	s.remote = server
	s.number = 2*openedConnections + 1
	openedConnections++
	connections[s.number] = s
	s.notify(tcpConnect, s.local.number(), server.number())
	s.sendOptions()
	return syscall.EINPROGRESS
}

// endConnect returns the result of connect, or EAGAIN.
func (s *socket) endConnect() (int, syscall.Errno) {
	if s.phase == connecting {
		return 0, syscall.EAGAIN
	}
	return 0, s.takeFailure()
}

func (s *socket) takeFailure() syscall.Errno {
	failure := s.failure
	s.failure = 0
	return failure
}

// peek reads without taking the bytes.
func (s *socket) peek(to []byte) (int, syscall.Errno) {
	switch {
	case s.number == 0:
		return 0, syscall.ENOTCONN
	case len(s.unread) > 0 || len(to) == 0 || s.hasPeerEnded:
		return copy(to, s.unread), 0
	case s.phase == broken || s.isReadShut:
		return 0, s.takeFailure()
	}
	return 0, syscall.EAGAIN
}

func (s *socket) read(to []byte) (int, syscall.Errno) {
	count, errno := s.peek(to)
	if count > 0 {
		s.unread = s.unread[count:]
		s.notify(tcpConsume, count)
	}
	return count, errno
}

func (s *socket) write(from []byte) (int, syscall.Errno) {
	switch {
	case s.failure != 0:
		return 0, s.takeFailure()
	case s.number == 0 || s.phase == broken || s.isWriteShut:
		return 0, syscall.EPIPE
	case len(from) == 0:
		return 0, 0
	case s.room == 0:
		return 0, syscall.EAGAIN
	}

	count := min(len(from), s.room)
	s.room -= count
	toNetwork(SocketFrame{Kind: tcpSend, Socket: s.number, Data: from[:count]})
	return count, 0
}

// isConnected reports whether bytes can still travel in one direction.
func (s *socket) isConnected() bool {
	return s.phase == connected && !(s.hasPeerEnded && s.isWriteShut)
}

func (s *socket) shutDown(how int) syscall.Errno {
	switch {
	case how < syscall.SHUT_RD || how > syscall.SHUT_RDWR:
		return syscall.EINVAL
	case s.phase == listening:
		if how != syscall.SHUT_WR {
			s.stopListening()
		}
	case !s.isConnected():
		return syscall.ENOTCONN
	default:
		s.isReadShut = s.isReadShut || how != syscall.SHUT_WR
		if how != syscall.SHUT_RD {
			s.isWriteShut = true
			s.notify(tcpShutDown)
		}
	}

	s.wake(true, true)
	return 0
}

func (s *socket) stopListening() {
	for _, queued := range s.backlog {
		queued.abort()
	}
	s.backlog = nil
	s.phase = unconnected
	s.notify(tcpStopListening, s.local.number())
}

func (s *socket) abort() {
	delete(connections, s.number)
	s.notify(tcpDisconnect, 1)
}

func (s *socket) close() {
	boundSockets = slices.DeleteFunc(boundSockets, func(other *socket) bool { return other == s })

	switch {
	case s.phase == listening:
		s.stopListening()
	case s.number == 0:
	case s.option(lingers) != 0 && s.option(lingerSeconds) == 0:
		s.abort()
	default:
		delete(connections, s.number)
		s.notify(tcpDisconnect, 0)
	}
}
