package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// How a task ends.
const (
	succeeded = iota
	hadNoEffect
	isUnknown
	isUnconnected
)

// These do not change after the first task.
var (
	isRegistered bool
	founders     []Node
	users        []string
)

// A task is an operation that the simulator asks for.
type task struct {
	number int
	// operation is a field of Client, or the name of an administrative operation.
	operation            string
	node                 int
	limit                time.Duration
	key, expected, value string
	// numbers has the positions to read, the node that joins or is removed, a revision, a lifetime, 1 for a permission that is
	// granted, or the first position and the pause of a watch.
	numbers     []int
	transaction Transaction
	writeID     string
}

type result struct {
	writeID     string
	values      []string
	found       map[string]string
	position    uint64
	hasPosition bool
}

// A reporter passes on what a watch sees. A library may report from a goroutine that outlasts the watch, and nothing may follow
// the result.
type reporter struct {
	lock     lock
	task     int
	hasEnded bool
}

// reporterKey finds the reporter of a watch in its context.
type reporterKey struct{}

func (r *reporter) report(send func()) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if !r.hasEnded {
		send()
	}
}

// resultKey finds the result of a task in its context.
type resultKey struct{}

func (r *result) add(value string, err error) error {
	r.values = append(r.values, value)
	return err
}

func (r *result) addFlag(flag bool, err error) error {
	return r.add(strconv.FormatBool(flag), err)
}

func (r *result) addFound(found map[string]string, err error) error {
	r.found = found
	return err
}

// operations returns the names of the operations that the client has, in order.
func (c *Client[C]) operations() []string {
	return namesOfSet(map[string]bool{
		"Setup": c.Setup != nil, "Put": c.Put != nil, "Get": c.Get != nil, "CompareAndSwap": c.CompareAndSwap != nil,
		"Delete": c.Delete != nil, "Range": c.Range != nil, "RangeAt": c.RangeAt != nil, "Transact": c.Transact != nil,
		"Lease": c.Lease != nil, "Renew": c.Renew != nil, "Revoke": c.Revoke != nil,
		"Permit": c.Permit != nil, "Access": c.Access != nil,
		"Append": c.Append != nil, "Publish": c.Publish != nil, "Read": c.Read != nil,
		"Enqueue": c.Enqueue != nil, "Dequeue": c.Dequeue != nil, "Acknowledge": c.Acknowledge != nil,
		"Watch": c.Watch != nil, "WatchFrom": c.WatchFrom != nil,
		"State": c.State != nil, "Leader": c.Leader != nil, "Join": c.Join != nil, "Remove": c.Remove != nil,
	})
}

func namesOfSet(fields map[string]bool) []string {
	maps.DeleteFunc(fields, func(_ string, isSet bool) bool { return !isSet })
	return slices.Sorted(maps.Keys(fields))
}

func nodeAt(index int) Node {
	if node, ok := describedNode(index); ok {
		return node
	}
	id := index + 1
	return Node{Index: index, ID: id, Host: "node" + strconv.Itoa(index), IP: fmt.Sprintf("10.0.%d.%d", id>>8, id&0xff)}
}

// run executes a task, and reports its result.
func (c *Client[C]) run(t task, connections *pool[C]) {
	r := result{writeID: t.writeID}
	ctx, cancel := context.WithTimeout(context.WithValue(context.Background(), resultKey{}, &r), t.limit)
	defer cancel()

	to := route{node: t.node, isForWatch: t.operation == "Watch" || t.operation == "WatchFrom"}
	connection, err := connections.take(ctx, to)
	if err != nil {
		reportResult(t, isUnconnected, result{values: []string{"connect: " + err.Error()}})
		return
	}

	status := succeeded
	// On another connection than that of its Dequeue, the tag of a message could mean another message.
	if t.operation == "Acknowledge" && connections.swapMessage(connection, "") != t.value {
		status, r = hadNoEffect, result{values: []string{"no connection holds the message"}}
	} else if err := c.execute(ctx, connection.value, t, &r); err != nil {
		status, r = isUnknown, result{values: []string{err.Error()}}
		if errors.Is(err, ErrNoEffect) {
			status = hadNoEffect
		}
	} else if t.operation == "Dequeue" {
		connections.swapMessage(connection, r.values[0])
	}
	reportResult(t, status, r)
	connections.release(to, connection, status == isUnknown)
}

