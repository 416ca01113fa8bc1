// Package node runs a Raft that is a pure state machine under `seaworthy --node-command`.
//
// It speaks the node protocol, so a program needs only a [Node], a function that starts one, and a call of [Main].
// `seaworthy manual node-protocol` has the rules for each event and action.
//
// A node must be deterministic. It takes time from [Host.Now] and randomness from [Start.Seed], starts no goroutines, and does
// not act in the order of a map. One process runs many nodes, so they must share no state. Standard output belongs to the
// protocol: write debug output to standard error.
package node

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
)

const (
	protocolVersion = 1
	bufferSize      = 64 << 10
)

// A Node is one member of the cluster, from its start to its crash.
type Node interface {
	// Handle handles one event, and acts through the node's [Host]. A panic crashes only this node, and is a finding.
	Handle(event Event)
	// Leader returns the leader that the node knows of, or [None].
	Leader() ID
}

// A StartFunc starts a node from its disk: at the beginning of a run, and after each crash. The node keeps the host.
type StartFunc func(start *Start, host *Host) Node

// Main serves standard input and output until the input ends. After an error, it exits with code 1.
//
// On Linux, other goroutines may not run while it waits for an event. A program that needs them calls [Serve].
func Main(declaration Declaration, start StartFunc) {
	// Seaworthy starts one process for each core. More threads would only wake each other.
	runtime.GOMAXPROCS(1)
	if err := Serve(newPipe(os.Stdin), newPipe(os.Stdout), declaration, start); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Serve answers each line of in with one line to out. It returns nil when in ends.
func Serve(in io.Reader, out io.Writer, declaration Declaration, start StartFunc) error {
	s := server{declaration: declaration, start: start, slots: map[int]slot{}, answer: newEncoder(), none: None}
	if slices.Contains(declaration.Conventions, IDsFromOne) {
		s.none = 0
	}
	answers := bufio.NewWriterSize(out, bufferSize)
	lines := bufio.NewScanner(flushing{in, answers})
	lines.Buffer(make([]byte, bufferSize), math.MaxInt)
	for lines.Scan() {
		if err := s.serve(lines.Bytes()); err != nil {
			return err
		}
		// The next flush reports an error.
		_, _ = answers.Write(s.answer.Bytes())
	}
	return cmp.Or(lines.Err(), answers.Flush())
}

// flushing sends all answers before it waits for more events. So a batch of events costs one write.
type flushing struct {
	events  io.Reader
	answers *bufio.Writer
}

func (f flushing) Read(bytes []byte) (int, error) {
	if err := f.answers.Flush(); err != nil {
		return 0, err
	}
	return f.events.Read(bytes)
}

type server struct {
	declaration Declaration
	start       StartFunc
	slots       map[int]slot
	answer      *encoder
	// The node's own value for no node.
	none ID
}

type slot struct {
	node Node
	host *Host
}

// serve replaces the answer by the one to this line.
func (s *server) serve(line []byte) error {
	var e eventFields
	if err := json.Unmarshal(line, &e); err != nil {
		return fmt.Errorf("cannot read an event: %w; start this program with `seaworthy --node-command`", err)
	}
	s.answer.Reset()
	switch _, isStarted := s.slots[e.Slot]; {
	case e.Event == "hello":
		s.answer.value(struct {
			Protocol int `json:"protocol"`
			Declaration
		}{protocolVersion, s.declaration})
	case e.Event == "start":
		start := Start{Vote: s.none}
		if err := json.Unmarshal(line, &start); err != nil {
			return fmt.Errorf("cannot read the event `start`: %w", err)
		}
		host := &Host{answer: s.answer, none: s.none}
		s.step(host, e.Now, func() Node {
			s.slots[e.Slot] = slot{s.start(&start, host), host}
			return s.slots[e.Slot].node
		})
	case isStarted:
		target := s.slots[e.Slot]
		s.step(target.host, e.Now, func() Node {
			if event := e.event(); event != nil {
				target.node.Handle(event)
			}
			return target.node
		})
	default:
		return errors.New("got an event for a node that has not started")
	}
	return s.answer.WriteByte('\n')
}

// step writes the actions of a node during work, or its panic.
func (s *server) step(host *Host, now uint64, work func() Node) {
	defer func() {
		if cause := recover(); cause != nil {
			debug.PrintStack()
			s.answer.Reset()
			s.answer.value(map[string]string{"panic": fmt.Sprint(cause)})
		}
	}()
	host.now = now
	s.answer.WriteString(`{"actions":[`)
	leader := host.optional(work().Leader())
	s.answer.WriteByte(']')
	if leader != nil {
		s.answer.field("leader", *leader)
	}
	s.answer.WriteByte('}')
}
