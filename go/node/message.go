package node

// A Message is what a node sends. The receiver gets Term and Body, and the checks and views read Term and Facts.
type Message struct {
	// Term is the term in the message. 0 means the sender's term.
	Term  uint64
	Facts Facts
	// Body is the message in the node's own encoding. Its length counts in scenarios that limit traffic.
	Body []byte
}

// Facts describe a message in the terms of the Raft paper, as one of the types below.
type Facts interface{ kind() string }

// RequestVote asks for a vote.
type RequestVote struct {
	LastLogIndex uint64 `json:"last_log_index"`
	LastLogTerm  uint64 `json:"last_log_term"`
	// Transfer is true during a leadership transfer.
	Transfer bool `json:"transfer,omitempty"`
}

// RequestVoteResponse answers a [RequestVote].
type RequestVoteResponse struct {
	VoteGranted bool `json:"vote_granted"`
}

// PreVote asks whether the receiver would grant a vote.
type PreVote struct {
	LastLogIndex uint64 `json:"last_log_index"`
	LastLogTerm  uint64 `json:"last_log_term"`
}

// PreVoteResponse answers a [PreVote].
type PreVoteResponse struct {
	VoteGranted bool `json:"vote_granted"`
}

// AppendEntries carries entries. A heartbeat without a log position has the PrevLogIndex 0.
type AppendEntries struct {
	PrevLogIndex uint64 `json:"prev_log_index"`
	PrevLogTerm  uint64 `json:"prev_log_term"`
	LeaderCommit uint64 `json:"leader_commit"`
	// Entries is the number of entries.
	Entries int `json:"entries,omitempty"`
}

// AppendEntriesResponse answers an [AppendEntries].
type AppendEntriesResponse struct {
	Success bool `json:"success"`
	// MatchIndex is for a success. It is 0 after a heartbeat without a log position.
	MatchIndex uint64 `json:"match_index"`
	// These are for a refusal, and optional.
	PrevLogIndex  uint64 `json:"prev_log_index,omitempty"`
	ConflictIndex uint64 `json:"conflict_index,omitempty"`
	ConflictTerm  uint64 `json:"conflict_term,omitempty"`
}

// InstallSnapshot carries a snapshot, or a chunk of it.
type InstallSnapshot struct {
	LastIncludedIndex uint64 `json:"last_included_index"`
	Offset            uint64 `json:"offset,omitempty"`
	Bytes             int    `json:"bytes,omitempty"`
	// Done is true for a whole snapshot, and for the last chunk.
	Done bool `json:"done"`
}

// InstallSnapshotResponse answers an [InstallSnapshot].
type InstallSnapshotResponse struct {
	LastIncludedIndex uint64 `json:"last_included_index"`
	Installed         bool   `json:"installed"`
	// Received is the number of bytes so far.
	Received uint64 `json:"received,omitempty"`
}

// TimeoutNow makes the target of a leadership transfer campaign.
type TimeoutNow struct{}

// ReadIndex asks the leader for the index of a follower's [Read].
type ReadIndex struct {
	Read uint64 `json:"read"`
}

// ReadIndexResponse answers a [ReadIndex].
type ReadIndexResponse struct {
	Read uint64 `json:"read"`
	// Index is nil if the leader refuses.
	Index *uint64 `json:"index"`
}

// Forward carries a proposal to the leader.
type Forward struct {
	// Bytes is the length of the command.
	Bytes int `json:"bytes"`
}

// Other is a message of the node's own kind.
type Other struct {
	Kind string `json:"-"`
}

func (RequestVote) kind() string             { return "RequestVote" }
func (RequestVoteResponse) kind() string     { return "RequestVoteResponse" }
func (PreVote) kind() string                 { return "PreVote" }
func (PreVoteResponse) kind() string         { return "PreVoteResponse" }
func (AppendEntries) kind() string           { return "AppendEntries" }
func (AppendEntriesResponse) kind() string   { return "AppendEntriesResponse" }
func (InstallSnapshot) kind() string         { return "InstallSnapshot" }
func (InstallSnapshotResponse) kind() string { return "InstallSnapshotResponse" }
func (TimeoutNow) kind() string              { return "TimeoutNow" }
func (ReadIndex) kind() string               { return "ReadIndex" }
func (ReadIndexResponse) kind() string       { return "ReadIndexResponse" }
func (Forward) kind() string                 { return "Forward" }
func (o Other) kind() string                 { return o.Kind }
