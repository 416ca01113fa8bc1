package host

import "unsafe"

// Seaworthy adds what this file names of the package runtime when it builds the program.

//go:linkname begin runtime.simBegin
func begin(now, wallOffset int64, random uint64)

//go:linkname settle runtime.simSettle
func settle()

//go:linkname nextTimer runtime.simNextTimer
func nextTimer() int64

//go:linkname point runtime.simPoint
func point(kind uint32)

//go:linkname traceSenders runtime.simTraceSenders
func traceSenders(channel unsafe.Pointer)

//go:linkname reportAnswer runtime.simReportAnswer
func reportAnswer()

//go:linkname resume runtime.simContinue
func resume(id uint32)

//go:linkname printTo runtime.simPrint
func printTo(stream int, text []byte)

//go:linkname fillRandomly runtime.simRandom
func fillRandomly(to []byte)

//go:linkname monotonic runtime.simMonotonic
func monotonic() int64

//go:linkname ignoreSeed runtime.simIgnoreSeed
func ignoreSeed()

//go:linkname ready runtime.simReady
func ready(fd int, readers, writers bool)

//go:linkname signal runtime.simSignal
func signal(number uint32) bool

//go:linkname unsupported runtime.simRefuse
func unsupported(message string)

//go:linkname stackBounds runtime.simStackBounds
func stackBounds() (low, high uintptr)

//go:wasmimport seaworthy receive
//go:noescape
func receive(frames unsafe.Pointer)

//go:wasmimport seaworthy send
//go:noescape
func send(frame unsafe.Pointer, size uint32)

//go:wasmimport seaworthy identity
func identity() uint32

func emit(frame []byte) {
	send(unsafe.Pointer(unsafe.SliceData(frame)), uint32(len(frame)))
}

// step runs one step with size bytes of frames. It returns the time of the next timer, or 0.
//
//go:wasmexport step
func step(now, wallOffset int64, random uint64, size uint32) int64 {
	begin(now, wallOffset, random)
	if size > 0 {
		frames := make([]byte, size)
		receive(unsafe.Pointer(&frames[0]))
		onReceive(frames)
	}
	settle()
	onIdle()
	return nextTimer()
}
