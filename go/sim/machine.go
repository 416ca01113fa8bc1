package sim

import (
	"hash/fnv"

	"seaworthy/internal/host"
)

// UnknownState is the result of [Program.State] for a command within a batch, after which nodes are not compared. A program that
// uses it returns it for [Restored] too, unless the state differs from that of the snapshot's author.
const UnknownState = "\x00unknown"

// Applied reports the next committed command, as [Program.Propose] got it. The simulator applies it to its key-value store, and
// answers the client. Entries without such a command may be left out, or reported with any other text.
//
// After a restart, begin at the first entry again, or with [Restored].
func Applied(index int, command string) {
	host.Point()
	state := ownState()
	emit(withState(frame(fromApplied, 3).Number(index).Text(command), state))
}

// Snapshot returns the state after the last call of [Applied] or [Restored].
func Snapshot() []byte {
	number, waiter := await()
	emit(frame(fromWantsSnapshot, 1).Number(number))
	return (<-waiter).data
}

// Restored replaces the state by the result of [Snapshot] on any node. The snapshot covers the log up to index.
func Restored(index int, snapshot []byte) {
	host.Point()
	state := ownState()
	emit(withState(frame(fromRestored, 3).Number(index).Bytes(snapshot), state))
}

// withState writes the result of [ownState].
func withState(w writer, hash int) writer {
	if hash < 0 {
		return w.None()
	}
	return w.Number(hash)
}

// ownState returns the hash of [Program.State], or -1 if that is unknown.
func ownState() int {
	if program.State == nil {
		return 0
	}
	state := program.State()
	if state == UnknownState {
		return -1
	}

	hash := fnv.New64a()
	hash.Write([]byte(state))
	return int(hash.Sum64() >> 1)
}
