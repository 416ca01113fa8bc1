// The node's own settings: options of the library that no feature covers, and the ways to drive it.

package main

import (
	"cmp"
	"math"

	"go.etcd.io/raft/v3"
)

// settings has the values of each setting, the default first. README.md explains them.
var settings = map[string][]string{
	"async_storage_writes":         {"off", "on"},
	"max_size_per_msg":             {"option", "0"},
	"max_committed_size_per_ready": {"unset", "1", "100", "unlimited"},
	"conf_change_validation":       {"on", "off"},
	"read_only":                    {"safe", "lease_based"},
	"applied":                      {"snapshot", "unset", "commit"},
	"conf_change":                  {"v1", "v2"},
	"follower_transfer":            {"refused", "forwarded"},
	"ready":                        {"each_event", "batched"},
	"leader_sends":                 {"during_write", "after_write"},
	"apply":                        {"after_write", "during_write"},
	"advance":                      {"after_changes", "after_apply"},
	"writes":                       {"atomic", "separate"},
	"commit_index":                 {"with_changes", "always", "must_sync"},
	"visible":                      {"at_once", "when_durable"},
	"entries":                      {"all", "half"},
	"compaction":                   {"at_once", "concurrent"},
	"snapshot":                     {"stored", "on_demand"},
	"snapshot_status":              {"at_once", "late", "failing"},
}

// choices has the value of each setting.
type choices map[string]string

var committedSizes = map[string]uint64{"unset": 0, "1": 1, "100": 100, "unlimited": math.MaxUint64}

// The library sends its whole window again after a message was overtaken. With hundreds of small messages in
// flight, that exceeds the limit of events of a run.
const (
	smallMessageBytes = 256
	smallMessagesMax  = 6
)

func (s *server) newConfig(id uint64) *raft.Config {
	config := &raft.Config{
		ID:                          id,
		Storage:                     s.storage,
		Logger:                      logger,
		ElectionTick:                electionTicks,
		HeartbeatTick:               electionTicks - 1,
		PreVote:                     s.options.PreVote,
		CheckQuorum:                 s.options.CheckQuorum,
		DisableProposalForwarding:   !s.options.ForwardProposals,
		StepDownOnRemoval:           s.options.StepDownOnRemoval,
		MaxInflightMsgs:             int(cmp.Or(s.options.InFlightMessagesMax, math.MaxInt32)),
		MaxInflightBytes:            s.options.InFlightBytesMax,
		MaxUncommittedEntriesSize:   s.options.UncommittedBytesMax,
		AsyncStorageWrites:          s.chosen["async_storage_writes"] == "on",
		MaxCommittedSizePerReady:    committedSizes[s.chosen["max_committed_size_per_ready"]],
		DisableConfChangeValidation: s.chosen["conf_change_validation"] == "off",
	}

	if s.chosen["applied"] != "unset" {
		config.Applied = s.recovered
	}
	if s.chosen["max_size_per_msg"] == "option" {
		config.MaxSizePerMsg = cmp.Or(s.options.BytesPerAppendMax, math.MaxUint64)
	}
	if config.MaxInflightBytes != 0 {
		// The library refuses messages that are larger than all bytes in flight.
		config.MaxSizePerMsg = min(config.MaxSizePerMsg, config.MaxInflightBytes)
	}
	if config.MaxSizePerMsg < smallMessageBytes {
		config.MaxInflightMsgs = min(config.MaxInflightMsgs, smallMessagesMax)
	}
	if s.options.LeaseReads || config.CheckQuorum && s.chosen["read_only"] == "lease_based" {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	guardSizes(config)
	return config
}
