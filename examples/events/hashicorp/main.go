// Records runs of hashicorp/raft for `seaworthy check-events`.
package main

import (
	"math/rand/v2"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"example.com/seaworthy/events/recording"
	"github.com/hashicorp/raft"
)

var (
	tells       = []string{"boot", "crash", "role", "term", "vote", "append", "truncate", "apply", "config", "snapshot", "install"}
	differences = []string{"bootstraps", "applies_only_commands"}
)

func main() {
	options := recording.ParseOptions()
	// The clock of synctest is virtual, so a busy machine causes no timeouts. It exists only in a test.
	record := func(t *testing.T) {
		options.Record(func(file *recording.File, random *rand.Rand) (stall error) {
			synctest.Test(t, func(*testing.T) { stall = run(file, random, options.Bug) })
			return stall
		})
		// The test would print PASS, which is no verdict on the files.
		os.Exit(0)
	}
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{{Name: "record", F: record}}, nil, nil)
}

func run(file *recording.File, random *rand.Rand, bug recording.Bug) error {
	began := time.Now()
	file.Begin(tells, differences, func() time.Duration { return time.Since(began) })
	c := &cluster{nodes: map[uint64]*node{}}
	for _, id := range recording.Nodes {
		c.nodes[id] = newNode(id, file, bug)
	}

	// The library's last goroutines end with their timeouts.
	defer time.Sleep(time.Minute)
	return recording.Play(c, random)
}

// cluster connects the nodes with the library's transport in memory.
type cluster struct {
	nodes    map[uint64]*node
	isolated uint64
}

func (c *cluster) Step() {
	time.Sleep(recording.StepTime)
	synctest.Wait()
}

func (c *cluster) Start(id uint64) {
	c.nodes[id].start()
	c.connect()
}

func (c *cluster) Crash(id uint64) {
	c.nodes[id].crash()
	c.connect()
}

func (c *cluster) Isolate(id uint64) {
	c.isolated = id
	c.connect()
}

func (c *cluster) connect() {
	isReachable := func(n *node) bool { return n.raft != nil && n.id != c.isolated }
	for _, from := range c.nodes {
		for _, to := range c.nodes {
			if isReachable(from) && isReachable(to) {
				from.transport.Connect(address(to.id), to.transport)
			} else {
				from.transport.Disconnect(address(to.id))
			}
		}
	}
}

func (c *cluster) Propose(leader uint64, command string) {
	c.nodes[leader].raft.Apply([]byte(command), time.Second)
}

func (c *cluster) Add(leader, id uint64) {
	c.nodes[leader].raft.AddVoter(serverID(id), address(id), 0, time.Second)
}

func (c *cluster) Remove(leader, id uint64) {
	c.nodes[leader].raft.RemoveServer(serverID(id), 0, time.Second)
}

func (c *cluster) Compact(id uint64) {
	// The library refuses if it has nothing new, or a change of members is in progress.
	_ = c.nodes[id].raft.Snapshot().Error()
}

func (c *cluster) Leads(id uint64) bool { return c.nodes[id].raft.State() == raft.Leader }

func (c *cluster) Voters(id uint64) []string {
	return voters(c.nodes[id].raft.GetConfiguration().Configuration())
}

func (c *cluster) Machine(id uint64) *recording.Machine { return &c.nodes[id].machine }
