//go:build !wasip1

package host

func emit([]byte)   {}
func point(uint32)  {}
func resume(uint32) {}

var files FileCall
