package threaded

import (
	"slices"
	"time"
)

// leadership is the state of a leader in one term. Its goroutines end when [Node.leadership] is another one.
type leadership struct {
	term int
	// next is the first index to send to each peer, and match the last one that the peer has confirmed.
	next, match map[int]int
	// wake makes the leader send before its next heartbeat.
	wake chan struct{}
}

func (n *Node) lead() {
	l := &leadership{term: n.state.Term, next: map[int]int{}, match: map[int]int{}, wake: make(chan struct{}, 1)}
	for _, peer := range n.config.Peers {
		l.next[peer] = n.state.Log.last() + 1
	}
	n.leadership = l
	// The entries of earlier terms are committed only with one of this term.
	n.append("")
	go n.runLeader(l)
}

func (n *Node) append(command string) {
	n.state.Log.Entries, n.unsaved = append(n.state.Log.Entries, Entry{n.state.Term, command}), true
	n.save()
	n.commitWhatQuorumHas()
}

func (n *Node) wakeLeader() {
	if n.has(BlockingWakeUp) {
		n.leadership.wake <- struct{}{}
		return
	}
	select {
	case n.leadership.wake <- struct{}{}:
	default:
	}
}

// runLeader calls all peers at each heartbeat, and after new entries.
func (n *Node) runLeader(l *leadership) {
	for n.stillLeads(l) {
		for _, peer := range n.config.Peers {
			go n.replicate(l, peer)
		}
		select {
		case <-l.wake:
		case <-time.After(n.config.Heartbeat):
		}
	}
}

func (n *Node) stillLeads(l *leadership) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leadership == l
}

// replicate calls a peer, and goes on while its replies show what else it lacks.
func (n *Node) replicate(l *leadership, peer int) {
	for again := true; again; {
		n.mu.Lock()
		if n.leadership != l {
			n.mu.Unlock()
			return
		}
		log, next := &n.state.Log, l.next[peer]
		var method string
		var request any
		var last int
		if snapshot := n.state.Snapshot; next <= log.Base {
			method, last = "InstallSnapshot", snapshot.Index
			request = &SnapshotRequest{Term: l.term, LastIndex: last, LastTerm: snapshot.Term, Data: snapshot.Data}
		} else {
			method, last = "AppendEntries", min(log.last(), next-1+n.config.BatchMax)
			request = &AppendRequest{
				Term: l.term, PrevIndex: next - 1, PrevTerm: log.term(next - 1), Entries: log.between(next-1, last), Commit: n.commit,
			}
		}
		n.mu.Unlock()

		if request, ok := request.(*AppendRequest); ok && n.has(TermAfterUnlock) {
			request.Term = n.state.Term
		}
		var reply FollowerReply
		again = n.config.Transport.Call(peer, method, request, &reply) == nil && n.onReply(l, peer, next, last, reply)
	}
}

// onReply takes the reply to a call with the entries from first to last. It returns whether the peer needs another call now.
func (n *Node) onReply(l *leadership, peer, first, last int, reply FollowerReply) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observe(reply.Term)
	n.save()
	if n.leadership != l {
		return false
	}
	// Replies come in any order, so an old one must not move the peer back.
	before := l.next[peer]
	if reply.Success {
		l.next[peer], l.match[peer] = max(before, last+1), max(l.match[peer], last)
		n.commitWhatQuorumHas()
	} else if first == before {
		l.next[peer] = reply.NextIndex
	}
	return l.next[peer] != before && l.next[peer] <= n.state.Log.last()
}

func (n *Node) commitWhatQuorumHas() {
	stored := []int{n.state.Log.last()}
	for _, peer := range n.config.Peers {
		stored = append(stored, n.leadership.match[peer])
	}
	slices.Sort(stored)
	if index := stored[len(stored)-n.quorum()]; n.state.Log.term(index) == n.state.Term {
		n.commitUpTo(index)
	}
}
