//go:build seaworthy

// This adapter for examples/threaded declares more than that Raft promises. Each bug breaks one promise.

package threaded

import (
	"errors"
	"time"

	"seaworthy/sim"
)

type simulated struct {
	// Between muteFrom and muteUntil, a leader sends only one heartbeat.
	muteFrom, muteUntil time.Time
	lastTerm            int
}

func (s *simulated) Call(to int, method string, request, reply any) error {
	isMute := time.Now().After(s.muteFrom) && time.Now().Before(s.muteUntil)
	if heartbeat, isOne := request.(*AppendRequest); isOne && isMute {
		if heartbeat.Term == s.lastTerm {
			return sim.ErrNoReply
		}
		s.lastTerm = heartbeat.Term
	}
	return sim.Call(to, method, request, reply)
}

func (*simulated) Apply(index int, command string) { sim.Applied(index, command) }
func (*simulated) Snapshot() []byte                { return sim.Snapshot() }
func (*simulated) Restore(index int, data []byte)  { sim.Restored(index, data) }

func init() {
	var node *Node
	var bug string
	sim.Register(sim.Program{
		Name:    "promises",
		Methods: sim.MethodsOf(&node),
		Start: func(n sim.Node) {
			around := &simulated{}
			switch bug = n.Bug; bug {
			case "mute_leaders":
				around.muteUntil = time.Now().Add(8 * time.Second)
			case "mute_later":
				around.muteFrom, around.muteUntil = time.Now().Add(3*time.Second), time.Now().Add(4*time.Second)
			}
			node, _ = Start(Config{
				ID: n.ID, Peers: n.Peers(), Transport: around, Machine: around, Storage: &FileStorage{Directory: "/"},
				Heartbeat: n.Heartbeat, ElectionMin: n.ElectionMin, ElectionMax: n.ElectionMax, BatchMax: 64,
			})
		},
		Propose: func(command string) error {
			err := node.Propose(command)
			if err != nil && bug == "follower_waits" {
				select {}
			} else if err != nil {
				return sim.ErrNotLeader
			}
			return nil
		},
		Operations: map[string]func() error{
			"greet":  func() error { println("hello"); return nil },
			"refuse": func() error { return errors.New("not today") },
			"hang":   func() error { select {} },
		},
		// The goroutines of the Raft go on.
		Stop:         func() {},
		EndsRequests: true,
		Features:     []string{"pre_vote"},
		Differences:  []string{"always_noop"},
		Bugs: []sim.Bug{
			{Name: "mute_leaders", Description: "For eight seconds, each leader sends one heartbeat."},
			{Name: "mute_later", Description: "The same, only in the fourth second."},
			{Name: "follower_waits", Description: "Propose never returns on a follower."},
		},
	})
}
