// Package hashicorp is a module that requires hashicorp/raft and nothing else. Seaworthy runs it without an adapter.
package hashicorp

import _ "github.com/hashicorp/raft" // Keeps the requirement in go.mod.
