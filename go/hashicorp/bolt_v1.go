//go:build seaworthy && seaworthy_bolt_v1

package hashicorp

import raftboltdb "github.com/hashicorp/raft-boltdb"

func init() {
	bolt.name = "raft-boltdb"
	bolt.open = func(path string) (boltStore, error) { return raftboltdb.NewBoltStore(path) }
}
