package sim

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"syscall"

	"seaworthy/internal/host"
	"seaworthy/internal/linux"
)

// Host returns the host name of a node, for the package net: "node0" at 10.0.0.1, "node1" at 10.0.0.2, and so on.
func Host(id int) string { return "node" + strconv.Itoa(id) }

// Observed returns a method that the program serves over its own connections, with the types of its request and its reply.
// Report each of its calls with [ReportRequest] and [ReportReply].
func Observed[A, R any](name string) Method {
	method := Handle(name, func(*A, *R) error { return errors.New("sim: the method " + name + " is only observed") })
	method.isObserved = true
	return method
}

// hasSockets reports whether the nodes of a program must have their own way to talk.
func hasSockets(p *Program) bool {
	return len(p.Methods) == 0 || slices.ContainsFunc(p.Methods, func(method Method) bool { return method.isObserved })
}

// ReportRequest says that the next write to conn, a *net.TCPConn, begins a request for one of [Program.Methods]. The checks then
// see it as they see a [Call]. The id pairs it with its reply, and can always be 0 if replies come in order.
//
// It does not block, and does nothing if conn is closed.
func ReportRequest(conn syscall.Conn, id uint64, method string, arguments any) {
	position, data := methodNamed(method), encode(arguments)
	withDescriptor(conn, func(fd int) {
		host.Origin()
		linux.ReportRequest(fd, int(id&math.MaxInt), position, data)
	})
}

// ReportReply says that the next write to conn begins the reply to the oldest unanswered request with this id on it, or an error
// in place of the reply.
//
// It does not block, and does nothing if conn is closed.
func ReportReply(conn syscall.Conn, id uint64, reply any, err error) {
	var data []byte
	if err == nil {
		data = encode(reply)
	}
	withDescriptor(conn, func(fd int) {
		host.OriginOfReply()
		linux.ReportReply(fd, int(id&math.MaxInt), data)
	})
}

// Unanswered returns the method of the oldest reported request that has arrived on conn and has no reply, or "".
func Unanswered(conn syscall.Conn) (method string) {
	withDescriptor(conn, func(fd int) {
		if position, ok := linux.Unanswered(fd); ok {
			method = program.Methods[position].name
		}
	})
	return method
}

func withDescriptor(conn syscall.Conn, use func(fd int)) {
	if raw, err := conn.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
