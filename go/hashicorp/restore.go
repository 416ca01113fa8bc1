//go:build seaworthy

package hashicorp

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Restore breaks Raft's rules on purpose, and is meant for a new cluster. So a node rehearses it on one that it holds in its memory.

// spareServer is a member of that cluster.
type spareServer struct {
	*raft.Raft
	state *spareState
}

// spareState is the state machine of such a member: its last snapshot, and the commands after it.
type spareState struct{ data []byte }

func (s *spareState) Apply(entry *raft.Log) any {
	s.data = slices.Concat(s.data, entry.Data)
	return nil
}

func (s *spareState) Restore(from io.ReadCloser) (err error) {
	s.data, err = io.ReadAll(from)
	return err
}

func (s *spareState) Snapshot() (raft.FSMSnapshot, error) { return &spareState{s.data}, nil }
func (*spareState) Release()                              {}

func (s *spareState) Persist(to raft.SnapshotSink) error {
	_, err := to.Write(s.data)
	return errors.Join(err, to.Close())
}

// startSpares starts two voters on the library's in-memory parts.
func startSpares(timeout time.Duration) (spares []spareServer) {
	var members raft.Configuration
	var transports []*raft.InmemTransport
	for id := range 2 {
		address, transport := raft.NewInmemTransportWithTimeout(addressOf(id), timeout)
		members.Servers = append(members.Servers, raft.Server{ID: idOf(id), Address: address})
		transports = append(transports, transport)
	}

	for id, transport := range transports {
		other := transports[1-id]
		transport.Connect(other.LocalAddr(), other)

		config := raft.DefaultConfig()
		config.LocalID = idOf(id)
		config.LogOutput = io.Discard
		config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout

		state, log, snapshots := new(spareState), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		must(0, raft.BootstrapCluster(config, log, log, snapshots, transport, members))
		spares = append(spares, spareServer{must(raft.NewRaft(config, state, log, log, snapshots, transport)), state})
	}
	return spares
}

// rehearseRestore restores a backup of the node into a new cluster, as `consul snapshot restore` does.
func (n *node) rehearseRestore() error {
	meta, backup, err := n.takeBackup()
	if err != nil {
		return err
	}

	print("rehearsing Restore: the goroutines of two more servers run on this node\n")
	spares := startSpares(max(n.timeout/4, 5*time.Millisecond))
	defer func() {
		for _, spare := range spares {
			must(0, spare.Shutdown().Error())
		}
	}()

	var leader spareServer
	select {
	case <-spares[0].LeaderCh():
		leader = spares[0]
	case <-spares[1].LeaderCh():
		leader = spares[1]
	case <-time.After(3 * n.timeout):
		return errors.New("the new cluster has elected no leader")
	}

	if err := leader.Apply([]byte("before"), n.timeout).Error(); err != nil {
		return err
	}
	if err := leader.Restore(meta, bytes.NewReader(backup), n.timeout); err != nil {
		return err
	}
	for _, spare := range spares {
		if !bytes.Equal(spare.state.data, backup) {
			broken("Restore has returned, but a voter of a cluster of two does not have the state of the backup")
		}
	}

	if err := leader.Apply([]byte("after"), n.timeout).Error(); err != nil {
		return err
	}
	if string(leader.state.data) != string(backup)+"after" {
		broken("a command after Restore has not been applied to the state of the backup")
	}
	return nil
}
