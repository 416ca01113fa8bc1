// Package hashicorp is a module that requires hashicorp/raft and its Bolt store. Seaworthy runs it without an adapter.
package hashicorp

// These keep the requirements in go.mod.
import (
	_ "github.com/hashicorp/raft"
	_ "github.com/hashicorp/raft-boltdb/v2"
)
