package node

// A Role is the part that a node plays in its term.
type Role string

// The roles.
const (
	Follower     Role = "follower"
	PreCandidate Role = "pre_candidate"
	Candidate    Role = "candidate"
	Leader       Role = "leader"
)

// ReportRole reports each new role, and each election. Most nodes need none of the other reports.
func (h *Host) ReportRole(role Role, term uint64) {
	h.answer.action("role").field("role", role).field("term", term).end()
}

// ReportConfiguration reports that the configuration of the entry at index has taken effect.
func (h *Host) ReportConfiguration(index uint64, configuration *Configuration) {
	h.answer.action("configuration").field("index", index).field("configuration", configuration).end()
}

// ReportTerm reports a term that the node acts on before it persists it.
func (h *Host) ReportTerm(term uint64) { h.answer.action("term").field("term", term).end() }

// ReportVote reports a vote that the node acts on before it persists it.
func (h *Host) ReportVote(term uint64, candidate ID) {
	h.answer.action("vote").field("term", term).field("candidate", candidate).end()
}

// ReportAppended reports entries that the node may commit before it persists them. It must then report every change of its log.
func (h *Host) ReportAppended(first uint64, entries []Entry) {
	h.answer.action("appended").field("first", first).field("entries", entries).end()
}

// ReportTruncated reports that the entries from first on were removed. It goes with [Host.ReportAppended].
func (h *Host) ReportTruncated(first uint64) {
	h.answer.action("truncated").field("first", first).end()
}

// ReportCommitted reports entries that are committed before the node applies them. It must then report every commit, as must a
// node that declares [ConfigurationOnApply].
func (h *Host) ReportCommitted(index uint64) {
	h.answer.action("committed").field("index", index).end()
}
