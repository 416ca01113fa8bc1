//go:build seaworthy

package hashicorp

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
)

// An address is the number of a node, and after a move also the index of the configuration that it has moved from, as in "2-15".

var errMoved = errors.New("no route to host: the server has another address")

// mover is this node's Raft, once it has given a member a new address. From then on it reaches members only at their latest ones.
var mover *raft.Raft

func idOf(node int) raft.ServerID           { return raft.ServerID(strconv.Itoa(node)) }
func addressOf(node int) raft.ServerAddress { return raft.ServerAddress(strconv.Itoa(node)) }

// nodeOf returns the node with this id or address.
func nodeOf[T ~string](name T) int {
	number, _, _ := strings.Cut(string(name), "-")
	return must(strconv.Atoi(number))
}

// member returns a node as the latest configuration has it.
func member(of *raft.Raft, node int) (_ raft.Server, isMember bool) {
	for _, server := range of.GetConfiguration().Configuration().Servers {
		if server.ID == idOf(node) {
			return server, true
		}
	}
	return raft.Server{ID: idOf(node), Address: addressOf(node), Suffrage: raft.Nonvoter}, false
}

// hasMoved returns whether nothing listens at an address any more.
func hasMoved(address raft.ServerAddress) bool {
	if mover == nil {
		return false
	}
	server, isMember := member(mover, nodeOf(address))
	return isMember && server.Address != address
}

// move gives another member a new address, as after its move to another host.
func (n *node) move() error {
	var latest raft.Log
	for _, entry := range n.store.entries {
		if entry.Type == raft.LogConfiguration && entry.Index > latest.Index {
			latest = entry
		}
	}
	if latest.Index == 0 {
		return errors.New("the log has no configuration")
	}

	isOwn := func(server raft.Server) bool { return server.ID == n.id }
	others := slices.DeleteFunc(raft.DecodeConfiguration(latest.Data).Servers, isOwn)
	if len(others) == 0 {
		return errors.New("the cluster has no other member")
	}
	server := others[rand.IntN(len(others))]
	add := n.raft.AddNonvoter
	if server.Suffrage == raft.Voter {
		add = n.raft.AddVoter
	}

	// The index makes the library refuse if the members have changed meanwhile.
	mover = n.raft
	return add(server.ID, raft.ServerAddress(fmt.Sprint(server.ID, "-", latest.Index)), latest.Index, n.timeout).Error()
}
