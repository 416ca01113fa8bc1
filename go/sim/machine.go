package sim

import (
	"hash/fnv"

	"seaworthy/internal/host"
)

// Applied reports the next committed command, as [Program.Propose] got it. The simulator applies it to its key-value store, and
// answers the client. Entries without such a command may be left out, or reported with any other text.
//
// After a restart, begin at the first entry again, or with [Restored].
func Applied(index int, command string) {
	host.Point()
	state := ownState()
	frame(fromApplied, 3).number(index).text(command).number(state).emit()
}

// Snapshot returns the state after the last call of [Applied] or [Restored].
func Snapshot() []byte {
	number, waiter := await()
	frame(fromWantsSnapshot, 1).number(number).emit()
	return (<-waiter).data
}

// Restored replaces the state by the result of [Snapshot] on any node. The snapshot covers the log up to index.
func Restored(index int, snapshot []byte) {
	host.Point()
	state := ownState()
	frame(fromRestored, 3).number(index).bytes(snapshot).number(state).emit()
}

// ownState returns the hash of [Program.State].
func ownState() int {
	if program.State == nil {
		return 0
	}
	hash := fnv.New64a()
	hash.Write([]byte(program.State()))
	return int(hash.Sum64() >> 1)
}
