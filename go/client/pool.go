package client

import "context"

// A route says what a connection is for. A watch has its own, which the errors of other operations do not replace.
type route struct {
	node       int
	isForWatch bool
}

type connection[C any] struct {
	value C
	// users is the number of operations in progress on it.
	users int
	// message is the result of its last Dequeue, unless that is acknowledged.
	message string
}

// A pool has the connections that new operations use.
type pool[C any] struct {
	// lock guards open, and the users and the message of each connection. No function of the client runs under it.
	lock   lock
	client *Client[C]
	open   map[route]*connection[C]
}

// take returns the connection of a route, and connects if there is none.
func (p *pool[C]) take(ctx context.Context, to route) (*connection[C], error) {
	p.lock.Lock()
	taken := p.open[to]
	if taken == nil {
		p.lock.Unlock()
		value, err := p.client.Connect(ctx, nodeAt(to.node))
		if err != nil {
			return nil, err
		}

		taken = &connection[C]{value: value}
		p.lock.Lock()
		// Another operation may have connected meanwhile.
		if p.open[to] == nil {
			p.open[to] = taken
		}
	}

	taken.users++
	p.lock.Unlock()
	return taken, nil
}

// swapMessage sets the message that a connection holds, and returns the one before.
func (p *pool[C]) swapMessage(taken *connection[C], message string) string {
	p.lock.Lock()
	defer p.lock.Unlock()
	before := taken.message
	taken.message = message
	return before
}

// release ends a use of a connection. The last user closes one that is replaced.
func (p *pool[C]) release(to route, taken *connection[C], hasFailed bool) {
	p.lock.Lock()
	taken.users--
	if p.client.Close == nil {
		p.lock.Unlock()
		return
	}

	if hasFailed && p.open[to] == taken {
		delete(p.open, to)
	}
	isUnused := taken.users == 0 && p.open[to] != taken
	p.lock.Unlock()

	if isUnused {
		p.client.Close(taken.value)
	}
}
