// The private fields of the library that the adapter needs. It writes only the two tick counts.

package main

import (
	"reflect"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type internals struct {
	electionElapsed, heartbeatElapsed *int
	// What the next Ready will hold. The checks need it as soon as the library acts on it.
	unstableEntries  *[]*pb.Entry
	unstableSnapshot **pb.Snapshot
	// The library replaces a change by an empty entry until it has applied this index.
	pendingConfIndex *uint64
}

func internalsOf(raw *raft.RawNode) internals {
	return internals{
		electionElapsed:  field[int](raw, "raft", "electionElapsed"),
		heartbeatElapsed: field[int](raw, "raft", "heartbeatElapsed"),
		unstableEntries:  field[[]*pb.Entry](raw, "raft", "raftLog", "unstable", "entries"),
		unstableSnapshot: field[*pb.Snapshot](raw, "raft", "raftLog", "unstable", "snapshot"),
		pendingConfIndex: field[uint64](raw, "raft", "pendingConfIndex"),
	}
}

// field returns a pointer to a private field. It panics if the field is missing or has another type.
func field[T any](root any, path ...string) *T {
	value := reflect.ValueOf(root)
	for _, name := range path {
		value = reflect.Indirect(value).FieldByName(name)
	}
	return reflect.NewAt(value.Type(), value.Addr().UnsafePointer()).Interface().(*T)
}
