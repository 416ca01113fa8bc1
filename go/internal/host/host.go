// Package host connects a program to the engine that runs it as WebAssembly.
//
// The program runs in steps. In a step all goroutines run until they block, or pause in a long loop. Goroutines that are
// ready at the same time may run in any order. In Seaworthy's packages, a goroutine runs on until it blocks or reaches a Point.
//
// For other targets the package compiles, so that editors and go vet work, but no step ever comes.
package host

import "unsafe"

var (
	onReceive = func([]byte) {}
	onIdle    = func() {}
)

// Handle sets the functions that the engine calls. Call it in an init function.
//
// The engine calls receive at the start of each step that has frames; receive owns the slice. It calls idle at the end of each
// step; idle may call Emit, but must wake no goroutine. Neither may block, and neither ever stalls.
func Handle(receive func(frames []byte), idle func()) {
	onReceive, onIdle = receive, idle
}

// Emit sends a frame to the simulator. It copies the bytes at once.
func Emit(frame []byte) { emit(frame) }

// Point lets the simulator stall the goroutine before the call that the program's own code is making.
func Point() { point(0) }

// PointAfter lets the simulator stall the goroutine after the call that the program's own code is making has had its effect.
func PointAfter() { point(1) }

// Continue ends the stall with this id.
func Continue(id uint32) { resume(id) }

// Position tells the simulator the line of the program's own code that causes the next frame.
func Position() { point(4) }

// Origin tells the simulator the calls in the program's own code that cause the next message or write.
func Origin() { point(5) }

// TraceSenders makes the goroutines that send on an unbuffered channel the origin of what its receiver applies.
func TraceSenders(channel unsafe.Pointer) { traceSenders(channel) }

// OriginOfEntry is [Origin] for the next applied entry or snapshot.
func OriginOfEntry() { point(7) }

// OriginOfReply is [Origin] for the next reply: the line in which the goroutine has last set an answer, such as VoteGranted.
func OriginOfReply() { reportAnswer() }

// Print writes to the standard output (1) or the standard error (2).
func Print(stream int, text []byte) { printTo(stream, text) }

// Random fills a buffer with bytes that the seed decides.
func Random(to []byte) { fillRandomly(to) }

// Identity returns the node on which the init functions run, and a number below 256 that changes when that node restarts.
// Only init functions may call it. Unless they do, all nodes share their results.
func Identity() (node, variant int) {
	both := int(identity())
	return both >> 8, both & 0xff
}

// IgnoreSeed makes the function Seed of math/rand do nothing.
func IgnoreSeed() { ignoreSeed() }

// Monotonic reads the clock that never goes back, in nanoseconds.
func Monotonic() int64 { return monotonic() }

// Ready wakes the goroutines that wait in Go's poller to read from a descriptor, or to write to it.
func Ready(fd int, readers, writers bool) { ready(fd, readers, writers) }

// Signal passes a signal to the package os/signal. It reports whether the program handles or ignores it.
func Signal(number int) bool { return signal(uint32(number)) }

// Unsupported ends the run with an error of the tool. The message says what the simulator lacks.
func Unsupported(message string) { unsupported(message) }

// StackBounds returns the addresses at which the goroutine's stack begins and ends. It does not move the stack.
//
//go:nosplit
func StackBounds() (low, high uintptr) { return stackBounds() }
