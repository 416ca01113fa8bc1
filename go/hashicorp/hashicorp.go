//go:build seaworthy

// Package hashicorp runs github.com/hashicorp/raft inside Seaworthy, in the version that your go.mod chooses: 1.7.0 or later.
//
// It runs the library on its own transport and stores, or on stand-ins, with a key-value state machine. You need it only to add
// your own FSM, stores or configuration:
//
//	//go:build seaworthy
//
//	func init() {
//		hashicorp.Register(hashicorp.Setup{
//			NewFSM:  func() raft.FSM { return newStore() },
//			Command: func(n uint64) []byte { return setCommand(fmt.Sprint("key", n%5), fmt.Sprint(n)) },
//			State:   func(fsm raft.FSM) string { return fmt.Sprint(fsm.(*store).values) },
//		})
//	}
//
// See `seaworthy-go manual go`.
package hashicorp

import (
	"cmp"
	"errors"
	"math"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// Setup has what is yours. All of it is optional.
type Setup struct {
	// Name stands in reports. The default is "hashicorp-raft".
	Name string
	// NewFSM creates your state machine, at each start of a node. It gets every entry, snapshot and restore.
	NewFSM func() raft.FSM
	// Command returns a command for your state machine. Its argument is random, and the same one must give the same command.
	Command func(random uint64) []byte
	// State returns the state of your state machine, or a hash of it. It must be the same on every node after the same entry, also
	// after a restore. Without it, only errors, panics and hangs of your FSM are found.
	State func(raft.FSM) string
	// FSMTimeout is the time after which a call of your state machine hangs, without injected delays. The default is 5 s.
	FSMTimeout time.Duration
	// Configure changes the configuration after the scenario has set it. Leave the timeouts as they are: the checks know them.
	Configure func(*raft.Config)
	// OpenStores opens your stores at each start of a node. The directory is on the node's simulated disk.
	OpenStores func(directory string) (Stores, error)
	// Close ends the goroutines of your FSM and stores, after the library's Shutdown. If you have either but no Close, the step
	// `shutdown` kills the node, and does not check that all goroutines end.
	Close func()
	// Files is the kind of file system for your stores. The default is [sim.CommonFiles].
	Files sim.Files
}

// node is this instance's Raft.
type node struct {
	Setup
	id        raft.ServerID
	raft      *raft.Raft
	machine   *machine
	store     *store
	transport *transport
	// network is the real transport, or nil.
	network network
	// closesTransportFirst says that a stop closes it before the library's Shutdown does.
	closesTransportFirst bool
	isStopping           bool
	// promised is the record of what the real stores have promised.
	promised *store
	// failures has the errors that the stores are about to return.
	failures failures
	// reloadable is the part of the configuration at the start that ReloadConfig can change.
	reloadable raft.ReloadableConfig
	// timeout bounds the wait for the main loop.
	timeout time.Duration
	// barrierTerm is the last term in which a barrier has passed.
	barrierTerm uint64
}

// Register makes hashicorp/raft the Raft that the simulator runs. Call it once, in an init function.
func Register(setup Setup) {
	if (setup.NewFSM == nil) != (setup.Command == nil) || setup.State != nil && setup.NewFSM == nil {
		panic("hashicorp.Setup needs both NewFSM and Command, or neither of them and no State")
	}
	if setup.Name == "" {
		setup.Name = "hashicorp-raft"
	}
	n := &node{Setup: setup, transport: &transport{requests: make(chan raft.RPC)}, failures: failures{}}
	program := sim.Program{
		Name: setup.Name, Version: version(),
		Start: n.start, Methods: n.transport.methods(), Propose: n.propose,
		Read: n.read, Transfer: n.transfer, Change: n.change,
		TakeSnapshot:    func() { _ = n.raft.Snapshot().Error() },
		Operations:      n.operations(),
		EndsRequests:    true,
		EndsHeartbeats:  true,
		Drills:          []string{"requests", "rejoin", "catch_up", "transfer", "failed_transfer"},
		Status:          n.status,
		DescribesWrites: true,
		RealParts:       setup.realParts(),
		Features:        []string{"pre_vote", "check_quorum", "learners", "entries_per_append", "operations"},
		Differences:     []string{"always_noop", "sticky_leader", "always_checks_quorum", "always_pre_votes", "bootstraps"},
		Settings: []sim.Setting{
			{Name: "pre_vote", Values: []string{"on", "off"}},
			{Name: "heartbeat_fast_path", Values: []string{"on", "off"}},
			{Name: "pipelining", Values: []string{"on", "off"}},
			{Name: "batch_apply", Values: []string{"off", "on"}},
			{Name: "leader_lease", Values: []string{"half", "whole"}},
			{Name: "snapshot_interval", Values: []string{"short", "long"}},
			{Name: "log_cache", Values: []string{"off", "on"}},
			{Name: "monotonic_log", Values: []string{"off", "on"}},
			{Name: "batching_fsm", Values: []string{"off", "on"}},
			{Name: "notify_channel", Values: []string{"off", "on"}},
			{Name: "closes_first", Values: []string{"raft", "transport"}},
		},
	}
	if setup.Close != nil || setup.NewFSM == nil && setup.OpenStores == nil {
		program.Stop = n.stop
	}
	// The main loop may wait for the user's code.
	program.StartsElections = setup.NewFSM == nil && setup.OpenStores == nil
	if setup.OpenStores != nil {
		program.Files = max(setup.Files, sim.CommonFiles)
	}
	if setup.State != nil {
		program.State = func() string { return n.machine.shown }
	}
	sim.Register(program)
}

// version returns the version of the library in this build.
func version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			isOriginal := module.Replace == nil || strings.HasSuffix(module.Replace.Path, "/vendor/"+module.Path)
			if module.Path == "github.com/hashicorp/raft" && isOriginal {
				return strings.TrimPrefix(module.Version, "v")
			}
		}
	}
	return "devel"
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func configuration(options sim.Node) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = idOf(options.ID), newLogger()
	// The library refuses anything shorter.
	timeout := max(options.ElectionMin, 10*time.Millisecond)
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout/2
	if options.Settings["leader_lease"] == "whole" {
		config.LeaderLeaseTimeout = timeout
	}
	config.CommitTimeout = max(options.Heartbeat, time.Millisecond)
	config.MaxAppendEntries = min(options.EntriesPerAppend, 1024)
	config.BatchApplyCh = options.Settings["batch_apply"] == "on"
	// A scenario may add a removed node again, without a restart.
	config.ShutdownOnRemove = false
	config.TrailingLogs, config.SnapshotThreshold = uint64(options.SnapshotKeep), math.MaxUint64
	if options.SnapshotAfter > 0 {
		config.SnapshotThreshold, config.SnapshotInterval = uint64(options.SnapshotAfter), timeout/2
		if options.Settings["snapshot_interval"] == "long" {
			config.SnapshotInterval = 3 * timeout
		}
	}
	config.PreVoteDisabled = !options.PreVote && options.Settings["pre_vote"] == "off"
	return config
}

