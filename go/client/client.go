// Package client tells Seaworthy how to use a whole server, through the server's own client library.
//
// Call [Register] in an init function. The simulator runs several copies of the package, each on a machine of its own. It chooses
// the operations and the nodes to ask, and checks the results. See `seaworthy-go manual server-reference`.
//
// An error or a timeout means that the outcome of an operation is unknown, unless the error is [ErrNoEffect]. So never retry a
// write that may have had an effect: it could take effect twice. A panic ends the run as an error of this file.
package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Client has the operations of a server, on connections of the type C. It needs Connect, and also Put and Get for a key-value
// store, Append and Read for a log, or Enqueue and Dequeue for a queue.
//
// Keys and values are texts in ASCII, and short unless ValueMax is set. No value is empty, so "" stands for none. The context of
// an operation ends at its time limit. Several operations may use one connection at the same time.
type Client[C any] struct {
	// Connect returns a connection to one node. It is called again if it fails, and the connection must outlast the context.
	Connect func(ctx context.Context, node Node) (C, error)
	// Close closes a connection. If it is set, a connection is replaced after an operation with an unknown outcome. Without it,
	// the connection must recover by itself. The native engine always replaces one on which an operation outlasts its context.
	Close func(c C)
	// Setup prepares a new cluster, for example by creating a table. It is tried on each node in turn until it succeeds.
	Setup func(ctx context.Context, c C) error

	// Put sets the value of a key.
	Put func(ctx context.Context, c C, key, value string) error
	// Get returns the value of a key, or "".
	Get func(ctx context.Context, c C, key string) (string, error)
	// CompareAndSwap sets the value of a key if it is the expected one. It returns the value that it found, so it returns expected
	// after a swap. If the server does not say which other value it found, return ErrNoEffect.
	CompareAndSwap func(ctx context.Context, c C, key, expected, value string) (found string, err error)
	// Delete removes a key, if it exists.
	Delete func(ctx context.Context, c C, key string) error

	// Range returns the keys that begin with a prefix, with their values. They must be current, and from one instant.
	Range func(ctx context.Context, c C, prefix string) (map[string]string, error)
	// RangeAt returns them as they were at a revision, or an error if that is compacted or in the future.
	RangeAt func(ctx context.Context, c C, prefix string, revision uint64) (map[string]string, error)
	// Transact runs a transaction, and returns the values that it has read. If the server aborts it without reading, return
	// ErrNoEffect.
	Transact func(ctx context.Context, c C, t Transaction) (found map[string]string, err error)

	// Lease writes a key that is removed after a lifetime of whole seconds. It returns a name for the lease.
	Lease func(ctx context.Context, c C, key, value string, lifetime time.Duration) (lease string, err error)
	// Renew renews a lease for its whole lifetime. It returns false if the lease has ended.
	Renew func(ctx context.Context, c C, lease string) (isAlive bool, err error)
	// Revoke ends a lease, and removes its key.
	Revoke func(ctx context.Context, c C, lease string) error

	// Permit grants one of the [Users] a permission, or withdraws it.
	Permit func(ctx context.Context, c C, user string, isAllowed bool) error
	// Access does something as a user that needs this permission, and returns whether the server has allowed it. It must see every
	// earlier Permit, and must change no key of other operations.
	Access func(ctx context.Context, c C, user string) (isAllowed bool, err error)

	// Append adds a value to the end of the log, and returns its position.
	Append func(ctx context.Context, c C, value string) (position uint64, err error)
	// Publish takes the place of Append if the server names no position. Positions must then begin at 1.
	Publish func(ctx context.Context, c C, value string) error
	// Read returns the value at a position of the log, or "".
	Read func(ctx context.Context, c C, position uint64) (string, error)

	// Enqueue adds a message to the queue, and waits until the server confirms it.
	Enqueue func(ctx context.Context, c C, value string) error
	// Dequeue takes one message from the queue, or returns "" if none is ready. Without Acknowledge, it also removes the message.
	Dequeue func(ctx context.Context, c C) (string, error)
	// Acknowledge removes the message that the last Dequeue on this connection has returned.
	Acknowledge func(ctx context.Context, c C, value string) error

	// StaleReads says that Get or Read may return an old state, such as that of a follower. Only the reads at the end of a run
	// must then show every acknowledged write.
	StaleReads bool
	// Consecutive says that positions or revisions rise by one, so that a watch must see every number.
	Consecutive bool
	// Redelivers says that a watch of the log may report an entry again, and out of order. In the end it must report each one.
	// For a queue, it says that a removed message may come again.
	Redelivers bool
	// Ordered says that a queue first delivers its messages in the order of their enqueues.
	Ordered bool
	// Cumulative says that Acknowledge also removes all earlier messages of the queue.
	Cumulative bool
	// Detaches says that a new lease on a key replaces its value, and detaches the key from its earlier lease.
	// The workload then gives some keys one lease after another.
	Detaches bool
	// Deduplicates says that the server executes a write only once, and repeats its answer, if it gets it again with the same
	// [WriteID]. The simulator then repeats some writes whose outcome is unknown.
	Deduplicates bool
	// ValueMax is the most bytes in a value. If it is set, some runs write large values.
	ValueMax int
	// Settings names the settings of the table that the client reads with [Setting]. The Go engine ignores it.
	Settings []string

	// Watch reports the changes of all keys, or the entries of the log, in order and without gaps. It may begin anywhere, and has
	// no time limit. When it returns, a new watch begins.
	Watch func(ctx context.Context, c C, report func(Event)) error
	// WatchFrom does the same from a position on, which may be in the future, until its context ends. It returns an error if the
	// server no longer has that position. Several may run at the same time.
	WatchFrom func(ctx context.Context, c C, position uint64, report func(Event)) error
	// State returns the data of the connection's own node, or a hash of them. All nodes of a quiet cluster must have the same.
	State func(ctx context.Context, c C) (string, error)
	// Leader returns whether the connection's own node believes that it leads. Scenarios can then name the leader.
	Leader func(ctx context.Context, c C) (bool, error)

	// Administer has operations that change no value, such as "compact" or "snapshot", for the connection's own node. A name has
	// lower-case letters, digits and _.
	Administer map[string]func(ctx context.Context, c C) error
	// Join adds a node to the cluster, through a connection to a member. The node then starts with an empty disk.
	Join func(ctx context.Context, c C, node Node) error
	// Remove removes a node from the cluster, through a connection to a member. The node may then exit.
	Remove func(ctx context.Context, c C, node Node) error
}

