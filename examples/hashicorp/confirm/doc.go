// Package confirm reproduces three safety bugs of hashicorp/raft 1.7.3 with ordinary Go tests, without the simulator.
//
// The tests use only the library's public API. A test passes when it has shown the harm, and fails if the library does not have
// the bug. Run them with `go test -v ./confirm` in the parent directory.
package confirm