func (n *node) start(options sim.Node) {
	config := configuration(options)
	if options.Settings["notify_channel"] == "on" {
		config.NotifyCh = n.followLeadership()
	}
	if n.Configure != nil {
		n.Configure(config)
	}

	n.id = config.LocalID
	n.timeout = config.ElectionTimeout
	n.store = openStore()
	// Scenarios for the stand-ins count the writes of the record among the operations of the disk.
	n.promised = n.store
	if options.HasRealParts() {
		n.promised = n.store.instant()
	}
	stores := n.openStores(options)
	transport := n.openTransport(options)
	n.network, _ = transport.(network)
	n.closesTransportFirst = options.Settings["closes_first"] == "transport"

	n.machine = &machine{state: n.State, timeout: cmp.Or(n.FSMTimeout, 5*time.Second)}
	if n.NewFSM != nil {
		n.machine.own = n.NewFSM()
	}
	n.machine.takesBatches = options.Settings["batching_fsm"] == "on"

	n.bootstrap(options, config, stores, transport)
	n.recoverIfSafe(*config, stores, transport)
	n.raft = must(raft.NewRaft(config, n.machine.fsm(), stores.Log, stores.Stable, stores.Snapshot, transport))
	n.reloadable = n.raft.ReloadableConfig()
}

func (n *node) stop() {
	n.isStopping = true
	if n.network != nil && n.closesTransportFirst {
		must(0, n.network.Close())
	}
	must(0, n.raft.Shutdown().Error())
	if n.Close != nil {
		n.Close()
	}
}

func (n *node) openTransport(options sim.Node) raft.Transport {
	if options.HasRealParts() {
		return openNetwork(options)
	}
	n.transport.open(options)
	return n.transport
}

