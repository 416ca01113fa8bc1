//go:build seaworthy

// This file connects the Raft to Seaworthy. Ordinary builds leave it out.

package threaded

import "seaworthy/sim"

// simulated is the network, the disk and the state machine of a node.
type simulated struct{}

func (simulated) Call(to int, method string, request, reply any) error {
	return sim.Call(to, method, request, reply)
}

func (simulated) Load() (state State, err error) {
	if data := sim.Read("state"); data != nil {
		sim.Decode(data, &state)
	}
	return state, nil
}

func (simulated) Save(state State) error {
	sim.Write(sim.Put("state", sim.Encode(state)))
	return nil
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
				ID: n.ID, Peers: n.Peers(), Transport: simulated{}, Storage: simulated{}, Machine: simulated{},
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
		Features:     []string{"entries_per_append"},
		Differences:  []string{"always_noop"},
	}
	for _, bug := range Bugs {
		program.Bugs = append(program.Bugs, sim.Bug{Name: string(bug.Bug), Description: bug.Description})
	}
	sim.Register(program)
}
