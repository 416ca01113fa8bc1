//go:build !seaworthy_linux

package linux

// StartNetwork does nothing outside the simulator.
func StartNetwork(func(SocketFrame)) {}

// OnSocket does nothing outside the simulator.
func OnSocket(SocketFrame) {}

// ReportRequest does nothing outside the simulator.
func ReportRequest(fd, id, method int, arguments []byte) {}

// ReportReply does nothing outside the simulator.
func ReportReply(fd, id int, reply []byte) {}

// Unanswered finds no request outside the simulator.
func Unanswered(fd int) (method int, ok bool) { return 0, false }
