// Package host connects a program to the engine that runs it as WebAssembly.
//
// The program runs in steps. In a step the clock stands still, and all goroutines run until none can. Goroutines that are
// ready at the same time may run in any order. In Seaworthy's packages, a goroutine runs on until it blocks or reaches a Point.
//
// For other targets the package compiles, so that editors and go vet work, but no step ever comes.
package host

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

// FileCall makes a system call for a file. changes says that it may change the disk, and syncs that it waits for the disk.
type FileCall = func(call int, numbers [3]int64, text, other string, changes, syncs bool) (errno int, result int64, data []byte)

// ServeFiles makes the package os use this function. Until then, there are no files.
func ServeFiles(serve FileCall) { files = serve }
