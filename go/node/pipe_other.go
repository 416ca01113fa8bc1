//go:build !linux

package node

import (
	"io"
	"os"
)

func newPipe(file *os.File) io.ReadWriter { return file }
