//go:build seaworthy_linux

package linux

import (
	"syscall"

	"seaworthy/internal/host"
)

const signalMax = 64

// hasDefaultAction says for each signal whether the program has taken it away from Go's runtime.
var hasDefaultAction [signalMax + 1]bool

// Signal delivers a signal to this process, without blocking. If that ends it, its status is the one that a shell reports.
func Signal(number int) {
	kind := syscall.Signal(number)
	if kind != syscall.SIGKILL && kind != syscall.SIGSTOP && !hasDefaultAction[number] && host.Signal(number) {
		return
	}

	switch kind {
	case syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL:
		syscall.Exit(128 + number)
	case syscall.SIGQUIT, syscall.SIGILL, syscall.SIGTRAP, syscall.SIGABRT, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGSEGV,
		syscall.SIGSTKFLT, syscall.SIGSYS:
		syscall.Exit(2)
	case syscall.SIGSTOP, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU:
		unsupported("a signal that stops the process")
	}
	// Go's runtime ignores all others.
}

// signal serves kill. With signal 0, a program asks whether the owner of a lock file still runs.
func signal(process, number int) syscall.Errno {
	if process != 0 && max(process, -process) != ownProcess() {
		return syscall.ESRCH
	}
	if number < 0 || number > signalMax {
		return syscall.EINVAL
	}

	if number != 0 {
		Signal(number)
	}
	return 0
}

// setAction serves rt_sigaction for a program that wants to die of the signal that it has handled.
func setAction(number int, handler *uintptr, wantsOld bool) syscall.Errno {
	kind := syscall.Signal(number)
	ends := kind == syscall.SIGHUP || kind == syscall.SIGINT || kind == syscall.SIGTERM
	if !ends || wantsOld || handler == nil || *handler != 0 {
		unsupported("a handler for signals outside os/signal")
	}
	hasDefaultAction[number] = true
	return 0
}
