package client

import (
	"context"
	"errors"
	"fmt"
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
)

// A task is an operation that the simulator asks for.
type task struct {
	number int
	// operation is a field of Client, or the name of an administrative operation.
	operation            string
	node                 int
	limit                time.Duration
	key, expected, value string
	// numbers has the positions to read, or the node that joins or is removed.
	numbers []int
}

type result struct {
	values      []string
	position    uint64
	hasPosition bool
}

// resultKey finds the result of a task in its context.
type resultKey struct{}

func (r *result) add(value string, err error) error {
	r.values = append(r.values, value)
	return err
}

func nodeAt(index int) Node {
	id := index + 1
	return Node{Index: index, ID: id, Host: "node" + strconv.Itoa(index), IP: fmt.Sprintf("10.0.%d.%d", id>>8, id&0xff)}
}

// run executes a task, and reports its result.
func (c *Client[C]) run(t task, connections *pool[C]) {
	var r result
	ctx, cancel := context.WithTimeout(context.WithValue(context.Background(), resultKey{}, &r), t.limit)
	defer cancel()

	to := route{node: t.node, isForWatch: t.operation == "Watch"}
	connection, err := connections.take(ctx, to)
	if err != nil {
		reportResult(t, isUnconnected, result{values: []string{"connect: " + err.Error()}})
		return
	}

	status := succeeded
	if err := c.execute(ctx, connection.value, t, &r); err != nil {
		status, r = isUnknown, result{values: []string{err.Error()}}
		if errors.Is(err, ErrNoEffect) {
			status = hadNoEffect
		}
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

	case "Append":
		position, err := c.Append(ctx, to, t.value)
		r.position, r.hasPosition = position, true
		return err
	case "Read":
		return c.read(to, t, r)
	case "Watch":
		return c.watch(to, t)

	case "State":
		return r.add(c.State(ctx, to))
	case "Leader":
		leads, err := c.Leader(ctx, to)
		return r.add(strconv.FormatBool(leads), err)
	case "join":
		return c.Join(ctx, to, nodeAt(t.numbers[0]))
	case "remove":
		return c.Remove(ctx, to, nodeAt(t.numbers[0]))
	}
	return c.Administer[t.operation](ctx, to)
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
