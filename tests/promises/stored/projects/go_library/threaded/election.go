package threaded

import (
	"math/rand/v2"
	"time"
)

// VoteRequest asks for a vote.
type VoteRequest struct {
	Term, Candidate     int
	LastIndex, LastTerm int
}

// VoteReply answers a [VoteRequest].
type VoteReply struct {
	Term    int
	Granted bool
}

func (n *Node) postponeElection() {
	n.deadline = time.Now().Add(n.config.ElectionMin + rand.N(n.config.ElectionMax-n.config.ElectionMin+1))
}

// runTicker starts an election whenever the deadline passes.
func (n *Node) runTicker() {
	for {
		n.mu.Lock()
		if !time.Now().Before(n.deadline) {
			if n.leadership == nil {
				n.campaign()
			}
			n.postponeElection()
		}
		deadline := n.deadline
		n.mu.Unlock()
		time.Sleep(time.Until(deadline))
	}
}

func (n *Node) campaign() {
	n.observe(n.state.Term + 1)
	n.state.Vote, n.state.HasVoted = n.config.ID, true
	n.save()
	last := n.state.Log.last()
	request := VoteRequest{Term: n.state.Term, Candidate: n.config.ID, LastIndex: last, LastTerm: n.state.Log.term(last)}
	for _, peer := range n.config.Peers {
		go n.askForVote(peer, request)
	}
	n.countVote()
}

func (n *Node) askForVote(peer int, request VoteRequest) {
	var reply VoteReply
	if n.config.Transport.Call(peer, "RequestVote", &request, &reply) != nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observe(reply.Term)
	n.save()
	isCurrent := request.Term == n.state.Term
	if n.has(StaleVote) {
		isCurrent = true
	}
	if reply.Granted && isCurrent && n.votes > 0 {
		n.countVote()
	}
}

func (n *Node) countVote() {
	if n.votes++; n.votes == n.quorum() {
		n.votes = 0
		n.lead()
	}
}

// RequestVote serves a candidate.
func (n *Node) RequestVote(request *VoteRequest, reply *VoteReply) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observe(request.Term)
	last := n.state.Log.last()
	lastTerm := n.state.Log.term(last)
	isUpToDate := request.LastTerm > lastTerm || request.LastTerm == lastTerm && request.LastIndex >= last
	isFree := !n.state.HasVoted || n.state.Vote == request.Candidate
	if request.Term == n.state.Term && isFree && isUpToDate {
		n.state.Vote, n.state.HasVoted, n.unsaved = request.Candidate, true, true
		n.postponeElection()
		reply.Granted = true
	}
	reply.Term = n.state.Term
	n.save()
	return nil
}
