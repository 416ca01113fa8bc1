// Seaworthy adds this file to Go's package runtime. It lets the package seaworthy/internal/process run the init functions and
// main, and it delivers signals.

package runtime

import _ "unsafe" // for go:linkname

// simInPlaceOfInits is nil unless the program has that package.
//
//go:linkname simInPlaceOfInits
var simInPlaceOfInits func()

// simDefers reports whether these init functions wait for simRunInits.
func simDefers(tasks []*initTask) bool {
	if simInPlaceOfInits == nil || sim.stepper != 0 || &tasks[0] == &runtime_inittasks[0] {
		return false
	}
	simInPlaceOfInits()
	return true
}

//go:linkname simRunInits
func simRunInits(arguments, environment []string) {
	argslice = arguments
	envs = append(envs, environment...)
	if settings := gogetenv("GODEBUG"); settings != "" {
		syscall_runtimeSetenv("GODEBUG", settings)
	}
	doInit(firstmoduledata.inittasks)
}

//go:linkname simRunMain
func simRunMain() {
	main := main_main
	main()
	exit(0)
}

// simSignalReceiver is the goroutine of os/signal while it waits.
var simSignalReceiver guintptr

func simAwaitSignal() {
	simSignalReceiver.set(getg())
	gopark(nil, nil, waitReasonZero, traceBlockGeneric, 1)
}

//go:linkname simSignal
func simSignal(number uint32) bool { return sigsend(number) || signal_ignored(number) }
