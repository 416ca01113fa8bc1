//go:build seaworthy

package filestore

import (
	"io"

	"github.com/hashicorp/raft"

	"seaworthy/hashicorp"
)

func init() {
	hashicorp.Register(hashicorp.Setup{
		OpenStores: func(directory string) (hashicorp.Stores, error) {
			store, err := Open(directory)
			if err != nil {
				return hashicorp.Stores{}, err
			}
			snapshots, err := raft.NewFileSnapshotStore(directory, 2, io.Discard)
			return hashicorp.Stores{Log: store, Stable: store, Snapshot: snapshots}, err
		},
	})
}
