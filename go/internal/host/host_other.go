//go:build !wasip1

package host

import "unsafe"

func emit([]byte)                      {}
func point(uint32)                     {}
func traceSenders(unsafe.Pointer)      {}
func reportAnswer()                    {}
func resume(uint32)                    {}
func printTo(int, []byte)              {}
func fillRandomly([]byte)              {}
func ignoreSeed()                      {}
func monotonic() int64                 { return 0 }
func ready(int, bool, bool)            {}
func signal(uint32) bool               { return false }
func unsupported(message string)       { panic(message) }
func stackBounds() (low, high uintptr) { return 0, 0 }

func identity() uint32 { return 0 }
