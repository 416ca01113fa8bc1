// Seaworthy adds this file to Go's package runtime. It has the clocks that a program reads, and lets time pass in its loops.
// The engine's folder loops decides when a goroutine pauses.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// simShared is what the engine reads and writes. Field in src/engine/loops/shared.rs describes it.
//
//go:linkname simShared
var simShared = struct {
	contact, usesTime, isProbed, now, lead, pause, wakesEarly, request int64
}{now: 1} // The runtime does not start at time 0.

var simClock struct {
	wallOffset int64
	// The last time until a deadline that the program has computed, and how much of it readings have taken.
	remaining, taken int64
	// The number of steps so far, and at the current instant.
	steps, stepsNow int64
	paused          gQueue
	// The goroutine whose pause has ended last in this step.
	resumed guintptr
}

// A simGoroutine is a part of each goroutine.
type simGoroutine struct {
	// The number of mutexes that it holds.
	locks int64
	// The end of its pause, the step in which that began, and whether any later step ends it.
	until, step int64
	wakesEarly  bool
	// The place at which it has last set the answer of a reply, or 0.
	answer uintptr
}

const (
	// A reading takes this many nanoseconds while the engine compares rounds of a loop, so that no counter looks like a time.
	simProbedReading = 101
	// Only this many steps of an instant end a pause early. Two goroutines could otherwise wake each other for ever.
	simEarlyStepsMax = 16
	// The address at which an interrupted function has put its registers: REGISTERS in src/engine/rewrite/mod.rs.
	simRegistersAddress = 4096
)

func simSetClock(now, wallOffset int64) {
	if now > simShared.now {
		simShared.now = now
		simClock.stepsNow = 0
	}
	simClock.wallOffset = wallOffset
	simClock.steps++
	simClock.stepsNow++
	simClock.resumed = 0
}

// simMonotonic reads the monotonic clock. Each reading puts it further ahead of the time by which timers fire. So two readings
// differ and each timer is late, but no timer depends on the number of readings, which shrinking changes.
//
//go:linkname simMonotonic
func simMonotonic() int64 {
	simShared.contact = 1
	simShared.usesTime = 1
	simShared.lead += max(1, simShared.isProbed*simProbedReading)
	return simShared.now + simShared.lead
}

// simRead reads both clocks. The wall clock has twice the lead, so that two times show how many readings lie between them.
func simRead() (seconds int64, nanoseconds int32, monotonic int64) {
	monotonic = simMonotonic()
	wall := monotonic + simShared.lead + simClock.wallOffset
	return wall / 1e9, int32(wall % 1e9), monotonic
}

// simSubtracted notes the difference of two times on both clocks.
//
//go:linkname simSubtracted
func simSubtracted(monotonic, wall int64) {
	const takenMax = 100_000
	if taken := monotonic - wall; monotonic > 0 && 0 < taken && taken < takenMax {
		simClock.remaining = monotonic
		simClock.taken = taken
	}
}

// simDelay returns how long a timer runs. One that is set for a deadline gets back the time that readings have taken.
//
//go:linkname simDelay
func simDelay(span int64) int64 {
	if span == simClock.remaining {
		return max(span, span+simClock.taken)
	}
	return span
}

//go:linkname simContact
func simContact() { simShared.contact = 1 }

// simSelect draws the order of the cases of a select.
func simSelect(bound uint32) uint32 {
	simShared.contact = 1
	if simShared.isProbed != 0 {
		return 0
	}
	return sim.selects.below(bound)
}

// simResume makes the engine give the registers back to the function with this stack pointer.
//
//go:wasmimport seaworthy resume
//go:noescape
func simResume(registers unsafe.Pointer, sp uint32)

// simInterrupted runs as if a function had called it at the start of a loop. No table says where the pointers of either frame
// are. So the stack must not move, and the collector treats both as it does after a signal.
//
//go:nosplit
//go:noinline
func simInterrupted() {
	registers := *(*[48]uint64)(unsafe.Add(nil, simRegistersAddress))
	mcall(simPause)
	getg().asyncSafePoint = false
	simResume(unsafe.Pointer(&registers), uint32(sys.GetCallerSP()))
}

func simPause(gp *g) {
	if gp == sim.stepper.ptr() || !simCanPark(gp) {
		gogo(&gp.sched)
	}

	gp.sim.until = simShared.now + min(simShared.pause, maxWhen-simShared.now)
	gp.sim.step = simClock.steps
	gp.sim.wakesEarly = simShared.wakesEarly != 0
	simClock.paused.pushBack(gp)

	gp.asyncSafePoint = true
	gp.waitreason = waitReasonPreempted
	park_m(gp)
}

// simEndPause returns a goroutine whose pause is over, or nil.
func simEndPause() (due *g) {
	var others gQueue
	for !simClock.paused.empty() {
		gp := simClock.paused.pop()
		hasNews := gp.sim.wakesEarly && gp.sim.step != simClock.steps && simClock.stepsNow <= simEarlyStepsMax
		if due == nil && (hasNews || gp.sim.until <= simShared.now) {
			due = gp
			simClock.resumed.set(gp)
		} else {
			others.pushBack(gp)
		}
	}
	simClock.paused = others
	return due
}

// simNextWakeUp returns the earliest of a timer and the ends of all pauses. The time 0 means none.
func simNextWakeUp(timer int64) int64 {
	if timer != 0 {
		simShared.usesTime = 1
	}
	for gp := simClock.paused.head.ptr(); gp != nil; gp = gp.schedlink.ptr() {
		if timer == 0 || gp.sim.until < timer {
			timer = gp.sim.until
		}
	}
	return timer
}
