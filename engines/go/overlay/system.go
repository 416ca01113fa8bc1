// Seaworthy adds this file to Go's package runtime. It has what the Linux files of other packages expect there, and what the
// package seaworthy/internal/linux needs.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// GOOS is the system that all other packages see. The runtime itself uses simGOOS.
const GOOS string = "linux"

//go:linkname simEnter seaworthy/internal/linux.enter
func simEnter(number, a0, a1, a2, a3, a4, a5 uintptr) (r1, r2, errno uintptr)

//go:linkname simWatch seaworthy/internal/linux.watch
func simWatch(fd int) (errno uintptr)

// simPolled has the poller's entry for each descriptor, or nil.
var simPolled []*pollDesc

func simOpenPolled(fd uintptr, pd *pollDesc) int32 {
	if errno := simWatch(int(fd)); errno != 0 {
		return int32(errno)
	}
	for len(simPolled) <= int(fd) {
		simPolled = append(simPolled, nil)
	}
	simPolled[fd] = pd
	return 0
}

//go:linkname simReady
func simReady(fd int, readers, writers bool) {
	var mode int32
	if readers {
		mode += 'r'
	}
	if writers {
		mode += 'w'
	}

	if pd := simPolled[fd]; pd != nil {
		var woken gList
		netpollAdjustWaiters(netpollready(&woken, pd, mode))
		for !woken.empty() {
			goready(woken.pop(), 1)
		}
	}
}

// simStackBounds is called at the start of each system call.
//
//go:linkname simStackBounds
//go:nosplit
func simStackBounds() (low, high uintptr) {
	simShared.contact = 1
	return getg().stack.lo, getg().stack.hi
}

// simPrint passes an address as a number, so the stack must not move.
//
//go:linkname simPrint
//go:nosplit
func simPrint(stream int, text []byte) {
	part := iovec{uintptr32(uintptr(unsafe.Pointer(unsafe.SliceData(text)))), size(len(text))}
	var written size
	fd_write(int32(stream), unsafe.Pointer(&part), 1, &written)
}

//go:linkname simRandom
func simRandom(to []byte) {
	if len(to) > 0 {
		readRandom(to)
	}
}

//go:linkname simRefuse
//go:noinline
func simRefuse(message string) {
	simDying()
	print(message)
	simDie(uint64(sys.GetCallerPC()), uint32(sys.GetCallerSP()), simUnsupported)
}

//go:linkname fcntl
func fcntl(fd, command, argument int32) (result, errno int32) {
	const number = 25
	value, _, failure := simEnter(number, uintptr(fd), uintptr(command), uintptr(argument), 0, 0, 0)
	return int32(value), int32(failure)
}

// simNothing replaces the functions around a system call. Here a call is ordinary code, which may block.
//
//go:linkname simNothing
//go:nosplit
func simNothing() {}

//go:linkname simIgnoreSignal os.ignoreSIGSYS
func simIgnoreSignal() {}

//go:linkname simRestoreSignal os.restoreSIGSYS
func simRestoreSignal() {}

//go:linkname simOnAllThreads syscall.runtime_doAllThreadsSyscall
func simOnAllThreads(number, a0, a1, a2, a3, a4, a5 uintptr) (r1, r2, errno uintptr) {
	return simEnter(number, a0, a1, a2, a3, a4, a5)
}
