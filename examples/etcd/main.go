// Command etcd runs etcd's Raft library as a node for `seaworthy --node-command`. See README.md.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"runtime/debug"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/version"
)

var unguarded = flag.Bool("unguarded", false, "do not avoid the known findings")

func hello() object {
	name, features := "etcd", []string{
		"pre_vote", "check_quorum", "transfer", "report_unreachable", "forward_proposals", "reads", "follower_reads",
		"configuration_changes", "joint_consensus", "explicit_joint", "learners", "snapshots",
		"bytes_per_append", "in_flight_messages", "uncommitted_bytes", "set_term",
	}
	if *unguarded {
		// No guard makes the library's leases safe.
		name, features = "etcd-unguarded", append(features, "lease_reads")
	}
	differences := []string{"configuration_on_apply", "always_noop", "late_sends", "panics_after_data_loss"}
	return object{"protocol": 1, "name": name, "version": version.Version, "features": features, "differences": differences}
}

// answer handles one event. A panic crashes only its node.
func answer(nodes map[int]*node, e *event) (result object) {
	defer func() {
		if cause := recover(); cause != nil {
			debug.PrintStack()
			result = object{"panic": fmt.Sprint(cause)}
		}
	}()
	switch e.Event {
	case "hello":
		return hello()
	case "start":
		nodes[e.Slot] = newNode(e)
	}
	n := nodes[e.Slot]
	n.actions = nil
	n.handle(e)
	return object{"actions": n.actions, "leader": nodeID(n.status().Lead)}
}

func main() {
	flag.Parse()
	// Seaworthy starts one process for each core.
	runtime.GOMAXPROCS(1)
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)})
	in, out, nodes := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout), map[int]*node{}
	for in.More() {
		var e event
		check(in.Decode(&e))
		check(out.Encode(answer(nodes, &e)))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
