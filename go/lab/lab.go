// Package lab takes the place of the tester in the Raft lab of MIT 6.5840, earlier 6.824.
//
// Nobody needs to import it: seaworthy-go recognises the lab, and connects this package to the course's labrpc and Persister.
// See `seaworthy-go manual go`.
package lab

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"time"

	"seaworthy/internal/host"
	"seaworthy/sim"
)

// In the course's tests all peers draw from one generator, so the same seed does not give them the same timeouts.
func init() { host.IgnoreSeed() }

// Part is a part of the lab. Each includes the earlier ones.
type Part int

// The parts, which the course calls A to D, and the whole lab under more faults than the course assumes.
const (
	Elections Part = iota
	Log
	Persistence
	Snapshots
	AllFaults
)

// Solution describes a solution and the tester of its year.
type Solution struct {
	// Part is the last part that is tested.
	Part Part
	// Make is the function of that name.
	Make any
	// Keep gets the result of Make.
	Keep func(raft any)
	// NewPersister returns a Persister with these contents.
	NewPersister func(state, snapshot []byte) any
	// Methods are those of the Raft that look like RPC handlers, and Called has the names that its calls are known to use.
	Methods []sim.Method
	Called  []string
	// Loop calls next for ever. It is in the solution's package, so that the tester can stall.
	Loop func(next func())
	// AsksBeforeInstall says that the tester calls CondInstallSnapshot, as in 2021 and 2022.
	AsksBeforeInstall bool
	// SkipsOld says that the tester ignores a command that it has applied already, as in 2021.
	SkipsOld bool
}

// heartbeat is the shortest interval that the course allows.
const heartbeat = 100 * time.Millisecond

var (
	// peers has the node of each labrpc.ClientEnd.
	peers = map[any]int{}
	// methods has the RPC handlers.
	methods []sim.Method
)

// testerError is the value of a panic with which the tester rejects what a solution did.
type testerError string

func (e testerError) Error() string { return string(e) }

// FailsSeaworthyTester lets the engine tell this panic from those of the solution.
func (testerError) FailsSeaworthyTester() bool { return true }

func failure(format string, values ...any) error { return testerError(fmt.Sprintf(format, values...)) }

// Register makes a solution the Raft that the simulator runs.
func Register(solution Solution) {
	s := &service{Solution: solution, turn: make(chan struct{}, 1)}
	methods = slices.DeleteFunc(solution.Methods, func(method sim.Method) bool {
		return len(solution.Called) > 0 && !slices.Contains(solution.Called, method.Name())
	})
	program := sim.Program{
		Name: "lab", Start: s.start, Propose: s.propose, IsLab: true, CourseFaults: solution.Part < AllFaults,
		// Each solution has its own timeouts. These are typical, and only scale the faults and the time limits.
		Timing:  sim.Timing{Heartbeat: heartbeat, ElectionMin: 4 * heartbeat, ElectionMax: 8 * heartbeat},
		Methods: methods,
	}
	if solution.Part < Log {
		program.Lacks = append(program.Lacks, "commands")
	}
	if solution.Part < Persistence {
		program.Lacks = append(program.Lacks, "persistence")
	}
	if solution.Part >= Snapshots {
		program.TakeSnapshot = func() { s.inTurn(s.takeSnapshot) }
	}
	sim.Register(program)
}

// Call is the method of that name of a labrpc.ClientEnd.
func Call(end any, method string, arguments, reply any) bool {
	index := slices.IndexFunc(methods, func(one sim.Method) bool { return "Raft."+one.Name() == method })
	if index < 0 {
		panic(failure("the tester found no RPC handler for the call of %q", method))
	}
	argumentsType, replyType := methods[index].Types()
	sent, received := reflect.New(argumentsType), reflect.New(replyType)
	mergeLikeGob(sent, reflect.ValueOf(arguments))
	if sim.Call(peers[end], method, sent.Interface(), received.Interface()) != nil {
		return false
	}
	mergeLikeGob(reflect.ValueOf(reply), received)
	return true
}

// mergeLikeGob copies what encoding/gob sends. It follows pointers, and matches fields by name. It leaves out zeros and empty
// slices, so a reply that is used twice keeps old values.
func mergeLikeGob(to, from reflect.Value) {
	for from.Kind() == reflect.Pointer {
		from = from.Elem()
	}
	kind := from.Kind()
	if kind == reflect.Invalid || kind != reflect.Struct && from.IsZero() || kind == reflect.Slice && from.Len() == 0 {
		return
	}
	for ; to.Kind() == reflect.Pointer; to = to.Elem() {
		if to.IsNil() {
			to.Set(reflect.New(to.Type().Elem()))
		}
	}
	switch isSame := to.Type() == from.Type(); {
	case kind == reflect.Struct && from.Type() != reflect.TypeFor[time.Time]():
		for i := range to.NumField() {
			if to.Field(i).CanSet() && isSame {
				mergeLikeGob(to.Field(i), from.Field(i))
			} else if to.Field(i).CanSet() {
				mergeLikeGob(to.Field(i), from.FieldByName(to.Type().Field(i).Name))
			}
		}
	case kind == reflect.Slice && !isSame:
		to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
		for i := range from.Len() {
			mergeLikeGob(to.Index(i), from.Index(i))
		}
	default:
		to.Set(from.Convert(to.Type()))
	}
}

// Save stores the contents of the Persister.
func Save(state, snapshot []byte) {
	var parts []sim.Part
	for i, value := range [][]byte{state, snapshot} {
		if key := [...]string{stateKey, snapshotKey}[i]; !bytes.Equal(value, sim.Read(key)) {
			parts = append(parts, sim.Put(key, value))
		}
	}
	if len(parts) > 0 {
		sim.Write(parts...)
	}
}
