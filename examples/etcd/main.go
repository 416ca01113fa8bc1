// Command etcd runs etcd's Raft library as a node for `seaworthy --node-command`. See README.md.
package main

import (
	"flag"
	"io"
	"log"
	"maps"
	"runtime/debug"
	"slices"

	"go.etcd.io/raft/v3"
	"seaworthy/node"
)

// version is that of the library in go.mod.
const version = "3.7.0"

var unguarded = flag.Bool("unguarded", false, "do not avoid the findings")

var logger = quiet{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}

func main() {
	flag.Parse()
	raft.SetLogger(logger)
	// The live heap is small, so the default would collect garbage very often.
	debug.SetGCPercent(400)
	node.Main(declaration(), start)
}

func declaration() node.Declaration {
	d := node.Declaration{
		Name:    "etcd",
		Version: version,
		Features: []node.Feature{
			node.PreVotes, node.CheckQuorum, node.Transfers, node.ForgetsLeader, node.ReportUnreachable, node.ForwardProposals,
			node.Reads, node.FollowerReads, node.ConfigurationChanges, node.JointConsensus, node.ExplicitJoint, node.Learners,
			node.Snapshots, node.BytesPerAppend, node.InFlightMessages, node.InFlightBytes, node.UncommittedBytes, node.SetTerm,
			node.LeadAfterRemoval, node.Operations,
		},
		Differences: []node.Difference{node.ConfigurationOnApply, node.AlwaysNoop, node.LateSends, node.PanicsAfterDataLoss},
		Conventions: []node.Convention{node.IDsFromOne},
		Pipelining:  true,
		Settings:    settings,
		Operations:  slices.Sorted(maps.Keys(operations)),
		Drills: []string{
			"requests", "rejoin", "catch_up", "idle", "growth", "outage", "restarts", "steady_load", "overload",
			"change_members", "replace_node", "transfer", "failed_transfer", "rolling_restart", "rolling_upgrade",
		},
	}
	if *unguarded {
		d.Name = "etcd-unguarded"
		// With the guards, a lease read is not served at once.
		d.Features = append(d.Features, node.LeaseReads)
	}
	return d
}

// quiet is a logger that does not format what it would discard.
type quiet struct{ raft.Logger }

func (quiet) Infof(string, ...any) {}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
