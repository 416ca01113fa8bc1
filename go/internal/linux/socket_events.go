//go:build seaworthy_linux

package linux

import (
	"slices"
	"syscall"
)

var (
	// toNetwork makes a call. It is nil in init functions, which run before there is a node.
	toNetwork func(SocketFrame)
	// connections has the sockets that can get events, by number.
	connections map[int]*socket
)

// StartNetwork connects the sockets to the node's network. The function send must copy the data, and must not block.
func StartNetwork(send func(SocketFrame)) {
	toNetwork = send
	connections = map[int]*socket{}
	for _, s := range boundSockets {
		if s.phase == listening {
			s.notify(tcpListen, s.local.number(), s.backlogMax)
		}
	}
}

// notify makes a call without data.
func (s *socket) notify(kind int, numbers ...int) {
	frame := SocketFrame{Kind: kind, Socket: s.number}
	copy(frame.Numbers[:], numbers)
	if toNetwork != nil {
		toNetwork(frame)
	}
}

// OnSocket takes an event, and keeps its data. It does not block.
func OnSocket(event SocketFrame) {
	if event.Kind == eventIncoming {
		admit(event)
		return
	}
	s := connections[event.Socket]
	if s == nil {
		return
	}
	s.hasMissedWake = s.hasMissedWake || s.phase == connecting && len(s.polled) == 0

	switch event.Kind {
	case eventConnected:
		s.phase = connected
		s.room = event.Numbers[0]
		s.wake(false, true)
	case eventData:
		if len(s.unread) == 0 {
			s.unread = event.Data
		} else {
			s.unread = append(s.unread, event.Data...)
		}
		s.wake(true, false)
	case eventRoom:
		s.room += event.Numbers[0]
		s.wake(false, true)
	case eventEnded:
		s.hasPeerEnded = true
		s.wake(true, false)
	case eventFailed:
		s.phase = broken
		s.failure = syscall.Errno(event.Numbers[0])
		if s.hasPeerEnded && s.failure == syscall.ECONNRESET {
			s.failure = syscall.EPIPE
		}
		s.wake(true, true)
	case eventRequest:
		s.unanswered = append(s.unanswered, reportedRequest{event.Numbers[0], event.Numbers[1]})
	}
}

// admit puts a new connection into the backlog of its listener.
func admit(event SocketFrame) {
	local, remote := endpointOf(event.Numbers[0]), endpointOf(event.Numbers[1])
	s := &socket{number: event.Socket, phase: connected, local: local, remote: remote, room: event.Numbers[2]}

	for _, listener := range boundSockets {
		if listener.phase == listening && listener.local.overlaps(local) {
			connections[s.number] = s
			s.options = slices.Clone(listener.options)
			s.sendOptions()
			listener.backlog = append(listener.backlog, s)
			listener.wake(true, false)
			return
		}
	}
	s.abort()
}

// A reportedRequest has arrived with its bytes.
type reportedRequest struct{ id, method int }

// connectionAt returns the connection of a descriptor, for a report.
func connectionAt(fd int) *socket {
	if d := described(fd); d != nil {
		if s, ok := d.resource.(*socket); ok && s.number != 0 {
			return s
		}
	}
	panic("sim: a call can be reported only on a TCP connection")
}

// ReportRequest says that the next write to a connection begins a request.
func ReportRequest(fd, id, method int, arguments []byte) {
	toNetwork(SocketFrame{tcpRequest, connectionAt(fd).number, [3]int{id, method}, arguments})
}

// ReportReply says that the next write to a connection begins a reply. An error has no bytes.
func ReportReply(fd, id int, reply []byte) {
	s := connectionAt(fd)
	if oldest := slices.IndexFunc(s.unanswered, func(request reportedRequest) bool { return request.id == id }); oldest >= 0 {
		s.unanswered = slices.Delete(s.unanswered, oldest, oldest+1)
	}
	toNetwork(SocketFrame{tcpReply, s.number, [3]int{id}, reply})
}

// Unanswered returns the method of the oldest request on a connection that has no reply.
func Unanswered(fd int) (method int, ok bool) {
	if s := connectionAt(fd); len(s.unanswered) > 0 {
		return s.unanswered[0].method, true
	}
	return 0, false
}
