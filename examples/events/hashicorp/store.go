// The wrapper around the LogStore and the StableStore.

package main

import (
	"example.com/seaworthy/events/recording"
	"github.com/hashicorp/raft"
)

// The library's keys in the StableStore.
const (
	currentTerm   = "CurrentTerm"
	voteTerm      = "LastVoteTerm"
	voteCandidate = "LastVoteCand"
)

// store reports each write before it makes it, because the leader sends entries as soon as they are stored.
type store struct {
	*raft.InmemStore
	node *node
}

func (s store) SetUint64(key []byte, value uint64) error {
	if string(key) == currentTerm {
		s.node.report("term", fields{"term": value})
	}
	return s.InmemStore.SetUint64(key, value)
}

func (s store) Set(key, value []byte) error {
	if string(key) == voteCandidate {
		term := s.number(voteTerm)
		s.node.report("vote", fields{"term": term, "for": string(value)})
		if string(value) == recording.Name(s.node.id) {
			s.node.report("role", fields{"role": "candidate", "term": term})
		}
	}
	return s.InmemStore.Set(key, value)
}

func (s store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s store) StoreLogs(entries []*raft.Log) error {
	for _, entry := range entries {
		s.node.report("append", describeEntry(entry))
		if entry.Type == raft.LogConfiguration {
			s.node.reportConfiguration(entry.Index, raft.DecodeConfiguration(entry.Data))
		}
	}
	return s.InmemStore.StoreLogs(entries)
}

func (s store) DeleteRange(from, to uint64) error {
	s.node.report("truncate", fields{"from": from, "to": to})
	if meta, _ := s.node.latestSnapshot(); meta == nil || to > meta.Index {
		s.reportConfigurationBefore(from, meta)
	}
	return s.InmemStore.DeleteRange(from, to)
}

// reportConfigurationBefore reports the configuration that is left when the log loses its end.
func (s store) reportConfigurationBefore(from uint64, snapshot *raft.SnapshotMeta) {
	var covered uint64
	if snapshot != nil {
		covered = snapshot.Index
	}
	for index := from - 1; index > covered; index-- {
		if entry := s.entry(index); entry.Type == raft.LogConfiguration {
			s.node.reportConfiguration(index, raft.DecodeConfiguration(entry.Data))
			return
		}
	}
	if snapshot != nil {
		s.node.reportConfiguration(snapshot.ConfigurationIndex, snapshot.Configuration)
	}
}

func (s store) number(key string) uint64 { return recording.Must(s.GetUint64([]byte(key))) }

func (s store) entry(index uint64) *raft.Log {
	entry := &raft.Log{}
	recording.Check(s.GetLog(index, entry))
	return entry
}

func (n *node) reportConfiguration(index uint64, configuration raft.Configuration) {
	n.report("config", fields{"index": index, "voters": voters(configuration)})
}

func voters(configuration raft.Configuration) []string {
	names := []string{}
	for _, server := range configuration.Servers {
		if server.Suffrage == raft.Voter {
			names = append(names, string(server.ID))
		}
	}
	return names
}

// describeEntry gives no-ops, barriers and configurations the empty command, which marks them as skipped by the FSM.
func describeEntry(entry *raft.Log) fields {
	command := ""
	if entry.Type == raft.LogCommand {
		command = string(entry.Data)
	}
	return fields{"index": entry.Index, "term": entry.Term, "command": command}
}
