package sim

import (
	"seaworthy/internal/host"
	"seaworthy/internal/linux"
)

// askSystem passes a system call on to the node's disk, and waits for the answer.
func askSystem(request linux.Request) linux.Answer {
	number, waiter := await()
	w := frame(fromFile, 7).number(number).number(request.Call)
	for _, n := range request.Numbers {
		w = w.number(int(n))
	}
	host.Position()
	w.bytes(request.Text).bytes(request.Other).emit()

	r := reader{(<-waiter).data}
	r.list()
	return linux.Answer{Errno: r.number(), Result: int64(r.number()), Data: r.bytes()}
}
