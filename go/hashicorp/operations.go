//go:build seaworthy

package hashicorp

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// operations returns what an operator or an application does besides commands, reads, transfers and changes of the members.
func (n *node) operations() map[string]func() error {
	all := map[string]func() error{
		"apply":         n.applyEmpty,
		"backup":        n.backup,
		"move":          n.move,
		"recover":       n.askForRecovery,
		"restore":       n.rehearseRestore,
		"barrier":       n.barrier,
		"bootstrap":     n.bootstrapAgain,
		"close_streams": n.closeStreams,
		"hand_over":     func() error { return n.raft.LeadershipTransfer().Error() },
		"inspect":       n.inspect,
		"observe":       n.observeEvents,
		"old_api":       n.callOldAPI,
		"reload":        n.reload,
	}
	for _, call := range failingCalls {
		all["fail_"+call] = func() error {
			n.failures[call] = time.Now().Add(n.timeout)
			return nil
		}
	}
	return all
}

// applyEmpty applies a command without an effect, and checks the future's index.
func (n *node) applyEmpty() error {
	if n.Command != nil {
		return errors.New("every command for your FSM must also carry one of the simulator")
	}

	future := n.raft.Apply(nil, n.timeout)
	if err := future.Error(); err != nil {
		return err
	}
	if future.Index() > n.machine.lastIndex || future.Response() != nil {
		broken("Apply has returned index %d and %v, but the FSM is at index %d", future.Index(), future.Response(), n.machine.lastIndex)
	}
	return nil
}

// callOldAPI checks that the calls from before protocol version 3 are refused.
func (n *node) callOldAPI() error {
	for _, future := range []raft.Future{n.raft.AddPeer("old"), n.raft.RemovePeer("old")} {
		if err := future.Error(); !errors.Is(err, raft.ErrUnsupportedProtocol) {
			broken("AddPeer or RemovePeer has returned %v instead of ErrUnsupportedProtocol", err)
		}
	}
	return nil
}

// backup takes a snapshot and reads it, as `consul snapshot save` does.
func (n *node) backup() error {
	_, _, err := n.takeBackup()
	return err
}

func (n *node) takeBackup() (*raft.SnapshotMeta, []byte, error) {
	applied := n.machine.lastIndex
	future := n.raft.Snapshot()
	if err := future.Error(); err != nil {
		return nil, nil, err
	}
	meta, contents, err := future.Open()
	if err != nil {
		return nil, nil, err
	}
	defer contents.Close()

	data, err := io.ReadAll(contents)
	if err == nil && int64(len(data)) != meta.Size {
		broken("Snapshot has returned %d bytes, but its metadata say %d", len(data), meta.Size)
	}
	if meta.Index < applied && n.machine.lastIndex >= applied {
		broken("Snapshot has returned the state at index %d, although index %d was applied before the call", meta.Index, applied)
	}
	return meta, data, err
}

// barrier checks that all commands that were committed before the call are applied after it.
func (n *node) barrier() error {
	committed := n.raft.CommitIndex()
	if err := n.raft.Barrier(n.timeout).Error(); err != nil {
		return err
	}

	for index := n.machine.lastIndex + 1; index <= committed; index++ {
		if entry, isKept := n.store.entries[index]; isKept && entry.Type == raft.LogCommand {
			broken("Barrier has returned, but the command at index %d is not applied", index)
		}
	}
	return nil
}

// bootstrapAgain does what many applications do at each start. A node with a log must refuse.
func (n *node) bootstrapAgain() error {
	if n.raft.LastIndex() == 0 {
		return errors.New("the node has no log yet, and would found a second cluster")
	}

	err := n.raft.BootstrapCluster(n.raft.GetConfiguration().Configuration()).Error()
	if err == nil {
		broken("BootstrapCluster has succeeded on a node that has a log")
	}
	if errors.Is(err, raft.ErrCantBootstrap) {
		return nil
	}
	return err
}

// closeStreams drops the connections of the real transport, as Consul does when its certificates change.
func (n *node) closeStreams() error {
	if n.network == nil {
		return errors.New("the stand-in for the transport has no connections")
	}
	n.network.CloseStreams()
	return nil
}

// followLeadership returns a NotifyCh, and checks that each gain of the leadership on it is followed by its loss.
func (n *node) followLeadership() chan<- bool {
	changes := make(chan bool, 1)
	go func() {
		leads := false
		for next := range changes {
			// The library may leave out a value when it stops.
			if next == leads && !n.isStopping {
				broken("NotifyCh has got %t, which is no change", next)
			}
			leads = next
		}
	}()
	return changes
}

// inspect prints all that a page of metrics shows.
func (n *node) inspect() error {
	r := n.raft
	_, leader := r.LeaderWithID()
	stats := r.Stats()
	print(fmt.Sprintf("%s term=%d applied=%d leader=%s at %s has_contact=%t peers=%s\n",
		r.String(), r.CurrentTerm(), r.AppliedIndex(), leader, r.Leader(), !r.LastContact().IsZero(), stats["num_peers"]))
	return nil
}

// observeEvents listens to the library's observations and to its changes of leadership for three election timeouts.
func (n *node) observeEvents() error {
	events := make(chan raft.Observation, 1)
	observer := raft.NewObserver(events, false, func(event *raft.Observation) bool { return event.Raft == n.raft })
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)

	for end := time.After(3 * n.timeout); ; {
		select {
		case <-events:
		case <-n.raft.LeaderCh():
		case <-end:
			print(fmt.Sprintf("observed %d events, dropped %d\n", observer.GetNumObserved(), observer.GetNumDropped()))
			return nil
		}
	}
}

// reload sets longer timeouts and then the usual ones again, which the checks know.
func (n *node) reload() error {
	longer := n.reloadable
	longer.HeartbeatTimeout *= 2
	longer.ElectionTimeout *= 2
	return errors.Join(n.raft.ReloadConfig(longer), n.raft.ReloadConfig(n.reloadable))
}
