//go:build seaworthy

// A state machine for hashicorp/raft that hangs after a restore.
package hashicorp

import (
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	sim "seaworthy/hashicorp"
)

type counter struct {
	sync.Mutex
	sum int
}

func (c *counter) Apply(entry *raft.Log) any {
	c.Lock()
	defer c.Unlock()
	c.sum += int(entry.Data[0])
	return nil
}

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return snapshot(c.sum), nil }

func (c *counter) Restore(from io.ReadCloser) error {
	c.Lock()
	// The bug: no Unlock.
	_, err := fmt.Fscan(from, &c.sum)
	return err
}

type snapshot int

func (snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	fmt.Fprintln(sink, int(s))
	return sink.Close()
}

func init() {
	sim.Register(sim.Setup{
		NewFSM:  func() raft.FSM { return new(counter) },
		Command: func(random uint64) []byte { return []byte{byte(random)} },
		State:   func(fsm raft.FSM) string { return fmt.Sprint(fsm.(*counter).sum) },
	})
}
