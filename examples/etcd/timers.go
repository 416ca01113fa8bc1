// Seaworthy's timers in place of ticks. The library would draw its timeouts from crypto/rand.
//
// Before each event, the adapter sets the count of ticks to say whether a timeout has passed.
// If the count is 0 afterwards, the library has reset it, and the timer starts again.

package main

import (
	"time"

	"go.etcd.io/raft/v3"
	"seaworthy/node"
)

// electionTicks is the shortest election timeout. The library draws one below twice this value.
const electionTicks = 1 << 20

type timers struct {
	// When the library last reset its count.
	resetAt time.Duration
	// Whether the election timer has fired since.
	expired bool
}

func (s *server) setTicks(event node.Event) {
	*s.electionElapsed, *s.heartbeatElapsed = 1, 0
	switch {
	case event == node.HeartbeatTimer:
		*s.heartbeatElapsed = electionTicks
	case event == node.ElectionTimer:
		*s.electionElapsed, s.timers.expired = 2*electionTicks, true
	case !s.leads() && (s.timers.expired || s.host.Now() >= s.timers.resetAt+s.options.ElectionTimeout[0]):
		// With CheckQuorum, the node answers vote requests again from here on.
		*s.electionElapsed = electionTicks
	}
}

func (s *server) fire(timer node.Timer) {
	if timer == node.BatchTimer {
		s.isBatching = false
		return
	}
	s.reportLateSnapshots()
	s.raw.Tick()
	if timer == node.ElectionTimer {
		s.handOverIfRemoved()
	}
}

// beat makes the leader send heartbeats now.
func (s *server) beat() {
	*s.heartbeatElapsed = electionTicks
	s.raw.Tick()
}

func (s *server) startTimers() {
	s.timers.resetAt = s.host.Now()
	s.host.SetTimer(node.ElectionTimer, s.options.ElectionTimeout[0], s.options.ElectionTimeout[1])
}

func (s *server) setTimers(event node.Event, before raft.BasicStatus) {
	now, wasReset := s.reported, *s.electionElapsed == 0
	if wasReset {
		s.timers = timers{resetAt: s.host.Now()}
	}
	shortest, longest := s.options.ElectionTimeout[0], s.options.ElectionTimeout[1]
	led := before.RaftState == raft.StateLeader
	if s.leads() {
		// The leader's timer checks the quorum and ends a transfer.
		longest = shortest
		if !led || event == node.HeartbeatTimer {
			s.host.SetTimer(node.HeartbeatTimer, s.options.Heartbeat, s.options.Heartbeat)
		}
	} else if led {
		s.host.CancelTimer(node.HeartbeatTimer)
	}
	hasNewRole := before.RaftState != now.RaftState || before.GetTerm() != now.GetTerm()
	if event == node.ElectionTimer || wasReset && hasNewRole {
		s.host.SetTimer(node.ElectionTimer, shortest, longest)
	} else if wasReset {
		s.host.RearmTimer(node.ElectionTimer)
	}
}
