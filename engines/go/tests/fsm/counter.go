//go:build seaworthy

// A state machine for hashicorp/raft, with bugs to choose from.
package hashicorp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

type counts struct{ commands, configurations int }

type counter struct {
	sync.Mutex
	counts
}

type batchingCounter struct{ counter }

func newCounter() raft.FSM {
	if strings.Contains(variant, "batch") {
		return new(batchingCounter)
	}
	return new(counter)
}

// command is larger than the buffer of NetworkTransport in one variant.
func command() []byte {
	if variant == "large" {
		return make([]byte, 300_000)
	}
	return []byte("add")
}

func (c *counter) String() string { return fmt.Sprint(c.counts) }

func (c *counter) Apply(entry *raft.Log) any {
	c.Lock()
	defer c.Unlock()
	if !bytes.Equal(entry.Data, command()) || entry.Extensions != nil {
		panic("not our command")
	}
	if variant == "apply_hangs" {
		<-make(chan int)
	}
	c.commands++
	return nil
}

func (c *counter) StoreConfiguration(uint64, raft.Configuration) { c.configurations++ }

func (c *batchingCounter) ApplyBatch(entries []*raft.Log) []any {
	for i, entry := range entries {
		if entry.Type == raft.LogConfiguration {
			c.configurations++
		} else if i == 0 || variant != "first_of_batch" {
			c.Apply(entry)
		}
	}
	return make([]any, len(entries))
}

func syncOwnFile() error {
	file, err := os.Create("/counter")
	if err != nil {
		return err
	}
	_, err = file.WriteString("counts")
	return errors.Join(err, file.Sync(), file.Close())
}

func (c *counter) Snapshot() (raft.FSMSnapshot, error) {
	switch variant {
	case "snapshot_error":
		return nil, errors.New("no copy")
	case "own_file":
		if err := syncOwnFile(); err != nil {
			return nil, fmt.Errorf("no copy: %v", err)
		}
	case "own_file_hides_error":
		if syncOwnFile() != nil {
			return nil, errors.New("no copy")
		}
	case "declines":
		return nil, raft.ErrNothingNewToSnapshot
	case "wrong_snapshot", "wrong_snapshot_of_batches":
		return counts{1, c.configurations}, nil
	}
	return c.counts, nil
}

func (c *counter) Restore(from io.ReadCloser) error {
	c.Lock()
	if variant != "keeps_lock" {
		defer c.Unlock()
	}
	if variant == "restore_error" {
		return errors.New("no decoder")
	}
	_, err := fmt.Fscan(from, &c.commands, &c.configurations)
	return err
}

func (c counts) Persist(sink raft.SnapshotSink) error {
	switch variant {
	case "persist_error":
		return errors.New("no encoder")
	case "persist_hangs":
		select {}
	}

	fmt.Fprintln(sink, c.commands, c.configurations, string(command()))
	if sink.Close() != nil {
		return errors.New("an error that hides its cause")
	}
	return nil
}

func (counts) Release() {}
