// Seaworthy adds this file to Go's package sync.

package sync

import _ "unsafe" // for go:linkname

// The kinds of Point in src/engine/sites.rs.
const (
	simBeforeLock  = 2
	simAfterUnlock = 3
)

//go:linkname simContact runtime.simContact
func simContact()

//go:linkname simPoint runtime.simPoint
func simPoint(kind uint32)
