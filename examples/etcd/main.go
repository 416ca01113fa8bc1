// Command etcd runs etcd's Raft library as a node for `seaworthy --node-command`. See README.md.
package main

import (
	"flag"
	"io"
	"log"

	"go.etcd.io/raft/v3"
	"seaworthy/node"
)

// version is that of the library in go.mod.
const version = "3.7.0"

var unguarded = flag.Bool("unguarded", false, "do not avoid the findings about stale reads")

func main() {
	flag.Parse()
	raft.SetLogger(quiet{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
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
		},
		Differences: []node.Difference{node.ConfigurationOnApply, node.AlwaysNoop, node.LateSends, node.PanicsAfterDataLoss},
		Conventions: []node.Convention{node.IDsFromOne},
		Pipelining:  true,
	}
	if *unguarded {
		d.Name, d.Features = "etcd-unguarded", append(d.Features, unsafeFeatures...)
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
