//go:build seaworthy

package threaded

import "seaworthy/sim"

// machine passes what the Raft of examples/threaded applies on to the simulator. That Raft keeps its own transport.
type machine struct{}

func (machine) Apply(index int, command string) { sim.Applied(index, command) }
func (machine) Snapshot() []byte                { return sim.Snapshot() }
func (machine) Restore(index int, data []byte)  { sim.Restored(index, data) }

func init() {
	var node *Node
	sim.Register(sim.Program{
		Name: "own-transport", Files: sim.StrictFiles, Differences: []string{"always_noop"},
		Start: func(n sim.Node) {
			transport := NewTransport(func(id int) string { return sim.Host(id) + ":7000" }, n.ElectionMax)
			var err error
			node, err = Start(Config{
				ID: n.ID, Peers: n.Peers(), Transport: transport, Machine: machine{}, Storage: &FileStorage{Directory: "/"},
				Heartbeat: n.Heartbeat, ElectionMin: n.ElectionMin, ElectionMax: n.ElectionMax, BatchMax: 64,
			})
			if err != nil {
				panic(err)
			}
			go transport.Serve(":7000", node)
		},
		Status: func() sim.Status {
			return sim.Status{Term: node.state.Term, Leads: node.leadership != nil, Campaigns: node.votes > 0}
		},
		Propose: func(command string) error {
			if node.Propose(command) != nil {
				return sim.ErrNotLeader
			}
			return nil
		},
	})
}
