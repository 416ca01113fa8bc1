package recording

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

var (
	// Nodes are all nodes that take part.
	Nodes = []uint64{1, 2, 3, 4, 5}
	// Founders are the nodes that bootstrap the cluster.
	Founders = Nodes[:3:3]
)

// StepTime is the time that passes in Cluster.Step.
const StepTime = 10 * time.Millisecond

// A Cluster runs the nodes of one library. No method waits for a result, and a request may be lost.
type Cluster interface {
	Start(id uint64)
	Crash(id uint64)
	// Isolate cuts all links of a node, and restores the others. 0 is no node.
	Isolate(id uint64)
	Step()

	Propose(leader uint64, command string)
	Add(leader, id uint64)
	Remove(leader, id uint64)
	// Compact takes a snapshot, and drops the entries that it covers.
	Compact(id uint64)

	Leads(id uint64) bool
	Voters(id uint64) []string
	Machine(id uint64) *Machine
}

// Play runs a cluster through changes of its leader and members, crashes and snapshots, in a random order.
// It returns an error if the cluster makes no progress.
func Play(cluster Cluster, random *rand.Rand) error {
	s := &script{cluster: cluster, random: random, members: slices.Clone(Founders), spare: Nodes[len(Founders):]}
	for _, id := range s.members {
		cluster.Start(id)
	}
	s.write()

	steps := []func(){s.grow, s.replace, s.isolateLeader, s.isolateLeader, s.restartLeader, s.restartAny, s.compact}
	random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		if s.stall == nil {
			step()
			s.write()
		}
	}

	for _, id := range s.members {
		cluster.Crash(id)
	}
	return s.stall
}

type script struct {
	cluster  Cluster
	random   *rand.Rand
	members  []uint64
	spare    []uint64
	isolated uint64
	commands int
	stall    error
}

func commandText(number int) string { return fmt.Sprintf("command %d", number) }

// write proposes some commands, and waits until all connected members have applied them.
func (s *script) write() {
	first := s.commands + 1
	s.commands += 3 + s.random.IntN(3)
	last := commandText(s.commands)
	s.repeat(last, func(leader uint64) {
		for number := first; number <= s.commands; number++ {
			s.cluster.Propose(leader, commandText(number))
		}
	}, func(id uint64) bool { return s.cluster.Machine(id).endsWith(last) })
}

func (s *script) grow() {
	id := s.spare[0]
	s.spare = s.spare[1:]
	s.cluster.Start(id)
	s.members = append(s.members, id)
	s.repeat("the addition of "+Name(id), func(leader uint64) { s.cluster.Add(leader, id) }, s.knowsMembers)
}

// replace adds a member and removes one, which may be the leader.
func (s *script) replace() {
	s.grow()
	s.write()
	id := s.anyMember()
	s.repeat("the removal of "+Name(id), func(leader uint64) { s.cluster.Remove(leader, id) }, func(member uint64) bool {
		return member == id || !slices.Contains(s.cluster.Voters(member), Name(id))
	})
	s.members = slices.DeleteFunc(s.members, func(member uint64) bool { return member == id })
	s.cluster.Crash(id)
}

// isolateLeader leaves the leader with an entry that the next leader overwrites, or covers with a snapshot.
func (s *script) isolateLeader() {
	s.isolated = s.awaitLeader()
	s.cluster.Isolate(s.isolated)
	s.cluster.Propose(s.isolated, "lost")
	s.write()
	if s.random.IntN(2) == 0 {
		s.compact()
	}
	s.isolated = 0
	s.cluster.Isolate(0)
}

func (s *script) restartLeader() { s.restart(s.awaitLeader()) }

func (s *script) restartAny() { s.restart(s.anyMember()) }

func (s *script) restart(id uint64) {
	s.cluster.Crash(id)
	for range s.random.IntN(30) {
		s.cluster.Step()
	}
	s.cluster.Start(id)
}

func (s *script) compact() {
	for _, id := range s.connected() {
		s.cluster.Compact(id)
	}
}

func (s *script) anyMember() uint64 { return s.members[s.random.IntN(len(s.members))] }

func (s *script) connected() []uint64 {
	return slices.DeleteFunc(slices.Clone(s.members), func(id uint64) bool { return id == s.isolated })
}

func (s *script) knowsMembers(id uint64) bool { return len(s.cluster.Voters(id)) == len(s.members) }

func (s *script) awaitLeader() uint64 {
	found := s.members[0]
	s.repeat("a leader", func(leader uint64) { found = leader }, func(uint64) bool { return s.cluster.Leads(found) })
	return found
}

// repeat sends a request to the leader every second, until it is done on all connected members.
func (s *script) repeat(goal string, request func(leader uint64), isDone func(id uint64) bool) {
	var due time.Duration
	for now := time.Duration(0); now < 2*time.Minute; now += StepTime {
		members := s.connected()
		if !slices.ContainsFunc(members, func(id uint64) bool { return !isDone(id) }) {
			return
		}
		if leader := slices.IndexFunc(members, s.cluster.Leads); leader >= 0 && now >= due {
			request(members[leader])
			due = now + time.Second
		}
		s.cluster.Step()
	}
	s.stall = fmt.Errorf("waited two minutes for %s", goal)
}
