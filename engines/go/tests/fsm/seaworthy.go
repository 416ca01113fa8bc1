//go:build seaworthy

package hashicorp

import (
	"fmt"

	"github.com/hashicorp/raft"

	sim "seaworthy/hashicorp"
)

// variants has the variant for each value of the option entries_per_append from 100 on, so that one program serves all tests.
var variants = []string{
	"correct", "batches", "first_of_batch", "wrong_snapshot", "wrong_snapshot_of_batches", "snapshot_error", "persist_error",
	"restore_error", "declines", "apply_hangs", "persist_hangs", "large", "own_file", "own_file_hides_error",
}

// variant is the one that runs. The search gets this one.
var variant = "keeps_lock"

func init() {
	sim.Register(sim.Setup{
		Configure: func(config *raft.Config) {
			// The search draws smaller and larger values.
			if index := config.MaxAppendEntries - 100; index >= 0 && index < len(variants) {
				variant = variants[index]
			}
		},
		NewFSM:  newCounter,
		Command: func(uint64) []byte { return command() },
		State:   func(fsm raft.FSM) string { return fmt.Sprint(fsm) },
	})
}
