// Seaworthy adds this file to Go's package syscall, in place of its assembly.

package syscall

import _ "unsafe" // for go:linkname

//go:linkname rawSyscallNoError syscall.simCallWithoutError
//go:linkname rawVforkSyscall syscall.simFork

//go:linkname simCallWithoutError
//go:nosplit
func simCallWithoutError(number, a0, a1, a2 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = RawSyscall6(number, a0, a1, a2, 0, 0, 0)
	return r1, r2
}

// simFork is never reached: a patch of forkExec ends the run before the runtime prepares for a fork.
//
//go:linkname simFork
//go:nosplit
func simFork(number, a0, a1, a2 uintptr) (uintptr, Errno) { return 0, ENOSYS }
