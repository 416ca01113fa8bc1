// Package linux answers the system calls of a simulated program, as Linux on arm64 would.
//
// Go's own packages syscall, os and net run above it. It keeps the descriptors of the process, and asks the simulator for all
// that concerns the disk or the network. Only Seaworthy's build has the tag seaworthy_linux, and with it the other files.
//
// The standard library makes calls before this package is initialised. So each variable must work with its zero value, or with
// one that the linker can fill in. No lock guards them: goroutines switch only where they block.
package linux

import "seaworthy/internal/host"

// A Request asks the simulator for a call on the node's disk.
type Request struct {
	Call        int
	Numbers     [3]int64
	Text, Other []byte
}

// An Answer is the result of a request. Errno is a number of Linux, or 0.
type Answer struct {
	Errno  int
	Result int64
	Data   []byte
}

// ask makes a request. Other goroutines run until its answer comes. It is nil in init functions, which run before there is a node.
var ask func(Request) Answer

// node is the number of this node, and nodes their count.
var node, nodes int

// processID changes at each start of a node, so that the owner of an old lock file is gone.
var processID = 100

// triedPorts counts the free ports that were tried. It begins at random, so that a new start gets other ports.
var triedPorts int

// Start connects the process to its node. The function send must copy the bytes of a request before it blocks.
func Start(id, count int, send func(Request) Answer) {
	node, nodes, ask = id, count, send

	var random [5]byte
	host.Random(random[:])
	processID += 1 + int(random[0]) + int(random[1])<<8 + int(random[2]%32)<<16
	triedPorts = int(random[3]) + int(random[4])<<8
}