func (c *Client[C]) execute(ctx context.Context, to C, t task, r *result) error {
	switch t.operation {
	case "Setup":
		return c.Setup(ctx, to)
	case "Put":
		return c.Put(ctx, to, t.key, t.value)
	case "Get":
		return r.add(c.Get(ctx, to, t.key))
	case "CompareAndSwap":
		return r.add(c.CompareAndSwap(ctx, to, t.key, t.expected, t.value))
	case "Delete":
		return c.Delete(ctx, to, t.key)

	case "Range":
		return r.addFound(c.Range(ctx, to, t.key))
	case "RangeAt":
		return r.addFound(c.RangeAt(ctx, to, t.key, uint64(t.numbers[0])))
	case "Transact":
		return r.addFound(c.Transact(ctx, to, t.transaction))

	case "Lease":
		return r.add(c.Lease(ctx, to, t.key, t.value, time.Duration(t.numbers[0])))
	case "Renew":
		return r.addFlag(c.Renew(ctx, to, t.value))
	case "Revoke":
		return c.Revoke(ctx, to, t.value)
	case "Permit":
		return c.Permit(ctx, to, t.key, t.numbers[0] == 1)
	case "Access":
		return r.addFlag(c.Access(ctx, to, t.key))

	case "Enqueue":
		return c.Enqueue(ctx, to, t.value)
	case "Dequeue":
		return r.add(c.Dequeue(ctx, to))
	case "Acknowledge":
		return c.Acknowledge(ctx, to, t.value)

	case "Publish":
		return c.Publish(ctx, to, t.value)
	case "Append":
		position, err := c.Append(ctx, to, t.value)
		r.position, r.hasPosition = position, true
		return err
	case "Read":
		return c.read(to, t, r)
	case "Watch":
		return watch(context.Background(), t, 0, func(ctx context.Context, report func(Event)) error {
			return c.Watch(ctx, to, report)
		})
	case "WatchFrom":
		return watch(ctx, t, time.Duration(t.numbers[1]), func(ctx context.Context, report func(Event)) error {
			return c.WatchFrom(ctx, to, uint64(t.numbers[0]), report)
		})

	case "State":
		return r.add(c.State(ctx, to))
	case "Leader":
		return r.addFlag(c.Leader(ctx, to))
	case "join":
		return c.Join(ctx, to, nodeAt(t.numbers[0]))
	case "remove":
		return c.Remove(ctx, to, nodeAt(t.numbers[0]))
	}
	return c.Administer[t.operation](ctx, to)
}

// watch runs a watch that pauses after each event. It succeeds if it lasts until the end of its context.
func watch(ctx context.Context, t task, pause time.Duration, run func(context.Context, func(Event)) error) error {
	to := &reporter{task: t.number}
	ctx, cancel := context.WithCancel(context.WithValue(ctx, reporterKey{}, to))
	defer cancel()

	err := run(ctx, func(event Event) {
		to.report(func() { reportEvent(t.number, event) })
		if pause > 0 && ctx.Err() == nil {
			time.Sleep(pause)
		}
	})
	to.report(func() { to.hasEnded = true })

	if ctx.Err() != nil {
		return nil
	}
	return err
}

// read reads the positions of a task, each with the whole time limit.
func (c *Client[C]) read(to C, t task, r *result) error {
	for _, position := range t.numbers {
		ctx, cancel := context.WithTimeout(context.Background(), t.limit)
		err := r.add(c.Read(ctx, to, uint64(position)))
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}
