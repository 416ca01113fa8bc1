//go:build seaworthy

// This file connects the Raft to Seaworthy. Ordinary builds leave it out.

package threaded

import "seaworthy/sim"

// simulated is the network and the state machine of a node. Its storage needs no replacement.
type simulated struct{}

func (simulated) Call(to int, method string, request, reply any) error {
	return sim.Call(to, method, request, reply)
}

func (simulated) Apply(index int, command string) { sim.Applied(index, command) }
func (simulated) Snapshot() []byte                { return sim.Snapshot() }
func (simulated) Restore(index int, data []byte)  { sim.Restored(index, data) }

func init() {
	var node *Node
	program := sim.Program{
		Name:    "threaded",
		Methods: sim.MethodsOf(&node),
		Start: func(n sim.Node) {
			var err error
			node, err = Start(Config{
				ID: n.ID, Peers: n.Peers(), Transport: simulated{}, Machine: simulated{},
				Storage:   &FileStorage{Directory: "/", Bug: Bug(n.Bug)},
				Heartbeat: n.Heartbeat, ElectionMin: n.ElectionMin, ElectionMax: n.ElectionMax,
				BatchMax: n.EntriesPerAppend, SnapshotAfter: n.SnapshotAfter, SnapshotKeep: n.SnapshotKeep, Bug: Bug(n.Bug),
			})
			if err != nil {
				panic(err)
			}
		},
		Propose: func(command string) error {
			if node.Propose(command) != nil {
				return sim.ErrNotLeader
			}
			return nil
		},
		TakeSnapshot: func() { node.TakeSnapshot() },
		Files:        sim.StrictFiles,
		Features:     []string{"entries_per_append"},
		Differences:  []string{"always_noop"},
	}
	for _, bug := range Bugs {
		program.Bugs = append(program.Bugs, sim.Bug{Name: string(bug.Bug), Description: bug.Description})
	}
	sim.Register(program)
}
