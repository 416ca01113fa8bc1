package confirm

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

// TestHalfWrittenVote elects a leader that lacks a committed entry.
//
// The library stores a vote in two writes: the term, then the candidate. A crash between them pairs the new term with the
// candidate of an older vote. The node takes that candidate's request for a repeated one, and grants it without comparing logs.
func TestHalfWrittenVote(t *testing.T) {
	const preVote = false
	cl := newCluster(t, preVote)
	a, b, c := cl.nodes["a"], cl.nodes["b"], cl.nodes["c"]
	asks := func(m message, voter *node) bool { return is[raft.RequestVoteRequest](m) && m.to == voter }

	// Term 2: c votes for b.
	cl.deliver(func(m message) bool { return !asks(m, a) })
	cl.campaign(b)
	cl.awaitLeader(b)
	cl.write(b, "old")

	// Term 3: a wins without c's vote, and commits an entry without b.
	cl.transfer(b, a, func(m message) bool { return !asks(m, c) })
	cl.awaitLeader(a)
	cl.deliver(func(m message) bool { return !asks(m, c) && m.within(a, c) })
	index := cl.write(a, "new")

	// Term 4: c starts an election, and crashes between the two writes of its own vote. Then a stops, and c restarts.
	crashed := c.store.crashAtVote()
	cl.transfer(a, c, func(message) bool { return false })
	receive(t, crashed, "c never wrote LastVoteCand, so it could not crash between the two writes of a vote")
	cl.await("the shutdown of c", c.Shutdown())
	a.Shutdown()
	cl.start(c)

	// Also in term 4: b, which has missed all of this, starts an election.
	votes := make(chan bool, 1)
	cl.deliver(func(m message) bool {
		if vote, ok := m.body.(*raft.RequestVoteResponse); ok && m.from == c && m.to == b {
			votes <- vote.Granted
		}
		return m.within(b, c)
	})
	cl.campaign(b)
	if !receive(t, votes, "c did not answer b's request for a vote") {
		t.Fatal("the bug is absent: c refused to vote for b, whose log lacks a committed entry")
	}
	cl.awaitLeader(b)

	for _, n := range []*node{b, c} {
		var entry raft.Log
		if n.store.GetLog(index, &entry) == nil && string(entry.Data) == "new" {
			t.Fatalf("the bug is absent: %s has the committed entry %d", n.id, index)
		}
	}
	expectStaleRead(t, b, b.VerifyLeader())
	t.Logf("b leads without the committed entry %d, and has deleted it from the log of c", index)
}

// TestNonVoterConfirmsStaleRead reads an overwritten value from a deposed leader that reaches only a non-voter.
//
// VerifyLeader needs as many confirmations as a majority of the voters, but counts those of non-voters too.
func TestNonVoterConfirmsStaleRead(t *testing.T) {
	const preVote = true
	cl := newCluster(t, preVote, "d")
	a, b, c, d := cl.nodes["a"], cl.nodes["b"], cl.nodes["c"], cl.nodes["d"]
	cl.campaign(a)
	cl.awaitLeader(a)
	cl.write(a, "old")

	// The network splits during a transfer, so a does not learn that b has won.
	cl.transfer(a, b, func(m message) bool { return m.within(a, d) || m.within(b, c) })
	cl.awaitLeader(b)
	cl.write(b, "new")

	expectStaleRead(t, a, a.VerifyLeader())
}

// TestOldReplyConfirmsRead reads an overwritten value from a deposed leader that receives one delayed reply.
//
// VerifyLeader counts every successful reply that arrives after the call, even if its request was sent before the call.
func TestOldReplyConfirmsRead(t *testing.T) {
	const preVote = true
	cl := newCluster(t, preVote)
	a, b, c := cl.nodes["a"], cl.nodes["b"], cl.nodes["c"]
	cl.campaign(a)
	cl.awaitLeader(a)
	cl.write(a, "old")

	// The network holds one reply of c, from the time when a really is the leader.
	held, released := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	var holding atomic.Bool
	cl.deliver(func(m message) bool {
		if reply, ok := m.body.(*raft.AppendEntriesResponse); ok && reply.Success && m.from == c && !holding.Swap(true) {
			close(held)
			<-released
		}
		return true
	})
	receive(t, held, "c sent no reply to a")

	// The network isolates a during a transfer, so a does not learn that b has won.
	verifying := make(chan struct{})
	sawHeartbeat := sync.OnceFunc(func() { close(verifying) })
	cl.transfer(a, b, func(m message) bool {
		// With these timeouts, only VerifyLeader causes a heartbeat.
		if request, ok := m.body.(*raft.AppendEntriesRequest); ok && m.from == a && m.to == c && isHeartbeat(request) {
			sawHeartbeat()
		}
		return m.within(b, c)
	})
	cl.awaitLeader(b)
	cl.write(b, "new")

	// The read begins. Its heartbeats are lost, and then the old reply arrives.
	verified := a.VerifyLeader()
	receive(t, verifying, "VerifyLeader sent no heartbeat to c")
	release()
	expectStaleRead(t, a, verified)
}

func isHeartbeat(request *raft.AppendEntriesRequest) bool {
	return request.PrevLogEntry == 0 && len(request.Entries) == 0
}

// expectStaleRead completes a consistent read that began after the write of "new" was acknowledged. It must return "old".
func expectStaleRead(t *testing.T, n *node, verified raft.Future) {
	t.Helper()
	if err := result(verified); err != nil {
		t.Fatalf("the bug is absent: VerifyLeader did not confirm %s as the leader: %v", n.id, err)
	}
	if value := n.register.Load(); value != "old" {
		t.Fatalf("the bug is absent: %s read %q, which is not the overwritten value", n.id, value)
	}
	t.Logf(`%s passed VerifyLeader and read "old", after the write of "new" was acknowledged`, n.id)
}
