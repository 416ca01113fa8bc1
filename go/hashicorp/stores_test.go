//go:build seaworthy && (seaworthy_bolt_v1 || seaworthy_bolt_v2)

package hashicorp

import (
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// reopenEvery is the number of operations between two restarts of a stand-in.
const reopenEvery = 7

// useLog makes the change that a seed draws, and returns all that the store then shows.
func useLog(s boltStore, seed uint64) (seen []any) {
	random := rand.New(rand.NewPCG(seed, 0))
	first := 1 + random.Uint64N(12)
	switch random.IntN(6) {
	case 0, 1:
		var entries []*raft.Log
		for i := range random.Uint64N(4) {
			entries = append(entries, &raft.Log{Index: first + i, Term: seed, Data: []byte{byte(i)}, Extensions: []byte("e")})
		}
		seen = append(seen, s.StoreLogs(entries))
	case 2, 3:
		seen = append(seen, s.DeleteRange(first, random.Uint64N(16)))
	case 4:
		seen = append(seen, s.SetUint64([]byte(currentTerm), first))
	case 5:
		seen = append(seen, s.Set([]byte(voteCandidate), fmt.Append(nil, first)))
	}

	for index := range uint64(16) {
		var entry raft.Log
		err := s.GetLog(index, &entry)
		seen = append(seen, err, entry.Index, entry.Term, entry.Data, entry.Extensions)
	}
	seen = append(seen, fmt.Sprint(s.FirstIndex()), fmt.Sprint(s.LastIndex()))
	return append(seen, fmt.Sprint(s.GetUint64([]byte(currentTerm))), fmt.Sprint(s.Get([]byte(voteCandidate))))
}

func TestTheLogAndStableStoreBehaveLikeBolt(t *testing.T) {
	original := must(bolt.open(filepath.Join(t.TempDir(), "raft.db")))
	defer original.(io.Closer).Close()

	var standIn *store
	for seed := range uint64(300) {
		if seed%reopenEvery == 0 {
			standIn = openStore().instant()
		}
		if ours, theirs := fmt.Sprint(useLog(standIn, seed)), fmt.Sprint(useLog(original, seed)); ours != theirs {
			t.Fatalf("change %d:\nours:   %s\ntheirs: %s", seed, ours, theirs)
		}
	}
}

// useSnapshots writes a snapshot that may be older than the others, or cancelled, and returns all that the store then shows.
func useSnapshots(s raft.SnapshotStore, seed uint64) (seen []any) {
	random := rand.New(rand.NewPCG(seed, 0))
	members := raft.Configuration{Servers: []raft.Server{{ID: idOf(int(seed)), Address: addressOf(0)}}}
	sink := must(s.Create(1, 100*random.Uint64N(5)+seed, seed/8+random.Uint64N(2), members, seed, new(transport)))
	fmt.Fprint(sink, "state ", seed)
	seen = append(seen, len(must(s.List())))
	if random.IntN(4) == 0 {
		seen = append(seen, sink.Cancel())
	}
	seen = append(seen, sink.Close(), sink.Close())

	ids := []string{sink.ID()}
	for _, meta := range must(s.List()) {
		ids = append(ids, meta.ID)
	}
	for _, id := range ids {
		if meta, data, err := s.Open(id); err == nil {
			seen = append(seen, meta.Term, meta.Index, meta.Size, meta.Configuration, meta.ConfigurationIndex)
			seen = append(seen, must(io.ReadAll(data)), data.Close())
		}
	}
	return seen
}

func TestTheSnapshotStoreBehavesLikeFileSnapshotStore(t *testing.T) {
	original := must(raft.NewFileSnapshotStore(t.TempDir(), snapshotsKept, io.Discard))
	var standIn *snapshotStore
	for seed := range uint64(60) {
		if seed%reopenEvery == 0 {
			standIn = openSnapshots(sim.Wrote)
		}
		if ours, theirs := fmt.Sprint(useSnapshots(standIn, seed)), fmt.Sprint(useSnapshots(original, seed)); ours != theirs {
			t.Fatalf("snapshot %d:\nours:   %s\ntheirs: %s", seed, ours, theirs)
		}
	}
}
