//go:build seaworthy_native

package client

import (
	"context"
	"sync"
	"time"
)

// grace is the time in which an operation must return after its context has ended. It is shorter than the pause of a workload
// after an error, so that the next task does not get a connection that blocks.
var grace = 2 * time.Millisecond

var (
	// unanswered has the numbers of the tasks without a result.
	unanswered     = map[int]bool{}
	unansweredLock sync.Mutex
)

// emitFor prints a message about a task, unless that has its result already.
func emitFor(task int, m message) {
	unansweredLock.Lock()
	defer unansweredLock.Unlock()
	if unanswered[task] {
		emit(m)
	}
	if m["result"] != nil {
		delete(unanswered, task)
	}
}

// runWithinLimit runs a task, and answers it if it ignores the end of its context. Watch has no limit.
func (c *Client[C]) runWithinLimit(t task, connections *pool[C]) {
	unansweredLock.Lock()
	unanswered[t.number] = true
	unansweredLock.Unlock()

	limit := t.limit
	switch t.operation {
	case "Watch":
		c.run(t, connections)
		return
	case "Read":
		limit *= time.Duration(max(len(t.numbers), 1))
	case "WatchFrom":
		limit += time.Duration(t.numbers[1])
	}

	timer := time.AfterFunc(limit+grace, func() { connections.abandon(t) })
	defer timer.Stop()
	c.run(t, connections)
}

// abandon answers a task that blocks, and replaces the connection of its route. The last user closes the old one.
func (p *pool[C]) abandon(t task) {
	unansweredLock.Lock()
	isOnlyClosing := !unanswered[t.number]
	unansweredLock.Unlock()
	if isOnlyClosing {
		return
	}

	to := route{node: t.node, isForWatch: t.operation == "WatchFrom"}
	p.lock.Lock()
	isConnected := p.open[to] != nil && p.open[to].users > 0
	if isConnected {
		delete(p.open, to)
	}
	p.lock.Unlock()

	if isConnected && t.operation == "WatchFrom" {
		reportResult(t, succeeded, result{})
	} else {
		reportResult(t, isUnknown, result{values: []string{context.DeadlineExceeded.Error()}})
	}
}
