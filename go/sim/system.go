package sim

import (
	"seaworthy/internal/host"
	"seaworthy/internal/linux"
	"seaworthy/internal/wire"
)

// askSystem passes a system call on to the node's disk, and waits for the answer.
func askSystem(request linux.Request) linux.Answer {
	number, waiter := await()
	w := frame(fromFile, wire.FileFields).Request(number, request)
	host.Position()
	emit(w)
	return wire.Answer((<-waiter).data)
}

func writeSocketFrame(call linux.SocketFrame) {
	emit(frame(fromSocket, wire.SocketFields).Socket(call))
}
