package node

import (
	"io"
	"os"
	"syscall"
	"unsafe"
)

// A pipe reads and writes without telling Go's scheduler. Otherwise its monitor thread sees a blocked call at every event, and
// wakes up thousands of times a second to look for other goroutines. A node has none.
type pipe struct {
	file       *os.File
	descriptor uintptr
}

func newPipe(file *os.File) io.ReadWriter { return pipe{file, file.Fd()} }

// call returns the number of bytes, or 0 at the end and after an error. The file then repeats the call, and reports the result.
func (p pipe) call(number uintptr, bytes []byte) int {
	first := unsafe.Pointer(unsafe.SliceData(bytes))
	count, _, errno := syscall.RawSyscall(number, p.descriptor, uintptr(first), uintptr(len(bytes)))
	if errno != 0 {
		return 0
	}
	return int(count)
}

func (p pipe) Read(bytes []byte) (int, error) {
	if count := p.call(syscall.SYS_READ, bytes); count > 0 {
		return count, nil
	}
	return p.file.Read(bytes)
}

func (p pipe) Write(bytes []byte) (int, error) {
	count := p.call(syscall.SYS_WRITE, bytes)
	if count == len(bytes) {
		return count, nil
	}
	rest, err := p.file.Write(bytes[count:])
	return count + rest, err
}
