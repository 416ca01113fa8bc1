package node

// An Event is one of the types below. A node ignores those that it does not need.
type Event interface{ isEvent() }

// Received is a [Message] that has arrived.
type Received struct {
	From ID
	// Term is that of the message, unless an injected bug has changed it: see [SetTerm].
	Term uint64
	Body []byte
}

// A Timer is an event when it fires. It is then no longer set.
type Timer string

// The timers of a node.
const (
	ElectionTimer  Timer = "election"
	HeartbeatTimer Timer = "heartbeat"
	BatchTimer     Timer = "batch" // for any other deadline
)

// Tick is one tick of a node that declares [Ticks].
type Tick struct{}

// Durable reports that a write is durable, and so are all before it. Write is a result of [Host.Persist].
type Durable struct{ Write uint64 }

// Propose is a client's command. The node answers with [Host.Accept], [Host.Refuse] or [Host.Forward].
type Propose struct{ Command []byte }

// Campaign asks for an election. The node may be a leader, or not a voter.
type Campaign struct{}

// Applied reports that the state machine has applied all entries up to Index.
type Applied struct{ Index uint64 }

// Read is a client's read. The node answers with [Host.ServeRead] or [Host.RefuseRead], now or later.
type Read struct {
	ID uint64
	// Lease is true if the answer may rely on a lease.
	Lease bool
}

// Transfer asks the leader to hand over. The node may answer with [Host.Refuse].
type Transfer struct{ To ID }

// HandOver asks the leader to choose a successor before it is shut down. The node may answer with [Host.Refuse].
type HandOver struct{ Among []ID }

// Change asks for a new configuration. The node answers with [Host.Accept] or [Host.Refuse].
type Change struct {
	// Changes is empty in a request to leave the joint configuration.
	Changes    []NodeChange
	Transition Transition
}

// A NodeChange gives one node another part in the configuration.
type NodeChange struct {
	Type ChangeType `json:"type"`
	Node ID         `json:"node"`
}

// A ChangeType is the part that a node gets.
type ChangeType string

// The types of change.
const (
	AddVoter   ChangeType = "add_voter"
	AddLearner ChangeType = "add_learner"
	Remove     ChangeType = "remove"
)

// A Transition says whether a change goes through a joint configuration.
type Transition string

// The transitions.
const (
	Auto     Transition = "auto"     // joint if needed
	Implicit Transition = "implicit" // joint, and the leader leaves it by itself
	Explicit Transition = "explicit" // joint until a request to leave it
)

// SnapshotTaken has the state machine's snapshot. The node persists it, and compacts its log.
type SnapshotTaken struct {
	Index uint64
	Data  []byte
}

// Compact asks the node to drop the entries that its snapshot covers, except for the last Keep.
type Compact struct{ Keep uint64 }

// SendSnapshot asks the leader to send its snapshot. The node may answer with [Host.Refuse].
type SendSnapshot struct{ To ID }

// ForgetLeader asks a follower to forget its leader.
type ForgetLeader struct{}

// Unreachable reports that the transport could not reach a node.
type Unreachable struct{ Node ID }

// Reconnected reports a new connection to a node, with [OrderedTransport]. Messages of the old one may be lost.
type Reconnected struct{ Node ID }

// Administer calls one of the operations of the [Declaration]. It has no answer.
type Administer struct{ Operation string }

func (Received) isEvent()      {}
func (Timer) isEvent()         {}
func (Tick) isEvent()          {}
func (Durable) isEvent()       {}
func (Propose) isEvent()       {}
func (Campaign) isEvent()      {}
func (Applied) isEvent()       {}
func (Read) isEvent()          {}
func (Transfer) isEvent()      {}
func (HandOver) isEvent()      {}
func (Change) isEvent()        {}
func (SnapshotTaken) isEvent() {}
func (Compact) isEvent()       {}
func (SendSnapshot) isEvent()  {}
func (ForgetLeader) isEvent()  {}
func (Unreachable) isEvent()   {}
func (Reconnected) isEvent()   {}
func (Administer) isEvent()    {}

// eventFields has the fields of all events except `start`.
type eventFields struct {
	Event   string `json:"event"`
	Slot    int    `json:"slot"`
	Among   []ID   `json:"among"`
	Now     uint64 `json:"now"`
	From    ID     `json:"from"`
	Message struct {
		Term uint64 `json:"term"`
		Body []byte `json:"body"`
	} `json:"message"`
	Timer      Timer        `json:"timer"`
	Write      uint64       `json:"write"`
	Command    []byte       `json:"command"`
	Index      uint64       `json:"index"`
	Read       uint64       `json:"read"`
	Lease      bool         `json:"lease"`
	To         ID           `json:"to"`
	Changes    []NodeChange `json:"changes"`
	Transition Transition   `json:"transition"`
	Data       []byte       `json:"data"`
	Keep       uint64       `json:"keep"`
	Node       ID           `json:"node"`
	Operation  string       `json:"operation"`
}

// event returns nil for an event that a later Seaworthy has added.
func (e *eventFields) event() Event {
	switch e.Event {
	case "message":
		return Received{e.From, e.Message.Term, e.Message.Body}
	case "timer":
		return e.Timer
	case "tick":
		return Tick{}
	case "durable":
		return Durable{e.Write}
	case "propose":
		return Propose{e.Command}
	case "campaign":
		return Campaign{}
	case "applied":
		return Applied{e.Index}
	case "read":
		return Read{e.Read, e.Lease}
	case "transfer":
		return Transfer{e.To}
	case "hand_over":
		return HandOver{e.Among}
	case "change":
		return Change{e.Changes, e.Transition}
	case "snapshot_taken":
		return SnapshotTaken{e.Index, e.Data}
	case "compact":
		return Compact{e.Keep}
	case "send_snapshot":
		return SendSnapshot{e.To}
	case "forget_leader":
		return ForgetLeader{}
	case "unreachable":
		return Unreachable{e.Node}
	case "reconnected":
		return Reconnected{e.Node}
	case "administer":
		return Administer{e.Operation}
	}
	return nil
}
