package threaded

import "slices"

// State is what a node must not forget in a crash.
type State struct {
	Term int
	// Vote is the candidate that the node has voted for in Term, if HasVoted is set.
	Vote     int
	HasVoted bool
	Log      Log
	Snapshot Snapshot
}

// Snapshot is the state machine after the entry with this index and term.
type Snapshot struct {
	Index, Term int
	Data        []byte
}

// Entry is an entry of the log.
type Entry struct {
	Term    int
	Command string
}

// Log has the entries after the index Base. The snapshot covers at least those before them. The first index is 1.
type Log struct {
	Base, BaseTerm int
	Entries        []Entry
}

func (l *Log) last() int { return l.Base + len(l.Entries) }

// term returns the term of an entry. For all compacted entries it returns that of the last one.
func (l *Log) term(index int) int {
	if index <= l.Base {
		return l.BaseTerm
	}
	return l.Entries[index-l.Base-1].Term
}

// between returns a copy of the entries after one index, up to another.
func (l *Log) between(after, last int) []Entry {
	return slices.Clone(l.Entries[after-l.Base : last-l.Base])
}

// merge puts entries after an index, and returns whether the log has changed. Only a conflict removes entries.
func (l *Log) merge(after int, entries []Entry) bool {
	for i, entry := range entries {
		if index := after + 1 + i; index > l.last() || index > l.Base && l.term(index) != entry.Term {
			l.Entries = append(l.Entries[:index-l.Base-1], entries[i:]...)
			return true
		}
	}
	return false
}

// compact drops the entries up to the one with this index and term, or all entries if the log lacks that one.
func (l *Log) compact(index, term int) {
	var rest []Entry
	if index < l.last() && l.term(index) == term {
		rest = l.between(index, l.last())
	}
	*l = Log{Base: index, BaseTerm: term, Entries: rest}
}
