// An outline of the library's log, to convert its entries.

package main

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// outline has the term and the configuration at each index from base on, also of unwritten entries.
type outline struct {
	base   uint64
	places []place
}

type place struct {
	term          uint64
	configuration *node.Configuration
}

func outlineFrom(s *node.Snapshot) outline {
	return outline{s.Index, []place{{s.Term, s.Configuration}}}
}

func (o *outline) at(index uint64) place { return o.places[index-o.base] }

func (o *outline) last() uint64 { return o.base + uint64(len(o.places)) - 1 }

func (o *outline) has(e *pb.Entry) bool {
	return e.GetIndex() <= o.last() && e.GetTerm() == o.at(e.GetIndex()).term
}

// put makes an entry the last one.
func (o *outline) put(e *pb.Entry) {
	current := o.at(e.GetIndex() - 1).configuration
	if e.GetType() != pb.EntryNormal && !isRejected(decodeChange(e)) {
		if next := changed(current, decodeChange(e).AsV2()); next != nil {
			current = next
		}
	}
	o.places = append(o.places[:e.GetIndex()-o.base], place{e.GetTerm(), current})
}

func (o *outline) convert(entries []*pb.Entry) []node.Entry {
	converted := make([]node.Entry, len(entries))
	for i, e := range entries {
		converted[i] = o.convertOne(e)
	}
	return converted
}

// convertOne returns an entry of this log in Seaworthy's form. An invalid change becomes an empty entry.
func (o *outline) convertOne(e *pb.Entry) node.Entry {
	converted := node.Entry{Term: e.GetTerm()}
	if e.GetType() == pb.EntryNormal {
		converted.Command = e.Data
	} else if next := o.at(e.GetIndex()).configuration; next != o.at(e.GetIndex()-1).configuration {
		converted.Configuration = next
	}
	return converted
}
