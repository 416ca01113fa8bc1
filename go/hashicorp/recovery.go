//go:build seaworthy

package hashicorp

import (
	"encoding/json"
	"errors"
	"os"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// RecoverCluster takes all entries of a log as committed. So it is safe in a running cluster only on a node that has applied them all.

const (
	// appliedKey holds the last index that the node has applied, once the operation "recover" has set it.
	appliedKey = "applied"
	peersPath  = libraryDirectory + "/peers.json"
)

// askForRecovery makes each later start of the node a recovery, if that is safe then.
func (n *node) askForRecovery() error {
	if n.NewFSM != nil {
		return errors.New("RecoverCluster would need a second instance of your FSM")
	}
	sim.Wrote(sim.Put(appliedKey, sim.Encode(&n.machine.lastIndex)))
	return nil
}

// noteApplied remembers an applied index across a restart, if a recovery is asked for.
func noteApplied(index uint64) {
	if sim.Read(appliedKey) != nil {
		sim.Wrote(sim.Put(appliedKey, sim.Encode(&index)))
	}
}

// recoverIfSafe does what Consul does if it finds a peers.json at its start. The members stay the same.
func (n *node) recoverIfSafe(config raft.Config, stores Stores, transport raft.Transport) {
	var applied uint64
	if noted := sim.Read(appliedKey); noted != nil {
		sim.Decode(noted, &applied)
	}
	if applied == 0 || must(stores.Log.LastIndex()) > applied {
		return
	}

	// GetConfiguration changes its Config, and would take the heartbeats of a transport that listens.
	changed := config
	_, offline := raft.NewInmemTransport(transport.LocalAddr())
	stored := must(raft.GetConfiguration(&changed, n.machine.fsm(), stores.Log, stores.Stable, stores.Snapshot, offline))
	members := throughPeersFile(stored)
	must(0, raft.RecoverCluster(&config, n.machine.fsm(), stores.Log, stores.Stable, stores.Snapshot, transport, members))
}

// throughPeersFile writes the members as an operator would, and reads them with the library.
func throughPeersFile(members raft.Configuration) raft.Configuration {
	var peers []map[string]any
	for _, server := range members.Servers {
		peers = append(peers, map[string]any{"id": server.ID, "address": server.Address, "non_voter": server.Suffrage != raft.Voter})
	}

	must(0, os.MkdirAll(libraryDirectory, 0o700))
	must(0, os.WriteFile(peersPath, must(json.Marshal(peers)), 0o600))
	return must(raft.ReadConfigJSON(peersPath))
}
