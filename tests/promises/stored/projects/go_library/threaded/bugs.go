package threaded

// Bug names a mistake that [Config.Bug] or [FileStorage.Bug] switches on.
type Bug string

// The bugs. Search for a name to find its lines.
const (
	TermAfterUnlock  Bug = "term_after_unlock"
	StaleVote        Bug = "stale_vote"
	BlockingWakeUp   Bug = "blocking_wake_up"
	EndlessSearch    Bug = "endless_search"
	ReplyBeforeWrite Bug = "reply_before_write"
	RacingAppliers   Bug = "racing_appliers"
	RestoreInHandler Bug = "restore_in_handler"
	MissingSync      Bug = "missing_sync"
	UnsyncedRename   Bug = "unsynced_rename"
	TornRecord       Bug = "torn_record"
)

// Bugs describes all bugs.
var Bugs = []struct {
	Bug         Bug
	Description string
}{
	{TermAfterUnlock, "A leader reads the term for AppendEntries after it has released the lock."},
	{StaleVote, "A candidate counts a vote from its previous election."},
	{BlockingWakeUp, "Propose holds the lock while it waits for the leader's goroutine, which waits for the lock."},
	{EndlessSearch, "A follower searches backwards for the start of a conflicting term, and does not stop at its snapshot."},
	{ReplyBeforeWrite, "A follower accepts entries, and writes them in the background."},
	{RacingAppliers, "Each batch of committed entries is applied by a goroutine of its own."},
	{RestoreInHandler, "InstallSnapshot restores the state machine while the applier may still have older entries."},
	{MissingSync, "The storage syncs only records with entries, so a crash can lose a term or a vote."},
	{UnsyncedRename, "The storage renames a new file over its log, and does not sync the directory."},
	{TornRecord, "Recovery checks the length of a record, but not its checksum."},
}

func (n *Node) has(bug Bug) bool { return n.config.Bug == bug }
