// Reports of the library's state in memory, which can be ahead of the Ready in progress.

package main

import "go.etcd.io/etcd/raft"

var roles = map[raft.StateType]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "pre_candidate",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// report tells Seaworthy what has changed since the last call.
func (n *node) report() {
	before, now := n.reported, n.status()
	role := now.RaftState
	if n.leads() && now.Term != before.Term {
		// The only voter wins its election within one call.
		role = raft.StateCandidate
	}
	if role != before.RaftState || now.Term != before.Term {
		n.act("role", object{"role": roles[role], "term": now.Term})
	}
	if now.Vote != raft.None && (now.Vote != before.Vote || now.Term != before.Term) {
		n.act("vote", object{"term": now.Term, "candidate": nodeID(now.Vote)})
	}
	if role != now.RaftState {
		n.act("role", object{"role": "leader", "term": now.Term})
	}
	n.reportLog()
	// The only voter commits an entry as it appends it. Nothing outside the library sees that before the entry is durable.
	if stable := n.stableIndex(); n.leads() && n.storage.configuration.hasOneVoter() && now.Commit > stable {
		now.Commit = stable
		if stable < before.Commit || n.log.at(stable).term != now.Term {
			now.Commit = before.Commit
		}
	}
	if now.Commit != before.Commit {
		n.act("committed", object{"index": now.Commit})
	}
	n.reported = now
}

func (n *node) reportLog() {
	if s := *n.unstableSnapshot; s != nil && s.Metadata.Index > n.log.base {
		installed := decodeSnapshot(*s)
		n.act("install", object{"snapshot": installed})
		n.log, n.compacted = outlineFrom(installed), installed.Index
		n.storage.snapshot, n.storage.configuration = installed, installed.Configuration
	}
	fresh := *n.unstableEntries
	for len(fresh) > 0 && fresh[0].Index <= n.log.last() && fresh[0].Term == n.log.at(fresh[0].Index).term {
		fresh = fresh[1:]
	}
	if len(fresh) == 0 {
		return
	}
	if fresh[0].Index <= n.log.last() {
		n.act("truncated", object{"first": fresh[0].Index})
	}
	for _, e := range fresh {
		n.log.put(e)
	}
	n.act("appended", object{"first": fresh[0].Index, "entries": n.log.convert(fresh)})
}

// stableIndex returns the last index that a leader has on its disk.
func (n *node) stableIndex() uint64 {
	if b := n.batch; b != nil && b.write <= n.durable && len(b.Entries) > 0 {
		return b.Entries[len(b.Entries)-1].Index
	}
	return n.log.last() - uint64(len(*n.unstableEntries))
}