// Node is a machine that runs the server.
type Node struct {
	// Index counts from 0, as scenarios do, and ID from 1.
	Index, ID int
	// Host is its name, such as "node0", and IP its address.
	Host, IP string
	// Role is empty if the table has no roles.
	Role string
}

// Event is a change that a watch sees.
type Event struct {
	// Position is the position in the log, or the revision of the store after the change.
	Position uint64
	// Key is empty for a log, and Value for a deletion.
	Key, Value string
}

// Transaction reads keys, and then writes keys if all its conditions hold. All that happens at one instant, with one revision.
type Transaction struct {
	// Reads has the keys to read, whether the conditions hold or not. It includes those of the conditions.
	Reads []string
	// Conditions has the values that keys must have, or "" for one that must be absent. Writes has the new values.
	Conditions, Writes []Pair
}

// Pair is a key with a value.
type Pair struct{ Key, Value string }

// ErrNoEffect says that an operation has certainly had no effect, and never will: for example, the node has answered that it does
// not lead. An error may wrap it.
var ErrNoEffect = errors.New("no effect")

// Register makes a client the one that the simulator runs. Call it once, in an init function.
func Register[C any](c Client[C]) {
	if isRegistered {
		panic("client.Register was called twice")
	}
	if c.Connect == nil {
		panic("client.Register needs Client.Connect")
	}

	isRegistered = true
	serve(c)
}

// Founders returns the nodes with which the cluster begins. Init functions cannot call it.
func Founders() []Node { return append([]Node(nil), founders...) }

// Users returns the users that Setup must create, without their permission. Only a run that uses Permit has any.
func Users() []string { return append([]string(nil), users...) }

// WriteID returns the identifier of the write of ctx, if the client has Deduplicates.
func WriteID(ctx context.Context) string {
	if result, ok := ctx.Value(resultKey{}).(*result); ok {
		return result.writeID
	}
	return ""
}

// Progress reports that the server claims to have sent the watch of ctx all changes up to a position.
func Progress[N ~int | ~int64 | ~uint64](ctx context.Context, position N) {
	if reporter, ok := ctx.Value(reporterKey{}).(*reporter); ok {
		reporter.report(func() { reportProgress(reporter.task, uint64(position)) })
	}
}

// Revision reports the revision of the whole store that the operation of ctx has made or read. The simulator checks that
// revisions never go back, and that each write has a new one.
func Revision[N ~int | ~int64 | ~uint64](ctx context.Context, revision N) {
	if result, ok := ctx.Value(resultKey{}).(*result); ok {
		result.position, result.hasPosition = uint64(revision), true
	}
}

// Assert fails the run, as a failure of the server, unless a condition holds. Failures with the same name count as one kind, so
// put values into the details.
func Assert(holds bool, name string, details ...any) {
	if !holds {
		line := fmt.Sprintln(details...)
		reportAssertion(name, line[:len(line)-1])
	}
}
