// Seaworthy adds this file to Go's package runtime. It finds the lines of the program that cause a reply or an applied entry,
// which are no longer on the stack when the simulator learns of it.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// Two kinds of Point in src/engine/sites.rs.
const (
	simHandoff = 6
	simLine    = 8
)

// simTraced is the channel whose senders the engine remembers.
var simTraced *hchan

//go:linkname simTraceSenders
func simTraceSenders(channel unsafe.Pointer) { simTraced = (*hchan)(channel) }

// simNoteSender is called when a value on that channel passes from this goroutine to its receiver.
//
//go:noinline
func simNoteSender(sender *g) {
	pc, sp := sender.sched.pc, sender.sched.sp
	if sender == getg() {
		pc, sp = sys.GetCallerPC(), sys.GetCallerSP()
	}
	simVisit(uint64(pc), uint32(sp), uint32(sender.stack.hi-sp), simHandoff)
}

// simNoteAnswer is called before each statement that sets the answer of a reply: see src/guest/answers.rs.
//
//go:linkname simNoteAnswer
//go:noinline
func simNoteAnswer() { getg().sim.answer = sys.GetCallerPC() }

// simReportAnswer makes the last such statement of the goroutine the origin of the next frame.
//
//go:linkname simReportAnswer
func simReportAnswer() {
	own := &getg().sim
	if own.answer != 0 {
		simVisit(uint64(own.answer), 0, 0, simLine)
		own.answer = 0
	}
}
