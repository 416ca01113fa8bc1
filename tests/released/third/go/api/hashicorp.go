//go:build seaworthy

// The exported names of seaworthy/hashicorp with their types, for the compiler to check.

package api

import (
	"github.com/hashicorp/raft"
	"seaworthy/hashicorp"
	"seaworthy/sim"
)

var _ func(setup hashicorp.Setup) = hashicorp.Register

func _(it hashicorp.Setup) {
	var _ string = it.Name
	var _ func() raft.FSM = it.NewFSM
	var _ func(random uint64) []byte = it.Command
	var _ func(raft.FSM) string = it.State
	var _ func(*raft.Config) = it.Configure
	var _ func(directory string) (hashicorp.Stores, error) = it.OpenStores
	var _ sim.Files = it.Files
}

func _(it hashicorp.Stores) {
	var _ raft.LogStore = it.Log
	var _ raft.StableStore = it.Stable
	var _ raft.SnapshotStore = it.Snapshot
}
