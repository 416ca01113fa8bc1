//go:build seaworthy_linux

package linux

import (
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"seaworthy/internal/host"
)

// A call is a system call with its arguments.
//
// An argument can be an address in the goroutine's stack, which may move during the call. The pointers and slices that the
// methods return move with it, so they must never be stored in the heap.
type call struct {
	number    uintptr
	arguments [6]uintptr
	// The bounds of the stack when the call began.
	low, high uintptr
}

// unknown is the error of a function that does not serve a call. No program sees it.
const unknown = ^syscall.Errno(0)

// enter takes the place of the processor's instruction for a system call.
//
//go:linkname enter
//go:nosplit
func enter(number, a0, a1, a2, a3, a4, a5 uintptr) (r1, r2, errno uintptr) {
	low, high := host.StackBounds()
	result, failure := serve(call{number, [6]uintptr{a0, a1, a2, a3, a4, a5}, low, high})
	if failure != 0 {
		return ^uintptr(0), 0, uintptr(failure)
	}
	return uintptr(result), 0, 0
}

//go:noinline
func serve(c call) (int, syscall.Errno) {
	result, errno := descriptorCall(&c)
	if errno == unknown {
		result, errno = deviceCall(&c)
	}
	if errno == unknown {
		result, errno = fileCall(&c)
	}
	if errno == unknown {
		result, errno = socketCall(&c)
	}
	if errno == unknown {
		result, errno = processCall(&c)
	}
	if errno == unknown {
		unsupported("system call " + strconv.Itoa(int(c.number)) + " of linux/arm64")
	}
	return result, errno
}

// int returns an argument as a number.
func (c *call) int(position int) int { return int(c.arguments[position]) }

// fd returns an argument as a descriptor, which has 32 bits.
func (c *call) fd(position int) int { return int(int32(c.arguments[position])) }

// pointer returns an argument as an address.
//
//go:nosplit
//go:noinline
func (c *call) pointer(position int) unsafe.Pointer {
	address := c.arguments[position]
	if c.low <= address && address < c.high {
		_, high := host.StackBounds()
		address += high - c.high
	}
	return unsafe.Add(nil, address)
}

// bytes returns an argument as a buffer, whose length is the next argument.
func (c *call) bytes(position int) []byte {
	return unsafe.Slice((*byte)(c.pointer(position)), c.int(position+1))
}

// text returns a copy of the string of C at an argument.
func (c *call) text(position int) string {
	start, length := c.pointer(position), 0
	for start != nil && *(*byte)(unsafe.Add(start, length)) != 0 {
		length++
	}
	return string(unsafe.Slice((*byte)(start), length))
}

// unsupported ends the run with an error of the tool, which names the package that needs something.
func unsupported(what string) {
	var addresses [64]uintptr
	frames := runtime.CallersFrames(addresses[:runtime.Callers(1, addresses[:])])

	user, through := "the program", ""
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		name := frame.Function[strings.LastIndexByte(frame.Function, '/')+1:]
		path := strings.TrimSuffix(frame.Function, name[max(strings.IndexByte(name, '.'), 0):])
		if !isSystem(path) {
			user = "the package " + strings.ReplaceAll(path, "%2e", ".")
			break
		}
		through = name
	}
	host.Unsupported(user + " needs " + what + " in " + through + ", which Seaworthy does not simulate")
}

// isSystem reports whether a package only passes on the system calls of others.
func isSystem(path string) bool {
	switch root, _, _ := strings.Cut(path, "/"); root {
	case "internal", "io", "net", "os", "runtime", "sync", "syscall":
		return true
	}
	return strings.HasPrefix(path, "seaworthy/internal/") || strings.HasSuffix(path, "golang.org/x/sys/unix")
}
