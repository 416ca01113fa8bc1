// Records runs of etcd-io/raft for `seaworthy check-events`. A seed gives the same file every time.
package main

import (
	"math/rand/v2"
	"time"

	"example.com/seaworthy/events/recording"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

var (
	tells = []string{
		"boot", "crash", "role", "term", "vote", "append", "persist", "commit", "apply", "config",
		"snapshot", "install", "compact", "send",
	}
	differences = []string{"bootstraps", "configuration_on_apply", "late_sends"}
)

func main() {
	options := recording.ParseOptions()
	options.Record(func(file *recording.File, random *rand.Rand) error {
		c := &cluster{file: file, random: random, bug: options.Bug, preVote: random.IntN(2) == 0}
		c.nodes = map[uint64]*node{}
		for _, id := range recording.Nodes {
			c.nodes[id] = &node{cluster: c, id: id, storage: raft.NewMemoryStorage()}
		}
		file.Begin(tells, differences, func() time.Duration { return c.now })
		return recording.Play(c, random)
	})
}

// cluster runs all nodes in one goroutine, on a network that delays, reorders and loses messages.
type cluster struct {
	file    *recording.File
	random  *rand.Rand
	bug     recording.Bug
	preVote bool

	now      time.Duration
	nodes    map[uint64]*node
	inFlight []*pb.Message
	isolated uint64
}

func (c *cluster) Step() {
	c.now += recording.StepTime
	messages := c.inFlight
	c.inFlight = nil
	for _, m := range messages {
		receiver := c.nodes[m.GetTo()]
		switch percent := c.random.IntN(100); {
		case percent < 30:
			c.inFlight = append(c.inFlight, m)
		case percent < 95 && receiver.raw != nil && m.GetFrom() != c.isolated && m.GetTo() != c.isolated:
			receiver.receive(m)
		}
	}

	for _, id := range recording.Nodes {
		if n := c.nodes[id]; n.raw != nil {
			n.tick()
			n.work()
		}
	}
}

func (c *cluster) Start(id uint64)   { c.nodes[id].start() }
func (c *cluster) Crash(id uint64)   { c.nodes[id].crash() }
func (c *cluster) Isolate(id uint64) { c.isolated = id }
func (c *cluster) Compact(id uint64) { c.nodes[id].compact() }

func (c *cluster) Propose(leader uint64, command string) {
	// The script repeats a proposal that is refused.
	_ = c.nodes[leader].raw.Propose([]byte(command))
	c.nodes[leader].work()
}

func (c *cluster) Add(leader, id uint64)    { c.change(leader, pb.ConfChangeAddNode, id) }
func (c *cluster) Remove(leader, id uint64) { c.change(leader, pb.ConfChangeRemoveNode, id) }

func (c *cluster) change(leader uint64, kind pb.ConfChangeType, id uint64) {
	_ = c.nodes[leader].raw.ProposeConfChange(&pb.ConfChange{Type: &kind, NodeId: &id})
	c.nodes[leader].work()
}

func (c *cluster) Leads(id uint64) bool                 { return c.nodes[id].role == raft.StateLeader }
func (c *cluster) Voters(id uint64) []string            { return recording.Names(c.nodes[id].members.GetVoters()) }
func (c *cluster) Machine(id uint64) *recording.Machine { return &c.nodes[id].machine }
