// Seaworthy adds this file to Go's package runtime. The patches of src/overlay.rs and the package seaworthy/internal/host
// call it, and it calls the engine.

package runtime

import (
	"internal/abi"
	"internal/runtime/sys"
	"unsafe"
)

const (
	simStackMax     = 4 << 20
	simInitSleepMax = 10e9
)

var sim struct {
	// Each use of randomness has its own stream, so that one more draw of one kind leaves the others alone.
	selects, numbers, maps, order simStream
	// Whether goroutines run in random order in this step, and not in the order in which they became ready.
	shuffles bool
	// The goroutine that the engine calls. It is nil until the first step.
	stepper guintptr
	// The goroutine that waits until no other can run.
	settler guintptr
	// The goroutine that collects garbage, and those that wait for the end of that.
	collector guintptr
	held      gQueue
	stalled   *simStall
	started   int64
	dying     bool
	// Whether rand.Seed has no effect, and what undoes it before the first step.
	ignoresSeed bool
	forgetSeed  func()
}

// A simStream is the state of a SplitMix64 generator.
type simStream uint64

//go:nosplit
func (s *simStream) next() uint64 {
	*s += 0x9e3779b97f4a7c15
	x := uint64(*s)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (s *simStream) below(n uint32) uint32 {
	return uint32(s.next() >> 32 * uint64(n) >> 32)
}

func simSeed(seed simStream) {
	sim.selects = simStream(seed.next())
	sim.numbers = simStream(seed.next())
	sim.maps = simStream(seed.next())
	sim.order = simStream(seed.next())
}

// simNumber is the global source of math/rand and math/rand/v2.
//
//go:linkname simNumber
func simNumber() uint64 { return sim.numbers.next() }

// simAcceptsSeed reports whether rand.Seed takes effect. Many runs share the work of the init functions. So a seed from there
// that is as large as a time or a random number lasts only until the node starts, or all those runs would draw the same.
//
//go:linkname simAcceptsSeed
func simAcceptsSeed(seed int64, forget func()) bool {
	sim.forgetSeed = nil
	if sim.stepper == 0 && uint64(seed) >= 1<<30 {
		sim.forgetSeed = forget
	}
	return !sim.ignoresSeed
}

//go:linkname simIgnoreSeed
func simIgnoreSeed() { sim.ignoresSeed = true }

//go:wasmimport seaworthy describe
//go:noescape
func simDescribe(layout unsafe.Pointer)

// The engine adds calls of simRefuel to the module.
//
//go:wasmimport seaworthy refuel
func simRefuel(pc uint64, sp, g uint32, left int64) int64

//go:wasmimport seaworthy visit
func simVisit(pc uint64, sp, depth, kind uint32) uint32

// After simAnnounceDeath, all that the program prints is the message of simDie.
//
//go:wasmimport seaworthy dying
func simAnnounceDeath()

func simDying() {
	sim.dying = true
	simAnnounceDeath()
}

//go:wasmimport seaworthy die
func simDie(pc uint64, sp, kind uint32)

// The kinds of death. The engine's death.rs has the same numbers.
const (
	simFatalError = iota
	simOwnPanic
	simRuntimeError
	simFailedTester
	simUnsupported
)

var simPanicKind uint32 = simOwnPanic

// simClassifyPanics looks at the values of fatal panics, before the runtime replaces them with their texts.
func simClassifyPanics(panics *_panic) {
	for p := panics; p != nil; p = p.link {
		if _, ok := p.arg.(Error); ok {
			simPanicKind = simRuntimeError
			return
		}
		// The package seaworthy/lab has such a type.
		if value, ok := p.arg.(interface{ FailsSeaworthyTester() bool }); ok && value.FailsSeaworthyTester() {
			simPanicKind = simFailedTester
		}
	}
}

// simInit runs before all init functions.
func simInit() {
	// The fields of Layout in src/engine/symbols.rs.
	module := &firstmoduledata
	layout := [...]uintptr{
		uintptr(unsafe.Pointer(module.pcHeader)),
		module.gofunc,
		module.textAddr(0),
		module.textAddr(1) - module.textAddr(0),
		uintptr(abi.FuncIDWrapper),
		uintptr(unsafe.Pointer(&allgs)),
		unsafe.Offsetof(g0.goid),
		unsafe.Offsetof(g0.atomicstatus),
		unsafe.Offsetof(g0.sched) + unsafe.Offsetof(g0.sched.pc),
		unsafe.Offsetof(g0.sched) + unsafe.Offsetof(g0.sched.sp),
		_Gwaiting,
		uintptr(unsafe.Pointer(&simShared)),
		unsafe.Offsetof(g0.sim) + unsafe.Offsetof(g0.sim.locks),
		abi.FuncPCABIInternal(simInterrupted),
	}
	simDescribe(unsafe.Pointer(&layout))
	// Without a call the linker would drop the import.
	simRefuel(0, 0, 0, 0)

	var now timestamp
	clock_time_get(clockRealtime, 0, &now)
	simShared.now, sim.started = int64(now), int64(now)
	simSeed(simStream(bootstrapRand()))
	maxstacksize, maxstackceiling = simStackMax, simStackMax
	MemProfileRate = 0
}

//go:linkname simBegin
func simBegin(now, wallOffset int64, random uint64) {
	gp := getg()
	sim.stepper.set(gp)
	simSetClock(now, wallOffset)
	if sim.forgetSeed != nil {
		sim.forgetSeed()
		sim.forgetSeed = nil
	}

	simSeed(simStream(random))
	// Most steps keep the order, so that a failure seldom depends on it and shrinks well.
	sim.shuffles = sim.order.below(4) == 0
	// This count decides when a goroutine continues after Gosched.
	gp.m.p.ptr().schedtick = 1
}

// simSettle returns when no other goroutine can run.
//
//go:linkname simSettle
func simSettle() {
	sim.settler.set(getg())
	gopark(nil, nil, waitReasonZero, traceBlockGeneric, 1)
}

// simCollect runs a whole collection inside the allocation that triggers it, so that it changes no order of goroutines.
func simCollect() {
	gp := getg()
	if sim.collector != 0 || !simCanPark(gp) {
		return
	}
	pp := gp.m.p.ptr()
	settler, shuffles, ticks := sim.settler, sim.shuffles, pp.schedtick
	sim.settler, sim.shuffles = 0, false
	sim.collector.set(gp)
	GC()
	// Let the collector's goroutines finish, and the scheduler hold all others.
	simSettle()
	sim.collector, sim.settler, sim.shuffles, pp.schedtick = 0, settler, shuffles, ticks
	systemstack(func() {
		for !sim.held.empty() {
			runqput(pp, sim.held.pop(), false)
		}
	})
}

// simHolds reports whether the scheduler must not run a goroutine yet. Then simCollect gives it back later.
func simHolds(gp *g) bool {
	if gp == sim.collector.ptr() || isSystemGoroutine(gp, true) {
		return false
	}
	sim.held.pushBack(gp)
	return true
}

func simCanPark(gp *g) bool {
	return gp == gp.m.curg && gp.m.locks == 0 && gp.m.preemptoff == ""
}

// simIdle is called by the scheduler when no goroutine can run. It returns one, or asks the scheduler to look again.
//
//go:yeswritebarrierrec
func simIdle() (gp *g, again bool) {
	if !simClock.paused.empty() && sim.collector == 0 {
		if gp = simEndPause(); gp != nil {
			return gp, false
		}
	}
	if gp = sim.settler.ptr(); gp != nil {
		sim.settler = 0
		return gp, false
	}
	if sim.stepper != 0 {
		simBlocked(sim.stepper.ptr(), "the simulator's own goroutine is blocked", simFatalError)
	}

	next := simNextTimer()
	if next == 0 {
		simBlocked(allgs[0], "an init function waits for ever", simFatalError)
	}
	if next > sim.started+simInitSleepMax {
		simBlocked(allgs[0], "the init functions wait for longer than the simulator's 10 s", simUnsupported)
	}
	simShared.now = max(simShared.now, next)
	return nil, true
}

func simBlocked(gp *g, message string, kind uint32) {
	simDying()
	print(message)
	simDie(uint64(gp.sched.pc), uint32(gp.sched.sp), kind)
}

// simNextTimer returns the time of the next timer that has an effect or of the next end of a pause, or 0.
//
//go:linkname simNextTimer
func simNextTimer() int64 {
	timers := &getg().m.p.ptr().timers
	timers.lock()
	timers.adjust(maxWhen, false)
	timers.cleanHead()
	timers.updateMinWhenHeap()
	timers.unlock()
	return simNextWakeUp(timers.wakeTime())
}

// simShuffle moves a random goroutine to the head of the run queue.
func simShuffle(pp *p) {
	if ready := pp.runqtail - pp.runqhead; ready > 1 {
		const size = uint32(len(pp.runq))
		first, other := pp.runqhead%size, (pp.runqhead+sim.order.below(ready))%size
		pp.runq[first], pp.runq[other] = pp.runq[other], pp.runq[first]
	}
}

// A simStall is an element of the list of stalled goroutines.
type simStall struct {
	id   uint32
	gp   *g
	next *simStall
}

// simPoint is a stall point in its caller. The kinds are those of Point in src/engine/sites.rs.
//
//go:linkname simPoint
//go:noinline
func simPoint(kind uint32) {
	const beforeLock, afterUnlock = 2, 3

	gp := getg()
	simShared.contact = 1
	if kind == beforeLock {
		gp.sim.locks++
	} else if kind == afterUnlock && gp.sim.locks > 0 {
		gp.sim.locks--
	} else if kind == afterUnlock {
		// Another goroutine may have taken this lock. A count that is too low accuses no loop.
		for _, other := range allgs {
			other.sim.locks = 0
		}
	}
	if sim.stepper == 0 || gp == sim.stepper.ptr() || !simCanPark(gp) {
		return
	}

	// A loop may hold the lock again at its next pause, so goroutines that wait for the lock run now.
	if gp == simClock.resumed.ptr() && kind == afterUnlock && !runqempty(gp.m.p.ptr()) {
		Gosched()
	}

	sp := sys.GetCallerSP()
	if id := simVisit(uint64(sys.GetCallerPC()), uint32(sp), uint32(gp.stack.hi-sp), kind); id != 0 {
		sim.stalled = &simStall{id, gp, sim.stalled}
		gopark(nil, nil, waitReasonSleep, traceBlockSleep, 1)
	}
}

//go:linkname simContinue
func simContinue(id uint32) {
	for link := &sim.stalled; *link != nil; link = &(*link).next {
		if stall := *link; stall.id == id {
			*link = stall.next
			goready(stall.gp, 1)
			return
		}
	}
}

// simMutes reports whether the runtime itself prints. It does so before a fatal error, with addresses.
//
//go:nosplit
func simMutes() bool { return getg() != getg().m.curg && !sim.dying }

// simFatal ends the program with a panic, or else with the message of a fatal error.
//
//go:nosplit
//go:noinline
func simFatal(panics *_panic, message string) {
	pc, sp := sys.GetCallerPC(), sys.GetCallerSP()
	if user := getg().m.curg; user != nil && user != getg() {
		pc, sp = user.sched.pc, user.sched.sp
	}
	systemstack(func() {
		simDying()
		kind := uint32(simFatalError)
		if panics != nil {
			kind = simPanicKind
			printpanics(panics)
		} else {
			print("fatal error: ", message)
		}
		simDie(uint64(pc), uint32(sp), kind)
	})
}
