package confirm

import (
	"errors"
	"io"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// patience bounds every wait. Only a test that fails uses it up.
const patience = 10 * time.Second

// message is a request or a reply on its way.
type message struct {
	from, to *node
	body     any
}

// is reports whether the body of the message is a *T.
func is[T any](m message) bool {
	_, ok := m.body.(*T)
	return ok
}

// within reports whether both ends of the message are in the group.
func (m message) within(group ...*node) bool {
	return slices.Contains(group, m.from) && slices.Contains(group, m.to)
}

// rule reports whether the network delivers a message. It holds the message by blocking.
type rule func(message) bool

// cluster is a set of nodes whose election and lease timers never expire, so that only messages decide what happens.
type cluster struct {
	t       *testing.T
	nodes   map[raft.ServerID]*node
	preVote bool
	rule    atomic.Pointer[rule]
}

// node is a server. Its store survives a restart.
type node struct {
	*raft.Raft
	id        raft.ServerID
	store     *store
	register  *register
	transport *raft.InmemTransport
}

// newCluster starts the voters a, b and c, and the non-voters. There is no leader yet.
func newCluster(t *testing.T, preVote bool, nonVoters ...raft.ServerID) *cluster {
	cl := &cluster{t: t, nodes: map[raft.ServerID]*node{}, preVote: preVote}
	cl.deliver(func(message) bool { return true })
	var members raft.Configuration
	for _, id := range append([]raft.ServerID{"a", "b", "c"}, nonVoters...) {
		server := raft.Server{ID: id, Address: raft.ServerAddress(id), Suffrage: raft.Voter}
		if slices.Contains(nonVoters, id) {
			server.Suffrage = raft.Nonvoter
		}
		members.Servers = append(members.Servers, server)
		cl.nodes[id] = &node{id: id, store: &store{InmemStore: raft.NewInmemStore()}}
	}
	for _, n := range cl.nodes {
		cl.start(n)
		if !slices.Contains(nonVoters, n.id) {
			cl.await("the bootstrap", n.BootstrapCluster(members))
		}
	}
	return cl
}

// start starts or restarts a node, with an empty state machine.
func (cl *cluster) start(n *node) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.PreVoteDisabled = n.id, io.Discard, !cl.preVote
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour/2

	_, n.transport = raft.NewInmemTransportWithTimeout(raft.ServerAddress(n.id), patience)
	for _, peer := range cl.nodes {
		if peer.transport != nil {
			n.transport.Connect(peer.transport.LocalAddr(), peer.transport)
			peer.transport.Connect(n.transport.LocalAddr(), n.transport)
		}
	}

	n.register = new(register)
	started, err := raft.NewRaft(config, n.register, n.store, n.store, raft.NewInmemSnapshotStore(), link{n.transport, cl, n})
	if err != nil {
		cl.t.Fatalf("%s did not start: %v", n.id, err)
	}
	n.Raft = started
	cl.t.Cleanup(func() { started.Shutdown() })
}

// deliver replaces the rule of the network.
func (cl *cluster) deliver(r rule) { cl.rule.Store(&r) }

// campaign makes a node start an election. It stands in for the node's election timer.
func (cl *cluster) campaign(n *node) {
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	if err := n.transport.TimeoutNow(n.id, n.transport.LocalAddr(), request, new(raft.TimeoutNowResponse)); err != nil {
		cl.t.Fatalf("%s did not start an election: %v", n.id, err)
	}
}

// transfer starts a leadership transfer. The network follows the new rule as soon as the leader has sent TimeoutNow.
func (cl *cluster) transfer(from, to *node, after rule) {
	before := *cl.rule.Load()
	cl.deliver(func(m message) bool {
		if is[raft.TimeoutNowRequest](m) {
			cl.deliver(after)
		}
		return before(m)
	})
	from.LeadershipTransferToServer(to.id, to.transport.LocalAddr())
}

