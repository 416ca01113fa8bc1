package threaded

// batch is work for the state machine, in the order of its fields.
type batch struct {
	// restore is nil unless the state machine is behind the snapshot.
	restore *Snapshot
	// entries follow the index after.
	after         int
	entries       []Entry
	takesSnapshot bool
}

func (n *Node) commitUpTo(index int) {
	if index > n.commit {
		n.commit = index
		n.hasWork.Signal()
	}
}

// TakeSnapshot asks for a snapshot of all that is committed, and returns at once.
func (n *Node) TakeSnapshot() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wantsSnapshot = true
	n.hasWork.Signal()
}

// runApplier is the only goroutine that uses the state machine.
func (n *Node) runApplier() {
	for {
		if work := n.nextBatch(); n.has(RacingAppliers) {
			go n.apply(work)
		} else {
			n.apply(work)
		}
	}
}

func (n *Node) nextBatch() batch {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.applied == n.commit && !n.wantsSnapshot {
		n.hasWork.Wait()
	}
	snapshot, interval := n.state.Snapshot, n.config.SnapshotAfter
	work := batch{after: max(n.applied, snapshot.Index)}
	if n.applied < snapshot.Index {
		work.restore = &snapshot
	}
	work.entries = n.state.Log.between(work.after, n.commit)
	work.takesSnapshot = n.wantsSnapshot || interval > 0 && n.commit-snapshot.Index >= interval
	n.applied, n.wantsSnapshot = n.commit, false
	return work
}

func (n *Node) apply(work batch) {
	if work.restore != nil {
		n.config.Machine.Restore(work.restore.Index, work.restore.Data)
	}
	for i, entry := range work.entries {
		n.config.Machine.Apply(work.after+1+i, entry.Command)
	}
	if work.takesSnapshot {
		n.compact(work.after+len(work.entries), n.config.Machine.Snapshot())
	}
}

// compact stores a snapshot of the state machine, unless a later one has come from the leader meanwhile.
func (n *Node) compact(index int, data []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if index <= n.state.Snapshot.Index {
		return
	}
	log := &n.state.Log
	n.state.Snapshot, n.unsaved = Snapshot{index, log.term(index), data}, true
	if base := index - n.config.SnapshotKeep; base > log.Base {
		log.compact(base, log.term(base))
	}
	n.save()
}
