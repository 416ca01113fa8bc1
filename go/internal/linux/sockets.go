//go:build seaworthy_linux

package linux

import "syscall"

// socketCall serves the calls for sockets.
func socketCall(c *call) (int, syscall.Errno) { return 0, unknown }

// networkFile returns the text of a file that configures the network.
func networkFile(path string) (string, bool) { return "", false }
