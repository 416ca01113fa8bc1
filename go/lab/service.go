package lab

import (
	"bytes"
	"encoding/gob"
	"reflect"

	"seaworthy/internal/host"
	"seaworthy/sim"
)

// The keys of the Persister's contents.
const (
	stateKey    = "state"
	snapshotKey = "snapshot"
)

// service is what the tester runs on top of one Raft: it reads the apply channel, and takes snapshots.
type service struct {
	Solution
	raft any
	// messages is the apply channel.
	messages reflect.Value
	// applied and covered are the last index of the state machine and of its last snapshot.
	applied, covered int
	// interval is the number of entries between two snapshots, or 0.
	interval int
	// turn holds a value while the state machine is in use.
	turn chan struct{}
}

// start does what the tester does, in its order: it restores the snapshot, calls Make, and then reads the channel.
func (s *service) start(node sim.Node) {
	create := reflect.ValueOf(s.Make)
	ends := reflect.MakeSlice(create.Type().In(0), node.Count, node.Count)
	for peer := range node.Count {
		ends.Index(peer).Set(reflect.New(ends.Type().Elem().Elem()))
		peers[ends.Index(peer).Interface()] = peer
	}
	snapshot := sim.Read(snapshotKey)
	if len(snapshot) > 0 {
		s.restore(decodeSnapshot(snapshot, "the Persister"))
	}
	persister := reflect.ValueOf(s.NewPersister(sim.Read(stateKey), snapshot))
	s.messages = reflect.MakeChan(reflect.ChanOf(reflect.BothDir, create.Type().In(3).Elem()), 0)
	host.TraceSenders(s.messages.UnsafePointer())
	s.raft = create.Call([]reflect.Value{ends, reflect.ValueOf(node.ID), persister, s.messages})[0].Interface()
	s.Keep(s.raft)
	s.interval = node.SnapshotAfter
	go s.Loop(s.readApplyCh)
}

func (s *service) readApplyCh() {
	message, isOpen := s.messages.Recv()
	if !isOpen {
		select {}
	}
	s.inTurn(func() { s.apply(message) })
}

func (s *service) inTurn(use func()) {
	s.turn <- struct{}{}
	use()
	<-s.turn
}

func (s *service) propose(command string) error {
	if _, _, leads := s.raft.(interface{ Start(any) (int, int, bool) }).Start(command); !leads {
		return sim.ErrNotLeader
	}
	return nil
}

// field returns a field of an ApplyMsg, or zero if the message has none of that name.
func field[T any](message reflect.Value, name string) (value T) {
	if found := message.FieldByName(name); found.IsValid() {
		value, _ = found.Interface().(T)
	}
	return value
}

func (s *service) apply(message reflect.Value) {
	switch {
	case field[bool](message, "SnapshotValid"):
		index, snapshot := field[int](message, "SnapshotIndex"), field[[]byte](message, "Snapshot")
		asked, canAsk := s.raft.(interface{ CondInstallSnapshot(int, int, []byte) bool })
		if s.AsksBeforeInstall && canAsk && !asked.CondInstallSnapshot(field[int](message, "SnapshotTerm"), index, snapshot) {
			return
		}
		own, state := decodeSnapshot(snapshot, "an ApplyMsg")
		if own != index {
			panic(failure("the tester got an ApplyMsg with SnapshotIndex %d, whose Snapshot ends at index %d", index, own))
		}
		s.restore(index, state)
	case field[bool](message, "CommandValid"):
		index := field[int](message, "CommandIndex")
		if s.SkipsOld && index <= s.applied {
			return
		}
		sim.Applied(index, field[string](message, "Command"))
		if s.applied = index; s.interval > 0 && index-s.covered >= s.interval {
			s.takeSnapshot()
		}
	}
}

func (s *service) restore(index int, state []byte) {
	sim.Restored(index, state)
	s.applied, s.covered = index, index
}

// takeSnapshot writes the index first, as the tester does, because some solutions read it there.
func (s *service) takeSnapshot() {
	if s.applied <= s.covered {
		return
	}
	var snapshot bytes.Buffer
	if err := gob.NewEncoder(&snapshot).Encode(s.applied); err != nil {
		panic(err)
	}
	snapshot.Write(sim.Snapshot())
	s.covered = s.applied
	s.raft.(interface{ Snapshot(int, []byte) }).Snapshot(s.applied, snapshot.Bytes())
}

func decodeSnapshot(snapshot []byte, source string) (index int, state []byte) {
	rest := bytes.NewBuffer(snapshot)
	if gob.NewDecoder(rest).Decode(&index) != nil {
		panic(failure("the tester found a snapshot of %d bytes in %s, which it never passed to Snapshot", len(snapshot), source))
	}
	return index, rest.Bytes()
}