// awaitLeader waits until the node is the leader and has passed a barrier, as Consul does once in each term before it reads.
func (cl *cluster) awaitLeader(n *node) {
	cl.t.Helper()
	for !receive(cl.t, n.LeaderCh(), string(n.id)+" did not become the leader") {
	}
	// A node that leads for the second time may still be ending its earlier transfer.
	err := raft.ErrLeadershipTransferInProgress
	for start := time.Now(); errors.Is(err, raft.ErrLeadershipTransferInProgress) && time.Since(start) < patience; {
		runtime.Gosched()
		err = result(n.Barrier(patience))
	}
	if err != nil {
		cl.t.Fatalf("the barrier on %s failed: %v", n.id, err)
	}
}

// write returns the index of the new entry once the leader has acknowledged it.
func (cl *cluster) write(leader *node, value string) uint64 {
	cl.t.Helper()
	future := leader.Apply([]byte(value), patience)
	cl.await("the write of "+value, future)
	return future.Index()
}

// await ends the test unless the future succeeds.
func (cl *cluster) await(what string, future raft.Future) {
	cl.t.Helper()
	if err := result(future); err != nil {
		cl.t.Fatalf("%s failed: %v", what, err)
	}
}

// result waits for a future, but not for ever.
func result(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-time.After(patience):
		return errors.New("no result within " + patience.String())
	}
}

// receive returns the next value of the channel, or ends the test with the complaint.
func receive[T any](t *testing.T, channel <-chan T, complaint string) (value T) {
	t.Helper()
	select {
	case value = <-channel:
	case <-time.After(patience):
		t.Fatal(complaint)
	}
	return value
}

// link is the transport of a node. It passes requests and replies through the rule of the network, and never changes them.
type link struct {
	*raft.InmemTransport
	cluster *cluster
	owner   *node
}

func (l link) call(id raft.ServerID, request, reply any, send func() error) error {
	peer := l.cluster.nodes[id]
	if !(*l.cluster.rule.Load())(message{l.owner, peer, request}) {
		return errors.New("the request was lost")
	}
	if err := send(); err != nil {
		return err
	}
	if !(*l.cluster.rule.Load())(message{peer, l.owner, reply}) {
		return errors.New("the reply was lost")
	}
	return nil
}

func (l link) AppendEntries(id raft.ServerID, to raft.ServerAddress, in *raft.AppendEntriesRequest,
	out *raft.AppendEntriesResponse) error {
	return l.call(id, in, out, func() error { return l.InmemTransport.AppendEntries(id, to, in, out) })
}

func (l link) RequestVote(id raft.ServerID, to raft.ServerAddress, in *raft.RequestVoteRequest,
	out *raft.RequestVoteResponse) error {
	return l.call(id, in, out, func() error { return l.InmemTransport.RequestVote(id, to, in, out) })
}

func (l link) TimeoutNow(id raft.ServerID, to raft.ServerAddress, in *raft.TimeoutNowRequest,
	out *raft.TimeoutNowResponse) error {
	return l.call(id, in, out, func() error { return l.InmemTransport.TimeoutNow(id, to, in, out) })
}

// AppendEntriesPipeline declines, because a pipeline would bypass the rule.
func (link) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// store is a log store and a stable store that can stop its node at a write.
type store struct {
	*raft.InmemStore
	crashed atomic.Pointer[chan struct{}]
}

// crashAtVote ends the node's main loop just before it next writes the candidate of a vote. The channel is closed at that point.
func (s *store) crashAtVote() <-chan struct{} {
	crashed := make(chan struct{})
	s.crashed.Store(&crashed)
	return crashed
}

func (s *store) Set(key, value []byte) error {
	if string(key) == "LastVoteCand" {
		if crashed := s.crashed.Swap(nil); crashed != nil {
			close(*crashed)
			runtime.Goexit()
		}
	}
	return s.InmemStore.Set(key, value)
}

// register is a state machine that keeps the last value written. The tests end before the first snapshot.
type register struct{ atomic.Value }

func (r *register) Apply(entry *raft.Log) any {
	r.Store(string(entry.Data))
	return nil
}

func (*register) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (*register) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }
