package sim

import (
	"hash/fnv"
	"strings"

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
	host.OriginOfEntry()
	emit(withState(frame(fromApplied, 4).Number(index).Text(command), state))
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
	host.OriginOfEntry()
	emit(withState(frame(fromRestored, 4).Number(index).Bytes(snapshot), state))
}

// The numbers of bytes at the beginning and at the end of a state that an explanation can show.
const headMax, tailMax = 2048, 128

// withState writes the hash of a state and its text. The hash is 0 without [Program.State].
func withState(w writer, state string) writer {
	switch {
	case program.State == nil:
		return w.Number(0).Text("")
	case state == UnknownState:
		return w.None().Text("")
	}

	hash := fnv.New64a()
	hash.Write([]byte(state))
	if len(state) > headMax+tailMax {
		// A cut within a character would make reports escape the whole text.
		state = strings.ToValidUTF8(state[:headMax]+"..."+state[len(state)-tailMax:], "?")
	}
	return w.Number(int(hash.Sum64() >> 1)).Text(state)
}

func ownState() string {
	if program.State == nil {
		return ""
	}
	return program.State()
}
