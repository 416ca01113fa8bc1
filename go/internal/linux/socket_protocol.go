package linux

// A SocketFrame is a call to the simulator's TCP, or an event from it. The simulator's file sockets/frames.rs has their fields.
//
// No call has an answer. The process chooses its own ports, knows the room in each window, and gets bytes when they arrive.
type SocketFrame struct {
	Kind int
	// Socket is odd for a connection that the process opens, and even for one that it accepts.
	Socket  int
	Numbers [3]int
	Data    []byte
}

// The kinds of call.
const (
	tcpListen = iota
	tcpStopListening
	tcpAccept
	tcpConnect
	tcpSend
	tcpConsume
	tcpShutDown
	tcpDisconnect
	tcpKeepAlive
	tcpPatience
	tcpRequest
	tcpReply
)

// The kinds of event.
const (
	eventIncoming = iota
	eventConnected
	eventData
	eventRoom
	eventEnded
	eventFailed
	eventRequest
)
