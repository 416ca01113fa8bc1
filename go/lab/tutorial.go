package lab

import (
	"reflect"
	"time"

	"seaworthy/internal/host"
	"seaworthy/sim"
)

// Tutorial describes a Raft with the layout of github.com/eliben/raft, in any of its three parts.
type Tutorial struct {
	// New is NewConsensusModule. Its parameters show the part.
	New any
	// Keep gets the result of New.
	Keep func(module any)
	// Methods are those of the module that look like RPC handlers.
	Methods []sim.Method
	// Loop is that of a [Solution].
	Loop func(next func())
}

// tutorialStorage is the tutorial's Storage. As in its harness, a write takes no time.
type tutorialStorage struct{}

func (tutorialStorage) Set(key string, value []byte) { sim.Wrote(sim.Put(key, value)) }
func (tutorialStorage) HasData() bool                { return len(sim.Keys()) > 0 }

func (tutorialStorage) Get(key string) ([]byte, bool) {
	value := sim.Read(key)
	return value, value != nil
}

func isStorage(t reflect.Type) bool { return t.Kind() == reflect.Interface }

func isCommitChannel(t reflect.Type) bool {
	return t.Kind() == reflect.Chan && t.Elem().Name() == "CommitEntry"
}

// takes returns whether a parameter of New has such a type.
func (t *Tutorial) takes(fits func(reflect.Type) bool) bool {
	create := reflect.TypeOf(t.New)
	for i := range create.NumIn() {
		if fits(create.In(i)) {
			return true
		}
	}
	return false
}

// RegisterTutorial makes such a Raft the one that the simulator runs.
func RegisterTutorial(tutorial Tutorial) {
	var module reflect.Value
	program := sim.Program{
		Name: "eliben", IsLab: true, CourseFaults: true, CountsFromZero: true, Methods: tutorial.Methods,
		Timing:  sim.Timing{Heartbeat: 50 * time.Millisecond, ElectionMin: 150 * time.Millisecond, ElectionMax: 300 * time.Millisecond},
		Start:   func(node sim.Node) { module = tutorial.start(node) },
		Propose: func(command string) error { return submit(module, command) },
	}
	if !tutorial.takes(isCommitChannel) {
		program.Lacks = append(program.Lacks, "commands")
	}
	if !tutorial.takes(isStorage) {
		program.Lacks = append(program.Lacks, "persistence")
	}
	sim.Register(program)
}

// start calls New with an argument for each of its parameters, and returns the module.
func (t *Tutorial) start(node sim.Node) reflect.Value {
	create := reflect.ValueOf(t.New)
	arguments := make([]reflect.Value, create.Type().NumIn())
	for i := range arguments {
		arguments[i] = t.argument(create.Type().In(i), node)
	}

	module := create.Call(arguments)[0]
	t.Keep(module.Interface())
	return module
}

func (t *Tutorial) argument(wanted reflect.Type, node sim.Node) reflect.Value {
	switch {
	case wanted == reflect.TypeFor[int]():
		return reflect.ValueOf(node.ID)
	case wanted == reflect.TypeFor[[]int]():
		return reflect.ValueOf(node.Peers())
	case wanted.Kind() == reflect.Pointer && wanted.Elem().Name() == "Server":
		return reflect.New(wanted.Elem())
	case isStorage(wanted) && reflect.TypeFor[tutorialStorage]().Implements(wanted):
		return reflect.ValueOf(tutorialStorage{})
	case wanted.Kind() != reflect.Chan:
		host.Unsupported("NewConsensusModule takes a " + wanted.String() + ", which the tutorial does not have: write an adapter")
	}

	channel := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, wanted.Elem()), 0)
	if isCommitChannel(wanted) {
		host.TraceSenders(channel.UnsafePointer())
		go t.Loop(func() { readCommit(channel) })
	} else {
		// The module waits for this one before its first election.
		channel.Close()
	}
	return channel
}

func readCommit(channel reflect.Value) {
	entry, isOpen := channel.Recv()
	if !isOpen {
		select {}
	}
	sim.Applied(field[int](entry, "Index"), field[string](entry, "Command"))
}

// submit calls Submit, which returns false or a negative index unless the node leads.
func submit(module reflect.Value, command string) error {
	result := module.MethodByName("Submit").Call([]reflect.Value{reflect.ValueOf(command)})[0]
	if result.Kind() == reflect.Bool && !result.Bool() || result.CanInt() && result.Int() < 0 {
		return sim.ErrNotLeader
	}
	return nil
}

// CallPeer is the method Call of the tutorial's Server.
func CallPeer(id int, method string, arguments, reply any) error {
	return sim.Call(id, method, arguments, reply)
}
