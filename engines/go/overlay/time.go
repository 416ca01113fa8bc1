// Seaworthy adds this file to Go's package time.

package time

import _ "unsafe" // for go:linkname

//go:linkname simDelay runtime.simDelay
func simDelay(span Duration) Duration

//go:linkname simSubtracted runtime.simSubtracted
func simSubtracted(monotonic, wall int64)
