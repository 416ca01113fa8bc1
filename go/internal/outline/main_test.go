package main

import (
	"reflect"
	"testing"
)

const source = "\ufeffpackage raft\r\n" + `
import (
	rpc "../labrpc" // import "labgob"
)

type (
	Raft struct{}
	List[T any] []T
)

/* func Make() */
func (l *List[T]) Add(
	one, other T, rest []byte,
) {
	print("// text", 1)
}
`

func TestDeclarationsAreFoundInAnyForm(t *testing.T) {
	want := outline{
		Imports:   []string{"../labrpc"},
		Types:     []string{"Raft", "List"},
		Functions: []function{{Receiver: "*List", Name: "Add", Parameters: []string{"T", "T", "[]byte"}, First: 13, Last: 17}},
		Code: `packageraftimport(rpc"../labrpc")type(Raftstruct{}List[Tany][]T)` +
			`func(l*List[T])Add(one,otherT,rest[]byte,){print("// text",1)}`,
	}
	if got := describe([]byte(source)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestAFileThatEndsAnywhereIsDescribed(t *testing.T) {
	for end := range len(source) {
		if got := describe([]byte(source[:end])); len(got.Types) > 2 {
			t.Errorf("after %d bytes: %+v", end, got)
		}
	}
}
