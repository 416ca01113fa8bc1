// Seaworthy's timers in place of ticks. The library would draw its timeouts from a source that the wall clock seeds.
//
// Before each event, the adapter sets the count of ticks to say whether a timeout has passed. If the count is 0 afterwards, the
// library has reset it, and the timer starts again.

package main

import "go.etcd.io/etcd/raft"

// electionTicks is the shortest election timeout. The library draws one below twice this value.
const electionTicks = 1 << 20

type timers struct {
	// When the library last reset its count.
	resetAt uint64
	// Whether the election timer has fired since.
	expired bool
}

func (n *node) setTicks(e *event) {
	*n.electionElapsed, *n.heartbeatElapsed = 1, 0
	switch {
	case e.Timer == "heartbeat":
		*n.heartbeatElapsed = electionTicks
	case e.Timer == "election":
		*n.electionElapsed, n.timers.expired = 2*electionTicks, true
	case !n.leads() && (n.timers.expired || e.Now >= n.timers.resetAt+n.options.ElectionTimeout[0]):
		// With CheckQuorum, the node answers vote requests again from here on.
		*n.electionElapsed = electionTicks
	}
}

func (n *node) setTimers(e *event, before raft.BasicStatus) {
	now, wasReset := n.status(), *n.electionElapsed == 0 || e.Event == "start"
	if wasReset {
		n.timers = timers{resetAt: e.Now}
	}
	shortest, longest := n.options.ElectionTimeout[0], n.options.ElectionTimeout[1]
	led := before.RaftState == raft.StateLeader
	if n.leads() {
		// The leader's timer checks the quorum and ends a transfer.
		longest = shortest
		if !led || e.Timer == "heartbeat" {
			n.act("set_timer", object{"timer": "heartbeat", "min_ns": n.options.Heartbeat, "max_ns": n.options.Heartbeat})
		}
	} else if led {
		n.act("cancel_timer", object{"timer": "heartbeat"})
	}
	hasNewRole := before.RaftState != now.RaftState || before.Term != now.Term
	if e.Event == "start" || e.Timer == "election" || wasReset && hasNewRole {
		n.act("set_timer", object{"timer": "election", "min_ns": shortest, "max_ns": longest})
	} else if wasReset {
		n.act("rearm_timer", object{"timer": "election"})
	}
}
