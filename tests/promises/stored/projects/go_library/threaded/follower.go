package threaded

// AppendRequest has the entries after the one with PrevIndex and PrevTerm. Without entries it is a heartbeat.
type AppendRequest struct {
	Term                int
	PrevIndex, PrevTerm int
	Entries             []Entry
	Commit              int
}

// SnapshotRequest has a whole snapshot, for a follower that needs entries which the leader has compacted.
type SnapshotRequest struct {
	Term                int
	LastIndex, LastTerm int
	Data                []byte
}

// FollowerReply answers both requests of a leader.
type FollowerReply struct {
	Term    int
	Success bool
	// NextIndex is the first entry to send after a refusal.
	NextIndex int
}

// follow accepts the sender of a request as the leader, unless its term is over.
func (n *Node) follow(term int, reply *FollowerReply) bool {
	n.observe(term)
	if reply.Term = n.state.Term; term < n.state.Term {
		return false
	}
	n.votes = 0
	n.postponeElection()
	return true
}

// AppendEntries serves a leader.
func (n *Node) AppendEntries(request *AppendRequest, reply *FollowerReply) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.follow(request.Term, reply) {
		return nil
	}
	switch log, prev := &n.state.Log, request.PrevIndex; {
	case prev > log.last():
		reply.NextIndex = log.last() + 1
	case prev > log.Base && log.term(prev) != request.PrevTerm:
		reply.NextIndex = n.startOfConflict(prev)
	default:
		n.unsaved = log.merge(prev, request.Entries) || n.unsaved
		n.commitUpTo(min(request.Commit, prev+len(request.Entries)))
		reply.Success = true
	}
	if n.has(ReplyBeforeWrite) && n.unsaved {
		go func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.save()
		}()
		return nil
	}
	n.save()
	return nil
}

// startOfConflict returns the first uncommitted index with the term of a conflicting entry. The leader then skips that term.
func (n *Node) startOfConflict(index int) int {
	term := n.state.Log.term(index)
	for n.state.Log.term(index-1) == term && (index-1 > n.commit || n.has(EndlessSearch)) {
		index--
	}
	return index
}

// InstallSnapshot serves a leader.
func (n *Node) InstallSnapshot(request *SnapshotRequest, reply *FollowerReply) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply.Success = n.follow(request.Term, reply)
	if reply.Success && request.LastIndex > n.commit {
		n.state.Snapshot, n.unsaved = Snapshot{request.LastIndex, request.LastTerm, request.Data}, true
		n.state.Log.compact(request.LastIndex, request.LastTerm)
		// The applier restores it, once it has finished the entries that it has taken.
		n.commitUpTo(request.LastIndex)
		if n.has(RestoreInHandler) {
			n.config.Machine.Restore(request.LastIndex, request.Data)
			n.applied = request.LastIndex
		}
	}
	n.save()
	return nil
}