// bootstrap stores the first configuration, if the node is in it and starts for the first time.
func (n *node) bootstrap(options sim.Node, config *raft.Config, stores Stores, transport raft.Transport) {
	var founders raft.Configuration
	for _, node := range slices.Concat(options.Voters, options.Learners) {
		server := raft.Server{ID: idOf(node), Address: addressOf(node), Suffrage: raft.Nonvoter}
		if slices.Contains(options.Voters, node) {
			server.Suffrage = raft.Voter
		}
		founders.Servers = append(founders.Servers, server)
	}

	isFounder := slices.Contains(options.Voters, options.ID) || slices.Contains(options.Learners, options.ID)
	if isFounder && (n.OpenStores != nil || options.HasRealParts()) {
		n.bootstrapInSteps(config, stores, transport, founders)
	} else if isFounder && len(sim.Keys()) == 0 {
		// An operator would bootstrap again after a crash between these writes.
		n.store.atOnce(func() {
			must(0, raft.BootstrapCluster(config, n.store, n.store, stores.Snapshot, transport, founders))
		})
	}
}

// bootstrapInSteps bootstraps stores whose writes cannot be made one. After a crash it goes on, as an operator would.
func (n *node) bootstrapInSteps(config *raft.Config, stores Stores, transport raft.Transport, founders raft.Configuration) {
	const key = "bootstrapped"
	if sim.Read(key) != nil {
		return
	}
	model, entry := raft.NewInmemStore(), new(raft.Log)
	must(0, raft.BootstrapCluster(config, model, model, raft.NewInmemSnapshotStore(), transport, founders))
	must(0, model.GetLog(1, entry))
	must(0, stores.Stable.SetUint64([]byte(currentTerm), entry.Term))
	if must(stores.Log.LastIndex()) == 0 {
		must(0, stores.Log.StoreLog(entry))
	}
	n.promised.save(sim.Put(key, []byte{1}))
}

func (n *node) status() sim.Status {
	state := n.raft.State()
	return sim.Status{
		Term: int(n.store.term), Leads: state == raft.Leader, Campaigns: state == raft.Candidate, Commit: int(n.raft.CommitIndex()),
	}
}

// refusal translates the errors that say that a request has no effect.
func refusal(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return sim.ErrNotLeader
	case errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return sim.ErrBusy
	}
	return err
}

// propose puts the simulator's command into the entry's extensions, next to the command for the user's state machine.
func (n *node) propose(command string) error {
	entry := raft.Log{Extensions: []byte(command)}
	if n.Command != nil {
		entry.Data = n.Command(hash(command))
	}
	return refusal(n.raft.ApplyLog(entry, n.timeout).Error())
}

// read does what Consul does for a consistent read: it calls VerifyLeader once an entry of its term is committed, if need be a barrier.
func (n *node) read() (int, error) {
	term := n.store.term
	if n.barrierTerm != term && !n.hasCommitted(term) {
		if err := n.raft.Barrier(n.timeout).Error(); err != nil {
			return 0, refusal(err)
		}
		n.barrierTerm = term
	}
	index := int(n.raft.CommitIndex())
	if err := n.raft.VerifyLeader().Error(); err != nil {
		return 0, refusal(err)
	}
	if n.store.term != term {
		return 0, sim.ErrBusy
	}
	return index, nil
}

// hasCommitted returns whether the last committed entry is of this term. After a compaction, only the snapshot has its term.
func (n *node) hasCommitted(term uint64) bool {
	if entry, isKept := n.store.entries[n.raft.CommitIndex()]; isKept {
		return entry.Term == term
	}
	return n.raft.Stats()["last_snapshot_term"] == strconv.FormatUint(term, 10)
}

func (n *node) transfer(to int) error {
	server, _ := member(n.raft, to)
	return refusal(n.raft.LeadershipTransferToServer(server.ID, server.Address).Error())
}

func (n *node) change(change sim.Change, node int) error {
	server, _ := member(n.raft, node)
	switch {
	case change == sim.AddVoter:
		return refusal(n.raft.AddVoter(server.ID, server.Address, 0, n.timeout).Error())
	case change == sim.Remove:
		return refusal(n.raft.RemoveServer(server.ID, 0, n.timeout).Error())
	case server.Suffrage == raft.Voter:
		return refusal(n.raft.DemoteVoter(server.ID, 0, n.timeout).Error())
	}
	return refusal(n.raft.AddNonvoter(server.ID, server.Address, 0, n.timeout).Error())
}
