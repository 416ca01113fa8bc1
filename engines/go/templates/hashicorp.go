//go:build seaworthy

// This file lets Seaworthy run your state machine on hashicorp/raft. No other build includes it.
// Replace each panic, and run `seaworthy-go fuzz` in this directory. See `seaworthy-go manual go`.

package yours

import (
	"github.com/hashicorp/raft"

	"seaworthy/hashicorp"
)

func init() {
	hashicorp.Register(hashicorp.Setup{
		// NewFSM runs at each start of a node. Seaworthy opens the library's transport and stores.
		NewFSM: func() raft.FSM {
			panic("seaworthy.go: return an empty `yourType` here")
		},
		// Command makes the bytes that you would give to Raft.Apply. Equal numbers must give equal commands.
		Command: func(random uint64) []byte {
			panic("seaworthy.go: return a command here, such as a write to one of a few keys")
		},
		// State must be equal on all nodes after the same entry. fmt.Sprint sorts the keys of a map.
		State: func(fsm raft.FSM) string {
			panic("seaworthy.go: return the contents of `yourType` here")
		},
	})
}
