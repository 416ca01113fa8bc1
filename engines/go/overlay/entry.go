// Seaworthy adds this file to the package in which all system calls of Go end, in place of its assembly.

package linux

import _ "unsafe" // for go:linkname

//go:linkname Syscall6 seaworthy/internal/linux.enter
