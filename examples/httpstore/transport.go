package main

import "github.com/hashicorp/raft"

// transport is the TCP transport of hashicorp/raft 1.7.3, without the features in which that version has known bugs.
type transport struct{ *raft.NetworkTransport }

func listenToPeers(address string) (transport, error) {
	// A pipeline, which has two calls in flight, can deadlock.
	config := raft.NetworkTransportConfig{MaxPool: 3, MaxRPCsInFlight: 1, Timeout: *electionTimeout}
	network, err := raft.NewTCPTransportWithConfig(address, nil, &config)
	return transport{network}, err
}

// SetHeartbeatHandler leaves heartbeats to the main loop. On a goroutine of their own, they race with elections.
func (transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries commits no more than the message covers. A follower would commit its own, unchecked entries beyond that.
func (t transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) error {
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, request.PrevLogEntry+uint64(len(request.Entries)))
	return t.NetworkTransport.AppendEntries(id, target, request, reply)
}
