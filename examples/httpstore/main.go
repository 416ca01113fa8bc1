// Httpstore is a replicated key-value store with a history and an HTTP interface, on hashicorp/raft and Bolt.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

var (
	host            = flag.String("host", "localhost", "name of this node")
	peers           = flag.String("peers", "localhost", "names of all nodes, with commas")
	httpPort        = flag.String("http-port", "8000", "port for clients, on every node")
	raftPort        = flag.String("raft-port", "7000", "port for peers, on every node")
	directory       = flag.String("data", "data", "directory for the log and the snapshots")
	electionTimeout = flag.Duration("election-timeout", time.Second, "shortest election timeout")
	snapshotAfter   = flag.Uint64("snapshot-after", 8192, "entries between two snapshots")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
	log.Print("stopped")
}

// run serves until the process gets SIGTERM or SIGINT.
func run() error {
	stopping, release := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer release()

	if err := os.MkdirAll(*directory, 0o700); err != nil {
		return err
	}
	if bug == staleLockFile {
		lock, err := os.OpenFile(filepath.Join(*directory, "lock"), os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return fmt.Errorf("another process uses the data: %w", err)
		}
		defer os.Remove(lock.Name())
	}

	snapshots, err := raft.NewFileSnapshotStore(*directory, 2, os.Stderr)
	if err != nil {
		return err
	}
	store, err := openLog(filepath.Join(*directory, "raft.db"), snapshots)
	if err != nil {
		return err
	}
	defer store.Close()

	network, err := listenToPeers(net.JoinHostPort(*host, *raftPort))
	if err != nil {
		return err
	}
	machine := newMachine()
	node, err := raft.NewRaft(raftConfig(), machine, store, store, snapshots, network)
	if err != nil {
		return err
	}

	err = serve(stopping, newService(node, machine))
	return errors.Join(err, node.Shutdown().Error())
}

// serve answers clients until the context ends, and then gives their open requests a second.
func serve(stopping context.Context, handler http.Handler) error {
	server := http.Server{Addr: net.JoinHostPort(*host, *httpPort), Handler: handler}
	server.BaseContext = func(net.Listener) context.Context { return stopping }
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	log.Printf("serving on %s", server.Addr)

	select {
	case err := <-failed:
		return err
	case <-stopping.Done():
	}

	grace, release := context.WithTimeout(context.Background(), time.Second)
	defer release()
	if server.Shutdown(grace) != nil {
		return server.Close()
	}
	return nil
}

func raftConfig() *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(*host)
	config.LogLevel = "INFO"

	config.HeartbeatTimeout = *electionTimeout
	config.ElectionTimeout = *electionTimeout
	config.LeaderLeaseTimeout = *electionTimeout
	config.CommitTimeout = *electionTimeout / 5

	config.SnapshotInterval = *electionTimeout
	config.SnapshotThreshold = *snapshotAfter
	return config
}

// openLog opens the log, and creates it at the first start.
func openLog(path string, snapshots raft.SnapshotStore) (*raftboltdb.BoltStore, error) {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if err := createLog(path, snapshots); err != nil {
			return nil, err
		}
	}

	// An earlier process may have died between its rename and these syncs.
	if err := errors.Join(syncDirectory(*directory), syncDirectory(filepath.Dir(*directory))); err != nil {
		return nil, err
	}
	return raftboltdb.NewBoltStore(path)
}

// createLog writes a log with the first configuration. That takes several writes, so it gets its name only at the end.
func createLog(path string, snapshots raft.SnapshotStore) error {
	var cluster raft.Configuration
	for _, peer := range strings.Split(*peers, ",") {
		address := raft.ServerAddress(net.JoinHostPort(peer, *raftPort))
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(peer), Address: address})
	}

	draft := path + ".new"
	if err := os.RemoveAll(draft); err != nil {
		return err
	}
	store, err := raftboltdb.NewBoltStore(draft)
	if err != nil {
		return err
	}

	err = raft.BootstrapCluster(raftConfig(), store, store, snapshots, nil, cluster)
	if err := errors.Join(err, store.Close()); err != nil {
		return err
	}
	return os.Rename(draft, path)
}

func syncDirectory(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
