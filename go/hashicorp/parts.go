//go:build seaworthy

package hashicorp

import (
	"os"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

const (
	// libraryDirectory holds the library's stores, apart from the user's.
	libraryDirectory = "/seaworthy"
	// cachedEntries is far below Consul's 512, so that a short run also reads from the store.
	cachedEntries = 8
)

type boltStore interface {
	raft.LogStore
	raft.StableStore
}

// bolt is the raft-boltdb of the user's module, if that has one. A build tag chooses the file that sets it.
var bolt struct {
	name string
	open func(path string) (boltStore, error)
}

// usesLibraryStores is false for strict files: neither Bolt nor FileSnapshotStore syncs the directory of a new file.
func (s *Setup) usesLibraryStores() bool { return s.OpenStores == nil || s.Files != sim.StrictFiles }

// realParts returns [sim.Program.RealParts].
func (s *Setup) realParts() string {
	if !s.usesLibraryStores() {
		return "NetworkTransport"
	}

	stores := bolt.name + ", LogCache and FileSnapshotStore"
	if bolt.open == nil {
		stores = "LogCache and FileSnapshotStore (the module has no raft-boltdb)"
	}
	if s.OpenStores != nil {
		return "NetworkTransport, and where OpenStores returns no store, " + stores
	}
	return "NetworkTransport, " + stores
}

// openBolt opens the database. Bolt cannot open a file whose creation was interrupted, so that is removed, as an operator would.
func openBolt() boltStore {
	const key, path = "bolt created", libraryDirectory + "/raft.db"
	if sim.Read(key) == nil {
		must(0, os.MkdirAll(libraryDirectory, 0o700))
		must(0, os.RemoveAll(path))
	}

	// This commits a transaction, and so syncs what a killed process has left.
	opened := must(bolt.open(path))
	sim.Wrote(sim.Put(key, []byte{1}))
	return opened
}

// withLibraryStores adds those of the library's stores that are missing and that the module has.
func withLibraryStores(stores Stores) Stores {
	if stores.Snapshot == nil {
		stores.Snapshot = must(raft.NewFileSnapshotStoreWithLogger(libraryDirectory, snapshotsKept, newLogger()))
	}
	if bolt.open == nil || stores.Log != nil && stores.Stable != nil {
		return stores
	}

	opened := openBolt()
	if stores.Log == nil {
		stores.Log = opened
	}
	if stores.Stable == nil {
		stores.Stable = opened
	}
	return stores
}

// openStores returns the stores of a node that starts: the user's, else the library's, else stand-ins.
func (n *node) openStores(options sim.Node) Stores {
	var own Stores
	if n.OpenStores != nil {
		own = must(n.OpenStores("/"))
	}
	opened := own
	hasLibraryStores := options.HasRealParts() && n.usesLibraryStores()
	if hasLibraryStores {
		opened = withLibraryStores(own)
	}

	stores := n.observe(opened)
	if opened.Log == nil && options.Settings["monotonic_log"] == "on" {
		stores.Log = monotonicLog{n.store}
	}

	// A failure is that of the store below the cache.
	stores = n.failures.inject(stores)
	if own.Log == nil && (hasLibraryStores || options.Settings["log_cache"] == "on") {
		stores.Log = must(raft.NewLogCache(cachedEntries, stores.Log))
	}
	return stores
}
