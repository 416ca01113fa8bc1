// Reports of the library's state in memory, which can be ahead of the Ready in progress.

package main

import (
	"go.etcd.io/raft/v3"
	"seaworthy/node"
)

var roles = map[raft.StateType]node.Role{
	raft.StateFollower:     node.Follower,
	raft.StatePreCandidate: node.PreCandidate,
	raft.StateCandidate:    node.Candidate,
	raft.StateLeader:       node.Leader,
}

// report tells Seaworthy what has changed since the last call.
func (s *server) report() {
	before, now := s.reported, s.raw.BasicStatus()
	hasNewTerm := now.GetTerm() != before.GetTerm()
	if hasNewTerm || now.RaftState != before.RaftState {
		s.host.ReportRole(roles[now.RaftState], now.GetTerm())
	}
	if now.GetVote() != raft.None && (hasNewTerm || now.GetVote() != before.GetVote()) {
		s.host.ReportVote(now.GetTerm(), now.GetVote())
	}
	s.reportLog()
	if now.GetCommit() != before.GetCommit() {
		s.host.ReportCommitted(now.GetCommit())
	}
	s.reported = now
}

func (s *server) reportLog() {
	if snapshot := *s.unstableSnapshot; snapshot.GetMetadata().GetIndex() > s.log.base {
		installed := decodeSnapshot(snapshot)
		s.host.Install(installed)
		s.log = outlineFrom(installed)
		s.snapshot = installed
		s.configuration = installed.Configuration
		s.compacted = installed.Index
		s.applies.reached = installed.Index
	}
	fresh := *s.unstableEntries
	for len(fresh) > 0 && s.log.has(fresh[0]) {
		fresh = fresh[1:]
	}
	if len(fresh) == 0 {
		return
	}
	first := fresh[0].GetIndex()
	if first <= s.log.last() {
		s.host.ReportTruncated(first)
	}
	for _, e := range fresh {
		s.log.put(e)
	}
	s.host.ReportAppended(first, s.log.convert(fresh))
}
