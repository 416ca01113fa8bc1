//go:build seaworthy && seaworthy_bolt_v2

package hashicorp

import raftboltdb "github.com/hashicorp/raft-boltdb/v2"

func init() {
	bolt.name = "raft-boltdb/v2"
	bolt.open = func(path string) (boltStore, error) { return raftboltdb.NewBoltStore(path) }
}
