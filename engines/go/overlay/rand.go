// Seaworthy adds this file to Go's package math/rand.

package rand

import _ "unsafe" // for go:linkname

//go:linkname simAcceptsSeed runtime.simAcceptsSeed
func simAcceptsSeed(seed int64, forget func()) bool

func simForgetSeed() { globalRandGenerator.Store(New(&runtimeSource{})) }
