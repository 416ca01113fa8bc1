package main

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

func TestTheDeclaredVersionIsThatOfTheLibrary(t *testing.T) {
	if !strings.Contains(string(must(os.ReadFile("go.mod"))), "go.etcd.io/raft/v3 v"+version) {
		t.Errorf("go.mod does not require version %s", version)
	}
}

// The disk holds only the result of a change, so a restart must find a change with the same result.
func TestAChangeIsRestoredFromItsResult(t *testing.T) {
	random, valid := rand.New(rand.NewPCG(1, 2)), 0
	current := &node.Configuration{Voters: []node.ID{1, 2, 3}}
	for range 2000 {
		change := &pb.ConfChangeV2{}
		for range random.IntN(4) {
			one := &pb.ConfChangeSingle{Type: new(pb.ConfChangeType(random.IntN(4))), NodeId: new(1 + random.Uint64N(5))}
			change.Changes, change.Transition = append(change.Changes, one), new(pb.ConfChangeTransition(random.IntN(3)))
		}
		next := changed(current, change)
		if next == nil {
			continue
		}
		restored := changed(current, decodeChange(encodeChange(simplest(changeBetween(current, next)))).AsV2())
		if restored == nil || stateOf(restored).Equivalent(stateOf(next)) != nil {
			t.Fatalf("%+v became %+v instead of %+v", current, restored, next)
		}
		current, valid = next, valid+1
	}
	if valid < 500 {
		t.Errorf("only %d changes were valid", valid)
	}
}
