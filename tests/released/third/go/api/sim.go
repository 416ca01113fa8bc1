//go:build seaworthy

// The exported names of seaworthy/sim with their types, for the compiler to check.

package api

import (
	"reflect"
	"seaworthy/sim"
	"time"
)

var _ sim.Change = sim.AddLearner
var _ sim.Change = sim.AddVoter
var _ func(index int, command string) = sim.Applied

func _(it sim.Bug) {
	var _ string = it.Name
	var _ string = it.Description
}

var _ func(to int, method string, arguments any, reply any) error = sim.Call
var _ sim.Change
var _ sim.Files = sim.CommonFiles
var _ func(index int, term int, voters []int, learners []int) sim.Part = sim.Configuration
var _ func(data []byte, pointer any) = sim.Decode
var _ func(key string) sim.Part = sim.Delete
var _ func(value any) []byte = sim.Encode
var _ func(index int, term int, command string) sim.Part = sim.Entry
var _ error = sim.ErrBusy
var _ error = sim.ErrNoReply
var _ error = sim.ErrNotLeader
var _ sim.Files
var _ func(name string, handle func(arguments *int, reply *bool) error) sim.Method = sim.Handle[int, bool]
var _ func() []string = sim.Keys

func _(it sim.Method) {
	var _ func() string = it.Name
	var _ func() (arguments reflect.Type, reply reflect.Type) = it.Types
}

var _ func(variable **int) []sim.Method = sim.MethodsOf[*int]
var _ sim.Files = sim.NoFiles

func _(it sim.Node) {
	var _ int = it.ID
	var _ int = it.Count
	var _ []int = it.Voters
	var _ []int = it.Learners
	var _ sim.Timing = it.Timing
	var _ bool = it.PreVote
	var _ bool = it.CheckQuorum
	var _ bool = it.NoopOnElection
	var _ int = it.EntriesPerAppend
	var _ int = it.SnapshotAfter
	var _ int = it.SnapshotKeep
	var _ map[string]string = it.Settings
	var _ string = it.Bug
	var _ func() []int = it.Peers
}

var _ sim.Part

func _(it sim.Pending) {
	var _ func(reply any) (err error) = it.Wait
}

func _(it sim.Program) {
	var _ string = it.Name
	var _ string = it.Version
	var _ func(sim.Node) = it.Start
	var _ []sim.Method = it.Methods
	var _ func(command string) error = it.Propose
	var _ func() (index int, err error) = it.Read
	var _ func(to int) error = it.Transfer
	var _ func(change sim.Change, node int) error = it.Change
	var _ func() = it.TakeSnapshot
	var _ func() sim.Status = it.Status
	var _ func() string = it.State
	var _ bool = it.DescribesWrites
	var _ bool = it.CountsFromZero
	var _ sim.Files = it.Files
	var _ []string = it.Lacks
	var _ bool = it.IsLab
	var _ bool = it.CourseFaults
	var _ sim.Timing = it.Timing
	var _ []string = it.Features
	var _ []string = it.Differences
	var _ []sim.Setting = it.Settings
	var _ []sim.Bug = it.Bugs
}

var _ func(key string, value []byte) sim.Part = sim.Put
var _ func(key string) []byte = sim.Read
var _ func(p sim.Program) = sim.Register
var _ func(first int, last int) sim.Part = sim.Removal
var _ sim.Change = sim.Remove
var _ func(index int, snapshot []byte) = sim.Restored

func _(it sim.Setting) {
	var _ string = it.Name
	var _ []string = it.Values
}

var _ func() []byte = sim.Snapshot
var _ func(index int) sim.Part = sim.SnapshotAt
var _ func() = sim.Stall

func _(it sim.Status) {
	var _ int = it.Term
	var _ bool = it.Leads
	var _ bool = it.Campaigns
	var _ int = it.Commit
}

func _(it sim.Stream) {
	var _ int = it.To
	var _ func(method string, arguments any) sim.Pending = it.Send
}

var _ sim.Files = sim.StrictFiles
var _ func(term int) sim.Part = sim.Term

func _(it sim.Timing) {
	var _ time.Duration = it.Heartbeat
	var _ time.Duration = it.ElectionMin
	var _ time.Duration = it.ElectionMax
}

var _ func(term int, candidate int) sim.Part = sim.Vote
var _ func(parts ...sim.Part) = sim.Write
