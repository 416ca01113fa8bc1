// The FSM and its snapshots.

package main

import (
	"io"

	"example.com/seaworthy/events/recording"
	"github.com/hashicorp/raft"
)

type fsm struct{ node *node }

func (f fsm) Apply(entry *raft.Log) any {
	command := string(entry.Data)
	if f.node.bug.Skips(f.node.id, command) {
		return nil
	}
	applied := describeEntry(entry)
	applied["state"] = f.node.machine.Apply(command)
	f.node.report("apply", applied)
	return nil
}

func (f fsm) Snapshot() (raft.FSMSnapshot, error) {
	return snapshot{f.node, f.node.machine.State()}, nil
}

func (f fsm) Restore(source io.ReadCloser) error {
	f.node.machine.Restore(string(recording.Must(io.ReadAll(source))))
	// NewRaft restores the node's own snapshot, which the boot has reported.
	if f.node.isStarting {
		return nil
	}
	meta := f.node.reportSnapshot("install")
	f.node.reportConfiguration(meta.ConfigurationIndex, meta.Configuration)
	return nil
}

type snapshot struct {
	node  *node
	state string
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	recording.Must(io.WriteString(sink, s.state))
	recording.Check(sink.Close())
	s.node.reportSnapshot("snapshot")
	return nil
}

func (snapshot) Release() {}

// reportSnapshot reports the latest snapshot. Only the SnapshotStore knows its index and term.
func (n *node) reportSnapshot(event string) *raft.SnapshotMeta {
	meta, state := n.latestSnapshot()
	n.report(event, fields{"index": meta.Index, "term": meta.Term, "state": state, "voters": voters(meta.Configuration)})
	return meta
}

// latestSnapshot returns nil if the node has no snapshot.
func (n *node) latestSnapshot() (*raft.SnapshotMeta, string) {
	all := recording.Must(n.snapshots.List())
	if len(all) == 0 {
		return nil, ""
	}
	meta, source, err := n.snapshots.Open(all[0].ID)
	recording.Check(err)
	defer source.Close()
	return meta, string(recording.Must(io.ReadAll(source)))
}
