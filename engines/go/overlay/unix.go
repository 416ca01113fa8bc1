// Seaworthy adds this file to the package golang.org/x/sys/unix, in place of its assembly.

package unix

import _ "unsafe" // for go:linkname

//go:linkname Syscall syscall.Syscall
//go:linkname Syscall6 syscall.Syscall6
//go:linkname RawSyscall syscall.RawSyscall
//go:linkname RawSyscall6 syscall.RawSyscall6
//go:linkname SyscallNoError syscall.simCallWithoutError
//go:linkname RawSyscallNoError syscall.simCallWithoutError
