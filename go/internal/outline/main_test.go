package main

import (
	"reflect"
	"strings"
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

func TestAStatementThatSetsAFieldIsFound(t *testing.T) {
	const handler = `package raft
func f() {
	r.term, r.Granted = 1, true
	if r.Skipped = true; ok { return &Reply{Success: true, other: func() { r.Inner = 1 }} }
	switch { case ok: trace(Event{Success: true}); send <- Reply{Term: 1} }
}`
	at := func(text string) int { return strings.Index(handler, text) }
	want := []assignment{{"Granted", at("r.term")}, {"Success", at("return")}, {"Inner", at("r.Inner")}, {"Term", at("send")}}
	if got := describe([]byte(handler)).Assignments; !reflect.DeepEqual(got, want) {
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
