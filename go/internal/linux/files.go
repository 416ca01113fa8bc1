//go:build seaworthy_linux

package linux

import "syscall"

// printsFiles is set by the linker for a program whose files hold only its debugging log. What it writes to them is printed.
var printsFiles string

// fileCall serves the calls for files on the disk.
func fileCall(c *call) (int, syscall.Errno) {
	if c.number == syscall.SYS_OPENAT || c.number == syscall.SYS_FSTATAT {
		return 0, syscall.ENOENT
	}
	return 0, unknown
}
