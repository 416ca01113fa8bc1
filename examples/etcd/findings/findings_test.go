// Package findings shows findings with the library alone. Each test passes while its finding exists.
package findings

import (
	"fmt"
	"io"
	"log"
	"math"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A member is a RawNode with the simplest application around it.
type member struct {
	*raft.RawNode
	disk  *raft.MemoryStorage
	state *pb.ConfState
	// The messages that no test has delivered yet.
	outbox []*pb.Message
	// The applied commands, each with its index and term.
	applied []string
	reads   int
	// Whether its append thread hangs.
	hasSlowDisk bool
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// start starts a member with an empty log.
func start(id uint64, config raft.Config, voters ...uint64) *member {
	m := &member{disk: raft.NewMemoryStorage(), state: &pb.ConfState{Voters: voters}}
	check(m.disk.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: m.state}}))

	config.ID = id
	config.Storage = m.disk
	config.ElectionTick = 10
	config.HeartbeatTick = 1
	config.MaxInflightMsgs = 100
	config.Logger = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
	var err error
	m.RawNode, err = raft.NewRawNode(&config)
	check(err)
	return m
}

// async is the configuration of most tests.
var async = raft.Config{AsyncStorageWrites: true, MaxSizePerMsg: math.MaxUint64}

func (m *member) work() {
	for m.HasReady() {
		ready := m.Ready()
		m.reads += len(ready.ReadStates)
		m.route(ready.Messages)
	}
}

func (m *member) route(messages []*pb.Message) {
	for _, message := range messages {
		switch message.GetTo() {
		case raft.LocalAppendThread:
			if !m.hasSlowDisk {
				check(m.disk.Append(message.Entries))
				m.route(message.Responses)
			}
		case raft.LocalApplyThread:
			m.apply(message.Entries)
			m.route(message.Responses)
		case m.BasicStatus().ID:
			check(m.Step(message))
		default:
			m.outbox = append(m.outbox, message)
		}
	}
}

func (m *member) apply(entries []*pb.Entry) {
	for _, e := range entries {
		if e.GetType() == pb.EntryConfChangeV2 {
			change := &pb.ConfChangeV2{}
			check(proto.Unmarshal(e.Data, change))
			m.state = m.ApplyConfChange(change)
		} else if e.Data != nil {
			m.applied = append(m.applied, fmt.Sprintf("%s at %d in term %d", e.Data, e.GetIndex(), e.GetTerm()))
		}
	}
}

// passTo delivers the waiting messages for one member, and returns how many there were.
func (m *member) passTo(to *member) int {
	m.work()
	all := m.outbox
	m.outbox = nil
	for _, message := range all {
		if message.GetTo() == to.BasicStatus().ID {
			check(to.Step(message))
		} else {
			m.outbox = append(m.outbox, message)
		}
	}
	return len(all) - len(m.outbox)
}

// settle exchanges messages between a leader and some followers until there are no more.
func settle(leader *member, followers ...*member) {
	for count := 1; count > 0; {
		count = 0
		for _, follower := range followers {
			count += leader.passTo(follower) + follower.passTo(leader)
		}
	}
}

func expectPanic(t *testing.T, text string, call func()) {
	defer func() {
		if cause := fmt.Sprint(recover()); !strings.Contains(cause, text) {
			t.Errorf("expected a panic with %q, but got %s", text, cause)
		}
	}()
	call()
}

// enterJoint begins a joint configuration in which no node has a new part.
var enterJoint = &pb.ConfChangeV2{
	Transition: new(pb.ConfChangeTransitionJointExplicit),
	Changes:    []*pb.ConfChangeSingle{{Type: new(pb.ConfChangeAddNode), NodeId: new(uint64(1))}},
}

func TestAMessageSizeOfZeroPanicsAtTheFirstCommit(t *testing.T) {
	only := start(1, raft.Config{AsyncStorageWrites: true}, 1)
	check(only.Campaign())
	expectPanic(t, "applying entry size (0-0)=0 not positive", only.work)
}

func TestTheSoleVoterOfAJointConfigurationServesNoRead(t *testing.T) {
	only := start(1, async, 1)
	check(only.Campaign())
	only.work()
	only.ReadIndex([]byte("served"))
	check(only.ProposeConfChange(enterJoint))
	only.work()

	only.ReadIndex([]byte("not served"))
	check(only.Propose([]byte("x")))
	for range 100 {
		only.Tick()
		only.work()
	}
	if only.reads != 1 || len(only.applied) != 1 {
		t.Errorf("served %d reads, and applied %q", only.reads, only.applied)
	}
}

func TestALeaderBeforeItsWriteMakesStateMachinesDiverge(t *testing.T) {
	first := start(1, async, 1, 2, 3)
	second := start(2, async, 1, 2, 3)
	third := start(3, async, 1, 2, 3)
	elect := func(candidate *member) {
		check(candidate.Campaign())
		candidate.passTo(second)
		candidate.passTo(third)
		second.passTo(candidate)
		third.passTo(candidate)
	}

	// Node 1 wins term 1 without its own vote. It probes node 2 again, now with x.
	first.hasSlowDisk = true
	elect(first)
	check(first.Propose([]byte("x")))
	first.work()
	first.outbox = nil
	first.Tick()
	first.passTo(second)
	second.passTo(first)
	first.work()

	// It crashes with an empty disk, and wins term 1 again. Then its old message arrives.
	restarted := start(1, async, 1, 2, 3)
	elect(restarted)
	check(restarted.Propose([]byte("y")))
	first.passTo(second)
	settle(restarted, second, third)

	if got := fmt.Sprint(second.applied, third.applied); got != "[x at 2 in term 1] [y at 2 in term 1]" {
		t.Errorf("the followers applied %s", got)
	}
}

func TestAChangeAfterALaterSnapshotPanics(t *testing.T) {
	leader := start(1, async, 1, 2, 3)
	fast := start(2, async, 1, 2, 3)
	slow := start(3, async, 1, 2, 3)
	check(leader.Campaign())
	settle(leader, fast, slow)
	check(leader.ProposeConfChange(enterJoint))
	settle(leader, fast, slow)

	// The apply thread of the slow node gets the entry that leaves the joint configuration.
	check(leader.ProposeConfChange(&pb.ConfChangeV2{}))
	leader.passTo(slow)
	slow.passTo(leader)
	leader.passTo(slow)
	waiting := slow.Ready().CommittedEntries

	// The node misses index 4, and gets a snapshot instead.
	check(leader.Propose([]byte("x")))
	settle(leader, fast)
	leader.outbox = nil
	_, err := leader.disk.CreateSnapshot(4, leader.state, nil)
	check(err)
	check(leader.disk.Compact(4))
	leader.ReportUnreachable(3)
	check(leader.Propose([]byte("y")))
	leader.passTo(slow)

	expectPanic(t, "can't leave a non-joint config", func() { slow.apply(waiting) })
}
