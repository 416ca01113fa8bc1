//go:build seaworthy

// This file lets Seaworthy run your Raft. No other build includes it.
// Replace each panic, and run `seaworthy-go fuzz` in this directory. See `seaworthy-go manual go`.

package yours

import "seaworthy/sim"

// seaworthyNode is the Raft of this node: each node is an instance of the whole program.
var seaworthyNode *yourType

func init() {
	sim.Register(sim.Program{
		Name: "my-raft",
		// Start runs at each start of a node. Create your Raft with node.ID and node.Peers(), and connect it:
		//
		//	to call another node:      err := sim.Call(peer, "AppendEntries", &arguments, &reply)
		//	to store its state:        sim.Write(sim.Put("state", data))
		//	to recover it:             data := sim.Read("state")
		//	for each committed entry:  sim.Applied(index, command)
		//
		// Give it the timeouts of node.Timing, or declare its own in the field Timing of this Program.
		Start: func(node sim.Node) {
			panic("seaworthy.go: create your Raft here, and assign it to seaworthyNode")
		},
		// Other nodes can call the methods that have the form of net/rpc. For others, use sim.Handle.
		Methods: sim.MethodsOf(&seaworthyNode),
		// Propose returns sim.ErrNotLeader if the Raft refuses the command.
		Propose: func(command string) error {
			panic("seaworthy.go: hand the command to seaworthyNode here")
		},
	})
}
