// Reads. The library may lose one without notice, so the application repeats it.

package main

import (
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

type pendingRead struct {
	id      uint64
	askedAt time.Duration
}

// readOf returns the id of a read from its context.
func readOf(context []byte) uint64 { return binary.BigEndian.Uint64(context) }

func (s *server) read(id uint64) {
	if s.mustReadAlone() {
		s.host.ServeRead(id, s.reported.GetCommit())
		return
	}

	s.whenReadable(func() { s.raw.ReadIndex(binary.BigEndian.AppendUint64(nil, id)) })
	if s.Leader() == raft.None || s.mustNotRead() {
		s.host.RefuseRead(id)
	} else {
		s.reads = append(s.reads, pendingRead{id, s.host.Now()})
	}
}

// repeatReads asks again for each read that has waited for an election timeout.
func (s *server) repeatReads() {
	for len(s.reads) > 0 && (s.host.Now()-s.reads[0].askedAt).Abs() > s.options.ElectionTimeout[0] {
		oldest := s.reads[0]
		s.reads = s.reads[1:]
		s.read(oldest.id)
	}
}

func (s *server) serve(states []raft.ReadState) {
	for _, state := range states {
		id := readOf(state.RequestCtx)
		if i := slices.IndexFunc(s.reads, func(read pendingRead) bool { return read.id == id }); i >= 0 {
			s.host.ServeRead(id, state.Index)
			s.reads = slices.Delete(s.reads, i, i+1)
		}
	}
}

func (s *server) refuseReads() {
	for _, read := range s.reads {
		s.host.RefuseRead(read.id)
	}
	s.reads = nil
	s.rounds.reads.tasks = nil
}
