package sim

import "seaworthy/internal/host"

// callFile passes a system call of the package os on to the node's disk.
func callFile(call int, numbers [3]int64, text, other string, changes, syncs bool) (errno int, result int64, data []byte) {
	if changes {
		host.Point()
	}
	number, waiter := await()
	w := frame(fromFile, 7).number(number).number(call)
	for _, n := range numbers {
		w = w.number(int(n))
	}
	host.Position()
	w.text(text).text(other).emit()
	r := reader{(<-waiter).data}
	if syncs {
		host.PointAfter()
	}
	r.list()
	return r.number(), int64(r.number()), r.bytes()
}
